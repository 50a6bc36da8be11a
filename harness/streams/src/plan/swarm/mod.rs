//! The swarm of a recovery strategy.
//!
//! A swarm that stays within claims draws a fault again if the strategy would claim nothing for the
//! schedule (`promised`). It asks the strategy itself; the judge asks the same question after the
//! run, about the faults as they really happened. So strategies with different claims get different
//! schedules.

pub mod aimed;
mod effective;
mod place;
pub mod points;
mod promised;

use crate::plan::{RunPlan, at_instant};
use aftermath_core::faults::{FaultEntry, Place};
use aftermath_core::seed::{Draw, Seed};
use aftermath_judge::plan::swarm::{Drawn, FaultSpace, instant, schedule};
use aftermath_scenario::config::{FaultConfig, FaultPlace, Swarm, Target};
use aftermath_systems::protocol::Nanos;
use place::Places;
use promised::Promised;

/// # Panics
/// When the swarm is aimed.
pub fn draw(swarm: &Swarm, plan: &RunPlan, seed: Seed) -> Drawn {
    assert!(!swarm.aimed, "an aimed schedule needs runs: plan it with `aim::plan`");
    let places = Places::new(plan, swarm.sources);
    let promised = Promised::new(plan, swarm.overlap);
    let mut space = Dataflow { swarm, plan, places, promised };
    let mut faults = schedule(&mut seed.stream("swarm"), swarm, &swarm.kinds(), &mut space);
    FaultConfig::number(&mut faults);
    Drawn { faults, beyond_claims: swarm.beyond_claims }
}

struct Dataflow<'a> {
    swarm: &'a Swarm,
    plan: &'a RunPlan,
    places: Places<'a>,
    promised: Promised<'a>,
}

impl FaultSpace for Dataflow<'_> {
    fn clear(&mut self) {
        self.promised = Promised::new(self.plan, self.swarm.overlap);
    }

    fn settle_ns(&self) -> Nanos {
        self.promised.settle_ns
    }

    fn place(&self, draw: &mut Draw, fault: &FaultEntry, there: &[Target]) -> Option<FaultPlace> {
        match fault.place {
            Place::Node if !there.is_empty() && !fault.kind.is_of_storage() => {
                let mut leaders: Vec<Target> = Vec::new();
                for target in there {
                    // Two replicas of an instance have one leader.
                    let leader = Target { replica: None, ..target.clone() };
                    if !leaders.contains(&leader) {
                        leaders.push(leader);
                    }
                }
                Some(FaultPlace::nodes(leaders))
            }
            Place::Node => self.places.machines(draw, fault.kind, self.swarm.beyond_claims),
            Place::Link => self.places.links(draw, there),
        }
    }

    fn may_overlap(&self, fault: &FaultConfig) -> bool {
        self.swarm.overlap || !fault.kind().kills()
    }

    fn is_effective(&self, fault: &FaultConfig) -> bool {
        let planned = at_instant(&self.plan.systems, fault, instant(fault));
        planned.iter().any(|fault| effective::is_effective(self.plan, fault))
    }

    fn admits(&mut self, before: &[FaultConfig], fault: &FaultConfig) -> bool {
        if self.swarm.beyond_claims {
            let replicas = |name: &str| self.places.replicas(name);
            before.iter().all(|other| other.clash(fault, replicas).is_none())
        } else {
            self.promised.admits(fault)
        }
    }
}
