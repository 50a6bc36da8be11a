//! Global variables for each simulated process.
//!
//! All processes share one address space. A global keeps its address, and its bytes are swapped when
//! another process gets to run. That is sound as long as a reference to it is used only by the process
//! that took it, since one process runs at a time.

pub use crate::system::globals::{
    current, isolate, isolate_all, late_library, parks_on_own_static, switch_to,
};

/// Statics of libraries that assume one process per address space.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Statics {
    /// The signal registries of tokio and `signal-hook-registry`.
    Signals,
    /// The global subscriber of `tracing`.
    Tracing,
    /// The logger of `log`.
    Log,
}

/// Whose globals are in place.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Owner {
    /// Each process has its own [`Statics`].
    pub process: u64,
    /// Whether it has its own copy of all other globals too. If not, it uses those of the test.
    pub is_isolated: bool,
}

impl Owner {
    /// The test, before the first process and after the last.
    pub const TEST: Owner = Owner { process: u64::MAX, is_isolated: false };

    /// Runs `work` with these globals in place.
    pub fn with<T>(self, work: impl FnOnce() -> T) -> T {
        let previous = current();
        switch_to(self);
        let result = work();
        switch_to(previous);
        result
    }
}

/// The globals that all processes share on purpose.
#[derive(Clone, Default, Debug)]
pub struct Sharing {
    /// Addresses of statics.
    pub addresses: Vec<usize>,
    /// Crates, modules, statics, shared libraries, or `C` for all C code in the program.
    pub names: Vec<String>,
    /// Whether they share the table in which `parking_lot` looks up waiting threads by address.
    pub parking_lot: bool,
}

/// Why processes cannot have their own globals.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum IsolationError {
    /// This build does not interpose libc.
    Platform,
    /// This program or library has no symbols or sections, or cannot be read.
    Stripped(String),
    /// These globals already own heap memory, which two copies would both change and free.
    InUse(Vec<String>),
    /// A shared address is not that of a mutable static.
    UnknownAddress,
    /// A shared name matches no global.
    UnknownName(String),
}
