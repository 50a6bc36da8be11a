//! The times that a workload and an application have in common.

use aftermath_units::Nanos;
use serde::{Deserialize, Serialize};

/// For how long faults can come in a run of a workload or of an application.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct LoadTimes {
    /// The load lasts at least this long, ns.
    pub length_ns: Nanos,
    /// It continues this long after the last fault has healed, ns.
    pub after_ns: Nanos,
}
