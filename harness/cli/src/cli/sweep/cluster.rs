//! The sweep of a deterministic cluster: a fault at every step, reported as a table of steps.

use super::{Request, Session, Sweeper, down_ns, write_scenario};
use crate::cli::args::SweepArgs;
use crate::cli::exit::Exit;
use crate::cli::folder::Folder;
use crate::cli::output::{UsageError, check_real_runs, complain, screen, wrong};
use crate::cli::progress;
use crate::sweep::cluster::{ClusterSweep, Kind, Plan, Scope, Settings, Trial};
use aftermath_core::cluster::ClusterSpec;
use aftermath_record::files::records_jsonl;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::Report;
use aftermath_record::words::plural;
use aftermath_reports::write;
use aftermath_runner::dataflow::sweep::part;
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_runner::judge::record::{demand_of, path_word, quote};
use aftermath_runner::threads::in_order;
use aftermath_scenario::config::AnyCase;
use aftermath_tables::diagnostic::suggest;
use aftermath_terminal::table;
use indicatif::{HumanDuration, ProgressBar};
use std::collections::{BTreeSet, VecDeque};
use std::io::Write;
use std::num::NonZeroUsize;
use std::sync::atomic::Ordering;
use std::time::Duration;

const NO_PAIR: &str = "no second fault was injected: it follows only a first fault that has held, \
    and that --limit, --pairs and --shard leave\n";

/// A run with a fault takes about this much longer than one without. It has a restart, and may need
/// a longer wait and further reference runs.
const TRIAL_COST: f64 = 1.5;

/// The selected cases, and their results so far.
pub struct ClusterSweeper<'a> {
    request: &'a Request<'a>,
    sweeps: Vec<ClusterSweep<'a>>,
    /// For each case that has not been swept yet, its first run and its plan.
    surveys: VecDeque<(Record, Plan)>,
    folders: RealRuns,
    records: Vec<Record>,
    /// The cases in which no step was found to try, each as a message.
    without_steps: Vec<String>,
    /// The number of runs with two faults.
    pairs: usize,
    /// Whether a part of some recovery came too late for a second fault.
    misses_recovery: bool,
}

/// A run to make.
struct Job<'t> {
    /// One fault, or two.
    trials: Vec<&'t Trial>,
    /// It is the same in every shard.
    stratum: u32,
}

impl<'a> ClusterSweeper<'a> {
    /// # Errors
    /// If the options do not fit a cluster, or a case cannot be run on this machine.
    pub fn new(request: &'a Request<'a>) -> Result<Self, String> {
        let Request { args, scenario, seed, .. } = *request;
        if args.sources {
            return Err("--sources is for strategies; for a cluster, use --role".into());
        }
        let mut sweeps = Vec::new();
        for case in scenario.services.iter().filter(|case| request.selects(AnyCase::Service(case)))
        {
            let Some(spec) = case.config.cluster() else { continue };
            sweeps.push(ClusterSweep::new(scenario, case, seed, settings(args, spec)?)?);
        }
        let folders = RealRuns::in_folder(&args.out);
        Ok(ClusterSweeper {
            request,
            sweeps,
            surveys: VecDeque::new(),
            folders,
            records: Vec::new(),
            without_steps: Vec::new(),
            pairs: 0,
            misses_recovery: false,
        })
    }

    /// Makes the runs of the case with this index, until the user interrupts. Returns the second
    /// faults for each run that was made.
    fn run_jobs(
        &mut self,
        index: usize,
        plan: &Plan,
        jobs: &[Job],
        session: &Session,
    ) -> Result<Vec<Vec<Trial>>, UsageError> {
        let sweep = &self.sweeps[index];
        let is_over = || session.stop.load(Ordering::Relaxed) || self.folders.cannot_write();
        let run = |place: usize| {
            let Job { trials, stratum } = &jobs[place];
            let tried =
                (!is_over()).then(|| sweep.try_faults(plan, trials, *stratum, &self.folders));
            session.bar.inc(1);
            // Ctrl-C also ends the processes of a run, which then shows nothing about the system.
            tried.filter(|_| !session.stop.load(Ordering::Relaxed))
        };
        let results = in_order(jobs.len(), session.jobs, run, Option::is_none);
        let mut seconds = Vec::new();
        for (job, mut tried) in jobs.iter().zip(results.into_iter().flatten()) {
            tried.record.replay = self.replay(index, job, tried.record.status)?;
            if tried.record.status != Status::Held {
                self.folders.name_charges(&mut tried.record);
            }
            self.records.push(tried.record);
            self.misses_recovery |= tried.misses_recovery;
            seconds.push(tried.seconds);
        }
        Ok(seconds)
    }

    /// The command that repeats a run. For a trial that has not held, it writes a scenario. The first
    /// run has no fault at a step, so only a sweep makes it in the same way.
    fn replay(&self, index: usize, job: &Job, status: Status) -> Result<String, UsageError> {
        let Request { args, scenario, seed, .. } = *self.request;
        let program = scenario.registry.program();
        let demand = demand_of(scenario);
        let sweep = &self.sweeps[index];
        if status == Status::Held || job.trials.is_empty() {
            let file = path_word(&scenario.path);
            let case = quote(sweep.case_name());
            return Ok(format!(
                "{program} sweep {file} --case {case} --seed {seed} --deterministic{demand}"
            ));
        }
        let directory = args.out.join("points");
        let _folder = Folder::make(&directory)?;
        let path = directory.join(format!("{}-{}.toml", index + 1, job.stratum));
        write_scenario(&path, &sweep.to_toml(&job.trials, &directory))?;
        Ok(format!("{program} replay {}{demand}", path_word(&path.to_string_lossy())))
    }

    /// The runs with one fault that `--limit` and `--shard` leave.
    fn single_jobs<'t>(&self, plan: &'t Plan) -> Vec<Job<'t>> {
        let args = self.request.args;
        let limit = args.limit.map_or(usize::MAX, NonZeroUsize::get);
        let mut jobs: Vec<Job> = Vec::new();
        for (trial, stratum) in plan.trials.iter().zip(1..) {
            let of_kind = jobs.iter().filter(|job| job.trials[0].kind == trial.kind);
            if limit == usize::MAX || of_kind.count() < limit {
                jobs.push(Job { trials: vec![trial], stratum });
            }
        }
        let (shard, shards) = self.request.shard();
        jobs.into_iter().skip(shard).step_by(shards).collect()
    }

    /// The runs that add a second fault to these runs of the case with this index. `--pairs` is
    /// shared out over the first faults of all shards.
    fn pair_jobs<'t>(
        &self,
        index: usize,
        plan: &Plan,
        singles: &[Job<'t>],
        seconds: &'t [Vec<Trial>],
    ) -> Vec<Job<'t>> {
        let is_first = |trial: &&Trial| self.sweeps[index].is_first_of_pairs(trial);
        let firsts = plan.trials.iter().filter(is_first).count();
        let of_case = part(self.request.pairs(), index, self.sweeps.len());
        let mut jobs = Vec::new();
        for (first, seconds) in singles.iter().zip(seconds).filter(|(_, all)| !all.is_empty()) {
            let earlier = plan.trials[..first.stratum as usize - 1].iter().filter(is_first).count();
            for (second, round) in seconds.iter().take(part(of_case, earlier, firsts)).zip(1..) {
                let stratum = first.stratum + round * plan.trials.len() as u32;
                jobs.push(Job { trials: vec![first.trials[0], second], stratum });
            }
        }
        jobs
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

impl Sweeper for ClusterSweeper<'_> {
    fn case_count(&self) -> usize {
        self.sweeps.len()
    }

    fn make_folders(&self) -> Result<Vec<Folder>, UsageError> {
        Ok(vec![Folder::of_report(&self.request.args.out)?])
    }

    fn progress_bar(&self) -> ProgressBar {
        progress::bar(self.sweeps.len() as u64)
    }

    fn plan(&mut self, session: &mut Session) {
        let mut runs = 0;
        let mut time = Duration::ZERO;
        for sweep in &self.sweeps {
            let begun = session.bar.elapsed();
            let (record, plan) = sweep.survey(&self.folders);
            session.bar.inc(1);
            if session.stop.load(Ordering::Relaxed) {
                return self.surveys.clear();
            }
            let jobs = self.single_jobs(&plan).len();
            let run_time = (session.bar.elapsed() - begun) / plan.runs_made;
            runs += jobs as u64;
            time += run_time.mul_f64(TRIAL_COST) * jobs.div_ceil(session.jobs) as u32;
            self.surveys.push_back((record, plan));
        }
        session.bar.inc_length(runs);
        if runs > 0 {
            let time = HumanDuration(time.max(Duration::from_secs(1)));
            let more =
                if self.request.args.second { "; those of --second will follow" } else { "" };
            let line =
                format!("making {} with a fault, in about {time}{more}\n", plural(runs, "run"));
            session.bar.suspend(|| complain(&line));
        }
    }

    fn sweep_case(&mut self, index: usize, session: &mut Session) -> Result<bool, UsageError> {
        let Some((mut record, plan)) = self.surveys.pop_front() else { return Ok(false) };
        if plan.trials.is_empty() && record.status == Status::Held {
            self.without_steps.push(self.no_steps(self.sweeps[index].case_name()));
            return Ok(true);
        }
        record.replay =
            self.replay(index, &Job { trials: Vec::new(), stratum: 0 }, record.status)?;
        self.records.push(record);
        let singles = self.single_jobs(&plan);
        let seconds = self.run_jobs(index, &plan, &singles, session)?;
        let pairs = self.pair_jobs(index, &plan, &singles, &seconds);
        session.bar.inc_length(pairs.len() as u64);
        let made = self.run_jobs(index, &plan, &pairs, session)?.len();
        self.pairs += made;
        Ok(seconds.len() == singles.len() && made == pairs.len())
    }

    fn finish(&self, session: &mut Session, is_interrupted: bool) -> Result<Exit, UsageError> {
        let out = &self.request.args.out;
        let output = &mut session.output;
        if !self.records.is_empty() {
            let report = Report::of(&self.records, &[]);
            output.print(&table::render_in(&report, out, screen()));
            let lines =
                |file: &mut dyn Write| file.write_all(records_jsonl(&self.records).as_bytes());
            let page = write::write_report(out, &report, lines).map_err(wrong)?;
            output.print_records(out)?;
            output.print(&format!("\nreport: {}\n", page.display()));
        }
        check_real_runs(&self.folders)?;
        complain(&self.without_steps.concat());
        if is_interrupted {
            let done = self.records.len();
            complain(&format!("interrupted: {done} runs were written to {}\n", out.display()));
            return Ok(Exit::Interrupted);
        }
        let has_no_pair = self.request.args.second && self.pairs == 0;
        if has_no_pair {
            complain(NO_PAIR);
        }
        let has = |status| self.records.iter().any(|record| record.status == status);
        let is_trial = |record: &Record| record.run.stratum != Some(0);
        let exit = if has(Status::Broken) {
            Exit::Broken
        } else if has(Status::Inconclusive) || self.misses_recovery {
            Exit::Inconclusive
        } else if !self.without_steps.is_empty() {
            Exit::NothingRan
        } else if !self.records.iter().any(is_trial) {
            complain("nothing ran: this shard has no run; use fewer shards\n");
            Exit::NothingRan
        } else if has_no_pair {
            Exit::NothingRan
        } else {
            Exit::Held
        };
        Ok(output.exit(exit))
    }
}

fn settings(args: &SweepArgs, spec: &ClusterSpec) -> Result<Settings, String> {
    let mut kinds = kinds_named(&args.faults)?;
    let is_default = kinds.is_empty();
    if is_default {
        kinds.extend(Kind::ALL.into_iter().filter(|kind| kind.is_default()));
    }
    kinds.extend(args.pause_ns.map(|_| Kind::Pause));
    let killing: BTreeSet<Kind> = kinds.iter().copied().filter(|kind| kind.kills()).collect();
    let mut first_kinds = BTreeSet::new();
    let mut second_kinds = BTreeSet::new();
    if args.second {
        second_kinds = if is_default { killing.clone() } else { kinds.clone() };
        first_kinds = kinds_named(&args.first_faults)?;
        if first_kinds.is_empty() {
            first_kinds = if killing.is_empty() { BTreeSet::from([Kind::Crash]) } else { killing };
        }
        kinds.extend(&first_kinds);
    }
    let nodes = nodes_named(&args.roles, spec)?;
    Ok(Settings {
        scope: Scope {
            nodes,
            steps: args.steps.clone(),
            kinds,
            has_named_kinds: !is_default,
            every_point: args.every_point,
            has_own_faults: args.keep_faults,
        },
        keeps_faults: args.keep_faults,
        down_ns: down_ns("--for", args.for_ns)?,
        first_down_ns: down_ns("--first-for", args.first_for_ns)?,
        pause_ns: down_ns("--pause", args.pause_ns)?,
        first_kinds,
        second_kinds,
    })
}

fn kinds_named(names: &[&str]) -> Result<BTreeSet<Kind>, String> {
    let mut kinds = BTreeSet::new();
    for name in names {
        let Some(kind) = Kind::ALL.into_iter().find(|kind| kind.name() == *name) else {
            return Err(format!(
                "a sweep of a cluster cannot inject {name}; choose from {}, or write it as \
                 [[fault]] and add --keep-faults",
                Kind::ALL.map(Kind::name).join(", ")
            ));
        };
        kinds.insert(kind);
    }
    Ok(kinds)
}

/// The nodes that the values of `--role` stand for.
fn nodes_named(names: &[String], spec: &ClusterSpec) -> Result<BTreeSet<String>, String> {
    if let Some(unknown) = names.iter().find(|name| !spec.has_name(name)) {
        let roles = spec.roles.iter().map(|role| role.name.as_str());
        let hint = suggest(unknown, roles, "roles").unwrap_or_default();
        return Err(format!("--role: the cluster has no role or node `{unknown}`; {hint}"));
    }
    Ok(names.iter().flat_map(|name| spec.expand(name)).collect())
}
