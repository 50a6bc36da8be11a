//! Collects what the [rule for the end of a recovery](aftermath_judge::settling) needs to know about
//! a run. Faults and the stop for a rescaling share it.

use crate::plan::RunPlan;
use crate::plan::reach::longest_buffer_ns;
use crate::world::machine::start_of_tail;
use crate::world::run::RunLog;
use aftermath_judge::lateness::FaultSpan;
use aftermath_judge::settling::Settling;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::Nanos;

/// A queue of up to this many tuples forms by chance, and is no backlog.
const SHORT_QUEUE: u64 = 10;

/// `holdups` are the faults or stops that can hold outputs up, and `margin` is the extra lag that
/// every deadline allows, ns.
pub(super) fn settling(
    run: &RunLog,
    holdups: Vec<FaultSpan>,
    slack: Slack,
    margin: Nanos,
    noise: &Noise,
) -> Settling {
    let last_holdup = holdups.iter().map(|span| span.replaced.unwrap_or(span.from)).max();
    Settling {
        tail_from: start_of_tail(&run.plan),
        calm_from: last_change(run, &noise.nuisances).max(last_holdup.unwrap_or(0)),
        has_drained: has_drained(run),
        holdups,
        ripple: slack.ripple,
        buffers: slack.buffers,
        margin,
        noise: noise.passing,
        changes: if noise.passing > 0 { changes_of_leaders(run) } else { Vec::new() },
    }
}

/// By how much lasting nuisances can make a run slower than its control run, without any backlog.
#[derive(Default)]
pub struct Noise {
    /// The numbers of those nuisances in the schedule.
    pub nuisances: Vec<usize>,
    /// The delay that every output can have, ns.
    pub steady: Nanos,
    /// The delay that some outputs can have by chance, ns.
    pub passing: Nanos,
}

/// When a process started or took over, ns.
fn changes_of_leaders(run: &RunLog) -> Vec<Nanos> {
    let of_nodes = run.nodes.iter().flat_map(|node| {
        let take_overs = node.log.marks.iter().filter(|mark| mark.name == "took-over");
        take_overs.map(|mark| mark.at).chain(node.log.activations.iter().copied())
    });
    of_nodes.collect()
}

/// The delays that an output can have by chance. Both are lengths, ns.
#[derive(Clone, Copy)]
pub struct Slack {
    /// The longest wait in the buffers of all operators.
    pub buffers: Nanos,
    /// That, with jitter and a short queue at the slowest operator.
    pub ripple: Nanos,
}

impl Slack {
    pub fn of(plan: &RunPlan) -> Slack {
        let operators = &plan.systems.operators;
        let buffers = longest_buffer_ns(plan) * operators.len() as Nanos;
        let service = operators.iter().map(|operator| operator.service_ns).max().unwrap_or(0);
        Slack { buffers, ripple: buffers + plan.longest_jitter_ns() + SHORT_QUEUE * service }
    }
}

/// For each instance, whether its queues ran empty near the end of the stream.
pub(super) fn has_drained(run: &RunLog) -> Vec<bool> {
    let systems = &run.plan.systems;
    let mut has_drained = vec![true; systems.instances.len()];
    for (node, machine) in systems.nodes.iter().zip(&run.nodes) {
        has_drained[node.instance.index()] &= machine.log.input_waits.has_drained();
    }
    has_drained
}

/// The last instant at which a fault begins, or stops slowing the job, ns. The lag under a fault
/// that has an end does not last, even if the stream ends first.
fn last_change(run: &RunLog, ignored: &[usize]) -> Nanos {
    let mut last = 0;
    for (_, hit) in run.hits().into_iter().filter(|(_, hit)| !ignored.contains(&hit.fault)) {
        let planned = &run.plan.faults[hit.fault];
        let slows_nothing = planned.kind.kills()
            || matches!(
                planned.kind,
                FaultKind::Pause | FaultKind::Partition | FaultKind::Redelivery
            );
        let end = hit.at.saturating_add(planned.for_ns.unwrap_or(0));
        // The plan ends a fault on links with the stream if the scenario gives it no end.
        let is_endless = end == run.plan.last_due_at();
        last = last.max(if slows_nothing || is_endless { hit.at } else { end });
    }
    last
}
