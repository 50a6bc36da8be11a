//! Counts the machines that a job occupies under its strategy.
//!
//! The simulator gives every protected instance spares of its own, under every strategy. Nobody
//! would deploy that: an empty spare can replace any instance, so a job keeps one pool of them. A
//! standby that holds an instance's state serves only that instance. With four instances and
//! `spares = 1`:
//!
//! | Strategy | Leaders | Standbys | Empty spares | Coordinators | Machines |
//! |---|--:|--:|--:|--:|--:|
//! | `upstream-backup` | 4 | 0 | 1 | 0 | 5 |
//! | `checkpoint-rollback` | 4 | 0 | 1 | 1 | 6 |
//! | `passive-standby`, `active-standby` | 4 | 4 | 0 | 0 | 8 |

use crate::world::run::RunLog;
use aftermath_systems::plan::{Feed, InstancePlan, OperatorRole, Plan};

/// The machines of the reference run, without sources and sinks. A rescaled operator counts with
/// the larger of its two numbers of instances.
pub fn machines(reference: &RunLog) -> u64 {
    let systems = &reference.plan.systems;
    let mut dedicated = 0;
    let mut empty_spares = 0;
    let mut coordinators = 0;
    for instance in &systems.instances {
        match systems.operator(instance.operator).role {
            OperatorRole::Task(_) => {
                let with_state = replicas_with_state(reference, instance);
                dedicated += with_state;
                empty_spares = empty_spares.max(instance.replicas.len() - with_state);
            }
            // One JobManager serves all regions of a job.
            OperatorRole::Coordinator => coordinators = coordinators.max(instance.replicas.len()),
            OperatorRole::Source | OperatorRole::Sink => {}
        }
    }
    (dedicated + empty_spares + coordinators) as u64
}

/// Whether the standbys of an instance process its inputs too.
pub(super) fn has_active_standbys(plan: &Plan, instance: &InstancePlan) -> bool {
    let mut feeds = instance.inputs.iter().map(|channel| plan.contract(*channel).feed);
    instance.replicas.len() > 1 && feeds.any(|feed| feed == Feed::AllReplicas)
}

/// The leader of an instance, and the standbys that it keeps up to date.
fn replicas_with_state(reference: &RunLog, instance: &InstancePlan) -> usize {
    if has_active_standbys(&reference.plan.systems, instance) {
        return instance.replicas.len();
    }
    let Some((leader, others)) = instance.replicas.split_first() else { return 0 };
    let standbys = &reference.nodes[leader.index()].log.state_writes.standbys;
    1 + others.iter().filter(|replica| standbys.contains(replica)).count()
}
