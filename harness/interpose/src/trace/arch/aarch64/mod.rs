//! What a tracer must know of aarch64.

mod instructions;
mod lending;
mod place;
mod registers;

pub use super::aarch64_encodings::WRITTEN_BYTES;
pub use instructions::{
    COUNTER_READ, CounterTrap, INSTRUCTION_BYTES, answer_counter_read, can_step, written_by,
};
pub use lending::LENDING_PLACE;
pub(in crate::trace) use lending::{hidden_functions, start_program};
pub use place::Place;
pub use registers::Registers;
