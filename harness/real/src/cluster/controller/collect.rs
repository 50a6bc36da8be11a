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
    if run.leaders.are_always_watched {
        recorded.leaders = run.candidates().next().map(|_| tenures(run, &run.leaders.terms()));
        recorded.unobserved = tenures(run, &run.leaders.unobserved());
    }
    recorded.length_ns = run.now_ns();
    recorded.computer = (!run.spec.deterministic).then(|| Computer {
        engine: format!("a cluster of {}", recorded.nodes.join(", ")),
        cores: available_parallelism().map_or(1, |cores| cores.get() as u32),
        late_ns: delays.longest(),
        cpu_ns: run
            .cpu_before_load_ns
            .get()
            .map_or(0, |before| run.cpu_ns().saturating_sub(*before)),
        outputs_per_s: peak_per_s(&recorded.history),
    });
    let nodes = run.nodes.iter().map(|node| (node.name().to_string(), &node.host.log));
    let clients = run.clients.iter().enumerate().map(|(n, slot)| (client_name(n), &slot.log));
    let logs = Vec::from_iter(nodes.chain(clients));
    recorded.logs =
        logs.iter().map(|(host, log)| (format!("{host}.log"), log.contents())).collect();
    if run.spec.deterministic {
        let origin = run.load_start.get().copied().unwrap_or_else(Instant::now);
        recorded.logs.push((MERGED_LOG.into(), log::merge(&logs, origin)));
    }
    recorded
}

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
    let mut times: Vec<u64> =
        history.iter().filter(|op| op.is_ok()).map(|op| op.completed_ns).collect();
    times.sort_unstable();
    most_per_s(&times)
}
