//! State behind two inputs: a checkpoint needs the barriers of both.

use super::fork::fork;
use super::line::{Stage, describe_generated};
use super::{InputSchema, Pipeline, Topology};
use crate::operators::{Filter, Predicate, Running, RunningKind};
use crate::options::Options;

/// source -> even and odd -> count -> format -> sink.
pub(super) const PIPELINE: Pipeline = Pipeline {
    name: "split-count",
    summary: "even and odd keys take separate branches that merge into a running count per key",
    input: InputSchema::Generated,
    options: &[],
    build,
    describe: describe_generated,
};

/// Each key comes by one way only, so its counts do not depend on which way is faster.
fn build(_options: &Options) -> Topology {
    let keys = |predicate| Filter::new(predicate);
    fork(
        Stage::forward("even", keys(Predicate::EvenKey)),
        Stage::forward("odd", keys(Predicate::OddKey)),
        Stage::forward("count", Running::new(RunningKind::Count)),
    )
}
