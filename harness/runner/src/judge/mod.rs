//! Compares a run with its reference run, or checks its history, and decides its status.
//!
//! | question | file |
//! |---|---|
//! | Which outputs were lost, duplicated or wrong? | [`ledger`] |
//! | Did a fault have an effect? | [`impact`] |
//! | Which faults met which protocol points? | `coverage` |
//! | Which leaders were lost? | [`failovers`] |
//! | How long did recovery take? | [`metrics`] |
//! | How long may it take? | [`timeouts`] |
//! | When can a fault explain an error? | [`outages`] |
//! | At which limit was a run ended? | [`stopped`] |
//! | Was a guarantee broken? | [`checkers`] |
//! | Is the run held, broken, not covered or inconclusive? | [`status`] |
//! | Were the outputs of a service lost, duplicated or wrong? | [`service`] |
//! | Is the history of a workload valid? | [`history`] |
//! | Were the outputs of another system lost, duplicated or wrong? | `observed` |
//! | Is a case as its scenario expects? | [`expect`] for one run, [`judgement`] for all |

pub mod checkers;
mod coverage;
pub mod expect;
pub mod failovers;
pub mod history;
pub mod impact;
pub mod judgement;
pub mod ledger;
pub mod limit;
pub mod metrics;
#[cfg(feature = "compare")]
pub mod observed;
pub mod outages;
pub mod outputs;
pub mod record;
pub mod service;
pub mod signature;
pub mod status;
pub mod stopped;
pub mod story;
pub mod timeouts;
