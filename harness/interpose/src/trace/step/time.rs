//! Reading virtual time without a stop. Most calls of a server read the clock, so the tracer lends
//! each thread the time in its GS base, a register that Linux programs leave alone. The lowest five
//! bits count the reads that remain. After those, the vDSO makes a system call.

use super::{Registers, Tracee};
use crate::trace::vdso::{CODE_BYTES, Vdso, auxiliary, entries};
use std::io;

/// What the wall clock shows when the monotonic clock shows 0: an hour before 2027.
pub const EPOCH_NS: i64 = 1_798_758_000_000_000_000;

const READS: u64 = 31;
/// One less than a multiple of 32, so that adding it also counts the read.
const READ_NS: u64 = 63;
/// If this bit is set, the vDSO makes a system call for the date.
const NO_DATE_BIT: u32 = 46;
/// The kernel takes only an address of user space, which ends a page below bit 47.
const LENT_MAX: i64 = (1 << NO_DATE_BIT) - (1 << 16);

const HWCAP2_FSGSBASE: u64 = 2;

std::arch::global_asm!(
    ".pushsection .rodata.aftermath_virtual_vdso, \"a\"",
    ".balign 16",
    ".globl aftermath_virtual_vdso",
    ".hidden aftermath_virtual_vdso",
    "aftermath_virtual_vdso:",
    entries!(),
    // clock_gettime(edi, rsi). The tracer answers for clocks of CPU time.
    "21: cmp edi, 7; ja 27f; mov ecx, 0xf3; bt ecx, edi; jnc 27f",
    "    rdgsbase rax; mov ecx, 0x21; bt ecx, edi; jnc 2f; bt rax, {no_date}; jc 27f",
    "2:  test al, {reads}; jz 27f; add rax, {read}; wrgsbase rax; btr rax, {no_date}",
    "    bt ecx, edi; jnc 2f; movabs rcx, {epoch}; add rax, rcx",
    "2:  xor edx, edx; mov ecx, 1000000000; div rcx",
    "    mov [rsi], rax; mov [rsi + 8], rdx; xor eax, eax; ret",
    "27: mov eax, 228; syscall; ret",
    "    .org aftermath_virtual_vdso + {bytes}",
    ".popsection",
    reads = const READS,
    read = const READ_NS,
    no_date = const NO_DATE_BIT,
    epoch = const EPOCH_NS,
    bytes = const CODE_BYTES,
);

// SAFETY: the assembly above defines it, with this length.
unsafe extern "C" {
    safe static aftermath_virtual_vdso: [u8; CODE_BYTES];
}

/// Lets a thread read the clock a few times, from this monotonic time on; `None`: not at all.
pub fn lend_time(registers: &mut Registers, now_ns: Option<i64>) {
    registers.gs_base = now_ns.filter(|ns| *ns < LENT_MAX).map_or(0, |ns| ns as u64 | READS);
}

/// Works like [`lend_time`], except that each reading of the date is a system call.
pub fn lend_monotonic_time(registers: &mut Registers, now_ns: i64) {
    lend_time(registers, Some(now_ns));
    registers.gs_base |= 1 << NO_DATE_BIT;
}

/// The latest time that a thread may have read; `None` if it has a GS base of its own.
pub fn lent_time(before: &Registers, after: &Registers) -> Option<i64> {
    let read_ns = (after.gs_base & !(1 << NO_DATE_BIT)) as i64;
    (after.gs_base.wrapping_sub(before.gs_base) <= READS * READ_NS).then_some(read_ns)
}

/// Takes from a new program what the kernel has given it of real time and randomness.
pub struct Loader(Vdso);

impl Loader {
    pub fn new() -> io::Result<Loader> {
        let mut hidden = vec!["getrandom", "getcpu"];
        // SAFETY: the call has no preconditions.
        if unsafe { libc::getauxval(libc::AT_HWCAP2) } & HWCAP2_FSGSBASE == 0 {
            hidden.extend(["clock_gettime", "gettimeofday", "time"]);
        }
        Vdso::with(&aftermath_virtual_vdso, &hidden).map(Loader)
    }

    pub fn prepare(&self, tracee: Tracee, random: [i64; 2]) -> io::Result<()> {
        self.0.install(tracee)?;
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
