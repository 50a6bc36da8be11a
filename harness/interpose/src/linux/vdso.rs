//! Clocks that are read without libc.
//!
//! rustix calls the vDSO, which no filter sees. It gets the address from `PR_GET_AUXV`, and makes
//! system calls if the answer has none.

use super::clock;
use super::filter::PR_GET_AUXV;
use super::gate::real;
use libc::{c_long, clockid_t, timespec};

/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    let [first, to, room, ..] = args;
    match number {
        libc::SYS_clock_gettime if to != 0 => {
            let now = clock::read(first as clockid_t, clock::Source::Clock);
            let now = timespec { tv_sec: now.as_secs() as i64, tv_nsec: now.subsec_nanos().into() };
            // SAFETY: the caller gives a place for the time.
            unsafe { (to as *mut timespec).write(now) };
            Some(0)
        }
        // SAFETY: only the pairs of words that the kernel has written are touched.
        libc::SYS_prctl if first as u32 == PR_GET_AUXV => unsafe {
            let length = real(number, args);
            for nth in 0..room.min(length.max(0) as usize) / size_of::<[u64; 2]>() {
                let key = (to as *mut u64).add(2 * nth);
                if key.read_unaligned() == libc::AT_SYSINFO_EHDR {
                    key.write_unaligned(libc::AT_IGNORE);
                }
            }
            Some(length)
        },
        _ => None,
    }
}
