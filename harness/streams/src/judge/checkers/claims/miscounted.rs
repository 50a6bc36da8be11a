//! Gives each excuse a direction.
//!
//! Reports missing inputs, repeated inputs and corrupt values that no excuse covers. A claim that
//! allows wrong values allows only those that its delivery explains:
//!
//! | the claim allows wrong values, and | missing inputs, corrupt values | repeated inputs |
//! |---|---|---|
//! | a gap | excused | not excused |
//! | duplicates | not excused | excused |
//! | both, or neither | excused | excused |

use super::bounds::{Bound, Excuses, Scope};
use super::table::Excuse;
use crate::judge::account::{InputAccount, Miscount};
use crate::judge::checkers::Comparison;
use crate::plan::reach::{may_stem_from, span_ns};
use aftermath_judge::finding::Finding;
use aftermath_judge::ledger::WITNESSES_MAX;
use aftermath_record::record::Claimed;
use aftermath_record::record::{Checker, Witness};
use aftermath_record::words::{amount, plural, seconds};
use aftermath_systems::claim::{Answer, Delivery, Value};
use aftermath_systems::protocol::{Nanos, OperatorId, SemanticId};
use std::collections::BTreeSet;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Loss,
    Repeat,
}

/// What the account of inputs adds to a verdict.
#[derive(Default)]
pub struct Miscounted {
    pub findings: Vec<Finding>,
    pub witnesses: Vec<Witness>,
    /// The excuses that were the first to cover an input behind an operator that depends on time.
    pub applied: BTreeSet<Excuse>,
}

/// Checks an account against the excuses. Where the ledger applies, the account is needed only if
/// `has_excused_values`: otherwise the ledger has seen every difference.
pub fn check(
    case: &Comparison,
    excuses: &Excuses,
    account: &InputAccount,
    has_excused_values: bool,
) -> Miscounted {
    let systems = &case.run.plan.systems;
    // The ledger cannot tell which inputs a lost window had.
    let names_inputs = excuses.bounds.iter().any(Bound::names_inputs);
    let is_checked =
        |at: OperatorId| has_excused_values || names_inputs || case.is_judged_by_inputs(at);
    let miscounts = &account.miscounts;
    let mut found = Miscounted::default();
    for (list, direction, checker, fate) in [
        (&miscounts.missing, Direction::Loss, Checker::Lost, "missing"),
        (&miscounts.repeated, Direction::Repeat, Checker::Duplicate, "counted twice"),
        (&miscounts.missing_in_standby, Direction::Loss, Checker::State, "missing in a standby"),
    ] {
        let mut left: Vec<Miscount> =
            list.iter().filter(|it| is_checked(it.seen_at)).copied().collect();
        if checker == Checker::Lost
            && let Some(bound) = excuses.bounds.iter().find(|it| it.scope == Scope::Overwritten)
            && remove_overwritten(case, bound, &mut left)
        {
            found.applied.insert(bound.excuse);
        }
        for bound in excuses.bounds.iter().filter(|bound| bound.excuses(direction)) {
            if left.is_empty() {
                break;
            }
            let last_input = bound.last_miscounted_input(case);
            left.retain(|it| {
                let is_covered =
                    it.scheduled <= last_input && bound.reaches(it.seen_at) && bound.has_input(it);
                if is_covered && case.is_judged_by_inputs(it.seen_at) {
                    found.applied.insert(bound.excuse);
                }
                !is_covered
            });
        }
        left.sort_by_key(|it| (it.scheduled, it.input));
        left.dedup_by_key(|it| it.input);
        let Some(first) = left.first() else { continue };
        let inputs = Miscount::inputs_in(&left) * systems.settings.scale;
        let text = format!(
            "{} {} {fate}, starting with the input at {} in `{}`; no claim allows that",
            amount(inputs as f64),
            if inputs == 1 { "input is" } else { "inputs are" },
            seconds(first.scheduled),
            systems.operator(first.operator).name,
        );
        found.findings.push(Finding::of_claim(checker, text));
        found.witnesses.extend(left.iter().take(WITNESSES_MAX).map(|it| Witness {
            checker,
            subject: format!(
                "the input at {} in `{}`",
                seconds(it.scheduled),
                systems.operator(it.operator).name
            ),
            expected: "counted once".into(),
            observed: fate.into(),
            at_ns: None,
        }));
    }

    let of_values = |at: OperatorId| {
        excuses.bounds.iter().filter(move |it| it.allows_wrong_values() && it.reaches(at))
    };
    let corrupt = account
        .corrupt
        .iter()
        .filter(|(sink, _)| is_checked(*sink) && !of_values(*sink).any(Bound::excuses_any_loss));
    let corrupt: Vec<SemanticId> = corrupt.map(|(_, output)| *output).collect();
    if let Some(first) = corrupt.first() {
        let text = format!(
            "the counted inputs do not explain the value of {}, starting with {}",
            plural(corrupt.len() as u64, "output"),
            systems.output_name(first)
        );
        found.findings.push(Finding::of_claim(Checker::WrongValue, text));
    }
    let contradicted =
        miscounts.contradicted.iter().filter(|at| of_values(**at).all(Bound::names_inputs));
    let contradicted = contradicted.count() as u64;
    if contradicted > 0 {
        let text = format!(
            "later results contradict {} that a reader had seen",
            plural(contradicted, "output")
        );
        found.findings.push(Finding::of_claim(Checker::WrongValue, text));
    }
    // The copy of a window counts its inputs twice, but the copy of a total does not.
    let excuses_repeats = excuses.bounds.iter().any(|bound| bound.excuses(Direction::Repeat));
    if account.has_copies && miscounts.repeated.is_empty() && !excuses_repeats {
        let text = "outputs are duplicated; no claim allows that".to_string();
        found.findings.push(Finding::of_claim(Checker::Duplicate, text));
    }
    found
}

/// Removes the inputs that may be missing only because an old write has replaced the row of their
/// window of processing time. Returns whether there were any.
fn remove_overwritten(case: &Comparison, bound: &Bound, missing: &mut Vec<Miscount>) -> bool {
    let run = case.run;
    let shown: BTreeSet<SemanticId> = run.deliveries.iter().map(|it| it.semantic).collect();
    let replaced: Vec<_> = run.rewrites.iter().filter(|it| !shown.contains(&it.semantic)).collect();
    // An input can have waited for the whole outage before it joined its window.
    let age_max =
        span_ns(&run.plan.systems).saturating_add(bound.outage.deadline - bound.outage.start);
    let before = missing.len();
    missing.retain(|input| {
        let is_of_window =
            input.seen_at != input.operator && case.is_judged_by_inputs(input.seen_at);
        let mut rows = replaced.iter().filter(|row| row.semantic.key == input.key);
        !(is_of_window && rows.any(|row| may_stem_from(&[input.scheduled], row.scheduled, age_max)))
    });
    missing.len() < before
}

/// Whether only an account can show that no other inputs are missing or repeated than the excuses allow.
pub fn needs_account(excuses: &Excuses, claimed: &Claimed) -> bool {
    let (forbids_loss, forbids_repeats) = match claimed {
        Claimed::Guarantee(claim) => (!claim.gap, !claim.duplicates),
        _ => (false, false),
    };
    let bounds = || excuses.bounds.iter();
    let may_hide_loss = (forbids_loss || bounds().any(Bound::names_inputs))
        && !bounds().any(Bound::excuses_any_loss);
    may_hide_loss || (forbids_repeats && !bounds().any(|it| it.excuses(Direction::Repeat)))
}

impl Bound {
    fn excuses(&self, direction: Direction) -> bool {
        let Answer::Claim(claim) = self.answer else { return true };
        // These gaps are in the outputs alone: the state has all inputs.
        if self.scope == Scope::Overwritten || self.excuse == Excuse::FilteredWrongValue {
            return false;
        }
        if let Scope::Lost(outputs) = &self.scope {
            return direction == Direction::Loss && claim.delivery.gap && !outputs.is_empty();
        }
        match direction {
            _ if claim.delivery == Delivery::NONE => {
                claim.value != Value::Same || !claim.state_same
            }
            Direction::Loss => claim.delivery.gap,
            Direction::Repeat => claim.delivery.duplicates,
        }
    }

    fn allows_wrong_values(&self) -> bool {
        !matches!(self.answer, Answer::Claim(claim) if claim.value == Value::Same)
    }

    fn reaches(&self, operator: OperatorId) -> bool {
        match &self.scope {
            Scope::Sinks(behind) => behind.contains(&operator),
            Scope::Inputs { shifts, .. } => shifts.contains_key(&operator),
            _ => true,
        }
    }

    fn has_input(&self, input: &Miscount) -> bool {
        match &self.scope {
            Scope::Keys(keys) => keys.contains(&input.key),
            Scope::Inputs { times, shifts } => {
                let shift = shifts.get(&input.operator);
                shift.is_some_and(|shift| may_stem_from(times, input.scheduled, *shift))
            }
            _ => true,
        }
    }

    /// Whether the excuse is for certain inputs. It then explains no damaged state.
    fn names_inputs(&self) -> bool {
        matches!(self.scope, Scope::Inputs { .. })
    }

    fn excuses_any_loss(&self) -> bool {
        self.excuses(Direction::Loss) && !self.names_inputs()
    }

    /// Whether the excuse is for the loss of this very input.
    pub(super) fn names_missing(&self, input: &Miscount) -> bool {
        self.names_inputs() && self.excuses(Direction::Loss) && self.has_input(input)
    }

    /// When the last input was due that this excuse covers, ns. A join that has lost its state
    /// misses matches for one more span.
    fn last_miscounted_input(&self, case: &Comparison) -> Nanos {
        match self.answer {
            Answer::Claim(_) => {
                self.outage.last_input(case.run).saturating_add(span_ns(&case.run.plan.systems))
            }
            Answer::NotCovered(_) => Nanos::MAX,
        }
    }
}
