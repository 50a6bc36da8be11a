//! Where a thread stands in a loop: its general registers, starting with its instruction pointer.

use super::Registers;

/// The bits of `pstate` that a program can test. One of the others shows that it is stepped.
const CONDITION_FLAGS: u64 = 0xf << 28;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub struct Place {
    /// The address of its next instruction.
    pub address: u64,
    /// In the order in which instructions number them as the base of an address.
    pub general: [u64; 32],
    pub lent: u64,
    pub flags: u64,
}

impl Place {
    /// The number of the stack pointer among the general registers.
    pub const STACK_POINTER: usize = 31;

    pub fn of(registers: &Registers) -> Place {
        let libc::user_regs_struct { regs, sp, pc, pstate } = registers.general;
        let mut general = [sp; 32];
        general[..Place::STACK_POINTER].copy_from_slice(&regs);
        Place { address: pc, general, lent: registers.lent(), flags: pstate & CONDITION_FLAGS }
    }
}
