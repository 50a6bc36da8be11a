//! The memory of a machine, computed from counts. The world adds it up over all machines
//! (`world/census.rs`), and gives each a ceiling, because one tick can fill any computer.
//!
//! A machine measures itself while it handles events, never by the clock. So both worlds do it at
//! the same instants. The sizes are constants for the same reason, and include the room that
//! growing vectors leave unused.

use super::{Machine, WorldRequest};
use aftermath_systems::operator::TooManyOutputs;
use aftermath_systems::protocol::{Nanos, NodeId, OperatorId, Payload};

/// A machine measures itself after so many events and effects.
const MEASURE_EVERY: i64 = 256;
/// It asks for a census when it has changed by this fraction of the limit.
const CENSUS_FRACTION: u64 = 1_024;
/// An emptied list keeps room for about so many entries.
pub(super) const SPARE_MAX: usize = 1 << 16;

const OUTPUT_BYTES: usize = 80;
const MESSAGE_BYTES: i64 = 300;
const RETAINED_BYTES: u64 = 150;
const ENTRY_BYTES: usize = 100;
const SAMPLE_BYTES: u64 = 20;

/// A use of memory.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Part {
    Inputs,
    Outputs,
    /// Samples, protocol points, trims and saves, as the judge reads them.
    Logs,
    /// In flight, parked or queued.
    Messages,
    /// Tuples in the logs of strategies and in open transactions.
    Retained,
    /// Operator state, and its copies in stores and messages.
    State,
}

impl Part {
    pub const ALL: [Part; 6] =
        [Part::Inputs, Part::Outputs, Part::Logs, Part::Messages, Part::Retained, Part::State];
    /// The parts that stay for the judge.
    pub const RESULTS: [Part; 3] = [Part::Inputs, Part::Outputs, Part::Logs];
}

/// The limit at which a run was ended; see [`Limits`](crate::plan::Limits).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Exceeded {
    /// With the largest part.
    Memory(Part),
    Results(Part),
    Resent,
    TuplesOfEdge(OperatorId),
    Outputs(NodeId, TooManyOutputs),
}

/// Bytes by [`Part`]. A message counts for its sender and against its receiver, so only the sum
/// over all machines says how many are in flight.
#[derive(Clone, Copy, Default, Debug)]
pub struct Footprint([i64; Part::ALL.len()]);

impl Footprint {
    pub fn add(&mut self, part: Part, bytes: i64) {
        self.0[part as usize] += bytes;
    }

    pub fn merge(&mut self, other: &Footprint) {
        Part::ALL.into_iter().for_each(|part| self.add(part, other.0[part as usize]));
    }

    pub fn sum(&self, parts: &[Part]) -> i64 {
        parts.iter().map(|part| self.0[*part as usize]).sum()
    }

    pub fn largest(&self, parts: &[Part]) -> Part {
        parts.iter().copied().max_by_key(|part| self.0[*part as usize]).unwrap_or(Part::Inputs)
    }

    fn since(&self, earlier: &Footprint) -> Footprint {
        Footprint(std::array::from_fn(|part| self.0[part] - earlier.0[part]))
    }
}

/// The bytes of a payload outside its tuple.
pub fn record_bytes(payload: &Payload) -> usize {
    if let Payload::Record(fields) = payload { 32 + 16 * fields.len() } else { 0 }
}

#[derive(Clone, Default)]
pub(super) struct Gauge {
    /// Events and effects since the last measurement.
    work: i64,
    /// Frames that were handled or lost here, less those that a fault delivers again.
    pub frames_done: i64,
    /// Bytes of private messages: those sent less those received.
    pub message_bytes: i64,
    at_census: Footprint,
    /// How much the machine may grow until the next census, bytes.
    allowance: i64,
}

impl Gauge {
    /// Counts work. Returns whether the machine must measure itself.
    #[inline]
    pub fn is_due_after(&mut self, work: usize) -> bool {
        self.work += work as i64;
        self.work >= MEASURE_EVERY
    }

    /// A large save or message counts as much work.
    pub fn note_bytes(&mut self, bytes: usize) {
        self.work += bytes as i64 / MESSAGE_BYTES;
    }
}

impl Machine {
    pub fn footprint(&self, now: Nanos) -> Footprint {
        let log = &self.log;
        let node = self.process.node.as_ref();
        let record = log.deliveries.last().map_or(0, |output| record_bytes(&output.payload));
        let outputs = (log.deliveries.len() + log.outputs_stripped) * (OUTPUT_BYTES + record);
        let samples = now / self.plan.sample_every_ns * SAMPLE_BYTES;
        let waiting = self.service.items() as i64 + self.buffer.outputs.len() as i64;
        let messages = log.frames_sent as i64 - self.gauge.frames_done + waiting;
        let retained = node.map_or(0, |node| node.retained()) + self.outside.len();
        let task = node.and_then(|node| node.parts()).map(|(_, task)| task);
        let entries = task.map_or(0, |task| task.operator.entries_held());
        let mut footprint = Footprint::default();
        footprint.add(Part::Outputs, outputs as i64);
        footprint.add(Part::Logs, samples as i64 + log.bytes() as i64);
        footprint.add(Part::Messages, messages * MESSAGE_BYTES);
        footprint.add(Part::Retained, (retained * RETAINED_BYTES) as i64);
        footprint.add(Part::State, (entries * ENTRY_BYTES + self.storage.bytes()) as i64);
        footprint.add(Part::State, self.gauge.message_bytes);
        footprint
    }

    /// A census has found this footprint, and lets it grow by `allowance` bytes.
    pub fn allow(&mut self, footprint: Footprint, allowance: i64) {
        self.gauge.at_census = footprint;
        self.gauge.allowance = allowance;
    }

    /// Measures the machine before it carries out so many effects. Returns false if they do not
    /// fit. The process is then dropped, and the run ends with this tick.
    #[cold]
    pub(super) fn has_room(&mut self, now: Nanos, effects: usize) -> bool {
        self.gauge.work = 0;
        self.agenda.release_spare();
        self.log.reserve_outputs();
        let mut growth = self.footprint(now).since(&self.gauge.at_census);
        growth.add(Part::Messages, effects as i64 * MESSAGE_BYTES);
        let bytes = growth.sum(&Part::ALL);
        if bytes.unsigned_abs() >= self.plan.limits.memory_bytes / CENSUS_FRACTION {
            self.request_once(WorldRequest::Census);
        }
        if self.log.keeps_events() || self.log.passages.is_some() {
            self.log.limit_passages(&self.plan.limits);
            self.request_once(WorldRequest::CountObserved);
        }
        let fits = bytes <= self.gauge.allowance;
        if !fits {
            self.exceed(Exceeded::Memory(growth.largest(&Part::ALL)));
        }
        fits
    }

    pub(super) fn exceed(&mut self, limit: Exceeded) {
        self.log.exceeded.get_or_insert(limit);
        self.process.node = None;
    }

    fn request_once(&mut self, request: WorldRequest) {
        let kind = std::mem::discriminant(&request);
        if self.requests.iter().all(|earlier| std::mem::discriminant(earlier) != kind) {
            self.requests.push(request);
        }
    }
}
