//! A service or an engine with inputs, whose hosts run their own code.

use super::liveness::after_healing;
use super::outliving;
use super::preflight::{located, require_faults};
use super::references::{ReferenceCache, ReferenceRun};
use super::service_trace::trace;
use super::{Cleared, JudgedRun, Size, Subject};
use aftermath_core::cluster::{FOLLOWER, LEADER, OTHERS};
use aftermath_core::hosts::{HostsPlan, OUTSIDE, Request, RunError, RunResult, Sent};
use aftermath_core::seed::Seed;
use aftermath_judge::plan::{WHOLE, service_run};
use aftermath_judge::record::RunId;
use aftermath_judge::service::{ServiceRun, ended, hash, record, timeline};
use aftermath_judge::status::AfterHealing;
use aftermath_record::record::Record;
use aftermath_record::timeline::Timeline;
use aftermath_record::words::{client_error, plural};
use aftermath_scenario::config::{FaultPlace, InputConfig, Scenario, ServiceCase};
use aftermath_scenario::{Heading, write_service};
use aftermath_systems::protocol::Nanos;
use aftermath_tables::diagnostic::{list, nearest};
use std::collections::BTreeSet;
use std::ops::Range;

/// A case under one variant of a service.
pub struct ServiceSubject<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a ServiceCase,
    pub references: &'a ReferenceCache,
}

/// A traced run: its record, timeline and trace.
pub struct TracedService {
    pub record: Record,
    pub timeline: Timeline,
    /// Each event in a line.
    pub trace: String,
}

impl Subject for ServiceSubject<'_> {
    fn preflight(&self, id: RunId) -> Result<Cleared, RunError> {
        let checked = self.with_reference(id.seed, |reference| self.try_plan(id, reference));
        checked.map_err(|why| located(self.scenario, self.case, id.seed, &why))?;
        Ok(Cleared::AllSeeds)
    }

    fn run(&self, id: RunId) -> JudgedRun {
        self.with_reference(id.seed, |reference| {
            let plan = &self.plan(id, reference);
            let run = &self.make(plan);
            let judged = self.judged(plan, run, reference);
            let record = record(&judged, id);
            let timeline = (!self.is_deterministic()).then(|| timeline(&judged, &record, None));
            JudgedRun { size: self.size(&record, reference), record, difference: None, timeline }
        })
    }

    fn trace(&self, id: RunId) -> Result<(String, String), RunError> {
        let plan = self.with_reference(id.seed, |reference| self.plan(id, reference));
        let run = self.make(&plan)?;
        Ok((hash(&run), trace(&plan, &run, &WHOLE)))
    }

    fn timeline(&self, id: RunId, stretch: Option<&Range<Nanos>>) -> Option<Timeline> {
        self.with_reference(id.seed, |reference| {
            let plan = &self.plan(id, reference);
            let run = &self.make(plan);
            let judged = self.judged(plan, run, reference);
            Some(timeline(&judged, &record(&judged, id), stretch))
        })
    }

    fn to_toml(&self, heading: &Heading) -> String {
        write_service(heading, &self.case.config)
    }
}

impl ServiceSubject<'_> {
    /// Calls `then` with the reference run of a seed, which is made if the cache does not have it.
    pub fn with_reference<T>(&self, seed: u64, then: impl FnOnce(&ReferenceRun) -> T) -> T {
        let make = |plan: &HostsPlan| self.without_faults(plan);
        self.references.with(self.scenario, &self.case.config, seed, make, then)
    }

    fn size(&self, record: &Record, reference: &ReferenceRun) -> Size {
        let config = &self.case.config;
        Size {
            faults: config.faults.len() as u64,
            tuples: config.kept.of(config.input.tuples()).len() as u64,
            keys: match config.input {
                InputConfig::Generated { keys, .. } => Some(u64::from(keys)),
                _ => None,
            },
            operators: 0,
            machines: reference.as_ref().map_or(0, |reference| reference.hosts.len() as u64),
            length_ns: record.length_ns,
        }
    }

    fn is_deterministic(&self) -> bool {
        self.case.config.service.hosts.capabilities().deterministic
    }

    fn make(&self, plan: &HostsPlan) -> Result<RunResult, RunError> {
        self.case.config.service.hosts.run(plan)
    }

    fn without_faults(&self, plan: &HostsPlan) -> ReferenceRun {
        self.case.config.service.hosts.without_faults(plan)
    }

    /// The hosts of the run without faults tell names of hosts from marks.
    pub fn plan(&self, id: RunId, reference: &ReferenceRun) -> HostsPlan {
        let hosts = reference.as_ref().map_or(&[][..], |reference| &reference.hosts);
        service_run(&self.case.config, Seed(id.seed), id.stratum.unwrap_or(0), hosts)
    }

    fn judged<'a>(
        &'a self,
        plan: &'a HostsPlan,
        run: &'a Result<RunResult, RunError>,
        reference: &'a ReferenceRun,
    ) -> ServiceRun<'a> {
        let after_healing = match (run, reference) {
            (Ok(run), Ok(reference)) if run.impossible.is_none() => {
                after_healing(&*self.case.config.service.hosts, plan, run, reference)
            }
            _ => AfterHealing::Untested("the run was not observed".to_string()),
        };
        let ServiceSubject { scenario, case, .. } = *self;
        let injected = run.as_ref().map_or(&[][..], |run| &run.faults);
        let outliving_state = outliving::with_inputs(&case.config, &plan.faults, injected);
        ServiceRun { scenario, case, plan, run, reference, after_healing, outliving_state }
    }

    /// Runs a seed twice and traces it. `stretch` is the time range of the timeline, and `shown`
    /// that of the trace.
    ///
    /// # Errors
    /// Returns the first difference if the two runs differ.
    pub fn replay(
        &self,
        id: RunId,
        stretch: Option<&Range<Nanos>>,
        shown: &Range<Nanos>,
    ) -> Result<TracedService, RunError> {
        let reference = &self.with_reference(id.seed, ReferenceRun::clone);
        let plan = &self.plan(id, reference);
        let run = &self.twice(plan)?;
        let judged = self.judged(plan, run, reference);
        let record = record(&judged, id);
        let timeline = timeline(&judged, &record, stretch);
        let trace = run.as_ref().map_or(String::new(), |run| trace(plan, run, shown));
        Ok(TracedService { record, timeline, trace })
    }

    /// Makes a run twice, which must be the same. A real run is made once.
    fn twice(&self, plan: &HostsPlan) -> Result<Result<RunResult, RunError>, RunError> {
        if !self.is_deterministic() {
            return Ok(self.make(plan));
        }
        let first = self.make(plan);
        let second = self.make(plan);
        let difference = match (&first, &second) {
            (Ok(first), Ok(second)) => self.case.config.service.hosts.difference(first, second),
            // A run that told nothing is judged, and its record says why.
            _ => None,
        };
        difference.map_or(Ok(first), |why| Err(why.into()))
    }

    /// Checks that the service can be judged: the reference run has outputs, the faults are
    /// supported and their targets exist, and a deterministic backend repeats a run exactly.
    fn try_plan(&self, id: RunId, reference: &ReferenceRun) -> Result<(), RunError> {
        let hosts = &self.case.config.service.hosts;
        let capabilities = hosts.capabilities();
        // If runs are deterministic, this one reference run stands for those to come.
        let result = reference.as_ref().map_err(RunError::clone)?;
        if result.impossible.is_some() && capabilities.deterministic {
            // Each run is inconclusive, and says why.
            return Ok(());
        }
        if result.outputs.is_empty() && result.pending.is_none() && capabilities.deterministic {
            return Err(silence(result).into());
        }
        if let Some(why) = self.misplaced(result) {
            return Err(why.into());
        }
        let plan = self.plan(id, reference);
        require_faults(capabilities, &plan.faults)?;
        if !capabilities.deterministic {
            return hosts.check(&Request::Inputs(plan));
        }
        self.twice(&plan).map(drop)
    }

    /// The mistake of a fault that no host can have. A name may also be that of a mark, which is
    /// set only if the run comes so far.
    fn misplaced(&self, reference: &RunResult) -> Option<String> {
        let hosts: Vec<&str> = reference.hosts.iter().map(String::as_str).collect();
        let marks: BTreeSet<&str> = reference.marks.iter().map(|mark| &*mark.name).collect();
        let marks: Vec<&str> = marks.into_iter().collect();
        let unknown = |name: &str, known: &[&str]| {
            let near = nearest(name, known.iter().copied());
            let near = near.map_or(String::new(), |near| format!(" did you mean `{near}`?"));
            let marks = if marks.is_empty() { "no marks".to_string() } else { list(&marks) };
            let hosts = list(&hosts);
            format!(
                "a fault targets `{name}`, which is neither a host nor a mark set in the reference \
                 run;{near} there are the hosts {hosts} and {marks}"
            )
        };
        let outside = &hosts[hosts.len().saturating_sub(OUTSIDE)..];
        let hosts_and_marks = [&hosts[..], &marks].concat();
        let link_ends = [&hosts[..], &[LEADER, FOLLOWER, OTHERS]].concat();
        for fault in &self.case.config.faults {
            let (names, known): (Vec<&str>, &[&str]) = match &fault.place {
                FaultPlace::Nodes { node } => {
                    let names = node.as_slice().iter().map(|target| &*target.operator);
                    (names.collect(), &hosts_and_marks)
                }
                link => {
                    let ends = link.ends().into_iter().flatten();
                    (ends.map(|end| &*end.operator).collect(), &link_ends)
                }
            };
            if let Some(name) = names.iter().find(|name| !known.contains(name)) {
                return Some(unknown(name, known));
            }
            if let Some(mark) = names.iter().find(|name| !hosts.contains(name))
                && fault.settings.effect().starts_with_run()
            {
                return Some(format!(
                    "`{}` starts with the run, before any host is `{mark}`; target a host by its \
                     name, or use `clock-jump`",
                    fault.settings.entry().name
                ));
            }
            if let Some(name) = names.iter().find(|name| outside.contains(name))
                && fault.kind().kills()
            {
                return Some(format!(
                    "a fault kills `{name}`, which sends the inputs or records the outputs, so \
                     nothing could be judged; target a host of the service"
                ));
            }
        }
        None
    }
}

/// Explains a reference run without outputs.
fn silence(reference: &RunResult) -> String {
    let mut why = "the reference run, which has no faults, produced no output".to_string();
    let refused = reference.rejection_from(0);
    let accepted =
        reference.sent.iter().filter(|sent| matches!(sent, Sent::Accepted { .. })).count();
    why += &match refused {
        Some((input, refusal)) => {
            format!("; the first rejected input was {input}: {}", client_error(refusal))
        }
        None => format!(
            "; the service accepted {}: does the sink call `Sink::output`?",
            plural(accepted as u64, "input")
        ),
    };
    reference.ended.iter().for_each(|end| why += &format!("; {}", ended(reference, end)));
    why
}
