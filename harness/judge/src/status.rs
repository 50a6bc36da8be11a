//! Decides the status of a run. Only a demanded guarantee can make it worse afterwards.
//!
//! A violation makes a run broken. The absence of one does not make it held: that needs a fault
//! with an effect and all of [`Evidence`]. Anything less is inconclusive.

use crate::expect;
use crate::finding::Finding;
use aftermath_record::evidence::Unproven;
use aftermath_record::grounds::Grounds;
use aftermath_record::record::{Check, Claimed, Counts, Guarantee, Record, Status, WORLDS_DIFFER};
use aftermath_record::words;
use aftermath_scenario::config::AnyCase;
use aftermath_systems::protocol::{Nanos, SECOND};

/// The findings that decide the status of a run. No decision reads their texts.
pub struct Findings {
    /// Violations that no claim excuses.
    pub violations: Vec<Finding>,
    /// Broken promises of the strategy.
    pub broken_claims: Vec<Finding>,
    /// Whether the faults were drawn without regard to claims: then broken promises are no failure.
    pub beyond_claims: bool,
    /// The reasons why no fault had an effect; none if one had.
    pub idle: Vec<String>,
    /// Why the run was ended before its stream, if it was. Then few violations are certain.
    pub unfinished: Option<String>,
    pub evidence: Evidence,
    pub claimed: Claimed,
    pub observed: Guarantee,
}

/// What a run must show to be held, whatever its subject.
#[derive(Clone)]
pub struct Evidence {
    /// Why the harness could not make or observe the run. The system is not to blame.
    pub harness_failure: Option<String>,
    /// At which limit the run or its reference run was cut short, if one was.
    pub cut_at_limit: Option<String>,
    /// Processes of the system that panicked, exited or hung. Each is a violation.
    pub system_failures: Vec<String>,
    /// Why the reference run does not say which outputs are right.
    pub reference_problem: Option<String>,
    /// Whether the reference run lacks outputs, so that nothing that a checker found counts.
    pub reference_is_partial: bool,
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
    /// The work that the system still held and no longer moved, as a whole reason.
    pub stuck: Option<String>,
    /// Why a checker of the history or an expectation reached no verdict.
    pub undecided: Vec<String>,
    /// Why it is not known which inputs are behind the wrong values that a claim allows. That matters to
    /// a demanded guarantee which allows a loss or a repeat.
    pub uncounted_inputs: Option<String>,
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
            cut_at_limit: None,
            system_failures: Vec::new(),
            reference_problem: None,
            reference_is_partial: false,
            is_history: false,
            accepted: counts.expected,
            rejection: None,
            delivered: counts.delivered,
            after_healing: AfterHealing::Served,
            pending: None,
            stuck: None,
            undecided: Vec::new(),
            uncounted_inputs: None,
        }
    }

    /// The failures of the system that need no checker.
    fn failures(&self) -> Vec<String> {
        match &self.after_healing {
            AfterHealing::Never(why) if self.system_failures.is_empty() => vec![why.clone()],
            _ => self.system_failures.clone(),
        }
    }

    /// The first thing that is missing and may hide a violation, with its reason.
    pub fn doubt(&self) -> Option<(Unproven, String)> {
        self.clone().missing().into_iter().find(|(gap, _)| gap.may_hide_a_violation())
    }

    /// The [doubt](Evidence::doubt) if there is one, and else the first thing that is missing.
    pub fn worst_gap(&self) -> Option<(Unproven, String)> {
        self.doubt().or_else(|| self.clone().missing().into_iter().next())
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
        missing.extend(self.stuck.map(|why| (Unproven::Pending, why)));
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
        let undecided = self.undecided.into_iter().chain(self.cut_at_limit);
        missing.extend(undecided.map(|why| (Unproven::Undecided, why)));
        missing
    }
}

pub struct Decision {
    pub status: Status,
    /// The reasons if it is not "held".
    pub reasons: Vec<String>,
    /// `None` if it is "held".
    pub grounds: Option<Grounds>,
    pub unproven: Option<Unproven>,
    pub checks: Vec<Check>,
}

impl Decision {
    /// For a run of which no number can be checked.
    fn unjudged(unproven: Unproven, why: String, cut_short: bool) -> Decision {
        let reasons = vec![why];
        let unproven = Some(unproven);
        let grounds = Some(Grounds { cut_short, ..Grounds::default() });
        Decision { status: Status::Inconclusive, reasons, grounds, unproven, checks: Vec::new() }
    }
}

impl Findings {
    /// Decides. `expected` is the case whose expectations are checked, with the numbers of the run.
    ///
    /// The first row that applies gives the status:
    ///
    /// | # | the run | status |
    /// |---|---|---|
    /// | 1 | could not be made or observed | inconclusive |
    /// | 2 | was cut at a limit, and shows no break or must break in a stated way | inconclusive |
    /// | 3 | was ended before its stream, and the same holds for irreversible breaks | inconclusive |
    /// | 4 | has a violation, or its system failed or never recovered | broken |
    /// | 5 | broke a claim under faults that were drawn without regard to claims | not covered |
    /// | 6 | had no fault with an effect | inconclusive |
    /// | 7 | has a claimed guarantee, and lacks some [`Evidence`] | inconclusive |
    /// | 8 | has no claimed guarantee | not covered |
    /// | 9 | is none of these | held |
    ///
    /// From row 4 on, a run that was neither cut nor ended is also broken if it misses an expectation.
    pub fn decide(mut self, expected: Option<(AnyCase, &Record)>) -> Decision {
        // Row 1. If the harness failed, nothing that was recorded says anything about the system.
        if let Some(why) = self.evidence.harness_failure {
            return Decision::unjudged(Unproven::Failed, why, false);
        }
        // A broken claim is a violation, unless the faults were drawn without regard to claims.
        if !self.beyond_claims {
            self.violations.append(&mut self.broken_claims);
        }
        // A reference run that lacks outputs makes right outputs look wrong.
        if self.evidence.reference_is_partial {
            self.violations.clear();
            self.broken_claims.clear();
        }
        // Most promises are about the whole stream, so a part of it cannot break them.
        if self.unfinished.is_some() {
            self.violations.retain(Finding::is_irreversible);
        }
        let failures = self.evidence.failures();
        let is_broken = !self.violations.is_empty() || !failures.is_empty();
        // Rows 2 and 3. A violation stands however the run would have gone on. Nothing else does: its
        // numbers meet no expectation, so they cannot show that it broke in the expected way.
        let must_break = expected.is_some_and(|(case, _)| expect::describes_a_break(case));
        if let Some(why) = &self.evidence.cut_at_limit
            && (!is_broken || must_break)
        {
            return Decision::unjudged(Unproven::Failed, why.clone(), true);
        }
        if let Some(why) = &self.unfinished
            && (self.violations.is_empty() || must_break)
        {
            return Decision::unjudged(Unproven::RecoveryUntested, why.clone(), true);
        }
        let cut = self.evidence.cut_at_limit.clone().or(self.unfinished);
        let mut grounds = Grounds { cut_short: cut.is_some(), ..Grounds::default() };
        let expected = if cut.is_some() { None } else { expected };
        let (gaps, mut missing): (Vec<_>, Vec<_>) = self.evidence.missing().into_iter().unzip();
        let doubt = gaps.iter().copied().find(|gap| gap.may_hide_a_violation());
        let is_covered = matches!(self.claimed, Claimed::Guarantee(_));
        // Rows 4 to 9. A violation comes first, because missing evidence does not undo it.
        let (status, mut reasons) = if is_broken {
            for finding in &self.violations {
                if !grounds.violations.contains(&finding.violation) {
                    grounds.violations.push(finding.violation);
                }
            }
            let found = self.violations.into_iter().map(|finding| finding.text);
            (Status::Broken, found.chain(failures).chain(cut).collect())
        } else if !self.broken_claims.is_empty() {
            let observed = words::guarantee(&self.observed);
            let excused = self.broken_claims.iter().map(|Finding { text, .. }| {
                format!("outside the fault model: {text}; observed: {observed}")
            });
            (Status::NotCovered, excused.collect())
        } else if !self.idle.is_empty() || (is_covered && !missing.is_empty()) {
            missing.append(&mut self.idle);
            (Status::Inconclusive, missing)
        } else if let Claimed::NotCovered(why) = self.claimed {
            (Status::NotCovered, vec![why])
        } else {
            (Status::Held, Vec::new())
        };
        // The verdict of the case must know whether this run may hide a violation, so such a gap
        // goes before any other.
        let unproven = match status {
            Status::Inconclusive => doubt.or(gaps.first().copied()),
            Status::Broken => doubt,
            Status::Held | Status::NotCovered => None,
        };
        // Expectations come last, because the status so far decides which of them are checked.
        let checks = expected
            .map_or_else(Vec::new, |(case, record)| expect::check_run(case, record, status));
        let failed: Vec<&Check> = checks.iter().filter(|check| !check.held).collect();
        let status = if failed.is_empty() { status } else { Status::Broken };
        reasons.extend(failed.into_iter().map(words::failed_check));
        let grounds = (status != Status::Held).then_some(grounds);
        Decision { status, reasons, grounds, unproven, checks }
    }
}

/// Marks the record of a run that differs between two worlds, or whose run without faults does.
pub fn mark_different(record: &mut Record) {
    record.status = Status::Broken;
    record.grounds = Some(Grounds { worlds_differ: true, ..record.grounds() });
    record.reasons.push(WORLDS_DIFFER.to_string());
}
