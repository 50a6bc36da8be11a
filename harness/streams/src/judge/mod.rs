//! Compares a run of a strategy with its reference run.
//!
//! | question | file |
//! |---|---|
//! | Which inputs are missing, or count twice? | [`account`] |
//! | Was a guarantee broken? | [`checkers`] |
//! | What does the result depend on? | `conditions` |
//! | Which faults met which protocol points? | `coverage` |
//! | Where would Flink behave otherwise? | `engines` |
//! | Which checkpoints failed? | `failed_checkpoints` |
//! | Which leaders were lost? | [`failovers`] |
//! | Did a fault have an effect? | [`impact`] |
//! | How long did recovery take? | [`metrics`] |
//! | When can a fault explain an error? | [`outages`] |
//! | What are the totals of the job that was imported? | `real_job` |
//! | What does a sample of the keys stand for? | `sample` |
//! | At which limit was a run ended? | [`stopped`] |
//! | Could a transaction have timed out? | `timeout_in_reach` |
//! | How long may it take? | [`timeouts`] |

pub mod account;
mod background;
pub mod checkers;
mod conditions;
mod coverage;
mod engines;
mod failed_checkpoints;
pub mod failovers;
pub mod impact;
pub mod metrics;
pub mod outages;
mod real_job;
pub mod record;
mod sample;
pub mod stopped;
pub mod timeline;
mod timeout_in_reach;
pub mod timeouts;
