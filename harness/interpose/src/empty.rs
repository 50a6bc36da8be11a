//! The functions of this crate where nothing is replaced.

/// Whether this crate replaces functions of the system here.
pub const REPLACES: bool = false;

/// Does nothing here.
pub fn begin(_seed: u64) {}

/// Does nothing here.
pub fn set_now(_ns: u64) {}

/// Does nothing here.
pub fn guard_other_threads() {}

/// Always false here.
pub fn has_escaped() -> bool {
    false
}

/// Always `None` here.
pub fn refusal() -> Option<crate::Refusal> {
    None
}

/// Runs `work`. No system call is simulated here.
pub fn unsimulated<T>(work: impl FnOnce() -> T) -> T {
    work()
}

pub(crate) mod signals {
    use crate::signals::{Disposition, Statics};

    /// Does nothing here.
    pub fn isolate(_group: Statics) {}

    /// Does nothing here.
    pub fn switch_to(_process: u64) {}

    /// No simulated process has a signal handler here.
    pub fn terminate() -> Disposition {
        Disposition::Default
    }
}

/// Does nothing here.
pub fn install_files(_files: &'static dyn crate::files::Files) {}

/// A helper thread. There are none here: threads are real.
#[derive(Clone)]
pub struct Thread(std::convert::Infallible);

impl Thread {
    /// Runs the thread until it suspends itself or exits.
    pub fn resume(&self) {
        match self.0 {}
    }

    /// Whether the thread has ended.
    pub fn has_exited(&self) -> bool {
        match self.0 {}
    }

    /// Evaluates the condition that the thread passed to [`suspend`].
    pub fn is_ready(&self) -> bool {
        match self.0 {}
    }
}

/// Always false here.
pub fn is_helper() -> bool {
    false
}

/// # Panics
/// Always here, since no thread is a helper.
pub fn suspend(_condition: crate::threads::Condition) {
    panic!("only a helper can be suspended")
}
