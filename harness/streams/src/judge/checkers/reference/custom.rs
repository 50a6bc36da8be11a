//! The answer of a custom dataflow, computed operator by operator on whole lists, without operator
//! code, streams or ids. Outputs are compared by sink, schedule and content.
//!
//! There is no answer behind an operator of the user's or a window of processing time.

use crate::world::run::RunLog;
use aftermath_judge::outputs::Names;
use aftermath_record::record::{Checker, Witness};
use aftermath_record::words::{plural, seconds};
use aftermath_systems::dataflow::OperatorSpec;
use aftermath_systems::plan::{InstancePlan, OperatorRole, Partitioning, Plan};
use aftermath_systems::protocol::{Field, Nanos, OperatorId, Payload};
use aftermath_systems::rescale::partition;
use std::collections::BTreeMap;

/// A tuple with its schedule.
type Row = (Nanos, Payload);

/// The first output that a sink has received more or less often than the answer says.
pub fn check(reference: &RunLog) -> Option<Witness> {
    let systems = &reference.plan.systems;
    // By operator and instance; `None` if there is no answer.
    let mut emitted: Vec<Option<Vec<Vec<Row>>>> = Vec::new();
    for (id, spec) in (0..).map(OperatorId).zip(&systems.graph.operators) {
        let operator = systems.operator(id);
        if matches!(operator.role, OperatorRole::Sink) {
            let expected = received(systems, id, 0, &emitted);
            if let Some(witness) = expected.and_then(|expected| compare(reference, id, &expected)) {
                return Some(witness);
            }
        }
        let instances = (0..operator.instances.len()).map(|instance| match operator.role {
            OperatorRole::Sink => None,
            OperatorRole::Source => {
                Some(share(systems, systems.instance(operator.instances[instance])))
            }
            _ => apply(spec, received(systems, id, instance, &emitted)?),
        });
        let mut outputs: Option<Vec<Vec<Row>>> = instances.collect();
        outputs.iter_mut().flatten().for_each(Vec::shrink_to_fit);
        emitted.push(outputs);
        // Lists that no later operator reads are freed.
        for (rows, sender) in emitted.iter_mut().zip(&systems.operators) {
            if sender.outputs.iter().all(|edge| systems.edge(*edge).to <= id) {
                *rows = None;
            }
        }
    }
    None
}

fn compare(reference: &RunLog, sink: OperatorId, expected: &[(usize, &Row)]) -> Option<Witness> {
    let systems = &reference.plan.systems;
    // A watermark may close a window before the next tuple does.
    let has_watermarks =
        !systems.clocks.is_empty() || systems.edges.iter().any(|edge| edge.has_watermarks);
    let schedule = |at: Nanos, payload: &Payload| match payload {
        Payload::Record(_) if has_watermarks => 0,
        _ => systems.workload.end_at.min(at),
    };
    let expected = expected.iter().map(|(_, (at, payload))| (schedule(*at, payload), payload));
    let arrived = reference
        .deliveries
        .iter()
        .filter(|output| systems.output_paths.sink(&output.semantic) == Some(sink));
    let arrived = arrived.map(|output| match &output.payload {
        payload @ Payload::Record(_) if has_watermarks => (0, payload),
        payload => (output.scheduled, payload),
    });
    let mut lists: [Vec<_>; 2] = [expected.collect(), arrived.collect()];
    lists.iter_mut().for_each(|list| list.sort_unstable());
    let same = lists[0].iter().zip(&lists[1]).take_while(|(a, b)| a == b).count();
    let (at, payload) = *lists.iter().filter_map(|list| list.get(same)).min()?;
    let [wanted, found] =
        lists.map(|list| list.iter().filter(|row| **row == (at, payload)).count() as u64);
    let value = reference.value(payload);
    let sink = &systems.operator(sink).name;
    Some(Witness {
        checker: Checker::Reference,
        subject: format!("{value} at `{sink}`, for the input at {}", seconds(at)),
        expected: plural(wanted, "output"),
        observed: format!("{found} in the reference run"),
        at_ns: None,
    })
}

fn share(systems: &Plan, source: &InstancePlan) -> Vec<Row> {
    let inputs = systems.workload.inputs.iter().enumerate();
    let own = inputs.filter(|(number, input)| {
        systems.workload.is_emitted_at(*number, source) && !input.payload.is_watermark()
    });
    own.map(|(_, input)| (input.scheduled, input.payload.clone())).collect()
}

/// The tuples that reach an instance, each with the number of its input, in the order of schedule,
/// input and sending instance.
fn received<'a>(
    systems: &Plan,
    id: OperatorId,
    instance: usize,
    emitted: &'a [Option<Vec<Vec<Row>>>],
) -> Option<Vec<(usize, &'a Row)>> {
    let operator = systems.operator(id);
    let instances = operator.instances.len();
    let mut rows = Vec::new();
    for (input, edge) in operator.inputs.iter().map(|edge| systems.edge(*edge)).enumerate() {
        for (sender, sent) in emitted[edge.from.index()].as_ref()?.iter().enumerate() {
            let arrives = |(_, payload): &&Row| match edge.partitioning {
                Partitioning::Forward => instances == 1 || sender == instance,
                Partitioning::Keyed { column } => {
                    payload.key(column).is_none_or(|key| partition(key, instances) == instance)
                }
                Partitioning::Broadcast => true,
            };
            rows.extend(sent.iter().filter(arrives).map(|row| (input, row)));
        }
    }
    rows.sort_by_key(|(_, (at, _))| *at);
    Some(rows)
}

/// A key-value pair that an instance receives.
#[derive(Clone, Copy)]
struct Pair {
    input: usize,
    at: Nanos,
    key: u32,
    value: i64,
}

impl Pair {
    fn with(&self, value: i64) -> Row {
        (self.at, Payload::Pair { key: self.key, value })
    }
}

fn apply(spec: &OperatorSpec, rows: Vec<(usize, &Row)>) -> Option<Vec<Row>> {
    let whole = rows.iter().map(|(_, row)| (*row).clone());
    match spec.kind.name {
        "union" => return Some(whole.collect()),
        "map" => return Some(whole.map(doubled).collect()),
        _ => {}
    }
    let pairs = rows.iter().filter_map(|(input, (at, payload))| match *payload {
        Payload::Pair { key, value } => Some(Pair { input: *input, at: *at, key, value }),
        _ => None,
    });
    let pairs: Vec<Pair> = pairs.collect();
    drop(rows);
    let window = || spec.options.duration("window");
    Some(match spec.kind.name {
        "filter" => {
            let kept = pairs.iter().filter(|pair| passes(spec, pair));
            kept.map(|pair| pair.with(pair.value)).collect()
        }
        "rekey" => pairs.iter().map(|pair| rekeyed(spec, pair)).collect(),
        "count" => running(&pairs, |_| 1),
        "sum" => running(&pairs, |pair| pair.value),
        "sliding-window" => sliding(&pairs, window()?),
        "tumbling-window" => results(spec, tumbling(&pairs, window()?)),
        "hopping-window" => results(
            spec,
            hopping(&pairs, spec.options.duration("size")?, spec.options.duration("hop")?),
        ),
        "session-window" => results(spec, sessions(&pairs, spec.options.duration("gap")?)),
        "join" => join(&pairs, window()?),
        _ => return None,
    })
}

fn doubled((at, payload): Row) -> Row {
    match payload {
        Payload::Pair { key, value } => {
            (at, Payload::Pair { key, value: value.wrapping_add(value).wrapping_add(1) })
        }
        record => (at, record),
    }
}

fn passes(filter: &OperatorSpec, pair: &Pair) -> bool {
    match filter.options.choice("keep") {
        "even-values" => pair.value & 1 == 0,
        "odd-values" => pair.value & 1 == 1,
        "even-keys" => pair.key & 1 == 0,
        "odd-keys" => pair.key & 1 == 1,
        _ => pair.value < filter.options.number("below") as i64,
    }
}

fn running(pairs: &[Pair], step: fn(&Pair) -> i64) -> Vec<Row> {
    let mut totals: BTreeMap<u32, i64> = BTreeMap::new();
    let rows = pairs.iter().map(|pair| {
        let total = totals.entry(pair.key).or_default();
        *total = total.wrapping_add(step(pair));
        pair.with(*total)
    });
    rows.collect()
}

fn sliding(pairs: &[Pair], window: Nanos) -> Vec<Row> {
    let mut prefix_sums = vec![0i64];
    let rows = pairs.iter().enumerate().map(|(number, pair)| {
        prefix_sums.push(prefix_sums[number].wrapping_add(pair.value));
        let first = pairs.partition_point(|old| old.at + window <= pair.at);
        pair.with(prefix_sums[number + 1].wrapping_sub(prefix_sums[first]))
    });
    rows.collect()
}

fn rekeyed(rekey: &OperatorSpec, pair: &Pair) -> Row {
    let old = if rekey.options.choice("by") == "value" { pair.value } else { pair.key.into() };
    let key = old.rem_euclid(rekey.options.number("keys") as i64) as u32;
    Pair { key, ..*pair }.with(pair.value)
}

/// One window of one key.
struct Window {
    key: u32,
    last_instant: Nanos,
    /// The schedule of the tuple that closes it. `Nanos::MAX` stands for the end of the input.
    closed: Nanos,
    count: i64,
    sum: i64,
    max: i64,
}

impl Window {
    /// The window of each key that has some of these `members`. The first later pair closes it.
    fn of(
        members: &[Pair],
        last_instant: Nanos,
        all: &[Pair],
    ) -> impl Iterator<Item = Window> + use<> {
        let next = all.partition_point(|pair| pair.at <= last_instant);
        let closed = all.get(next).map_or(Nanos::MAX, |pair| pair.at);
        let mut windows = BTreeMap::new();
        for &Pair { key, value, .. } in members {
            let empty = Window { key, last_instant, closed, count: 0, sum: 0, max: value };
            let window = windows.entry(key).or_insert(empty);
            window.count += 1;
            window.sum = window.sum.wrapping_add(value);
            window.max = window.max.max(value);
        }
        windows.into_values()
    }
}

fn results(spec: &OperatorSpec, windows: Vec<Window>) -> Vec<Row> {
    let result = spec.options.choice("result");
    let row = |Window { key, last_instant, closed, count, sum, max }| match result {
        "count" => (last_instant, Payload::Pair { key, value: count }),
        "sum" => (last_instant, Payload::Pair { key, value: sum }),
        "max" => (last_instant, Payload::Pair { key, value: max }),
        _ => (closed, Payload::Record([count, sum].map(Field::Integer).into())),
    };
    windows.into_iter().map(row).collect()
}

fn tumbling(pairs: &[Pair], window: Nanos) -> Vec<Window> {
    let all = pairs.chunk_by(|a, b| a.at / window == b.at / window);
    let last_instant = |pair: &Pair| pair.at - pair.at % window + window - 1;
    all.flat_map(|members| Window::of(members, last_instant(&members[0]), pairs)).collect()
}

fn hopping(pairs: &[Pair], size: Nanos, hop: Nanos) -> Vec<Window> {
    let mut windows = Vec::new();
    let mut end = size % hop;
    loop {
        let from_start = &pairs[pairs.partition_point(|pair| pair.at + size < end)..];
        let Some(oldest) = from_start.first() else { return windows };
        if end <= oldest.at {
            // The windows that end before the oldest pair are empty.
            end += ((oldest.at - end) / hop + 1) * hop;
        } else {
            let members = &from_start[..from_start.partition_point(|pair| pair.at < end)];
            windows.extend(Window::of(members, end - 1, pairs));
            end += hop;
        }
    }
}

/// A session closes with the first tuple of any key that is more than a gap after its last one.
fn sessions(pairs: &[Pair], gap: Nanos) -> Vec<Window> {
    let mut by_key = pairs.to_vec();
    by_key.sort_by_key(|pair| pair.key);
    let mut windows = Vec::new();
    for members in by_key.chunk_by(|a, b| a.key == b.key && b.at <= a.at + gap) {
        let end = members[members.len() - 1].at + gap;
        let session = Window::of(members, end, pairs);
        windows.extend(session.map(|window| Window { last_instant: end - 1, ..window }));
    }
    windows.sort_by_key(|window| window.last_instant);
    windows
}

fn join(pairs: &[Pair], window: Nanos) -> Vec<Row> {
    let mut earlier: BTreeMap<(usize, u32), Vec<Pair>> = BTreeMap::new();
    let mut rows = Vec::new();
    for pair in pairs {
        let others = earlier.entry((1 - pair.input, pair.key)).or_default();
        others.retain(|other| other.at + window > pair.at);
        for other in others {
            let (left, right) = if pair.input == 0 { (pair, &*other) } else { (&*other, pair) };
            rows.push(pair.with(left.value.wrapping_mul(1_000).wrapping_add(right.value)));
        }
        earlier.entry((pair.input, pair.key)).or_default().push(*pair);
    }
    rows
}
