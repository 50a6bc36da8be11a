//! The input of a sample of the keys (`input.scale`).
//!
//! A random sample would load the instances of an operator unevenly, and the slowest instance
//! decides a recovery. At a load of 80 %, for example, an instance with 10 % more tuples needs 67 %
//! longer to catch up. So the sample is balanced in three ways:
//!
//! 1. Each instance gets the share of the keys that it has in the whole job.
//! 2. Each instance gets that share of the tuples in any period, to within a few tuples.
//! 3. The values on each route are spread evenly, so that a filter passes its share.
//!
//! Among the keys of an instance, the key of each tuple is still drawn at random. Joins therefore
//! find as many matches, and windows as many different keys, as in the whole job. Their outputs
//! remain random, and [`has_random_load`] tells the judge which operators read them.

mod balance;
mod splits;

pub(super) use splits::source_partition;

use aftermath_core::seed::{Draw, Seed};
use aftermath_scenario::config::{InputConfig, RunConfig};
use aftermath_systems::dataflow::{Graph, OperatorSpec, VertexRole};
use aftermath_systems::kinds::Inputs;
use aftermath_systems::operator::Span;
use aftermath_systems::protocol::{Nanos, Payload};
use balance::Balance;
use splits::{KEYS_COUNTED_MAX, Split};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

const MILLION: u64 = 1_000_000;
const HOT_KEY: u32 = 0;
/// Generated values are 1 to this number.
const VALUES: u64 = 100;
/// The step from one value of a route to the next. It is close to the golden ratio of [`VALUES`],
/// which spreads any run of values evenly, and it is odd, so that even and odd values alternate.
const VALUE_STEP: u64 = 61;
/// The fewest tuples of one instance that the window of a self-join must hold. Balancing then
/// removes at most one match in 40.
const SELF_JOIN_TUPLES_MIN: u64 = 20;

/// The tuples of a sample, or `None` if the input is no sample. `turns` has the source of each
/// tuple, as its index among the sources.
pub(super) fn payloads(
    config: &RunConfig,
    seed: Seed,
    turns: impl Iterator<Item = usize>,
) -> Option<Vec<Payload>> {
    let InputConfig::Generated { tuples, keys, hot } = config.input else { return None };
    if config.scale == 1 || keys == 1 {
        return None;
    }
    let first_key = u32::from(hot.0 > 0);
    let whole_keys = u64::from(first_key)..u64::from(keys) * config.scale;
    let sources: Vec<_> = config.graph.operators.iter().filter(|spec| is_source(spec)).collect();
    let all_splits = splits::of_sources(config, &sources, &whole_keys);
    let mut sampler = Sampler {
        draw: seed.stream("workload"),
        keys: Keys::choose(first_key..keys, all_splits),
        hot_ppm: hot.0.into(),
        balances_tuples: balances_tuples(config),
    };
    let mut states: Vec<SourceState> = sources
        .iter()
        .map(|source| SourceState::new(splits::of_sources(config, &[source], &whole_keys)))
        .collect();
    Some(turns.take(tuples as usize).map(|source| sampler.next(&mut states[source])).collect())
}

/// The keys of the sample, without the hot key.
enum Keys {
    Chosen(Vec<u32>),
    /// So many keys are even enough as they are.
    All(Range<u32>),
}

impl Keys {
    /// Chooses as many keys as `range` has, from its start upwards.
    fn choose(range: Range<u32>, splits: Vec<Split>) -> Keys {
        if range.len() as u64 > KEYS_COUNTED_MAX {
            return Keys::All(range);
        }
        let mut balance = Balance::new(splits);
        let mut candidates = range.start..;
        Keys::Chosen(range.map(|_| balance.choose(&mut candidates)).collect())
    }

    fn draw(&self, draw: &mut Draw) -> u32 {
        match self {
            Keys::Chosen(keys) => keys[draw.below(keys.len() as u64) as usize],
            Keys::All(range) => range.start + draw.below(range.len() as u64) as u32,
        }
    }
}

/// What one source has emitted so far. Each source is balanced alone, because an operator may read
/// only some of them.
struct SourceState {
    balance: Balance,
    /// How far the hot key is behind its share, in millionths of a tuple.
    hot_due: u64,
    /// The last value of each route, from 0.
    last_values: BTreeMap<u64, u64>,
}

impl SourceState {
    fn new(splits: Vec<Split>) -> SourceState {
        SourceState { balance: Balance::new(splits), hot_due: 0, last_values: BTreeMap::new() }
    }
}

struct Sampler {
    draw: Draw,
    keys: Keys,
    hot_ppm: u64,
    balances_tuples: bool,
}

impl Sampler {
    fn next(&mut self, source: &mut SourceState) -> Payload {
        if !self.balances_tuples {
            // Only a self-join gets here, and a sample with a join has no hot key.
            let key = self.keys.draw(&mut self.draw);
            return Payload::Pair { key, value: 1 + self.draw.below(VALUES) as i64 };
        }
        source.hot_due += self.hot_ppm;
        let key = if source.hot_due >= MILLION {
            source.hot_due -= MILLION;
            HOT_KEY
        } else {
            source.balance.choose(std::iter::repeat_with(|| self.keys.draw(&mut self.draw)))
        };
        let route = source.balance.route(key);
        let value = source.last_values.entry(route).or_insert_with(|| self.draw.below(VALUES));
        *value = (*value + VALUE_STEP) % VALUES;
        Payload::Pair { key, value: 1 + *value as i64 }
    }
}

/// The mean time between two sampled tuples of one instance of the widest operator, ns.
pub fn tuple_gap_ns(config: &RunConfig) -> Nanos {
    let widest = config.graph.operators.iter().map(|spec| config.instances(spec.name)).max();
    config.pace.spacing().unwrap_or(0).saturating_mul(widest.unwrap_or(1).into())
}

/// Whether tuples can be balanced over time. Balancing keeps the tuples of one source and instance
/// apart, so a join of a source with itself would miss matches in a short window.
fn balances_tuples(config: &RunConfig) -> bool {
    let shortest = tuple_gap_ns(config).saturating_mul(SELF_JOIN_TUPLES_MIN);
    let operators = config.graph.operators.iter();
    let mut windows = operators.filter(|spec| is_self_join(&config.graph, spec)).map(window_ns);
    windows.all(|window| window.is_none_or(|window| window >= shortest))
}

/// Whether the number of tuples that reach an instance of this operator is left to chance.
pub fn has_random_load(config: &RunConfig, spec: &OperatorSpec) -> bool {
    let graph = &config.graph;
    !balances_tuples(config)
        || upstream(graph, spec).into_iter().any(|sender| emits_at_random(graph, sender))
}

/// Whether an operator has a random number of outputs, even if its inputs are balanced.
fn emits_at_random(graph: &Graph, spec: &OperatorSpec) -> bool {
    if spec.kind.name == "filter" {
        // The values that an operator with state computes are not spread evenly.
        return upstream(graph, spec).into_iter().any(OperatorSpec::has_state);
    }
    spec.is_task() && !spec.kind.keeps_every_tuple
}

fn is_source(spec: &OperatorSpec) -> bool {
    spec.inputs.is_empty()
}

/// Whether an operator is a join whose two inputs come from a common source.
fn is_self_join(graph: &Graph, spec: &OperatorSpec) -> bool {
    let [(left, _), (right, _)] = spec.inputs[..] else { return false };
    spec.kind.inputs == Inputs::Joined
        && !with_upstream(graph, [left]).is_disjoint(&with_upstream(graph, [right]))
}

fn window_ns(spec: &OperatorSpec) -> Option<Nanos> {
    let VertexRole::Task(operator) = spec.build() else { return None };
    let Span::Bounded(window) = operator.span() else { return None };
    Some(window)
}

/// The operators whose outputs reach `spec`, directly or through others.
fn upstream<'g>(graph: &'g Graph, spec: &OperatorSpec) -> Vec<&'g OperatorSpec> {
    let names = with_upstream(graph, spec.inputs.iter().map(|(from, _)| *from));
    graph.operators.iter().filter(|other| names.contains(other.name)).collect()
}

/// These names, and those of all operators upstream of them.
fn with_upstream(
    graph: &Graph,
    names: impl IntoIterator<Item = &'static str>,
) -> BTreeSet<&'static str> {
    let mut names: BTreeSet<_> = names.into_iter().collect();
    for spec in graph.operators.iter().rev() {
        if names.contains(spec.name) {
            names.extend(spec.inputs.iter().map(|(from, _)| *from));
        }
    }
    names
}
