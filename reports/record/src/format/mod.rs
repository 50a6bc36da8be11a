//! What is stored, and how numbers are read from it. This is the contract between running and
//! reporting, and between releases.
//!
//! Later releases read the files of earlier ones. Within one [`record::FORMAT_VERSION`], a field,
//! a variant or a quantity may therefore be added, but never renamed, removed or redefined.
//! `docs/reference/record-fields.md` is generated from these types. It shows the first paragraph of
//! each doc comment to people who read the JSON, so name Rust items only in later paragraphs.
//!
//! | task | module |
//! |---|---|
//! | the record of one run, and the verdict on a case | [`record`] |
//! | why a run is not held, as values | [`grounds`], [`evidence`] |
//! | the conditions and causes of a result | [`conditions`] |
//! | the findings of a run that is judged by its history | [`history`] |
//! | the inputs and outputs of an application | [`application`] |
//! | the steps of real programs, and the faults at them | [`program_steps`] |
//! | the faults that met protocol points | [`coverage`] |
//! | the step of a stepped fault, and its weight | [`step`] |
//! | the system that a run tests | [`system`] |
//! | the timeline of one run | [`timeline`] |
//! | the results of `compare` and `sweep` | [`difference`], [`swept`] |
//! | the numbers of a run, by the names that scenarios and baselines use | [`quantity`] |
//! | whether a missing time is zero or unknown | [`reading`] |
//! | reading and writing files | [`load`], [`files`] |
//!
//! This layer uses no other. Phrases for its values belong in [`crate::words`].

pub mod application;
mod checker;
pub mod conditions;
mod counts;
pub mod coverage;
pub mod difference;
mod downtime;
pub mod evidence;
pub mod files;
pub mod grounds;
pub mod history;
pub mod load;
pub(crate) mod loss;
pub mod monthly;
mod overhead;
pub mod program_steps;
pub mod quantity;
pub mod reading;
pub mod record;
mod recovery;
mod source_lag;
pub mod step;
pub mod swept;
pub mod system;
mod time;
pub mod timeline;

#[cfg(test)]
mod tests;
