//! The simulated side of system calls: implements the traits of `aftermath_interpose` on a host's disk
//! and network stack.

mod files;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[allow(missing_docs, reason = "only the hidden module `network` exports them")]
pub(crate) mod sockets;

/// Routes the system calls of this thread, and of the threads it starts, into the simulation.
/// Called on the run's thread, after the system is described and before its first host starts.
pub(crate) fn install() {
    #[cfg(all(target_os = "linux", target_env = "gnu"))]
    sockets::install();
    files::install();
}
