//! Compares a run of a strategy with its reference run.
//!
//! | question | file |
//! |---|---|
//! | Was a guarantee broken? | [`checkers`] |
//! | Which faults met which protocol points? | `coverage` |
//! | Which leaders were lost? | [`failovers`] |
//! | Did a fault have an effect? | [`impact`] |
//! | How long did recovery take? | [`metrics`] |
//! | When can a fault explain an error? | [`outages`] |
//! | At which limit was a run ended? | [`stopped`] |
//! | How long may it take? | [`timeouts`] |

pub mod checkers;
mod coverage;
pub mod failovers;
pub mod impact;
pub mod metrics;
pub mod outages;
pub mod record;
pub mod stopped;
pub mod timeline;
pub mod timeouts;
