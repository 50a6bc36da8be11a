//! The registers of a stopped thread, by their meaning for a system call.
//!
//! The kernel keeps the number of a call apart from the registers, and a change of x8 has no effect on
//! it. The result overwrites the first argument in x0. So both are kept here from the entry.

use crate::trace::arch::requests::checked;
use crate::trace::tracee::Tracee;
use libc::*;
use std::io;
use std::sync::OnceLock;

/// The address of the word with the lent time. It is set when the first program starts.
pub(super) static LENT_ADDRESS: OnceLock<u64> = OnceLock::new();

/// The length of every instruction.
pub(super) const INSTRUCTION: u64 = 4;

// The sets of registers.
const GENERAL: usize = 1;
const FLOATING_POINT: usize = 2;
const CALL_NUMBER: usize = 0x404;
const SCALABLE_VECTORS: usize = 0x405;

#[derive(Clone, Copy)]
pub struct Registers {
    pub(super) general: user_regs_struct,
    number: c_int,
    first_argument: u64,
    is_64_bit: bool,
    /// The word with the lent time, which is in the memory of the process.
    lent: u64,
}

impl Registers {
    /// The number of the call in which the thread has stopped, or -1.
    pub fn number(&self) -> c_long {
        self.number.into()
    }

    pub fn args(&self) -> [u64; 6] {
        let [_, second, third, fourth, fifth, sixth, ..] = self.general.regs;
        [self.first_argument, second, third, fourth, fifth, sixth]
    }

    /// The registers with which the kernel makes another call in place of the one that was entered.
    #[must_use]
    pub fn with_call(mut self, number: c_long, args: [u64; 6]) -> Registers {
        self.general.regs[..args.len()].copy_from_slice(&args);
        Registers { number: number as c_int, first_argument: args[0], ..self }
    }

    pub fn result(&self) -> i64 {
        self.general.regs[0] as i64
    }

    pub fn set_result(&mut self, result: i64) {
        self.general.regs[0] = result as u64;
    }

    /// Keeps the kernel from making the call, and from restarting it.
    pub fn skip_call(&mut self) {
        self.number = -1;
    }

    /// Skips the call, and takes the thread back to the instruction that makes it.
    pub fn enter_again(&mut self) {
        self.general.pc -= INSTRUCTION;
        self.general.regs[0] = self.first_argument;
        self.skip_call();
    }

    pub fn stack_pointer(&self) -> u64 {
        self.general.sp
    }

    pub fn set_stack_pointer(&mut self, address: u64) {
        self.general.sp = address;
    }

    pub fn is_64_bit_program(&self) -> bool {
        self.is_64_bit
    }

    /// Whether the call that was entered is one of 64 bits. A program cannot make both kinds.
    pub fn is_64_bit_call(&self) -> bool {
        self.is_64_bit
    }

    pub(in crate::trace) fn lent(&self) -> u64 {
        self.lent
    }

    pub(in crate::trace) fn set_lent(&mut self, word: u64) {
        self.lent = word;
    }
}

impl Tracee {
    pub fn registers(self) -> io::Result<Registers> {
        // SAFETY: both are plain numbers.
        let ((general, is_64_bit), (number, _)) =
            unsafe { (self.get_set::<user_regs_struct>(GENERAL)?, self.get_set(CALL_NUMBER)?) };
        // A program that has its stack elsewhere is refused when it starts.
        let lent = LENT_ADDRESS.get().and_then(|address| self.read(*address).ok());
        let [lent] = lent.unwrap_or_default().map(|word| word as u64);
        Ok(Registers { general, number, first_argument: general.regs[0], is_64_bit, lent })
    }

    pub fn set_registers(self, registers: &Registers) -> io::Result<()> {
        self.put_set(GENERAL, &registers.general)?;
        self.put_set(CALL_NUMBER, &registers.number)?;
        LENT_ADDRESS.get().map_or(Ok(()), |address| self.write(*address, &[registers.lent as i64]))
    }

    /// Its floating-point and vector registers.
    pub fn vector_registers(self) -> io::Result<Vec<u8>> {
        let scalable = self.register_set(SCALABLE_VECTORS).unwrap_or_default();
        Ok([self.register_set(FLOATING_POINT)?, scalable].concat())
    }

    /// Reads a set of registers, and says whether it has the size of a `T`.
    ///
    /// # Safety
    /// Any bytes must be a valid `T`.
    unsafe fn get_set<T>(self, set: usize) -> io::Result<(T, bool)> {
        // SAFETY: the caller vouches for the bytes, of which the kernel writes at most `iov_len`.
        unsafe {
            let mut value: T = std::mem::zeroed();
            let mut buffer = iovec { iov_base: (&raw mut value).cast(), iov_len: size_of::<T>() };
            checked(ptrace(PTRACE_GETREGSET, self.id(), set, &raw mut buffer))?;
            Ok((value, buffer.iov_len == size_of::<T>()))
        }
    }

    pub(super) fn put_set<T>(self, set: usize, value: &T) -> io::Result<()> {
        let start = std::ptr::from_ref(value).cast_mut().cast();
        let mut buffer = iovec { iov_base: start, iov_len: size_of::<T>() };
        // SAFETY: the kernel only reads the value, and writes the length to `buffer`.
        checked(unsafe { ptrace(PTRACE_SETREGSET, self.id(), set, &raw mut buffer) }).map(drop)
    }
}
