//! `aftermath shrink`.

use super::args::ShrinkArgs;
use super::choose::choose;
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, complain, wrong};
use super::selection::{load, require, set_mode};
use super::{interrupt, progress};
use crate::shrink::{Limits, ShrinkError, Shrunk, Size, shrink as search};
use aftermath_core::Registry;
use aftermath_core::hosts::Feature;
use aftermath_record::explain::explain;
use aftermath_record::files::write_whole;
use aftermath_record::words::plural;
use aftermath_systems::options::readable_duration;
use std::fmt::Write;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

/// Shrinks one run, and writes the smallest scenario.
pub fn shrink(args: &ShrinkArgs, registry: &Registry) -> Result<Exit, UsageError> {
    let mut scenarios =
        load(std::slice::from_ref(&args.run.scenario), args.run.case.as_slice(), registry)?;
    set_mode(&mut scenarios, args.run.deterministic)?;
    require(&scenarios, Feature::Shrink)?;
    let scenario = &scenarios[0];
    let (case, id) = choose(scenario, &args.run)?;
    let path = args.out.clone().unwrap_or_else(|| default_path(&args.run.scenario));
    let shown = path.display();
    if path.is_dir() {
        return Err(wrong(format!("{shown} is a directory, name a file")));
    }
    if path.canonicalize().is_ok_and(|out| args.run.scenario.canonicalize().is_ok_and(|s| s == out))
    {
        return Err(wrong(format!("{shown} is the scenario itself; choose another --out")));
    }
    let _folder = Folder::of_file(&path)?;
    let stop = interrupt::listen();
    let bar = progress::bar_at_most(u64::from(args.budget));
    let moved = |runs: u32| bar.set_position(u64::from(runs));
    let limits = Limits { budget: args.budget, path: &path, stop, progress: &moved };
    let shrunk = search(scenario, case, id, &limits);
    bar.finish_and_clear();
    let shrunk = match shrunk {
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
    let mut output = Output::default();
    let interrupted = stop.load(Ordering::Relaxed) && !shrunk.is_done(args.budget);
    output.print(&summary(&shrunk, &path, interrupted));
    Ok(output.exit(if interrupted { Exit::Interrupted } else { Exit::Held }))
}

/// The scenario's name, in the current folder.
fn default_path(scenario: &Path) -> PathBuf {
    let stem = scenario.file_stem().unwrap_or_default().to_string_lossy();
    PathBuf::from(format!("{stem}-shrunk.toml"))
}

/// Compares the run before and after.
fn summary(shrunk: &Shrunk, path: &Path, interrupted: bool) -> String {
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
    rows.push((
        "length",
        (readable_duration(before.length_ns), readable_duration(after.length_ns)),
    ));
    let mut text =
        format!("The shrunk run still fails with this violation: {}\n\n", shrunk.signature);
    let _ = writeln!(text, "{:10} {:>16} {:>16}", "", "before", "after");
    for (name, (before, after)) in rows {
        let _ = writeln!(text, "{name:10} {before:>16} {after:>16}");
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
