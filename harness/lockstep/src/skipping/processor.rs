//! Saving and loading registers, which only x86_64 has so far.

use aftermath_interpose::trace::step::{Registers, Tracee};
use serde::{Deserialize, Serialize};
use std::io;

pub const IS_SUPPORTED: bool = cfg!(target_arch = "x86_64");

#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct SavedRegisters([u64; 27]);

#[cfg(target_arch = "x86_64")]
impl SavedRegisters {
    pub fn of(registers: Registers) -> SavedRegisters {
        SavedRegisters(registers.to_words())
    }

    pub fn get(self) -> Registers {
        Registers::from_words(self.0)
    }

    /// The address of the instruction that makes the call which was entered, and its bytes.
    pub fn call_instruction(self) -> (u64, &'static [u8]) {
        self.get().call_instruction()
    }

    pub fn load_vectors(thread: Tracee, bytes: &[u8]) -> io::Result<()> {
        thread.set_vector_registers(bytes)
    }
}

/// No thread is ever on a tape here.
#[cfg(not(target_arch = "x86_64"))]
impl SavedRegisters {
    pub fn of(_: Registers) -> SavedRegisters {
        unreachable!()
    }

    pub fn get(self) -> Registers {
        unreachable!()
    }

    pub fn call_instruction(self) -> (u64, &'static [u8]) {
        unreachable!()
    }

    pub fn load_vectors(_: Tracee, _: &[u8]) -> io::Result<()> {
        unreachable!()
    }
}
