//! Divides the mean recovery time of a row into the phases of its failover.
//!
//! Records measure the phases up to R3, which includes any wait for the next window or commit. The
//! recovery time of the tables does not, so replay and catching up share what is left of it after
//! the restart. The phases of a row then add up to the number in its table.

use crate::cells;
use aftermath_record::format::quantity::Quantity;
use aftermath_record::format::timeline::Phase;
use aftermath_record::summary::Row;
use aftermath_record::summary::measure::Certainty;

/// The phases in their order, with their names.
pub const PHASES: [(Quantity, &str); 6] = [
    (Quantity::Down, "machine down"),
    (Quantity::Detect, "detect"),
    (Quantity::Redirect, "redirect"),
    (Quantity::Restore, "restore"),
    (Quantity::Replay, "replay"),
    (Quantity::CatchUp, "catch up"),
];

/// The time after the phases in which a job without a backlog still loses outputs, because its
/// windows or joins have to fill again.
pub const REFILL: &str = "refill state";

/// The name among [`PHASES`] of a phase of one run, which stored timelines call otherwise.
pub fn name(phase: &Phase) -> &str {
    let [down, detect, redirect, restore, replay, catch_up] = PHASES.map(|(_, name)| name);
    match phase.name.as_str() {
        "down" => down,
        "detecting" => detect,
        "redirecting" => redirect,
        "restoring" => restore,
        "recomputing" => replay,
        // The same phase, under a strategy that requests no inputs again.
        "resuming" => "replay (no inputs)",
        "catching up" => catch_up,
        "refilling" => REFILL,
        other => other,
    }
}

/// The mean phases of the runs of one row.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Phases {
    /// The length of each of [`PHASES`], ns.
    pub lengths: [f64; PHASES.len()],
    /// The length of [`REFILL`], ns.
    pub refill: f64,
    /// Whether the last phase includes the replay. A transactional sink shows neither of them before
    /// its next commit, so its outputs do not tell them apart.
    pub is_joined: bool,
    /// Whether some run ended before it had caught up.
    pub is_unfinished: bool,
}

impl Phases {
    /// `None` if the row is no stream job, or no run had a failover.
    pub fn of(row: &Row) -> Option<Phases> {
        let failovers = row[Quantity::Down].n + row[Quantity::Detect].n;
        if failovers == 0 || row.is_of_service() || row.history.is_some() {
            return None;
        }
        // A failover that skips a phase spends no time in it, and must lower its mean.
        let mut lengths = PHASES.map(|(phase, _)| {
            let share = row[phase].n.min(failovers) as f64 / failovers as f64;
            row[phase].mean().unwrap_or(0.0) * share
        });
        // A job whose values stay wrong never recovers, but may have a backlog to catch up with.
        let recovery = cells::extent(row, Quantity::CaughtUp);
        let mut is_joined = false;
        let mut refill = 0.0;
        let is_unfinished = row[Quantity::CaughtUp].is_incomplete();
        if let Some(total) = recovery
            && total.certainty == Certainty::Exact
            && failovers == row.runs
        {
            let [restart @ .., replay, catch_up] = &mut lengths;
            let mut rest = (total.mean - restart.iter().sum::<f64>()).max(0.0);
            // The phases are of the last fault, and the recovery time may be that of an earlier one.
            // A job that has forgotten its state also loses results later on, which are no backlog.
            let has_forgotten =
                row[Quantity::Lost].total > 0 && (cells::stays_wrong(row) || !row.commits());
            if (row.recovered_again > 0 || has_forgotten) && row[Quantity::CatchUp].n == failovers {
                if row.recovered_again == 0 && !cells::stays_wrong(row) {
                    refill = (rest - *replay - *catch_up).max(0.0);
                }
                rest = rest.min(*replay + *catch_up);
            }
            is_joined = row.commits();
            *replay = if is_joined { 0.0 } else { replay.min(rest) };
            *catch_up = rest - *replay;
        }
        Some(Phases { lengths, refill, is_joined, is_unfinished })
    }

    /// The time from the fault until the job has caught up, ns.
    pub fn total(&self) -> f64 {
        self.lengths.iter().sum::<f64>() + self.refill
    }
}
