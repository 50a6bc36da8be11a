//! The record of a run, summaries of many, and their words.
//!
//! The crate has three layers. Each uses only those above it:
//!
//! | layer | contents | may it change? |
//! |---|---|---|
//! | [`format`](mod@format) | what is stored, and how numbers are read from it | only by additions |
//! | [`words`] | phrases for one value or one run: "289 ms", "at least once" | yes, unless records store them |
//! | [`summary`] | sums over runs: rows, reports, frontiers | yes |
//!
//! ```text
//! records.jsonl ──load──▶ Record ──add──▶ Row, Report ──render──▶ terminal, page, Markdown
//!                         format          summary                 aftermath-terminal, aftermath-reports
//! ```
//!
//! Everything is a function of records: equal records give equal bytes. Nothing here knows how a
//! run was made, or reads a clock, an environment variable or a host name.
//!
//! The modules of the layers also have short paths, such as [`record`] for [`format::record`].

pub mod format;
mod short_paths;
pub mod summary;
pub mod words;

pub use short_paths::*;

#[cfg(test)]
#[allow(dead_code, reason = "the tests of the other crates in reports/ use the rest")]
mod sample;
