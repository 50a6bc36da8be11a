//! Chooses the memory of which each process gets a copy: all mutable data of the program and its
//! libraries, except what the simulation needs between turns and what the test shares.
//!
//! A copy starts with the values at this time, as after `fork`. The heap is not copied, so a global
//! that already points into it is an error, unless it is shared.

use super::elf::{self, Elf, Variable};
use super::names::is_below;
use crate::globals::{IsolationError, Sharing};
use crate::system::gate::real;
use crate::system::images::Image;
use std::ops::Range;

/// The name of all C and C++ code that is linked into the program.
const C: &str = "C";

/// The largest alignment of a static that is common: a pair of cache lines.
const PADDING_MAX: usize = 128;

/// Modules are named where a file of tests could have the name of the crate.
fn belongs_to_simulation(path: &str) -> bool {
    let mut segments = path.split("::");
    match (segments.next().unwrap_or_default(), segments.next().unwrap_or_default()) {
        // Each process can set a panic hook, and can exit once.
        ("std", _) => !(path.ends_with("::HOOK") || path.ends_with("::EXITING_THREAD_ID")),
        ("tokio", "loom" | "process" | "runtime" | "signal" | "task" | "time" | "util")
        | ("log", "LOGGER" | "MAX_LOG_LEVEL_FILTER" | "STATE")
        | ("aftermath_interpose" | "aftermath_service" | "signal_hook_registry", _)
        | ("tracing_core" | "tracing_log" | "tracing_subscriber", _)
        // These only register threads, for values that hosts may share, such as a subscriber.
        | ("arc_swap", "debt")
        | ("sharded_slab", "tid")
        | ("thread_local", "thread_id") => true,
        _ => false,
    }
}

/// Whether a global holds no data of a service, so that it is shared if the test has used it.
fn is_harmless(path: &str) -> bool {
    ["std", "ahash::random_state", "rustls::crypto"].iter().any(|parent| is_below(path, parent))
}

/// Whether the test means this path: from its root, or by its last segments.
fn is_named(path: &str, name: &str) -> bool {
    is_below(path, name) || path.strip_suffix(name).is_some_and(|rest| rest.ends_with("::"))
}

fn name_of(variable: &Variable) -> &str {
    variable.path.as_deref().unwrap_or(C)
}

/// The private memory, in the order of its addresses.
pub(super) fn find(
    images: &[Image],
    sharing: &Sharing,
) -> Result<Vec<Range<usize>>, IsolationError> {
    let program = elf::program().ok_or(IsolationError::Stripped("the test program".into()))?;
    let libraries = Vec::from_iter(images.iter().skip(1).filter(|image| !image.is_system()));
    check_names(&program.variables, sharing)?;
    let heap = Heap::outside(images);
    let is_shared = |path: &str| sharing.names.iter().any(|name| is_named(path, name));
    let mut private = Vec::new();
    let mut in_use = Vec::new();
    let mut take = |name: &str, memory: Range<usize>| {
        // A process with its own table of `parking_lot` starts without one.
        if is_below(name, "parking_lot_core") || !heap.is_used_by(&memory) {
            private.push(memory);
        } else if !is_harmless(name) {
            in_use.push(name.to_string());
        }
    };
    for section in &program.data {
        let mut at = section.start;
        let mut follows_private = false;
        for variable in program.variables.iter().filter(|it| section.contains(&it.memory.start)) {
            let name = name_of(variable);
            let memory = &variable.memory;
            let is_private = !(belongs_to_simulation(name)
                || is_shared(name)
                || sharing.parking_lot && is_below(name, "parking_lot_core")
                || sharing.addresses.iter().any(|address| memory.contains(address))
                || name == C && is_copy_from_libc(variable.symbol));
            // Data without a symbol. Padding is taken only where it joins two ranges.
            let gap = memory.start.saturating_sub(at);
            let is_padding = gap < PADDING_MAX.min(1 << memory.start.trailing_zeros());
            if gap > 0 && (!is_padding || is_private && follows_private) && !is_shared(C) {
                take(C, at..memory.start);
            }
            if is_private {
                take(name, memory.clone());
            }
            at = at.max(memory.end);
            follows_private = is_private;
        }
        if at < section.end && !is_shared(C) {
            take(C, at..section.end);
        }
    }
    for library in libraries.into_iter().filter(|library| !is_shared(library.name())) {
        let data = Elf::open(library).and_then(|file| file.data());
        for section in data.ok_or_else(|| IsolationError::Stripped(library.path.clone()))? {
            take(library.name(), section);
        }
    }
    in_use.sort();
    in_use.dedup();
    if in_use.is_empty() { Ok(merged(private)) } else { Err(IsolationError::InUse(in_use)) }
}

/// The linker may move variables of a system library into the program.
fn is_copy_from_libc(symbol: &str) -> bool {
    symbol.contains('@') || symbol.trim_start_matches('_') == "environ"
}

fn check_names(variables: &[Variable], sharing: &Sharing) -> Result<(), IsolationError> {
    let has_address = |at| variables.iter().any(|variable| variable.memory.contains(at));
    if !sharing.addresses.iter().all(has_address) {
        return Err(IsolationError::UnknownAddress);
    }
    // A library may be loaded later.
    let has_name = |name: &str| {
        name.starts_with("lib") && !name.contains("::")
            || variables.iter().any(|variable| is_named(name_of(variable), name))
    };
    match sharing.names.iter().find(|name| !has_name(name)) {
        Some(name) => Err(IsolationError::UnknownName(name.clone())),
        None => Ok(()),
    }
}

fn merged(mut ranges: Vec<Range<usize>>) -> Vec<Range<usize>> {
    ranges.sort_by_key(|range| range.start);
    let mut merged: Vec<Range<usize>> = Vec::new();
    for range in ranges {
        match merged.last_mut() {
            Some(last) if range.start <= last.end => last.end = last.end.max(range.end),
            _ => merged.push(range),
        }
    }
    merged
}

/// All mapped memory that belongs to no image.
struct Heap {
    images: Vec<Range<usize>>,
    page: usize,
    /// An allocator may take its memory from a static.
    allocation: Box<u8>,
}

impl Heap {
    fn outside(images: &[Image]) -> Heap {
        // SAFETY: it has no preconditions.
        let page = unsafe { libc::sysconf(libc::_SC_PAGESIZE) } as usize;
        Heap { images: images.iter().map(Image::extent).collect(), page, allocation: Box::new(0) }
    }

    fn is_used_by(&self, memory: &Range<usize>) -> bool {
        let mut at = memory.start.next_multiple_of(8);
        while at + 8 <= memory.end {
            // SAFETY: the word is aligned, and lies in a section that is loaded.
            let word = unsafe { *(at as *const usize) };
            if word >> 16 != 0 && word >> 48 == 0 && self.contains(word) {
                return true;
            }
            at += 8;
        }
        memory.contains(&(&raw const *self.allocation as usize))
    }

    fn contains(&self, address: usize) -> bool {
        let mut is_resident = 0_u8;
        let args = [address / self.page * self.page, 1, &raw mut is_resident as usize, 0, 0, 0];
        !self.images.iter().any(|image| image.start <= address && address <= image.end)
            // SAFETY: the kernel writes one byte for one page, or fails if it is not mapped.
            && unsafe { real(libc::SYS_mincore, args) } == 0
    }
}
