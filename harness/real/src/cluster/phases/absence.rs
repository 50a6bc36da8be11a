//! Tells a node that recovers slowly from one that never does, in a deterministic cluster.
//!
//! The other nodes may serve all clients meanwhile, so the history does not show such a node. It
//! gets as long as a whole cluster gets in [`outage`]: 15 virtual minutes from the last healing.
//!
//! | the node | it is back when |
//! |---|---|
//! | has not failed since the healing | its probe succeeds |
//! | has exited with an error since | its probe succeeds, and it has run for a minute |

use super::{operator, outage};
use crate::cluster::node::Node;
use crate::cluster::node::setup::await_ready;
use crate::cluster::run::Run;
use crate::cluster::threads::{in_parallel, sleep_until};
use aftermath_core::workload::{Absence, LongOutage, LostNode};
use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(30);

/// Waits for the nodes that were not ready at the last check, or that keep failing, and records what
/// became of them. Returns whether it has waited. It waits once in a run, and never in real time or
/// without a fault, where waiting would show nothing.
pub fn wait_out(run: &Run) -> bool {
    if !run.spec.deterministic {
        return false;
    }
    let Some(healed_ns) = outage::healed_ns(run) else {
        return false;
    };
    let healed = run.instant(healed_ns);
    let not_ready = run.recorded.lock().not_ready.clone();
    let is_absent = |node: &&Node| {
        not_ready.iter().any(|name| name == node.name()) || exits_in_loop(node, healed).is_some()
    };
    let absent: Vec<&Node> = run.nodes.iter().filter(is_absent).collect();
    if absent.is_empty() || run.recorded.lock().absence.is_some() {
        return false;
    }
    // A node that is ready may have failed only once, and the wait is then short.
    if !not_ready.is_empty()
        && let Some(why) = operator::why_needed_to_rejoin(run)
    {
        run.recorded.lock().absence = Some(Absence::Excused(why));
        return false;
    }

    let until = run.instant(healed_ns + LongOutage::AMPLE_NS + operator::clock_steps_ns(run));
    let lost = outage::cheaply(run, || in_parallel(absent, |node| wait_for(node, healed, until)));
    let lost: Vec<LostNode> = lost.into_iter().flatten().collect();
    // A node may have exited or been fenced during the wait.
    let excuse = operator::why_needed_to_rejoin(run);
    let mut recorded = run.recorded.lock();
    recorded.not_ready = lost.iter().map(|node| node.name.clone()).collect();
    recorded.absence = match excuse {
        // A node that only took some attempts to start was ready in time.
        _ if lost.is_empty() && not_ready.is_empty() => None,
        Some(why) if !lost.is_empty() => Some(Absence::Excused(why)),
        None if !lost.is_empty() => Some(Absence::Permanent(lost)),
        Some(_) | None => Some(Absence::Ended { nodes: not_ready, at_ns: run.now_ns() }),
    };
    true
}

/// Gives the lost nodes a last chance after the final write. No client wrote during the wait, and a
/// node may catch up only with the next write.
pub fn check_again(run: &Run) {
    let Some(Absence::Permanent(mut lost)) = run.recorded.lock().absence.clone() else { return };
    let names: Vec<String> = lost.iter().map(|node| node.name.clone()).collect();
    let is_running =
        |node: &&Node| lost.iter().any(|it| it.name == node.name() && it.exits.is_none());
    let deadline = run.instant(run.now_ns() + run.plan.drain_ns);
    let not_ready = await_ready(run.nodes.iter().filter(is_running), deadline);
    lost.retain(|node| node.exits.is_some() || not_ready.contains(&node.name));
    run.recorded.lock().absence = Some(if lost.is_empty() {
        Absence::Ended { nodes: names, at_ns: run.now_ns() }
    } else {
        Absence::Permanent(lost)
    });
}

/// Waits until a node is back or is down for good. Returns it if neither has happened by `until`.
fn wait_for(node: &Node, healed: Instant, until: Instant) -> Option<LostNode> {
    node.back_off();
    if is_back_by(node, healed, until) {
        return None;
    }
    // Backing off must not cost a node its last start, and that start may take a while to prove
    // stable.
    if let Some(left) = node.time_to_restart() {
        sleep_until(Instant::now() + left);
    }
    let is_looping = exits_in_loop(node, healed).is_some();
    if is_looping && is_back_by(node, healed, Instant::now() + Node::STABLE_AFTER + FIRST_PAUSE) {
        return None;
    }
    Some(LostNode { name: node.name().to_string(), exits: exits_in_loop(node, healed) })
}

fn is_back_by(node: &Node, healed: Instant, until: Instant) -> bool {
    let mut pause = FIRST_PAUSE;
    while node.is_expected_up() {
        if node.check_ready().is_ok() && exits_in_loop(node, healed).is_none() {
            break;
        }
        if Instant::now() >= until {
            return false;
        }
        sleep_until(until.min(Instant::now() + pause));
        pause = (pause + pause / 4).min(LONGEST_PAUSE);
    }
    true
}

/// How often a node has exited since the healing, if it has failed and not run stably since.
fn exits_in_loop(node: &Node, healed: Instant) -> Option<u64> {
    let lives = node.lives();
    let ends = lives.iter().filter_map(|life| life.until.get());
    let exits = ends.filter(|end| **end > healed).count() as u64;
    let is_looping = exits > 0 && node.failures_in_a_row() > 0;
    (is_looping && node.is_expected_up()).then_some(exits)
}
