//! The input of a run: its [`Pace`], the tuples that are [`Kept`], and recorded streams.
//!
//! A [`recording`] has the fixed, typed columns of a pipeline. In [`event_files`], the scenario
//! names the columns. Either can have millions of rows, so this crate is optimised, and the rest of
//! the scenario reader, `aftermath-scenario`, is not.

pub mod event_files;
mod events;
mod kept;
mod pace;
pub mod recording;
mod rows;
mod symbols;

pub use events::{Columns, Event, Events, Malformed};
pub use kept::Kept;
pub use pace::Pace;
pub use recording::Recording;

/// Most tuples of a run.
pub const TUPLES_MAX: u64 = 5_000_000;
