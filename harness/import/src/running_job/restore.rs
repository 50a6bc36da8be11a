//! Finds how fast an instance restores its state, which often decides the downtime.
//!
//! Flink reports for how long each task was `INITIALIZING`, which is when it restores, and from which
//! checkpoint. It reports the size of that checkpoint only while it is among the last ten.

use super::capture::{Capture, running};
use super::storage::{LARGE_STATE, Storage, USUAL_BANDWIDTH};
use super::tables::size;
use crate::flink::LOCAL_RECOVERY;
use crate::scenario::{line, quoted};

/// The time of a restore says little about a state that has grown by more than this factor since.
const GROWTH_MAX: f64 = 2.0;
/// A faster restore read a local disk or a smaller state, bytes per second.
const CREDIBLE_SPEED_MAX: u64 = 1_000_000_000;

pub struct Restore {
    /// Bytes per second for each instance.
    pub speed: u64,
    pub origin: Origin,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Origin {
    /// The last restart restored so many bytes for each instance in so many ms.
    Timed { bytes: u64, duration: u64 },
    /// The last restart took so many ms, and its state is taken to have had the size of today.
    TimedWithoutSize { duration: u64 },
    /// The speed at which checkpoints write the whole state.
    Writes,
    /// A usual speed. That at which checkpoints write a few changes says nothing about a restore.
    Usual,
}

impl Restore {
    pub fn measure(capture: &Capture, storage: &Storage) -> Restore {
        if let Some(restore) = of_last_restart(capture) {
            return restore;
        }
        match storage.bandwidth {
            Some(speed) if storage.changed.is_none() => {
                Restore { speed: speed.max(1), origin: Origin::Writes }
            }
            _ => Restore { speed: USUAL_BANDWIDTH, origin: Origin::Usual },
        }
    }

    /// Its line of `[storage]`.
    pub fn line(&self) -> String {
        let origin = match self.origin {
            Origin::Timed { .. } => "as in the last restart",
            Origin::TimedWithoutSize { .. } | Origin::Writes | Origin::Usual => "a guess",
        };
        line("restore_bytes_per_s", &quoted(&size(self.speed)), origin)
    }

    /// The time to restore a state of so many bytes, ms.
    pub fn time(&self, bytes: u64) -> u64 {
        bytes.saturating_mul(1_000) / self.speed
    }
}

/// The speed of the slowest instance of the vertex with the largest state, for which all wait.
fn of_last_restart(capture: &Capture) -> Option<Restore> {
    // That restart may have found its state on the local disk, which a lost TaskManager takes with it.
    let mut local = capture.settings.iter().filter(|it| LOCAL_RECOVERY.contains(&it.key.as_str()));
    if local.any(|setting| setting.value.eq_ignore_ascii_case("true")) {
        return None;
    }
    let latest = &capture.checkpoints.latest;
    // A savepoint can have another format, which takes much longer to load.
    let restored = latest.restored.as_ref().filter(|restored| !restored.is_savepoint)?;
    let vertices = capture.details.vertices.iter().zip(&capture.subtasks);
    let with_state = vertices.filter_map(|(vertex, subtasks)| {
        let size = capture.latest_details.tasks.get(&vertex.id)?;
        Some((size.state_size / subtasks.subtasks.len() as u64, subtasks))
    });
    let (state, subtasks) = with_state.max_by_key(|(state, _)| *state)?;
    // The other tasks were in a region that did not restart.
    let restarted =
        running(subtasks).filter(|task| task.start_time >= Some(restored.restore_timestamp));
    let longest = restarted.filter_map(|task| task.phases.as_ref()?.initializing).max()?;
    let duration = u64::try_from(longest).ok().filter(|duration| *duration > 0)?;

    let today = latest.completed.as_ref()?.size.state_size;
    let then = capture.checkpoints.history.iter().find(|checkpoint| checkpoint.id == restored.id);
    let (bytes, origin) = match then {
        Some(then) => {
            let share = then.size.state_size as f64 / today.max(1) as f64;
            if share * GROWTH_MAX < 1.0 {
                return None;
            }
            let bytes = (state as f64 * share) as u64;
            (bytes, Origin::Timed { bytes, duration })
        }
        None => (state, Origin::TimedWithoutSize { duration }),
    };
    let speed = (bytes.saturating_mul(1_000) / duration).max(1);
    (bytes >= LARGE_STATE && speed <= CREDIBLE_SPEED_MAX).then_some(Restore { speed, origin })
}
