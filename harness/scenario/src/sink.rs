//! Refuses a sink that cannot work or cannot be judged, and warns about a sink that hides
//! duplicates by default.

use crate::config::RunConfig;
use crate::pipeline::Dataflow;
use crate::sections::{Reads, Sink, SinkKind};
use crate::settings::Settings;
use aftermath_systems::dataflow::Graph;
use aftermath_systems::options::readable_duration;
use aftermath_systems::pipelines::VertexRole;
use aftermath_tables::diagnostic::Problem;

/// Messages between the end of a transaction and its commit, one after the other.
const HOPS: u64 = 4;

pub fn check(settings: &Settings, flow: &Dataflow, config: &RunConfig) {
    let mut problems: Vec<(String, Problem)> = Vec::new();
    for edge in &flow.topology.connections {
        if !matches!(flow.role(edge.to), Some(VertexRole::Sink)) {
            continue;
        }
        let sink = config.cluster.sink_named(edge.to);
        let mut report = |key: &str, wrong: Option<Problem>| {
            let own = format!("sinks.{}.{key}", edge.to);
            let path = if settings.get(&own).is_some() { own } else { format!("sink.{key}") };
            if problems.iter().all(|(known, _)| *known != path) {
                problems.extend(wrong.map(|wrong| (path, wrong)));
            }
        };
        if sink.reads == Reads::Upsert {
            report("reads", has_no_rows(flow, config, edge.to));
        }
        report("retention", forgets_ids(config, sink));
        if sink.kind == SinkKind::Transactional {
            report("kind", takes_no_part(config, edge.from));
            let needless = needs_no_timeout(config, sink, edge.from);
            report("transaction_timeout", needless.or_else(|| too_short(config, sink)));
        }
    }
    for (path, wrong) in problems {
        settings.error(&path, wrong);
    }
}

/// The simulated sink never forgets an id, so it would hide the duplicates that a real one lets pass.
fn forgets_ids(config: &RunConfig, sink: &Sink) -> Option<Problem> {
    let length = config.input.length_ns(config.pace);
    (sink.reads == Reads::Idempotent && sink.retention?.ns() < length).then(|| {
        let message =
            format!("the retention is shorter than the input, {}", readable_duration(length));
        let help = "a sink that forgets ids is not simulated: raise the retention, or write \
                    reads = \"every-write\" to see the duplicates that it might miss";
        Problem::new(message).help(help)
    })
}

/// Warns if deduplication is off and the default sink still drops duplicates. Before `sink.reads`
/// existed, such a scenario showed them.
pub fn warning(settings: &Settings) -> Option<&'static str> {
    let hides_duplicates = settings.text("protection.dedup") == Some("off")
        && settings.get("sink.reads").is_none()
        && settings.get("sinks").is_none()
        && settings.text("sink.kind") != Some("transactional");
    hides_duplicates.then_some(
        "`protection.dedup = \"off\"` applies between operators only, and the sink still drops \
         duplicates. To count them, as earlier versions did, add `reads = \"every-write\"` under \
         `[sink]`. To keep this result without the warning, add `reads = \"idempotent\"`.",
    )
}

/// An upsert table tells old values from new ones by the order of their ids, which only operators
/// with one output for each input keep.
fn has_no_rows(flow: &Dataflow, config: &RunConfig, sink: &str) -> Option<Problem> {
    if config.pipeline != Graph::CUSTOM {
        return None;
    }
    let fans_out =
        |name: &&str| matches!(flow.role(name), Some(VertexRole::Task(it)) if it.fans_out());
    let name = flow.tasks().filter(|name| flow.graph.leads_to(name, sink)).find(fans_out)?;
    let message = format!("the outputs of `{name}` cannot be judged as upserts of one row per key");
    Some(Problem::new(message).help("with joins and windows, write reads = \"idempotent\""))
}

/// Why the checkpoints of an operator cannot commit what it writes.
fn takes_no_part(config: &RunConfig, writer: &str) -> Option<Problem> {
    if !config.protect.iter().any(|name| name == writer) {
        let message = format!(
            "a transactional sink commits with checkpoints, and `{writer}`, which writes to it, takes \
             none: it is not protected"
        );
        let help = format!("add `{writer}` to `pipeline.protect`");
        return Some(Problem::new(message).help(help));
    }
    let (entry, options) = config.strategy_of(writer);
    let message = format!(
        "a transactional sink commits with checkpoints, and those of strategy `{}` cannot commit \
         what `{writer}` writes",
        entry.name
    );
    let help = "restrict the case with strategies = [\"checkpoint-rollback\", \"passive-standby\"], \
                or run `uncoordinated` with changelog = \"transactional\"";
    (!(entry.build)(options).commits_outputs()).then(|| Problem::new(message).help(help))
}

/// A commit that holds its positions is atomic, so a timeout could abort only what is recomputed.
fn needs_no_timeout(config: &RunConfig, sink: &Sink, writer: &str) -> Option<Problem> {
    let (entry, options) = config.strategy_of(writer);
    let has_timeout = sink.transaction_timeout.ns() > 0;
    (has_timeout && (entry.build)(options).commits_positions()).then(|| {
        let message = format!("the transactions of strategy `{}` have no timeout", entry.name);
        let help = "they commit outputs and positions at once, so a timeout would lose nothing: set \
                    it only in a case with strategies = [\"checkpoint-rollback\"]";
        Problem::new(message).help(help)
    })
}

/// A transaction lasts for an interval, until the next barrier. Its commit then takes a save of the
/// sink and one of the coordinator.
fn too_short(config: &RunConfig, sink: &Sink) -> Option<Problem> {
    let cluster = &config.cluster;
    let network = &config.cluster.network;
    let timeout = sink.transaction_timeout.ns();
    let hop = network.latencies().into_values().fold(network.latency.ns(), u64::min);
    let interval = cluster.timing.interval.ns();
    let save = cluster.storage.latency.ns();
    let needed = interval.saturating_add(save.saturating_mul(2)).saturating_add(HOPS * hop);
    let message = format!(
        "every transaction would time out: a commit takes up to {}, for `timing.interval` ({}), \
         two saves (`storage.latency`, {}) and {HOPS} messages",
        readable_duration(needed),
        readable_duration(interval),
        readable_duration(save)
    );
    let help = "set the timeout to that time plus the longest outage that outputs must survive, or \
         remove it";
    (timeout > 0 && timeout < needed).then(|| Problem::new(message).help(help))
}
