//! The simulated side of system calls: implements the traits of `aftermath_still` on a host's disk
//! and network stack.

/// Routes the system calls of this thread, and of the threads it starts, into the simulation.
/// Called on the run's thread, after the system is described and before its first host starts.
pub(crate) fn install() {}
