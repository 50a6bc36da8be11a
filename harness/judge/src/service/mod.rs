//! Judges a run of a service against its reference run.
//!
//! The outputs of every input that the service accepted must arrive. Nothing is promised about an
//! input that it rejected, so those outputs may arrive or not. The record counts the rejections.
//!
//! | question | file |
//! |---|---|
//! | Which outputs must arrive? | `outputs` |
//! | What else must a run show in order to be held? | `evidence` |
//! | What did each fault do, and how did the service recover? | `faults` |
//! | How long may each output take before it is late? | `disruption` |
//! | What does the service cost without faults? | `costs` |
//! | What does the diagram of a run show? | `timeline` |

mod costs;
mod disruption;
mod evidence;
mod faults;
mod outputs;
mod timeline;

pub use evidence::ended;
pub use faults::{injected, unreached};
pub use timeline::timeline;

use crate::finding::Finding;
use crate::ledger::{Ledger, WITNESSES_MAX};
use crate::outputs::{Delivery, Outputs};
use crate::record::{Measurements, RunDescription, RunId, build};
use crate::signature::broken_properties;
use crate::status::{AfterHealing, Findings};
use aftermath_core::hash::TraceHash;
use aftermath_core::hosts::{Capabilities, HostsPlan, RunError, RunResult, Sent};
use aftermath_record::record::{
    Checker, Claimed, Counts, Guarantee, REAL, Record, SERVICE, ValueClass, Witness,
};
use aftermath_record::words::plural;
use aftermath_scenario::config::{Scenario, ServiceCase};
use aftermath_scenario::service_setting;
use aftermath_systems::protocol::Nanos;
use outputs::ServiceOutputs;
use std::hash::{Hash, Hasher};

/// The largest number of witnesses in a record, of all kinds together.
const RECORD_WITNESSES_MAX: usize = 10;

/// A run of a service, beside its reference run.
pub struct ServiceRun<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a ServiceCase,
    pub plan: &'a HostsPlan,
    /// The packets and outputs of the run, or why it has no result.
    pub run: &'a Result<RunResult, RunError>,
    pub reference: &'a Result<RunResult, RunError>,
    pub after_healing: AfterHealing,
    /// Why the crashes of the run prove nothing, if the state of the service lives in its test.
    pub outliving_state: Option<String>,
}

impl ServiceRun<'_> {
    fn capabilities(&self) -> Capabilities {
        self.case.config.service.hosts.capabilities()
    }

    /// The run and its reference run, if both were observed.
    fn observed(&self) -> Option<(&RunResult, &RunResult)> {
        let run = self.run.as_ref().ok()?;
        let reference = self.reference.as_ref().ok()?;
        (run.impossible.is_none() && reference.impossible.is_none()).then_some((run, reference))
    }
}

/// Judges a run and writes its record.
pub fn record(judged: &ServiceRun, id: RunId) -> Record {
    let ServiceRun { scenario, case, plan, .. } = *judged;
    // A run without a result still gets a record, in which the evidence says what went wrong.
    let nothing = RunResult { drained: true, ..RunResult::default() };
    let (run, reference) = judged.observed().unwrap_or((&nothing, &nothing));
    let outputs = ServiceOutputs::new(judged, run, reference);
    let ledger =
        Ledger::new(Outputs { list: &outputs.arrived, names: &outputs }, &outputs.expected);
    let mut counts = ledger.counts();
    // The ledger has no rows for pending outputs.
    counts.pending = outputs.pending;
    counts.expected += outputs.pending;
    let undisturbed = undisturbed_outputs(judged, run, &outputs);
    let observed = observed_guarantee(run, &counts);
    let claim = case.config.claims.guarantee();
    let mut candidates = ledger.witnesses(WITNESSES_MAX);
    if !observed.settles {
        candidates.push(stuck(run));
    }
    // Aggregates over different inputs cannot be compared, so their differences break no claim.
    let mut checked = claim;
    if evidence::aggregates_differ(judged, &counts) {
        checked.gap = true;
        checked.value = ValueClass::Diverges;
    }
    let (broken_claims, mut witnesses) =
        broken_properties(&checked, &observed, &counts, candidates);
    witnesses.truncate(RECORD_WITNESSES_MAX);
    let mut violations = ledger.broken_identities();
    violations.extend(reference_violations(judged, &outputs));
    let unreached = unreached(&plan.faults, &run.faults);
    let faults = faults::faults(judged, run, &outputs, undisturbed, &ledger);
    let findings = Findings {
        violations,
        broken_claims,
        beyond_claims: false,
        idle: case.no_faults().unwrap_or_else(|| faults::idle(plan, run, &faults)),
        unfinished: None,
        evidence: evidence::collect(judged, run, reference, &counts),
        claimed: Claimed::Guarantee(claim),
        observed,
    };
    let inputs = run.sent.len() as u64;
    let description = RunDescription {
        options: case.config.shown_options(),
        world: if judged.capabilities().virtual_time { SERVICE } else { REAL },
        setting: service_setting(case, scenario.folder()),
        version: run.computer.as_ref().map(|computer| computer.engine.clone()),
        schedule: case.generated.as_ref().and_then(|generated| generated.schedule.clone()),
        ..RunDescription::of_case(scenario, case.into(), id)
    };
    let measured = Measurements {
        counts,
        faults,
        unreached,
        must_reach: run.must_reach.clone(),
        inputs: Some(inputs),
        refused: Some(inputs - findings.evidence.accepted),
        computer: run.computer.clone(),
        overhead: costs::overhead(reference, undisturbed),
        witnesses,
        handlers: run.packets.len() as u64,
        length_ns: run.length_ns,
        trace_hash: hash(run),
        twin_hash: hash(reference),
        ..Measurements::default()
    };
    build(description, measured, findings)
}

/// The outputs that show the service's lag without faults.
///
/// Real processes lag differently in each run, so their reference run is no guide. For them, these
/// are the outputs of the judged run before its first fault.
fn undisturbed_outputs<'a>(
    judged: &ServiceRun,
    run: &RunResult,
    outputs: &'a ServiceOutputs,
) -> &'a [Delivery] {
    if judged.capabilities().deterministic {
        return &outputs.reference;
    }
    let first_fault = run.faults.iter().filter_map(|fault| fault.at).min().unwrap_or(Nanos::MAX);
    &outputs.arrived[..outputs.arrived.partition_point(|output| output.at < first_fault)]
}

/// The guarantee that the run kept. The state and the memory of a service cannot be inspected.
fn observed_guarantee(run: &RunResult, counts: &Counts) -> Guarantee {
    Guarantee {
        gap: counts.lost > 0,
        duplicates: counts.duplicates > 0,
        value: match counts.wrong + counts.unexpected {
            0 => ValueClass::Same,
            _ => ValueClass::Diverges,
        },
        state_same: true,
        memory_bounded: None,
        settles: run.drained || run.pending.is_some(),
    }
}

/// A hash of all packets and outputs.
pub fn hash(result: &RunResult) -> String {
    let mut hash = TraceHash::default();
    for packet in &result.packets {
        (packet.at, packet.from, packet.to, packet.bytes, packet.hash).hash(&mut hash);
    }
    for output in &result.outputs {
        (output.at, output.input, &output.what, &output.value).hash(&mut hash);
    }
    format!("{:016x}", hash.finish())
}

/// The violations of the reference run.
fn reference_violations(judged: &ServiceRun, outputs: &ServiceOutputs) -> Vec<Finding> {
    let mut violations = Vec::new();
    if outputs.repeated_in_reference > 0 && !judged.case.config.claims.guarantee().duplicates {
        let outputs = plural(outputs.repeated_in_reference, "output");
        let text = format!("{outputs} duplicated in the reference run, which has no faults");
        violations.push(Finding::new(Checker::Duplicate, text));
    }
    if outputs.invented_in_reference > 0 {
        let outputs = plural(outputs.invented_in_reference, "output");
        let text = format!("the reference run has {outputs} for ids that had not been sent");
        violations.push(Finding::new(Checker::Unexpected, text));
    }
    violations
}

/// The witness of a run that never settled.
fn stuck(run: &RunResult) -> Witness {
    let unanswered = run.sent.iter().filter(|sent| **sent == Sent::Unanswered).count() as u64;
    Witness {
        checker: Checker::Stuck,
        subject: "the client".into(),
        expected: "a response to every input".into(),
        observed: format!("{} without one", plural(unanswered, "input")),
        at_ns: Some(run.length_ns),
    }
}
