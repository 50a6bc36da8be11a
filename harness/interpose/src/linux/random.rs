//! Seeded random numbers in place of the kernel's.

use libc::c_long;
use std::cell::Cell;

thread_local! {
    static STATE: Cell<u64> = const { Cell::new(1) };
}

/// Seeds the random numbers of this thread.
pub(super) fn seed(seed: u64) {
    STATE.set(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
}

/// The next random number of this thread (SplitMix64).
pub(super) fn draw() -> u64 {
    let state = STATE.get().wrapping_add(0x9e37_79b9_7f4a_7c15);
    STATE.set(state.max(1));
    let mixed = (state ^ (state >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

/// Simulates `getrandom`.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, [to, length, ..]: [usize; 6]) -> Option<isize> {
    if number != libc::SYS_getrandom {
        return None;
    }
    for at in 0..length {
        // SAFETY: the caller gives a buffer of this length.
        unsafe { (to as *mut u8).add(at).write(draw() as u8) };
    }
    Some(length as isize)
}
