//! How far a program had come when a fault hit it.
//!
//! The name of a step does not say that. A shop writes `shop.db-wal` after it has answered an
//! order, and again after it has charged it, and a crash reveals another bug in each place. So a
//! position also has the last message that the node had sent.

use crate::format::program_steps::{PointAction, ProgramSteps};
use crate::words::step_run::{ERROR_REPLY, LOST_REQUEST};

/// The start of the `manner` of an error reply whose request has had no effect.
const BEFORE_EFFECT: &str = "before its effect";

/// A position in a program. A receipt changes nothing outside the node, and so has none of its own.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Position {
    /// The last send or change of a file: "write shop.db-wal".
    pub point: String,
    /// The last send: "POST /charges".
    pub message: Option<String>,
}

/// The position of a node at its fault, and the one before it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub(crate) struct Progress {
    /// `None` if the record has no such point, as when the step never came.
    pub at: Option<Position>,
    pub previous: Option<Position>,
}

impl Progress {
    /// The progress at the last fault of a run.
    pub fn of(steps: &ProgramSteps) -> Progress {
        let Some(fault) = steps.faults.last() else { return Progress::default() };
        let mut positions = Vec::new();
        let mut message = None;
        for point in &steps.points {
            let is_passed = point.node == fault.node && point.at_ns <= fault.at_ns;
            if !is_passed || point.action == PointAction::Receive {
                continue;
            }
            if point.action == PointAction::Send {
                message = Some(point.text.clone());
            }
            positions.push(Position { point: point.text.clone(), message: message.clone() });
        }
        // A request without an effect leaves the state of the position before it.
        let is_refused = fault.fault == ERROR_REPLY
            && fault.manner.as_ref().is_some_and(|manner| manner.starts_with(BEFORE_EFFECT));
        if fault.fault == LOST_REQUEST || is_refused {
            positions.pop();
        }
        positions.dedup();
        let at = positions.pop();
        Progress { at, previous: positions.pop() }
    }

    /// The last message that had an effect.
    pub fn message(&self) -> Option<&str> {
        self.at.as_ref()?.message.as_deref()
    }
}
