//! The phases of a run.
//!
//! | module | contents |
//! |---|---|
//! | `startup` | starts the nodes and the clients |
//! | `load` | performs the operations of the clients |
//! | `schedule` | decides when faults start and heal |
//! | `finish` | lets the cluster recover, and makes the final reads |
//! | `replicas` | compares the final reads of all nodes |
//! | `reads` | makes the reads that stay out of the history |
//! | `self_test` | checks that the client notices failures |

pub mod finish;
pub mod load;
pub mod reads;
mod replicas;
pub mod schedule;
pub mod self_test;
pub mod startup;
