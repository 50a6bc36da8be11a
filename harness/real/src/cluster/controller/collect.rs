//! Collects the result of a run that has ended, whether it has finished or was aborted.

use crate::cluster::host::log;
use crate::cluster::host::topology::client_name;
use crate::cluster::node::leaders::Term;
use crate::cluster::run::Run;
use crate::os::delays::Delays;
use crate::throughput::most_per_s;
use aftermath_core::check::{Operation, Tenure};
use aftermath_core::cluster::MERGED_LOG;
use aftermath_core::hosts::Computer;
use aftermath_core::workload::Recorded;
use std::thread::available_parallelism;
use std::time::Instant;

pub fn collect(run: &Run, delays: &Delays) -> Recorded {
    let mut recorded = run.recorded.lock().clone();
    recorded.history = run.workload.lock().history.clone();
    // Probes that ran only on demand would show gaps that the cluster never had.
    if run.leaders.are_always_watched {
        if run.candidates().next().is_some() {
            recorded.leaders = Some(tenures(run, &run.leaders.terms()));
        }
        recorded.unobserved = tenures(run, &run.leaders.unobserved());
    }
    recorded.length_ns = run.now_ns();
    // The result of a deterministic run must be the same on every machine.
    if !run.spec.deterministic {
        recorded.computer = Some(computer(run, &recorded, delays));
    }
    recorded.logs = logs(run);
    recorded
}

/// What the run has asked of this machine, and how well the machine kept up.
fn computer(run: &Run, recorded: &Recorded, delays: &Delays) -> Computer {
    let cpu_before_load_ns = run.cpu_before_load_ns.get();
    Computer {
        engine: format!("a cluster of {}", recorded.nodes.join(", ")),
        cores: available_parallelism().map_or(1, |cores| cores.get() as u32),
        late_ns: delays.longest(),
        cpu_ns: cpu_before_load_ns.map_or(0, |before| run.cpu_ns().saturating_sub(*before)),
        outputs_per_s: peak_per_s(&recorded.history),
    }
}

/// The name and the contents of each host's log. A deterministic run also gets one log with the
/// lines of all hosts in their order.
fn logs(run: &Run) -> Vec<(String, Vec<u8>)> {
    let mut hosts = Vec::new();
    for node in &run.nodes {
        hosts.push((node.name().to_string(), &node.host.log));
    }
    for (client, slot) in run.clients.iter().enumerate() {
        hosts.push((client_name(client), &slot.log));
    }
    let mut files: Vec<_> =
        hosts.iter().map(|(host, log)| (format!("{host}.log"), log.contents())).collect();
    if run.spec.deterministic {
        let origin = run.load_start.get().copied().unwrap_or_else(Instant::now);
        files.push((MERGED_LOG.into(), log::merge(&hosts, origin)));
    }
    files
}

/// The terms that reach into the load, on the clock of the plan.
fn tenures(run: &Run, terms: &[Term]) -> Vec<Tenure> {
    let Some(start) = run.load_start.get() else { return Vec::new() };
    (terms.iter())
        .filter(|term| term.until >= *start)
        .map(|term| Tenure {
            node: run.nodes[term.node].name().to_string(),
            from_ns: run.ns(term.from),
            until_ns: run.ns(term.until),
        })
        .collect()
}

/// The most operations that succeeded within one second.
fn peak_per_s(history: &[Operation]) -> u64 {
    let mut times: Vec<u64> = history
        .iter()
        .filter(|operation| operation.is_ok())
        .map(|operation| operation.completed_ns)
        .collect();
    times.sort_unstable();
    most_per_s(&times)
}
