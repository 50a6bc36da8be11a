//! A backend that passes each request through the saved answers.

use crate::answers::{Question, SavedAnswers};
use aftermath_core::ClusterBackend;
use aftermath_core::cluster::{ClusterSpec, Control};
use aftermath_core::hosts::{Capabilities, Hosts, Request, Response, RunError};
use aftermath_core::image::UsedImage;
use aftermath_core::source_lines::{SourceLine, WantedCall};
use aftermath_core::start::{StartRecording, StartScope};
use aftermath_core::stopped::StopOutcome;
use aftermath_core::workload::{LoadPlan, Recorded};
use std::sync::Arc;

/// One cluster or application, with the backend that really runs it.
pub struct SavedHosts {
    /// The description of the cluster as JSON, which is a part of every question.
    spec: Vec<u8>,
    real: Arc<dyn Hosts>,
    answers: &'static SavedAnswers,
}

impl SavedHosts {
    pub fn new(spec: ClusterSpec, backend: ClusterBackend, answers: &'static SavedAnswers) -> Self {
        let json = serde_json::to_vec(&spec).expect("a cluster is plain data");
        SavedHosts { spec: json, real: backend(spec), answers }
    }
}

impl Hosts for SavedHosts {
    fn execute(&self, request: &Request) -> Result<Response, RunError> {
        let Request::Load(plan) = request else { return self.real.execute(request) };
        let question = Question::new("run", &self.spec, plan);
        self.answers.run(&question, || self.real.record(plan)).map(Response::Load)
    }

    /// A saved run has no recording, so all later runs are then asked for as whole ones.
    fn record_with_start(
        &self,
        plan: &LoadPlan,
        scope: StartScope,
    ) -> (Result<Recorded, RunError>, Result<StartRecording, String>) {
        let mut recording = Err("the runs are saved ones".to_string());
        let run = self.answers.run(&Question::new("run", &self.spec, plan), || {
            let run;
            (run, recording) = self.real.record_with_start(plan, scope);
            run
        });
        (run, recording)
    }

    fn record_after_start(
        &self,
        plan: &LoadPlan,
        start: &StartRecording,
    ) -> Result<Recorded, String> {
        let run = self.real.record_after_start(plan, start)?;
        let saved = self.answers.run(&Question::new("run", &self.spec, plan), || Ok(run));
        saved.map_err(|why| why.to_string())
    }

    fn record_reference(&self, plan: &LoadPlan) -> Result<Arc<Recorded>, RunError> {
        let question = Question::new("reference", &self.spec, plan);
        self.answers.reference(&question, || self.real.record_reference(plan))
    }

    /// The real check starts processes, to find out what this machine allows.
    fn check(&self, request: &Request) -> Result<(), RunError> {
        let question = Question::new("check", &self.spec, request);
        self.answers.check(&question, || self.real.check(request))
    }

    fn self_test(&self, plan: &LoadPlan) -> Result<Vec<Control>, RunError> {
        self.real.self_test(plan)
    }

    fn stop_at(&self, plan: &LoadPlan, at_ns: u64) -> Result<StopOutcome, RunError> {
        self.real.stop_at(plan, at_ns)
    }

    /// The lines are saved as the only log of an empty run.
    fn source_lines(&self, plan: &LoadPlan, calls: &[WantedCall]) -> Vec<Vec<SourceLine>> {
        let answer = self.answers.run(&Question::new("lines", &self.spec, &(plan, calls)), || {
            let json = serde_json::to_vec(&self.real.source_lines(plan, calls));
            let logs = vec![(String::new(), json.expect("lines are plain data"))];
            Ok(Recorded { logs, ..Recorded::default() })
        });
        answer.ok().and_then(|run| serde_json::from_slice(&run.logs[0].1).ok()).unwrap_or_default()
    }

    fn images(&self) -> Vec<UsedImage> {
        self.real.images()
    }

    fn capabilities(&self) -> Capabilities {
        self.real.capabilities()
    }
}
