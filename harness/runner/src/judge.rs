//! The modules of [`aftermath_judge`], under the paths that the command line uses.

#[cfg(feature = "compare")]
pub use aftermath_judge::observed;
pub use aftermath_judge::{
    disruption, expect, finding, history, judgement, lag, lateness, ledger, limit, order, outputs,
    record, recovery, service, signature, status, surplus,
};
