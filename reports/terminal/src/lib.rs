//! Sentences and tables about rows and runs, and their layout for the terminal. The page, Markdown
//! and JUnit take their sentences and cells from here too, so that all formats say the same.
//!
//! Any of this wording may change between releases, so no program should decide by it.
//!
//! | task | module |
//! |---|---|
//! | the sentences above a table | [`headline`](mod@headline) |
//! | the columns of a table | [`columns`] |
//! | the cells and notes of rows that have a reference run | [`cells`] |
//! | the cells and notes of rows that are judged by their histories | [`history_summary`] |
//! | the table of an application's outputs | [`outputs`] |
//! | the table of steps of a swept cluster; the calls around a fault | [`step_table`], [`sequence`] |
//! | the note on crashes that missed the steps of a program | [`timed_crashes`] |
//! | the worst run beside a mean; an operator's units | [`worst`], [`operations`] |
//! | the times and costs on the page; the phases of a recovery | [`gauges`], [`phases`] |
//! | the conditions below a table; all sentences there | [`caveats`], [`remarks`] |
//! | what each guarantee costs | [`guarantees`] |
//! | each design in its worst failure | [`review`] |
//! | comparing systems across scenarios | [`systems`] |
//! | the explanation of one run; its timeline as steps | [`explain`](mod@explain), [`steps`] |
//! | tables and failures, before they have a format | [`fields`], [`failure`] |
//! | the report for the terminal | [`table`], laid out by [`grid`] |
//! | the width of the terminal; wrapping its lines | [`screen`] |
//!
//! This text is written once in a command, so the crate is not optimised. What is done for each
//! record belongs in [`aftermath_record`].

pub mod caveats;
pub mod cells;
pub mod columns;
mod contrast;
mod doubts;
mod engine_notes;
mod excuses;
pub mod explain;
pub mod failure;
mod fault_phrase;
pub mod fields;
pub mod gauges;
pub mod grid;
pub mod guarantees;
pub mod headline;
pub mod history_summary;
pub mod operations;
pub mod outputs;
pub mod phases;
mod real_job;
pub mod remarks;
pub mod review;
pub mod screen;
pub mod sequence;
pub mod step_table;
pub mod steps;
pub mod systems;
pub mod table;
pub mod timed_crashes;
pub mod untimed;
pub mod worst;

// `sample` is a file of aftermath-record, and imports these modules from the top of its crate.
#[cfg(test)]
use aftermath_record::{format, summary, words};

#[cfg(test)]
#[path = "../../record/src/sample.rs"]
#[allow(dead_code, reason = "the tests of the other crates in reports/ use the rest")]
mod sample;
