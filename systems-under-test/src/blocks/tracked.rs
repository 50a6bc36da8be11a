//! An operator with a [`Tracker`]. It is a wrapper, so that the notes go wherever a strategy copies,
//! saves or restores the operator.

use crate::context::Cx;
use crate::operator::{Extent, Operator, Outputs, State, is_pure};
use crate::operators::wrapper::describe_inner;
use crate::plan::Plan;
use crate::protocol::{InstanceId, Nanos, StreamId, Tuple};
use crate::provenance::{AdditionId, Aggregate, Content, Journal, Producer, Tracker};
use std::rc::Rc;

/// An empty journal for a run of this plan, which takes about `bytes_max` bytes of notes.
pub fn empty_journal(plan: &Plan, bytes_max: u64) -> Journal {
    let mut is_tracked = Vec::new();
    for operator in &plan.operators {
        let mut senders = operator.inputs.iter().map(|edge| plan.edge(*edge).from);
        let is_behind = senders.any(|sender| is_tracked[sender.index()]);
        let task = operator.operator();
        is_tracked.push(task.is_some_and(|task| is_behind || task.has_aggregates()));
    }
    let mut producers = Vec::new();
    for (instance, planned) in (0..).map(InstanceId).zip(&plan.instances) {
        let Some(task) = plan.operator(planned.operator).operator() else { continue };
        if !is_tracked[planned.operator.index()] {
            continue;
        }
        for (input, output) in planned.streams.iter().chain(&planned.later_streams) {
            let index = usize::from(output.0);
            producers.resize(producers.len().max(index + 1), None);
            let input_stream = (!task.fans_out()).then_some(*input);
            producers[index] = Some(Producer { instance, input_stream });
        }
    }
    Journal::new(is_tracked, producers, plan.workload.inputs.len(), bytes_max)
}

/// Behaves as the operator inside, and writes its outputs into the journal.
pub(crate) struct Tracked {
    inner: Box<dyn Operator>,
    /// `None` while it is lent to the outputs of an event.
    tracker: Option<Box<Tracker>>,
    instance: InstanceId,
    is_pure: bool,
    /// The operator before its first event.
    empty: Rc<dyn Operator>,
    /// How much of the state is in a delta. `None` before the first one, because an operator need
    /// not support deltas if its strategy takes none.
    extent_of_deltas: Option<Extent>,
    /// The instant of the latest event, ns.
    now: Nanos,
}

impl Tracked {
    /// Wraps an empty, connected operator if the run keeps a journal that concerns it.
    pub(crate) fn if_needed(cx: &Cx, inner: Box<dyn Operator>) -> Box<dyn Operator> {
        let Some(journal) = cx.plan.journal.borrow().clone() else { return inner };
        let instance = cx.instance();
        if !journal.borrow().is_tracked[cx.plan.instance(instance).operator.index()] {
            return inner;
        }
        Box::new(Tracked {
            tracker: Some(Box::new(Tracker::new(journal))),
            instance,
            is_pure: is_pure(&*inner),
            empty: inner.fork().into(),
            extent_of_deltas: None,
            now: cx.now,
            inner,
        })
    }

    fn tracker(&mut self) -> &mut Tracker {
        self.tracker.as_mut().expect("no event is being handled")
    }

    /// A plain serde value is always written whole, which shows in the delta of an empty operator.
    fn extent_of_deltas(&mut self) -> Extent {
        *self.extent_of_deltas.get_or_insert_with(|| {
            let is_plain = self.empty.fork().snapshot().bytes == self.empty.fork().delta().bytes;
            if is_plain { Extent::Whole } else { Extent::Changes }
        })
    }

    /// Lets the operator handle an event, and notes its outputs.
    fn handle(
        &mut self,
        now: Nanos,
        input: Option<&Tuple>,
        out: &mut Outputs,
        event: impl FnOnce(&mut dyn Operator, &mut Outputs),
    ) {
        self.now = now;
        let earlier = out.list.len();
        out.tracker = self.tracker.take();
        event(&mut *self.inner, out);
        self.tracker = out.tracker.take();
        let tracker = self.tracker.as_mut().expect("the operator keeps its list of outputs");
        let mut journal = tracker.journal.borrow_mut();
        for (index, output) in out.list.iter().enumerate().skip(earlier) {
            if output.payload.is_watermark() || journal.is_full() {
                continue;
            }
            let content = match (tracker.contents.get(index).copied().flatten(), input) {
                (Some(content), _) => content,
                (None, Some(input)) if self.is_pure => journal.content_of(&[input]),
                (None, _) => Content::Unknown,
            };
            let cause = output.origin.map(|release| release.id).or(input.map(|input| input.id));
            let input_stream = if self.inner.fans_out() { None } else { cause.map(|id| id.stream) };
            let producer = Producer { instance: self.instance, input_stream };
            journal.emit(producer, output.semantic, &output.payload, content, now);
        }
        tracker.contents.clear();
    }
}

impl Clone for Tracked {
    fn clone(&self) -> Tracked {
        Tracked {
            inner: self.inner.fork(),
            tracker: self.tracker.clone(),
            empty: Rc::clone(&self.empty),
            ..*self
        }
    }
}

impl Operator for Tracked {
    describe_inner!();

    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs) {
        if !self.inner.has_aggregates() {
            let instance = self.instance;
            self.tracker().journal.borrow_mut().note_reading(instance, input);
        }
        self.handle(now, Some(input), out, |inner, out| inner.apply(now, input, out));
    }

    fn watermark(&mut self, now: Nanos, watermark: &Tuple, out: &mut Outputs) {
        self.handle(now, Some(watermark), out, |inner, out| inner.watermark(now, watermark, out));
    }

    fn streams_ended(&mut self, now: Nanos, ended: &[StreamId], out: &mut Outputs) {
        self.handle(now, None, out, |inner, out| inner.streams_ended(now, ended, out));
    }

    fn wake(&mut self, now: Nanos, out: &mut Outputs) {
        self.handle(now, None, out, |inner, out| inner.wake(now, out));
    }

    fn end(&mut self, out: &mut Outputs) {
        self.handle(self.now, None, out, |inner, out| inner.end(out));
    }

    fn snapshot(&mut self) -> State {
        let state = self.inner.snapshot();
        State { bytes: self.tracker().attach(state.bytes, true), ..state }
    }

    fn delta(&mut self) -> State {
        let delta = self.inner.delta();
        let is_whole = self.extent_of_deltas() == Extent::Whole;
        State { bytes: self.tracker().attach(delta.bytes, is_whole), ..delta }
    }

    fn restore(&mut self, state: &State) {
        let state = State { bytes: self.tracker().detach(&state.bytes), ..*state };
        self.inner.restore(&state);
    }

    fn apply_delta(&mut self, delta: &State) {
        let delta = State { bytes: self.tracker().detach(&delta.bytes), ..*delta };
        self.inner.apply_delta(&delta);
    }

    fn add_keys(&mut self, state: &State, keep: &dyn Fn(u32) -> bool) {
        let state = State { bytes: self.tracker().detach_keys(&state.bytes, keep), ..*state };
        self.inner.add_keys(&state, keep);
    }

    fn tracked_aggregates(&self) -> Option<Vec<(Aggregate, AdditionId)>> {
        self.tracker.as_ref().map(|tracker| tracker.aggregates())
    }

    fn resize_padding(&mut self, numerator: u64, denominator: u64) {
        self.inner.resize_padding(numerator, denominator);
    }
}
