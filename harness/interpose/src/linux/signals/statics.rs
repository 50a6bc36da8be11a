//! Gives each simulated process its own copy of a few statics of libraries.
//!
//! A static keeps its address, and its bytes are swapped when another process gets to run. That is
//! sound because a reference to it is only used by the process that took it, and only one process
//! runs at a time.

use super::super::gate::unsimulated;
use super::symbols::{self, Variable};
use crate::signals::Statics;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The running process. Before the first one, the harness itself.
static CURRENT: AtomicU64 = AtomicU64::new(u64::MAX);

/// Whether anything is isolated. It is asked in every turn.
static IS_ACTIVE: AtomicBool = AtomicBool::new(false);

struct Isolated {
    address: usize,
    /// The value that a new process starts with.
    initial: Vec<u8>,
    /// The values of the processes that have run.
    saved: BTreeMap<u64, Vec<u8>>,
}

struct State {
    groups: Vec<Statics>,
    statics: Vec<Isolated>,
}

fn state() -> MutexGuard<'static, State> {
    static STATE: Mutex<State> = Mutex::new(State { groups: Vec::new(), statics: Vec::new() });
    STATE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Mangled paths of the statics that a new process gets as they are in the program's file. None of
/// them has a pointer there, which the loader would have to relocate.
fn reset(group: Statics) -> &'static [&'static str] {
    match group {
        Statics::Signals => &["5tokio6signal", "20signal_hook_registry"],
        Statics::Tracing => &["12tracing_core10dispatcher11GLOBAL_INIT"],
        Statics::Log => &["3log5STATE"],
    }
}

/// Mangled paths of the statics that a new process gets as they are now. They own nothing, and are
/// not read until a flag of [`reset`] says that they are set.
fn copied(group: Statics) -> &'static [&'static str] {
    match group {
        Statics::Signals => &[],
        Statics::Tracing => &["12tracing_core10dispatcher15GLOBAL_DISPATCH"],
        Statics::Log => &["3log6LOGGER"],
    }
}

/// Whether a symbol, in Rust's legacy or v0 mangling, lies below one of these paths.
fn is_below(symbol: &str, paths: &[&str]) -> bool {
    paths.iter().any(|path| match symbol.strip_prefix("_ZN") {
        Some(rest) => rest.starts_with(path),
        None => symbol.starts_with("_R") && symbol.contains(&format!("_{path}")),
    })
}

/// From now on, each process has its own copy of these statics. The current values stay with the
/// current process. Does nothing if the program has no symbol table.
pub fn isolate(group: Statics) {
    if state().groups.contains(&group) {
        return;
    }
    let is_wanted = |name: &str| is_below(name, reset(group)) || is_below(name, copied(group));
    let Some(variables) = unsimulated(|| symbols::variables(is_wanted)) else { return };
    let mut state = state();
    for Variable { name, address, mut initial } in variables {
        if is_below(&name, copied(group)) {
            // SAFETY: the symbol table says that the static has this place and size.
            unsafe { initial.as_mut_ptr().copy_from(address as *const u8, initial.len()) };
        }
        state.statics.push(Isolated { address, initial, saved: BTreeMap::new() });
    }
    state.groups.push(group);
    IS_ACTIVE.store(true, Relaxed);
}

pub(super) fn is_isolated(group: Statics) -> bool {
    state().groups.contains(&group)
}

pub(super) fn current() -> u64 {
    CURRENT.load(Relaxed)
}

/// Makes a process the current one. Call it before any code of that process runs.
pub fn switch_to(process: u64) {
    let previous = current();
    CURRENT.store(process, Relaxed);
    if previous == process || !IS_ACTIVE.load(Relaxed) {
        return;
    }
    for Isolated { address, initial, saved } in &mut state().statics {
        let (place, size) = (*address as *mut u8, initial.len());
        // SAFETY: the static is writable and has this size. It gets a value that it had before or
        // starts with, and no thread uses it now: see the top of this file.
        unsafe {
            let outgoing = saved.entry(previous).or_insert_with(|| vec![0; size]);
            place.copy_to(outgoing.as_mut_ptr(), size);
            place.copy_from(saved.get(&process).unwrap_or(initial).as_ptr(), size);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_manglings_match_only_from_the_root_of_the_crate() {
        let paths = reset(Statics::Log);
        assert!(is_below("_ZN3log5STATE17h0123456789abcdefE", paths));
        assert!(is_below("_RNvCs7qp2U7fqm6G_3log5STATE", paths));
        assert!(!is_below("_ZN4mine3log5STATE17h0123456789abcdefE", paths));
        assert!(!is_below("_RNvNtCs7qp2U7fqm6G_4mine3log5STATE", paths));
    }
}
