//! Two branches that meet again: whether a replica re-computes the same depends on the union.

use super::fork::fork;
use super::line::Stage;
use super::{InputSchema, Pipeline, Topology};
use crate::operators::{ArrivalUnion, Map, SortedUnion};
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

fn build(options: &Options) -> Topology {
    let union = match options.choice("union") {
        "arrival" => Stage::forward("union", ArrivalUnion::default()),
        _ => Stage::forward("union", SortedUnion::default()),
    };
    fork(Stage::forward("left", Map), Stage::forward("right", Map), union)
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
