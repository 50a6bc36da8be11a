//! The third kind of subject: a cluster or a service under a workload. A run is judged by its
//! history, so there is no reference run.

use crate::judge::history::{HistoryRun, record};
use crate::judge::record::RunId;
use crate::plan::workload_run;
use aftermath_core::check::Operation;
use aftermath_core::hosts::{Capabilities, Feature, NoRun};
use aftermath_core::seed::Seed;
use aftermath_core::workload::{Recorded, Workload, WorkloadPlan};
use aftermath_record::record::Record;
use aftermath_scenario::config::{Scenario, ServiceCase};
use aftermath_systems::protocol::Nanos;
use std::ops::Range;

/// A case that has a workload.
#[derive(Clone, Copy)]
pub struct WorkloadSubject<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a ServiceCase,
    workload: &'a Workload,
}

/// A judged run, with everything that the backend observed.
pub struct WorkloadRun {
    pub record: Record,
    pub result: Result<Recorded, NoRun>,
}

impl<'a> WorkloadSubject<'a> {
    /// The subject of a case; `None` if the case has an input instead of a workload.
    pub fn of(scenario: &'a Scenario, case: &'a ServiceCase) -> Option<WorkloadSubject<'a>> {
        Some(WorkloadSubject { scenario, case, workload: case.config.workload.as_ref()? })
    }

    pub fn capabilities(&self) -> Capabilities {
        self.case.config.service.hosts.capabilities()
    }

    pub fn plan(&self, id: RunId) -> WorkloadPlan {
        workload_run(&self.case.config, self.workload, Seed(id.seed), id.stratum.unwrap_or(0))
    }

    /// Makes a run and judges it. `folder` is where its files will be, relative to the report.
    pub fn run(&self, id: RunId, folder: Option<String>) -> WorkloadRun {
        let plan = &self.plan(id);
        let result = self.case.config.service.hosts.record(plan);
        let run =
            HistoryRun { scenario: self.scenario, case: self.case, plan, result: &result, folder };
        WorkloadRun { record: record(&run, id), result }
    }

    /// Checks before the first run that the backend supports the plan. A deterministic backend also
    /// makes the run twice.
    ///
    /// # Errors
    /// Returns the reason with a hint.
    pub fn rehearse(&self, id: RunId) -> Result<(), NoRun> {
        self.try_plan(&self.plan(id)).map_err(|why| {
            let (path, name, label) =
                (&self.scenario.path, &self.case.name, self.case.config.label());
            format!("{path}: case {name} under {label}, seed {}: {why}", id.seed).into()
        })
    }

    fn try_plan(&self, plan: &WorkloadPlan) -> Result<(), NoRun> {
        let (hosts, capabilities) = (&self.case.config.service.hosts, self.capabilities());
        for fault in &plan.faults {
            for feature in [Feature::fault(&fault.settings)].into_iter().chain(fault.at.feature()) {
                capabilities.require(feature).map_err(|error| error.to_string())?;
            }
        }
        hosts.check_workload(plan)?;
        if !capabilities.deterministic {
            return Ok(());
        }
        let first = hosts.record(plan)?;
        if let Some(why) = first.impossible {
            return Err(why.into());
        }
        let second = hosts.record(plan)?;
        if first == second { Ok(()) } else { Err(difference(&first, &second).into()) }
    }
}

impl WorkloadRun {
    /// Why the run could not be set up or observed; `None` if it was.
    pub fn obstacle(&self) -> Option<String> {
        match &self.result {
            Ok(recorded) => recorded.impossible.clone(),
            Err(why) => Some(why.to_string()),
        }
    }

    /// The faults, events and operations that start in a time range, one a line.
    pub fn trace(&self, range: &Range<Nanos>) -> String {
        let Ok(run) = &self.result else { return String::new() };
        let mut lines: Vec<(Nanos, String)> = Vec::new();
        for fault in &run.faults {
            let Some(at) = fault.at else { continue };
            lines.push((at, format!("the fault on {} starts", fault.place)));
            lines.push((fault.until, format!("the fault on {} heals", fault.place)));
        }
        let events = run.events.iter();
        lines.extend(events.map(|event| (event.at_ns, format!("{} {}", event.node, event.what))));
        lines.extend(run.history.iter().map(|op| (op.invoked_ns, operation(run, op))));
        lines.retain(|(at, _)| range.contains(at));
        lines.sort_by_key(|(at, _)| *at);
        lines.iter().map(|(at, line)| format!("{:>14.6} ms  {line}\n", *at as f64 / 1e6)).collect()
    }
}

fn operation(run: &Recorded, operation: &Operation) -> String {
    let client = run.clients.get(operation.client as usize).map_or("?", |client| &client.name);
    format!("{client}  {operation}")
}

/// Describes how two runs of one plan differ.
fn difference(first: &Recorded, second: &Recorded) -> String {
    let mut pairs = first.history.iter().zip(&second.history);
    let detail = pairs.find(|(a, b)| a != b).map_or(String::new(), |(a, b)| {
        let (one, other) = (operation(first, a), operation(second, b));
        format!(", first in `{one}` at {} ns and `{other}` at {} ns", a.invoked_ns, b.invoked_ns)
    });
    format!(
        "two runs of one seed differ{detail}; the usual causes are threads, the system's clock or \
         randomness, and state that outlives a run"
    )
}
