//! The registers of a stopped thread, by their meaning for a system call.

use crate::trace::arch::requests::checked;
use crate::trace::tracee::Tracee;
use libc::*;
use std::io;

/// The length of the instruction `syscall`.
const SYSCALL_BYTES: u64 = 2;

/// The code segment of a 64-bit program.
const LONG_MODE: u64 = 0x33;

const NT_X86_XSTATE: usize = 0x202;

#[derive(Clone, Copy)]
pub struct Registers(pub(super) user_regs_struct);

impl Registers {
    /// The number of the call in which the thread has stopped, or -1.
    pub fn number(&self) -> c_long {
        self.0.orig_rax as c_long
    }

    pub fn args(&self) -> [u64; 6] {
        let user_regs_struct { rdi, rsi, rdx, r10, r8, r9, .. } = self.0;
        [rdi, rsi, rdx, r10, r8, r9]
    }

    /// The registers with which the kernel makes another call in place of the one that was entered.
    #[must_use]
    pub fn with_call(self, number: c_long, args: [u64; 6]) -> Registers {
        let [rdi, rsi, rdx, r10, r8, r9] = args;
        Registers(user_regs_struct {
            orig_rax: number as u64,
            rdi,
            rsi,
            rdx,
            r10,
            r8,
            r9,
            ..self.0
        })
    }

    pub fn result(&self) -> i64 {
        self.0.rax as i64
    }

    pub fn set_result(&mut self, result: i64) {
        self.0.rax = result as u64;
    }

    /// Keeps the kernel from making the call, and from restarting it.
    pub fn skip_call(&mut self) {
        self.0.orig_rax = u64::MAX;
    }

    /// Skips the call, and takes the thread back to the instruction that makes it.
    pub fn enter_again(&mut self) {
        self.0.rip -= SYSCALL_BYTES;
        self.0.rax = self.0.orig_rax;
        self.skip_call();
    }

    pub fn stack_pointer(&self) -> u64 {
        self.0.rsp
    }

    pub fn set_stack_pointer(&mut self, address: u64) {
        self.0.rsp = address;
    }

    pub fn is_64_bit_program(&self) -> bool {
        self.0.cs == LONG_MODE
    }

    /// Whether the call that was entered is one of 64 bits.
    pub fn is_64_bit_call(&self) -> bool {
        // Only `syscall` leaves its return address there.
        self.0.rcx == self.0.rip
    }

    /// The address of the instruction that makes the call which was entered, and its bytes.
    pub fn call_instruction(&self) -> (u64, &'static [u8]) {
        (self.0.rip - SYSCALL_BYTES, &[0x0f, 0x05])
    }

    pub fn to_words(self) -> [u64; 27] {
        // SAFETY: the struct consists of so many words.
        unsafe { std::mem::transmute(self.0) }
    }

    pub fn from_words(words: [u64; 27]) -> Registers {
        // SAFETY: any value of each word is valid.
        Registers(unsafe { std::mem::transmute::<[u64; 27], user_regs_struct>(words) })
    }

    pub(in crate::trace) fn lent(&self) -> u64 {
        self.0.gs_base
    }

    pub(in crate::trace) fn set_lent(&mut self, word: u64) {
        self.0.gs_base = word;
    }
}

impl Tracee {
    pub fn registers(self) -> io::Result<Registers> {
        // SAFETY: it writes the registers, which are plain numbers.
        unsafe { self.get(PTRACE_GETREGS, 0) }.map(Registers)
    }

    pub fn set_registers(self, registers: &Registers) -> io::Result<()> {
        // SAFETY: the kernel only reads them.
        checked(unsafe { ptrace(PTRACE_SETREGS, self.id(), 0usize, &raw const registers.0) })
            .map(drop)
    }

    /// Its floating-point and vector registers, in the layout of the instruction `xsave`.
    pub fn vector_registers(self) -> io::Result<Vec<u8>> {
        self.register_set(NT_X86_XSTATE)
    }

    pub fn set_vector_registers(self, bytes: &[u8]) -> io::Result<()> {
        let mut buffer = iovec { iov_base: bytes.as_ptr().cast_mut().cast(), iov_len: bytes.len() };
        // SAFETY: the kernel only reads `bytes`, and writes their number to `buffer`.
        checked(unsafe { ptrace(PTRACE_SETREGSET, self.id(), NT_X86_XSTATE, &raw mut buffer) })
            .map(drop)
    }
}
