//! Limits each excuse to the outputs that its cause can explain.
//!
//! Reports lost, duplicated and wrong outputs that the joined claim of the run allows, but that no
//! excuse covers. Each excuse belongs to one outage, and covers these outputs:
//!
//! - A gap covers the lost outputs of inputs that were due until the outage ended. In an ordered
//!   dataflow without an `upsert` reader, it covers none that a newer output had already passed.
//! - Duplicates are covered if they arrive after the outage starts, and their inputs were due until
//!   it ended.
//! - `Converges` covers wrong values from the outage until the span of the operators has passed,
//!   and `Any` covers them for the rest of the run.
//! - An excuse for stale table rows covers rows that were written and then replaced by older ones.
//! - An excuse that covers everything does so from its outage on, and the run is not covered. The
//!   excuses for arrival times do that too, but an error at another sink still breaks the run.
//!
//! The following are not bounded here. A bug can hide in them, unless it shows in the account of
//! inputs, which `miscounted` checks:
//!
//! - The number of copies of an excused output, and the final state if `state_same` is false.
//! - The outputs of a join or a closing window with wrong state. They may be lost or unexpected
//!   until its span has passed, or until the end of the run if the span is unbounded or the
//!   operator has several instances. The span of a session window is the longest session of the
//!   whole input, and is unbounded behind a custom operator.

use super::table::Excuse;
use crate::judge::checkers::Comparison;
use crate::judge::outages::{Outage, passed_by};
use crate::plan::reach::{leads_to, may_stem_from, span_ns};
use crate::world::Ended;
use aftermath_judge::finding::Finding;
use aftermath_judge::ledger::WITNESSES_MAX;
use aftermath_judge::outputs::Delivery;
use aftermath_record::record::{Checker, Witness};
use aftermath_record::words;
use aftermath_systems::claim::{self, Answer, Claim, Value};
use aftermath_systems::operator::Span;
use aftermath_systems::plan::{OperatorPlan, Plan};
use aftermath_systems::protocol::{Nanos, OperatorId, SemanticId};
use std::collections::{BTreeMap, BTreeSet};

/// What is left of a claim when old rows can replace newer ones in a table.
pub const OLD_ROWS: Answer =
    Answer::Claim(Claim { delivery: claim::Delivery::GAP, ..Claim::PRECISE });

/// The outputs to which an excuse is limited, in addition to its outage.
#[derive(Clone, PartialEq, Eq)]
pub enum Scope {
    Outage,
    /// Exactly these outputs may be lost.
    Lost(BTreeSet<SemanticId>),
    /// Only outputs that reached a table and were replaced by older ones may be lost.
    Overwritten,
    /// Only outputs with these keys are affected.
    Keys(BTreeSet<u32>),
    /// Only the outputs of sinks among these operators are affected.
    Sinks(BTreeSet<OperatorId>),
    /// Only the inputs with these sorted event times may be lost or repeated, and only at these
    /// operators, each with its [`time_shift`](crate::plan::reach::time_shift).
    Inputs {
        times: Vec<Nanos>,
        shifts: BTreeMap<OperatorId, Nanos>,
    },
}

impl Scope {
    /// The scope of an answer about these operators. A claim covers only the sinks behind them.
    pub fn behind(systems: &Plan, operators: Vec<OperatorId>, answer: Answer) -> Scope {
        match answer {
            Answer::Claim(_) => Scope::Sinks(downstream(systems, operators.into_iter().collect())),
            Answer::NotCovered(_) => Scope::Outage,
        }
    }
}

/// These operators and all behind them.
pub fn downstream(systems: &Plan, mut pending: BTreeSet<OperatorId>) -> BTreeSet<OperatorId> {
    let mut all = BTreeSet::new();
    while let Some(id) = pending.pop_first() {
        if all.insert(id) {
            pending.extend(systems.operator(id).outputs.iter().map(|edge| systems.edge(*edge).to));
        }
    }
    all
}

/// An excuse in one outage.
#[derive(PartialEq)]
pub(super) struct Bound {
    pub excuse: Excuse,
    pub answer: Answer,
    pub outage: Outage,
    pub scope: Scope,
}

pub struct Excuses<'a> {
    case: &'a Comparison<'a>,
    /// An excuse that is ignored.
    without: Option<Excuse>,
    /// The weakest of all claims.
    pub joined: Answer,
    /// The distinct claims that were joined, in order.
    pub answers: Vec<(Excuse, Answer)>,
    pub(super) bounds: Vec<Bound>,
}

impl<'a> Excuses<'a> {
    pub fn new(case: &'a Comparison<'a>, standing: Claim, without: Option<Excuse>) -> Excuses<'a> {
        let joined = Answer::Claim(standing);
        Excuses { case, without, joined, answers: Vec::new(), bounds: Vec::new() }
    }

    pub fn admits(&self, excuse: Excuse) -> bool {
        use Excuse::{BackPressure, DelayedByFailover, DelayedByFault, OutputBuffer};
        // An input that is merely late must still count once.
        let is_of_delay =
            matches!(excuse, DelayedByFailover | DelayedByFault | BackPressure | OutputBuffer);
        self.without != Some(excuse) && !(is_of_delay && self.case.ignores_timed_outputs)
    }

    /// Lowers the claim for the outage around `at`. Outside all outages no output is excused.
    pub fn add(&mut self, excuse: Excuse, answer: Answer, at: Nanos) {
        self.add_scoped(excuse, answer, at, Scope::Outage);
    }

    pub fn add_scoped(&mut self, excuse: Excuse, answer: Answer, at: Nanos, scope: Scope) {
        if self.admits(excuse) && !self.answers.contains(&(excuse, answer)) {
            self.joined = self.joined.join(answer);
            self.answers.push((excuse, answer));
        }
        self.allow(excuse, answer, at, scope);
    }

    /// Excuses outputs of the outage around `at`, as far as the joined claim allows.
    pub fn allow(&mut self, excuse: Excuse, answer: Answer, at: Nanos, scope: Scope) {
        let Some(outage) = self.case.outage(at) else { return };
        let bound = Bound { excuse, answer, outage, scope };
        if self.admits(excuse) && !self.bounds.contains(&bound) {
            self.bounds.push(bound);
        }
    }

    /// The claims so far, each with the start of its outage and its scope.
    pub fn claims(&self) -> Vec<(Claim, Nanos, Scope)> {
        let claim = |bound: &Bound| match bound.answer {
            Answer::Claim(claim) => Some((claim, bound.outage.start, bound.scope.clone())),
            Answer::NotCovered(_) => None,
        };
        self.bounds.iter().filter_map(claim).collect()
    }

    /// The excuses that are the first to cover one of these lost outputs, with their claims.
    pub fn covering_losses(&self, mut lost: Vec<&Delivery>) -> Vec<(Excuse, Answer)> {
        let mut covering = Vec::new();
        for bound in self.bounds.iter().filter(|bound| allows(bound.answer, Checker::Lost)) {
            let before = lost.len();
            if before == 0 {
                break;
            }
            bound.remove_explained(self.case, Checker::Lost, &mut lost);
            if lost.len() < before {
                covering.push((bound.excuse, bound.answer));
            }
        }
        covering
    }

    /// The outputs that no excuse covers: one finding for each kind, and witnesses. Then the
    /// excuses that were the first to cover an output.
    pub fn unexplained(&self) -> (Vec<Finding>, Vec<Witness>, BTreeSet<Excuse>) {
        let case = self.case;
        let ledger = &self.case.ledger;
        let kinds: [(_, _, _, Vec<&Delivery>); 4] = [
            (Checker::Lost, "gap", "lost", ledger.lost().collect()),
            (Checker::Duplicate, "duplicates", "duplicated", ledger.duplicates().to_vec()),
            (Checker::WrongValue, "value", "wrong", ledger.wrong_copies().to_vec()),
            (Checker::Unexpected, "value", "unexpected", ledger.unexpected().to_vec()),
        ];
        let mut sentences = Vec::new();
        let mut witnesses = Vec::new();
        let mut applied = BTreeSet::new();
        for (kind, property, adjective, mut outputs) in kinds {
            // An error that the joined claim forbids is reported as a violation of that claim.
            if outputs.is_empty() || !allows(self.joined, kind) {
                continue;
            }
            for bound in self.bounds.iter().filter(|bound| allows(bound.answer, kind)) {
                let before = outputs.len();
                if before == 0 {
                    break;
                }
                bound.remove_explained(case, kind, &mut outputs);
                if outputs.len() < before {
                    applied.insert(bound.excuse);
                }
            }
            let Some(first) = outputs.iter().map(|output| output.scheduled).min() else { continue };
            let text = format!(
                "unexplained {property}: no injected fault explains {}, starting with the input \
                 at {}",
                words::plural(outputs.len() as u64, &format!("{adjective} output")),
                words::seconds(first)
            );
            sentences.push(Finding::of_claim(kind, text));
            let shown = outputs.into_iter().take(WITNESSES_MAX);
            witnesses.extend(shown.map(|output| ledger.witness(kind, output)));
        }
        (sentences, witnesses, applied)
    }
}

fn allows(answer: Answer, kind: Checker) -> bool {
    let Answer::Claim(claim) = answer else { return true };
    match kind {
        Checker::Lost => claim.delivery.gap,
        Checker::Duplicate => claim.delivery.duplicates,
        _ => claim.value != Value::Same,
    }
}

/// The operators that decide by state which outputs exist: joins and windows that close. The others
/// name each output after its one input.
pub fn fanning_out(systems: &Plan) -> impl Iterator<Item = &OperatorPlan> {
    systems.operators.iter().filter(|plan| plan.operator().is_some_and(|it| it.fans_out()))
}

/// The operators of a custom dataflow that may drop tuples, and come behind one with state. There
/// wrong values can change which outputs exist.
pub fn filters_behind_state(systems: &Plan) -> impl Iterator<Item = OperatorId> {
    let specs = (0..).map(OperatorId).zip(&systems.graph.operators);
    let tasks = specs.filter_map(|(id, spec)| Some((id, spec, systems.operator(id).operator()?)));
    let filters = tasks.clone().filter(|(_, spec, _)| !spec.keeps_every_tuple());
    filters.map(|(id, ..)| id).filter(move |filter| {
        let mut stateful = tasks.clone().filter(|(.., task)| task.span() != Span::Stateless);
        systems.output_paths.is_custom() && stateful.any(|(id, ..)| leads_to(systems, id, *filter))
    })
}

fn filters_by_state(systems: &Plan) -> bool {
    filters_behind_state(systems).next().is_some()
}

impl Bound {
    fn remove_explained(&self, case: &Comparison, kind: Checker, outputs: &mut Vec<&Delivery>) {
        let run = case.run;
        let systems = &run.plan.systems;
        if kind == Checker::Unexpected
            && fanning_out(systems).next().is_none()
            && !filters_by_state(systems)
        {
            return;
        }
        // A stale write to a table undoes outputs that had arrived.
        let rewritten: BTreeSet<SemanticId> = run.rewrites.iter().map(|it| it.semantic).collect();
        let is_overwritten = |output: &Delivery| rewritten.contains(&output.semantic);
        let first = passed_by(run, self.outage.start);
        let (last, closing) = self.last_input(case, kind);
        let last = |output: &Delivery| last.max(*closing.get(&output.semantic.kind).unwrap_or(&0));
        let is_in_outage = |output: &Delivery| match kind {
            Checker::Lost => {
                output.scheduled <= last(output)
                    && (output.scheduled >= first || is_overwritten(output))
            }
            _ => output.at >= self.outage.start && output.scheduled <= last(output),
        };
        outputs.retain(|output| match &self.scope {
            Scope::Outage => !is_in_outage(output),
            Scope::Lost(ids) => kind != Checker::Lost || !ids.contains(&output.semantic),
            Scope::Overwritten => !(is_in_outage(output) && is_overwritten(output)),
            Scope::Sinks(sinks) => {
                let sink = run.plan.systems.output_paths.sink(&output.semantic);
                !is_in_outage(output) || sink.is_some_and(|sink| !sinks.contains(&sink))
            }
            Scope::Inputs { times, shifts } => {
                let sink = systems.output_paths.sink(&output.semantic);
                let Some(shift) = sink.and_then(|sink| shifts.get(&sink)) else { return true };
                // One input changes the values of later outputs too.
                let is_of_value = matches!(kind, Checker::WrongValue | Checker::Unexpected);
                let is_affected = is_of_value || may_stem_from(times, output.scheduled, *shift);
                !(is_affected && is_in_outage(output))
            }
            Scope::Keys(keys) => {
                !is_in_outage(output)
                    || output.payload.key(0).is_some_and(|key| !keys.contains(&key))
            }
        });
    }

    /// When the last input was due for which this kind of error is excused, ns; and later times
    /// for the windows that close late, by the semantic kind of their outputs.
    fn last_input(&self, case: &Comparison, kind: Checker) -> (Nanos, BTreeMap<u16, Nanos>) {
        let systems = &case.run.plan.systems;
        let value = match self.answer {
            Answer::Claim(claim) if claim.settles || case.run.ended == Ended::Drained => {
                claim.value
            }
            _ => return (Nanos::MAX, BTreeMap::new()),
        };
        let last = self.outage.last_input(case.run);
        let each = fanning_out(systems).map(|plan| plan.instances.len());
        // In a custom dataflow, the path of an output tells its operator.
        let is_custom = systems.output_paths.is_custom();
        let instances = if is_custom { each.max().unwrap_or(0) } else { each.sum() };
        let depends_on_state =
            kind == Checker::WrongValue || instances > 0 || filters_by_state(systems);
        if value == Value::Same || !depends_on_state {
            return (last, BTreeMap::new());
        }
        // A window closes with the next input of its instance, and an output does not say which
        // instance made it.
        if value == Value::Any || instances > 1 {
            return (Nanos::MAX, BTreeMap::new());
        }
        let forgotten = last.saturating_add(span_ns(systems));
        let inputs = case.reference.deliveries.iter().map(|output| output.scheduled);
        let next = inputs.filter(|due| *due > forgotten).min().unwrap_or(Nanos::MAX);
        (next, case.windows_closing_after(forgotten))
    }
}
