//! Makes a run of an application together with the reference runs that it is judged by.

use crate::judge::application::{ApplicationRun, Expectation, record};
use crate::judge::history::HistoryRun;
use crate::judge::record::RunId;
use crate::plan::application::{Variation, reference};
use aftermath_core::application::cells::CALL_NUMBER;
use aftermath_core::application::{Application, Row};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hosts::RunError;
use aftermath_core::workload::{Recorded, WorkloadPlan};
use aftermath_record::record::Record;
use aftermath_scenario::config::{Scenario, ServiceCase};
use std::sync::Arc;

/// A case that has inputs and outputs.
#[derive(Clone, Copy)]
pub struct ApplicationCase<'a> {
    scenario: &'a Scenario,
    case: &'a ServiceCase,
    spec: &'a ClusterSpec,
    application: &'a Application,
}

impl<'a> ApplicationCase<'a> {
    /// `None` if the case is no application.
    pub fn of(scenario: &'a Scenario, case: &'a ServiceCase) -> Option<ApplicationCase<'a>> {
        let spec = case.config.cluster.as_ref()?;
        Some(ApplicationCase { scenario, case, spec, application: spec.application.as_ref()? })
    }

    /// Makes the plain reference run, in which whatever fails is a mistake in the scenario.
    ///
    /// # Errors
    /// Returns the cause, with the end of the log.
    pub fn try_without_faults(&self, plan: &WorkloadPlan) -> Result<(), String> {
        self.reference(plan, &Variation::Plain).map(drop)
    }

    /// The plan with what the reference runs have shown, if they have a result.
    pub fn informed(&self, plan: &WorkloadPlan) -> WorkloadPlan {
        let mut informed = plan.clone();
        if let Ok(expectation) = self.expectation(plan) {
            expectation.inform(&mut informed);
        }
        informed
    }

    /// Makes a run and judges it. `folder` is where its files will be, relative to the report.
    pub fn run(
        &self,
        plan: &WorkloadPlan,
        id: RunId,
        folder: Option<String>,
    ) -> (Record, Result<Recorded, RunError>) {
        let ApplicationCase { scenario, case, spec, application } = *self;
        let expectation = &self.expectation(plan);
        let informed = &self.informed(plan);
        let mut result = match expectation {
            Ok(_) => case.config.service.hosts.record(informed),
            Err(why) => Ok(Recorded { impossible: Some(why.clone()), ..Recorded::default() }),
        };
        let run = HistoryRun { scenario, case, plan: informed, result: &result, folder };
        let references = &|variation: &Variation| self.reference(plan, variation);
        let record =
            record(&ApplicationRun { run, spec, application, expectation, references }, id);
        if let (Ok(recorded), Ok(expectation)) = (&mut result, expectation) {
            self.add_row_files(recorded, &expectation.plain);
        }
        (record, result)
    }

    fn expectation(&self, plan: &WorkloadPlan) -> Result<Expectation, String> {
        Expectation::new(self.application, &|variation| self.reference(plan, variation))
    }

    fn reference(
        &self,
        plan: &WorkloadPlan,
        variation: &Variation,
    ) -> Result<Arc<Recorded>, String> {
        let plan = reference(plan, self.spec, self.application, variation);
        let run = self.case.config.service.hosts.record_reference(&plan);
        let run = run.map_err(|why| why.to_string())?;
        match &run.impossible {
            Some(why) => Err(why.clone()),
            None => Ok(run),
        }
    }

    /// Keeps the rows of each output beside the logs, in files that `aftermath compare` reads.
    fn add_row_files(&self, run: &mut Recorded, plain: &Recorded) {
        let logs = run.application.outputs.iter().zip(&plain.application.outputs);
        for (output, (own, normal)) in self.application.outputs.iter().zip(logs) {
            run.logs.push((format!("{}.jsonl", output.name), json_lines(&own.rows)));
            run.logs.push((format!("{}.reference.jsonl", output.name), json_lines(&normal.rows)));
        }
    }
}

fn json_lines(rows: &[Row]) -> Vec<u8> {
    let lines = rows.iter().cloned().map(|mut row| {
        row.remove(CALL_NUMBER);
        serde_json::to_string(&row).expect("a row is text") + "\n"
    });
    lines.collect::<String>().into_bytes()
}
