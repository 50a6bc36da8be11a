//! `aftermath campaign`.

use super::args::CampaignArgs;
use super::conclusion::conclude;
use super::exit::Exit;
use super::failures::{self, ShrinkLimits, Unwritten};
use super::folder::{Folder, Writes};
use super::output::{Output, UsageError, check_real_runs, complain, disagree, screen, wrong};
use super::progress::{Limits, Progress};
use super::selection::{
    describe, keep_cases, known, load_with_aim, require, require_matches, set_demand, set_mode,
};
use super::{cpu_time, engines, interrupt};
use crate::records::{
    CampaignFolder, CampaignPlan, MergedRecords, MergedSummary, Programs, Shard, is_of_campaign,
    named_programs, pictured_runs,
};
use aftermath_core::Registry;
use aftermath_core::hosts::Feature;
use aftermath_judge::judgement::Expected;
use aftermath_record::success::{Completeness, PassDecision, Standing, decide};
use aftermath_record::timeline::TracedRun;
use aftermath_record::words::{list, plural};
use aftermath_reports::write::{self, ResultKind};
use aftermath_runner::explore::campaign::{
    Block, Disagreement, Unit, resume_units, threads, units_by_seed,
};
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_runner::explore::timelines::timelines;
use aftermath_runner::subject::JudgedRun;
use aftermath_terminal::table;
use std::collections::BTreeSet;
use std::mem;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// Most runs of one folder: memory holds a few bytes of each.
const RUNS_MAX: u64 = 50_000_000;

/// Makes the runs of a campaign that its folder does not have yet, and writes the report of all.
pub fn campaign(args: &CampaignArgs, registry: &Registry) -> Result<Exit, UsageError> {
    if args.cpu_limit.is_some() && cpu_time::used().is_none() {
        return Err(wrong("--cpu-limit: this platform does not report CPU time; use --time-limit"));
    }
    let mut scenarios = load_with_aim(&args.scenarios, &args.cases.names, &args.aim, registry)?;
    set_demand(&mut scenarios, &args.demand);
    set_mode(&mut scenarios, args.selection.deterministic)?;
    keep_cases(&mut scenarios, &args.cases.names)?;
    require(&scenarios, Feature::Campaign)?;
    known(&args.selection.strategies.names, &scenarios, registry)?;
    require_matches(&scenarios, &args.cases.names, &args.selection.strategies.names)?;
    let campaign = args.selection.campaign(&scenarios);
    let runs = campaign.runs();
    if runs > RUNS_MAX {
        return Err(wrong(format!(
            "{runs} runs, at most {RUNS_MAX} in one folder; select fewer seeds with --seeds"
        )));
    }
    if let Some(missing) = engines::missing(campaign.blocks().iter().map(|b| b.case), registry) {
        complain(&missing);
        return Ok(Exit::NothingRan);
    }
    campaign.check().map_err(wrong)?;
    let blocks = campaign.blocks();
    let shard = args.shard.unwrap_or(Shard::WHOLE);
    if !units_by_seed(&blocks).any(|unit| shard.has(&unit)) {
        complain("nothing ran: no run matches the selected seeds, strategies and shard\n");
        return Ok(Exit::NothingRan);
    }
    // Ctrl-C must find a handler once the folder exists.
    let stop = interrupt::listen();
    let plan = &CampaignPlan::of(&blocks);
    let programs = &named_programs(&scenarios);
    let writes = Writes::of(ResultKind::Report, &scenarios);
    let mut results = Folder::of_campaign(&args.out, &writes)?;
    let resumes = is_of_campaign(&args.out);
    let worked = CampaignFolder::open(&args.out, plan, shard, programs, |folder| {
        results.begin_campaign(writes, resumes)?;
        let mut output = Output::in_format(args.format);
        for scenario in &scenarios {
            output.print(&describe(scenario, &campaign));
        }
        let real = RealRuns::in_folder(&args.out);
        let session = Session { args, blocks: &blocks, plan, programs, shard, folder, real, stop };
        session.work(campaign.jobs, &mut output)
    });
    worked.map_err(wrong)?
}

/// The work of one process on a campaign.
struct Session<'a> {
    args: &'a CampaignArgs,
    blocks: &'a [Block<'a>],
    plan: &'a CampaignPlan,
    programs: &'a Programs,
    shard: Shard,
    folder: &'a CampaignFolder,
    real: RealRuns,
    stop: &'a AtomicBool,
}

/// How the runs of a session ended.
struct Ended {
    /// Runs of the shard, those of earlier sessions included.
    planned: u64,
    /// Why, if runs are missing.
    reason: &'static str,
    /// Runs and runs a second, if the session made any.
    rate: Option<String>,
    disagreement: Option<Disagreement>,
    /// The timelines that came with real runs.
    timelines: Vec<TracedRun>,
}

impl Session<'_> {
    fn work(&self, jobs: usize, output: &mut Output) -> Result<Exit, UsageError> {
        let mut ended = self.run(jobs, output);
        if let Some(failure) = self.folder.failure() {
            return Err(wrong(failure));
        }
        let merged = MergedRecords::read(&[self.folder.records().to_path_buf()]).map_err(wrong)?;
        if merged.runs() == 0 {
            self.check_real_runs()?;
        }
        let mut summary = merged.summary().map_err(wrong)?;
        let mut pictured = pictured_runs(&summary.report);
        if self.shard != Shard::WHOLE && summary.report.runs == ended.planned {
            pictured.extend(summary.candidates.iter().cloned());
        }
        // Real runs cannot be repeated: their timelines come from this session or the folder.
        let mut recorded = mem::take(&mut summary.report.timelines);
        recorded.append(&mut ended.timelines);
        let pictured = Vec::from_iter(pictured);
        let mut all = timelines(&pictured, self.blocks, jobs);
        all.extend(recorded.into_iter().filter(|told| pictured.contains(&told.run)));
        all.sort_by(|a, b| a.run.cmp(&b.run));
        all.dedup_by(|a, b| a.run == b.run);
        summary.report.timelines = all;
        if summary.report.runs < ended.planned {
            summary.report.own_decision = Some(self.decide_early(&summary));
        }
        let out = &self.args.out;
        let page = write::write_report(out, &summary.report, |file| merged.write(file));
        let page = page.map_err(wrong)?;
        output.print_records(out)?;
        output.print(&format!("\n{}", table::render_in(&summary.report, out, screen())));
        output.print(&self.real.note_lines());
        // After the report: it takes time, and it may fail.
        let limits = ShrinkLimits { budget: self.args.shrink, stop: self.stop };
        let smaller = match failures::write(out, &summary.failures, self.blocks, limits) {
            Ok(smaller) => smaller,
            Err(Unwritten::Disk(message)) => return Err(wrong(message)),
            Err(Unwritten::Bug(message)) => {
                complain(&format!("a bug in aftermath: {message}\n"));
                return Ok(Exit::Bug);
            }
        };
        output.print(&failures::told(&summary.failures, &smaller));
        output.print(&format!("\nreport: {}\n", page.display()));
        if let Some(rate) = &ended.rate {
            output.print(&format!("{rate}\n"));
        }
        self.check_real_runs()?;
        Ok(self.exit(&summary, ended, smaller.interrupted, output))
    }

    /// Decides on a campaign that has ended before its last run. A limit is its size, so it can pass,
    /// but each case of the shard must have held within that limit.
    fn decide_early(&self, summary: &MergedSummary) -> PassDecision {
        let units = units_by_seed(self.blocks).filter(|unit| self.shard.has(unit));
        let asked = BTreeSet::from_iter(units.map(|unit| unit.block));
        let report = &summary.report;
        let has_runs = |block: &Block| {
            let name = block.name();
            summary.final_standings.contains_key(&name)
                || report.cases.iter().any(|case| case.name() == name)
        };
        let is_whole = !self.stop.load(Ordering::Relaxed)
            && asked.into_iter().all(|block| has_runs(&self.blocks[block]));
        let standings: Vec<Standing> =
            report.standings().chain(summary.final_standings.values().copied()).collect();
        decide(if is_whole { Completeness::Whole } else { Completeness::Cut }, standings)
    }

    /// Ctrl-C may end a real run during its set-up, which is then no error.
    fn check_real_runs(&self) -> Result<(), UsageError> {
        if self.stop.load(Ordering::Relaxed) { Ok(()) } else { check_real_runs(&self.real) }
    }

    fn exit(
        &self,
        summary: &MergedSummary,
        ended: Ended,
        shrinking_interrupted: bool,
        output: &Output,
    ) -> Exit {
        let out = &self.args.out;
        if let Some(replay) = &summary.first_disagreement {
            // An earlier session may have found it.
            let earlier = Disagreement { replay: replay.clone(), difference: String::new() };
            return disagree(&ended.disagreement.unwrap_or(earlier), summary.disagreements);
        }
        let done = summary.report.runs;
        let planned = ended.planned;
        if done < planned {
            complain(&format!(
                "{}: {done} of {planned} runs are done and written to {}; run the same command \
                 to resume\n",
                ended.reason,
                out.display()
            ));
            if self.stop.load(Ordering::Relaxed) {
                return Exit::Interrupted;
            }
        } else if shrinking_interrupted {
            complain(&format!(
                "interrupted: all runs are done, but not all failures in {} are fully shrunk; run \
                 the same command to resume\n",
                out.join("failures").display()
            ));
            return Exit::Interrupted;
        }
        output.exit(match summary.report.runs {
            0 => Exit::NothingRan,
            _ => conclude(summary.report.decide()),
        })
    }

    /// Makes the runs that the folder does not have.
    fn run(&self, jobs: usize, output: &mut Output) -> Ended {
        let own = || units_by_seed(self.blocks).filter(|unit| self.shard.has(unit));
        let missing = || own().filter(|unit| !self.folder.has(&unit.runs));
        let count = |units: &mut dyn Iterator<Item = Unit>| -> u64 {
            units.map(|unit| unit.runs.end - unit.runs.start).sum()
        };
        let planned = count(&mut own());
        let to_do = count(&mut missing());
        let part = match self.shard {
            Shard::WHOLE => String::new(),
            shard => format!(" in shard {shard}"),
        };
        let done = planned - to_do;
        output.print(&format!("  {}{part}, {done} of them done before\n", plural(planned, "run")));
        if done > 0 && self.blocks.iter().any(|block| !block.case.capabilities().is_simulated()) {
            let compared = match Vec::from_iter(self.programs.keys().cloned()) {
                files if files.is_empty() => "no file".to_string(),
                files => format!("only {}", list(files)),
            };
            output.print(&format!(
                "  of the tested programs, {compared} could be checked for changes; after any \
                 change, use a new folder\n"
            ));
        }
        let expected: Vec<&Expected> = self.plan.cases().map(|(_, case)| &case.expected).collect();
        let limits = Limits { time: self.args.time_limit, cpu: self.args.cpu_limit };
        let progress = Progress::new(to_do, limits);
        let disagreement: Mutex<Option<Disagreement>> = Mutex::new(None);
        let timelines = Mutex::new(Vec::new());
        let broken = AtomicBool::new(false);
        let unwritten = AtomicBool::new(false);
        let late = || self.args.time_limit.is_some_and(|limit| progress.elapsed() >= limit);
        let is_spent = || self.args.cpu_limit.is_some_and(|limit| cpu_time::used() >= Some(limit));
        let finished = |unit: &Unit, runs: Vec<JudgedRun>| {
            let expected = expected[unit.block];
            let fails = |run: &&JudgedRun| {
                expected.fails(&run.record) || expected.rejects_loss(&run.record)
            };
            let failing = runs.iter().filter(fails).count();
            if !self.folder.append(&runs) {
                unwritten.store(true, Ordering::Relaxed);
            }
            if failing > 0 && self.args.fail_fast {
                broken.store(true, Ordering::Relaxed);
            }
            progress.add(runs.len() as u64, failing as u64);
            if let Some(first) = runs.iter().find_map(Disagreement::of) {
                disagreement.lock().expect("no run panicked").get_or_insert(first);
            }
            let told = runs
                .into_iter()
                .filter_map(|run| Some(TracedRun { timeline: run.timeline?, run: run.record.run }));
            timelines.lock().expect("no run panicked").extend(told);
        };
        let set = |flag: &AtomicBool| flag.load(Ordering::Relaxed);
        let stopped = || set(self.stop) || set(&broken) || set(&unwritten) || late() || is_spent();
        resume_units(
            Some(&self.real),
            own(),
            &|unit| self.folder.has(&unit.runs),
            threads(self.blocks, jobs),
            &finished,
            &stopped,
        );
        progress.clear();
        let reason = if set(self.stop) {
            "interrupted"
        } else if set(&broken) {
            "stopped at a broken run"
        } else if is_spent() {
            "CPU limit reached"
        } else {
            "time limit reached"
        };
        let runs = plural(progress.done(), "run");
        let (seconds, unit) =
            if progress.rate() < 1.0 { (3600.0, "hour") } else { (1.0, "second") };
        let rate = format!("{runs} in this session, {:.0} per {unit}", progress.rate() * seconds);
        let rate = (progress.done() > 0).then_some(rate);
        let disagreement = disagreement.into_inner().expect("no run panicked");
        let timelines = timelines.into_inner().expect("no run panicked");
        Ended { planned, reason, rate, disagreement, timelines }
    }
}
