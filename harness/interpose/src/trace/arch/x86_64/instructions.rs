//! The instructions that a tracer must answer, or must not single-step.

use super::Registers;
use crate::trace::tracee::Tracee;

/// The name of the instruction that reads the counter, for messages.
pub const COUNTER_READ: &str = "rdtsc";

/// Returns whether a thread has faulted at `rdtsc` or `rdtscp`. If so, it gets these `ticks`.
pub fn answer_counter_read(tracee: Tracee, registers: &mut Registers, ticks: u64) -> bool {
    let registers = &mut registers.0;
    let mut code = [0; 3];
    match tracee.read_bytes(registers.rip, &mut code).map(|()| code) {
        Ok([0x0f, 0x31, _]) => registers.rip += 2,
        Ok([0x0f, 0x01, 0xf9]) => {
            registers.rip += 3;
            registers.rcx = 0;
        }
        _ => return false,
    }
    registers.rax = ticks & 0xffff_ffff;
    registers.rdx = ticks >> 32;
    true
}

/// Whether the instruction at an address neither enters the kernel, where a loop could have effects
/// that the tracer does not see, nor handles the flags, which show that the thread is stepped.
pub fn can_step(tracee: Tracee, address: u64) -> bool {
    let mut code = [0; 2];
    if tracee.read_bytes(address, &mut code).is_err() {
        return false;
    }
    // These are `syscall`, `sysenter`, `int3`, `int`, `int1`, `pushf`, `popf` and `iret`.
    !matches!(
        code,
        [0x0f, 0x05 | 0x34]
            | [0xcc | 0xcd | 0xf1 | 0x9c | 0x9d, _]
            | [0x66 | 0x48, 0x9c | 0x9d | 0xcf]
    )
}
