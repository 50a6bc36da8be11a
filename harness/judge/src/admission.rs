//! Lets only as many large runs proceed at once as fit into the memory of this computer.
//!
//! The size of a run is not known beforehand. So all runs start, and one that outgrows its thread's
//! share waits for a permit, which it keeps until it is judged. Waiting changes no result.

use std::cell::Cell;
use std::fs;
use std::sync::{Condvar, LazyLock, Mutex, PoisonError};

/// A run at the default limits needs this much with its reference run and the judge, bytes.
const LARGE_BYTES: u64 = 3_840 << 20;
/// With its reference run and the judge, a run needs about so many times its own memory.
const FACTOR: u64 = 3;
/// A run that needs less than this never waits, bytes.
const SHARE_MIN: u64 = 64 << 20;

/// The records of so many inputs leave about 150 MB with their thread.
const MANY_INPUTS: u64 = 500_000;

/// The memory that the process may use, bytes; `None` where the system does not say.
static MEMORY: LazyLock<Option<u64>> = LazyLock::new(memory);
static PERMITS_TAKEN: Mutex<u64> = Mutex::new(0);
static PERMIT_RETURNED: Condvar = Condvar::new();

#[derive(Clone, Copy, PartialEq, Eq)]
enum Turn {
    Outside,
    Small { jobs: usize },
    Large,
}

thread_local! {
    static TURN: Cell<Turn> = const { Cell::new(Turn::Outside) };
}

/// Returns the thread's permit, also after a panic.
struct EndOfTurn;

impl Drop for EndOfTurn {
    fn drop(&mut self) {
        if TURN.replace(Turn::Outside) == Turn::Large {
            *PERMITS_TAKEN.lock().unwrap_or_else(PoisonError::into_inner) -= 1;
            PERMIT_RETURNED.notify_one();
        }
    }
}

/// Does work whose runs are all dropped at its end, on one of `jobs` threads.
pub fn take_turn<T>(jobs: usize, work: impl FnOnce() -> T) -> T {
    if TURN.get() != Turn::Outside {
        return work();
    }
    TURN.set(Turn::Small { jobs });
    let _end = EndOfTurn;
    work()
}

/// Waits until this thread's run may have so many bytes.
pub fn reserve(run_bytes: u64) {
    let needed = run_bytes.saturating_mul(FACTOR);
    let Turn::Small { jobs } = TURN.get() else { return };
    if needed <= SHARE_MIN {
        return;
    }
    let Some((permits, share)) = MEMORY.map(|memory| divide(memory, jobs)) else { return };
    if needed > share {
        let taken = PERMITS_TAKEN.lock().unwrap_or_else(PoisonError::into_inner);
        let taken = PERMIT_RETURNED.wait_while(taken, |taken| *taken >= permits);
        *taken.unwrap_or_else(PoisonError::into_inner) += 1;
        TURN.set(Turn::Large);
    }
}

/// How many threads may make runs of up to so many inputs. The allocator keeps what a thread has
/// freed for that thread, so where memory is short, large runs must not even take turns on several.
pub fn threads(jobs: usize, inputs: u64) -> usize {
    threads_within(*MEMORY, jobs, inputs)
}

fn threads_within(memory: Option<u64>, jobs: usize, inputs: u64) -> usize {
    let is_short = memory.is_some_and(|memory| memory < LARGE_BYTES / 2 * 3);
    if is_short && inputs >= MANY_INPUTS { 1 } else { jobs }
}

/// The number of permits, and the bytes of each thread without one.
fn divide(memory: u64, jobs: usize) -> (u64, u64) {
    let permits = (memory / 4 * 3 / LARGE_BYTES).max(1);
    (permits, memory.saturating_sub(permits * LARGE_BYTES) / jobs.max(1) as u64)
}

/// The least of the computer's memory, the container's, and `ulimit -v`.
fn memory() -> Option<u64> {
    let sources = [
        ("/proc/meminfo", "MemTotal:", 1_024),
        ("/proc/self/limits", "Max address space", 1),
        ("/sys/fs/cgroup/memory.max", "", 1),
        ("/sys/fs/cgroup/memory/memory.limit_in_bytes", "", 1),
    ];
    let limits = sources.into_iter().filter_map(|(file, label, unit)| {
        Some(number_after(&fs::read_to_string(file).ok()?, label)?.saturating_mul(unit))
    });
    limits.min()
}

fn number_after(text: &str, label: &str) -> Option<u64> {
    text.lines().find_map(|line| line.strip_prefix(label))?.split_whitespace().next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn permits_and_shares_fit_into_the_memory() {
        assert_eq!(divide(4 << 30, 2), (1, 128 << 20));
        assert_eq!(divide(1 << 30, 2), (1, 0));
        assert_eq!(divide(64 << 30, 32), (12, 608 << 20));
    }

    #[test]
    fn many_inputs_get_one_thread_where_memory_is_short() {
        assert_eq!(threads_within(Some(4 << 30), 8, 5_000_000), 1);
        assert_eq!(threads_within(Some(4 << 30), 8, 100_000), 8);
        assert_eq!(threads_within(Some(8 << 30), 8, 5_000_000), 8);
    }

    #[test]
    fn limits_are_read_as_linux_writes_them() {
        let limits = "Max open files  1024  4096  files\nMax address space  4096  unlimited  bytes";
        assert_eq!(number_after(limits, "Max address space"), Some(4096));
        assert_eq!(number_after("Max address space  unlimited  9", "Max address space"), None);
        assert_eq!(number_after("max\n", ""), None);
        assert_eq!(number_after("1048576\n", ""), Some(1 << 20));
    }
}
