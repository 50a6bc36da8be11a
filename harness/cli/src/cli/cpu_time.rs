//! The CPU time that this command has used, for `--cpu-limit`.

use std::time::Duration;

/// The CPU time of this process and of its descendants that have ended, so a run of real programs
/// counts when it is over. It is `None` on a platform that does not tell.
#[cfg(unix)]
pub fn used() -> Option<Duration> {
    use nix::sys::resource::{UsageWho, getrusage};
    use nix::sys::time::TimeValLike;

    let mut microseconds = 0;
    for who in [UsageWho::RUSAGE_SELF, UsageWho::RUSAGE_CHILDREN] {
        let usage = getrusage(who).ok()?;
        microseconds += (usage.user_time() + usage.system_time()).num_microseconds();
    }
    Some(Duration::from_micros(microseconds as u64))
}

#[cfg(not(unix))]
pub fn used() -> Option<Duration> {
    None
}
