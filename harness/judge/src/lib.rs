//! What all kinds of run have in common: their [`plan`], and the judge that compares a run with its
//! reference run, or checks its history, and decides its status.
//!
//! This code is executed for every run, so the crate is optimised.
//!
//! | question | file |
//! |---|---|
//! | Which inputs and faults does a seed give? | [`plan`] |
//! | Which outputs were lost, duplicated or wrong? | [`ledger`] |
//! | Which outputs were late? What are downtime and recovery time? | [`lateness`], [`disruption`] |
//! | When is the backlog of a stream job gone? | [`settling`] |
//! | What are R1, R2 and R3? | [`recovery`], with the normal [`lag`] |
//! | Is the run held, broken, not covered or inconclusive? | [`status`] |
//! | Were the outputs of a service lost, duplicated or wrong? | [`service`] |
//! | Is the history of a workload valid? | [`history`] |
//! | Which steps did a real program take? | [`steps`] |
//! | Were the outputs of another system lost, duplicated or wrong? | `observed` |
//! | Does the run show the guarantee that `--guarantee` demands? | `demand` |
//! | Is a case as its scenario expects? | [`expect`] for one run, [`judgement`] for all |
//! | How many runs proceed at once? | [`threads`], [`admission`] |

pub mod admission;
pub mod demand;
pub mod disruption;
pub mod expect;
pub mod finding;
pub mod history;
pub mod judged_run;
pub mod judgement;
pub mod lag;
pub mod lateness;
pub mod ledger;
pub mod limit;
#[cfg(feature = "compare")]
pub mod observed;
pub mod order;
pub mod outputs;
pub mod plan;
pub mod record;
pub mod recovery;
pub mod service;
pub mod settling;
pub mod signature;
pub mod status;
pub mod steps;
pub mod surplus;
pub mod threads;
