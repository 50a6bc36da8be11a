//! Locks and waiting, for processes that exit when one of their threads panics.

use std::sync::{Condvar, Mutex, MutexGuard};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// A mutex that is never seen poisoned.
#[derive(Default)]
pub struct Lock<T>(Mutex<T>);

impl<T> Lock<T> {
    pub fn new(value: T) -> Lock<T> {
        Lock(Mutex::new(value))
    }

    pub fn lock(&self) -> MutexGuard<'_, T> {
        self.0.lock().expect("a panic ends the process")
    }
}

/// Lets any thread tell one waiting thread that something has happened.
pub struct Bell {
    has_rung: Mutex<bool>,
    changed: Condvar,
}

impl Bell {
    pub const fn new() -> Bell {
        Bell { has_rung: Mutex::new(false), changed: Condvar::new() }
    }

    pub fn ring(&self) {
        *self.has_rung.lock().expect("a panic ends the process") = true;
        self.changed.notify_one();
    }

    /// Waits for at most this long. Returns whether the bell has rung since the last wait.
    pub fn wait(&self, timeout: Duration) -> bool {
        let has_rung = self.has_rung.lock().expect("a panic ends the process");
        let waited = self.changed.wait_timeout_while(has_rung, timeout, |has_rung| !*has_rung);
        std::mem::take(&mut waited.expect("a panic ends the process").0)
    }
}

/// Makes a panic in any thread end the process, so that no other thread waits for it.
pub fn exit_on_panic() {
    std::panic::set_hook(Box::new(|panic| {
        eprintln!("{}", panic.to_string().replace('\n', " "));
        std::process::exit(101);
    }));
}

pub fn sleep_until(time: Instant) {
    sleep(time.duration_since(Instant::now()));
}

/// The time from `elapsed` until the next multiple of a period, such as 30 ms for 120 ms and 50 ms.
pub fn rest_of_period(elapsed: Duration, period: Duration) -> Duration {
    let into_period_ns = elapsed.as_nanos().checked_rem(period.as_nanos()).unwrap_or(0);
    period - Duration::from_nanos(into_period_ns as u64)
}

/// Polls until there is a value or the deadline has passed.
pub fn poll_until<T>(deadline: Instant, mut poll: impl FnMut() -> Option<T>) -> Option<T> {
    loop {
        let value = poll();
        if value.is_some() || Instant::now() >= deadline {
            return value;
        }
        sleep(Duration::from_millis(5));
    }
}

/// Does something for all items at the same time, and returns the results in order. The calling
/// thread takes the last item, because a new thread is costly in virtual time.
pub fn in_parallel<T: Send, R: Send>(
    items: impl IntoIterator<Item = T>,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let mut items = Vec::from_iter(items);
    let last = items.pop();
    std::thread::scope(|scope| {
        let threads: Vec<_> = items.into_iter().map(|item| scope.spawn(|| work(item))).collect();
        let last = last.map(&work);
        threads.into_iter().map(|thread| thread.join().expect("no panic")).chain(last).collect()
    })
}
