//! The judge of an [`application`], beside the modules of [`aftermath_judge`].

pub mod application;

#[cfg(feature = "compare")]
pub use aftermath_judge::observed;
pub use aftermath_judge::{
    disruption, expect, finding, history, judgement, lag, lateness, ledger, limit, order, outputs,
    record, recovery, service, signature, status, surplus,
};
