//! Sums over runs, and the choices that follow from them: which run is typical, which rows stand
//! side by side, and which are on a frontier.
//!
//! A [`Summary`] takes records one at a time and adds each to the [`Row`] of its case and strategy.
//! A row has a [`Spread`] for every quantity. The finished summary is a [`Report`], from which all
//! formats are written.
//!
//! ```text
//! Record, seed 0: lost 4 ─┐
//! Record, seed 1: lost 7 ─┴─▶ row[Quantity::Lost] = Spread { n: 2, total: 11, min: 4, max: 7, … }
//! ```
//!
//! | task | module |
//! |---|---|
//! | the runs of one case and strategy | [`row`] |
//! | whether a result passes | [`success`], with [`standing`] |
//! | the same for each output of an application | [`application_runs`] |
//! | the rows that a table shows, and their order | [`overview`] |
//! | the numbers beside the outcome of a row | [`harm`] |
//! | the settings that rows share | [`setting`] |
//! | the overhead beside an outcome: network or CPU time | [`cost`] |
//! | the rows that differ only in their faults | [`design`], with [`tried`] |
//! | comparing rows by two quantities | [`measure`], [`frontier`] |
//! | the rows that compare the three guarantees | [`guarantees`] |
//! | the faults that met each protocol point | [`coverage`] |
//! | the sweep of a cluster, step by step | [`step_table`], [`findings`] |
//!
//! This layer uses [`crate::words`] to name rows and to count equal findings. Sentences and cells
//! about its sums belong in the crate `aftermath-terminal`.

mod accounted;
pub mod application_runs;
mod conditions;
pub mod cost;
pub mod coverage;
pub mod design;
pub mod findings;
pub mod frontier;
pub mod guarantees;
pub mod harm;
pub mod history_runs;
pub mod measure;
pub mod noise;
mod observed;
pub mod overview;
mod progress;
mod report;
pub mod row;
pub mod setting;
mod spread;
pub mod standing;
pub mod step_table;
pub mod success;
mod swept_runs;
pub mod symptom;
pub mod system_runs;
pub mod timed_crashes;
pub mod tried;
mod worst_runs;

pub use crate::format::step::Stepping;
pub use report::{
    BROKEN_MAX, BROKEN_OF_SCENARIO_MAX, BaselineChanges, BaselineCheck, Failures, LINES_MAX,
    Report, Section, Summary, TOLD_MAX, by_scenario, causes,
};
pub use row::{Row, TUPLE};
pub use spread::Spread;
