//! Makes a run of an application together with the reference runs that it is judged by.

use super::kind::{RecordedKind, RunMaker};
use aftermath_application::plan::{ReferenceVariation, application_run, reference};
use aftermath_application::{ApplicationRun, ExpectedOutputs, discover, record, touched_seeds};
use aftermath_core::application::cells::{CALL_NUMBER, FILE};
use aftermath_core::application::{Application, Discovered, Row};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::Charging;
use aftermath_core::hosts::RunError;
use aftermath_core::seed::Seed;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_judge::history::HistoryRun;
use aftermath_judge::record::RunId;
use aftermath_record::record::{Counts, Record, Status};
use aftermath_scenario::config::{Scenario, ServiceCase};
use std::sync::Arc;

/// A case that has inputs and outputs.
#[derive(Clone, Copy)]
pub struct ApplicationKind<'a> {
    scenario: &'a Scenario,
    case: &'a ServiceCase,
    spec: &'a ClusterSpec,
    application: &'a Application,
    /// Makes the runs that are no reference runs, in place of the backend.
    pub run_maker: Option<&'a RunMaker<'a>>,
}

impl RecordedKind for ApplicationKind<'_> {
    fn plan(&self, seed: Seed, stratum: u32) -> LoadPlan {
        application_run(&self.case.config, seed, stratum).expect("`of` has checked the kind")
    }

    fn try_without_faults(&self, plan: &LoadPlan) -> Result<(), String> {
        self.reference(&self.with_outputs(plan)?, &ReferenceVariation::Plain).map(drop)
    }

    fn informed(&self, plan: LoadPlan) -> LoadPlan {
        let (mut plan, expectation) = self.expectation(&plan);
        if let Ok(expectation) = expectation {
            expectation.inform(&mut plan);
        }
        plan
    }

    fn run(
        &self,
        plan: &LoadPlan,
        id: RunId,
        folder: Option<String>,
    ) -> (Record, Result<Recorded, RunError>) {
        let (record, result) = self.run_once(plan, id, folder.clone(), self.may_end_early());
        let has_ended_early = result.as_ref().is_ok_and(|run| run.application.has_ended_early);
        if has_ended_early && !is_explained(&record) {
            return self.run_once(plan, id, folder, false);
        }
        (record, result)
    }
}

impl<'a> ApplicationKind<'a> {
    /// `None` if the case is no application.
    pub fn of(scenario: &'a Scenario, case: &'a ServiceCase) -> Option<ApplicationKind<'a>> {
        let spec = case.config.cluster()?;
        let application = spec.application.as_ref()?;
        Some(ApplicationKind { scenario, case, spec, application, run_maker: None })
    }

    /// Whether a run may skip the long wait for rows that a resent input has changed. Only the judge
    /// can tell if that was right, so the run must be one that can be made again.
    fn may_end_early(&self) -> bool {
        self.spec.deterministic
            && self.spec.computing.is_none()
            && self.spec.archiving.disks.is_none()
            && !self.application.outputs.iter().any(|output| output.is_end_to_end)
            && !self.application.adjustments.values().flatten().any(|entry| entry.is_end_to_end)
    }

    fn run_once(
        &self,
        plan: &LoadPlan,
        id: RunId,
        folder: Option<String>,
        may_end_early: bool,
    ) -> (Record, Result<Recorded, RunError>) {
        let ApplicationKind { scenario, case, .. } = *self;
        let (plan, expectation) = &self.expectation(plan);
        let spec = &*self.spec.for_plan(plan.application());
        let application = self.with_outputs_of(spec);
        let mut informed = plan.clone();
        let mut result = match expectation {
            Ok(expectation) => {
                expectation.inform(&mut informed);
                informed.application_mut().may_end_early = may_end_early;
                match self.run_maker {
                    Some(make) => make(&informed),
                    None => case.config.service.hosts.record(&informed),
                }
            }
            Err(why) => Ok(Recorded { impossible: Some(why.clone()), ..Recorded::default() }),
        };
        let run = HistoryRun { scenario, case, plan: &informed, result: &result, folder };
        let references = &|variation: &ReferenceVariation| self.reference(plan, variation);
        let record =
            record(&ApplicationRun { run, spec, application, expectation, references }, id);
        if let (Ok(recorded), Ok(expectation)) = (&mut result, expectation) {
            add_row_files(application, recorded, &expectation.plain);
            recorded.add_charges_file(&expectation.plain.usage.charges);
        }
        (record, result)
    }

    /// The application as the cluster of one plan has it, which may be with discovered outputs.
    fn with_outputs_of<'s>(&'s self, spec: &'s ClusterSpec) -> &'s Application {
        spec.application.as_ref().unwrap_or(self.application)
    }

    /// The plan with the outputs that a run discovers, if the scenario has none, and with what its
    /// inputs change in large ones.
    fn with_outputs(&self, plan: &LoadPlan) -> Result<LoadPlan, String> {
        let mut plan = plan.clone();
        if self.application.outputs.is_empty() {
            let make = |known: &Discovered, variation: &ReferenceVariation| {
                let mut plan = plan.clone();
                plan.application_mut().discovered = known.clone();
                self.reference(&plan, variation)
            };
            let discovered = discover(self.spec, self.application, &make)?;
            let own = plan.application_mut();
            own.goals = vec![None; discovered.outputs.len()];
            own.discovered = discovered;
        }
        // The plain run is made again only if its inputs have changed rows that it had hidden.
        let plain = self.reference(&plan, &ReferenceVariation::Plain)?;
        plan.application_mut().touched = touched_seeds(&plain);
        Ok(plan)
    }

    /// The plan with its outputs, and what the main reference runs say about those.
    fn expectation(&self, plan: &LoadPlan) -> (LoadPlan, Result<ExpectedOutputs, String>) {
        let plan = match self.with_outputs(plan) {
            Ok(plan) => plan,
            Err(why) => return (plan.clone(), Err(why)),
        };
        let spec = self.spec.for_plan(plan.application());
        let application = self.with_outputs_of(&spec);
        let expectation =
            ExpectedOutputs::new(application, &|variation| self.reference(&plan, variation));
        (plan, expectation)
    }

    fn reference(
        &self,
        plan: &LoadPlan,
        variation: &ReferenceVariation,
    ) -> Result<Arc<Recorded>, String> {
        let mut plan = reference(plan, self.spec, self.application, variation);
        // The times of this run say when rows are due, and of the others only the rows matter.
        if *variation == ReferenceVariation::Plain {
            plan.charging = Charging::Like(self.case.config.charges.reference.clone());
        }
        let run = self.case.config.service.hosts.record_reference(&plan);
        let run = run.map_err(|why| why.to_string())?;
        match &run.impossible {
            Some(why) => Err(why.clone()),
            None => Ok(run),
        }
    }
}

/// Whether a run has held with all rows of some run without faults.
fn is_explained(record: &Record) -> bool {
    let Counts { lost, pending, wrong, unexpected, .. } = record.counts;
    record.status == Status::Held && lost + pending + wrong + unexpected == 0
}

/// Keeps the rows of each output beside the logs, in files that `aftermath compare` reads.
fn add_row_files(application: &Application, run: &mut Recorded, plain: &Recorded) {
    let logs = run.application.outputs.iter().zip(&plain.application.outputs);
    for (output, (own, normal)) in application.outputs.iter().zip(logs) {
        run.logs.push((format!("{}.jsonl", output.name), json_lines(&own.rows)));
        run.logs.push((format!("{}.reference.jsonl", output.name), json_lines(&normal.rows)));
    }
    if !plain.application.replies.is_empty() {
        let [own, normal] = [&*run, plain].map(|run| json_lines(&replies(application, run)));
        run.logs.push(("inputs.replies.jsonl".to_string(), own));
        run.logs.push(("inputs.replies.reference.jsonl".to_string(), normal));
    }
}

/// The replies of a run, each with the id of its message.
fn replies(application: &Application, run: &Recorded) -> Vec<Row> {
    let mut rows = Vec::new();
    for (message, replies) in &run.application.replies {
        let id = ("#input".to_string(), application.messages[*message].id.clone());
        rows.extend(
            replies.iter().map(|reply| reply.clone().into_iter().chain([id.clone()]).collect()),
        );
    }
    rows
}

fn json_lines(rows: &[Row]) -> Vec<u8> {
    let lines = rows.iter().cloned().map(|mut row| {
        row.remove(CALL_NUMBER);
        row.remove(FILE);
        serde_json::to_string(&row).expect("a row is text") + "\n"
    });
    lines.collect::<String>().into_bytes()
}
