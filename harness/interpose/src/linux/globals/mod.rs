//! Swaps the globals of simulated processes.

mod copies;
mod elf;
#[cfg(target_arch = "x86_64")]
mod functions;
mod names;
mod private;

#[cfg(target_arch = "x86_64")]
pub(super) use {elf::program, functions::Function};

use super::images;
use crate::globals::{IsolationError, Owner, Sharing, Statics};
use copies::{Copies, Environments, Generators};
use elf::Variable;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};

static PROCESS: AtomicU64 = AtomicU64::new(Owner::TEST.process);
static IS_ISOLATED: AtomicBool = AtomicBool::new(false);

/// Whether anything has copies. It is asked in every turn.
static IS_ACTIVE: AtomicBool = AtomicBool::new(false);

/// The memory that [`isolate_all`] has chosen, in the order of its addresses.
static PRIVATE: OnceLock<Vec<Range<usize>>> = OnceLock::new();

/// The libraries that are isolated, or shared on purpose.
static LIBRARIES: OnceLock<Vec<String>> = OnceLock::new();

struct State {
    groups: Vec<(Statics, Copies)>,
    all: Option<(Copies, Environments, Generators)>,
}

fn state() -> MutexGuard<'static, State> {
    static STATE: Mutex<State> = Mutex::new(State { groups: Vec::new(), all: None });
    STATE.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The program's statics below these paths.
fn below(parents: &[&str]) -> impl Iterator<Item = &'static Variable> {
    let is_below = |path: &str| parents.iter().any(|parent| names::is_below(path, parent));
    let variables = elf::program().into_iter().flat_map(|program| &program.variables);
    variables.filter(move |variable| variable.path.as_deref().is_some_and(is_below))
}

/// Whether the program has a static below one of these paths.
pub(super) fn exist(parents: &[&str]) -> bool {
    below(parents).next().is_some()
}

/// Whether a static below these paths has lost its initial value, which must contain no pointer.
#[cfg(target_arch = "x86_64")]
pub(super) fn have_changed(parents: &[&str]) -> bool {
    below(parents).any(|Variable { memory, stored, .. }| {
        // SAFETY: the symbol table says that a static lies there.
        let bytes = unsafe { std::slice::from_raw_parts(memory.start as *const u8, memory.len()) };
        stored.map_or(bytes.iter().any(|byte| *byte != 0), |stored| stored != bytes)
    })
}

/// Gives the statics below these paths their initial values, which must contain no pointer.
///
/// # Safety
/// No code may be using them, or rely on their current values.
pub(super) unsafe fn reset(parents: &[&str]) {
    for Variable { memory, stored, .. } in below(parents) {
        // SAFETY: the symbol table says that a mutable static lies there, and nothing is using it.
        let bytes =
            unsafe { std::slice::from_raw_parts_mut(memory.start as *mut u8, memory.len()) };
        match stored {
            Some(stored) => bytes.copy_from_slice(stored),
            None => bytes.fill(0),
        }
    }
}

/// From now on, each process has its own copy of these statics. The current values stay with the
/// current process. Does nothing if the program has no symbol table.
pub fn isolate(group: Statics) {
    if is_isolated(group) || elf::program().is_none() {
        return;
    }
    // The first start as they are in the file, where they have no pointer to relocate. The others
    // own nothing, and are not read until one of the first says that they are set.
    let (reset, copied): (&[&str], &[&str]) = match group {
        Statics::Signals => (&["tokio::signal", "signal_hook_registry"], &[]),
        Statics::Tracing => (
            &["tracing_core::dispatcher::GLOBAL_INIT"],
            &["tracing_core::dispatcher::GLOBAL_DISPATCH"],
        ),
        Statics::Log => (&["log::STATE"], &["log::LOGGER"]),
    };
    let ranges = below(reset).chain(below(copied)).map(|variable| variable.memory.clone());
    // SAFETY: the symbol table says that these are mutable statics.
    let mut copies = unsafe { Copies::new(ranges.collect()) };
    below(reset).for_each(|variable| copies.reset(&variable.memory, variable.stored));
    state().groups.push((group, copies));
    IS_ACTIVE.store(true, Relaxed);
}

pub(super) fn is_isolated(group: Statics) -> bool {
    state().groups.iter().any(|(isolated, _)| *isolated == group)
}

/// From now on, each isolated [`Owner`] has its own statics, C globals and environment.
///
/// # Errors
/// If any of them would stay shared although `sharing` does not name it.
///
/// # Panics
/// If it has succeeded before.
pub fn isolate_all(sharing: &Sharing) -> Result<(), IsolationError> {
    let images = images::loaded();
    let ranges = private::find(&images, sharing)?;
    PRIVATE.set(ranges.clone()).expect("a run isolates its globals once");
    let loaded = images.iter().map(|image| image.name().to_string());
    LIBRARIES.get_or_init(|| loaded.chain(sharing.names.clone()).collect());
    // SAFETY: the ranges lie in sections of mutable data.
    let mut copies = unsafe { Copies::new(ranges) };
    below(&["parking_lot_core"]).for_each(|table| copies.reset(&table.memory, table.stored));
    state().all = Some((copies, Environments::of_test(), Generators::default()));
    IS_ACTIVE.store(true, Relaxed);
    Ok(())
}

/// A library that was loaded after [`isolate_all`], so that all processes share its globals.
pub fn late_library() -> Option<String> {
    let known = LIBRARIES.get()?;
    let libraries = images::loaded().into_iter().filter(|image| !image.is_system());
    libraries.map(|image| image.name().to_string()).find(|name| !known.contains(name))
}

/// Whose globals are in place.
pub fn current() -> Owner {
    Owner { process: PROCESS.load(Relaxed), is_isolated: IS_ISOLATED.load(Relaxed) }
}

impl Owner {
    fn index(self) -> usize {
        self.process.wrapping_add(1) as usize
    }

    fn index_of_all(self) -> usize {
        if self.is_isolated { self.index() } else { 0 }
    }
}

/// Puts the globals of `owner` in place. Call it before any of its code runs.
pub fn switch_to(owner: Owner) {
    let previous = current();
    PROCESS.store(owner.process, Relaxed);
    IS_ISOLATED.store(owner.is_isolated, Relaxed);
    if previous == owner || !IS_ACTIVE.load(Relaxed) {
        return;
    }
    let State { groups, all } = &mut *state();
    for (_, copies) in groups {
        copies.switch(previous.index(), owner.index());
    }
    let from = previous.index_of_all();
    let to = owner.index_of_all();
    if let Some((copies, environments, generators)) = all
        && from != to
    {
        copies.switch(from, to);
        generators.switch(from, to);
        // SAFETY: they are set once, in a static, and no other thread of the run executes.
        unsafe { environments.switch(from, to) };
    }
}

fn is_private(address: usize) -> bool {
    PRIVATE.get().is_some_and(|ranges| {
        let found = ranges.get(ranges.partition_point(|range| range.end <= address));
        found.is_some_and(|range| range.start <= address)
    })
}

/// What identifies the lock at this address: one in a static is another lock in each process.
pub(super) fn lock_key(address: usize) -> usize {
    if is_private(address) { address | current().index_of_all() << 48 } else { address }
}

/// Whether the current thread has waited in `parking_lot` for a lock in a static of its process.
/// A shared table would confuse it with the lock of another process at the same address.
pub fn parks_on_own_static() -> bool {
    let Some(program) = PRIVATE.get().and_then(|_| elf::program()) else { return false };
    let first = elf::ANCHOR.with(|anchor| anchor.as_ptr() as usize) - program.anchor;
    // Whatever the layout of the thread's entry, one of its words is the address of the lock.
    let entries = program.parkers.iter().filter(|entry| entry.len() >= 8);
    let mut words = entries.flat_map(|entry| (entry.start..entry.end - 7).step_by(8));
    // SAFETY: the symbol table says that this thread has a variable there.
    words.any(|offset| is_private(unsafe { ((first + offset) as *const usize).read_unaligned() }))
}
