//! The interface for a run that asks its programs for their stacks. Asking changes the run, so such a
//! run is never judged. [`crate::inspecting`] carries the orders out.

use aftermath_service::network::Unsent;

/// A write to this descriptor or a higher one goes only to the inspector.
pub const FIRST_HOOK_FD: i32 = 1_000_000;

/// A thread of the program of a host.
#[derive(Clone, Copy)]
pub struct Caller {
    pub host: usize,
    pub process: i32,
    pub thread: i32,
}

pub trait Inspector {
    /// Takes the variables of a program that has just been loaded, each as `NAME=value`. Returns one to
    /// add or to replace.
    fn variable_for(&mut self, caller: Caller, variables: &[String]) -> Option<String>;

    /// Learns whose call the next points belong to.
    fn begin_call(&mut self, caller: Caller);

    /// Takes a write to the standard output, the standard error or the descriptor of a hook.
    fn take_output(&mut self, caller: Caller, fd: i32, bytes: &[u8]);

    /// It is asked after every call, and at [`Inspector::next_ns`].
    fn take_orders(&mut self, now_ns: i64) -> Vec<InspectorOrder>;

    fn next_ns(&self) -> Option<i64>;

    /// Whether the run is to end now.
    fn is_done(&self) -> bool;
}

pub enum InspectorOrder {
    Signal { thread: i32, signal: i32 },
    Stall { thread: i32, for_ns: i64 },
    Delay { message: Unsent, by_ns: i64 },
    Halt { host: usize, is_halted: bool },
}
