//! Reading virtual time without a stop. Most calls of a server read the clock, so the tracer lends
//! each thread the time in a word that programs leave alone. After a few reads, the vDSO makes a
//! system call.

use super::{Registers, Tracee};
use crate::trace::arch::lent_word::{NO_DATE_BIT, READ_NS, READS};
use crate::trace::arch::own::{hidden_functions, start_program};
use crate::trace::vdso::{CODE_BYTES, Vdso, auxiliary};
use std::io;

/// For a GS base, the kernel takes only an address of user space, which ends a page below bit 47.
const LENT_MAX: i64 = (1 << NO_DATE_BIT) - (1 << 16);

// SAFETY: the assembly in each processor's `lending.rs` defines it, with this length.
unsafe extern "C" {
    safe static aftermath_virtual_vdso: [u8; CODE_BYTES];
}

/// Lets a thread read the clock a few times, from this monotonic time on; `None`: not at all.
pub fn lend_time(registers: &mut Registers, now_ns: Option<i64>) {
    registers.set_lent(now_ns.filter(|ns| *ns < LENT_MAX).map_or(0, |ns| ns as u64 | READS));
}

/// Works like [`lend_time`], except that each reading of the date is a system call.
pub fn lend_monotonic_time(registers: &mut Registers, now_ns: i64) {
    lend_time(registers, Some(now_ns));
    registers.set_lent(registers.lent() | 1 << NO_DATE_BIT);
}

/// The latest time that a thread may have read; `None` if it has put the word to its own use.
pub fn lent_time(before: &Registers, after: &Registers) -> Option<i64> {
    let read_ns = (after.lent() & !(1 << NO_DATE_BIT)) as i64;
    (after.lent().wrapping_sub(before.lent()) <= READS * READ_NS).then_some(read_ns)
}

/// Takes from a new program what the kernel has given it of real time and randomness.
pub struct Loader(Vdso);

impl Loader {
    pub fn new() -> io::Result<Loader> {
        Vdso::with(&aftermath_virtual_vdso, &hidden_functions()).map(Loader)
    }

    /// The thread must be given these `registers` before it runs.
    pub fn prepare(
        &self,
        tracee: Tracee,
        registers: &mut Registers,
        random: [i64; 2],
    ) -> io::Result<()> {
        self.0.install(tracee)?;
        start_program(tracee, registers, &self.0)?;
        tracee.write(auxiliary(tracee, libc::AT_RANDOM as usize)?, &random)
    }
}

impl Tracee {
    /// The CPU time of all threads of this process, ns; `None` if it is gone.
    pub fn cpu_ns(self) -> Option<i64> {
        // This is what `clock_getcpuclockid` returns: the scheduler's clock of a process.
        let clock = !self.id() << 3 | 2;
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        // SAFETY: the kernel writes one `timespec`.
        let result = unsafe { libc::syscall(libc::SYS_clock_gettime, clock, &raw mut time) };
        (result == 0).then_some(time.tv_sec * 1_000_000_000 + time.tv_nsec)
    }
}
