//! Asks the backend whether the state of a service lives in its test, where a crash proves nothing.
//!
//! The control run is the same for all seeds, faults and kept inputs of a case, so that a test pays
//! for it once, and no verdict depends on which run asked first.

use aftermath_core::hosts::{HostFault, HostsPlan, InjectedFault, LossControl, Request};
use aftermath_core::seed::Seed;
use aftermath_core::workload::LoadPlan;
use aftermath_judge::plan::service_reference;
use aftermath_scenario::config::{Kept, ServiceConfig};

/// The control run copies its inputs from so many of the first ones.
const SAMPLE_INPUTS: usize = 16;

/// Why the crashes of a run with inputs prove nothing; `None` if they do, or it had none.
pub fn with_inputs(
    config: &ServiceConfig,
    planned: &[HostFault],
    injected: &[InjectedFault],
) -> Option<String> {
    if !needs_control(config, planned, injected) {
        return None;
    }
    let whole = ServiceConfig { kept: Kept::default(), ..config.clone() };
    let mut plan: HostsPlan = service_reference(&whole, Seed(0));
    plan.inputs.truncate(SAMPLE_INPUTS);
    // An input that is filtered or combined has no output the second time either.
    let forbids_duplicates =
        !config.claims.guarantee().duplicates && !config.filters && !config.aggregates;
    let control = LossControl { request: Request::Inputs(plan), forbids_duplicates };
    config.service.hosts.outliving_state(&control)
}

/// The same for a run of a workload.
pub fn with_workload(
    config: &ServiceConfig,
    plan: &LoadPlan,
    injected: &[InjectedFault],
) -> Option<String> {
    if !needs_control(config, &plan.faults, injected) {
        return None;
    }
    let plan = LoadPlan { seed: 0, faults: Vec::new(), ..plan.clone() };
    let control = LossControl { request: Request::Load(plan), forbids_duplicates: false };
    config.service.hosts.outliving_state(&control)
}

/// Whether a fault has ended a simulated process. Other faults leave its memory alone anyway.
fn needs_control(
    config: &ServiceConfig,
    planned: &[HostFault],
    injected: &[InjectedFault],
) -> bool {
    let mut faults = planned.iter().zip(injected);
    config.service.hosts.capabilities().is_simulated()
        && faults
            .any(|(planned, injected)| planned.settings.kind().kills() && injected.at.is_some())
}
