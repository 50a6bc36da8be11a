//! Cases of a service whose settings or faults are generated. Each run gets a case of its own with
//! everything written out, so planning, judging and shrinking see ordinary faults.

use super::activity::Activity;
use super::references::ReferenceCache;
use aftermath_core::seed::Seed;
use aftermath_judge::plan::swarm::{cluster, hosts};
use aftermath_scenario::config::{FaultConfig, Generated, Scenario, ServiceCase, ServiceConfig};
use aftermath_scenario::{service_setting, write_faults};
use std::borrow::Cow;

pub(crate) const NO_TARGET: &str = "no kind of fault has a target in the reference run: storage \
    faults need files, and `duplicate` and `reorder` need UDP; choose other kinds";

pub(crate) const NO_NODES: &str =
    "there are too few nodes for these kinds of fault; choose other kinds";

/// The case with the settings and the faults that a seed draws.
pub fn of_seed<'a>(
    scenario: &Scenario,
    case: &'a ServiceCase,
    seed: u64,
    references: &ReferenceCache,
) -> Cow<'a, ServiceCase> {
    if case.draws.is_none() && case.config.swarm.is_none() {
        return Cow::Borrowed(case);
    }
    let (mut config, settings) = match &case.draws {
        Some(draws) => draws.of_seed(seed, &|_| true),
        None => (case.config.clone(), String::new()),
    };
    let swarm = config.swarm.take();
    let has_drawn_faults = swarm.is_some();
    let mut own = ServiceCase { config, draws: None, ..case.clone() };
    let mut schedule = settings;
    let mut no_faults = None;
    if let Some(swarm) = swarm {
        let draw = Seed(seed).stream("swarm");
        let (drawn, no_target) = match own.config.cluster() {
            Some(spec) => (cluster::draw(&swarm, spec, draw), NO_NODES),
            None => {
                let activity = Activity::of(scenario, &own, seed, references);
                let activity =
                    activity.map_err(|why| format!("the swarm needs a reference run: {why}"));
                let topology = activity.and_then(|activity| activity.topology().within(&swarm));
                (topology.map(|topology| hosts::draw(&swarm, &topology, draw)), NO_TARGET)
            }
        };
        own.config.faults = drawn.clone().unwrap_or_default();
        let why = drawn.err().unwrap_or_else(|| no_target.to_string());
        no_faults = own.config.faults.is_empty().then_some(why);
        let gap = if schedule.is_empty() { "" } else { "\n" };
        schedule = format!("{schedule}{gap}{}", write_faults(&own.config.faults));
    }
    let setting = service_setting(case, scenario.folder());
    own.generated =
        Some(Generated { setting, schedule: Some(schedule), no_faults, has_drawn_faults });
    Cow::Owned(own)
}

/// The case with these faults in place of its own or of its swarm.
pub fn with_faults(
    scenario: &Scenario,
    case: &ServiceCase,
    faults: Vec<FaultConfig>,
) -> ServiceCase {
    let setting = service_setting(case, scenario.folder());
    ServiceCase {
        config: ServiceConfig { faults, swarm: None, ..case.config.clone() },
        draws: None,
        generated: Some(Generated {
            setting,
            schedule: None,
            no_faults: None,
            has_drawn_faults: false,
        }),
        ..case.clone()
    }
}
