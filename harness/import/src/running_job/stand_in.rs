//! The dataflow that stands in for a job, within the limits of a scenario.
//!
//! Each stage becomes an operator with its load and its state, and sources and sinks become the
//! outside systems that no fault reaches. A job that is too wide gets fewer instances. Each of them
//! keeps the load and the state of a real one, so times stay the same, and together they keep the
//! job's rate, so counts do.

use super::flows::{self, Flow};
use super::responses::Shipping;
use super::stages::{self, Input, Stage};
use crate::scenario::INSTANCES_MAX;
use aftermath_systems::plan::OutputPaths;
use std::collections::BTreeSet;

/// The limits of a dataflow, as docs/dataflows.md lists them.
const OPERATORS_MAX: usize = 32;
const INPUTS_MAX: usize = 8;
const ALL_INSTANCES_MAX: u64 = 128;
const NAME_LENGTH_MAX: usize = 32;

/// A stage with this load has hardly any time to catch up, so its real input rate is unknown.
pub const SATURATED: f64 = 0.95;
/// The load that such a stage gets instead.
pub const LOAD_IF_SATURATED: f64 = 0.9;

pub struct StandIn {
    /// Upstream first.
    pub operators: Vec<Operator>,
    /// Whether it has fewer instances than the job.
    pub is_narrowed: bool,
    /// Whether some of its operators stand for several stages.
    pub is_merged: bool,
    /// The share of the job's output rate that it has; see [`share_for_pipelines`].
    pub output_share: f64,
}

pub struct Operator {
    pub name: String,
    pub stage: Stage,
    pub instances: u64,
    pub flow: Flow,
    pub kind: Kind,
    /// The names of the source that it reads and of the sink that it writes to.
    pub source: Option<String>,
    pub sink: Option<String>,
    /// For each input of the stage, whether it is forwarded.
    pub forwards: Vec<bool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Passes the values below this one.
    Filter(usize),
    /// Shows wrong values, if an input is processed twice or not at all.
    Count,
    Map,
}

impl StandIn {
    /// `restarts_regions`: whether a failure restarts only the tasks that are connected to it.
    /// `None`: the job is too large.
    pub fn new(measured: &[Stage], restarts_regions: bool) -> Option<StandIn> {
        let mut stages = with_own_stages_for_sinks(measured);
        let unmerged = stages.len();
        while !fits(&stages, &vec![1; stages.len()]) {
            if !stages::merge_two(&mut stages) {
                return None;
            }
        }
        let widest = stages.iter().map(|stage| stage.parallelism).max()?;
        let widths = (1..=widest.min(INSTANCES_MAX as u64)).rev();
        let mut choices = widths.map(|width| narrowed(&stages, width, widest));
        let instances = choices.find(|instances| fits(&stages, instances))?;

        let output_rate: f64 = stages.iter().filter_map(Stage::sink_rate).sum();
        let has_pipelines = restarts_regions && !stages::is_connected(measured);
        let output_share =
            if has_pipelines { share_for_pipelines(&stages, &instances) } else { 1.0 };
        let flows = flows::fit(&stages, output_rate * output_share);
        let mut names = Names::default();
        let mut operators = Vec::new();
        for (index, stage) in stages.iter().enumerate() {
            let label = if stage.label.is_empty() { "stage" } else { &stage.label };
            let source = stage.inputs.is_empty().then(|| names.unique(label));
            let name = if source.is_some() { format!("read-{label}") } else { label.to_string() };
            operators.push(Operator {
                name: names.unique(&name),
                stage: stage.clone(),
                instances: instances[index],
                flow: flows[index],
                kind: kind(&stages, &flows, index),
                source,
                sink: stage.sink_rate().map(|_| names.unique("output")),
                forwards: forwards(&stages, stage),
            });
        }
        let is_narrowed = operators.iter().any(|each| each.instances < each.stage.parallelism);
        Some(StandIn { operators, is_narrowed, is_merged: stages.len() < unmerged, output_share })
    }

    /// Simulated tuples per second from all sources.
    pub fn input_rate(&self) -> f64 {
        let readers = self.operators.iter().filter(|operator| operator.source.is_some());
        readers.map(|operator| operator.flow.received).sum()
    }

    /// Simulated tuples per second into all sinks.
    pub fn output_rate(&self) -> f64 {
        let writers = self.operators.iter().filter(|operator| operator.sink.is_some());
        writers.map(|operator| operator.flow.emitted).sum()
    }

    /// The most instances of an operator.
    pub fn widest(&self) -> u64 {
        self.operators.iter().map(|operator| operator.instances).max().unwrap_or(1)
    }

    pub fn highest_load(&self) -> f64 {
        self.operators.iter().map(Operator::load).fold(0.0, f64::max)
    }

    /// The machines that fail with the TaskManager.
    pub fn lost_nodes(&self) -> Vec<String> {
        let mut nodes = Vec::new();
        for operator in &self.operators {
            let lost = lost_instances(&operator.stage, operator.instances);
            nodes.extend((0..lost).map(|instance| format!("{}/{instance}/0", operator.name)));
        }
        nodes
    }
}

impl Operator {
    pub fn load(&self) -> f64 {
        let load = self.stage.load.unwrap_or(0.0);
        if load >= SATURATED { LOAD_IF_SATURATED } else { load }
    }
}

/// An operator sends the same tuples to all its readers, so a sink beside other readers or sinks
/// needs a filter of its own.
fn with_own_stages_for_sinks(measured: &[Stage]) -> Vec<Stage> {
    let mut stages = measured.to_vec();
    for (index, stage) in measured.iter().enumerate() {
        if stage.sinks.len() == 1 && stages::readers(measured, index).is_empty() {
            continue;
        }
        for sink in std::mem::take(&mut stages[index].sinks) {
            stages.push(Stage {
                label: "write".to_string(),
                parallelism: stage.parallelism,
                lost: stage.lost,
                inputs: vec![Input { from: index, rate: sink.rate, shipping: Shipping::Forward }],
                sinks: vec![sink],
                load: Some(0.0),
                ..Stage::default()
            });
        }
    }
    stages
}

/// The instances of each stage, if the widest has `width`.
fn narrowed(stages: &[Stage], width: u64, widest: u64) -> Vec<u64> {
    stages.iter().map(|stage| (stage.parallelism * width).div_ceil(widest)).collect()
}

fn forwards(stages: &[Stage], stage: &Stage) -> Vec<bool> {
    stage.inputs.iter().map(|input| stages::is_pairwise(stages, stage, input)).collect()
}

/// Whether a scenario can have these stages with so many instances.
fn fits(stages: &[Stage], instances: &[u64]) -> bool {
    let mut operators = stages.len();
    let mut all_instances = 0;
    let mut paths_to_sinks = 0;
    // For each stage, the number of paths from the sources to one of its instances.
    let mut paths: Vec<u64> = Vec::new();
    for (stage, &own) in stages.iter().zip(instances) {
        let mut to_one = 0;
        for (input, is_forwarded) in stage.inputs.iter().zip(forwards(stages, stage)) {
            to_one += paths[input.from] * if is_forwarded { 1 } else { instances[input.from] };
        }
        if stage.inputs.is_empty() {
            to_one = 1;
            operators += 1;
            all_instances += own;
        }
        if stage.sink_rate().is_some() {
            paths_to_sinks += to_one * own;
            operators += 1;
            all_instances += 1;
        }
        all_instances += own;
        if stage.inputs.len() > INPUTS_MAX
            || paths_to_sinks.max(to_one * own) > OutputPaths::MAX as u64
        {
            return false;
        }
        paths.push(to_one);
    }
    operators <= OPERATORS_MAX && all_instances <= ALL_INSTANCES_MAX
}

fn lost_instances(stage: &Stage, instances: u64) -> u64 {
    (stage.lost * instances).div_ceil(stage.parallelism)
}

/// In a job of independent pipelines, only those on the lost TaskManager repeat outputs. With fewer
/// instances they would be a larger part of the job, so the job gets only this share of its rate.
fn share_for_pipelines(stages: &[Stage], instances: &[u64]) -> f64 {
    let mut real = 0.0;
    let mut simulated = 0.0;
    for (stage, &instances) in stages.iter().zip(instances) {
        let rate = stage.sink_rate().unwrap_or(0.0);
        real += rate * stage.lost as f64 / stage.parallelism as f64;
        simulated += rate * lost_instances(stage, instances) as f64 / instances as f64;
    }
    if simulated > 0.0 { real / simulated } else { 1.0 }
}

/// A count or a map changes the values, so only a filter can come before a filter. A count also
/// needs the tuples of each key in their order, which is lost where two branches meet.
fn kind(stages: &[Stage], flows: &[Flow], index: usize) -> Kind {
    if let Some(highest) = flows[index].highest_value {
        return Kind::Filter(highest + 1);
    }
    let mut downstream = BTreeSet::from([index]);
    for (later, stage) in stages.iter().enumerate() {
        if stage.inputs.iter().any(|input| downstream.contains(&input.from)) {
            downstream.insert(later);
        }
    }
    let is_keyed = stages[index].inputs.iter().any(|input| input.shipping == Shipping::Hash);
    if downstream.iter().any(|later| flows[*later].highest_value.is_some()) {
        Kind::Filter(flows::VALUES + 1)
    } else if is_keyed && has_one_source(stages, index) {
        Kind::Count
    } else {
        Kind::Map
    }
}

fn has_one_source(stages: &[Stage], index: usize) -> bool {
    match &stages[index].inputs[..] {
        [] => true,
        [input] => has_one_source(stages, input.from),
        _ => false,
    }
}

/// The names that are taken.
#[derive(Default)]
struct Names(BTreeSet<String>);

impl Names {
    /// Returns a valid name that is like these ASCII words, with a number if it is taken.
    fn unique(&mut self, words: &str) -> String {
        let mut base = hyphenated(words);
        // A scenario reserves these names for its coordinators.
        if base.starts_with("coord") {
            base.insert_str(0, "the-");
        }
        let room = NAME_LENGTH_MAX - "-99".len();
        if base.len() > room {
            base.truncate(base[..=room].rfind('-').unwrap_or(room));
        }
        let mut name = base.clone();
        let mut number = 1;
        while !self.0.insert(name.clone()) {
            number += 1;
            name = format!("{base}-{number}");
        }
        name
    }
}

/// `SlidingWindows` becomes `sliding-windows`.
fn hyphenated(words: &str) -> String {
    let mut text = String::new();
    let mut previous = '-';
    for letter in words.chars() {
        if previous.is_ascii_lowercase() && letter.is_ascii_uppercase() {
            text.push('-');
        }
        text.push(letter.to_ascii_lowercase());
        previous = letter;
    }
    text
}

#[cfg(test)]
mod tests {
    //! These jobs have shapes that the recorded responses of tests/cli/flink_import lack.

    use super::*;
    use crate::flink::SinkKind;
    use stages::Sink;

    fn source(parallelism: u64, rate: f64) -> Stage {
        Stage { parallelism, lost: 1, source_rate: rate, ..Stage::default() }
    }

    fn keyed(parallelism: u64, inputs: &[(usize, f64)]) -> Stage {
        let shipping = Shipping::Hash;
        let inputs = inputs.iter().map(|&(from, rate)| Input { from, rate, shipping }).collect();
        Stage { parallelism, lost: 1, inputs, ..Stage::default() }
    }

    fn writing(rate: f64, stage: Stage) -> Stage {
        Stage { sinks: vec![Sink { kind: SinkKind::Plain, rate }], ..stage }
    }

    fn rates(stages: &[Stage]) -> (f64, f64) {
        let job = StandIn::new(stages, true).unwrap();
        (job.input_rate().round(), job.output_rate().round())
    }

    fn kinds(stages: &[Stage]) -> Vec<Kind> {
        StandIn::new(stages, true).unwrap().operators.iter().map(|each| each.kind).collect()
    }

    #[test]
    fn filters_in_a_row_multiply() {
        let stages =
            [source(2, 1000.0), keyed(2, &[(0, 500.0)]), writing(200.0, keyed(2, &[(1, 500.0)]))];
        assert_eq!(kinds(&stages), [Kind::Filter(51), Kind::Filter(101), Kind::Filter(21)]);
        assert_eq!(rates(&stages), (1000.0, 200.0));
    }

    #[test]
    fn a_stage_that_multiplies_its_input_gets_more_of_it() {
        let stages = [source(2, 1000.0), writing(7000.0, keyed(2, &[(0, 1000.0)]))];
        assert_eq!(kinds(&stages), [Kind::Map, Kind::Count]);
        assert_eq!(rates(&stages), (7000.0, 7000.0));
    }

    #[test]
    fn rare_outputs_keep_their_rate() {
        assert_eq!(rates(&[writing(3.0, source(1, 1e6))]), (30.0, 3.0));
    }

    #[test]
    fn an_idle_sink_gets_a_trickle_and_the_total_stays() {
        let stages = [writing(1000.0, source(2, 1000.0)), writing(0.0, keyed(2, &[(0, 0.0)]))];
        assert_eq!(kinds(&stages), [Kind::Filter(101), Kind::Filter(2), Kind::Map]);
        assert_eq!(rates(&stages), (1000.0, 1010.0));
    }

    #[test]
    fn a_wide_job_keeps_its_rate_within_the_limit_of_paths() {
        let stages =
            [source(96, 9e5), keyed(96, &[(0, 9e5)]), writing(9e5, keyed(48, &[(1, 9e5)]))];
        let job = StandIn::new(&stages, true).unwrap();
        let instances: Vec<u64> = job.operators.iter().map(|each| each.instances).collect();
        assert_eq!(instances, [8, 8, 4], "they make 256 paths");
        assert_eq!(rates(&stages), (9e5, 9e5));
    }

    #[test]
    fn a_lost_pipeline_of_a_wide_job_keeps_its_rate() {
        let stages = [writing(64_000.0, source(64, 64_000.0))];
        assert_eq!(rates(&stages), (16_000.0, 16_000.0));
        assert_eq!(StandIn::new(&stages, false).unwrap().output_rate().round(), 64_000.0);
    }

    #[test]
    fn a_long_job_is_merged_and_one_with_too_many_inputs_is_refused() {
        let mut stages = vec![source(1, 100.0)];
        stages
            .extend((0..40).map(|from| Stage { state: from as u64, ..keyed(1, &[(from, 100.0)]) }));
        stages[40] = writing(100.0, stages[40].clone());
        let job = StandIn::new(&stages, true).unwrap();
        assert_eq!(job.operators.len(), 30);
        assert_eq!(job.operators[29].stage.state, 39);
        assert!(job.is_merged);

        let mut stages = vec![source(1, 100.0); 9];
        let inputs: Vec<_> = (0..9).map(|from| (from, 100.0)).collect();
        stages.push(writing(900.0, keyed(1, &inputs)));
        assert!(StandIn::new(&stages, true).is_none());
    }

    #[test]
    fn names_are_valid_and_distinct() {
        let mut names = Names::default();
        assert_eq!(names.unique("Coordinator"), "the-coordinator");
        assert_eq!(names.unique("TumblingProcessingTimeWindows"), "tumbling-processing-time");
        assert_eq!(names.unique(&"a".repeat(40)), "a".repeat(29));
        assert_eq!(names.unique(&"a".repeat(35)), "a".repeat(29) + "-2");
    }
}
