//! Failing runs of a campaign. The terminal lists them by kind. The folder `failures` has the first
//! runs of each kind with their traces, and for the first kinds the smallest scenario that is
//! broken in the same way.

use super::output::complain;
use super::shrink::shrink_and_save;
use crate::records::{FailureGroup, SHOWN_MAX};
use crate::shrink::Limits;
use aftermath_core::hosts::Feature;
use aftermath_judge::record::{RunId, demand_of, line_about, path_word};
use aftermath_record::files::{torn_of, write_whole};
use aftermath_record::history::SCENARIO;
use aftermath_record::record::{CaseName, Record};
use aftermath_record::timeline::Timeline;
use aftermath_record::words::plural;
use aftermath_reports::own_files::FAILURES;
use aftermath_runner::explore::campaign::Block;
use aftermath_runner::explore::cluster_search::aimed_cluster;
use aftermath_runner::shrink::input_noun;
use aftermath_scenario::config::{AnyCase, Scenario};
use aftermath_terminal::explain::in_full;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};

/// Kinds of failures that are shrunk.
const SHRUNK_MAX: usize = 5;

#[derive(Clone, Copy)]
pub struct ShrinkLimits<'a> {
    /// Runs for each failure; 0: none is shrunk.
    pub budget: u32,
    /// Is set by Ctrl-C.
    pub stop: &'a AtomicBool,
}

/// Lists the kinds of failures: how often each happened, the command that replays its first run,
/// and the smallest scenario or the command that makes it.
pub fn told(groups: &[FailureGroup], smaller: &Smaller) -> String {
    if groups.is_empty() {
        return String::new();
    }
    let runs = plural(groups.iter().map(|group| group.count).sum(), "failing run");
    let mut text = format!("{runs}, {}\n", plural(groups.len() as u64, "signature"));
    for (group, smaller) in groups.iter().zip(&smaller.told) {
        let CaseName { scenario, case, strategy } = &group.kind.name;
        let properties = group.kind.properties();
        text += &format!("  {} x {scenario}: {case} / {strategy}: {properties}\n", group.count);
        if let Some(first) = group.shown.first() {
            text += &format!("    replay: {}\n    {smaller}\n", first.replay);
        }
    }
    text
}

/// The results of shrinking.
pub struct Smaller {
    /// A line for each kind of failures.
    told: Vec<String>,
    /// Whether Ctrl-C ended a search early.
    pub interrupted: bool,
}

/// Writes `failures/1.txt` and so on: the first runs of each kind, repeated with their traces.
/// Beside the first run of a kind, a `.toml` of the same number is the smallest scenario. Files of
/// earlier sessions are removed.
///
/// # Errors
/// When a file cannot be written, or a repeated run differs: a bug of aftermath.
pub fn write(
    dir: &Path,
    groups: &[FailureGroup],
    blocks: &[Block],
    limits: ShrinkLimits,
) -> Result<Smaller, Unwritten> {
    let folder = dir.join(FAILURES);
    let failed =
        |e: io::Error| Unwritten::Disk(format!("cannot write to {}: {e}", folder.display()));
    remove_numbered(&folder).map_err(failed)?;
    let mut number = 0;
    let mut smaller = Smaller { told: Vec::new(), interrupted: false };
    for group in groups {
        for (nth, record) in group.shown.iter().enumerate() {
            fs::create_dir_all(&folder).map_err(failed)?;
            let block = block_of(record, blocks)?;
            let text = text(group, nth, record, block)?;
            number += 1;
            write_whole(&folder.join(format!("{number}.txt")), &text).map_err(failed)?;
            if nth > 0 {
                continue;
            }
            let few = smaller.told.len() < SHRUNK_MAX && limits.budget > 0;
            let stopped = limits.stop.load(Ordering::Relaxed);
            let can_shrink = block.case.capabilities().supports(Feature::Shrink);
            smaller.interrupted |= can_shrink && few && stopped;
            smaller.told.push(if !can_shrink {
                format!("details: {}", folder.join(format!("{number}.txt")).display())
            } else if few && !stopped {
                let path = folder.join(format!("{number}.toml"));
                let shrunk = match own_scenario(dir, record, block) {
                    Some(file) => shrunk_from_file(&file, &path, record, block, limits),
                    None => shrunk(&path, record, (block.scenario, block.case), limits),
                };
                let (told, is_tried) = shrunk.map_err(failed)?;
                smaller.interrupted |= !is_tried;
                told
            } else if let Some(file) = own_scenario(dir, record, block) {
                let program = block.scenario.registry.program();
                let file = path_word(&file.to_string_lossy());
                format!("shrink: {program} shrink {file}{}", demand_of(block.scenario))
            } else {
                let id = RunId { seed: record.run.seed, stratum: record.run.stratum };
                format!("shrink: {}", line_about("shrink", (block.scenario, block.case), id))
            });
        }
    }
    Ok(smaller)
}

/// The scenario in the folder of a run, if the run is of an aimed search or a step. Its seed does not
/// repeat it.
fn own_scenario(dir: &Path, record: &Record, block: &Block) -> Option<PathBuf> {
    let AnyCase::Service(case) = block.case else { return None };
    if aimed_cluster(case).is_none() && record.step.is_none() {
        return None;
    }
    Some(dir.join(record.history.as_ref()?.folder.as_ref()?).join(SCENARIO))
}

/// As [`shrunk`], for a run whose scenario is in `file`.
fn shrunk_from_file(
    file: &Path,
    path: &Path,
    record: &Record,
    block: &Block,
    limits: ShrinkLimits,
) -> io::Result<(String, bool)> {
    let scenario = aftermath_scenario::load_file(file, &block.scenario.registry);
    let Some(scenario) = scenario.ok().filter(|scenario| scenario.services.len() == 1) else {
        let told = format!("no smallest scenario: {} is missing or has changed", file.display());
        return Ok((told, true));
    };
    let scenario = Scenario { demanded: block.scenario.demanded, ..scenario };
    // A run of an aimed search may repeat the start of another, and then has the seed of that one.
    let mut record = record.clone();
    record.run.seed = scenario.seeds.start;
    shrunk(path, &record, (&scenario, AnyCase::from(&scenario.services[0])), limits)
}

/// Writes the smallest scenario that is broken like a run. Returns a line about it, and whether the
/// search used its whole budget or found nothing more.
fn shrunk(
    path: &Path,
    record: &Record,
    (scenario, case): (&Scenario, AnyCase),
    ShrinkLimits { budget, stop }: ShrinkLimits,
) -> io::Result<(String, bool)> {
    let id = RunId { seed: record.run.seed, stratum: record.run.stratum };
    let limits = Limits { budget, path, stop, progress: &|_| () };
    match shrink_and_save(scenario, case, id, &limits, &complain) {
        Ok((shrunk, _)) => {
            write_whole(path, &shrunk.text)?;
            let told = format!(
                "smallest: {}: {}, {}",
                path.display(),
                plural(shrunk.after.faults, "fault"),
                plural(shrunk.after.tuples, input_noun(record))
            );
            Ok((told, shrunk.is_done(budget)))
        }
        Err(error) => Ok((format!("no smallest scenario: {error}"), true)),
    }
}

fn block_of<'a, 'b>(record: &Record, blocks: &'a [Block<'b>]) -> Result<&'a Block<'b>, Unwritten> {
    let found = blocks.iter().find(|block| block.name() == record.run.case_name());
    found.ok_or_else(|| Unwritten::Bug(format!("no case for {}", record.replay)))
}

/// Why failures were not written.
pub enum Unwritten {
    Disk(String),
    /// A repeated run differs.
    Bug(String),
}

fn text(
    group: &FailureGroup,
    nth: usize,
    record: &Record,
    block: &Block,
) -> Result<String, Unwritten> {
    let (timeline, events) = repeat(record, block)?;
    Ok(format!(
        "{}\nfailure {} of {} with this signature ({}); at most {SHOWN_MAX} are written\n\n{}\n{}",
        record.replay,
        nth + 1,
        group.count,
        group.kind.properties(),
        in_full(record, &timeline),
        events
    ))
}

/// The timeline and the trace of a run. Both are empty for real processes, whose runs are slow and
/// may differ.
fn repeat(record: &Record, block: &Block) -> Result<(Timeline, String), Unwritten> {
    if !block.case.capabilities().is_simulated() {
        return Ok(Default::default());
    }
    let id = RunId { seed: record.run.seed, stratum: record.run.stratum };
    let events = match block.trace(id) {
        Ok((hash, events)) if hash == record.trace_hash => events,
        Ok(_) => {
            let replay = &record.replay;
            return Err(Unwritten::Bug(format!(
                "the same seed produced a different run:\n{replay}"
            )));
        }
        Err(why) => format!("the run produced no trace: {why}\n"),
    };
    Ok((block.timeline_of_step(id, record.step).unwrap_or_default(), events))
}

/// Removes `1.txt`, `1.toml` and so on, also those that are not whole.
fn remove_numbered(folder: &Path) -> io::Result<()> {
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(e) => return Err(e),
    };
    for entry in entries {
        let path = entry?.path();
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        let numbered = torn_of(name).unwrap_or(name).split_once('.');
        let ours = numbered.filter(|(_, ending)| ["txt", "toml"].contains(ending));
        if ours.is_some_and(|(number, _)| number.parse::<u32>().is_ok()) {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::records::FailureKind;
    use aftermath_runner::explore::campaign::Campaign;
    use aftermath_scenario as scenario;

    const LOSES: &str = r#"
        strategies = ["amnesia"]
        expect = { lost = 0 }
        pipeline = { name = "keyed-count", protect = ["count"] }
        input = { rate_per_s = 1000, generated = { tuples = 100, keys = 5 } }
        timing = { heartbeat = "5ms", redirect = "3ms", interval = "20ms" }
        fault = [{ machine-loss = { node = "count" }, at = "40ms" }]
    "#;

    #[test]
    fn failures_that_ctrl_c_left_as_they_were_are_known() {
        let dir = std::env::temp_dir().join(format!("aftermath-{}-failures", std::process::id()));
        let registry = aftermath_core::Registry::built_in();
        let here = Path::new(".");
        let scenarios =
            [scenario::parse(LOSES, "loses.toml", here, &registry).expect("it is valid")];
        let seeds = None;
        let strategies = Vec::new();
        let worlds = None;
        let campaign = Campaign { scenarios: &scenarios, seeds, strategies, jobs: 1, worlds };
        let records = campaign.run(&|_| ()).records;
        let kind = FailureKind::of(&records[0]);
        let groups = [FailureGroup { kind, count: 1, shown: records }];
        let blocks = campaign.blocks();
        let written = |budget, stop| {
            let limits = ShrinkLimits { budget, stop: &AtomicBool::new(stop) };
            let Ok(smallest) = write(&dir, &groups, &blocks, limits) else {
                panic!("they cannot be written");
            };
            let there = |name: &str| dir.join("failures").join(name).is_file();
            assert!(there("1.txt"));
            (smallest.interrupted, there("1.toml"))
        };
        assert_eq!(written(200, false), (false, true));
        let torn = dir.join("failures/.2.txt.4711.tmp");
        fs::write(&torn, "half").expect("it can be written");
        assert_eq!(written(200, true), (true, false));
        assert!(!torn.exists());
        assert_eq!(written(1, false), (false, true), "the budget is no interruption");
        assert_eq!(written(0, true), (false, false));
        fs::remove_dir_all(dir).expect("it is ours");
    }
}
