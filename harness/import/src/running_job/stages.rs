//! The job as it was measured: a graph of stages with their rates, loads and states.
//!
//! A stage is one vertex of Flink's graph, which is a chain of operators that run in one thread.

use super::capture::{Capture, WINDOW_MARK, running};
use super::metrics::{BUSY, BYTES_RECEIVED, Flow, Metrics, RECEIVED, SENT};
use super::responses::{Shipping, Subtask};
use super::roles::Role;
use crate::flink::SinkKind;

/// All rates are records per second, over all instances.
#[derive(Clone, Default)]
pub struct Stage {
    /// Plain words, or nothing. Two stages can have the same label.
    pub label: String,
    pub parallelism: u64,
    /// The number of its instances on the TaskManager that fails.
    pub lost: u64,
    /// A stage without inputs reads a source.
    pub inputs: Vec<Input>,
    pub source_rate: f64,
    /// What it writes to the outside world: at most one sink of each kind.
    pub sinks: Vec<Sink>,
    /// Whether a committer that was removed gets messages from several of its instances.
    pub is_joined_by_committer: bool,
    pub writes_file_table: bool,
    /// Whether the rate of one of its sinks is a guess, because another has the same name.
    pub has_namesakes: bool,
    /// Whether only some of its writers have a committer, so that their rates are a guess.
    pub are_writers_mixed: bool,
    /// Whether it has no reader and no known sink, so that its input is taken for its output.
    pub is_sink_guessed: bool,
    /// The share of the time in which its busiest instance works, if Flink measures it.
    pub load: Option<f64>,
    /// The state of one instance, bytes.
    pub state: u64,
    pub has_window: bool,
    /// The bytes and the number of all records that it got over the network, if Flink reports both.
    pub received: Option<(f64, f64)>,
}

/// All sinks of one kind in a stage.
#[derive(Clone, Copy)]
pub struct Sink {
    pub kind: SinkKind,
    pub rate: f64,
}

#[derive(Clone)]
pub struct Input {
    /// The index of the sending stage, which is lower than that of the receiver.
    pub from: usize,
    pub rate: f64,
    pub shipping: Shipping,
}

impl Stage {
    pub fn input_rate(&self) -> f64 {
        self.source_rate + self.inputs.iter().map(|input| input.rate).sum::<f64>()
    }

    /// The rate into all its sinks, if it has any.
    pub fn sink_rate(&self) -> Option<f64> {
        self.sinks.iter().map(|sink| sink.rate).reduce(|total, rate| total + rate)
    }
}

/// The indexes of the stages that read the stage with this index.
pub fn readers(stages: &[Stage], index: usize) -> Vec<usize> {
    let reads = |reader: &usize| stages[*reader].inputs.iter().any(|input| input.from == index);
    (0..stages.len()).filter(reads).collect()
}

/// Whether an edge connects each instance with only one other.
pub fn is_pairwise(stages: &[Stage], receiver: &Stage, input: &Input) -> bool {
    matches!(input.shipping, Shipping::Forward | Shipping::Rescale)
        && stages[input.from].parallelism == receiver.parallelism
}

pub fn has_shuffle(stages: &[Stage]) -> bool {
    stages.iter().any(|stage| stage.inputs.iter().any(|input| !is_pairwise(stages, stage, input)))
}

/// Whether the failure of one instance reaches the others, through a shuffle or through a committer.
pub fn is_connected(stages: &[Stage]) -> bool {
    has_shuffle(stages) || stages.iter().any(|stage| stage.is_joined_by_committer)
}

/// The mean size of the records that cross the network, if the metrics show it, bytes.
pub fn record_bytes(stages: &[Stage]) -> Option<u64> {
    let received = stages.iter().filter_map(|stage| stage.received);
    let counted = received.filter(|(bytes, records)| *bytes > 0.0 && *records > 0.0);
    let (bytes, records) = counted.reduce(|total, own| (total.0 + own.0, total.1 + own.1))?;
    Some((bytes / records).round().clamp(1.0, 1e9) as u64)
}

/// Measures the stages, upstream first and still without their sinks, and returns the meter of each.
/// `None`: the plan does not fit the list of vertices.
pub fn measure<'c>(
    capture: &'c Capture,
    lost_worker: &str,
) -> Option<(Vec<Stage>, Vec<Meter<'c>>)> {
    let mut stages: Vec<Stage> = Vec::new();
    let mut meters: Vec<Meter> = Vec::new();
    for (index, vertex) in capture.details.vertices.iter().enumerate() {
        let subtasks = &capture.subtasks[index];
        let parallelism = subtasks.subtasks.len() as u64;
        let has_window = vertex.name.ends_with(WINDOW_MARK);
        let mut inputs = inputs(capture, index)?;
        let mut meter = Meter {
            metrics: &capture.metrics[index],
            seconds: running(subtasks).map(Subtask::running_for).max().unwrap_or(0) as f64 / 1e3,
            has_bursts: inputs.iter().any(|input| meters[input.from].has_bursts),
        };
        divide_among(&mut inputs, meter.rate(RECEIVED).unwrap_or(0.0), &meters, parallelism);
        meter.has_bursts |= has_window;
        let size = capture.latest_details.tasks.get(&vertex.id).copied().unwrap_or_default();
        stages.push(Stage {
            label: vertex.name.trim_end_matches(WINDOW_MARK).to_string(),
            parallelism,
            lost: running(subtasks).filter(|task| task.taskmanager == lost_worker).count() as u64,
            source_rate: if inputs.is_empty() { meter.source_rate() } else { 0.0 },
            inputs,
            writes_file_table: meter.metrics.has(Role::FileTableWriter),
            has_namesakes: meter.metrics.has(Role::Namesake),
            load: meter.metrics.max(BUSY).map(|busy| (busy / 1e3).min(1.0)),
            state: size.state_size / parallelism,
            has_window,
            received: meter.metrics.sum(BYTES_RECEIVED).zip(meter.metrics.sum(RECEIVED.count)),
            ..Stage::default()
        });
        meters.push(meter);
    }
    Some((stages, meters))
}

/// The edges into a vertex, still without their rates. Two edges from one vertex count as one.
fn inputs(capture: &Capture, index: usize) -> Option<Vec<Input>> {
    let vertices = &capture.details.vertices;
    let node = capture.details.plan.nodes.iter().find(|node| node.id == vertices[index].id)?;
    let mut inputs: Vec<Input> = Vec::new();
    for edge in &node.inputs {
        let from = vertices[..index].iter().position(|vertex| vertex.id == edge.id)?;
        let shipping = edge.ship_strategy.unwrap_or(Shipping::Rebalance);
        match inputs.iter_mut().find(|input| input.from == from) {
            Some(earlier) if shipping != Shipping::Forward => earlier.shipping = shipping,
            Some(_) => {}
            None => inputs.push(Input { from, rate: 0.0, shipping }),
        }
    }
    Some(inputs)
}

/// Flink counts what a vertex receives over all its edges, so that is divided in proportion to what
/// the senders send.
fn divide_among(inputs: &mut [Input], received: f64, senders: &[Meter], receivers: u64) {
    for input in inputs.iter_mut() {
        let copies = if input.shipping == Shipping::Broadcast { receivers } else { 1 };
        input.rate = senders[input.from].rate(SENT).unwrap_or(0.0) * copies as f64;
    }
    let sent: f64 = inputs.iter().map(|input| input.rate).sum();
    if sent > 0.0 {
        for input in inputs {
            input.rate *= received / sent;
        }
    }
}

/// Reads the rates of one vertex.
pub struct Meter<'c> {
    pub metrics: &'c Metrics,
    /// For how long the vertex has run.
    seconds: f64,
    /// Whether its records are the results of a window.
    has_bursts: bool,
}

impl Meter<'_> {
    /// The rate of a flow of the whole vertex.
    fn rate(&self, flow: Flow) -> Option<f64> {
        self.rate_by_ids(flow.rate, flow.count)
    }

    /// The rate of a flow of all operators with this role.
    pub fn rate_of(&self, role: Role, flow: Flow) -> Option<f64> {
        self.rate_by_ids(&role.id(flow.rate), &role.id(flow.count))
    }

    /// The last minute says nothing about records that come in bursts or rarely, so their rate is
    /// the mean since the start.
    fn rate_by_ids(&self, rate: &str, count: &str) -> Option<f64> {
        let recent = self.metrics.sum(rate)?;
        if self.seconds > 0.0 && (self.has_bursts || recent == 0.0) {
            return Some(self.metrics.sum(count)? / self.seconds);
        }
        Some(recent)
    }

    fn source_rate(&self) -> f64 {
        let of_source = self.metrics.sum(Role::Source.id(SENT.rate));
        of_source.or(self.metrics.sum(SENT.rate)).unwrap_or(0.0)
    }
}

/// Removes a stage. Its readers then read the stage that it read.
pub fn remove(stages: &mut Vec<Stage>, index: usize) -> Stage {
    let removed = stages.remove(index);
    for input in stages.iter_mut().flat_map(|stage| &mut stage.inputs) {
        if input.from == index {
            input.from = removed.inputs[0].from;
        } else if input.from > index {
            input.from -= 1;
        }
    }
    removed
}

/// Makes one stage of two in a row, and returns whether there were two. The stages restore and
/// catch up side by side, so the larger state and the higher load decide.
pub fn merge_two(stages: &mut Vec<Stage>) -> bool {
    let Some(second) = (0..stages.len()).rfind(|index| follows_alone(stages, *index)) else {
        return false;
    };
    let is_shuffled = !is_pairwise(stages, &stages[second], &stages[second].inputs[0]);
    let second = remove(stages, second);
    let first = &mut stages[second.inputs[0].from];
    if is_shuffled {
        // Without the shuffle, a failure could restart less of the job than it does.
        for input in &mut first.inputs {
            input.shipping = Shipping::Hash;
        }
    }
    first.sinks = second.sinks;
    first.is_sink_guessed = second.is_sink_guessed;
    first.load = first.load.into_iter().chain(second.load).reduce(f64::max);
    first.state = first.state.max(second.state);
    first.lost = first.lost.max(second.lost.min(1));
    first.has_window |= second.has_window;
    first.writes_file_table |= second.writes_file_table;
    first.has_namesakes |= second.has_namesakes;
    first.are_writers_mixed |= second.are_writers_mixed;
    true
}

/// Whether a stage has one sender, which has inputs and sends to nothing else.
fn follows_alone(stages: &[Stage], index: usize) -> bool {
    let [input] = &stages[index].inputs[..] else { return false };
    let sender = &stages[input.from];
    !sender.inputs.is_empty() && sender.sinks.is_empty() && readers(stages, input.from) == [index]
}
