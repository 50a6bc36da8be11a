//! How a program is lent the time, and what else it needs at its start.
//!
//! No register is free, so the time lies in the last word of the first stack of a process. The kernel
//! leaves that word empty, and programs have no pointer to it. All threads can share it, because only
//! one runs at a time. With fixed addresses, it is at the same place in every process.

use super::registers::{LENT_ADDRESS, Registers};
use crate::trace::arch::lent_word::{EPOCH_NS, NO_DATE_BIT, READ_NS, READS};
use crate::trace::tracee::Tracee;
use crate::trace::vdso::{CODE_BYTES, Vdso, auxiliary};
use libc::*;
use std::io;

/// For the message about a program that uses it.
pub const LENDING_PLACE: &str = "the last word of its stack";

const WORD: u64 = 8;

/// The offset in the code at which a new program starts.
const START: u64 = 112;

/// The register in which that start finds the program's own.
const ENTRY_REGISTER: usize = 16;

/// The instructions `rndr` and `rndrrs` give real randomness, and cannot be made to fault.
const HWCAP2_RNG: i64 = 1 << 16;

/// The set of registers that says which keys sign pointers. They are drawn anew for each program.
const NT_ARM_PAC_ENABLED_KEYS: usize = 0x40a;

std::arch::global_asm!(
    ".pushsection .rodata.aftermath_virtual_vdso, \"a\"",
    ".balign 16",
    ".globl aftermath_virtual_vdso",
    ".hidden aftermath_virtual_vdso",
    "aftermath_virtual_vdso:",
    // The address of the lent time, which the tracer fills in, and two constants.
    "20: .quad 0",
    "22: .quad {epoch}",
    "23: .quad 1000000000",
    // The functions start with `bti c`, which allows a call through a pointer.
    "    .org 20b + 96",
    "    hint #34; b 21f",
    "    hint #34; b 28f",
    // The start. A new program does not inherit the fault of the counter.
    "    .org 20b + {start}",
    "    mov x0, {set_counter}; mov x1, {faults}; mov x8, {prctl}; svc #0",
    "    mov x0, xzr; mov x1, xzr; mov x8, xzr; ret x16",
    // gettimeofday(x0, x1)
    "28: cbz x1, 2f; str xzr, [x1]",
    "2:  stp x0, x30, [sp, #-32]!; mov x0, xzr; add x1, sp, #16; bl 21f",
    "    ldp x2, x3, [sp, #16]; ldp x4, x30, [sp], #32; cbz x4, 2f",
    "    mov x5, #1000; udiv x3, x3, x5; stp x2, x3, [x4]",
    "2:  mov x0, xzr; ret",
    // clock_gettime(w0, x1). The tracer answers for clocks of CPU time.
    "21: cmp w0, #7; b.hi 27f; mov w2, #0xf3; lsr w2, w2, w0; tbz w2, #0, 27f",
    "    ldr x3, 20b; ldr x4, [x3]",
    // The lowest bit of w2 says whether the clock shows the date.
    "    mov w2, #0x21; lsr w2, w2, w0; tbz w2, #0, 2f; tbnz x4, {no_date}, 27f",
    "2:  tst x4, {reads}; b.eq 27f; add x4, x4, {read}; str x4, [x3]",
    "    and x4, x4, ~(1 << {no_date}); tbz w2, #0, 2f; ldr x5, 22b; add x4, x4, x5",
    "2:  ldr x5, 23b; udiv x6, x4, x5; msub x7, x6, x5, x4",
    "    stp x6, x7, [x1]; mov x0, xzr; ret",
    "27: mov x8, {clock_gettime}; svc #0; ret",
    "    .org 20b + {bytes}",
    ".popsection",
    start = const START,
    set_counter = const PR_SET_TSC,
    faults = const PR_TSC_SIGSEGV,
    prctl = const SYS_prctl,
    clock_gettime = const SYS_clock_gettime,
    reads = const READS,
    read = const READ_NS,
    no_date = const NO_DATE_BIT,
    epoch = const EPOCH_NS,
    bytes = const CODE_BYTES,
);

/// The functions that the vDSO must not offer, so that programs make a system call.
pub fn hidden_functions() -> Vec<&'static str> {
    vec!["getrandom"]
}

/// Prepares a process that has just loaded a program, and has got the `vdso`.
pub fn start_program(tracee: Tracee, registers: &mut Registers, vdso: &Vdso) -> io::Result<()> {
    let last_word = last_word_of_stack(tracee)?;
    if *LENT_ADDRESS.get_or_init(|| last_word) != last_word {
        return Err(io::Error::other("it has turned random addresses on again"));
    }
    let code = vdso.write_data(tracee, &last_word.to_ne_bytes())?;
    registers.general.regs[ENTRY_REGISTER] = registers.general.pc;
    registers.general.pc = code + START;

    hide_random_instructions(tracee, registers.stack_pointer())?;
    match tracee.put_set(NT_ARM_PAC_ENABLED_KEYS, &0u64) {
        // The processor cannot sign pointers.
        Err(error) if error.raw_os_error() == Some(EINVAL) => Ok(()),
        result => result,
    }
}

/// The word follows the name of the program.
fn last_word_of_stack(tracee: Tracee) -> io::Result<u64> {
    let mut address = auxiliary(tracee, AT_EXECFN as usize)? & !(WORD - 1);
    // The name has no zero but its last byte, which is the last of a word.
    while tracee.read::<1>(address)?[0] >> 56 != 0 {
        address += WORD;
    }
    Ok(address + WORD)
}

/// Changes the auxiliary vector, which follows the arguments and the variables on the stack.
fn hide_random_instructions(tracee: Tracee, stack: u64) -> io::Result<()> {
    let capabilities = auxiliary(tracee, AT_HWCAP2 as usize)? as i64;
    if capabilities & HWCAP2_RNG == 0 {
        return Ok(());
    }
    // The vector ends before the random bytes. No pointer equals the key.
    let mut bytes = vec![0; (auxiliary(tracee, AT_RANDOM as usize)? - stack) as usize];
    tracee.read_bytes(stack, &mut bytes)?;
    let words = Vec::from_iter(bytes.as_chunks().0.iter().map(|it| i64::from_ne_bytes(*it)));
    let entry = words.windows(2).position(|pair| pair == [AT_HWCAP2 as i64, capabilities]);
    let entry = entry.ok_or(io::ErrorKind::NotFound)? as u64;
    tracee.write(stack + (entry + 1) * WORD, &[capabilities & !HWCAP2_RNG])
}
