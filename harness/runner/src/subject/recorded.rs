//! A case whose runs are recorded with their history and their logs: a service or a cluster under a
//! workload, or an application. What differs between those is behind the trait in `kind.rs`.

#[cfg(feature = "applications")]
use super::application::ApplicationKind;
use super::cause;
use super::kind::RecordedKind;
#[cfg(feature = "applications")]
use super::kind::RunMaker;
use super::masking::{mask_code, mask_record};
use super::preflight::{located, require_faults};
use super::workload::WorkloadKind;
use super::{Cleared, JudgedRun, Size, Subject};
use aftermath_core::check::Operation;
use aftermath_core::computing::Charging;
use aftermath_core::hosts::{Capabilities, Request, RunError};
use aftermath_core::seed::Seed;
use aftermath_core::sorting::sort_by_key;
use aftermath_core::source_lines::{SourceLine, WantedCall};
use aftermath_core::stopped::StopOutcome;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_judge::plan::WHOLE;
use aftermath_judge::record::RunId;
use aftermath_judge::signature::Signature;
use aftermath_record::record::Record;
use aftermath_record::timeline::Timeline;
use aftermath_scenario::config::{Kind, Scenario, ServiceCase};
use aftermath_scenario::{Heading, Secrets, write_service};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;
use std::ops::Range;

/// A case that has a workload, or is an application.
#[derive(Clone, Copy)]
pub struct RecordedSubject<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a ServiceCase,
    kind: AnyKind<'a>,
    /// Whether its runs list all their points even if no fault waits for one.
    lists_points: bool,
    /// Whether its runs list all their points and log lines, and otherwise stay as they are.
    observes_points: bool,
    /// The seed that its runs have in place of their own.
    replayed_seed: Option<u64>,
    /// A broken run with one of these signatures is not made a second time.
    known_signatures: Option<&'a BTreeSet<String>>,
}

#[derive(Clone, Copy)]
enum AnyKind<'a> {
    Workload(WorkloadKind<'a>),
    #[cfg(feature = "applications")]
    Application(ApplicationKind<'a>),
}

/// A judged run, with everything that the backend observed.
pub struct RecordedRun {
    pub record: Record,
    pub result: Result<Recorded, RunError>,
}

impl Subject for RecordedSubject<'_> {
    fn preflight(&self, id: RunId) -> Result<Cleared, RunError> {
        let checked = self.try_plan(&self.plan(id));
        checked.map_err(|why| located(self.scenario, self.case, id.seed, &why))?;
        Ok(Cleared::AllSeeds)
    }

    fn run(&self, id: RunId) -> JudgedRun {
        self.judged(self.run_with_history(id, None))
    }

    fn trace(&self, id: RunId) -> Result<(String, String), RunError> {
        let run = self.run_with_history(id, None);
        let events = run.trace(&WHOLE);
        run.result.map(|_| (run.record.trace_hash, events))
    }

    /// The record has all that reports draw.
    fn timeline(&self, _id: RunId, _stretch: Option<&Range<Nanos>>) -> Option<Timeline> {
        None
    }

    fn to_toml(&self, heading: &Heading) -> String {
        write_service(heading, &self.case.config)
    }

    fn as_recorded(&self) -> Option<&RecordedSubject<'_>> {
        Some(self)
    }
}

impl<'a> RecordedSubject<'a> {
    /// The subject of a case; `None` for an engine, and for a service that has an `[input]`.
    ///
    /// # Panics
    /// If the case is an application, and the feature `applications` is off.
    pub fn of(scenario: &'a Scenario, case: &'a ServiceCase) -> Option<RecordedSubject<'a>> {
        let kind = match case.config.kind {
            #[cfg(feature = "applications")]
            Kind::Application { .. } => AnyKind::Application(ApplicationKind::of(scenario, case)?),
            #[cfg(not(feature = "applications"))]
            Kind::Application { .. } => panic!("applications need the feature `applications`"),
            Kind::Service { .. } | Kind::Engine(_) | Kind::Cluster { .. } => {
                AnyKind::Workload(WorkloadKind::of(scenario, case)?)
            }
        };
        Some(RecordedSubject {
            scenario,
            case,
            kind,
            lists_points: false,
            observes_points: false,
            replayed_seed: None,
            known_signatures: None,
        })
    }

    /// The same case with runs that list all their points, if it is a deterministic cluster. They
    /// are also ready for a fault at any step, which changes a run that has no such fault.
    #[must_use]
    pub fn listing_points(self) -> RecordedSubject<'a> {
        RecordedSubject { lists_points: true, ..self }
    }

    /// The same case with runs that list all their points and log lines, if it is a deterministic
    /// cluster. Each run has the same history and trace hash as without that.
    #[must_use]
    pub fn observing_points(self) -> RecordedSubject<'a> {
        RecordedSubject { observes_points: true, ..self }
    }

    /// The same case, whose runs `make` makes if it is an application. Reference runs stay as they are.
    #[cfg(feature = "applications")]
    #[must_use]
    pub(crate) fn made_by(mut self, make: &'a RunMaker<'a>) -> RecordedSubject<'a> {
        if let AnyKind::Application(kind) = &mut self.kind {
            kind.run_maker = Some(make);
        }
        self
    }

    /// The same case for one run of an aimed search, which may start as the run of another seed did.
    #[must_use]
    pub(crate) fn in_search(
        self,
        replayed_seed: Option<u64>,
        known_signatures: &'a BTreeSet<String>,
    ) -> RecordedSubject<'a> {
        RecordedSubject { replayed_seed, known_signatures: Some(known_signatures), ..self }
    }

    /// The seed from which the run with this seed draws.
    pub(crate) fn seed_of(&self, seed: u64) -> u64 {
        self.replayed_seed.unwrap_or(seed)
    }

    /// What the files and errors of its runs must not show.
    pub fn secrets(&self) -> Secrets {
        Secrets::of_case(&self.case.config).unwrap_or_default()
    }

    fn kind(&self) -> &dyn RecordedKind {
        match &self.kind {
            AnyKind::Workload(kind) => kind,
            #[cfg(feature = "applications")]
            AnyKind::Application(kind) => kind,
        }
    }

    pub fn capabilities(&self) -> Capabilities {
        self.case.config.service.hosts.capabilities()
    }

    pub fn plan(&self, id: RunId) -> LoadPlan {
        let mut plan = self.kind().plan(Seed(self.seed_of(id.seed)), id.stratum.unwrap_or(0));
        plan.follows_steps |= self.lists_points;
        plan.observes_points = self.observes_points;
        plan
    }

    /// Makes a run and judges it. `folder` is where its files will be, relative to the report.
    pub fn run_with_history(&self, id: RunId, folder: Option<String>) -> RecordedRun {
        let (mut record, result) = self.kind().run(&self.plan(id), id, folder);
        if let Ok(recorded) = &result {
            cause::explain(&mut record, recorded, &self.secrets());
        }
        if let Some(secrets) = Secrets::of_case(&self.case.config) {
            mask_record(&secrets, &mut record);
        }
        RecordedRun { record, result }
    }

    /// The same, but a broken run of a deterministic cluster is made again, to record whether it
    /// repeated. The verdict stays, because the first history is evidence either way.
    pub(crate) fn run_and_confirm(&self, id: RunId, folder: Option<String>) -> RecordedRun {
        let mut run = self.run_with_history(id, folder);
        let capabilities = self.capabilities();
        if capabilities.deterministic
            && !capabilities.is_simulated()
            && let Some(signature) = Signature::of(&run.record)
            && self.known_signatures.is_none_or(|known| !known.contains(&signature.to_string()))
            && let (Ok(first), Some(history)) = (&run.result, &mut run.record.history)
        {
            let mut plan = self.kind().informed(self.plan(id));
            plan.charging = Charging::Like(first.usage.charges.clone());
            let second = self.case.config.service.hosts.record(&plan);
            let is_same =
                |second: Recorded| second.hash == first.hash && second.history == first.history;
            history.repeated = Some(second.is_ok_and(is_same));
        }
        run
    }

    /// Makes the run of a deterministic cluster until an instant, and keeps it as it is then.
    ///
    /// # Errors
    /// If the run fails before that instant.
    pub fn stop_at(&self, id: RunId, at_ns: Nanos) -> Result<StopOutcome, RunError> {
        let plan = self.kind().informed(self.plan(id));
        self.case.config.service.hosts.stop_at(&plan, at_ns)
    }

    /// The user's lines that make these calls in a run of a deterministic cluster.
    pub fn source_lines(&self, id: RunId, calls: &[WantedCall]) -> Vec<Vec<SourceLine>> {
        let plan = self.kind().informed(self.plan(id));
        let mut stacks = self.case.config.service.hosts.source_lines(&plan, calls);
        let secrets = self.secrets();
        for line in stacks.iter_mut().flatten() {
            line.code = mask_code(&secrets, &line.code);
        }
        stacks
    }

    /// The record and the size of a run, without its history.
    pub fn judged(&self, RecordedRun { record, result }: RecordedRun) -> JudgedRun {
        let run = result.unwrap_or_default();
        let size = Size {
            faults: self.case.config.faults.len() as u64,
            tuples: run.history.len() as u64,
            keys: None,
            operators: 0,
            machines: (run.nodes.len() + run.clients.len()) as u64,
            length_ns: record.length_ns,
        };
        JudgedRun { record, size, difference: None, timeline: None }
    }

    /// Checks that the backend supports the plan. A simulated backend also makes the run twice.
    fn try_plan(&self, plan: &LoadPlan) -> Result<(), RunError> {
        let hosts = &self.case.config.service.hosts;
        let capabilities = self.capabilities();
        require_faults(capabilities, &plan.faults)?;
        hosts.check(&Request::Load(plan.clone()))?;
        self.kind().try_without_faults(plan).map_err(|why| self.secrets().mask(&why))?;
        if !capabilities.is_simulated() {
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

impl RecordedRun {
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
        sort_by_key(&mut lines, |(at, _)| *at);
        lines.iter().map(|(at, line)| format!("{:>14.6} ms  {line}\n", *at as f64 / 1e6)).collect()
    }
}

fn operation(run: &Recorded, operation: &Operation) -> String {
    let client = run.clients.get(operation.client as usize).map_or("?", |client| &client.name);
    format!("{client}  {operation}")
}

/// Describes how two runs of one plan differ.
fn difference(first: &Recorded, second: &Recorded) -> String {
    let detail = super::difference::first_in_histories(&first.history, &second.history);
    format!(
        "two runs of one seed differ{detail}; the usual causes are threads, the system's clock or \
         randomness, and state that outlives a run"
    )
}
