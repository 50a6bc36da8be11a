//! The paths at the top of the crate, by which other crates and released programs import its
//! modules. Code in this crate names the layer instead, so that its imports show what it
//! depends on.

pub use crate::format::{
    conditions, difference, evidence, files, grounds, history, load, quantity, reading, record,
    swept, system, timeline,
};
pub use crate::summary::{cost, coverage, frontier, row, setting};
pub use crate::text::{
    caveats, cells, explain, failure, fields, grid, harm, history_summary, screen, steps, systems,
    table,
};
pub use crate::words::outcome;

/// The quantities by which rows are compared, and their words.
pub mod measure {
    pub use crate::summary::measure::*;
    pub use crate::text::measure::*;
    pub use crate::words::{title, with_title};
}

/// The rows that a table shows, and the sentences above it.
pub mod overview {
    pub use crate::summary::overview::*;
    pub use crate::text::headline::*;
}
