//! What a strategy would claim for a drawn dataflow. A run in which little is claimed finds few
//! bugs, so such draws are mostly repeated.

use aftermath_systems::claim::{Answer, Claim, Downstream, FaultKind, Situation, UnderRepair};
use aftermath_systems::dataflow::{Graph, VertexRole};
use aftermath_systems::plan::Dedup;
use aftermath_systems::strategy::Strategy;

/// The weakest claim for the loss of one operator's machine, in an otherwise calm run.
pub fn weakest(strategy: &dyn Strategy, graph: &Graph) -> Answer {
    let answers = graph.operators.iter().filter_map(|spec| {
        let VertexRole::Task(operator) = spec.build() else { return None };
        let situation = Situation {
            fault: FaultKind::MachineLoss,
            class: operator.class(),
            span: operator.span(),
            dedup: Dedup::Receiver,
            spare_left: true,
            under_repair: UnderRepair::default(),
            overtaken: false,
            downstream: Downstream::Stateless,
            region_takes_duplicates: false,
            committed: false,
            expired: false,
            planted: None,
        };
        Some(if spec.holds_outputs(&*operator) {
            strategy.claim_with_held_outputs(&situation)
        } else {
            strategy.claim(&situation)
        })
    });
    answers.fold(Answer::Claim(Claim::PRECISE), Answer::join)
}

/// Whether `answer` promises all that `other` does.
pub fn is_as_strong(answer: Answer, other: Answer) -> bool {
    other.join(answer) == other
}
