//! Histories of client operations, the workloads that generate them, and their checkers.

#![warn(missing_docs)]

mod checkers;
mod formats;
mod generator;
mod hash;
mod history;
mod model;
mod order;
mod value;
mod verdict;

pub use checkers::{check, check_leaders, is_complete, split_brain_ns};
pub use formats::{HistoryFile, ReadError, read_history, write_json_lines};
pub use generator::Generator;
pub use history::{Call, Operation, Outcome, Tenure};
pub use model::{Budget, Model, Rules};
pub use value::Value;
pub use verdict::{Anomaly, AnomalyKind, Checker, Report, Verdict};
