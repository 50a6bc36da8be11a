//! The shape of a diamond: source -> two branches -> where they meet -> format -> sink.

use super::line::Stage;
use crate::dataflow::{Graph, OperatorSpec};
use crate::kinds::{MAP, SINK, SOURCE};

/// Every tuple goes down both branches, and `meeting` has two input streams: that of `left` comes
/// first in the order of ranks, because streams are numbered in the order of vertices.
pub(super) fn fork(left: Stage, right: Stage, meeting: Stage) -> Graph {
    let source = OperatorSpec::new("source", SOURCE);
    let left = left.reading(&[&source]);
    let right = right.reading(&[&source]);
    let meeting = meeting.reading(&[&left, &right]);
    let format = Stage::forward("format", MAP).reading(&[&meeting]);
    let sink = Stage::forward("sink", SINK).reading(&[&format]);
    Graph { operators: vec![source, left, right, meeting, format, sink] }
}
