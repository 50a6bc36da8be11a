//! Writes the tables of the scenario that describe the job: its operators and its input.

use super::RECORD_BYTES;
use super::stages::Stage;
use super::stand_in::{Kind, Operator, StandIn};
use crate::flink::Sink;
use crate::scenario::line;
use aftermath_core::units::round_up;
use aftermath_record::words::amount;

/// The range of the number of simulated tuples. A stepped fault makes dozens of runs of them.
const TUPLES_MIN: f64 = 20_000.0;
const TUPLES_MAX: f64 = 100_000.0;
/// The stream of a slow job is lengthened until it has so many outputs.
const OUTPUTS_MIN: f64 = 100.0;
/// Outputs of one instance should be at most this share of an outage apart.
const RESOLUTION: f64 = 0.01;
/// With so many simulated keys for each instance, all instances have about the same load.
const KEYS_PER_INSTANCE: u64 = 500;

/// The limits of a scenario. That of the scale is half that of the credits.
const SCALE_MAX: u64 = 500_000;
const KEYS_MAX: u64 = 1_000_000_000;
const CAPACITY_MAX: f64 = 1e9;
const PERCENT_MAX: f64 = 1e9;

/// A lower rate per second is written as the time between two tuples, which needs no rounding.
const WHOLE_RATE_MIN: f64 = 100.0;

/// The generated input.
pub struct Stream {
    tuples: u64,
    keys: u64,
    pub scale: u64,
}

impl Stream {
    /// A stream of so many seconds, with a sample that can time an outage of `outage` ms.
    pub fn new(job: &StandIn, seconds: u64, outage: u64) -> Stream {
        let widest = job.widest();
        let seconds = (seconds as f64).max(OUTPUTS_MIN / job.output_rate());
        let tuples = (job.input_rate() * seconds).ceil();
        let outputs_per_s = widest as f64 / (RESOLUTION * outage as f64 / 1e3);
        let needed = tuples * outputs_per_s / job.output_rate();
        let simulated = needed.clamp(TUPLES_MIN, TUPLES_MAX);
        let scale = round_up((tuples / simulated) as u64).min(SCALE_MAX);
        let keys = (KEYS_PER_INSTANCE * widest * scale).min(KEYS_MAX);
        Stream { tuples: tuples as u64, keys, scale }
    }
}

/// The sizes that the job's metrics and checkpoints show.
pub struct Sizes {
    /// Of a record on the network, if any crosses it.
    pub record_bytes: Option<u64>,
    /// The share of the state that a checkpoint writes, if checkpoints are incremental.
    pub changed: Option<f64>,
}

pub fn write(job: &StandIn, stream: &Stream, sizes: &Sizes) -> String {
    let mut text = String::from(
        "# Each operator stands for a vertex of the job. It has the vertex's load and state,\n\
         # and passes on as large a share of its input.\n[pipeline.operators]\n",
    );
    // The fastest source takes the rest of the input, so that rounded rates need not add up.
    let readers = job.operators.iter().filter(|operator| operator.source.is_some());
    let fastest =
        readers.max_by(|first, second| first.flow.received.total_cmp(&second.flow.received));
    for operator in &job.operators {
        let is_fastest = fastest.is_some_and(|fastest| fastest.name == operator.name);
        text += &definitions(job, operator, is_fastest);
    }

    text += "\n[pipeline.parallelism]\n";
    for operator in &job.operators {
        for name in operator.source.iter().chain([&operator.name]) {
            text += &format!("{name} = {}\n", operator.instances);
        }
    }

    text += &capacities(job);

    text += "\n# For each instance.\n[pipeline.state_bytes]\n";
    let stateful = job.operators.iter().filter(|operator| operator.stage.state > 0);
    for operator in stateful.clone() {
        text += &format!("{} = \"{}\"\n", operator.name, size(operator.stage.state));
    }
    if let Some(changed) = sizes.changed {
        text += "\n[pipeline.state_changes]\n";
        for operator in stateful {
            text += &format!("{} = \"{:.2}%\"\n", operator.name, changed * 100.0);
        }
    }

    let Stream { tuples, keys, scale } = stream;
    text += &format!("\n[input]\ngenerated = {{ tuples = {tuples}, keys = {keys} }}\n");
    text += &format!("{}\n", pace(job.input_rate()));
    text += &line("scale", &scale.to_string(), "simulates 1 key in N");
    text += "\n[sizes]\n";
    text += &match sizes.record_bytes {
        Some(bytes) => line("tuple", &bytes.to_string(), "the mean size of a record"),
        None => line("tuple", &RECORD_BYTES.to_string(), "a guess"),
    };
    text + &line("entry", "1", "the state is all in state_bytes")
}

/// The lines of `[real_job]` with which results have the totals of the measured `stages`.
pub fn real_sizes(job: &StandIn, stages: &[Stage], machines: usize) -> String {
    // An instance without state counts as one byte, so that a stateless job has a ratio too.
    let total = |instances: u64, stage: &Stage| instances as f64 * stage.state.max(1) as f64;
    let real_state: f64 = stages.iter().map(|stage| total(stage.parallelism, stage)).sum();
    let state: f64 = job.operators.iter().map(|each| total(each.instances, &each.stage)).sum();
    let input = stages.iter().map(|stage| stage.source_rate).sum::<f64>() / job.input_rate();
    let percent = |ratio: f64| (ratio * 100.0).round().clamp(1.0, PERCENT_MAX).to_string();
    let mut text = line("machines", &machines.to_string(), "its TaskManagers");
    text += &line("state_percent", &percent(real_state / state), "of the simulated state");
    text += &line("input_percent", &percent(input), "of the simulated input");
    if job.output_share != 1.0 {
        let backlog = percent(input * job.output_share);
        text += &line("backlog_percent", &backlog, "only the lost pipelines fall behind");
    }
    text
}

/// The tables that give each operator its load.
fn capacities(job: &StandIn) -> String {
    let mut text = String::from(
        "\n# For each instance: its input rate, divided by the share of time that it is busy.\n\
         [pipeline.capacity_per_s]\n",
    );
    let mut services = String::new();
    for operator in job.operators.iter().filter(|operator| operator.load() > 0.0) {
        let capacity = operator.flow.received / operator.instances as f64 / operator.load();
        if capacity >= WHOLE_RATE_MIN {
            text += &format!("{} = {}\n", operator.name, capacity.ceil().min(CAPACITY_MAX));
        } else {
            services += &format!("{} = \"{:.0}us\"\n", operator.name, 1e6 / capacity);
        }
    }
    if !services.is_empty() {
        text += "\n# A low capacity is written as the time for one tuple.\n[pipeline.service]\n";
    }
    text + &services
}

/// The lines of an operator, with those of its source and its sink.
fn definitions(job: &StandIn, operator: &Operator, takes_the_rest: bool) -> String {
    let name = &operator.name;
    let mut text = String::new();
    if let Some(source) = &operator.source {
        let rate = if takes_the_rest {
            String::new()
        } else {
            format!(", {}", pace(operator.flow.received))
        };
        text += &format!("{source} = {{ kind = \"source\"{rate} }}\n");
    }
    text += &format!("{name} = {}\n", definition(job, operator));
    if let Some(sink) = &operator.sink {
        text += &format!("{sink} = {{ kind = \"sink\", from = \"{name}\" }}\n");
    }
    text
}

/// The inline table of an operator.
fn definition(job: &StandIn, operator: &Operator) -> String {
    let mut senders = Vec::new();
    let mut partitions = Vec::new();
    if let Some(source) = &operator.source {
        senders.push(source.as_str());
        partitions.push("forward");
    }
    for (input, is_forwarded) in operator.stage.inputs.iter().zip(&operator.forwards) {
        senders.push(&job.operators[input.from].name);
        partitions.push(if *is_forwarded { "forward" } else { "key" });
    }
    let kind = match operator.kind {
        Kind::Filter(below) => format!("\"filter\", below = {below}"),
        Kind::Count => "\"count\"".to_string(),
        Kind::Map => "\"map\"".to_string(),
    };
    let from = one_or_list(&senders);
    let partition = one_or_list(&partitions);
    format!("{{ kind = {kind}, from = {from}, partition = {partition} }}")
}

/// The sinks of the scenario.
pub fn sinks(job: &StandIn) -> Vec<Sink> {
    let mut sinks = Vec::new();
    for operator in &job.operators {
        let (Some(sink), [measured]) = (&operator.sink, &operator.stage.sinks[..]) else {
            continue;
        };
        sinks.push(Sink { name: sink.clone(), writer: operator.name.clone(), kind: measured.kind });
    }
    sinks
}

fn one_or_list(words: &[&str]) -> String {
    match words {
        [word] => toml::Value::from(*word).to_string(),
        _ => toml::Value::from(words.to_vec()).to_string(),
    }
}

fn pace(rate: f64) -> String {
    if rate >= WHOLE_RATE_MIN {
        format!("rate_per_s = {rate:.0}")
    } else {
        format!("every = \"{:.0}us\"", 1e6 / rate)
    }
}

/// Bytes with three digits, as a scenario writes them.
pub fn size(bytes: u64) -> String {
    let units = [(1e9, "GB"), (1e6, "MB"), (1e3, "kB")];
    let bytes = bytes as f64;
    let (unit, label) = units.into_iter().find(|(unit, _)| bytes >= *unit).unwrap_or((1.0, "B"));
    amount(bytes / unit).replace(',', "") + label
}
