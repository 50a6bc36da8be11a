//! Estimates the speed of the checkpoint store from the history of checkpoints.
//!
//! Flink reports how long a checkpoint took and how much it wrote. `restore` has the speed of reads.

use super::capture::Capture;
use super::responses::{Checkpoint, State};
use super::tables::size;
use crate::scenario::{line, quoted, time};

/// The time to write or to read fewer bytes says little about the bandwidth.
pub const LARGE_STATE: u64 = 10_000_000;
/// What a remote store is taken to have, in ms and in bytes per second.
const USUAL_LATENCY: u64 = 50;
pub const USUAL_BANDWIDTH: u64 = 100_000_000;
/// Checkpoints that write less of the state than this are incremental.
const INCREMENTAL_BELOW: f64 = 0.99;

pub struct Storage {
    /// The number of complete checkpoints in the history.
    pub checkpoints: usize,
    /// Their median duration, ms.
    pub duration: u64,
    /// The median share of the state that they wrote, if they are incremental.
    pub changed: Option<f64>,
    /// In ms.
    latency: u64,
    /// Bytes per second for each instance, if the writes are large enough to show it.
    pub bandwidth: Option<u64>,
}

impl Storage {
    /// `largest_state` is that of one instance, bytes. Under back-pressure, a checkpoint mostly waits
    /// for its barriers, so its duration says nothing about the store.
    pub fn measure(capture: &Capture, largest_state: u64, has_back_pressure: bool) -> Storage {
        let history = capture.checkpoints.history.iter();
        let mut complete: Vec<&Checkpoint> =
            history.filter(|each| each.status == State::Completed && !each.is_savepoint).collect();
        if complete.is_empty() {
            complete.extend(&capture.checkpoints.latest.completed);
        }
        let duration = median(complete.iter().map(|each| each.end_to_end_duration as f64)) as u64;
        let share = median(complete.iter().map(|each| written_share(each)));
        let written = (largest_state as f64 * share) as u64;
        let mut storage = Storage {
            checkpoints: complete.len(),
            duration,
            changed: (share < INCREMENTAL_BELOW).then_some(share),
            latency: USUAL_LATENCY,
            bandwidth: None,
        };
        if has_back_pressure {
            return storage;
        }
        if written >= LARGE_STATE {
            storage.latency = USUAL_LATENCY.min(duration / 2).max(1);
            let writing = duration.saturating_sub(storage.latency).max(1);
            storage.bandwidth = Some(written.saturating_mul(1_000) / writing);
        } else {
            // A simulated checkpoint waits for the store twice: for its parts, and then for its
            // pointer. Flink's duration lacks the second wait, which is a usual one.
            let waiting = duration.saturating_sub(written * 1_000 / USUAL_BANDWIDTH).max(1);
            storage.latency = (waiting + waiting.min(USUAL_LATENCY)) / 2;
        }
        storage
    }

    /// The lines of `[storage]` about writes.
    pub fn lines(&self) -> String {
        let speed = size(self.bandwidth.unwrap_or(USUAL_BANDWIDTH).max(1));
        let origin =
            if self.bandwidth.is_some() { "as in the last checkpoints" } else { "a guess" };
        line("latency", &time(self.latency), "of the folder with the checkpoints")
            + &line("bandwidth_bytes_per_s", &quoted(&speed), origin)
    }
}

fn written_share(checkpoint: &Checkpoint) -> f64 {
    match checkpoint.size.state_size {
        0 => 1.0,
        whole => (checkpoint.size.written() as f64 / whole as f64).min(1.0),
    }
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values.get(values.len() / 2).copied().unwrap_or(0.0)
}
