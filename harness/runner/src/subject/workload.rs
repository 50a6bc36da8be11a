//! A cluster or a service under a workload. A run is judged by its history, so there is no
//! reference run.

use super::kind::RecordedKind;
use super::liveness::check_outage;
use super::outliving;
use aftermath_core::cluster::TARGET_WAIT_NS;
use aftermath_core::hosts::{HostAt, InjectedFault, LeftOut, RunError};
use aftermath_core::seed::Seed;
use aftermath_core::workload::{LoadPlan, Recorded, Traffic, Workload};
use aftermath_judge::history::{HistoryRun, record};
use aftermath_judge::plan::load_run;
use aftermath_judge::record::RunId;
use aftermath_record::record::Record;
use aftermath_scenario::config::{Scenario, ServiceCase};
use aftermath_systems::protocol::Nanos;

/// A case that has a workload.
#[derive(Clone, Copy)]
pub struct WorkloadKind<'a> {
    scenario: &'a Scenario,
    case: &'a ServiceCase,
    workload: &'a Workload,
}

impl RecordedKind for WorkloadKind<'_> {
    fn plan(&self, seed: Seed, stratum: u32) -> LoadPlan {
        load_run(&self.case.config, Traffic::Workload(self.workload.clone()), seed, stratum)
    }

    fn run(
        &self,
        plan: &LoadPlan,
        id: RunId,
        folder: Option<String>,
    ) -> (Record, Result<Recorded, RunError>) {
        let WorkloadKind { scenario, case, .. } = *self;
        let hosts = &*case.config.service.hosts;
        let mut result = hosts.record(plan);
        if let Ok(recorded) = &mut result {
            check_outage(hosts, plan, recorded);
            let outliving = outliving::with_workload(&case.config, plan, &recorded.faults);
            recorded.doubts.extend(outliving);
            recorded.add_charges_file(&[]);
        }
        let plan = &self.as_judged(plan, &result);
        (record(&HistoryRun { scenario, case, plan, result: &result, folder }, id), result)
    }
}

impl<'a> WorkloadKind<'a> {
    /// Returns `None` if the case has no workload.
    pub fn of(scenario: &'a Scenario, case: &'a ServiceCase) -> Option<WorkloadKind<'a>> {
        Some(WorkloadKind { scenario, case, workload: case.config.workload()? })
    }

    /// A swarm may aim at the leader while its other faults leave none. Nobody has asked for such a
    /// fault, so it counts as optional.
    fn as_judged(&self, plan: &LoadPlan, result: &Result<Recorded, RunError>) -> LoadPlan {
        let mut plan = plan.clone();
        let is_drawn = self.case.generated.as_ref().is_some_and(|case| case.has_drawn_faults);
        if let (true, Ok(run)) = (is_drawn, result) {
            for (fault, injected) in plan.faults.iter_mut().zip(&run.faults) {
                let HostAt::Instant(due_ns) = fault.at else { continue };
                let has_no_target = injected.left_out == Some(LeftOut::NoTarget);
                fault.is_optional |= has_no_target && is_disturbed(&run.faults, due_ns);
            }
        }
        plan
    }
}

/// Whether one of these faults is on at a time, or has healed too recently for an election.
fn is_disturbed(faults: &[InjectedFault], at_ns: Nanos) -> bool {
    let is_recent = |fault: &InjectedFault| at_ns <= fault.until + TARGET_WAIT_NS;
    faults.iter().any(|fault| fault.at.is_some_and(|start| start <= at_ns) && is_recent(fault))
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_systems::protocol::SECOND;

    #[test]
    fn only_a_recent_fault_explains_a_missing_leader() {
        let faults =
            [InjectedFault { at: Some(2 * SECOND), until: 3 * SECOND, ..InjectedFault::default() }];
        assert_eq!(
            [1, 2, 7, 9].map(|at_s| is_disturbed(&faults, at_s * SECOND)),
            [false, true, true, false]
        );
    }
}
