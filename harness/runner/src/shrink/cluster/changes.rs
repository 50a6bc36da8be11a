//! Says which settings of a cluster shrinking has changed.

use super::broken_run::BrokenRun;
use aftermath_systems::options::readable_duration;

/// A setting that differs between the original scenario and the shrunk one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    /// A key of the scenario, or a short phrase such as "first fault at".
    pub name: &'static str,
    pub before: String,
    pub after: String,
}

pub fn between(found: &BrokenRun, shrunk: &BrokenRun) -> Vec<Change> {
    let mut changes = Vec::new();
    for ((name, before), (_, after)) in settings(found).into_iter().zip(settings(shrunk)) {
        if before != after {
            changes.push(Change { name, before, after });
        }
    }
    changes
}

/// The changes as one sentence; `None` if there are none.
pub fn sentence(changes: &[Change]) -> Option<String> {
    let phrases: Vec<String> = changes
        .iter()
        .map(|change| format!("{}: {} instead of {}", change.name, change.after, change.before))
        .collect();
    (!phrases.is_empty()).then(|| format!("Changed by shrinking: {}.", phrases.join("; ")))
}

fn settings(run: &BrokenRun) -> Vec<(&'static str, String)> {
    let schedule = &run.schedule;
    let load = schedule.load();
    let rate_per_s = schedule.config.workload().map_or(0, |workload| workload.rate_per_s);
    let faults = &schedule.config.faults;
    let started = || schedule.periods.iter().filter(|period| period.has_started);
    let time = |ns: Option<u64>| ns.map_or("-".to_string(), readable_duration);
    vec![
        ("optional faults", faults.iter().filter(|fault| fault.is_optional).count().to_string()),
        ("first fault at", time(started().map(|period| period.start).min())),
        ("longest fault", time(faults.iter().filter_map(|fault| fault.for_ns).max())),
        ("last fault ends at", time(started().map(|period| period.end).max())),
        ("workload.length", readable_duration(load.length_ns)),
        ("workload.after", readable_duration(load.after_ns)),
        ("workload.rate_per_s", rate_per_s.to_string()),
        ("workload.bursts", schedule.bursts().len().to_string()),
        ("client.count", schedule.cluster().client.count.to_string()),
        ("drain_within", readable_duration(run.drain_ns)),
        ("seed", run.seed().to_string()),
    ]
}
