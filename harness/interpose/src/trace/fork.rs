//! Starts a process without loading a program, which saves about 3 ms in virtual time.

use std::collections::BTreeMap;
use std::io;

/// Runs `work` in a copy of this process, and returns the id of that. The copy leads a new process
/// group, has only these environment variables, and exits with the status that `work` returns.
///
/// # Errors
/// If this process has other threads, whose locks the copy would inherit, or if it cannot fork.
pub fn fork(variables: &BTreeMap<String, String>, work: impl FnOnce() -> i32) -> io::Result<u32> {
    // SAFETY: the call changes nothing. It fails if the process has other threads.
    if unsafe { libc::unshare(libc::CLONE_THREAD) } != 0 {
        return Err(io::Error::last_os_error());
    }
    // SAFETY: there is no other thread, so the copy may do whatever this process may.
    match unsafe { libc::fork() } {
        -1 => Err(io::Error::last_os_error()),
        0 => {
            // SAFETY: no other thread can be reading the environment.
            unsafe {
                libc::setpgid(0, 0);
                libc::clearenv();
                variables.iter().for_each(|(name, value)| std::env::set_var(name, value));
            }
            std::process::exit(work())
        }
        id => Ok(id as u32),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_with_other_threads_is_not_forked() {
        let attempt = std::thread::spawn(|| fork(&BTreeMap::new(), || 0));
        let error = attempt.join().expect("no panic").expect_err("there are two threads");
        assert_eq!(error.raw_os_error(), Some(libc::EINVAL));
    }
}
