//! What the reference runs show about the outputs, before any fault is injected.
//!
//! | question | file |
//! |---|---|
//! | Which outputs does a scenario without any have? | `discovery`, with `stores`, `places` and `programs` |
//! | Which rows should each output have? | `expectation` |
//! | Does an output have the rows that the scenario states? | `stated` |
//! | Which columns of an output can be compared? | `shape`, with `columns` and `row_numbers` |
//! | At which rates do the jobs of a scheduler tick? | `schedule` |
//! | Which rows must share a generated value, such as an id? | `links` |

pub mod columns;
pub mod discovery;
pub mod expectation;
pub mod links;
pub mod places;
pub mod programs;
pub mod row_numbers;
pub mod schedule;
pub mod shape;
pub mod stated;
pub mod stores;
