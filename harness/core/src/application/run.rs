//! The plan of one run of an application, and what that run observed.

use super::cells::Row;
use super::cells::is_beside;
use super::rows::{View, counted};
use super::{Output, Store};
use crate::load_times::LoadTimes;
use crate::servers::{Holdings, Server};
use aftermath_units::Nanos;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// What a run of an application does, beside its faults.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct ApplicationPlan {
    pub times: LoadTimes,
    /// The messages of the load, in their order. Each waits for the outcome of the one before it.
    pub sends: Vec<PlannedSend>,
    /// The message that is sent when all faults have healed, to show that the application works again.
    /// If it ends a flow, the last of `sends` [wait with it](super::Application::probe_length).
    pub probe: Option<PlannedSend>,
    /// The messages that a reference run sends after the probe, as another run has sent them again.
    pub late: Vec<PlannedSend>,
    /// Whether this is a reference run. Its load lasts until the outputs are quiet, and whatever fails
    /// in it is a mistake in the scenario.
    pub is_reference: bool,
    /// Whether the sequences of SQL servers and stand-ins jump ahead before the load, as they do after
    /// a rollback or a repeated call.
    pub skips_sequences: bool,
    /// Whether a fault is on while the nodes start, in this run or in the one that it is a reference
    /// for. The tasks must then run, and no snapshot can take their place.
    pub has_fault_from_start: bool,
    /// Whether the programs of this reference run are killed and started again before the probe.
    pub restarts_programs: bool,
    /// Whether each login is made twice.
    pub logs_in_twice: bool,
    /// Whether it matters when the rows of this reference run arrive.
    pub is_timed: bool,
    /// Whether the run is made to find the outputs, and so has none.
    pub is_discovery: bool,
    /// It is empty if the scenario has outputs.
    pub discovered: Discovered,
    /// For each output with a [seed](super::Seed), the rows of that which the inputs change or point at.
    pub touched: BTreeMap<usize, Vec<Row>>,
    /// The rows that the run waits for, by output; `None` if they are not known.
    pub goals: Vec<Option<Goal>>,
    /// The messages that the reference runs reject. Any other that is refused is sent again later.
    pub rejected: Vec<usize>,
    /// The messages whose replies have errors of GraphQL in those runs. For any other, that is a refusal.
    pub with_errors: Vec<usize>,
    /// What the servers hold at the end of the reference runs.
    pub normal_holdings: Holdings,
    /// A run that has met its goals, and whose servers hold no work, ends when nothing has changed for
    /// this long. Any other run ends when nothing has changed for the drain time.
    pub quiet_ns: Nanos,
    /// Whether a run may end after the quiet time if a resent input could explain its other rows.
    pub may_end_early: bool,
    /// The last part of a scheduler's run, in which the rates of its jobs must be the usual ones again.
    pub window_ns: Nanos,
    /// The run lasts at least this long.
    pub min_length_ns: Nanos,
}

/// What the runs without outputs have found.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Discovered {
    pub outputs: Vec<Output>,
    /// The nodes of programs that have turned out to be databases or brokers.
    pub servers: BTreeMap<String, Server>,
    /// Why no run can hold, for each place that the inputs may change and that cannot be read.
    pub unreadable: Vec<String>,
    /// The places that the inputs change, and that the scenario has dropped or a library owns.
    pub unwatched: Vec<String>,
}

/// When a message is sent, and how often.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct PlannedSend {
    /// The index of the message.
    pub message: usize,
    pub due_ns: Nanos,
    /// It is 1, except in a reference run that stands for a run with missing or repeated inputs.
    pub copies: u32,
}

/// The rows that an output has in the reference run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Goal {
    pub view: View,
    /// They are [reduced](View::reduce).
    pub rows: Vec<Row>,
}

impl Goal {
    /// Whether an output has all of these rows. If there are none, it must have none either.
    pub fn is_met(&self, rows: &[Row]) -> bool {
        if self.rows.is_empty() {
            return rows.iter().all(is_beside);
        }
        let present = counted(self.view.reduce(rows));
        let wanted = counted(&self.rows);
        wanted.into_iter().all(|(row, count)| present.get(row).is_some_and(|own| *own >= count))
    }
}

/// What a run of an application observed. Its times are on the clock of the plan.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Observation {
    /// One for each message of the application.
    pub sent: Vec<Sent>,
    /// For each request, the replies that have acknowledged it or a copy, in their order. Those to a
    /// redelivery are left out, because that may come at any time.
    pub replies: BTreeMap<usize, Vec<Row>>,
    /// The requests for which only the end of the connection has ended one of those replies.
    #[serde(default)]
    pub unframed_replies: BTreeSet<usize>,
    /// One for each output.
    pub outputs: Vec<OutputLog>,
    /// When the probe was first sent; `None` if the plan has none.
    pub probe_ns: Option<Nanos>,
    /// The pairs of messages that the fault `overlap` has had handled at the same time.
    pub overlaps: Vec<Overlapped>,
    /// Whether a login was sent again, because the application had forgotten its session.
    pub has_repeated_login: bool,
    /// The calls that stand-ins have refused because of their idempotency keys.
    pub refused_keys: Vec<RefusedKey>,
    /// What the servers held at the end.
    pub holdings: Holdings,
    /// The stores before the load. Only the shifted reference run and a discovery list them.
    pub stores_before: Vec<Store>,
    /// The stores at the end of a reference run.
    pub stores: Vec<Store>,
    /// For each database that can tell, the names through which a query may change something. Only the
    /// first run of a sweep asks.
    pub names_with_effects: BTreeMap<String, Vec<String>>,
    /// The places that are missing among those, each with its error.
    pub unlisted: Vec<String>,
    /// For how long nothing had changed when the run ended; `None` if it ended at its limit, while
    /// outputs or holdings were still changing.
    pub quiet_for_ns: Option<Nanos>,
    /// Whether it has [ended early](ApplicationPlan::may_end_early). It then counts only if that
    /// explanation is right.
    pub has_ended_early: bool,
    /// When a run of a scheduler stopped looking for further ticks.
    pub watched_until_ns: Nanos,
    /// The ends of the logs of the application's own nodes, to explain a reference run without rows.
    pub log_endings: String,
}

/// Two messages that were handled at the same time, by their indices.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Overlapped {
    /// The number of the fault in the plan.
    pub fault: usize,
    /// The last message that had been sent when the fault started.
    pub held: usize,
    /// It equals `held` for a copy.
    pub rival: usize,
    /// The number of earlier requests of the rival's flow that had to be sent with it.
    pub lead: usize,
    /// Whether `held` had its answer by then, so that its work went on in the background.
    pub was_answered: bool,
    /// Whether the rival was refused so far ahead of its turn, and was sent again in its turn.
    pub is_put_off: bool,
}

/// A call that a stand-in has refused, because it knew its idempotency key.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct RefusedKey {
    /// The role of the stand-in.
    pub server: String,
    /// The method and the path.
    pub call: String,
    /// Whether the first call with that key had no reply yet. Otherwise the two calls differed.
    pub was_in_flight: bool,
}

/// What became of one message.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Sent {
    /// When it was acknowledged. Only then are its outputs owed.
    pub acknowledged_ns: Option<Nanos>,
    /// The attempts whose outcome is unknown. Each may have taken effect.
    pub unknown: u32,
    /// Whether the application refused its last attempt, as with an HTTP status of 400.
    pub is_rejected: bool,
    /// Whether that refusal may only be for now, as one with the status 409.
    pub is_conflict: bool,
    /// The attempts that it had refused before that one.
    pub earlier_rejections: u32,
    /// Whether it was sent again after the probe, because it had been refused.
    pub is_late: bool,
    /// Whether it was still told to try again after the application had had ample time to recover.
    pub stays_refused: bool,
    /// How often the fault `redelivery` sent it again.
    pub redelivered: u32,
    /// The last error of a message that was not acknowledged.
    pub error: Option<String>,
    /// For how long that message was tried after all faults had healed.
    pub tried_for_ns: Nanos,
}

impl Sent {
    /// Adds further attempts. The message is acknowledged if any of them is.
    pub fn add(&mut self, further: Sent) {
        let (decisive, other) = match self.acknowledged_ns {
            Some(_) => (self.clone(), further),
            None => (further, self.clone()),
        };
        *self = Sent {
            unknown: decisive.unknown + other.unknown + u32::from(other.acknowledged_ns.is_some()),
            earlier_rejections: decisive.earlier_rejections
                + other.earlier_rejections
                + u32::from(other.is_rejected),
            ..decisive
        };
    }

    /// The attempts that may have reached the application.
    pub fn attempts(&self) -> u32 {
        let is_answered = self.acknowledged_ns.is_some() || self.is_rejected;
        self.unknown + self.earlier_rejections + u32::from(is_answered)
    }
}

/// One output over a whole run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct OutputLog {
    /// The reads that showed new rows.
    pub changes: Vec<Change>,
    /// The rows of the last successful read, in their order.
    pub rows: Vec<Row>,
    /// The hidden rows of its [seed](super::Seed) whose ids are in the rows of some output. Only the
    /// plain reference run looks for them.
    pub pointed_at: Vec<Row>,
    /// Whether it lacked a key without a time to live, which a repeated `GET` has then written.
    pub has_rebuilt_lasting_key: bool,
    /// Why the final read failed, if it did.
    pub error: Option<String>,
    /// The omission of the last successful read.
    pub omission: Option<String>,
}

impl OutputLog {
    /// The rows that it had before the load.
    pub fn initial_rows(&self) -> &[Row] {
        self.changes.first().filter(|change| change.at_ns == 0).map_or(&[], |change| &change.rows)
    }
}

/// All that can be read of an output at one time.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Reading {
    pub rows: Vec<Row>,
    /// Why these are not all of its rows. The text follows the output's name.
    pub omission: Option<String>,
}

/// The rows that one read showed, and the read before it did not.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Change {
    /// It is 0 for the rows that the output had before the load.
    pub at_ns: Nanos,
    /// The time since the read before it, in which the rows may have come at any instant.
    pub gap_ns: Nanos,
    pub rows: Vec<Row>,
}
