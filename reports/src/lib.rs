//! HTML pages, figures, JUnit, Markdown and CSV, rendered from records.
//!
//! | task | module |
//! |---|---|
//! | all files of a report | [`write`](mod@write) |
//! | which files of a folder are ours | [`own_files`] |
//! | the page | [`html`] and `templates/` |
//! | figures | [`figures`], with scales from `axis` and colours from `style` |
//! | painting a figure as SVG or PNG | the crate `aftermath-canvas` |
//! | CSV, JUnit XML and Markdown | [`summary_csv`], [`systems_csv`], [`junit`], [`markdown`] |
//! | the results of `sweep`, `search` and `compare` | [`sweep`], [`search`], [`comparison`] |
//!
//! Equal records give equal bytes.

mod axis;
pub mod comparison;
pub mod figures;
pub mod html;
pub mod junit;
pub mod markdown;
pub mod own_files;
pub mod search;
mod sections;
mod style;
pub mod summary_csv;
pub mod sweep;
pub mod systems_csv;
pub mod write;

use aftermath_canvas::{font, paint, scene};

// `sample` is a file of aftermath-record, and imports these modules from the top of its crate.
#[cfg(test)]
use aftermath_record::{format, summary, words};

#[cfg(test)]
mod application_tests;
#[cfg(test)]
mod history_tests;
#[cfg(test)]
#[path = "../record/src/sample.rs"]
#[allow(dead_code, reason = "the tests of the other crates in reports/ use the rest")]
mod sample;
#[cfg(test)]
mod swept_tests;
#[cfg(test)]
mod systems_tests;
#[cfg(test)]
mod tradeoff_tests;
