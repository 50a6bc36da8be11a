//! Address randomisation, which makes runs differ where code hashes an address. `parking_lot` does
//! so to decide when a lock is fair.

/// Programs that `start` starts on this thread are loaded at the same addresses each time, unless a
/// sandbox forbids that.
pub fn with_fixed_addresses<T>(start: impl FnOnce() -> T) -> T {
    // SAFETY: the call takes no pointer, and concerns only what this thread executes later.
    let set = |persona: libc::c_int| unsafe { libc::personality((persona as u32).into()) };
    // -1 only asks, so nothing changes if that fails.
    let before = set(-1);
    set(before | libc::ADDR_NO_RANDOMIZE);
    let started = start();
    set(before);
    started
}
