//! Two branches that meet again: whether a replica re-computes the same depends on the union.

use super::fork::fork;
use super::line::Stage;
use super::{InputSchema, Pipeline};
use crate::dataflow::Graph;
use crate::kinds::{MAP, OperatorKind};
use crate::operators::{ArrivalUnion, SortedUnion};
use crate::options::{OptionDoc, OptionKind, Options};
use crate::protocol::SemanticId;

/// source -> left and right -> union -> format -> sink.
pub(super) const PIPELINE: Pipeline = Pipeline {
    name: "diamond",
    summary: "two parallel maps, then a union whose outputs depend on the merge order",
    input: InputSchema::Generated,
    options: &[OptionDoc {
        name: "union",
        kind: OptionKind::Choice(&["sorted", "arrival"]),
        default: "sorted",
        doc: "Whether the union merges its branches in event-time order or in arrival order.",
    }],
    build,
    describe,
};

const ARRIVAL: OperatorKind =
    OperatorKind::new("arrival-checksum", "a running checksum in arrival order", |_| {
        Box::new(ArrivalUnion::default())
    })
    .keeping_every_tuple();

const SORTED: OperatorKind =
    OperatorKind::new("sorted-checksum", "a running checksum in event-time order", |_| {
        Box::new(SortedUnion::default())
    })
    .keeping_every_tuple();

fn build(options: &Options) -> Graph {
    let union = if options.choice("union") == "arrival" { ARRIVAL } else { SORTED };
    fork(Stage::forward("left", MAP), Stage::forward("right", MAP), Stage::forward("union", union))
}

fn describe(id: &SemanticId, _symbols: &[String]) -> String {
    // Both unions number the kinds of their answers alike.
    let side = if id.kind == SortedUnion::FIRST_STREAM { "left" } else { "right" };
    format!("tuple {} of {side}", id.index)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outputs_have_names_for_people() {
        let name = |kind| describe(&SemanticId { kind, key: 0, index: 8 }, &[]);
        assert_eq!(ArrivalUnion::FIRST_STREAM, SortedUnion::FIRST_STREAM);
        assert_eq!(name(SortedUnion::FIRST_STREAM), "tuple 8 of left");
        assert_eq!(name(SortedUnion::FIRST_STREAM + 1), "tuple 8 of right");
    }
}
