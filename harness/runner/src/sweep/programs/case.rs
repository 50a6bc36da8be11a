//! The sweep of one case: its first run, and the runs that repeat it with faults.

use super::fault::{FaultForm, SweptFault, SweptFaultKind};
use super::impact::host_of;
use super::injection::Injection;
use super::plan::CaseSweepPlan;
use super::recovery::RecoveryRun;
use super::settings::CaseSweepSettings;
use super::share::within_limit;
use super::start::SharedStart;
use super::survey::ObservedRun;
use crate::explore::cluster_search::aimed_cluster;
use crate::explore::real_runs::RealRuns;
use crate::subject::Subject;
use crate::subject::generated::{of_seed, with_faults};
use crate::subject::masking::mask_record;
use crate::subject::recorded::{RecordedRun, RecordedSubject};
use crate::subject::references::ReferenceCache;
use aftermath_application::recognised_servers;
use aftermath_application::targets::inputs::RelatedInputs;
use aftermath_application::targets::late::{self, LateTimer, LoadTiming};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::EarlierCharges;
use aftermath_core::oversight;
use aftermath_core::points::Action;
use aftermath_core::seed::Seed;
use aftermath_core::source_lines::{SourceLine, WantedCall};
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_judge::history::shown_points;
use aftermath_judge::plan::settled_service;
use aftermath_judge::record::RunId;
use aftermath_judge::steps::Roles;
use aftermath_judge::threads::in_order;
use aftermath_record::history::kind;
use aftermath_record::program_steps::{ProgramSteps, StepFault, SweepPlan};
use aftermath_record::record::{Record, Status};
use aftermath_record::words::step_run::WHILE_IDLE;
use aftermath_scenario::config::{Expect, Scenario, ServiceCase, ServiceConfig};
use aftermath_scenario::{Heading, Secrets, write_service};
use aftermath_systems::protocol::{Nanos, SECOND};
use std::borrow::Cow;
use std::path::Path;
use std::sync::{Arc, OnceLock};

/// If a recovery outlasts the load, the run is made again with each of these values of
/// `workload.after` that is higher than the last, ns.
const LONGER_AFTER_NS: [Nanos; 3] = [5 * SECOND, 20 * SECOND, 80 * SECOND];

/// The sweep of one case.
pub struct CaseSweep<'a> {
    scenario: &'a Scenario,
    /// It has the faults that stay in every run, and no expectation: that is about the written run.
    case: ServiceCase,
    pub spec: &'a ClusterSpec,
    seed: u64,
    settings: CaseSweepSettings,
    /// Whether the case has faults that the runs leave out.
    drops_faults: bool,
    /// CPU times measured in the run without faults. Later runs reuse them up to their fault, so
    /// that they reach it at the same instant.
    charges: OnceLock<Arc<EarlierCharges>>,
    /// When the load of that run ended, ns.
    load_end_ns: OnceLock<Nanos>,
    pub start: SharedStart,
}

/// What the runs without faults have shown of a case so far.
pub struct CaseSurvey {
    record: Record,
    first_run: Recorded,
    pub plan: CaseSweepPlan,
    /// The timers whose steps the plan still lacks. Each takes several runs to survey.
    pub timers: Vec<LateTimer>,
}

impl CaseSurvey {
    /// The hash of the system calls of the first run.
    pub fn trace_hash(&self) -> &str {
        &self.record.trace_hash
    }

    /// The table of its plan, if the run without faults has held and no timer is left to survey.
    pub fn complete_plan(&self) -> Option<&SweepPlan> {
        let table = &self.plan.table;
        let is_complete =
            self.timers.is_empty() && table.unsurveyed_timers == 0 && !table.has_failed_survey;
        (self.record.status == Status::Held && is_complete).then_some(table)
    }

    /// Whether the run without faults has held, and has no step to try.
    pub fn lacks_steps(&self) -> bool {
        self.record.status == Status::Held && self.plan.trials.is_empty() && self.timers.is_empty()
    }
}

/// A run with one or two faults at steps.
pub struct FaultRun {
    pub record: Record,
    /// The second faults to add to its fault, if it has one and has held.
    pub seconds: Vec<SweptFault>,
    /// Whether a part of its recovery came too late for a second fault.
    misses_recovery: bool,
}

impl<'a> CaseSweep<'a> {
    /// # Errors
    /// Returns why the case cannot be run on this machine.
    pub fn new(
        scenario: &'a Scenario,
        case: &'a ServiceCase,
        seed: u64,
        settings: CaseSweepSettings,
    ) -> Result<Self, String> {
        let spec = case.config.cluster().ok_or("only a cluster has steps")?;
        if settings.keeps_faults && aimed_cluster(case).is_some() {
            return Err(
                "--keep-faults: an aimed search has no faults that a seed decides; sweep the \
                        scenario.toml of one of its runs, or omit the option"
                    .to_string(),
            );
        }
        let drawn = of_seed(scenario, case, seed, &ReferenceCache::default());
        let mut faults = settled_service(&drawn.config, Seed(seed), 0);
        let drops_faults = !settings.keeps_faults && !faults.is_empty();
        if drops_faults {
            faults.clear();
        }
        // Records describe the setting of this case, so it must not have faults that are dropped.
        let config = ServiceConfig { faults: faults.clone(), swarm: None, ..drawn.config.clone() };
        let expect = Expect::default();
        let written = ServiceCase { config, expect, draws: None, generated: None, ..case.clone() };
        let case = with_faults(scenario, &written, faults);
        let (charges, load_end_ns) = Default::default();
        let start = SharedStart::new(settings.skip_start, settings.audit_ppm);
        let sweep = CaseSweep {
            scenario,
            case,
            spec,
            seed,
            settings,
            drops_faults,
            charges,
            load_end_ns,
            start,
        };
        let checked = sweep.subject(&sweep.case).preflight(sweep.id(0));
        checked.map_err(|why| why.to_string())?;
        Ok(sweep)
    }

    pub fn case_name(&self) -> &str {
        &self.case.name
    }

    /// Makes the first run, and plans the trials. Unless that run has held, there are none: a
    /// trial could not tell what its own fault has done.
    pub fn survey(&self, folders: &RealRuns) -> CaseSurvey {
        let (record, first_run) = self.run(&self.case, 0, folders);
        self.charges.get_or_init(|| Arc::new(EarlierCharges::of_run(&first_run.usage)));
        self.load_end_ns.get_or_init(|| first_run.load_end_ns);
        let scope = &self.settings.scope;
        let mut plan = self.observe(&first_run, |observed| CaseSweepPlan::new(observed, scope));
        let mut timers = Vec::new();
        if record.status != Status::Held {
            plan.trials.clear();
        } else if self.spec.application.as_ref().is_some_and(|it| !it.is_scheduler()) {
            let roles = Roles::of(self.spec);
            timers = late::timers(&first_run, &roles, &plan.nodes, |step| scope.selects(step));
            plan.late.extend(timers.iter().flat_map(|timer| timer.steps.clone()));
            timers.truncate(late::TIMERS_MAX);
        }
        CaseSurvey { record, first_run, plan, timers }
    }

    /// The record of the first run, with the plan as far as it is known.
    pub fn first_record(&self, survey: &CaseSurvey) -> Record {
        let mut record = survey.record.clone();
        let is_held = record.status == Status::Held;
        let mut plan = survey.plan.clone();
        for timer in &survey.timers {
            plan.add_unsurveyed(&timer.steps);
        }
        self.observe(&survey.first_run, |observed| plan.finish(observed, &self.settings.scope));
        let CaseSweepSettings { first_kinds, second_kinds, limit, .. } = &self.settings;
        let asked = within_limit(&plan.trials, *limit).len();
        plan.table.beyond_limit = (plan.trials.len() - asked) as u64;
        // The pairs of `restart-error` are made in any sweep, and do not count as those of `--second`.
        plan.table.has_second_faults =
            first_kinds.iter().any(|kind| *kind != SweptFaultKind::RestartError);
        if second_kinds.is_empty() {
            plan.table.not_tried.push("the steps of a restart: add --second".to_string());
        }
        if self.drops_faults {
            plan.table.not_tried.push("the scenario's own faults: add --keep-faults".to_string());
        }
        if let Some(history) = &mut record.history {
            history.steps.sweep = Some(plan.table.clone());
            let stores_values =
                self.case.config.workload().into_iter().any(|load| load.model.stores_values());
            if is_held && stores_values && history.count(kind::DUPLICATED).is_none() {
                history.notes.push(HIDDEN_DUPLICATES.to_string());
            }
        }
        mask_record(&self.subject(&self.case).secrets(), &mut record);
        record
    }

    /// Plans the trials at the steps that an application makes only after its inputs. It plans those
    /// of all timers or, if it `must_stop` or a run fails, of none.
    pub fn survey_timers(
        &self,
        survey: &mut CaseSurvey,
        jobs: usize,
        must_stop: impl Fn() -> bool + Sync,
    ) {
        let Some(application) = &self.spec.application else { return };
        let obstacle = OnceLock::new();
        let run_with = |timing| {
            if must_stop() {
                return None;
            }
            let (_, run) = self.run(&self.case_timed(timing), 0, &RealRuns::default());
            if let Some(why) = &run.impossible {
                obstacle.get_or_init(|| why.lines().next().unwrap_or_default().to_string());
                return None;
            }
            // A run that aftermath has failed to make is empty.
            (run != Recorded::default()).then_some((timing, run))
        };
        let meet = |index: usize| {
            let timer = &survey.timers[index];
            let (timing, run) = run_with(timer.timing(application))?;
            match timer.corrected(timing, &run, application) {
                Some(corrected) => run_with(corrected),
                None => Some((timing, run)),
            }
        };
        let runs = in_order(survey.timers.len(), jobs, meet, Option::is_none);
        if runs.iter().any(Option::is_none) || oversight::are_runs_abandoned() {
            survey.plan.table.has_failed_survey = !must_stop();
            let why = obstacle.get().map(|why| format!("the steps of a timer, because {why}"));
            survey.plan.table.not_tried.extend(why);
            return;
        }
        let scope = &self.settings.scope;
        for (timer, (timing, run)) in survey.timers.drain(..).zip(runs.into_iter().flatten()) {
            // If this run has not held, its trials will not either, and they will say why.
            self.observe(&run, |it| survey.plan.add_late(it, scope, timing, &timer.steps));
        }
    }

    /// Gives the planning what it needs of a run.
    fn observe<T>(&self, run: &Recorded, plan: impl FnOnce(ObservedRun) -> T) -> T {
        let inputs = &RelatedInputs::of(self.spec.application.as_ref(), &run.history);
        let mut roles = Roles::of(self.spec);
        // With written outputs, a program that speaks such a protocol may be what is to be tested.
        if self.spec.application.as_ref().is_some_and(|it| it.outputs.is_empty()) {
            recognised_servers(self.spec, run).keys().for_each(|node| roles.add_server(node));
        }
        plan(ObservedRun { points: &run.points, roles: &roles, inputs })
    }

    /// Makes the run with these faults, in their order. `stratum` tells it from the other runs.
    pub fn try_faults(
        &self,
        plan: &CaseSweepPlan,
        trials: &[&SweptFault],
        stratum: u32,
        folders: &RealRuns,
    ) -> FaultRun {
        let (record, run) = self.run_trial(trials, stratum, folders);
        let mut tried = FaultRun { record, seconds: Vec::new(), misses_recovery: false };
        if let [first] = trials
            && tried.record.status == Status::Held
            && self.is_first_of_pairs(first)
        {
            self.plan_seconds(plan, first, &run, &mut tried);
        }
        let secrets = self.subject(&self.case).secrets();
        let is_as_planned = |trial: &&SweptFault| {
            matches!(trial.form, FaultForm::InWait(_) | FaultForm::Idle)
                || run.points.triggers.values().any(|at| *at == trial.point)
        };
        if let Some(history) = &mut tried.record.history {
            if !trials.iter().all(is_as_planned) {
                history.notes.push(NOT_REPEATED.to_string());
            }
            if tried.misses_recovery {
                history.notes.push(LATE_RECOVERY.to_string());
            }
            describe(&mut history.steps, trials, &secrets);
            if let [trial @ SweptFault { form: FaultForm::Idle, .. }] = trials {
                history.steps.faults.extend(idle_restart(trial, &run, &secrets));
            }
            if let [SweptFault { form: FaultForm::InWait(at_ns), point, .. }] = trials {
                let list = &run.points.list;
                let last = list.iter().rfind(|it| it.node == point.node && it.at_ns <= *at_ns);
                history.steps.points = shown_points(list, last.as_slice());
            }
            if tried.record.status != Status::Held {
                history.steps.places = trials.iter().map(|trial| trial.place.clone()).collect();
            }
            history.steps.misses_recovery = tried.misses_recovery;
            history.steps.second_runs = tried.seconds.len() as u64;
        }
        mask_record(&secrets, &mut tried.record);
        tried
    }

    /// Finds the second faults for the run with `first`, which is `run`. A fault can only
    /// come during the load, so the load is lengthened until it covers the recovery.
    fn plan_seconds(
        &self,
        plan: &CaseSweepPlan,
        first: &SweptFault,
        run: &Recorded,
        tried: &mut FaultRun,
    ) {
        let CaseSweepSettings { scope, second_kinds, .. } = &self.settings;
        let mut after_ns = self.case.config.load_times().map_or(0, |load| load.after_ns);
        let mut run = Cow::Borrowed(run);
        let fails_calls = first.kind == SweptFaultKind::RestartError;
        loop {
            tried.misses_recovery = self.observe(&run, |it| {
                let recovery = RecoveryRun::new(plan, it, &first.point);
                if fails_calls { recovery.has_late_call() } else { recovery.outlasts_load() }
            });
            if !tried.misses_recovery {
                break;
            }
            let longer_ns = LONGER_AFTER_NS.into_iter().find(|longer_ns| *longer_ns > after_ns);
            let Some(longer_ns) = longer_ns else { break };
            after_ns = longer_ns;
            let case = self.case_with(&[&SweptFault { after_ns, ..first.clone() }]);
            run = Cow::Owned(self.run(&case, 0, &RealRuns::default()).1);
        }
        let trials = self.observe(&run, |it| {
            let recovery = RecoveryRun::new(plan, it, &first.point);
            if fails_calls {
                recovery.failed_calls(scope)
            } else {
                recovery.trials(scope, second_kinds)
            }
        });
        // Only `--second` promises to try the whole recovery.
        if fails_calls && let Some(history) = &mut tried.record.history {
            if std::mem::take(&mut tried.misses_recovery) {
                history.notes.push(LATE_RECOVERY.to_string());
            } else if trials.is_empty() {
                history.notes.push(NO_FAILED_CALL.to_string());
            }
        }
        tried.seconds = trials.into_iter().map(|trial| SweptFault { after_ns, ..trial }).collect();
    }

    /// The user's lines that make these calls in the run without faults that has this load.
    pub fn source_lines(&self, timing: LoadTiming, calls: &[WantedCall]) -> Vec<Vec<SourceLine>> {
        self.subject(&self.case_timed(timing)).source_lines(self.id(0), calls)
    }

    pub fn is_server(&self, node: &str) -> bool {
        self.spec.server_at(node).is_some()
    }

    /// A scenario that repeats the run with these faults, for a file in `directory`.
    pub fn to_toml(&self, trials: &[&SweptFault], directory: &Path) -> String {
        let seeds = self.seed..self.seed.saturating_add(1);
        let heading = Heading { about: "", seeds, expect: &Expect::default(), directory };
        write_service(&heading, &self.case_with(trials).config)
    }

    /// Whether the steps of these faults name a secret, so that no file may have them.
    pub fn names_secret(&self, faults: &[SweptFault]) -> bool {
        let secrets = self.subject(&self.case).secrets();
        let json = serde_json::to_string(faults).expect("a fault is plain data");
        secrets.mask(&json) != json
    }

    /// Whether a trial gets second faults if it holds. A crash at a reply leaves what one at its
    /// request leaves, so only that one does.
    pub fn is_first_of_pairs(&self, trial: &SweptFault) -> bool {
        let is_at_step = !trial.is_at_reply || trial.kind == SweptFaultKind::LostReply;
        self.settings.first_kinds.contains(&trial.kind) && is_at_step
            || trial.kind == SweptFaultKind::RestartError
    }

    fn run(&self, case: &ServiceCase, stratum: u32, folders: &RealRuns) -> (Record, Recorded) {
        let subject = self.subject(case);
        let id = self.id(stratum);
        let run = subject.run_with_history(id, folders.relative_folder(&subject, id));
        keep(run, &subject, id, folders)
    }

    /// Works like [`CaseSweep::run`] for a run with faults, which may skip the start.
    fn run_trial(
        &self,
        trials: &[&SweptFault],
        stratum: u32,
        folders: &RealRuns,
    ) -> (Record, Recorded) {
        let case = self.case_with(trials);
        let Some(last) = trials.last() else { return self.run(&case, stratum, folders) };
        let restarts =
            |trial: &&&SweptFault| trial.kind.interrupts() && trial.kind != SweptFaultKind::Pause;
        trials.iter().filter(restarts).for_each(|it| self.start.count_restart(&it.point.node));
        let start = self.start.of_trial(&*case.config.service.hosts, last.kind);
        let make = |plan: &LoadPlan| start.make_run(plan);
        let subject = self.subject(&case).made_by(&make);
        let id = self.id(stratum);
        let run = subject.run_with_history(id, folders.relative_folder(&subject, id));
        if start.confirm(run.record.status == Status::Held) {
            keep(run, &subject, id, folders)
        } else {
            self.run(&case, stratum, folders)
        }
    }

    fn subject<'s>(&'s self, case: &'s ServiceCase) -> RecordedSubject<'s> {
        let subject = RecordedSubject::of(self.scenario, case);
        subject.expect("real runs are recorded").listing_points()
    }

    fn id(&self, stratum: u32) -> RunId {
        RunId { seed: self.seed, stratum: Some(stratum) }
    }

    fn case_timed(&self, LoadTiming { delay_ns, length_ns }: LoadTiming) -> ServiceCase {
        let mut case = self.case.clone();
        case.config.charges = self.charges.get().cloned().unwrap_or_default();
        if delay_ns > 0 {
            case.config.delay_inputs(&self.scenario.registry, delay_ns);
        }
        case.config.change_load_times(|load| load.length_ns = load.length_ns.max(length_ns));
        case
    }

    fn case_with(&self, trials: &[&SweptFault]) -> ServiceCase {
        let mut case = self.case_timed(trials.first().map(|it| it.timing).unwrap_or_default());
        let load_end_ns = self.load_end_ns.get().copied().unwrap_or(0);
        let injection = Injection { spec: self.spec, settings: &self.settings, load_end_ns };
        for (place, trial) in trials.iter().enumerate() {
            case.config.faults.extend(injection.faults(trial, place == 0));
            case.config.change_load_times(|load| load.after_ns = load.after_ns.max(trial.after_ns));
        }
        case
    }
}

/// Writes the files of a run.
fn keep(
    run: RecordedRun,
    subject: &RecordedSubject,
    id: RunId,
    folders: &RealRuns,
) -> (Record, Recorded) {
    if !oversight::are_runs_abandoned() {
        folders.keep(subject, id, &run);
    }
    (run.record, run.result.unwrap_or_default())
}

/// The note of a first run that could not show that duplicates are visible.
const HIDDEN_DUPLICATES: &str = "a value that is written twice is read once, so the system removes \
    duplicates or the client hides them; one that is read still counts";

/// The note of a trial whose step did not come at the instant at which it was planned.
const NOT_REPEATED: &str = "the run differed from the one that it was planned from before its \
    fault came, so the programs do not repeat exactly, and a replay may differ too";

/// The note of a `restart-error` that has found no call to fail.
const NO_FAILED_CALL: &str =
    "restart-error was only a crash, since no call of a recovery was recognised";

/// The note of a trial whose recovery has outlasted the longest load.
const LATE_RECOVERY: &str = "the node was still recovering, or still making new steps, when the \
    load ended, so no second fault tried that part of the recovery; raise `workload.after`";

/// Adds what only the sweep knows: the row of each fault, and what its node would have done next.
fn describe(steps: &mut ProgramSteps, trials: &[&SweptFault], secrets: &Secrets) {
    for trial in trials {
        let SweptFault { kind, point, before, is_at_reply, .. } = trial;
        steps.trial.push(trial.cell());
        if trials.len() == 1 {
            steps.stands_for.clone_from(&trial.stands_for);
        }
        let name = secrets.mask(&point.name());
        if let FaultForm::InWait(at_ns) = trial.form {
            steps.faults.push(StepFault {
                fault: kind.name().to_string(),
                at_ns,
                node: point.node.clone(),
                target: None,
                step: name.clone(),
                nth: point.nth,
                after: "a wait".to_string(),
                before: None,
                manner: None,
            });
            steps.faults.sort_by_key(|fault| fault.at_ns);
        }
        for injected in &mut steps.faults {
            if (&injected.node, &injected.step, injected.nth) == (&point.node, &name, point.nth) {
                injected.before.clone_from(before);
                if let Some(after) = &trial.after
                    && !matches!(trial.form, FaultForm::InWait(_))
                {
                    injected.after.clone_from(after);
                }
                // A reply that came at once is a part of its request's step.
                if let (Action::Reply(request, _), true) = (&point.action, is_at_reply) {
                    injected.after = request.to_string();
                }
            }
        }
    }
}

/// The restart of a server while all is idle, if it has come. It starts at a time, so no step records it.
fn idle_restart(trial: &SweptFault, run: &Recorded, secrets: &Secrets) -> Option<StepFault> {
    let point = &trial.point;
    Some(StepFault {
        fault: SweptFaultKind::Stop.name().to_string(),
        at_ns: run.faults.last()?.at?,
        node: point.node.clone(),
        target: host_of(point).map(str::to_string),
        step: secrets.mask(&point.name()),
        nth: point.nth,
        after: "a wait".to_string(),
        before: None,
        manner: Some(WHILE_IDLE.to_string()),
    })
}
