//! `aftermath replay`: one run, twice, with its full trace.

mod archived;
mod diagram;

use super::archive;
use super::args::{Format, ReplayArgs};
use super::charges;
use super::choose::choose;
use super::conclusion::conclude;
use super::debug_log::with_debug_log;
use super::engines;
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, check_real_runs, complain, disagree, harmless, wrong};
use super::selection::set_mode;
use super::stop_at::stop_at;
use crate::finding::is_archive;
use aftermath_core::Registry;
use aftermath_judge::judgement::Expected;
use aftermath_judge::record::RunId;
use aftermath_judge::status::mark_different;
use aftermath_runner::dataflow::failures::FailuresSubject;
use aftermath_runner::dataflow::stepping::PlacedCase;
use aftermath_runner::dataflow::subject::StrategySubject;
use aftermath_runner::explore::campaign::{Disagreement, require_world};
use aftermath_runner::explore::real_runs::RealRuns;
use aftermath_runner::subject::Subject;
use aftermath_runner::subject::generated::of_seed;
use aftermath_runner::subject::recorded::{RecordedRun, RecordedSubject};
use aftermath_runner::subject::references::ReferenceCache;
use aftermath_runner::subject::service::ServiceSubject;
use aftermath_streams::aim;
use aftermath_streams::drawn::drawn_case;
use aftermath_streams::judge::record::{Context, record};
use aftermath_streams::sharing::SharedReference;

use aftermath_core::cluster::MERGED_LOG;
use aftermath_core::seed::Seed;
use aftermath_record::record::{Record, Status};
use aftermath_record::success::{Completeness, Standing, decide};
use aftermath_record::timeline::Timeline;
use aftermath_record::words::seconds;
use aftermath_scenario::config::{AnyCase, Case, Scenario, Worlds};
use aftermath_streams::world::{agreement, trace};
use aftermath_terminal::explain::in_full;
use std::path::PathBuf;
use std::rc::Rc;

/// Runs one run again and tells what happened.
pub fn replay(args: &ReplayArgs, registry: &Registry, version: &str) -> Result<Exit, UsageError> {
    if (args.trace.is_some() || args.log) && args.format == Format::Json {
        let flag = if args.log { "--log" } else { "--trace" };
        return Err(wrong(format!("{flag} prints text and cannot be combined with --format json")));
    }
    if is_archive(&args.run.scenario) {
        return archived::replay(args, registry, version);
    }
    reject_unused_options(args)?;
    let path = std::slice::from_ref(&args.run.scenario);
    let mut scenarios = engines::load(
        path,
        args.run.case.as_slice(),
        args.engine.as_slice(),
        &args.run.aim,
        registry,
    )?;
    set_mode(&mut scenarios, args.run.deterministic)?;
    scenarios[0].demanded = args.demand.guarantee;
    if let Some(file) = &args.charges {
        charges::apply(file, &mut scenarios[0])?;
    }
    let scenario = &scenarios[0];
    let (case, id) = choose(scenario, &args.run)?;
    if let Some(missing) = engines::missing([case].into_iter(), registry) {
        complain(&missing);
        return Ok(Exit::NothingRan);
    }
    if args.world.is_some() {
        require_world(scenario, case).map_err(wrong)?;
    }
    if args.log && !case.is_deterministic_cluster() {
        let hint = if case.cluster().is_some() { "add --deterministic" } else { "use --trace" };
        return Err(wrong(format!("--log is for deterministic clusters; {hint}")));
    }
    if args.archive.file.is_some() {
        return archive::write(&args.archive, args.format, scenario, case, id, version);
    }
    if let Some(at_ns) = args.stop.stop_at {
        return stop_at(scenario, case, id, at_ns, args.stop.then.as_deref());
    }
    // Each kind of subject supports other options.
    match case {
        AnyCase::Strategy(case) => strategy(args, scenario, &drawn_case(case, id.seed), id),
        AnyCase::Service(case) => {
            let references = &ReferenceCache::default();
            let case = &of_seed(scenario, case, id.seed, references);
            match RecordedSubject::of(scenario, case) {
                Some(subject) => workload(args, &subject, id),
                None => service(args, &ServiceSubject { scenario, case, references }, id),
            }
        }
    }
}

/// Rejects the options for an archive's replay, and those that `--archive` would ignore.
fn reject_unused_options(args: &ReplayArgs) -> Result<(), UsageError> {
    let archived = &args.archived;
    if archived.trust || !archived.replacements.is_empty() || archived.further_seeds.is_some() {
        return Err(wrong(format!(
            "--trust, --use and --further-seeds are for the archive of a finding, and {} is none",
            args.run.scenario.display()
        )));
    }
    let prints = args.trace.is_some() || args.log || args.format == Format::Json;
    let draws = args.diagram.is_some() || args.stretch.is_some();
    if args.archive.file.is_some() && (prints || draws || args.demand.guarantee.is_some()) {
        return Err(wrong(
            "--archive only writes the archive; omit --trace, --log, --format, --diagram, \
             --stretch and --guarantee",
        ));
    }
    Ok(())
}

/// Replays a run of a strategy, with the debug log if one is asked for.
fn strategy(
    args: &ReplayArgs,
    scenario: &Scenario,
    case: &Case,
    id: RunId,
) -> Result<Exit, UsageError> {
    let worlds = args.world.unwrap_or(scenario.worlds).of_seed(id.seed);
    let shared = SharedReference::default();
    let failures = FailuresSubject::of(scenario, case, worlds, &shared);
    let of_failure = failures.as_ref().map(|failures| failures.placed(id, None));
    let placed = PlacedCase::of(scenario, of_failure.as_ref().unwrap_or(case), id);
    let case = &*placed.case;
    let subject = StrategySubject::new(scenario, case, worlds);
    subject.preflight(id).map_err(wrong)?;
    let plan = || {
        let mut plan = aim::plan(&case.config, Seed(id.seed), id.stratum.unwrap_or(0));
        let own = Rc::get_mut(&mut plan).expect("no run has the plan");
        own.trace_from = args.trace.as_ref().map_or(0, |instants| instants.start);
        plan
    };
    // Planned here, so that the log of the run has nothing of the probes of an aimed swarm.
    let logged = plan();
    // A story is told once: the first time in one world only.
    let one = if worlds == Worlds::Both { Worlds::Events } else { worlds };
    let (mut first, _) = with_debug_log(stderr_has_colour(), || agreement::run(one, &logged, true))
        .map_err(wrong)?;
    let (second, differs) = agreement::run(worlds, &plan(), true);
    if let Some(difference) = trace::first_difference(&first, &second) {
        let told = differs.map_or(String::new(), |told| format!("the two worlds differ:\n{told}"));
        complain(&format!(
            "the same seed produced a different run, which is a bug in \
             aftermath:\n{difference}\n{told}"
        ));
        return Ok(Exit::Bug);
    }
    // At the limits of a run, only two logs fit into memory.
    drop((second, logged));
    let events = args.trace.as_ref().map(|instants| trace::render(&first, instants));
    first.nodes.iter_mut().for_each(|node| node.log.trace = None);
    let reference = subject.reference(id.seed);
    let mut record = record(&Context { scenario, case, worlds }, id, &first, &reference.log);
    placed.describe(scenario, &mut record);
    drop(first);
    if let Some(failures) = &failures {
        failures.describe(id, &mut record);
    }
    if differs.is_some() || reference.difference.is_some() {
        mark_different(&mut record);
    }
    check_stretch(args, &record)?;
    let timeline = subject.timeline(id, args.stretch.as_ref()).unwrap_or_default();
    if let Some(file) = &args.diagram {
        if let Some(why) =
            aftermath_streams::judge::stopped::of("the reference run", &reference.log)
        {
            return Err(wrong(format!("{}: {why}", file.display())));
        }
        if timeline.lanes.is_empty() && !record.faults.is_empty() {
            return Err(wrong(format!(
                "{}: the run has more than {} messages, too many to draw; use fewer tuples, or raise \
                 `memory_limit_mb`",
                file.display(),
                reference.log.plan.limits.passages
            )));
        }
        diagram::draw(file, &record.run, &timeline)?;
    }
    let output = print(args, &record, &timeline, events);
    if let Some(difference) = differs.or_else(|| reference.difference.clone()) {
        return Ok(disagree(&Disagreement { replay: record.replay, difference }, 1));
    }
    Ok(output.exit(exit(case.into(), &record)))
}

fn stderr_has_colour() -> bool {
    anstream::AutoStream::choice(&std::io::stderr()) != anstream::ColorChoice::Never
}

/// The same for a run of a service.
fn service(args: &ReplayArgs, subject: &ServiceSubject, id: RunId) -> Result<Exit, UsageError> {
    let shown = args.trace.clone().unwrap_or(trace::WHOLE);
    let told = subject.replay(id, args.stretch.as_ref(), &shown).map_err(wrong)?;
    check_stretch(args, &told.record)?;
    if let Some(file) = &args.diagram {
        diagram::draw(file, &told.record.run, &told.timeline)?;
    }
    let events = args.trace.as_ref().map(|_| told.trace);
    Ok(print(args, &told.record, &told.timeline, events)
        .exit(exit(subject.case.into(), &told.record)))
}

/// The same for a run under a workload. A run in real time gets the same faults, but may end
/// differently.
fn workload(args: &ReplayArgs, subject: &RecordedSubject, id: RunId) -> Result<Exit, UsageError> {
    let made = make_run(args, subject, id)?;
    let exit = exit(subject.case.into(), &made.run.record);
    let has_repeated = made.run.result.as_ref().is_ok_and(|run| run.usage.is_repeated);
    if args.charges.is_some() && !has_repeated {
        complain(charges::NOT_REPEATED);
    }
    Ok(print_run(args, subject, made).exit(exit))
}

/// A run under a workload, with the folder of its files if it has one.
struct MadeRun {
    run: RecordedRun,
    folder: Option<PathBuf>,
}

fn make_run(
    args: &ReplayArgs,
    subject: &RecordedSubject,
    id: RunId,
) -> Result<MadeRun, UsageError> {
    if args.diagram.is_some() || args.stretch.is_some() {
        return Err(wrong(
            "--diagram and --stretch are not supported for workloads, whose messages are not \
             traced; `--trace` prints the history, and the report of `aftermath run` draws it",
        ));
    }
    subject.preflight(id).map_err(wrong)?;
    let real = RealRuns::in_folder(&args.out);
    let folder = real.folder(subject, id);
    let _out = folder.as_ref().map(|_| Folder::of_replay(&args.out)).transpose()?;
    let run = with_debug_log(stderr_has_colour(), || real.run(subject, id)).map_err(wrong)?;
    check_real_runs(&real)?;
    Ok(MadeRun { run: run.expect("a run is missing only after an error"), folder })
}

fn print_run(args: &ReplayArgs, subject: &RecordedSubject, made: MadeRun) -> Output {
    let MadeRun { mut run, folder } = made;
    let mut logs = run.result.iter().flat_map(|recorded| &recorded.logs);
    let merged = logs.find(|(name, _)| name == MERGED_LOG).map(|(_, log)| log);
    let log_file = merged.and(folder.as_ref()).map(|folder| folder.join(MERGED_LOG));
    let log = merged.filter(|_| args.log).map(|log| String::from_utf8_lossy(log).into_owned());
    let trace = args.trace.as_ref().map(|range| run.trace(range));
    let events = log.into_iter().chain(trace).reduce(|log, trace| log + &trace);
    let events = events.map(|events| harmless(&subject.secrets().mask(&events)));
    if let (Some(history), Format::Human) = (&mut run.record.history, args.format) {
        // The record names the folder from `--out`, and the reader opens it from here.
        history.folder = folder.map(|folder| folder.display().to_string());
    }
    let mut output = print(args, &run.record, &Timeline::default(), events);
    if let (Some(file), Format::Human) = (log_file, args.format) {
        output.print_verbatim(&harmless(&format!("\nmerged log: {}\n", file.display())));
    }
    output
}

/// # Errors
/// When the options ask for a part behind the end of the run.
fn check_stretch(args: &ReplayArgs, record: &Record) -> Result<(), UsageError> {
    let Some(stretch) = args.stretch.as_ref().filter(|stretch| stretch.start >= record.length_ns)
    else {
        return Ok(());
    };
    let from = seconds(stretch.start);
    let length = seconds(record.length_ns);
    Err(wrong(format!("--stretch begins at {from}, but the run lasts only {length}")))
}

/// Prints the run as the options say; `events`: all of its events, if they are wanted.
fn print(
    args: &ReplayArgs,
    record: &Record,
    timeline: &Timeline,
    events: Option<String>,
) -> Output {
    let mut output = Output::default();
    match args.format {
        Format::Json => output
            .print_verbatim(&aftermath_record::files::records_jsonl(std::slice::from_ref(record))),
        Format::Human => {
            events.into_iter().for_each(|events| output.print_verbatim(&events));
            output.print(&in_full(record, timeline));
        }
    }
    output
}

/// The exit code of one run of a case. A broken run fails even if its case expects that, because the
/// user replays it to see it fail.
fn exit(case: AnyCase, record: &Record) -> Exit {
    let expected = Expected::of(case);
    let is_expected = expected.status == Some(record.status)
        || record.has_met_expectation()
        || record.has_loss_to_accept();
    let standing = match record.status {
        _ if expected.rejects_loss(record) => Standing::UnacceptedLoss,
        Status::NotCovered if is_expected => Standing::Held,
        status => status.into(),
    };
    conclude(decide(Completeness::Whole, [standing]))
}
