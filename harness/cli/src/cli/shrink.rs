//! `aftermath shrink`.

use super::args::ShrinkArgs;
use super::choose::choose;
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, complain, wrong};
use super::selection::{load_with_aim, require, set_demand, set_mode};
use super::{archive, interrupt, progress};
use crate::shrink::{Limits, ShrinkError, Shrunk, Size, shrink as search};
use aftermath_core::Registry;
use aftermath_core::hosts::Feature;
use aftermath_judge::record::RunId;
use aftermath_record::files::write_whole;
use aftermath_record::words::{plural, seconds, time};
use aftermath_runner::shrink::ADVICE;
use aftermath_runner::shrink::cluster::{self, Change, Improvement};
use aftermath_scenario::config::{AnyCase, Scenario};
use aftermath_systems::options::readable_duration;
use aftermath_terminal::explain::explain;
use std::fmt::Write;
use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

/// The first line of a scenario that is written while the shrinking goes on.
const UNFINISHED: &str = "# Shrinking has not finished. This is its result so far.";

/// Shrinks one run, and writes the smallest scenario.
pub fn shrink(args: &ShrinkArgs, registry: &Registry, version: &str) -> Result<Exit, UsageError> {
    let mut scenarios = load_with_aim(
        std::slice::from_ref(&args.run.scenario),
        args.run.case.as_slice(),
        &args.run.aim,
        registry,
    )?;
    set_demand(&mut scenarios, &args.demand);
    set_mode(&mut scenarios, args.run.deterministic)?;
    require(&scenarios, Feature::Shrink)?;
    let scenario = &scenarios[0];
    let (case, id) = choose(scenario, &args.run)?;
    if let Some(file) = &args.archive.file {
        if args.demand.guarantee.is_some() {
            return Err(wrong(
                "an archive cannot keep --guarantee; write `guarantee` in the scenario",
            ));
        }
        archive::check(case, file)?;
    }
    let path = args.out.clone().unwrap_or_else(|| default_path(&args.run.scenario));
    let shown = path.display();
    if path.is_dir() {
        return Err(wrong(format!("{shown} is a directory, name a file")));
    }
    if path.canonicalize().is_ok_and(|out| args.run.scenario.canonicalize().is_ok_and(|s| s == out))
    {
        return Err(wrong(format!("{shown} is the scenario itself; choose another --out")));
    }
    if is_of_the_user(&path) {
        return Err(wrong(format!(
            "{shown} exists, and `shrink` did not write it; choose another --out, or move the file"
        )));
    }
    let _folder = Folder::of_file(&path)?;
    let stop = interrupt::listen();
    let bar = progress::bar_at_most(u64::from(args.budget));
    let moved = |runs: u32| bar.set_position(u64::from(runs));
    let limits = Limits { budget: args.budget, path: &path, stop, progress: &moved };
    let shrunk =
        shrink_and_save(scenario, case, id, &limits, &|line| bar.suspend(|| complain(line)));
    bar.finish_and_clear();
    let (shrunk, changes) = match shrunk {
        Ok(shrunk) => shrunk,
        Err(error) => {
            complain(&format!("{error}\n"));
            return Ok(match error {
                ShrinkError::NotBroken(_) | ShrinkError::NotRepeated => Exit::Inconclusive,
                ShrinkError::Refused(_) => Exit::Usage,
                ShrinkError::Different(_) => Exit::Bug,
            });
        }
    };
    write_whole(&path, &shrunk.text)
        .map_err(|error| wrong(format!("cannot write {shown}: {error}")))?;
    let mut output = Output::in_format(args.format);
    output.print_these(std::slice::from_ref(&shrunk.record));
    let interrupted = stop.load(Ordering::Relaxed) && !shrunk.is_done(args.budget);
    output.tell(&summary(&shrunk, &changes, &path, interrupted));
    if args.archive.file.is_some() && !interrupted {
        output.tell("\n");
        let exit = archive::write_shrunk(&args.archive, args.format, &path, registry, version)?;
        return Ok(output.exit(exit));
    }
    Ok(output.exit(if interrupted { Exit::Interrupted } else { Exit::Held }))
}

/// Shrinks a run. A cluster can take an hour, so each smaller scenario of one is written to the file
/// of `limits` at once, and `report` gets a line about it.
pub fn shrink_and_save(
    scenario: &Scenario,
    case: AnyCase,
    id: RunId,
    limits: &Limits,
    report: &dyn Fn(&str),
) -> Result<(Shrunk, Vec<Change>), ShrinkError> {
    match case {
        AnyCase::Service(case) if case.config.cluster().is_some() => {
            let on_improvement = |smaller: &Improvement| report(&save(smaller, limits.path));
            cluster::shrink(scenario, case, id, limits, &on_improvement)
        }
        _ => Ok((search(scenario, case, id, limits)?, Vec::new())),
    }
}

/// Writes the smallest scenario so far, and returns a line about it.
fn save(smaller: &Improvement, path: &Path) -> String {
    let mut line = format!(
        "shrinking, run {}: {}, {}, {} of load",
        smaller.runs,
        plural(smaller.faults, "fault"),
        plural(smaller.operations, "operation"),
        seconds(smaller.load_ns)
    );
    // A device such as /dev/stdout would get one scenario after the other.
    let is_device = path.symlink_metadata().is_ok_and(|there| !there.is_file());
    let text = format!("{UNFINISHED}\n\n{}", smaller.text);
    if !is_device && let Err(error) = write_whole(path, &text) {
        let _ = write!(line, "; cannot write {}: {error}", path.display());
    }
    line + "\n"
}

/// Whether a file has content that `shrink` has not written. Its own files begin with comments that
/// tell them from others.
fn is_of_the_user(path: &Path) -> bool {
    /// The comments of a shrunk scenario are shorter.
    const BYTES_MAX: u64 = 1 << 20;
    if !path.metadata().is_ok_and(|there| there.is_file() && there.len() > 0) {
        return false;
    }
    let Ok(file) = File::open(path) else { return true };
    let lines = BufReader::new(file.take(BYTES_MAX)).lines().map_while(Result::ok);
    let mut comments = lines.take_while(|line| line.starts_with('#'));
    !comments.any(|line| line == UNFINISHED || line.starts_with(&format!("# {ADVICE}")))
}

/// The scenario's name, in the current folder.
fn default_path(scenario: &Path) -> PathBuf {
    let stem = scenario.file_stem().unwrap_or_default().to_string_lossy();
    PathBuf::from(format!("{stem}-shrunk.toml"))
}

/// Compares the run before and after.
fn summary(shrunk: &Shrunk, changes: &[Change], path: &Path, interrupted: bool) -> String {
    let Shrunk { before, after, .. } = shrunk;
    let count = |of: fn(&Size) -> u64| (of(before).to_string(), of(after).to_string());
    let keys = |size: &Size| size.keys.map_or("-".to_string(), |keys| keys.to_string());
    let mut rows = vec![("faults", count(|size| size.faults))];
    if shrunk.record.run.is_real() {
        rows.push(("operations", count(|size| size.tuples)));
    } else {
        rows.extend([
            ("tuples", count(|size| size.tuples)),
            ("keys", (keys(before), keys(after))),
            ("operators", count(|size| size.operators)),
            ("machines", count(|size| size.machines)),
        ]);
    }
    if shrunk.record.run.is_real() {
        // The time of a real run includes its final reads, so it is no value of the scenario.
        rows.push(("run length", (time(before.length_ns as f64), time(after.length_ns as f64))));
    } else {
        let lengths = (readable_duration(before.length_ns), readable_duration(after.length_ns));
        rows.push(("length", lengths));
    }
    for change in changes {
        rows.push((change.name, (change.before.clone(), change.after.clone())));
    }
    let width = rows.iter().map(|(name, _)| name.len()).fold(10, usize::max);
    let mut text =
        format!("The shrunk run still fails with this violation: {}\n\n", shrunk.signature);
    let _ = writeln!(text, "{:width$} {:>16} {:>16}", "", "before", "after");
    for (name, (before, after)) in rows {
        let _ = writeln!(text, "{name:width$} {before:>16} {after:>16}");
    }
    let end = match (shrunk.is_smallest, interrupted) {
        (true, _) => "nothing more can be removed",
        (false, true) => "interrupted; it may shrink further",
        (false, false) => "it may shrink further with a larger --budget",
    };
    let runs = plural(u64::from(shrunk.evaluations), "run");
    let _ = writeln!(text, "\n{runs}; {end}");
    if let Some(repeated) = explain(&shrunk.record).repeated {
        let _ = writeln!(text, "run hash {}\n{repeated}", shrunk.record.trace_hash);
    }
    let _ = writeln!(text, "written: {}", path.display());
    let _ = writeln!(text, "{}", shrunk.record.replay);
    text
}
