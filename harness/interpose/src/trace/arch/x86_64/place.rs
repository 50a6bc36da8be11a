//! Where a thread stands in a loop: its general registers, starting with its instruction pointer.

use super::Registers;

/// The processor sets this flag when an instruction is interrupted. Programs cannot see it.
const RESUME_FLAG: u64 = 1 << 16;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Debug)]
pub struct Place {
    /// The address of its next instruction.
    pub address: u64,
    /// In the order in which instructions number them.
    pub general: [u64; 16],
    pub fs_base: u64,
    pub gs_base: u64,
    pub flags: u64,
}

impl Place {
    /// The number of the stack pointer among the general registers.
    pub const STACK_POINTER: usize = 4;

    #[rustfmt::skip]
    pub fn of(registers: &Registers) -> Place {
        let libc::user_regs_struct {
            rip, rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15,
            fs_base, gs_base, eflags, ..
        } = registers.0;
        let general =
            [rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15];
        Place { address: rip, general, fs_base, gs_base, flags: eflags & !RESUME_FLAG }
    }
}
