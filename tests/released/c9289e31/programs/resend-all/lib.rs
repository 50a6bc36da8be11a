//! Resend all: upstream keeps every tuple that it ever sent. A spare starts empty and requests all
//! of them again.

use aftermath::strategy::*;

/// Exactly once, in memory that grows with the stream.
pub const RESEND_ALL: StrategyEntry = StrategyEntry {
    name: "resend-all",
    summary: "upstream sends all again: it keeps every tuple, and a spare starts empty",
    options: &[],
    points: &[Membership::POINTS, PAIR_COMPLETE],
    build: |_| Box::new(ResendAll),
};

#[derive(Clone)]
pub struct ResendAll;

impl ReplicaProtocol for ResendAll {
    type Message = ();

    fn on_takeover(&mut self, replica: &mut Replica) {
        replica.resume(Resend::All);
    }
}

impl Strategy for ResendAll {
    fn input_demand(&self) -> Demand {
        Demand::RETAINED
    }

    fn node(&self, plan: &Plan, me: NodeId) -> Box<dyn Node> {
        Box::new(ReplicaNode::new(plan, me, self))
    }

    fn spares_min(&self) -> u16 {
        1
    }

    fn claim(&self, situation: &Situation) -> Answer {
        let repair = &situation.under_repair;
        if repair.own_pair || !situation.spare_left {
            return Answer::NotCovered("there was no spare");
        }
        if repair.upstream || repair.upstream_forgot || repair.downstream {
            return Answer::NotCovered("a neighbour had lost the tuples that it kept");
        }
        if situation.class == OperatorClass::Arbitrary {
            return Answer::NotCovered("the operator may compute other outputs the second time");
        }
        Answer::Claim(Claim { memory_bounded: false, ..Claim::repeating(situation) })
    }
}
