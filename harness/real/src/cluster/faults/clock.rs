//! Faults of a node's clocks. The node's tracer changes the times that its processes read, so the
//! clock of the machine is never touched.

use super::needs::Needs;
use super::target::Target;
use crate::cluster::node::Node;
use crate::cluster::node::traced_fault::TracedFault;
use aftermath_core::faults::ClockEffect;

pub fn needs(change: ClockEffect) -> Needs {
    let traced_waits = match change {
        ClockEffect::Offset { .. } | ClockEffect::Jump { .. } => false,
        ClockEffect::Drift { .. } => true,
    };
    Needs { traced_clocks: true, traced_waits, ..Needs::default() }
}

/// Sets the clock before the node's first process reads it. `inject` later sets the same clock
/// again, and reports it.
pub fn prepare(change: ClockEffect, number: usize, node: &Node) {
    node.add_traced_fault(number, traced(change));
}

pub fn inject(change: ClockEffect, target: &Target) {
    target.node.add_traced_fault(target.fault, traced(change));
    target.report(match change {
        ClockEffect::Offset { by_ns } | ClockEffect::Jump { by_ns } if by_ns > 0 => {
            "had its clock ahead"
        }
        ClockEffect::Offset { .. } | ClockEffect::Jump { .. } => "had its clock behind",
        ClockEffect::Drift { ppm } if ppm > 0 => "had a fast clock",
        ClockEffect::Drift { .. } => "had a slow clock",
    });
}

/// A clock that has jumped jumps back. A clock that has drifted keeps the time that it has gained.
pub fn heal(target: &Target) {
    target.node.remove_traced_fault(target.fault);
}

fn traced(change: ClockEffect) -> TracedFault {
    match change {
        ClockEffect::Offset { by_ns } | ClockEffect::Jump { by_ns } => {
            TracedFault::ClockStep { by_ns }
        }
        ClockEffect::Drift { ppm } => TracedFault::ClockDrift { ppm },
    }
}
