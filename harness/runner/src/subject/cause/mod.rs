//! Adds to a broken run of a cluster what points to its cause: the last error in the log of a node
//! that has failed, and what a power loss had done to its files.
//!
//! Both are read after the verdict, and never change it.

mod error_line;

use aftermath_core::cluster::MERGED_LOG;
use aftermath_core::log_lines::kind_of;
use aftermath_core::workload::{Absence, LongOutage, Recorded, Setback};
use aftermath_judge::history::shorten;
use aftermath_record::history::LastError;
use aftermath_record::record::{Record, Status};
use aftermath_record::words::seconds;
use aftermath_record::words::step_run::POSSIBLE_CAUSE;
use aftermath_scenario::Secrets;
use error_line::Ending;

/// A record names at most so many setbacks.
const SETBACKS_MAX: usize = 2;

/// The errors that a ready node logs within this time after the load are about the faults, s.
const SETTLING_S: f64 = 60.0;

/// A node that may be at fault.
struct Suspect<'a> {
    node: &'a str,
    ending: Ending,
    /// Later power losses cannot have caused its failure.
    failed_by_ns: u64,
}

pub fn explain(record: &mut Record, run: &Recorded, secrets: &Secrets) {
    if record.status != Status::Broken {
        return;
    }
    let Some(history) = &mut record.history else { return };
    let suspects = suspects(run);
    history.last_error = suspects.iter().find_map(|suspect| last_error(suspect, run, secrets));
    if let Some(LastError { node, line, .. }) = &history.last_error {
        let quote = format!("the last error in the log of {node} is \"{line}\"");
        // The reason for a failed node follows those for the anomalies.
        match record.reasons.get_mut(history.violations().count()) {
            Some(reason) if history.application.is_none() => *reason += &format!("; {quote}"),
            _ => record.reasons.push(quote),
        }
    }
    for Setback { at_ns, node, change } in likeliest_setbacks(run, &suspects) {
        let at = seconds(*at_ns);
        record.reasons.push(format!("{POSSIBLE_CAUSE}: when {node} lost power at {at}, {change}"));
    }
}

/// The nodes that have exited or never recovered. If the cluster is down for good although all of
/// its nodes are ready, any of them may know why.
fn suspects(run: &Recorded) -> Vec<Suspect<'_>> {
    let mut suspects = Vec::new();
    for end in &run.ended {
        suspects.push(Suspect { node: &end.host, ending: Ending::Exited, failed_by_ns: end.at });
    }
    if let Some(Absence::Permanent(lost)) = &run.absence {
        // A probe may ask for the whole cluster, so that sound nodes are not ready either.
        let was_hit = |name: &str| {
            run.faults.iter().any(|fault| fault.place.split(", ").any(|node| node == name))
        };
        let mut lost = Vec::from_iter(lost);
        lost.sort_by_key(|node| (node.exits.is_none(), !was_hit(&node.name)));
        for node in lost {
            let ending = if node.exits.is_some() { Ending::Exited } else { Ending::Running };
            suspects.push(Suspect { node: &node.name, ending, failed_by_ns: u64::MAX });
        }
    }
    if suspects.is_empty() && run.long_outage == Some(LongOutage::Permanent) {
        let nodes = if run.not_ready.is_empty() { &run.nodes } else { &run.not_ready };
        for node in nodes {
            suspects.push(Suspect { node, ending: Ending::Running, failed_by_ns: u64::MAX });
        }
    }
    suspects
}

fn last_error(suspect: &Suspect, run: &Recorded, secrets: &Secrets) -> Option<LastError> {
    let is_ready =
        suspect.ending == Ending::Running && !run.not_ready.iter().any(|it| it == suspect.node);
    let log = if is_ready {
        late_lines(suspect.node, run)?
    } else {
        log(&format!("{}.log", suspect.node), run)?
    };
    let log = secrets.mask(&log);
    // A structured line may have had a secret in an escaped form. Once the line has been cut, that
    // would no longer be recognised.
    let line = secrets.mask(&error_line::last(&log, suspect.ending)?);
    Some(LastError { node: suspect.node.to_string(), kind: kind_of(&line)?, line: shorten(line) })
}

fn log(file: &str, run: &Recorded) -> Option<String> {
    let (_, log) = run.logs.iter().find(|(name, _)| name == file)?;
    Some(String::from_utf8_lossy(log).into_owned())
}

/// What a node has logged long after the faults. A sound node also complains of a refused connection
/// while its peer restarts, which would give each run of one bug another signature.
fn late_lines(node: &str, run: &Recorded) -> Option<String> {
    let from_s = run.load_end_ns as f64 / 1e9 + SETTLING_S;
    let merged = log(MERGED_LOG, run)?;
    let late = merged.lines().filter_map(|line| {
        let (head, text) = line.split_once(" | ")?;
        let (seconds, host) = head.trim().split_once(' ')?;
        (host == node && seconds.parse::<f64>().ok()? >= from_s).then_some(text)
    });
    Some(Vec::from_iter(late).join("\n"))
}

/// The setbacks of the suspects, or of all nodes if there is none. Those of a suspect's last power
/// loss come first, since it has started after the earlier ones.
fn likeliest_setbacks<'a>(run: &'a Recorded, suspects: &[Suspect]) -> Vec<&'a Setback> {
    let may_have_caused = |setback: &&Setback| {
        let is_own = |it: &Suspect| it.node == setback.node && setback.at_ns <= it.failed_by_ns;
        suspects.is_empty() || suspects.iter().any(is_own)
    };
    let mut setbacks: Vec<&Setback> = run.setbacks.iter().filter(may_have_caused).collect();
    if suspects.is_empty() {
        setbacks.sort_by_key(|setback| &setback.change);
    } else {
        setbacks.sort_by_key(|setback| std::cmp::Reverse(setback.at_ns));
    }
    setbacks.truncate(SETBACKS_MAX);
    setbacks
}
