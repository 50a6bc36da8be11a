//! Lets one run reuse the memory of the one before it.
//!
//! glibc returns the few megabytes that a run frees to the system, and the next run pays for them in
//! page faults. It keeps twice the size of the largest block that it has freed, up to blocks of 32
//! MiB: see `M_MMAP_THRESHOLD` in mallopt(3).

use std::hint::black_box;
use std::sync::Once;

const BLOCK_BYTES: usize = 8 << 20;

/// Frees a large block, whose pages are never touched.
pub fn keep_freed_memory() {
    static ONCE: Once = Once::new();
    ONCE.call_once(|| drop(black_box(Vec::<u8>::with_capacity(BLOCK_BYTES))));
}
