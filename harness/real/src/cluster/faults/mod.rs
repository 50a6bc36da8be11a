//! Injects and heals faults. The phase `schedule` decides when, and this module decides how.
//!
//! Each fault belongs to one [`Family`], whose file has both its injection and its healing. All
//! faults take the same steps, and most do nothing in some of them:
//!
//! | step | when | example |
//! |---|---|---|
//! | [`needs_of_node`] | the cluster is built | `power-loss` makes its node keep durable copies |
//! | [`prepare`] | before the nodes start | `clock-offset` sets the clock |
//! | [`inject`] | the fault is due | `process-stop` sends SIGTERM |
//! | [`Active::complete`] | right after that | `process-stop` waits for the exit |
//! | [`Active::heal`] | the fault's time is over | `machine-loss` starts the node on an empty disk |
//!
//! No `match` on a fault has a wildcard arm here. After a new `Effect` is added, the compiler names
//! the translation in `family`, and then each step in the file of the family that it was given to.
//!
//! | module | contents |
//! |---|---|
//! | `active` | takes a fault through the steps, and records what it did |
//! | `family` | assigns each effect to a family, and hands each step to that family |
//! | `process`, `disk`, `clock`, `link`, `delay`, `call` | the six families |
//! | `action` | performs an operator's action from the scenario's list |
//! | `needs` | what a fault needs of its node, and what it does to the node's processes |
//! | `target` | a node that a fault hits |
//! | `names` | resolves names such as `leader` to hosts |
//! | `shapes` | the links that a bridge or a ring cuts |

#![warn(clippy::wildcard_enum_match_arm, clippy::match_wildcard_for_single_variants)]

mod action;
mod active;
mod call;
mod clock;
mod delay;
mod disk;
mod family;
mod link;
mod names;
mod needs;
mod process;
mod shapes;
mod target;

pub use active::{Active, inject};
pub use family::Family;
pub use names::needs_leader;
pub use needs::Needs;

use super::run::Run;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hosts::HostPlace;
use aftermath_core::workload::LoadPlan;

/// The place of a fault as the scenario names it, such as "leader" or "n1 <-> others".
pub fn planned_place(place: &HostPlace) -> String {
    match place {
        HostPlace::Host(name) | HostPlace::Marked(name) => name.clone(),
        HostPlace::Link { from, to, both_ways } => {
            link::describe(&from.join(", "), &to.join(", "), *both_ways)
        }
    }
}

/// The combined needs of all faults that may hit a node. Tracers and durable copies slow a node
/// down, so a node gets them only if one of its faults needs them.
///
/// Needs change the calls that a node's agent makes, and with them the whole run. The runs of a
/// sweep must be equal until their faults start, so all of them are ready for a power loss.
pub fn needs_of_node(spec: &ClusterSpec, plan: &LoadPlan, node: &str) -> Needs {
    let loss = if plan.follows_steps { disk::Loss::Unsynced } else { disk::Loss::Nothing };
    needs_of_faults(spec, plan, node).union(disk::needs_for_loss(loss))
}

/// The nodes whose disks a fault of the plan can take back to what was synced.
pub fn nodes_with_copies(spec: &ClusterSpec, plan: &LoadPlan) -> Vec<String> {
    let nodes = spec.nodes().map(|(node, _)| node);
    nodes.filter(|node| needs_of_faults(spec, plan, node).durable_copies).collect()
}

/// Whether the run follows which host changes which file of the machine, so that faults of a disk reach
/// those files. In real time that takes a tracer, which only some of those faults bring along.
pub fn needs_claims(spec: &ClusterSpec, plan: &LoadPlan) -> bool {
    let mut needs = plan.faults.iter().map(|fault| Family::of(fault).needs());
    needs.any(|it| it.traced_syncs || (spec.deterministic && (it.data_on_disk || it.own_files)))
}

fn needs_of_faults(spec: &ClusterSpec, plan: &LoadPlan, node: &str) -> Needs {
    let faults = plan.faults.iter().filter(|fault| may_hit(spec, &fault.place, node));
    faults.map(|fault| Family::of(fault).needs()).fold(Needs::default(), Needs::union)
}

/// Whether a fault in this place may hit the node. A name such as `leader` is resolved only when
/// the fault starts, so it may stand for any node.
fn may_hit(spec: &ClusterSpec, place: &HostPlace, node: &str) -> bool {
    match place {
        HostPlace::Host(name) | HostPlace::Marked(name) => {
            !spec.has_name(name) || spec.expand(name).iter().any(|named| named == node)
        }
        HostPlace::Link { .. } => false,
    }
}

/// Applies the faults that are on before the nodes start.
pub fn prepare(run: &Run) {
    for (number, fault) in run.plan.faults.iter().enumerate() {
        if !fault.settings.effect().starts_with_run() {
            continue;
        }
        let name = planned_place(&fault.place);
        for node in run.nodes.iter().filter(|node| names::is_called(node, &name)) {
            Family::of(fault).prepare(number, node);
        }
    }
}
