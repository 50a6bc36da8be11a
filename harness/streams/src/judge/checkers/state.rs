//! State: each operator instance must end as without faults. All outputs may be right while the
//! state is wrong; the next fault would show it.
//!
//! Reports a leader whose digest differs, an instance without a leader, and a standby with another
//! state although it has the same inputs as its leader.

use super::Comparison;
use crate::world::run::RunLog;
use aftermath_record::record::{Checker, Witness};
use aftermath_systems::kinds::Inputs;
use aftermath_systems::operator::{Digest, OperatorClass, Span};
use aftermath_systems::plan::InstancePlan;
use aftermath_systems::protocol::{NodeId, OperatorId};

/// The replicas with another state than without faults.
pub fn check(case: &Comparison) -> Vec<Witness> {
    check_except(case, &|operator| case.is_judged_by_inputs(operator))
}

/// As [`check`], but the operators for which `may_differ` holds need only have leaders.
pub fn check_except(case: &Comparison, may_differ: &dyn Fn(OperatorId) -> bool) -> Vec<Witness> {
    let systems = &case.run.plan.systems;
    let mut witnesses = Vec::new();
    for instance in &systems.instances {
        let operator = systems.operator(instance.operator);
        if operator.operator().is_none() {
            continue;
        }
        let name = format!("{}/{}", operator.name, instance.index);
        let leading = leader(case.run, instance);
        // Which old tuples a join still has at the end depends on the order in which they came.
        let is_reordered_join = case.run.plan.intake.reorders()
            && systems.graph.operators[instance.operator.index()].kind.inputs == Inputs::Joined;
        let expected = match leading {
            Some(digest) if is_reordered_join => Some(digest.state),
            _ => leader(case.reference, instance).map(|digest| digest.state),
        };
        if leading.is_some() && may_differ(instance.operator) {
            continue;
        }
        // The replicas of an arbitrary operator drift apart.
        let drifts =
            operator.operator().is_some_and(|logic| logic.class() == OperatorClass::Arbitrary);
        let standby = |(number, node): (usize, &NodeId)| {
            let own = case.run.nodes[node.index()].digest.as_ref()?;
            let has_all = own.position == leading?.position && own.state != leading?.state;
            (has_all && !drifts).then(|| (format!("{name}/{number}"), Some(own.state)))
        };
        let standbys = instance.replicas.iter().enumerate().filter_map(standby);
        let of_leader = (name.clone(), leading.map(|digest| digest.state));
        for (subject, found) in std::iter::once(of_leader).chain(standbys) {
            // Tuples that wait in a union are no state: the ledger reports those that never leave.
            let spec = &systems.graph.operators[instance.operator.index()];
            let is_union = spec.kind.name == "union" || (spec.merges && !spec.has_state());
            let only_waits = is_union && systems.output_paths.is_custom() && found.is_some();
            if found != expected && !only_waits {
                witnesses.push(Witness {
                    checker: Checker::State,
                    subject,
                    expected: told(expected),
                    observed: told(found),
                    at_ns: Some(case.run.length_ns),
                });
            }
        }
    }
    witnesses
}

/// Whether a leader that never forgets an input ends with another state than without faults.
pub fn is_wrong_for_good(case: &Comparison) -> bool {
    let systems = &case.run.plan.systems;
    let state = |run, instance| leader(run, instance).map(|digest| digest.state);
    systems.instances.iter().any(|instance| {
        let operator = systems.operator(instance.operator).operator();
        let found = state(case.run, instance);
        operator.is_some_and(|logic| logic.span() == Span::Unbounded)
            && !case.is_judged_by_inputs(instance.operator)
            && found.is_some()
            && found != state(case.reference, instance)
    })
}

/// The instances whose leader ends with another state than in `other`, a run with the same inputs.
pub fn leaders_that_differ(run: &RunLog, other: &RunLog) -> Vec<Witness> {
    let systems = &run.plan.systems;
    let mut witnesses = Vec::new();
    for instance in &systems.instances {
        let operator = systems.operator(instance.operator);
        let [found, expected] = [run, other].map(|run| leader(run, instance).map(|it| it.state));
        if operator.operator().is_some() && found != expected {
            witnesses.push(Witness {
                checker: Checker::State,
                subject: format!("{}/{}", operator.name, instance.index),
                expected: told(expected),
                observed: told(found),
                at_ns: Some(run.length_ns),
            });
        }
    }
    witnesses
}

fn told(state: Option<u64>) -> String {
    state.map_or("no leader".to_string(), |digest| format!("state {digest:016x}"))
}

/// The final state of the leading replica.
fn leader<'r>(run: &'r RunLog, instance: &InstancePlan) -> Option<&'r Digest> {
    run.nodes[run.final_leader(instance)?.index()].digest.as_ref()
}
