//! `aftermath replay ARCHIVE`: repeats a finding that someone else has sent.

use super::{MadeRun, make_run, print_run};
use crate::cli::args::{Format, ReplayArgs};
use crate::cli::charges;
use crate::cli::exit::Exit;
use crate::cli::folder::Folder;
use crate::cli::output::{UsageError, complain, harmless, wrong};
use crate::cli::selection::load;
use crate::cli::stop_at::stop_at;
use crate::finding::{
    Differences, Machine, Manifest, SCENARIO_FILE, Setup, Supplies, unpack, with_archiving,
};
use aftermath_core::Registry;
use aftermath_core::computing::CHARGES_FILE;
use aftermath_core::finding::Archiving;
use aftermath_judge::record::{RunId, quote};
use aftermath_judge::signature::Signature;
use aftermath_record::record::{Record, Status};
use aftermath_record::success::{Completeness, decide};
use aftermath_record::words::{self, plural};
use aftermath_runner::subject::recorded::RecordedSubject;
use aftermath_scenario::config::{Scenario, ServiceCase};
use std::fs;
use std::io::{self, IsTerminal};
use std::path::{Path, PathBuf};

/// The folder below `--out` into which an archive is unpacked.
const UNPACKED: &str = "unpacked-archive";

const FURTHER_SEEDS: u32 = 5;

/// The programs that a list names. Another distribution has other versions of all libraries.
const LISTED_MAX: usize = 8;

const HOW_TO_SUPPLY: &str = "Name a folder with such files: --use .=FOLDER\n\
                             Or name each file: --use NAME=PATH\n\
                             Set each variable in the environment.";

/// What the receiver has chosen to put in the place of the sender's.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Change {
    None,
    Build,
    /// A file or a variable that is left out, with or without another build.
    Data,
}

/// The run that the archive has.
struct Finding {
    record: Record,
    violation: Signature,
}

impl Finding {
    /// Whether a run has the leading respect of the violation, and no new one.
    fn is_shown_by(&self, run: &Record) -> bool {
        Signature::of(run).is_some_and(|shown| self.violation.is_shown_by(&shown))
    }

    /// Whether a run has all respects of the violation.
    fn is_repeated_by(&self, run: &Record) -> bool {
        Signature::of(run).is_some_and(|shown| shown.includes(&self.violation))
    }
}

pub fn replay(args: &ReplayArgs, registry: &Registry, version: &str) -> Result<Exit, UsageError> {
    reject_choices(args)?;
    let archive = &args.run.scenario;
    let in_archive = |why: String| wrong(harmless(&format!("{}: {why}", archive.display())));
    let _out = Folder::of_replay(&args.out)?;
    let folder = if archive.is_dir() {
        archive.clone()
    } else {
        unpack_into(archive, &args.out.join(UNPACKED)).map_err(in_archive)?
    };
    let manifest = Manifest::read(&folder).map_err(in_archive)?;
    let record = Manifest::read_record(&folder).map_err(in_archive)?;
    let violation =
        Signature::of(&record).ok_or_else(|| in_archive("its run is not broken".into()))?;
    let finding = Finding { record, violation };

    let supplies = Supplies::find(&manifest, &args.archived.replacements);
    let supplies = supplies.map_err(|why| wrong(harmless(&why)))?;
    if supplies.is_empty() && !supplies.missing.is_empty() {
        let missing = list("the run needs what its sender has left out", &supplies.missing);
        return Err(in_archive(missing + HOW_TO_SUPPLY));
    }
    let copy = (!supplies.is_empty()).then(|| supplies.copy_of(&folder)).transpose();
    let copy = copy.map_err(|error| in_archive(format!("cannot copy it: {error}")))?;
    let supplied = copy.as_ref().map_or(&*folder, |copy| copy.path());
    let setup = Setup::new(&manifest, supplied, &supplies.other_replacements);
    let setup = setup.map_err(|why| wrong(harmless(&why)))?;
    let differences = setup.differences();
    complain(&harmless(&compare(&manifest.machine, &Machine::this(version), &differences)));
    complain(&harmless(&about_left_out(&manifest, &supplies)));
    ask_for_trust(args, &folder)?;

    let scenario = &mut load(&[supplied.join(SCENARIO_FILE)], &[], registry)?[0];
    if folder.join(CHARGES_FILE).exists() {
        charges::apply(&folder.join(CHARGES_FILE), scenario)?;
    }
    let archiving = Archiving {
        origin: Some(setup.origin(supplies.variables())),
        has_one_outcome_at_steps: !manifest.outcomes_in_turn,
        ..Archiving::default()
    };
    let case = &with_archiving(only_case(scenario).map_err(in_archive)?, registry, archiving);
    let subject = RecordedSubject::of(scenario, case).expect("real runs are recorded");
    let id = RunId { seed: args.run.seed.unwrap_or(finding.record.run.seed), stratum: None };
    if let Some(at_ns) = args.stop.stop_at {
        return stop_at(scenario, case.into(), id, at_ns, args.stop.then.as_deref());
    }
    let mut runs = try_seeds(args, &subject, id, &finding)?;

    let records: Vec<Record> = runs.iter().map(|made| made.run.record.clone()).collect();
    let shown = most_telling(&records, &finding);
    let change = match (supplies.has_own_data, differences.has_chosen_build) {
        (true, _) => Change::Data,
        (false, true) => Change::Build,
        (false, false) => Change::None,
    };
    let (conclusion, exit) = conclude(&finding, &records, shown, change);
    let mut made = runs.swap_remove(shown);
    made.run.record.replay = command(args, records[shown].run.seed);
    let mut output = print_run(args, &subject, made);
    match args.format {
        Format::Human => output.print(&harmless(&format!("\n{conclusion}"))),
        Format::Json => complain(&conclusion),
    }
    Ok(output.exit(exit))
}

/// An archive has one run, so the options that choose among several are mistakes.
fn reject_choices(args: &ReplayArgs) -> Result<(), UsageError> {
    let choices = [
        ("--case", args.run.case.is_some()),
        ("--strategy", args.run.strategy.is_some()),
        ("--stratum", args.run.stratum.is_some()),
        ("--aimed", args.run.aim.aimed),
        ("--charges", args.charges.is_some()),
        ("--engine", args.engine.is_some()),
        ("--world", args.world.is_some()),
        ("--guarantee", args.demand.guarantee.is_some()),
        ("--archive", args.archive.file.is_some()),
    ];
    match choices.iter().find(|(_, is_given)| *is_given) {
        Some((flag, _)) => Err(wrong(format!("{flag} does not apply to an archive; omit it"))),
        None => Ok(()),
    }
}

/// Replaces `folder` with the files of an archive. After an error, none of them is left.
fn unpack_into(archive: &Path, folder: &Path) -> Result<PathBuf, String> {
    let real = archive.canonicalize().map_err(|error| format!("cannot read it: {error}"))?;
    if folder.canonicalize().is_ok_and(|folder| real.starts_with(folder)) {
        return Err(format!("{} is replaced by each replay; move it out", folder.display()));
    }
    let _ = fs::remove_dir_all(folder);
    fs::create_dir(folder)
        .map_err(|error| format!("cannot create {}: {error}", folder.display()))?;
    if let Err(why) = unpack(archive, folder) {
        let _ = fs::remove_dir_all(folder);
        return Err(why);
    }
    Ok(folder.to_path_buf())
}

fn only_case(scenario: &Scenario) -> Result<&ServiceCase, String> {
    let is_cluster = scenario.every_case().all(|case| case.is_deterministic_cluster());
    match &scenario.services[..] {
        [case] if is_cluster && case.config.swarm.is_none() => Ok(case),
        _ => Err(format!(
            "its {SCENARIO_FILE} is not one deterministic cluster with written faults; run that \
             file with `aftermath run`"
        )),
    }
}

/// What differs between the sender's machine and this one.
fn compare(there: &Machine, here: &Machine, differences: &Differences) -> String {
    let mut facts = Vec::new();
    for ((fact, there), (_, here)) in there.facts().into_iter().zip(here.facts()) {
        if there != here {
            facts.push(format!("{fact}: {there} there, and {here} here"));
        }
    }
    let mut text = list("This machine differs from the sender's", &facts);
    text += &list("These programs differ", &differences.changed);
    text += &list("These files are missing", &differences.missing);
    if !differences.missing.is_empty() {
        text += "If the run needs them, install them, or name a file or a folder of yours: --use \
                 NAME=PATH.\n";
    }
    if text.is_empty() {
        text +=
            "This machine has the sender's build of aftermath, programs, kernel and CPU model.\n";
    }
    text
}

/// What the run gets for the files and variables that the sender has left out.
fn about_left_out(manifest: &Manifest, supplies: &Supplies) -> String {
    if !manifest.left_out.is_needed {
        let title = "The sender has left out these, and the violation does not need them";
        return list(title, &manifest.left_out_names());
    }
    let variables = Vec::from_iter(supplies.variables().keys().map(|name| format!("${name}")));
    let mut text = list("The run gets your values of", &variables);
    if !supplies.missing.is_empty() {
        text += &list("The sender has left out these, which the run may need", &supplies.missing);
        text += HOW_TO_SUPPLY;
        text.push('\n');
    }
    text
}

fn list(title: &str, lines: &[String]) -> String {
    let mut text = if lines.is_empty() { String::new() } else { format!("{title}:\n") };
    for line in lines.iter().take(LISTED_MAX) {
        text += &format!("  {}\n", line.replace('\n', " "));
    }
    if lines.len() > LISTED_MAX {
        text += &format!("  and {} more\n", lines.len() - LISTED_MAX);
    }
    text
}

fn ask_for_trust(args: &ReplayArgs, folder: &Path) -> Result<(), UsageError> {
    complain(&format!(
        "warning: a replay runs the archive's scripts and programs as you, and they can read and \
         change your files. They are in {}.\n",
        folder.display()
    ));
    if args.archived.trust {
        return Ok(());
    }
    if io::stdin().is_terminal() && io::stderr().is_terminal() {
        complain("Run them? [y/N] ");
        let mut answer = String::new();
        let _ = io::stdin().read_line(&mut answer);
        if ["y", "yes"].contains(&answer.trim().to_lowercase().as_str()) {
            return Ok(());
        }
    }
    Err(wrong("nothing was run; read the scripts, and add --trust to run them"))
}

/// Makes the run. On another machine a seed may take another schedule, and a race then needs luck,
/// so the next seeds are tried with the same faults until one shows the violation.
fn try_seeds(
    args: &ReplayArgs,
    subject: &RecordedSubject,
    first: RunId,
    finding: &Finding,
) -> Result<Vec<MadeRun>, UsageError> {
    let by_default = if args.run.seed.is_some() { 0 } else { FURTHER_SEEDS };
    let further = args.archived.further_seeds.unwrap_or(by_default);
    let mut runs = Vec::new();
    for seed in first.seed..=first.seed.saturating_add(further.into()) {
        let made = make_run(args, subject, RunId { seed, ..first })?;
        let record = &made.run.record;
        let is_last =
            finding.is_repeated_by(record) || record.trace_hash == finding.record.trace_hash;
        if !is_last && further > 0 {
            complain(&format!("seed {seed}: {}\n", words::status(record.status)));
        }
        runs.push(made);
        if is_last {
            break;
        }
    }
    Ok(runs)
}

/// The position of the run that is printed.
fn most_telling(runs: &[Record], finding: &Finding) -> usize {
    let with_status = |status| runs.iter().position(|run| run.status == status);
    (runs.iter().position(|run| finding.is_repeated_by(run)))
        .or_else(|| runs.iter().position(|run| finding.is_shown_by(run)))
        .or_else(|| with_status(Status::Broken))
        .or_else(|| with_status(Status::Inconclusive))
        .unwrap_or(0)
}

/// Whether the violation and the trace have repeated, with the exit code.
fn conclude(finding: &Finding, runs: &[Record], shown: usize, change: Change) -> (String, Exit) {
    let run = &runs[shown];
    let seed = run.run.seed;
    let violation = &finding.violation;
    let hash = &finding.record.trace_hash;
    if let Some(own_violation) = Signature::of(run) {
        let trace = if run.trace_hash == *hash {
            format!("with the sender's trace (hash {hash})")
        } else {
            let own = &run.trace_hash;
            format!("with seed {seed} and another trace (hash {own}, and the sender's is {hash})")
        };
        let mut text = format!("{}, {trace}.", violation.describe_repetition(&own_violation));
        if !violation.includes(&own_violation) {
            text += &format!(" That run has another violation: {own_violation}.");
        }
        return (text + "\n", Exit::Broken);
    }
    let tried = plural(runs.len() as u64, "run");
    let (why, exit) = match run.status {
        Status::Inconclusive => (format!("Seed {seed} is inconclusive."), Exit::Inconclusive),
        _ if runs.iter().all(lacks_a_fault) => {
            let advice = "Each run left out an optional fault, so this does not show a fix. Shrink \
                          the run first, which keeps only the faults that the violation needs.";
            (advice.to_string(), Exit::Inconclusive)
        }
        _ if change == Change::Data => {
            let advice = "Your files or variables stand for some that the sender has left out, so \
                          this does not show a fix. Ask for an archive that has them.";
            (advice.to_string(), Exit::Inconclusive)
        }
        _ if change == Change::Build => {
            let advice = "Your build differs, so it may be fixed. A race can also hide in \
                          another schedule: raise --further-seeds to be surer.";
            (advice.to_string(), decide(Completeness::Whole, [run.status.into()]).into())
        }
        _ => {
            let advice = "This does not show a fix: raise --further-seeds. To try another build, \
                          name its executable or jar with --use.";
            (advice.to_string(), Exit::Inconclusive)
        }
    };
    (format!("The violation ({violation}) did not repeat in {tried}. {why}\n"), exit)
}

/// Whether an optional fault did not start. It may have been the one that the violation needs.
fn lacks_a_fault(run: &Record) -> bool {
    run.history.as_ref().is_some_and(|history| !history.left_out.is_empty())
}

/// The command that repeats one of the runs.
fn command(args: &ReplayArgs, seed: u64) -> String {
    let archive = quote(&args.run.scenario.to_string_lossy());
    let mut command = format!("aftermath replay {archive} --seed {seed}");
    for replacement in &args.archived.replacements {
        let pair = format!("{}={}", replacement.name.display(), replacement.local.display());
        command += &format!(" --use {}", quote(&pair));
    }
    command
}
