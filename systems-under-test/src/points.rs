//! Protocol points: named steps of a strategy (`replica.mark("checkpoint-cut")`). A scenario can
//! inject a fault at a point, so every strategy lists its points. Points that blocks mark are
//! listed beside their code.

/// A protocol point: a named step of a strategy, at which a fault can be injected.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Point {
    /// The point's name in code, scenarios and records.
    pub name: &'static str,
    /// What has just happened, in one sentence.
    pub summary: &'static str,
    /// The nodes that mark the point.
    #[doc(hidden)]
    pub by: By,
}

/// The nodes that mark a point.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum By {
    /// Replicas of the operators that the strategy protects.
    Replicas,
    /// The coordinator of a region.
    Coordinator,
}

impl Point {
    /// A point that replicas mark.
    pub const fn of_replicas(name: &'static str, summary: &'static str) -> Point {
        Point { name, summary, by: By::Replicas }
    }

    /// A point that coordinators mark.
    #[doc(hidden)]
    pub const fn of_coordinators(name: &'static str, summary: &'static str) -> Point {
        Point { name, summary, by: By::Coordinator }
    }
}

/// The point at which redundancy is restored. Every strategy with spares marks it.
pub const PAIR_COMPLETE: &[Point] = &[Point::of_replicas(
    "pair-complete",
    "a restarted replica has rejoined its pair, so redundancy is restored",
)];

/// The points of pairs in which the primary sends checkpoints to the standby.
pub const CHECKPOINTS: &[Point] = &[
    Point::of_replicas("checkpoint-cut", "the primary is about to save or send a checkpoint"),
    Point::of_replicas("checkpoint-applied", "the standby holds a checkpoint and confirms it"),
    Point::of_replicas(
        "checkpoint-confirmed",
        "the primary has received the standby's confirmation",
    ),
];

/// The point that a replica marks when a checkpoint write fails.
pub const REFUSED: &[Point] = &[Point::of_replicas(
    "checkpoint-refused",
    "a checkpoint write has failed, and the checkpoint is aborted",
)];
