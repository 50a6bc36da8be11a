//! Work on several threads at once.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

/// Does the work on so many threads, this one among them, and returns when all have done it. Where
/// the system has no more threads to give, fewer do it: it must be shared out by itself.
pub fn at_once(jobs: usize, work: &(dyn Fn() + Sync)) {
    thread::scope(|scope| {
        for _ in 1..jobs {
            if thread::Builder::new().spawn_scoped(scope, work).is_err() {
                break;
            }
        }
        work();
    });
}

/// Computes the results `0..count` on so many threads, and returns them in order, up to and
/// including the first that `is_last`. They do not depend on the number of threads.
pub fn in_order<T: Send>(
    count: usize,
    jobs: usize,
    compute: impl Fn(usize) -> T + Sync,
    is_last: impl Fn(&T) -> bool + Sync,
) -> Vec<T> {
    let next = AtomicUsize::new(0);
    let end = AtomicUsize::new(count);
    let results = Mutex::new(BTreeMap::new());
    at_once(jobs, &|| {
        loop {
            let index = next.fetch_add(1, Ordering::SeqCst);
            if index >= end.load(Ordering::SeqCst) {
                return;
            }
            let result = compute(index);
            if is_last(&result) {
                end.fetch_min(index + 1, Ordering::SeqCst);
            }
            results.lock().expect("no thread panicked").insert(index, result);
        }
    });
    results.into_inner().expect("no thread panicked").into_values().take(end.into_inner()).collect()
}

/// The size of the `nth` of `parts` parts, which differ by one at most.
pub fn part(whole: usize, nth: usize, parts: usize) -> usize {
    let until = |nth: usize| (whole as u128 * nth as u128 / parts as u128) as usize;
    until(nth + 1) - until(nth)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_end_at_the_first_last_one_on_any_number_of_threads() {
        for jobs in [1, 2, 8] {
            let results = in_order(1000, jobs, |index| index, |index| index % 100 >= 37);
            assert_eq!(results, Vec::from_iter(0..=37));
        }
    }

    #[test]
    fn so_many_threads_do_it_and_one_at_least() {
        let times = |jobs| {
            let done = AtomicUsize::new(0);
            at_once(jobs, &|| {
                done.fetch_add(1, Ordering::Relaxed);
            });
            done.into_inner()
        };
        assert_eq!([0, 1, 3].map(times), [1, 1, 3]);
    }
}
