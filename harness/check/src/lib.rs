//! Histories of client operations, the workloads that generate them, and their checkers.

#![warn(missing_docs)]

mod history;
mod model;
mod value;
mod verdict;

pub use history::{Call, Operation, Outcome, Tenure};
pub use model::{Budget, Model, Rules};
pub use value::Value;
pub use verdict::{Anomaly, AnomalyKind, Checker, Report, Verdict};
