//! Assigns each effect to a family of faults, and hands each step of a fault to its family.
//!
//! `Effect` covers all backends. It is translated once, here, into enums that have only what a
//! cluster can inject, so that each family can list all of its cases.

use super::call::{self, CallFault};
use super::clock;
use super::delay::{self, DelayFault};
use super::disk::{self, DiskFault, Loss};
use super::link::LinkFault;
use super::needs::{Needs, Outage};
use super::process::{self, ProcessFault};
use super::shapes::Shape;
use super::target::Target;
use crate::cluster::node::Node;
use crate::cluster::node::disk::Damage;
use crate::error::Result;
use aftermath_core::faults::{ClockEffect, ClusterEffect, Effect, Left, LinkEffect, StorageEffect};
use aftermath_core::hosts::HostFault;
use std::time::Instant;

/// A fault of a cluster, by the part that it hits.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Family {
    Process(ProcessFault),
    Disk(DiskFault),
    Clock(ClockEffect),
    Link(LinkFault),
    Delay(DelayFault),
    Call(CallFault),
}

impl Family {
    /// # Panics
    /// If clusters do not support the fault. `preflight` rejects such a plan.
    pub fn of(fault: &HostFault) -> Family {
        translate(fault.settings.effect()).expect("the plan has been validated")
    }

    /// The fault as one of links; `None` if it hits hosts.
    pub fn link(self) -> Option<LinkFault> {
        match self {
            Family::Link(fault) => Some(fault),
            Family::Process(_)
            | Family::Disk(_)
            | Family::Clock(_)
            | Family::Delay(_)
            | Family::Call(_) => None,
        }
    }

    pub fn needs(self) -> Needs {
        match self {
            Family::Process(fault) => process::needs(fault),
            Family::Disk(fault) => disk::needs(fault),
            Family::Clock(change) => clock::needs(change),
            Family::Link(_) | Family::Delay(_) | Family::Call(_) => Needs::default(),
        }
    }

    pub(super) fn outage(self) -> Outage {
        match self {
            Family::Process(fault) => process::outage(fault),
            Family::Disk(fault) => disk::outage(fault),
            Family::Clock(_) | Family::Link(_) | Family::Delay(_) | Family::Call(_) => Outage::None,
        }
    }

    /// Applies a fault that starts with the run to a node that has not started yet.
    pub(super) fn prepare(self, number: usize, node: &Node) {
        match self {
            Family::Process(fault) => process::prepare(fault, node),
            Family::Clock(change) => clock::prepare(change, number, node),
            Family::Disk(_) | Family::Link(_) | Family::Delay(_) | Family::Call(_) => {
                unreachable!("{self:?} cannot start with the run")
            }
        }
    }

    /// Injects the fault into one node. A fault of links has no targets, only rules for the switch.
    pub(super) fn inject(self, target: &Target) -> Result<()> {
        match self {
            Family::Process(fault) => process::inject(fault, target)?,
            Family::Disk(fault) => disk::inject(fault, target)?,
            Family::Clock(change) => clock::inject(change, target),
            Family::Delay(fault) => delay::inject(fault, target)?,
            Family::Call(fault) => call::inject(fault, target)?,
            Family::Link(_) => {}
        }
        Ok(())
    }

    /// Does the part of the injection that takes time.
    pub(super) fn complete(self, target: &Target, started: Instant) -> Result<()> {
        match self {
            Family::Process(fault) => process::complete(fault, target, started),
            Family::Disk(_)
            | Family::Clock(_)
            | Family::Link(_)
            | Family::Delay(_)
            | Family::Call(_) => Ok(()),
        }
    }

    pub(super) fn heal(self, target: &Target) -> Result<()> {
        match self {
            Family::Process(fault) => process::heal(fault, target)?,
            Family::Disk(fault) => disk::heal(fault, target)?,
            Family::Clock(_) => clock::heal(target),
            Family::Delay(fault) => delay::heal(fault, target),
            Family::Call(_) => call::heal(target)?,
            Family::Link(_) => {}
        }
        Ok(())
    }

    /// Does the part of the healing that takes time.
    pub(super) fn recover(self, target: &Target) -> Result<()> {
        match self {
            Family::Process(fault) => process::recover(fault, target.node),
            Family::Disk(_)
            | Family::Clock(_)
            | Family::Link(_)
            | Family::Delay(_)
            | Family::Call(_) => Ok(()),
        }
    }
}

/// The fault that has this effect on a cluster; `None` if no cluster or application can have it.
fn translate(effect: Effect) -> Option<Family> {
    use Family::{Call, Clock, Delay, Disk, Link, Process};
    Some(match effect {
        Effect::Crash { closes_connections, leaves, .. } => {
            let loss = match leaves {
                Left::Written => Loss::Nothing,
                Left::Synced | Left::Chosen => Loss::Unsynced,
                Left::Nothing => Loss::Everything,
                Left::SizeOrData => return None,
            };
            Process(ProcessFault::Crash { closes_connections, loss })
        }
        Effect::Terminate { grace_ns } => Process(ProcessFault::Stop { grace_ns }),
        Effect::Pause { .. } => Process(ProcessFault::Pause),
        Effect::Command => Process(ProcessFault::Command),
        Effect::Cluster(ClusterEffect::LateStart) => Process(ProcessFault::LateStart),

        Effect::Cluster(ClusterEffect::LoseReply) => Call(CallFault::LostReply),
        Effect::Cluster(ClusterEffect::LoseRequest) => Call(CallFault::LostRequest),
        Effect::Cluster(ClusterEffect::ErrorReply { after_effect }) => {
            Call(CallFault::ErrorReply { after_effect })
        }

        Effect::Storage(StorageEffect::Slow { by_ns }) => Disk(DiskFault::SlowSyncs { by_ns }),
        Effect::Storage(StorageEffect::Refuse { millionths }) => {
            Disk(DiskFault::FailingSyncs { millionths })
        }
        Effect::Storage(StorageEffect::Tear) => Disk(DiskFault::Tear),
        Effect::Cluster(ClusterEffect::Full) => Disk(DiskFault::Full),
        Effect::Cluster(ClusterEffect::Corrupt { bytes }) => {
            Disk(DiskFault::Damage(Damage::Corrupt { bytes }))
        }
        Effect::Cluster(ClusterEffect::Truncate { bytes }) => {
            Disk(DiskFault::Damage(Damage::Truncate { bytes }))
        }

        Effect::Clock(change) => Clock(change),

        Effect::Link(LinkEffect::Cut) => Link(LinkFault::Cut),
        Effect::Link(LinkEffect::Slow { by_ns, jitter_ns }) => {
            Link(LinkFault::Slow { by_ns, jitter_ns })
        }
        Effect::Link(LinkEffect::Lose { millionths }) => Link(LinkFault::Lose { millionths }),
        Effect::Link(LinkEffect::Again { millionths, within_ns, .. }) => {
            Link(LinkFault::Redeliver { millionths, within_ns })
        }
        Effect::Cluster(ClusterEffect::Bridge) => Link(LinkFault::Split(Shape::Bridge)),
        Effect::Cluster(ClusterEffect::Ring) => Link(LinkFault::Split(Shape::Ring)),

        Effect::Cluster(ClusterEffect::StallThread) => Delay(DelayFault::Thread),
        Effect::Preempt { .. } => Delay(DelayFault::Preemption),
        Effect::Cluster(ClusterEffect::DelayMessage) => Delay(DelayFault::Message),
        Effect::Cluster(ClusterEffect::Overlap) => Delay(DelayFault::Overlap),

        Effect::SlowServices { .. }
        | Effect::Storage(StorageEffect::FailMidway { .. } | StorageEffect::Lose { .. })
        | Effect::Link(
            LinkEffect::Hold
            | LinkEffect::LoseHeartbeats { .. }
            | LinkEffect::Copy { .. }
            | LinkEffect::Delay { .. }
            | LinkEffect::Reset { .. }
            | LinkEffect::Vanish,
        ) => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::faults::ALL;
    use aftermath_core::hosts::{Capabilities, Feature};
    use aftermath_core::seed::Seed;

    #[test]
    fn each_fault_that_clusters_declare_has_a_family() {
        let backend = Capabilities::DETERMINISTIC_APPLICATIONS;
        let mut draw = Seed(1).stream("test");
        for entry in ALL {
            let default = (entry.default)();
            let has_family = translate(default.effect()).is_some();
            assert_eq!(has_family, backend.injects(entry), "{}", entry.name);
            let drawn = (0..50).map(|_| (entry.draw)(&mut draw));
            for settings in drawn.chain([default.clone().with_disk_options(), default]) {
                if backend.supports(Feature::fault(&settings)) {
                    let effect = settings.effect();
                    let hits_links = translate(effect).map(|family| family.link().is_some());
                    let is_planned_as_link =
                        matches!(effect, Effect::Link(_)) || effect.splits_nodes();
                    assert_eq!(hits_links, Some(is_planned_as_link), "{settings:?}");
                }
            }
        }
    }
}
