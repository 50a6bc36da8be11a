//! The sweep of a strategy as a table and as findings. [`aftermath_streams::sweep`] makes its
//! runs.

mod cells;
pub(crate) mod findings;

pub use cells::{Gathered, cells, cells_of};
