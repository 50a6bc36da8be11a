//! Histories of client operations, the workloads that generate them, and their checkers.
//!
//! ```
//! use aftermath_check::{Budget, Model, Rules, Verdict, check, read_history};
//!
//! let log = "0 :invoke :add 17\n0 :ok :add 17\n1 :invoke :read nil\n1 :ok :read #{}";
//! let history = read_history(log, Model::Set)?.operations;
//! let report = check(Model::Set, Rules::default(), Budget::default(), &history);
//! let Verdict::Invalid(anomalies) = report.verdict else { panic!("17 is missing") };
//! assert_eq!(anomalies[0].text, "1 acknowledged write was lost: 17");
//! # Ok::<(), aftermath_check::ReadError>(())
//! ```

#![warn(missing_docs)]

mod checkers;
mod checking;
mod data_types;
mod formats;
mod function;
#[cfg(any(test, feature = "fuzz"))]
pub mod fuzz;
mod generator;
mod hash;
mod history;
mod isolation;
mod json;
mod level_names;
mod memory;
mod model;
mod options;
mod order;
mod total_loss;
mod transaction;
mod value;
mod verdict;
mod workload;

#[cfg(test)]
mod tests;

pub use checkers::{check_leaders, split_brain_ns};
pub use checking::{check, check_with, is_complete};
pub use data_types::{DataType, Initial, Keys, Model, Replicas, Settings};
pub use formats::{HistoryFile, ReadError, read_history, read_history_within, write_json_lines};
pub use generator::Generator;
pub use history::{Call, Operation, Outcome, Tenure};
pub use isolation::Isolation;
pub use json::{JsonError, json_fields};
pub use options::{Budget, CheckOptions, Consumers, Rules, StaleReads};
pub use total_loss::{LosableStore, survives_total_loss};
pub use value::Value;
pub use verdict::{
    Anomaly, AnomalyKind, Checker, Dependency, DependencyKind, Explained, Report, Verdict,
};
