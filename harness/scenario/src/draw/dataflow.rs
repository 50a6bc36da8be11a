//! Draws the dataflow with its input: a built-in pipeline or a random graph, its options, its
//! parallelism, and an operator to rescale.

use super::dice::Dice;
use super::gaps::{Gaps, Values, time};
use super::stream::{self, INTERVAL, Stream};
use super::{claims, graph, options};
use crate::pipeline::Dataflow;
use aftermath_systems::claim::Answer;
use aftermath_systems::dataflow::{Graph, Partitioning, VertexRole};
use aftermath_systems::pipelines::{self, Pipeline};
use aftermath_systems::strategy::Strategy;
use aftermath_tables::diagnostic::Problem;
use serde_json::{Map, Value, json};

/// The most candidates for one choice.
const TRIES: usize = 30;
/// No operator should read more than this, in percent of the input: runs would be long.
const TRAFFIC_MAX: u64 = 600;

/// The settings that refer to the operators or options of one dataflow.
const OF_ONE_DATAFLOW: [&str; 10] = [
    "pipeline.protect",
    "pipeline.options",
    "pipeline.parallelism",
    "pipeline.service",
    "pipeline.capacity_per_s",
    "pipeline.state_bytes",
    "pipeline.state_changes",
    "pipeline.rescale",
    "network.edges",
    "mixture",
];

/// What a seed asks of its dataflow. It is decided first: few dataflows would meet it by chance.
struct Wish<'a> {
    /// The strategy that must claim something for every operator.
    covered_by: Option<&'a dyn Strategy>,
    rescale: bool,
}

impl Wish<'_> {
    fn is_met(&self, graph: &Graph) -> bool {
        let covers = |strategy| matches!(claims::weakest(strategy, graph), Answer::Claim(_));
        self.covered_by.is_none_or(covers) && !(self.rescale && splittable(graph).is_empty())
    }
}

/// `strategy` has the options that the scenario gives. `None`: the dataflow or input has an error.
pub fn fill(
    gaps: &mut Gaps,
    dice: &mut Dice,
    strategy: Option<&dyn Strategy>,
) -> Option<(Dataflow, Stream)> {
    let may_rescale = strategy.is_some_and(|it| it.built_in().rescales())
        && gaps.is_open("pipeline.rescale")
        && gaps.settings.keys("mixture").is_empty();
    let wish = Wish {
        covered_by: strategy.filter(|_| !dice.one_in(4)),
        rescale: dice.one_in(4) && may_rescale,
    };
    let pipeline = pipeline(gaps, dice, &wish)?;
    let stream = stream::fill(gaps, dice, pipeline)?;
    let mut flow = operators(gaps, dice, pipeline, &stream, &wish)?;
    if gaps.is_open("pipeline.parallelism") && dice.one_in(2) {
        flow =
            first_valid(gaps, "pipeline.parallelism", || parallelism(dice, &flow)).unwrap_or(flow);
    }
    let splittable = splittable(&flow.graph);
    if wish.rescale && !splittable.is_empty() {
        let at = time(gaps.ticks(dice.percent(stream.length_ns, &[10, 25, 40, 55])));
        let rescale = || {
            let to = dice.pick(&[1, 2, 3, 4]);
            let groups = dice.pick(&[128, 128, 5]);
            json!({ "operator": dice.pick(&splittable), "to": to, "at": at, "groups": groups })
        };
        flow = first_valid(gaps, "pipeline.rescale", rescale).unwrap_or(flow);
    }
    Some((flow, stream))
}

/// The pipeline that the scenario names, or a drawn one.
fn pipeline(gaps: &mut Gaps, dice: &mut Dice, wish: &Wish) -> Option<&'static Pipeline> {
    if gaps.has("pipeline.operators") {
        return Some(&pipelines::CUSTOM);
    }
    if gaps.has("pipeline.name") {
        return gaps.settings.text("pipeline.name").and_then(pipelines::find);
    }
    for path in OF_ONE_DATAFLOW {
        if gaps.settings.get(path).is_some_and(|value| *value != json!({})) {
            let wrong = Problem::new(format!("`{path}` needs a dataflow, and `all` draws one"));
            let help = format!("set `pipeline.name` or `pipeline.operators`, or remove `{path}`");
            gaps.settings.key_error(path, wrong.help(help));
            gaps.settings.remove(path);
        }
    }
    if dice.one_in(3) && stream::feeds(gaps, &pipelines::CUSTOM) {
        return Some(&pipelines::CUSTOM);
    }
    let fed: Vec<_> =
        pipelines::ALL.iter().filter(|pipeline| stream::feeds(gaps, pipeline)).collect();
    let wished: Vec<_> = fed
        .iter()
        .copied()
        .filter(|pipeline| wish.is_met(&stream::usual_graph(pipeline)))
        .collect();
    let all = [wished, fed].into_iter().find(|all| !all.is_empty());
    // An input that feeds no pipeline has an error, which the reader reports for any of them.
    let pipeline = all.map_or(&pipelines::ALL[0], |all| dice.pick(&all));
    gaps.fill("pipeline.name", pipeline.name);
    Some(pipeline)
}

/// Draws the options of a built-in pipeline, or the operators of another.
fn operators(
    gaps: &mut Gaps,
    dice: &mut Dice,
    pipeline: &Pipeline,
    stream: &Stream,
    wish: &Wish,
) -> Option<Dataflow> {
    let is_random = pipeline.name == Graph::CUSTOM && gaps.is_open("pipeline.operators");
    let path = |option: &str| format!("pipeline.options.{option}");
    let is_fixed = !is_random && !pipeline.options.iter().any(|doc| gaps.is_open(&path(doc.name)));
    // Windows then hold from a few tuples to several intervals.
    let scale_ns = stream.unit_ns.saturating_mul(3 * INTERVAL).max(stream.spacing_ns * 10);
    let mut last = None;
    for _ in 0..if is_fixed { 1 } else { TRIES } {
        let values: Values = if is_random {
            let operators = graph::draw(dice, gaps.reader.registry.operators(), scale_ns);
            vec![("pipeline.operators".to_string(), operators)]
        } else {
            let options = options::draw(dice, pipeline.options, scale_ns).into_iter();
            let options = options.map(|(option, value)| (path(option), value));
            options.filter(|(path, _)| gaps.is_open(path)).collect()
        };
        let Some(flow) = gaps.flow_with(&values) else { continue };
        let is_light =
            graph::traffic(&flow.graph, stream, |_| 1).values().all(|n| *n <= TRAFFIC_MAX);
        let is_good = is_light && (wish.is_met(&flow.graph) || (!is_random && dice.one_in(4)));
        last = Some((flow, values));
        if is_good || dice.is_plain() {
            break;
        }
    }
    let (flow, values) = last?;
    values.into_iter().for_each(|(path, value)| gaps.fill(&path, value));
    Some(flow)
}

/// Fills a setting with the first drawn value that leaves the dataflow valid.
fn first_valid(gaps: &mut Gaps, path: &str, mut draw: impl FnMut() -> Value) -> Option<Dataflow> {
    let (flow, value) = (0..TRIES / 6).find_map(|_| {
        let value = draw();
        Some((gaps.flow_with(&[(path.to_string(), value.clone())])?, value))
    })?;
    gaps.fill(path, value);
    Some(flow)
}

/// Instances for operators behind an edge that distributes tuples, or behind parallel operators.
fn parallelism(dice: &mut Dice, flow: &Dataflow) -> Value {
    let mut table = Map::new();
    for spec in flow.graph.operators.iter().filter(|spec| spec.is_task()) {
        let forward = spec.inputs.iter().find(|(_, edge)| *edge == Partitioning::Forward);
        let instances = match forward {
            Some((from, _)) => table.get(*from).cloned().filter(|_| dice.one_in(3)),
            None => (!dice.one_in(4)).then(|| dice.pick(&[2, 2, 3]).into()),
        };
        table.extend(instances.map(|instances: Value| (spec.name.to_string(), instances)));
    }
    Value::Object(table)
}

/// The operators whose inputs and state are partitioned by key.
fn splittable(graph: &Graph) -> Vec<&'static str> {
    let all = graph.operators.iter().filter(|spec| {
        spec.inputs.iter().all(|(_, edge)| matches!(edge, Partitioning::Keyed { .. }))
            && matches!(spec.build(), VertexRole::Task(operator) if operator.is_split_by_key())
    });
    all.map(|spec| spec.name).collect()
}
