//! The dumps of stacks that a run can be asked for. `virtual_time/inspection.rs` takes them, and
//! `source_lines/` finds the user's lines in them. They travel in files in the folder of the run.
//!
//! | module | contents |
//! |---|---|
//! | `runtime` | recognises a runtime, and says how to ask it |
//! | `hooks/` | the code that lets Python, Node and Ruby answer |
//! | `frames` | reads the answers |

#![cfg_attr(
    not(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu")),
    allow(dead_code, reason = "only the simulator takes dumps")
)]

pub mod frames;
pub mod runtime;

use aftermath_core::source_lines::WantedCall;
use runtime::Runtime;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

pub const REQUEST_FILE: &str = "stacks-request.json";
pub const ANSWER_FILE: &str = "stacks.json";

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Moment {
    /// The thread is still in the call.
    InCall,
    /// The message or the thread of the call has been held back for a while.
    Held,
    /// That call has just had its reply.
    Released,
    /// The program has had no input for a while.
    Idle,
}

#[derive(Serialize, Deserialize)]
pub struct StackRequest {
    /// By the number of the call. `Held` also brings `Released`, if the program survives a dump.
    pub wishes: BTreeMap<usize, (WantedCall, Moment)>,
    /// The nodes of all calls, which get the hooks.
    pub nodes: BTreeSet<String>,
    pub wants_idle: bool,
}

#[derive(Default, Serialize, Deserialize)]
pub struct StackAnswer {
    pub dumps: Vec<Dump>,
    /// The calls for which another run would be in vain.
    pub hopeless: BTreeSet<usize>,
    /// Whether the idle programs were asked.
    pub has_idle: bool,
}

/// What one process has said about its stacks.
#[derive(Serialize, Deserialize)]
pub struct Dump {
    /// The number of its call, unless it is idle.
    pub call: Option<usize>,
    pub moment: Moment,
    pub node: String,
    pub runtime: Runtime,
    /// The id of the calling thread, as the process knows it.
    pub thread: u32,
    pub is_main_thread: bool,
    pub text: String,
}
