//! State that is modelled only by its size: that of `pipeline.state_bytes`, and the ids by which a job
//! recognises redelivered inputs.

use aftermath_scenario::config::RunConfig;
use aftermath_scenario::sections::SourceDedup;
use aftermath_systems::operator::Operator;
use aftermath_systems::operators::Padded;
use aftermath_systems::plan::{Plan, Workload};
use aftermath_systems::protocol::{Nanos, OperatorId};

const MILLION: u128 = 1_000_000;

/// An operator with the added state of one of its instances.
pub(super) fn padded(
    operator: Box<dyn Operator>,
    name: &str,
    config: &RunConfig,
    plan: &Plan,
) -> Box<dyn Operator> {
    let interval = plan.settings.interval;
    let given_bytes = config.state_bytes.get(name).copied().unwrap_or(0);
    let given = given_bytes.div_ceil(plan.settings.entry_bytes.max(1));
    let ids = ids_of_instance(name, config, &plan.workload);
    let entries = given.saturating_add(ids);
    if entries == 0 {
        return operator;
    }
    let given_share = config.state_changes.get(name).map_or(0, |share| share.0);
    let retention = retention_ns(config, &plan.workload).max(interval);
    let new_ids = u128::from(ids) * MILLION * u128::from(interval) / u128::from(retention);
    let changed = u128::from(given) * u128::from(given_share) + new_ids;
    let share = changed.div_ceil(entries.into()) as u32;
    Box::new(Padded::new(operator, entries).changing(share, interval))
}

/// For how long the job keeps an id, ns. Without a limit, it keeps those of the whole stream.
fn retention_ns(config: &RunConfig, workload: &Workload) -> Nanos {
    config.cluster.source.dedup_retention.map_or(workload.end_at, |span| span.ns())
}

/// The number of ids that a store has in its steady state, if so many come in a stream of this length.
pub(crate) fn ids_kept(count: u64, length: Nanos, retention: Nanos) -> u64 {
    let kept = u128::from(count) * u128::from(retention) / u128::from(length.max(1));
    kept.try_into().unwrap_or(u64::MAX)
}

/// The ids in one instance of an operator. Those of a source are kept by its first reader.
fn ids_of_instance(name: &str, config: &RunConfig, workload: &Workload) -> u64 {
    if config.cluster.source.dedup != Some(SourceDedup::Id) {
        return 0;
    }
    let operators = &config.graph.operators;
    let mut count = 0;
    for (id, source) in (0..).map(OperatorId).zip(operators) {
        let reader = operators.iter().find(|it| it.inputs.iter().any(|it| it.0 == source.name));
        if source.inputs.is_empty() && reader.is_some_and(|reader| reader.name == name) {
            let inputs = workload.inputs.iter().enumerate();
            let own = inputs.filter(|(number, input)| {
                workload.is_emitted_by(*number, id) && !input.payload.is_watermark()
            });
            count += own.count() as u64;
        }
    }
    let instances = config.parallelism.get(name).copied().unwrap_or(1);
    ids_kept(count, workload.end_at, retention_ns(config, workload)) / u64::from(instances)
}
