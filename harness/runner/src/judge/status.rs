//! Decides the status of a run. No other code does.
//!
//! A violation makes a run broken. The absence of one does not make it held: that needs a fault
//! with an effect and all of [`Evidence`]. Anything less is inconclusive.

use aftermath_record::evidence::Unproven;
use aftermath_record::record::{Check, Claimed, Counts, Guarantee, Record, Status, WORLDS_DIFFER};
use aftermath_record::words;
use aftermath_systems::protocol::{Nanos, SECOND};

/// The findings that decide the status of a run, as sentences.
pub struct Findings {
    /// Violations that no claim excuses.
    pub violations: Vec<String>,
    /// Broken promises of the strategy.
    pub broken_promises: Vec<String>,
    /// Whether the faults were drawn without regard to claims: then broken promises are no failure.
    pub beyond_claims: bool,
    /// The reasons why no fault had an effect; none if one had.
    pub idle: Vec<String>,
    /// Why the run was ended before its stream, if it was. Then no promise can be judged.
    pub unfinished: Option<String>,
    pub evidence: Evidence,
    pub claimed: Claimed,
    pub observed: Guarantee,
}

/// What a run must show to be held, whatever its subject.
pub struct Evidence {
    /// Why the harness could not make or observe the run. The system is not to blame.
    pub harness_failure: Option<String>,
    /// Processes of the system that panicked, exited or hung. Each is a violation.
    pub system_failures: Vec<String>,
    /// Why the reference run does not say which outputs are right.
    pub reference_problem: Option<String>,
    /// Whether the run has a history. Then its inputs are writes and its outputs are responses.
    pub is_history: bool,
    /// The number of accepted inputs.
    pub accepted: u64,
    /// Why the first rejected input was rejected.
    pub rejection: Option<String>,
    /// The number of outputs that arrived.
    pub delivered: u64,
    pub after_healing: AfterHealing,
    /// The work that was left at the end, as a clause.
    pub pending: Option<String>,
    /// Why a checker of the history or an expectation reached no verdict.
    pub undecided: Vec<String>,
}

/// Whether the system served again after its faults had healed. The texts are reasons.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum AfterHealing {
    /// It did, or there was no fault.
    Served,
    /// Nothing asked it to.
    Untested(String),
    /// It was not seen to, but it may only be slow, or its client may be to blame.
    NotSeen(String),
    /// It had ample time and did not: a violation.
    Never(String),
}

impl AfterHealing {
    /// The least virtual time that a system gets before it has [never](AfterHealing::Never)
    /// recovered.
    pub const AMPLE_NS: Nanos = 130 * SECOND;
}

impl Evidence {
    /// The evidence of a finished stream whose source rejects nothing.
    pub fn of_stream(counts: &Counts) -> Evidence {
        Evidence {
            harness_failure: None,
            system_failures: Vec::new(),
            reference_problem: None,
            is_history: false,
            accepted: counts.expected,
            rejection: None,
            delivered: counts.delivered,
            after_healing: AfterHealing::Served,
            pending: None,
            undecided: Vec::new(),
        }
    }

    fn violations(&self) -> Vec<String> {
        match &self.after_healing {
            AfterHealing::Never(why) if self.system_failures.is_empty() => vec![why.clone()],
            _ => self.system_failures.clone(),
        }
    }

    /// Everything that is missing, with its reason.
    fn missing(self) -> Vec<(Unproven, String)> {
        let failures = self.system_failures.into_iter();
        let mut missing: Vec<_> = failures.map(|why| (Unproven::Failed, why)).collect();
        if self.accepted == 0 {
            let why = match self.rejection {
                Some(first) if self.is_history => {
                    format!("no write was acknowledged; the first was {first}")
                }
                None if self.is_history => "no client tried to write".to_string(),
                Some(why) => format!("no input was accepted; the first was rejected with: {why}"),
                None => "no accepted input has an output to check".to_string(),
            };
            missing.push((Unproven::NoInput, why));
        }
        missing.extend(self.pending.map(|work| {
            let why = format!("still pending when the run ended: {work}; raise `drain_within`");
            (Unproven::Pending, why)
        }));
        missing.extend(self.reference_problem.map(|why| (Unproven::Reference, why)));
        match self.after_healing {
            AfterHealing::Served => {}
            AfterHealing::Untested(why) => missing.push((Unproven::RecoveryUntested, why)),
            AfterHealing::NotSeen(why) | AfterHealing::Never(why) => {
                missing.push((Unproven::NoRecovery, why));
            }
        }
        if self.accepted > 0 && self.delivered == 0 {
            missing.push((Unproven::NoOutput, "no output was observed".to_string()));
        }
        missing.extend(self.undecided.into_iter().map(|why| (Unproven::Undecided, why)));
        missing
    }
}

pub struct Decision {
    pub status: Status,
    /// The reasons if it is not "held".
    pub reasons: Vec<String>,
    pub unproven: Option<Unproven>,
    pub checks: Vec<Check>,
}

impl Decision {
    /// For a run of which no number can be checked.
    fn unjudged(unproven: Unproven, why: String) -> Decision {
        let (reasons, unproven) = (vec![why], Some(unproven));
        Decision { status: Status::Inconclusive, reasons, unproven, checks: Vec::new() }
    }
}

impl Findings {
    /// Decides. `expectations` checks those of the case; they depend on the status without them.
    pub fn decide(mut self, expectations: impl FnOnce(Status) -> Vec<Check>) -> Decision {
        if let Some(why) = self.evidence.harness_failure {
            return Decision::unjudged(Unproven::Failed, why);
        }
        if let Some(why) = self.unfinished {
            return Decision::unjudged(Unproven::RecoveryUntested, why);
        }
        self.violations.extend(self.evidence.violations());
        let (gaps, mut missing): (Vec<_>, Vec<_>) = self.evidence.missing().into_iter().unzip();
        let doubt = gaps.iter().copied().find(|gap| gap.may_hide_a_violation());
        let is_covered = matches!(self.claimed, Claimed::Guarantee(_));
        if !self.beyond_claims {
            self.violations.append(&mut self.broken_promises);
        }
        let (status, mut reasons) = if !self.violations.is_empty() {
            (Status::Broken, self.violations)
        } else if !self.broken_promises.is_empty() {
            let observed = words::guarantee(&self.observed);
            let excused = self.broken_promises.iter();
            let excused =
                excused.map(|p| format!("outside the fault model: {p}; observed: {observed}"));
            (Status::NotCovered, excused.collect())
        } else if !self.idle.is_empty() || (is_covered && !missing.is_empty()) {
            missing.append(&mut self.idle);
            (Status::Inconclusive, missing)
        } else if let Claimed::NotCovered(why) = self.claimed {
            (Status::NotCovered, vec![why])
        } else {
            (Status::Held, Vec::new())
        };
        let unproven = match status {
            Status::Inconclusive => doubt.or(gaps.first().copied()),
            Status::Broken => doubt,
            Status::Held | Status::NotCovered => None,
        };
        let checks = expectations(status);
        let failed: Vec<&Check> = checks.iter().filter(|check| !check.held).collect();
        let status = if failed.is_empty() { status } else { Status::Broken };
        reasons.extend(failed.into_iter().map(words::failed_check));
        Decision { status, reasons, unproven, checks }
    }
}

/// Marks the record of a run that differs between two worlds, or whose run without faults does.
pub fn mark_different(record: &mut Record) {
    record.status = Status::Broken;
    record.reasons.push(WORLDS_DIFFER.to_string());
}
