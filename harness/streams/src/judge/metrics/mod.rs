//! Measures the run of a dataflow from its log. Nothing here decides whether a number is good.
//!
//! | question | file |
//! |---|---|
//! | What is late, if outputs depend on time or arrival order? | `arbitrary` |
//! | How long did sources and machines wait for buffer space? | [`back_pressure`] |
//! | What were the downtime and the recovery time? | [`disruption`] |
//! | Does a branch carry too few tuples to be tested? | [`idle`] |
//! | Does the dataflow keep up with its input? | [`load`] |
//! | How many machines does the job occupy? | [`machines`] |
//! | How much lag is normal? | [`normal`] |
//! | What does protection cost without faults? | [`overhead`] |
//! | Where did the time of a failover go? | [`phases`] |
//! | How long did the stop for a rescaling delay outputs? | [`planned_stop`] |
//! | What were R1, R2 and R3? | [`recovery`] |
//! | What did a change of parallelism cost? | [`rescaling`] |
//! | When did the job process input again? | [`running_again`] |
//! | Which delays are no backlog? | `settling` |
//! | How far did it fall behind its input? | [`source_lag`] |
//! | How long must the stream be to show the recovery? | [`stream_length`] |

mod arbitrary;
pub mod back_pressure;
pub mod checkpoints;
pub mod disruption;
pub mod idle;
pub mod load;
pub mod machines;
pub mod normal;
pub mod overhead;
pub mod phases;
pub mod planned_stop;
pub mod recovery;
pub mod rescaling;
mod routes;
pub mod running_again;
pub(super) mod settling;
pub mod source_lag;
pub mod stream_length;
