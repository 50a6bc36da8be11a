//! Timer delay in the harness process. On a busy machine, times say more about its load than about
//! the system under test.

use std::convert::Infallible;
use std::sync::Mutex;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

const TIMER: Duration = Duration::from_millis(5);

#[derive(Default)]
pub struct Delays(Mutex<Vec<u64>>);

impl Delays {
    /// Sets one timer after the other, and notes how late each is.
    pub async fn measure(&self) -> Infallible {
        loop {
            let due = Instant::now() + TIMER;
            sleep_until(due).await;
            self.0.lock().expect("no holder panics").push(due.elapsed().as_nanos() as u64);
        }
    }

    /// The p99 timer delay, ns.
    pub fn longest(&self) -> u64 {
        let mut all = self.0.lock().expect("no holder panics").clone();
        all.sort_unstable();
        all.get(all.len() * 99 / 100).copied().unwrap_or(0)
    }
}
