//! The notes of all replicas in one run. Nothing is ever removed, so a state refers to all inputs
//! of an aggregate by one number: that of the newest [`Addition`], which links to the one before.

use super::Aggregate;
use crate::protocol::{Encoded, Field, InstanceId, Nanos, Payload, SemanticId, StreamId, Tuple};
use aftermath_units::mix;

/// An index into [`Journal::additions`].
pub type AdditionId = u32;
/// An index into [`Journal::emissions`].
pub type EmissionId = u32;

/// One input was added to one aggregate.
#[derive(Debug)]
pub struct Addition {
    /// The addition before this one; `None` if the aggregate was empty.
    pub previous: Option<AdditionId>,
    /// The input as an output of the operator upstream, if that operator is tracked.
    pub source: Option<EmissionId>,
    /// The id of the input.
    pub input: SemanticId,
    /// The stream on which the input came.
    pub stream: StreamId,
    /// When the input was due at its source, ns.
    pub scheduled: Nanos,
    /// A hash of the input's value.
    pub fingerprint: u64,
    /// Whether the values of this input and of all earlier ones are explained by their own inputs.
    is_explained: bool,
    /// The value that this input and all earlier ones give the aggregate.
    pub value: Payload,
}

/// One output of a tracked operator.
#[derive(Debug)]
pub struct Emission {
    /// The instance that emitted the output.
    pub instance: InstanceId,
    /// What the output was made of.
    pub content: Content,
    /// Whether the output has the value that its content gives.
    pub is_explained: bool,
    /// Whether an aggregate has a part in the output, here or upstream.
    pub has_aggregate: bool,
    input_stream: Option<StreamId>,
    /// The id of the output.
    pub semantic: SemanticId,
    /// Its value.
    pub payload: Payload,
    at: Nanos,
    /// False if the replica kept the output to itself, as an active standby does.
    is_sent: bool,
    earlier_in_bucket: Option<EmissionId>,
}

/// An operator without aggregates has taken the result of a window, which it may drop.
#[derive(Clone, Copy, Debug)]
pub struct Reading {
    /// The instance that has taken it.
    pub instance: InstanceId,
    /// The stream on which it came.
    pub stream: StreamId,
    /// The result as an output of the operator upstream.
    pub source: EmissionId,
}

/// What an output was made of.
#[derive(Clone, Copy, Debug)]
pub enum Content {
    /// An aggregate, with its newest addition.
    Aggregate(Aggregate, AdditionId),
    /// One or two inputs. Those from operators that are not tracked are `None`.
    Inputs([Option<EmissionId>; 2]),
    /// The operator did not say, or an input was not what any operator had emitted.
    Unknown,
}

/// Where the tuples of a stream come from. Together with its id and value, this identifies a tuple.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Producer {
    pub instance: InstanceId,
    /// The stream of the input whose id the output has; `None` if the operator makes its own ids.
    pub input_stream: Option<StreamId>,
}

/// The provenance of all results of one run.
#[derive(Debug, Default)]
pub struct Journal {
    /// In the order in which they happened.
    pub additions: Vec<Addition>,
    /// In the order in which they happened.
    pub emissions: Vec<Emission>,
    /// In the order in which they happened.
    pub readings: Vec<Reading>,
    /// A hash table of the emissions by semantic id, with the newest one of each bucket.
    buckets: Vec<Option<EmissionId>>,
    /// By stream; `None` if the stream's operator is not tracked.
    producers: Vec<Option<Producer>>,
    /// By operator: whether it has aggregates, or comes behind one that has.
    pub(crate) is_tracked: Vec<bool>,
    entries_max: usize,
    /// The number of emissions before those of the current event.
    of_earlier_events: usize,
}

impl Journal {
    /// An empty journal that takes no more notes once it has about `bytes_max` bytes of them.
    pub(crate) fn new(
        is_tracked: Vec<bool>,
        producers: Vec<Option<Producer>>,
        inputs: usize,
        bytes_max: u64,
    ) -> Journal {
        let entries_max = (bytes_max / size_of::<Emission>() as u64).min(u32::MAX.into()) as usize;
        let buckets = vec![None; inputs.next_power_of_two()];
        Journal { buckets, producers, is_tracked, entries_max, ..Journal::default() }
    }

    /// Whether notes may have been left out.
    pub fn is_full(&self) -> bool {
        self.additions.len() + self.emissions.len() >= self.entries_max
    }

    /// The additions of an aggregate, from the `newest` back to the first.
    pub fn chain(&self, newest: AdditionId) -> impl Iterator<Item = AdditionId> {
        std::iter::successors(Some(newest), |id| self.additions[*id as usize].previous)
    }

    /// The emission of a tuple that arrived on `stream` at the instant `at`. If the same tuple was
    /// emitted several times by then, this is the last one that was sent at once, or else the last.
    pub fn find(
        &self,
        stream: StreamId,
        semantic: SemanticId,
        payload: &Payload,
        at: Nanos,
    ) -> Option<EmissionId> {
        let producer = self.producer(stream)?;
        let mut next = self.buckets[self.bucket(semantic)];
        let mut unsent = None;
        while let Some(id) = next {
            let emission = &self.emissions[id as usize];
            if emission.semantic == semantic
                && emission.instance == producer.instance
                && emission.input_stream == producer.input_stream
                && emission.at <= at
                && emission.payload == *payload
            {
                if emission.is_sent {
                    return Some(id);
                }
                unsent.get_or_insert(id);
            }
            next = emission.earlier_in_bucket;
        }
        unsent
    }

    /// Notes whether the outputs of the current event were sent. Two replicas of a window of
    /// processing time can compute the same count from different inputs.
    pub(crate) fn end_event(&mut self, has_sent: bool) {
        for emission in &mut self.emissions[self.of_earlier_events..] {
            emission.is_sent = has_sent;
        }
        self.of_earlier_events = self.emissions.len();
    }

    /// Whether the outputs on this stream are noted.
    pub fn tracks(&self, stream: StreamId) -> bool {
        self.producer(stream).is_some()
    }

    fn producer(&self, stream: StreamId) -> Option<Producer> {
        *self.producers.get(usize::from(stream.0))?
    }

    fn bucket(&self, semantic: SemanticId) -> usize {
        mix(semantic.index, semantic.key.into()) as usize & (self.buckets.len() - 1)
    }

    fn source(&self, input: &Tuple) -> Option<EmissionId> {
        self.find(input.id.stream, input.semantic, &input.payload, Nanos::MAX)
    }

    /// The emission of the window whose result an emission passes on, if it does.
    pub fn window_behind(&self, id: EmissionId) -> Option<&Emission> {
        let emission = &self.emissions[id as usize];
        match emission.content {
            Content::Aggregate(aggregate, _) if aggregate.is_window() => Some(emission),
            Content::Inputs([Some(source), None]) => self.window_behind(source),
            _ => None,
        }
    }

    pub(crate) fn note_reading(&mut self, instance: InstanceId, input: &Tuple) {
        if let Some(source) = self.source(input)
            && self.window_behind(source).is_some()
            && !self.is_full()
        {
            self.readings.push(Reading { instance, stream: input.id.stream, source });
        }
    }

    /// The content of an output that is a function of one or two inputs.
    pub(crate) fn content_of(&self, inputs: &[&Tuple]) -> Content {
        let mut sources = [None; 2];
        for (index, input) in inputs.iter().enumerate() {
            sources[index] = self.source(input);
            if sources[index].is_none() && self.tracks(input.id.stream) {
                return Content::Unknown;
            }
        }
        Content::Inputs(sources)
    }

    pub(crate) fn add(
        &mut self,
        previous: Option<AdditionId>,
        input: &Tuple,
        fold: &dyn Fn(Option<&Payload>) -> Payload,
    ) -> AdditionId {
        let before = previous.map(|id| &self.additions[id as usize]);
        let source = self.source(input);
        let is_input_explained = match source {
            Some(id) => self.emissions[id as usize].is_explained,
            None => !self.tracks(input.id.stream),
        };
        self.additions.push(Addition {
            previous,
            source,
            input: input.semantic,
            stream: input.id.stream,
            scheduled: input.scheduled,
            fingerprint: fingerprint(&input.payload),
            is_explained: is_input_explained && before.is_none_or(|before| before.is_explained),
            value: fold(before.map(|before| &before.value)),
        });
        (self.additions.len() - 1) as AdditionId
    }

    pub(crate) fn emit(
        &mut self,
        producer: Producer,
        semantic: SemanticId,
        payload: &Payload,
        content: Content,
        at: Nanos,
    ) {
        let (is_explained, has_aggregate) = match content {
            Content::Aggregate(_, newest) => {
                let newest = &self.additions[newest as usize];
                (newest.is_explained && newest.value == *payload, true)
            }
            Content::Inputs(sources) => {
                let sources = || sources.iter().flatten().map(|id| &self.emissions[*id as usize]);
                (sources().all(|it| it.is_explained), sources().any(|it| it.has_aggregate))
            }
            Content::Unknown => (false, false),
        };
        if self.emissions.len() > 2 * self.buckets.len() {
            self.buckets = vec![None; 4 * self.buckets.len()];
            for index in 0..self.emissions.len() {
                self.put_in_bucket(index);
            }
        }
        self.emissions.push(Emission {
            instance: producer.instance,
            input_stream: producer.input_stream,
            content,
            is_explained,
            has_aggregate,
            semantic,
            payload: payload.clone(),
            at,
            is_sent: false,
            earlier_in_bucket: None,
        });
        self.put_in_bucket(self.emissions.len() - 1);
    }

    fn put_in_bucket(&mut self, index: usize) {
        let bucket = self.bucket(self.emissions[index].semantic);
        self.emissions[index].earlier_in_bucket = self.buckets[bucket].replace(index as EmissionId);
    }
}

fn fingerprint(payload: &Payload) -> u64 {
    match payload.encoded() {
        Encoded::Pair { key, value } => mix(key.into(), value as u64),
        Encoded::Record(fields) => fields.iter().fold(0, |hash, field| match *field {
            Field::Integer(number) | Field::Fixed { units: number, .. } => mix(hash, number as u64),
            Field::Text(symbol) => mix(hash, symbol.0.into()),
        }),
        Encoded::End => 0,
    }
}
