//! A thread is lent the time in its GS base, a register that Linux programs leave alone.

use super::Registers;
use crate::trace::arch::lent_word::{EPOCH_NS, NO_DATE_BIT, READ_NS, READS};
use crate::trace::tracee::Tracee;
use crate::trace::vdso::{CODE_BYTES, Vdso, entries};
use std::io;

/// For the message about a program that uses it.
pub const LENDING_PLACE: &str = "the GS register";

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

/// The functions that the vDSO must not offer, so that programs make a system call.
pub fn hidden_functions() -> Vec<&'static str> {
    let mut hidden = vec!["getrandom", "getcpu"];
    // SAFETY: the call has no preconditions.
    if unsafe { libc::getauxval(libc::AT_HWCAP2) } & HWCAP2_FSGSBASE == 0 {
        hidden.extend(["clock_gettime", "gettimeofday", "time"]);
    }
    hidden
}

/// A new program needs nothing more, because it inherits the fault of `rdtsc`.
pub fn start_program(_: Tracee, _: &mut Registers, _: &Vdso) -> io::Result<()> {
    Ok(())
}
