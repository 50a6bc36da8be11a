//! The rows of a run, and the ways in which two sets of rows differ. All other modules use these.
//!
//! | question | file |
//! |---|---|
//! | What is compared of one run? | `state`, with `spare_files` and `rewritten_seed` |
//! | Which rows are lost, duplicated or wrong? | `differences` |
//! | Which input does a row name? | `mentions` |
//! | How is a row quoted in a sentence? | `wording` |

pub mod differences;
pub mod mentions;
pub mod rewritten_seed;
pub mod spare_files;
pub mod state;
pub mod wording;
