//! All that differs between processors for a tracer.
//!
//! | module | contents |
//! |---|---|
//! | `calls` | the numbers of system calls |
//! | `layouts` | the places of fields in the kernel's structures, and the size of a page |
//! | `lent_word`, `requests` | what the next two share |
//! | `x86_64`, `aarch64` | registers, instructions, and how a thread is lent the time |
//!
//! The last two have the same items, which [`super::step`] passes on. Clock faults and failed syncs
//! in real time exist only on x86_64: see [`super::REWRITES`].

pub mod calls;
pub mod layouts;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
pub(super) mod lent_word;
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
pub(super) mod requests;

#[cfg(all(target_arch = "x86_64", target_env = "gnu"))]
#[path = "x86_64/mod.rs"]
pub(super) mod own;

#[cfg(all(target_arch = "aarch64", target_env = "gnu"))]
#[path = "aarch64/mod.rs"]
pub(super) mod own;

/// It only decodes, so its tests can run on any processor.
#[cfg(any(test, all(target_arch = "aarch64", target_env = "gnu")))]
#[path = "aarch64/encodings.rs"]
mod aarch64_encodings;

/// What an instruction may write. The answer may name too much, but never too little.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Written {
    Nothing,
    /// At most the `WRITTEN_BYTES` from this address on.
    At(u64),
    Anywhere,
}
