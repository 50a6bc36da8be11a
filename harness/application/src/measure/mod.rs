//! The times and the costs of an application.
//!
//! | question | file |
//! |---|---|
//! | When were the rows of an output due, and when did they come? | `timing` |
//! | What does an input cost? | `cost`, with `latency` |

pub mod cost;
pub mod latency;
pub mod timing;
