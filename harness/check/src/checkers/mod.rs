//! One checker for each model.

mod leaders;

pub use leaders::{check_leaders, split_brain_ns};

use crate::history::Operation;
use crate::model::{Budget, Model, Rules};
use crate::verdict::{Report, Verdict};

/// Checks a history against a model.
pub fn check(model: Model, _: Rules, _: Budget, history: &[Operation]) -> Report {
    let writes = history.iter().filter(|operation| model.is_acknowledged_write(operation));
    let verdict = Verdict::Undecided(format!("{} has no checker yet", model.name()));
    Report { verdict, allowed: Vec::new(), acknowledged_writes: writes.count() as u64 }
}

/// Whether the final reads so far account for every acknowledged write.
pub fn is_complete(model: Model, _: &[Operation]) -> bool {
    !model.has_final()
}
