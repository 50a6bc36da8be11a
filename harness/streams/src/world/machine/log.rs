//! The record that one machine keeps for the judge.

use super::footprint::Exceeded;
use super::frame::{Body, HandlerId};
use super::input_waits::InputWaits;
use super::passages::Passages;
use super::state_writes::StateWrites;
use super::steps::{EffectKind, EventKind, Step, is_output};
use crate::plan::{Awaited, Limits, LinkImpact};
use aftermath_judge::outputs::Delivery;
use aftermath_systems::protocol::{
    Cause, ChannelId, Effect, Event, Nanos, Positions, SaveKey, SemanticId,
};
use std::collections::BTreeMap;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct MachineLog {
    /// Outputs in the order of arrival; sinks only.
    pub deliveries: Vec<Delivery>,
    /// In the order of time.
    pub marks: Vec<Mark>,
    /// The instants at which an activation or a restart was complete, in order, ns.
    pub activations: Vec<Nanos>,
    pub traffic: Counters,
    /// The part of the traffic on hops into protected operators.
    pub hop_traffic: Counters,
    pub saves: u64,
    /// Modelled bytes of those saves.
    pub saved_bytes: u64,
    /// State that was read for another parallelism.
    pub moved_bytes: u64,
    /// Whether a sink was sent a tuple that an idempotent one drops.
    pub sink_got_an_id_twice: bool,
    /// The most bytes of state that one restart has read.
    pub restored_bytes: u64,
    pub cpu_ns: Nanos,
    /// Processor time for serializing state, ns. It is part of `stalls`, and not of `cpu_ns`.
    pub serializing_ns: Nanos,
    /// When the strategy kept the processor from tuples, and until when, ns.
    pub stalls: Vec<(Nanos, Nanos)>,
    /// Retained tuples at each sampling instant.
    pub retained: Vec<u64>,
    /// The longest wait for a link or the storage device at each sampling instant, ns.
    pub waiting: Vec<Nanos>,
    /// The largest message or save.
    pub largest_bytes: u64,
    /// Trims sent: the instant, the channel, and the positions up to which it is trimmed.
    pub trims: Vec<(Nanos, ChannelId, Positions)>,
    /// Saves reported durable: the instant, and the input positions that they cover.
    pub durable: Vec<(Nanos, Positions)>,
    /// The same saves with their keys. Kept if transactions can time out.
    pub saved_keys: Vec<(Nanos, SaveKey)>,
    /// Faults that targeted this machine.
    pub hits: Vec<FaultHit>,
    pub frames_sent: u64,
    /// Items that the strategy rejected on arrival, because their sender had been replaced or they
    /// were sent before a requested resend.
    pub frames_fenced: u64,
    /// Transmissions that a fault took and the session repeated.
    pub retransmissions: u64,
    /// Effects of each fault on links upon the frames of this machine.
    pub touched: BTreeMap<usize, Touched>,
    /// The start of each fault on links that had waited for a machine, ns.
    pub begun: BTreeMap<usize, Nanos>,
    /// Intervals from the sending of an item until it would have left a link without jitter, if it
    /// did not leave at once. Kept if a fault of the schedule leaves processes alive.
    pub late: Vec<(Nanos, Nanos)>,
    /// Copies made by the network and dropped by the session.
    pub copies_dropped: u64,
    /// Frames that arrived while the process was down, or were lost with their sender.
    pub frames_lost: u64,
    pub misreads: Vec<Misread>,
    /// When a sink that does not flush lost writes with their writer, ns.
    pub unflushed: Vec<Nanos>,
    /// Transactions that outlived `sink.transaction_timeout`.
    pub timeouts: Vec<Timeout>,
    /// The longest time from the barrier before a transaction to its commit, ns. Kept if
    /// transactions can time out.
    pub longest_transaction_ns: Nanos,
    /// Inputs that waited for the processor when their source said hello: the instant, and the key.
    pub queued_at_hello: Vec<(Nanos, u32)>,
    pub flow: FlowLog,
    pub input_waits: InputWaits,
    pub state_writes: StateWrites,
    /// When the node panicked, ns, and the message.
    pub panic: Option<(Nanos, String)>,
    /// The limit at which the process was dropped.
    pub exceeded: Option<Exceeded>,
    /// Outputs that [`MachineLog::strip`] has dropped.
    pub outputs_stripped: usize,
    /// The messages that arrived, for stories.
    pub passages: Option<Passages>,
    /// Every handled event by its kind, for sweeps.
    pub steps: Option<Vec<Step>>,
    /// Whether events and effects are left out of the machine's hash, for sweeps.
    pub skips_hash: bool,
    /// The faults that a sweep has armed at this machine, each with the event that it waits for.
    pub armed: Vec<(usize, Awaited)>,
    /// Every handled event in full, for people.
    pub trace: Option<Vec<TraceEvent>>,
    /// The trace has the events from this instant on, ns.
    pub trace_from: Nanos,
    /// The trace is complete only before this instant, because it reached its limit, ns.
    pub trace_ended: Option<Nanos>,
    /// The events and effects in the trace.
    pub trace_lines: u64,
}

/// The effects of `network.credits`. Without it, only the saves are recorded.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct FlowLog {
    /// The longest time by which a source emitted an input late, ns.
    pub source_lag_ns: Nanos,
    /// When a source emitted its latest input, ns.
    pub emitted_at: Nanos,
    /// When the latest credit came back, ns.
    pub credited_at: Nanos,
    /// The most items that waited or were served at once.
    pub queue: u64,
    pub saves: Vec<SaveRequest>,
    /// The start and end of each wait for credits that is over, ns.
    waits: Vec<(Nanos, Nanos)>,
    waiting_since: Option<Nanos>,
}

impl FlowLog {
    pub fn begin_wait(&mut self, now: Nanos) {
        self.waiting_since.get_or_insert(now);
    }

    pub fn end_wait(&mut self, now: Nanos) {
        let wait = self.waiting_since.take().map(|since| (since, now));
        self.waits.extend(wait.filter(|(since, _)| *since < now));
    }

    /// The time until `now` in which an input waited for credits, ns.
    pub fn waited_ns(&self, now: Nanos) -> Nanos {
        let over: Nanos = self.waits.iter().map(|(start, end)| end - start).sum();
        over + self.waiting_since.map_or(0, |since| now.saturating_sub(since))
    }

    /// Whether an input waited for credits between two instants.
    pub fn waited_within(&self, from: Nanos, until: Nanos) -> bool {
        let next = self.waits.get(self.waits.partition_point(|(_, end)| *end <= from));
        next.map(|(start, _)| *start).or(self.waiting_since).is_some_and(|start| start < until)
    }
}

/// A save that a process asked for. Instants are in ns.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SaveRequest {
    pub at: Nanos,
    /// When the device is done with it, unless the process dies before.
    pub done: Nanos,
    pub bytes: u64,
}

/// A transaction that timed out.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Timeout {
    pub at: Nanos,
    pub writer: ChannelId,
    /// The checkpoint whose commit came afterwards, if one did.
    pub checkpoint: Option<u64>,
    /// The outputs of the transaction, if its commit came afterwards.
    pub lost: Vec<SemanticId>,
}

/// A protocol point that the strategy reached.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Mark {
    pub at: Nanos,
    pub name: &'static str,
}

/// Messages and modelled bytes by cause.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Counters {
    messages: [u64; Cause::ALL.len()],
    bytes: [u64; Cause::ALL.len()],
}

impl Counters {
    pub fn add(&mut self, cause: Cause, messages: u64, bytes: u64) {
        self.messages[cause as usize] += messages;
        self.bytes[cause as usize] += bytes;
    }

    pub fn messages(&self, cause: Cause) -> u64 {
        self.messages[cause as usize]
    }

    pub fn bytes(&self, cause: Cause) -> u64 {
        self.bytes[cause as usize]
    }

    /// Takes the counts of one cause from `other`.
    pub fn replace(&mut self, cause: Cause, other: &Counters) {
        self.messages[cause as usize] = other.messages(cause);
        self.bytes[cause as usize] = other.bytes(cause);
    }

    pub fn merge(&mut self, other: &Counters) {
        for cause in Cause::ALL {
            self.add(cause, other.messages(cause), other.bytes(cause));
        }
    }
}

/// The state in which a fault met its target, and its effects there.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct FaultHit {
    /// The fault's number in the schedule.
    pub fault: usize,
    pub at: Nanos,
    /// The planned or actual end, ns; `None`: until the run heals all faults.
    pub healed: Option<Nanos>,
    pub already_down: bool,
    /// Whether the machine led its instance or was taking over.
    pub was_primary: bool,
    /// Items that waited or were served.
    pub queued: u64,
    /// Whether a save was under way.
    pub unsaved: bool,
    /// When the last item would have left if links had no jitter, ns. Later than the hit if items
    /// waited for their link.
    pub items_leave_until: Nanos,
    /// Whether items had not left yet. They are lost if the machine is lost.
    pub unsent: bool,
    /// Services that took longer.
    pub stretched: u64,
    /// Frames that waited for the end of a pause, heartbeats apart.
    pub waited: u64,
    /// Whether a pause delayed the start of the process.
    pub delayed_start: bool,
    /// Whether a pause delayed other work of the process, such as a timer, a save or a service.
    pub delayed_work: bool,
    /// Effects of a fault on links.
    pub touched: Touched,
    /// Tuples that arrived while the process was down.
    pub items_lost: u64,
    /// Barriers and private messages that arrived while the process was down.
    pub messages_lost: u64,
    /// Effects of a fault of storage.
    pub saves: SavesHit,
}

/// Saves that a fault of storage has changed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct SavesHit {
    pub delayed: u64,
    /// Saves that failed; the process was told.
    pub refused: u64,
    /// Saves that were reported durable and lost.
    pub lost: u64,
    /// Versions on the own disk that a killed process was overwriting.
    pub torn: u64,
}

/// A process read a store, and a save that had been reported durable was missing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Misread {
    pub at: Nanos,
    /// The fault that lost the save.
    pub fault: usize,
}

/// Transmissions that a fault on links has lost or delayed, by content.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Touched {
    pub items: u64,
    pub messages: u64,
    pub heartbeats: u64,
    /// Transmissions that the fault spared or changed by chance.
    pub exposed: u64,
    /// Delayed frames that a later frame overtook on the wire.
    pub overtaken: u64,
}

impl Touched {
    pub fn changed(&self) -> u64 {
        self.items + self.messages + self.heartbeats
    }

    pub fn add(&mut self, body: &Body) {
        if body.is_heartbeat() {
            self.heartbeats += 1;
        } else if body.is_data() && !body.is_barrier() {
            self.items += 1;
        } else {
            self.messages += 1;
        }
    }

    pub fn merge(&mut self, other: Touched) {
        self.items += other.items;
        self.messages += other.messages;
        self.heartbeats += other.heartbeats;
        self.exposed += other.exposed;
        self.overtaken += other.overtaken;
    }
}

/// One handled event in full.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TraceEvent {
    pub at: Nanos,
    pub handler: HandlerId,
    /// The handler that caused the event.
    pub cause: HandlerId,
    pub event: String,
    pub effects: Vec<String>,
    /// The node's running hash after the event.
    pub hash: u64,
    /// How many effects were carried out before the process died or restarted itself.
    pub done: usize,
}

/// An event as sweeps and traces show it, noted before the strategy consumes the event.
pub struct EventDescription {
    kind: EventKind,
    /// In full, if the run is traced.
    text: Option<String>,
}

/// The handler of an event, and the node's state afterwards.
pub struct Handled {
    pub at: Nanos,
    pub handler: HandlerId,
    pub cause: HandlerId,
    pub led: bool,
    pub hash: u64,
}

/// Room for outputs is reserved in advance, for at most so many.
const OUTPUTS_MAX: usize = 1 << 17;

impl MachineLog {
    /// `traced`: the instant from which events are kept in full, ns.
    pub fn new(outputs: usize, traced: Option<Nanos>) -> MachineLog {
        let deliveries = Vec::with_capacity(outputs.min(OUTPUTS_MAX));
        let trace = traced.map(|_| Vec::new());
        let trace_from = traced.unwrap_or(0);
        MachineLog { deliveries, trace, trace_from, ..MachineLog::default() }
    }

    /// The marks from one instant to another, both included.
    pub fn marks_within(&self, from: Nanos, until: Nanos) -> &[Mark] {
        let later = &self.marks[self.marks.partition_point(|mark| mark.at < from)..];
        &later[..later.partition_point(|mark| mark.at <= until)]
    }

    pub fn activations_after(&self, instant: Nanos) -> &[Nanos] {
        &self.activations[self.activations.partition_point(|at| *at <= instant)..]
    }

    /// The memory of all entries but outputs and samples.
    pub(super) fn bytes(&self) -> usize {
        let streams = self.trims.last().map_or(0, |(.., safe)| safe.iter().count());
        let positions = self.trims.len() + self.durable.len();
        let others = self.marks.len()
            + self.stalls.len()
            + self.late.len()
            + self.queued_at_hello.len()
            + self.flow.saves.len()
            + self.flow.waits.len();
        positions * (48 + 24 * streams) + others * 32 + self.input_waits.bytes()
    }

    /// Lets a long list of outputs grow by a fifth, and not double.
    pub(super) fn reserve_outputs(&mut self) {
        let outputs = self.deliveries.len();
        let room = self.deliveries.capacity();
        if outputs > OUTPUTS_MAX && room - outputs < outputs / 32 {
            self.deliveries.reserve_exact(outputs / 5);
        }
    }

    pub fn passages_kept(&self) -> u64 {
        self.passages.as_ref().map_or(0, |kept| (kept.arrived.len() + kept.states.len()) as u64)
    }

    /// Drops the messages for diagrams if this machine alone has too many.
    pub(super) fn limit_passages(&mut self, limits: &Limits) {
        if self.passages_kept() > limits.passages {
            self.passages = None;
        }
    }

    pub fn keeps_events(&self) -> bool {
        self.trace.is_some() || self.steps.is_some()
    }

    pub fn describe(&self, now: Nanos, event: &Event) -> EventDescription {
        let is_traced =
            self.trace.is_some() && self.trace_from <= now && self.trace_ended.is_none();
        let text = is_traced.then(|| format!("{event:?}"));
        EventDescription { kind: EventKind::of(event), text }
    }

    /// `lines_max`: the limit of the trace.
    pub fn record(
        &mut self,
        event: EventDescription,
        handled: Handled,
        effects: &[Effect],
        lines_max: u64,
    ) {
        let Handled { at, handler, cause, led, hash } = handled;
        if let (Some(trace), Some(event)) = (&mut self.trace, event.text) {
            self.trace_lines += 1 + effects.len() as u64;
            if self.trace_lines > lines_max {
                self.trace_ended = Some(at);
            } else {
                let effects = effects.iter().map(|effect| format!("{effect:?}")).collect();
                trace.push(TraceEvent { at, handler, cause, event, effects, hash, done: 0 });
            }
        }
        if let Some(steps) = &mut self.steps {
            let has_outputs = effects.iter().any(is_output);
            let effects = effects.iter().map(EffectKind::of).collect();
            steps.push(Step { at, handler, led, event: event.kind, effects, has_outputs, done: 0 });
        }
    }

    /// Notes how many effects of the latest event were carried out.
    pub fn carried_out(&mut self, handler: HandlerId, done: usize) {
        let last = self.trace.as_mut().and_then(|trace| trace.last_mut());
        // The trace may have ended before this event.
        if let Some(event) = last.filter(|event| event.handler.number >= handler.number) {
            event.done = done;
        }
        if let Some(step) = self.steps.as_mut().and_then(|steps| steps.last_mut()) {
            step.done = done;
        }
    }

    /// The record of a fault that has hit this machine.
    pub fn hit(&mut self, fault: usize) -> &mut FaultHit {
        let hit = self.hits.iter_mut().find(|hit| hit.fault == fault);
        hit.expect("a fault is recorded when it begins")
    }

    /// Notes the effect of a fault on links upon a frame.
    pub fn note(&mut self, fault: usize, impact: LinkImpact, body: &Body) {
        let touched = self.touched.entry(fault).or_default();
        match impact {
            LinkImpact::Exposed => touched.exposed += 1,
            LinkImpact::Changed => touched.add(body),
        }
    }

    /// Notes that an item sent now leaves at `leaving`; see [`MachineLog::late`].
    pub fn note_late(&mut self, now: Nanos, leaving: Nanos) {
        match self.late.last_mut() {
            Some((_, until)) if now <= *until => *until = leaving.max(*until),
            _ if leaving > now => self.late.push((now, leaving)),
            _ => {}
        }
    }

    /// Drops all samples, and all outputs but the last. For forks of a run: they share a beginning
    /// that is known already.
    pub fn strip(&mut self) -> Stripped {
        let outputs = self.deliveries.len().saturating_sub(1);
        self.deliveries.drain(..outputs);
        self.outputs_stripped += outputs;
        let samples = self.retained.len();
        self.retained.clear();
        self.waiting.clear();
        Stripped { outputs, samples }
    }
}

/// The number of entries that a log has dropped.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Stripped {
    pub outputs: usize,
    pub samples: usize,
}
