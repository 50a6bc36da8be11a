//! Decides whether a correct system could need an operator after the faults of a run. If so, an
//! outage that does not end is no failure of the system.
//!
//! | after | an operator would |
//! |---|---|
//! | a node exited or was fenced, and nothing restarts it | start it |
//! | half of the disks of a role were lost or damaged, or failed a sync | restore a backup |
//! | a `command` with a script of its own | undo it |
//! | an action whose `repair` never succeeded | finish it |
//! | a clock drifted, or stepped by more than a run can wait for | set the clock |
//! | what the scenario names in `needs_operator` | promote a node, or bootstrap the cluster |
//!
//! One node needs an operator sooner than the whole cluster does. A careful server does not rejoin
//! by itself after any disk was lost, damaged or full.

use super::actions;
use crate::cluster::node::Node;
use crate::cluster::node::instance::Life;
use crate::cluster::run::Run;
use aftermath_core::cluster::NeedsOperator;
use aftermath_core::faults::{ClockEffect, ClusterEffect, Effect, Left};
use std::sync::Arc;
use std::time::Instant;

/// The largest sum of clock steps for which a run waits, ns.
const CLOCK_STEPS_MAX_NS: u64 = 3_600_000_000_000;

/// A fault that was injected.
struct Injected {
    effect: Effect,
    /// Whether it is an action, which a system must survive.
    is_action: bool,
    /// The names of the hosts that it hit, separated by commas.
    place: String,
}

impl Injected {
    fn has_hit(&self, node: &Node) -> bool {
        self.place.split(", ").any(|name| name == node.name())
    }

    fn destroys_data(&self) -> bool {
        matches!(
            self.effect,
            Effect::Crash { leaves: Left::Nothing, .. }
                | Effect::Cluster(ClusterEffect::Corrupt { .. } | ClusterEffect::Truncate { .. })
        )
    }
}

/// Why the cluster may need an operator, as a clause; `None` if it should recover by itself.
pub fn why_needed(run: &Run) -> Option<String> {
    let faults = injected(run);
    let cause = nodes_down(run)
        .or_else(|| lost_disks(run, &faults))
        .or_else(|| command(&faults))
        .or_else(|| actions::unrepaired(run))
        .or_else(|| wrong_clock(run, &faults))
        .or_else(|| declared(run))?;
    Some(format!(
        "the cluster may need an operator, because {cause}; if recovery is only slow, raise \
         `drain_within`"
    ))
}

/// Why a single node may need an operator, as a clause; `None` if it should rejoin by itself.
pub fn why_needed_to_rejoin(run: &Run) -> Option<String> {
    let faults = injected(run);
    let was_full = |node: &Node| {
        let is_full = |fault: &Injected| fault.effect == Effect::Cluster(ClusterEffect::Full);
        faults.iter().any(|fault| is_full(fault) && fault.has_hit(node))
    };
    let damaged =
        names(run.nodes.iter().filter(|node| has_damaged_disk(node, &faults) || was_full(node)));
    let cause = if !damaged.is_empty() {
        format!("faults destroyed, damaged or filled the disk of {}", damaged.join(", "))
    } else if run.spec.needs_operator == NeedsOperator::ToRejoin {
        "the scenario says so (`needs_operator`)".to_string()
    } else {
        return why_needed(run);
    };
    Some(format!(
        "a node may need an operator, because {cause}; if recovery is only slow, raise \
         `drain_within`"
    ))
}

/// The sum of all steps of clocks, ns. A system that has seen a later time may rightly wait until
/// its clock is there again, or until a lease from that time expires.
pub fn clock_steps_ns(run: &Run) -> u64 {
    let mut sum_ns: u64 = 0;
    for fault in injected(run) {
        if let Effect::Clock(ClockEffect::Jump { by_ns } | ClockEffect::Offset { by_ns }) =
            fault.effect
        {
            sum_ns = sum_ns.saturating_add(by_ns.unsigned_abs());
        }
    }
    sum_ns
}

fn injected(run: &Run) -> Vec<Injected> {
    let recorded = run.recorded.lock();
    (run.plan.faults.iter().zip(&recorded.faults))
        .filter(|(_, fault)| fault.at.is_some())
        .map(|(plan, fault)| Injected {
            effect: plan.settings.effect(),
            is_action: plan.settings.action().is_some(),
            place: fault.place.clone(),
        })
        .collect()
}

fn names<'r>(nodes: impl Iterator<Item = &'r Node>) -> Vec<String> {
    nodes.map(|node| node.name().to_string()).collect()
}

fn nodes_down(run: &Run) -> Option<String> {
    let down = names(run.nodes.iter().filter(|node| !node.is_expected_up()));
    (!down.is_empty()).then(|| format!("nothing restarts {}", down.join(", ")))
}

/// Names the nodes of the first role that has no majority of sound disks left. A failed sync counts
/// as damage, because a careful server trusts its disk no more after one.
fn lost_disks(run: &Run, faults: &[Injected]) -> Option<String> {
    for role in &run.spec.roles {
        let nodes = run.nodes.iter().filter(|node| node.role.name == role.name);
        let damaged = names(nodes.filter(|node| has_damaged_disk(node, faults)));
        if 2 * damaged.len() >= role.count as usize {
            return Some(format!("faults destroyed or damaged the data of {}", damaged.join(", ")));
        }
    }
    None
}

fn has_damaged_disk(node: &Node, faults: &[Injected]) -> bool {
    node.failed_syncs() > 0
        || faults.iter().any(|fault| fault.destroys_data() && fault.has_hit(node))
}

fn command(faults: &[Injected]) -> Option<String> {
    let command =
        faults.iter().find(|fault| fault.effect == Effect::Command && !fault.is_action)?;
    Some(format!("healing does not undo the command on {}", command.place))
}

fn wrong_clock(run: &Run, faults: &[Injected]) -> Option<String> {
    let drift = faults
        .iter()
        .find(|fault| matches!(fault.effect, Effect::Clock(ClockEffect::Drift { .. })));
    if let Some(drift) = drift {
        return Some(format!("the clock of {} is still wrong after its drift", drift.place));
    }
    (clock_steps_ns(run) > CLOCK_STEPS_MAX_NS)
        .then(|| "clocks stepped by more than an hour, which a system may wait out".to_string())
}

fn declared(run: &Run) -> Option<String> {
    match run.spec.needs_operator {
        NeedsOperator::Never | NeedsOperator::ToRejoin => None,
        NeedsOperator::AfterAnyFault => Some("the scenario says so (`needs_operator`)".to_string()),
        NeedsOperator::AfterMajorityDown => has_lost_majority(run)
            .then(|| "half of its nodes or more were down at once (`needs_operator`)".to_string()),
    }
}

/// Whether there was an instant since the start of the load at which no majority of the members ran.
/// The number of running nodes falls only when one ends, so those instants suffice.
fn has_lost_majority(run: &Run) -> bool {
    let members = run.spec.members();
    let lives: Vec<Arc<Life>> = (run.nodes.iter())
        .filter(|node| members.iter().any(|member| member == node.name()))
        .flat_map(Node::lives)
        .collect();
    let ends = lives.iter().filter_map(|life| life.until.get());
    ends.filter(|end| **end >= run.instant(0))
        .any(|end| 2 * count_running(&lives, *end) <= members.len())
}

fn count_running(lives: &[Arc<Life>], at: Instant) -> usize {
    let started = lives.iter().filter(|life| life.from <= at);
    started.filter(|life| life.until.get().is_none_or(|until| at < *until)).count()
}
