//! Decides whether a run needs an [account of its inputs](crate::judge::account), and turns that
//! account into the numbers and the guarantee of its record.

use super::{Comparison, state};
use crate::judge::account::{AccountScope, ExpectedInputs, InputAccount, Miscount, NoAccount};
use crate::world::Ended;
use aftermath_record::record::{Guarantee, InputCounts, ValueClass};

/// The account of a run; `None` if the job has no aggregates, or if either run is incomplete.
pub fn account<'a>(case: &'a Comparison) -> Option<&'a Result<InputAccount, NoAccount>> {
    let facts = case.reference_facts;
    let scope = case.account_scope()?;
    let is_drained = [case.run, case.reference].iter().all(|run| run.ended == Ended::Drained);
    // The expected inputs are those of the reference run, so that run must be right.
    if !is_drained
        || facts.wrong.is_some()
        || facts.spoilt_by_restarts
        || facts.lost_to_timeouts > 0
    {
        return None;
    }
    Some(case.account.get_or_init(|| {
        let ledger = &case.ledger;
        // A lost input and a repeated one can leave a count as it was.
        let differs = ledger.wrong().chain(ledger.lost()).next().is_some()
            || case.run.plan.intake.drops_inputs()
            || (scope.judges_timed_outputs && !ledger.duplicates().is_empty())
            || !state::check(case).is_empty();
        if !differs {
            return Ok(InputAccount::default());
        }
        // The expected inputs depend on the scope, so other runs cannot share these.
        if !case.run.plan.intake.order_dependent.is_empty() {
            let expected = ExpectedInputs::of(case.reference, scope)?;
            return InputAccount::of(case.run, ledger, scope, &expected);
        }
        let expected =
            facts.expected_inputs.get_or_init(|| ExpectedInputs::of(case.reference, scope));
        InputAccount::of(case.run, ledger, scope, expected.as_ref().map_err(|why| *why)?)
    }))
}

/// The same comparison, but without what the reference run cannot predict behind operators that
/// depend on time. Returns `None` if there are none, or if no account can stand in for the ledger.
pub fn without_timed_outputs<'a>(case: &Comparison<'a>) -> Option<Comparison<'a>> {
    let scope = case.account_scope()?;
    if !scope.judges_timed_outputs || account(case)?.is_err() {
        return None;
    }
    let mut rest = Comparison::new(case.run, case.reference, case.reference_facts);
    rest.ledger.ignore_outputs(&|output| scope.at_sink(output).has_timed_ids);
    rest.ledger.ignore_values(&|output| scope.at_sink(output).depends_on_time);
    rest.ignores_timed_outputs = true;
    Some(rest)
}

/// The inputs that results lack, and those that they count twice; none without an account.
pub fn miscounted(case: &Comparison) -> (u64, u64) {
    let Some(Ok(InputAccount { miscounts, .. })) = account(case) else { return (0, 0) };
    (Miscount::inputs_in(&miscounts.missing), Miscount::inputs_in(&miscounts.repeated))
}

/// The numbers of an account. `of_outputs` is what the ledger and the final states of `case` show.
pub fn counts(
    case: &Comparison,
    scope: &AccountScope,
    account: &InputAccount,
    of_outputs: Guarantee,
) -> InputCounts {
    let miscounts = &account.miscounts;
    let value = match of_outputs.value {
        _ if account.unexplained == 0 => ValueClass::Same,
        ValueClass::Same => ValueClass::Diverges,
        wrong => wrong,
    };
    let explains_states = !miscounts.is_empty()
        && account.unexplained == 0
        && (miscounts.missing_in_standby.is_empty() || !miscounts.missing.is_empty())
        && state::check_except(case, &|operator| scope.at(operator).is_compared()).is_empty();
    InputCounts {
        missing: Miscount::inputs_in(&miscounts.missing),
        repeated: Miscount::inputs_in(&miscounts.repeated),
        unexplained: account.unexplained,
        is_partial: scope.is_partial() || account.has_uncompared || !account.corrupt.is_empty(),
        depends_on_time: case.ignores_timed_outputs,
        lost_outputs: if case.ignores_timed_outputs {
            case.ledger.lost().count() as u64
        } else {
            0
        },
        guarantee: Some(Guarantee {
            gap: of_outputs.gap || !miscounts.missing.is_empty(),
            duplicates: of_outputs.duplicates
                || account.has_copies
                || !miscounts.repeated.is_empty(),
            value,
            state_same: of_outputs.state_same || explains_states,
            ..of_outputs
        }),
    }
}
