//! What a tracer must know of x86_64.

mod counter_trap;
mod instructions;
mod lending;
mod place;
mod registers;
mod writes;

pub use counter_trap::CounterTrap;
pub use instructions::{COUNTER_READ, answer_counter_read, can_step};
pub use lending::LENDING_PLACE;
pub(in crate::trace) use lending::{hidden_functions, start_program};
pub use place::Place;
pub use registers::Registers;
pub use writes::{INSTRUCTION_BYTES, WRITTEN_BYTES, written_by};
