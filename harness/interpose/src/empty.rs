//! The functions of this crate where nothing is replaced.

/// Whether this crate replaces functions of the system here.
pub const REPLACES: bool = false;

/// Does nothing here.
pub fn begin(_seed: u64) {}

/// Does nothing here.
pub fn set_now(_ns: u64) {}

/// Does nothing here.
pub fn guard_other_threads() {}

/// Always `None` here: a run starts its processes itself.
#[cfg(unix)]
pub fn next_child(_run: &std::os::unix::net::UnixStream) -> Option<fn()> {
    None
}

/// Always false here.
pub fn has_escaped() -> bool {
    false
}

/// Always false here.
pub fn has_spun() -> bool {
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

/// Always `None` here.
pub fn blocking_call() -> Option<String> {
    None
}

/// Always `None` here.
pub fn stuck_stack() -> Option<&'static std::backtrace::Backtrace> {
    None
}

/// Runs `start`.
pub fn with_fixed_addresses<T>(start: impl FnOnce() -> T) -> T {
    start()
}

/// Ends the real process.
pub fn end_program(status: i32) -> ! {
    std::process::exit(status)
}

pub(crate) mod counter {
    /// Always false here.
    pub fn is_used() -> bool {
        false
    }

    /// Does nothing here.
    pub fn simulate() {}

    /// # Errors
    /// Never here, since the clocks are real too.
    pub fn check() -> Result<(), crate::Refusal> {
        Ok(())
    }
}

pub(crate) mod globals {
    use crate::globals::{IsolationError, Owner, Sharing, Statics};

    /// Does nothing here.
    pub fn isolate(_group: Statics) {}

    /// # Errors
    /// Always here.
    pub fn isolate_all(_sharing: &Sharing) -> Result<(), IsolationError> {
        Err(IsolationError::Platform)
    }

    /// Always the test here.
    pub fn current() -> Owner {
        Owner::TEST
    }

    /// Does nothing here.
    pub fn switch_to(_owner: Owner) {}

    /// Always `None` here.
    pub fn late_library() -> Option<String> {
        None
    }

    /// Always false here.
    pub fn parks_on_own_static() -> bool {
        false
    }
}

pub(crate) mod signals {
    use crate::signals::Disposition;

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

/// # Panics
/// Always here, since no thread is a helper.
pub fn spawn_local(_work: impl FnOnce() + 'static) {
    panic!("only a simulated process has helpers")
}

/// The main thread of a process. Here that is the run's thread.
pub struct MainThread(());

impl MainThread {
    /// Starts no thread here.
    pub fn start() -> MainThread {
        MainThread(())
    }

    /// Runs `job`.
    pub fn run<T: 'static>(&self, job: impl FnOnce() -> T + 'static) -> Option<T> {
        Some(job())
    }

    /// Does nothing here.
    pub fn revive(&self) {}
}

/// Does nothing here.
pub fn watch_locks(_is_on: bool) {}

/// Always false here.
pub fn are_locks_watched() -> bool {
    false
}

/// Does nothing here.
pub fn halt() {}

/// Does nothing here.
pub fn run_exit_handlers() {}
