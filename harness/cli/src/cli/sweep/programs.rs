//! The sweep of an application or a cluster: its options, its progress, and its table of steps.

use super::watch::SweepWatch;
use super::{Request, Session, Sweeper, down_ns, write_scenario};
use crate::cli::exit::Exit;
use crate::cli::folder::Folder;
use crate::cli::output::{UsageError, check_real_runs, complain, screen, wrong};
use aftermath_record::files::records_jsonl;
use aftermath_record::record::Record;
use aftermath_record::summary::Report;
use aftermath_record::summary::step_table::SweepOutcome;
use aftermath_record::words::plural;
use aftermath_reports::write;
use aftermath_runner::judge::record::{demand_of, path_word, quote};
use aftermath_runner::sweep::programs::{
    ProgramSweep, ProgramSweepOptions, SurveyedCase, SweepControl, SweptProgramRun,
};
use aftermath_scenario::config::AnyCase;
use aftermath_terminal::table;
use indicatif::{HumanDuration, ProgressBar};
use std::collections::VecDeque;
use std::io::Write;
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::atomic::Ordering;
use std::time::Duration;

const NO_PAIR: &str = "no second fault was injected: it follows only a first fault that has held, \
    and that --limit, --pairs and --shard leave\n";

/// A run with a fault takes about this much longer than one without. It has a restart, and may need
/// a longer wait and further reference runs.
const TRIAL_COST: f64 = 1.5;

/// The selected cases, and their results so far.
pub struct ProgramSweeper<'a> {
    request: &'a Request<'a>,
    sweep: ProgramSweep<'a>,
    watch: SweepWatch,
    /// The cases that have not been swept yet.
    surveyed: VecDeque<SurveyedCase>,
    records: Vec<Record>,
    /// The cases in which no step was found to try, each as a message.
    without_steps: Vec<String>,
    /// The number of runs with two faults.
    pairs: usize,
}

impl<'a> ProgramSweeper<'a> {
    /// # Errors
    /// If the options do not fit a case, or it cannot be run on this machine.
    pub fn new(request: &'a Request<'a>) -> Result<Self, String> {
        let Request { args, scenario, seed, .. } = *request;
        if args.sources {
            return Err(
                "--sources is for strategies; for an application or a cluster, use --role".into()
            );
        }
        let options = ProgramSweepOptions {
            faults: args.faults.clone(),
            has_second_faults: args.second,
            first_faults: args.first_faults.clone(),
            roles: args.roles.clone(),
            steps: args.steps.clone(),
            every_point: args.every_point,
            keeps_faults: args.keep_faults,
            down_ns: down_ns("--for", args.for_ns)?,
            first_down_ns: down_ns("--first-for", args.first_for_ns)?,
            pause_ns: down_ns("--pause", args.pause_ns)?,
            limit: args.limit.map(NonZeroUsize::get),
            pairs: request.pairs(),
            shard: request.shard(),
        };
        let cases = scenario.services.iter().filter(|case| request.selects(AnyCase::Service(case)));
        Ok(ProgramSweeper {
            request,
            watch: SweepWatch::start("running without faults"),
            sweep: ProgramSweep::new(scenario, cases, seed, options, &args.out)?,
            surveyed: VecDeque::new(),
            records: Vec::new(),
            without_steps: Vec::new(),
            pairs: 0,
        })
    }

    /// The folder of the scenarios that repeat single runs.
    fn points_folder(&self) -> PathBuf {
        self.request.args.out.join("points")
    }

    /// Adds a run of the case with this index, with the command that repeats it. A run without a
    /// scenario of its own is repeated by the sweep.
    fn add(&mut self, index: usize, run: SweptProgramRun) -> Result<(), UsageError> {
        let Request { scenario, seed, .. } = *self.request;
        let program = scenario.registry.program();
        let demand = demand_of(scenario);
        let mut record = run.record;
        if let Some(text) = run.scenario {
            let directory = self.points_folder();
            let _folder = Folder::make(&directory)?;
            let stratum = record.run.stratum.unwrap_or(0);
            let path = directory.join(format!("{}-{stratum}.toml", index + 1));
            write_scenario(&path, &text)?;
            record.replay =
                format!("{program} replay {}{demand}", path_word(&path.to_string_lossy()));
            self.sweep.folders().name_charges(&mut record);
        } else {
            let file = path_word(&scenario.path);
            let case = quote(self.sweep.case_name(index));
            record.replay = format!(
                "{program} sweep {file} --case {case} --seed {seed} --deterministic{demand}"
            );
        }
        self.records.push(record);
        Ok(())
    }

    fn has_no_pair(&self) -> bool {
        self.request.args.second && self.pairs == 0
    }

    /// Says why a case has no trial.
    fn no_steps(&self, case: &str) -> String {
        let args = self.request.args;
        let why = if !args.steps.is_empty() && !args.roles.is_empty() {
            "no step of the chosen nodes has such a name, or the chosen faults apply to none; give \
             --role once for each role to sweep, and `--limit 1 --all` in place of --step shows the steps"
        } else if !args.steps.is_empty() {
            "no step has such a name, or the chosen faults apply to none; `--limit 1 --all` in place of \
             --step shows the steps"
        } else if !args.roles.is_empty() || !args.faults.is_empty() {
            "the chosen faults apply to no step of the chosen nodes; change --faults or --role"
        } else {
            "no node sends to another host or changes a file during the load; raise `workload.length`"
        };
        format!("nothing ran in case {}: {why}\n", quote(case))
    }
}

impl Sweeper for ProgramSweeper<'_> {
    fn case_count(&self) -> usize {
        self.sweep.case_count()
    }

    fn make_folders(&self) -> Result<Vec<Folder>, UsageError> {
        Ok(vec![Folder::of_report(&self.request.args.out)?])
    }

    fn progress_bar(&self) -> ProgressBar {
        self.watch.bar.clone()
    }

    fn plan(&mut self, session: &mut Session) {
        let mut runs = 0;
        let mut time = Duration::ZERO;
        for index in 0..self.case_count() {
            let begun = session.bar.elapsed();
            let case = self.sweep.survey(index);
            if session.stop.load(Ordering::Relaxed) {
                return self.surveyed.clear();
            }
            let run_time = (session.bar.elapsed() - begun) / case.runs_made;
            runs += case.single_runs as u64;
            time += run_time.mul_f64(TRIAL_COST) * case.single_runs.div_ceil(session.jobs) as u32;
            self.surveyed.push_back(case);
        }
        if runs > 0 {
            let time = HumanDuration(time.max(Duration::from_secs(1)));
            let more =
                if self.request.args.second { "; those of --second will follow" } else { "" };
            let line =
                format!("making {} with a fault, in about {time}{more}\n", plural(runs, "run"));
            self.watch.say(&line);
        }
    }

    fn sweep_case(&mut self, index: usize, session: &mut Session) -> Result<bool, UsageError> {
        let Some(case) = self.surveyed.pop_front() else { return Ok(false) };
        let watch = &self.watch;
        watch.begin("single faults", Some(case.single_runs));
        let control = SweepControl {
            jobs: session.jobs,
            stop: session.stop,
            on_run: &|| watch.count_run(),
            on_pairs: &|pairs| watch.begin("second faults", Some(pairs)),
        };
        let swept = self.sweep.run(case, &control, &self.points_folder());
        if swept.lacks_steps {
            self.without_steps.push(self.no_steps(self.sweep.case_name(index)));
        }
        for run in swept.runs {
            self.add(index, run)?;
        }
        self.pairs += swept.pairs;
        Ok(swept.is_complete)
    }

    fn finish(&self, session: &mut Session, is_interrupted: bool) -> Result<Exit, UsageError> {
        let out = &self.request.args.out;
        let output = &mut session.output;
        let report = Report::of(&self.records, &[]);
        if !self.records.is_empty() {
            output.print(&table::render_in(&report, out, screen()));
            let lines =
                |file: &mut dyn Write| file.write_all(records_jsonl(&self.records).as_bytes());
            let page = write::write_report(out, &report, lines).map_err(wrong)?;
            output.print_records(out)?;
            output.print(&format!("\nreport: {}\n", page.display()));
        }
        check_real_runs(self.sweep.folders())?;
        complain(&self.without_steps.concat());
        if is_interrupted {
            let done = self.records.len();
            complain(&format!("interrupted: {done} runs were written to {}\n", out.display()));
            return Ok(Exit::Interrupted);
        }
        if self.has_no_pair() {
            complain(NO_PAIR);
        }
        let is_empty_shard = self.records.iter().all(|record| record.run.stratum == Some(0));
        let exit = match report.sweep_outcome() {
            Some(SweepOutcome::Broken) => Exit::Broken,
            Some(SweepOutcome::Inconclusive) => Exit::Inconclusive,
            Some(SweepOutcome::Untested) | None => Exit::NothingRan,
            // A part of a sweep passes if its own runs have held, provided that it has any.
            Some(SweepOutcome::HeldSoFar | SweepOutcome::Held) => {
                if is_empty_shard {
                    complain("nothing ran: this shard has no run; use fewer shards\n");
                }
                if is_empty_shard || self.has_no_pair() { Exit::NothingRan } else { Exit::Held }
            }
        };
        Ok(output.exit(exit))
    }
}
