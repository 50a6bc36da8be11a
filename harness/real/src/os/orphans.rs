//! Adopts the orphans of a killed family.
//!
//! They would go to the first process of the system, which in a container may reap them late or
//! never. A restarted server then finds the number in its PID file still in use, and refuses to run.

use rustix::process::{Pid, child_subreaper, getpid, set_child_subreaper};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Runs kill in parallel, and the setting is one for the whole process.
struct Shared {
    adoptions: usize,
    /// The setting before the first of them.
    before: Option<Pid>,
}

fn shared() -> MutexGuard<'static, Shared> {
    static SHARED: Mutex<Shared> = Mutex::new(Shared { adoptions: 0, before: None });
    SHARED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// While one exists, descendants that lose their parent become children of this process. If the
/// system refuses that, they go to its first process.
pub struct Adoption(());

impl Adoption {
    pub fn begin() -> Adoption {
        let mut shared = shared();
        if shared.adoptions == 0 {
            shared.before = child_subreaper().unwrap_or(None);
            let _ = set_child_subreaper(Some(getpid()));
        }
        shared.adoptions += 1;
        Adoption(())
    }
}

impl Drop for Adoption {
    fn drop(&mut self) {
        let mut shared = shared();
        shared.adoptions -= 1;
        if shared.adoptions == 0 {
            let _ = set_child_subreaper(shared.before);
        }
    }
}
