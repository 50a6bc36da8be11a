//! Judges forks by the usual rules. The log of a fork is completed with its reference run's before: with
//! everything before the fork, and with everything after it has rejoined its reference run.

use super::reference::ReferenceRun;
use super::rejoin::Cut;
use crate::judge::checkers::{self, Comparison, RunVerdict};
use crate::judge::impact::FaultFacts;
use crate::plan::RunPlan;
use crate::world::machine::Stripped;
use crate::world::run::RunLog;
use crate::world::{Ended, EventWorld, Finished};
use aftermath_judge::demand::{Certainty, not_shown};
use aftermath_judge::signature::shortfall;
use aftermath_judge::status::Decision;
use aftermath_record::evidence::Unproven;
use aftermath_record::grounds::{Property, Violation};
use aftermath_record::record::{Claimed, Counts, Guarantee, Status, ValueClass};
use aftermath_record::swept::SweptOutcome;
use aftermath_record::words;
use aftermath_systems::claim::FaultKind;
use std::collections::BTreeSet;
use std::rc::Rc;

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Verdict {
    pub status: Status,
    pub unproven: Option<Unproven>,
    pub covered: bool,
    /// Whether a failure of the sweep that kills no process had no effect.
    pub missed: bool,
    /// The guarantee that the run showed, by the account of its inputs if it has one.
    pub observed: Guarantee,
    pub lost: u64,
    pub duplicates: u64,
    /// Outputs with a wrong value.
    pub wrong: u64,
    /// Outputs that the reference run does not have.
    pub unexpected: u64,
    /// Hash of all handlers, if the run went to its end and was hashed.
    pub trace_hash: Option<u64>,
    pub reasons: Vec<String>,
    /// The way in which a broken run fails; `None` if it is not broken, or if a node panicked.
    pub breach: Option<Breach>,
    counts: Counts,
    certainty: Certainty,
    /// The worst gap in its evidence, with the reason. A run that is not covered has it nowhere else.
    gap: Option<(Unproven, String)>,
    /// Why its inputs could not be counted.
    uncounted_inputs: Option<String>,
}

/// The first thing that is wrong with a run. Runs with the same breach are one finding.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Breach {
    /// A claim or an invariant of the strategy.
    Claim(Violation),
    /// A property of the demanded guarantee, although the strategy keeps its claim.
    Demand(Property),
}

impl Verdict {
    /// The number of inputs that are missing from the state of the job.
    pub fn missing_inputs(&self) -> u64 {
        self.counts.inputs.map_or(0, |inputs| inputs.missing)
    }

    /// Breaks a run that shows less than `--guarantee` demands. Any other run is inconclusive if it
    /// [lacks](Certainty::lack) evidence.
    pub fn demand(&mut self, demanded: &Guarantee) {
        let (gap, why) = self.gap.clone().unzip();
        let lack = self.certainty.lack(demanded, gap);
        if self.status == Status::Broken {
            return;
        }
        if let Some(&property) = self.certainty.missed(demanded, &self.observed).first() {
            self.status = Status::Broken;
            self.breach = Some(Breach::Demand(property));
            let damage = shortfall(property, &self.counts);
            self.reasons
                .insert(0, format!("{damage}; {} was demanded", words::guarantee(demanded)));
        } else if lack.is_some() {
            self.status = Status::Inconclusive;
            self.unproven = lack;
            let why = why.or_else(|| self.uncounted_inputs.clone());
            self.reasons.insert(0, not_shown(demanded, why.as_deref()));
        }
    }

    /// How another verdict of the same run differs, for people.
    pub fn differs(&self, other: &Verdict) -> Option<String> {
        let numbers = |v: &Verdict| {
            format!(
                "{:?}{}, {:?}, lost {}, duplicates {}, wrong {}, unexpected {}, hash {:x?} ({})",
                v.status,
                if v.missed { ", a failure without effect" } else { "" },
                v.observed,
                v.lost,
                v.duplicates,
                v.wrong,
                v.unexpected,
                v.trace_hash,
                v.reasons.join("; ")
            )
        };
        let whole = self.trace_hash.is_some() && other.trace_hash.is_some();
        let trace_hash = |v: &Verdict| if whole { v.trace_hash } else { None };
        let said = |v: &Verdict| Verdict {
            reasons: Vec::new(),
            gap: None,
            uncounted_inputs: None,
            breach: None,
            counts: Counts::default(),
            trace_hash: trace_hash(v),
            ..v.clone()
        };
        (said(self) != said(other))
            .then(|| format!("forked: {}\nwhole:  {}", numbers(self), numbers(other)))
    }

    /// The worst observation.
    pub fn seen(&self) -> SweptOutcome {
        let g = &self.observed;
        let wrong = g.value != ValueClass::Same || !g.state_same;
        if !g.settles {
            SweptOutcome::Stuck
        } else if wrong {
            SweptOutcome::Wrong
        } else if g.gap {
            SweptOutcome::Lost
        } else if g.duplicates {
            SweptOutcome::Duplicated
        } else {
            SweptOutcome::Nothing
        }
    }
}

/// Judges a log against the reference run's log. The first `own` faults of its plan are the scenario's.
pub fn judge(run: &RunLog, own: usize, reference: &ReferenceRun) -> Verdict {
    let comparison = Comparison::new(run, &reference.log, &reference.reference_facts);
    let RunVerdict { findings, counts, .. } = checkers::judge(&comparison);
    let covered = matches!(findings.claimed, Claimed::Guarantee(_));
    let observed = counts.shown_guarantee(findings.observed);
    let evidence = findings.evidence.clone();
    let Decision { status, reasons, unproven, grounds, .. } = findings.decide(None);
    let violation = grounds.as_ref().and_then(|grounds| grounds.violations.first().copied());
    let was_stopped = grounds.is_some_and(|grounds| grounds.cut_short);
    Verdict {
        status,
        unproven,
        covered,
        missed: missed(&comparison.faults, own),
        observed,
        lost: counts.lost,
        duplicates: counts.duplicates,
        wrong: counts.wrong,
        unexpected: counts.unexpected,
        trace_hash: Some(run.hash),
        reasons,
        breach: violation.map(Breach::Claim),
        counts,
        certainty: Certainty::of(&evidence, &counts, was_stopped),
        gap: evidence.worst_gap(),
        uncounted_inputs: evidence.uncounted_inputs,
    }
}

/// Whether a failure that kills no process had no effect. A redelivery consists of several faults
/// with the same start.
fn missed(faults: &[FaultFacts], own: usize) -> bool {
    let swept = || faults.iter().filter(|fault| fault.hit.fault >= own && !fault.kind.kills());
    swept().any(|fault| {
        let is_of_links = fault.kind == FaultKind::Redelivery;
        let mut parts = swept().filter(|part| {
            if is_of_links {
                (part.kind, part.hit.at) == (fault.kind, fault.hit.at)
            } else {
                part.hit.fault == fault.hit.fault
            }
        });
        parts.all(|part| part.reported().is_empty())
    })
}

pub enum End {
    FullRun(Ended),
    Rejoined(Cut),
}

/// Judges a fork. `stripped`: how much of the reference run's log is missing in the fork's.
pub fn judge_fork(
    (plan, own): (&Rc<RunPlan>, usize),
    reference: &mut ReferenceRun,
    stripped: &[Stripped],
    world: EventWorld,
    end: End,
) -> Verdict {
    let now = world.now();
    let mut machines = world.into_machines();
    let all = || reference.outputs.iter().map(Vec::len).collect();
    let (ended, length_ns, cut): (_, _, Cut) = match &end {
        End::FullRun(ended) => (*ended, now, all()),
        End::Rejoined(cut) => (reference.log.ended, now.max(reference.length_ns), cut.clone()),
    };
    // Outputs from before the fork that were repeated in it.
    let mut again = BTreeSet::new();
    for (node, machine) in machines.iter_mut().enumerate() {
        let outputs = &mut machine.log.deliveries;
        let mut numbers = reference.numbers(node, stripped[node].outputs);
        outputs.retain(|output| match numbers(&output.semantic) {
            Some(nth) => {
                if nth < stripped[node].outputs {
                    again.insert((node, nth));
                }
                nth < cut[node]
            }
            None => true,
        });
    }
    let others = reference.open(stripped, &cut, again.into_iter());
    let mut run = RunLog::of(plan, Finished { ended, at: length_ns, machines }, others);
    let before = stripped.first().map_or(0, |stripped| stripped.samples);
    let rejoined = matches!(end, End::Rejoined(_));
    run.complete_samples(&reference.log, before, rejoined);
    if rejoined {
        end_as_the_reference(&mut run, reference);
    }
    let is_hashed = !rejoined && run.nodes.iter().all(|node| !node.log.skips_hash);
    let verdict = judge(&run, own, reference);
    if is_hashed { verdict } else { Verdict { trace_hash: None, ..verdict } }
}

/// Gives each leader the final state of the reference run's leader.
fn end_as_the_reference(run: &mut RunLog, reference: &ReferenceRun) {
    for instance in &run.plan.systems.instances {
        let replicas = || instance.replicas.iter().map(|node| node.index());
        let theirs = replicas().find(|node| reference.log.nodes[*node].is_primary);
        let digest = theirs.and_then(|node| reference.log.nodes[node].digest.clone());
        for node in replicas() {
            if run.nodes[node].is_primary {
                run.nodes[node].digest = digest.clone();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::claims::Claims;
    use aftermath_judge::status::Evidence;

    /// The verdict of a run with these counts that has observed exactly once.
    fn verdict(status: Status, counts: Counts, was_stopped: bool) -> Verdict {
        let evidence = Evidence::of_stream(&counts);
        Verdict {
            status,
            unproven: None,
            covered: status != Status::NotCovered,
            missed: false,
            observed: Claims::ExactlyOnce.guarantee(),
            lost: 0,
            duplicates: 0,
            wrong: counts.wrong,
            unexpected: 0,
            trace_hash: None,
            reasons: Vec::new(),
            breach: None,
            counts,
            certainty: Certainty::of(&evidence, &counts, was_stopped),
            gap: evidence.worst_gap(),
            uncounted_inputs: None,
        }
    }

    #[test]
    fn a_stopped_run_with_wrong_values_casts_doubt_on_a_demand() {
        let counts = Counts { expected: 9, delivered: 9, wrong: 3, ..Counts::default() };
        let mut verdict = verdict(Status::Inconclusive, counts, true);
        verdict.unproven = Some(Unproven::RecoveryUntested);
        verdict.observed.value = ValueClass::Diverges;
        verdict.demand(&Claims::ExactlyOnce.guarantee());
        assert_eq!(verdict.status, Status::Inconclusive);
        assert!(verdict.unproven.is_some_and(Unproven::may_hide_a_violation));
    }

    #[test]
    fn a_demand_that_is_not_shown_says_why_the_inputs_were_not_counted() {
        let counts = Counts { expected: 9, delivered: 9, wrong: 3, ..Counts::default() };
        let uncounted_inputs = Some("a filter hides them".to_string());
        let evidence = Evidence { uncounted_inputs, ..Evidence::of_stream(&counts) };
        let mut verdict = verdict(Status::Held, counts, false);
        verdict.certainty = Certainty::of(&evidence, &counts, false);
        verdict.uncounted_inputs = evidence.uncounted_inputs;
        verdict.demand(&Claims::AtLeastOnce.guarantee());
        assert!(verdict.reasons[0].ends_with("a filter hides them"), "{:?}", verdict.reasons);
    }

    #[test]
    fn a_run_outside_the_fault_model_that_tested_nothing_does_not_meet_a_demand() {
        let mut verdict = verdict(Status::NotCovered, Counts::default(), false);
        verdict.demand(&Claims::ExactlyOnce.guarantee());
        assert_eq!(verdict.status, Status::Inconclusive);
        assert_eq!(verdict.unproven, Some(Unproven::NoInput));
    }
}
