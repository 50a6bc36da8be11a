//! All that differs between processors for a tracer.
//!
//! | module | contents |
//! |---|---|
//! | `calls` | the numbers of system calls |
//! | `layouts` | the places of fields in the kernel's structures, and the size of a page |
//! | `x86_64` | registers, instructions, and how a thread is lent the time |
//!
//! [`super::step`] passes the items of the last one on. Clock faults and failed syncs
//! in real time exist only on x86_64: see [`super::REWRITES`].

pub mod calls;
pub mod layouts;

#[cfg(all(target_arch = "x86_64", target_env = "gnu"))]
#[path = "x86_64/mod.rs"]
pub(super) mod own;

/// What an instruction may write. The answer may name too much, but never too little.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Written {
    Nothing,
    /// At most the `WRITTEN_BYTES` from this address on.
    At(u64),
    Anywhere,
}
