//! Compares a run with its reference run, or checks its history, and decides its status.
//!
//! | question | file |
//! |---|---|
//! | Which outputs were lost, duplicated or wrong? | [`ledger`] |
//! | How long did recovery take? | [`recovery`], with the normal [`lag`] |
//! | Is the run held, broken, not covered or inconclusive? | [`status`] |
//! | Were the outputs of a service lost, duplicated or wrong? | [`service`] |
//! | Is the history of a workload valid? | [`history`] |
//! | Were the outputs of another system lost, duplicated or wrong? | `observed` |
//! | Is a case as its scenario expects? | [`expect`] for one run, [`judgement`] for all |

pub mod expect;
pub mod finding;
pub mod history;
pub mod judgement;
pub mod lag;
pub mod ledger;
pub mod limit;
#[cfg(feature = "compare")]
pub mod observed;
pub mod outputs;
pub mod record;
pub mod recovery;
pub mod service;
pub mod signature;
pub mod status;
pub mod surplus;
