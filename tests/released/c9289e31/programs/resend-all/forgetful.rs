//! The same strategy with a deliberate bug, which the tutorial finds: upstream deletes a tuple as
//! soon as it was received. But a received tuple is lost with the machine that received it.

use aftermath::strategy::*;
use super::resend_all::{RESEND_ALL, ResendAll};

/// Claims exactly once in bounded memory, and is wrong.
pub const RESEND_AND_FORGET: StrategyEntry = StrategyEntry {
    name: "resend-and-forget",
    summary: "deliberately wrong: as resend-all, but upstream deletes received tuples",
    build: |_| Box::new(ResendAndForget),
    ..RESEND_ALL
};

#[derive(Clone)]
struct ResendAndForget;

impl ReplicaProtocol for ResendAndForget {
    type Message = ();

    fn on_takeover(&mut self, replica: &mut Replica) {
        replica.resume(Resend::All);
    }

    /// The bug.
    fn on_ack_due(&mut self, replica: &mut Replica, edge: EdgeId) {
        replica.acknowledge(edge);
        replica.trim_received(edge);
    }
}

impl Strategy for ResendAndForget {
    fn input_demand(&self) -> Demand {
        ResendAll.input_demand()
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        Box::new(ReplicaNode::new(plan, me, self))
    }

    fn spares_min(&self) -> u16 {
        1
    }

    fn claim(&self, situation: &Situation) -> Answer {
        match ResendAll.claim(situation) {
            Answer::Claim(claim) => Answer::Claim(Claim { memory_bounded: true, ..claim }),
            not_covered => not_covered,
        }
    }
}
