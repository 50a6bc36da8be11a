//! The instructions that a tracer must answer, must not single-step, or must follow to memory.

use super::registers::INSTRUCTION;
use super::{Place, Registers};
use crate::trace::arch::Written;
use crate::trace::arch::aarch64_encodings::{self as encodings, Counter};
use crate::trace::tracee::Tracee;

pub const INSTRUCTION_BYTES: usize = INSTRUCTION as usize;

/// The name of the instruction that reads the counter, for messages.
pub const COUNTER_READ: &str = "mrs cntvct_el0";

const TICKS_PER_SECOND: u64 = 1_000_000_000;

/// On x86_64 the tracer gains speed if its own counter faults too. Here it would not.
pub struct CounterTrap;

impl CounterTrap {
    pub fn install() -> CounterTrap {
        CounterTrap
    }

    pub fn set(&self) {}
}

fn instruction_at(tracee: Tracee, address: u64) -> Option<u32> {
    let mut code = [0; INSTRUCTION_BYTES];
    tracee.read_bytes(address, &mut code).ok()?;
    Some(u32::from_le_bytes(code))
}

/// Returns whether a thread has faulted at a read of the counter, which then shows these `ticks`, or
/// of its frequency.
pub fn answer_counter_read(tracee: Tracee, registers: &mut Registers, ticks: u64) -> bool {
    let general = &mut registers.general;
    let read = instruction_at(tracee, general.pc).and_then(encodings::counter_read);
    let Some((counter, target)) = read else { return false };
    // The last number stands for a register that discards what it gets.
    if let Some(target) = general.regs.get_mut(target) {
        *target = match counter {
            Counter::Ticks => ticks,
            Counter::Frequency => TICKS_PER_SECOND,
        };
    }
    general.pc += INSTRUCTION;
    true
}

/// Whether the instruction at an address stays out of the kernel, and does the same if it is stepped.
pub fn can_step(tracee: Tracee, address: u64) -> bool {
    instruction_at(tracee, address).is_some_and(encodings::can_step)
}

/// What an instruction may write if it is executed at this place.
pub fn written_by(code: &[u8; INSTRUCTION_BYTES], place: &Place) -> Written {
    encodings::written_by(u32::from_le_bytes(*code), &place.general)
}
