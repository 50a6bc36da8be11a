//! The paths at the top of the crate, by which other crates import its modules. Code in this
//! crate names the layer instead, so that its imports show what it depends on.

pub use crate::format::{
    application, conditions, difference, evidence, files, grounds, history, load, program_steps,
    quantity, reading, record, swept, system, timeline,
};
pub use crate::summary::{cost, coverage, frontier, harm, overview, row, setting, success};
pub use crate::words::outcome;

/// The quantities by which rows are compared, and their words.
pub mod measure {
    pub use crate::summary::measure::*;
    pub use crate::words::{title, with_title};
}
