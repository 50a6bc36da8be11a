//! Decides from the stack whether a thread takes a lock for the service.
//!
//! In an unoptimised build, all locks share a few functions of std, so only the callers tell. The
//! simulator and the allocator must never be interrupted, because the scheduler needs their locks.
//! For the same reason, nothing here allocates or locks once the table is built.

use crate::system::globals::Function;
use libc::{c_int, c_void};
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

/// What a function means for a lock that it takes, or that is taken while it is on the stack.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    /// It locks for its caller, as `Mutex::lock` does.
    Library,
    /// It is no Rust code. It has no breakpoints, and otherwise counts as a library.
    Foreign,
    /// It belongs to the service or to one of its dependencies, or such code may be inlined in it.
    Service,
    /// Its own locks say nothing about the service, but it may call the service's code.
    Runtime,
    /// It starts a task or a thread, whose code may be inlined in it. Its callers do not matter.
    Entry,
    /// No thread is preempted while it is on the stack.
    Protected,
}

/// In the order of their declaration.
const ROLES: [Role; 6] =
    [Role::Library, Role::Foreign, Role::Service, Role::Runtime, Role::Entry, Role::Protected];

/// The symbols through which Rust calls an allocator contain one of these.
const ALLOCATOR: [&str; 4] = ["__rust_alloc", "__rust_dealloc", "__rust_realloc", "GlobalAlloc"];

fn role_of(function: &Function) -> Role {
    let symbol = function.symbol();
    if ALLOCATOR.iter().any(|name| symbol.contains(name)) {
        return Role::Protected;
    }
    let mut identifiers = function.path();
    let path: [&str; 4] = std::array::from_fn(|_| identifiers.next().unwrap_or_default());
    match path {
        ["", ..] => Role::Foreign,
        ["aftermath_service", "program", ..]
        | ["aftermath_service", "system", "boxed", _]
        | ["aftermath_service", "system", "System", "program"]
        | ["std", "sys", "backtrace", "__rust_begin_short_backtrace"] => Role::Entry,
        // All hosts share a logger, so a crash must not leave its lock taken.
        [
            "aftermath_interpose"
            | "aftermath_service"
            | "log"
            | "tracing_core"
            | "tracing_log"
            | "tracing_subscriber",
            ..,
        ] => Role::Protected,
        ["std" | "core" | "alloc" | "lock_api" | "parking_lot", ..]
        | ["tokio", "sync" | "loom", ..] => Role::Library,
        ["tokio", "runtime", "task", "core" | "harness" | "raw"]
        | ["tokio", "runtime", "blocking", "task"]
            if symbol.contains("poll") =>
        {
            Role::Entry
        }
        ["tokio", "time", "timeout", _] => Role::Service,
        ["tokio", "runtime", "park", _] if symbol.contains("block_on") => Role::Service,
        ["tokio" | "mio" | "parking_lot_core", ..] => Role::Runtime,
        _ => Role::Service,
    }
}

/// The functions of the program, in the order of their addresses.
pub(super) struct Functions {
    all: Vec<Function>,
    /// By function: its index in [`ROLES`], or a larger number until that has been needed.
    roles: Vec<AtomicU8>,
}

impl Functions {
    pub fn new(functions: impl Iterator<Item = Function>) -> Functions {
        let mut all: Vec<Function> = functions.collect();
        all.sort_by_key(|function| function.memory.start);
        let roles = all.iter().map(|_| AtomicU8::new(u8::MAX)).collect();
        Functions { all, roles }
    }

    fn role_at(&self, address: usize) -> Role {
        let next = self.all.partition_point(|function| function.memory.start <= address);
        let index = next.checked_sub(1).filter(|index| address < self.all[*index].memory.end);
        let Some(index) = index else { return Role::Foreign };
        if let Some(role) = ROLES.get(usize::from(self.roles[index].load(Relaxed))) {
            return *role;
        }
        let role = role_of(&self.all[index]);
        self.roles[index].store(role as u8, Relaxed);
        role
    }

    /// Whether the instruction at this address is worth a breakpoint.
    pub fn may_lock_for_service(&self, address: usize) -> bool {
        matches!(self.role_at(address), Role::Library | Role::Service | Role::Entry)
    }

    /// Whether the current thread, which the breakpoint at this address has stopped, may be preempted.
    pub fn is_lock_of_service(&self, address: usize) -> bool {
        let mut walk = Walk { functions: self, breakpoint: address, stage: Stage::InHandler };
        // SAFETY: the callback gets this pointer back while the walk lives.
        unsafe { _Unwind_Backtrace(visit, (&raw mut walk).cast()) };
        walk.stage == Stage::Accepted
    }
}

/// A walk over the stack, from the innermost frame.
struct Walk<'a> {
    functions: &'a Functions,
    breakpoint: usize,
    stage: Stage,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    InHandler,
    /// It has not reached the code that wants the lock.
    InLibrary,
    InService,
    Accepted,
    Rejected,
}

impl Walk<'_> {
    fn pass(&mut self, address: usize) {
        if self.stage == Stage::InHandler {
            if address != self.breakpoint {
                return;
            }
            self.stage = Stage::InLibrary;
        }
        self.stage = match self.functions.role_at(address) {
            Role::Protected => Stage::Rejected,
            Role::Runtime if self.stage == Stage::InLibrary => Stage::Rejected,
            Role::Entry => Stage::Accepted,
            Role::Service => Stage::InService,
            Role::Library | Role::Foreign | Role::Runtime => self.stage,
        };
    }
}

/// The answers of the callback to the unwinder.
const GO_ON: c_int = 0;
const STOP: c_int = 4;

type Visit = unsafe extern "C" fn(*mut c_void, *mut c_void) -> c_int;

// These are in the unwinder that std links.
unsafe extern "C" {
    fn _Unwind_Backtrace(visit: Visit, argument: *mut c_void) -> c_int;
    fn _Unwind_GetIP(frame: *mut c_void) -> usize;
}

unsafe extern "C" fn visit(frame: *mut c_void, walk: *mut c_void) -> c_int {
    // SAFETY: the pointer is the one that `is_lock_of_service` has passed.
    let walk = unsafe { &mut *walk.cast::<Walk>() };
    // SAFETY: the unwinder passes a valid frame.
    let next_instruction = unsafe { _Unwind_GetIP(frame) };
    walk.pass(next_instruction.wrapping_sub(1));
    if matches!(walk.stage, Stage::Accepted | Stage::Rejected) { STOP } else { GO_ON }
}
