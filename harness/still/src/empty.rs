//! The functions of this crate where nothing is replaced.

/// Whether this crate replaces functions of the system here.
pub const REPLACES: bool = false;

/// Does nothing here.
pub fn begin(_seed: u64) {}

/// Does nothing here.
pub fn set_now(_ns: u64) {}

/// Always `None` here.
pub fn refused() -> Option<&'static str> {
    None
}

/// Always `None` here.
pub fn refusal() -> Option<crate::Refusal> {
    None
}

/// Runs `work`. No system call is simulated here.
pub fn unsimulated<T>(work: impl FnOnce() -> T) -> T {
    work()
}
