//! The steps that the check of every data type takes, around the checker of that type.

use crate::checkers::findings::Findings;
use crate::checkers::linearizable;
use crate::checkers::part::Part;
use crate::checkers::transactions::{self, Objects};
use crate::data_types::{Checker, DataType, Keys, Model};
use crate::function::Role;
use crate::history::{Call, Operation};
use crate::options::{Budget, CheckOptions, Rules, StaleReads};
use crate::order::Order;
use crate::transaction::{self, Action};
use crate::value::Value;
use crate::verdict::{AnomalyKind, Explained, Report};

/// Checks a history against a model. Operations with different keys are independent.
///
/// The verdict is `Valid` only if the history has the operations that could have shown a violation.
///
/// ```
/// # use aftermath_check::{Budget, Call, Model, Operation, Outcome, Rules, Value, Verdict, check};
/// let done = |invoked_ns, call, result| Operation {
///     client: 0,
///     call,
///     invoked_ns,
///     completed_ns: invoked_ns + 1,
///     outcome: Outcome::Ok(result),
/// };
/// // An acknowledged value is missing from the final read.
/// let history = [
///     done(0, Call::new("add", 7), Value::from(())),
///     done(2, Call::new("final", ()), Value::from(Vec::<i64>::new())),
/// ];
/// let report = check(Model::Set, Rules::default(), Budget::default(), &history);
/// assert!(matches!(report.verdict, Verdict::Invalid(_)));
/// ```
pub fn check(model: Model, rules: Rules, budget: Budget, history: &[Operation]) -> Report {
    check_with(model, &rules.into(), budget, history).report
}

/// Like [`check`], with all options, and with the reasons of each cycle of transactions.
pub fn check_with(
    model: Model,
    options: &CheckOptions,
    budget: Budget,
    history: &[Operation],
) -> Explained {
    let writes = history.iter().filter(|operation| model.is_acknowledged_write(operation)).count();
    let data_type = DataType::of(model);
    let rules = data_type.applicable(options.rules);
    let options = &CheckOptions { rules, ..options.clone() };
    let allows = |kind| match kind {
        AnomalyKind::Lost => rules.may_lose,
        AnomalyKind::Duplicated => rules.may_duplicate,
        AnomalyKind::Reordered => rules.may_reorder,
        AnomalyKind::Stale => options.stale == StaleReads::Allowed,
        AnomalyKind::NegativeValue => options.may_overdraw,
        _ => transactions::allows(options.isolation, kind),
    };
    examine(data_type, options, Some(budget), history).conclude(writes as u64, allows)
}

/// Whether the final reads so far account for every acknowledged write, so that reading again
/// cannot help. It is always true for models without `final`, where a late write is a violation.
pub fn is_complete(model: Model, history: &[Operation]) -> bool {
    let data_type = DataType::of(model);
    if !data_type.awaits_late_writes() {
        return true;
    }
    let findings = examine(data_type, &CheckOptions::default(), None, history);
    !findings.is_incomplete() && !findings.has(AnomalyKind::Lost)
}

/// Without a budget, it looks for no order of the operations.
fn examine(
    data_type: &'static DataType,
    options: &CheckOptions,
    budget: Option<Budget>,
    history: &[Operation],
) -> Findings {
    let functions = &data_type.functions;
    let mut findings = Findings::default();
    // An operation whose effect is not understood could explain any result, so nothing is proven.
    if let Some(reason) = history.iter().find_map(|operation| misfit(data_type, operation)) {
        findings.doubt(reason);
        return findings;
    }
    if !history.iter().any(|operation| functions.is_acknowledged_write(operation)) {
        findings.doubt(match functions.with_role(Role::Probe) {
            _ if history.is_empty() => "the history is empty".to_owned(),
            Some(probe) => format!("no {probe} succeeded"),
            None => "no write was acknowledged".to_owned(),
        });
    }
    let order = Order::new(history);
    match &data_type.checker {
        Checker::Own(check) => {
            for part in &parts(data_type, history, &order, &mut findings) {
                check(part, options, &mut findings);
            }
        }
        Checker::Linearizable(object) => {
            let parts = parts(data_type, history, &order, &mut findings);
            if let Some(budget) = budget {
                linearizable::check(object, &parts, &options.initial, budget, &mut findings);
            }
        }
        Checker::Transactions { objects, .. } => {
            let versions = transactions::read(*objects, options, (history, &order), &mut findings);
            if let Some(budget) = budget {
                transactions::check(versions, budget, &mut findings);
            }
        }
    }
    // Otherwise a system that acknowledges everything and stores nothing would be valid.
    if options.rules.may_lose && !history.iter().any(|read| data_type.finds_a_write(read)) {
        findings.doubt("loss is allowed, but no written value was ever read".to_owned());
    }
    findings
}

/// The parts of a history that are checked independently.
fn parts<'a>(
    data_type: &'static DataType,
    history: &'a [Operation],
    order: &'a Order,
    findings: &mut Findings,
) -> Vec<Part<'a>> {
    if history.is_empty() {
        findings.incomplete("no final read succeeded".to_owned());
    }
    let key_of: fn(&Call) -> &Value = match data_type.keys {
        Keys::Partitions => |_| &Value::Null,
        _ => |call| &call.key,
    };
    Part::by_key(&data_type.functions, history, order, key_of)
}

/// Why the data type cannot interpret the call of `operation`.
fn misfit(data_type: &DataType, operation: &Operation) -> Option<String> {
    let call = &operation.call;
    let name = data_type.name;
    if operation.is_fail() {
        return None;
    }
    let Some(function) = data_type.functions.named(&call.f) else {
        let functions = data_type.functions.names().join(", ");
        return Some(format!(
            "{call} is not a function of the model {name}, which has {functions}"
        ));
    };
    if let Checker::Transactions { objects, other } = data_type.checker {
        return misfit_transaction(name, other, objects, operation);
    }
    let is_rounded = call.value.is_rounded() || call.key.is_rounded();
    let exact = is_rounded.then_some("a string in place of a number beyond 64 bits");
    let needed = function.needs(call).or(exact)?;
    Some(format!("{call} needs {needed} as its argument"))
}

fn misfit_transaction(
    model: &str,
    other_model: &str,
    objects: Objects,
    operation: &Operation,
) -> Option<String> {
    let call = &operation.call;
    let body = operation.body();
    let (write, name) = match objects {
        Objects::Lists => (Action::Append, "append"),
        Objects::Registers => (Action::Write, "w"),
    };
    let fits = |access: transaction::Access| access.is_read() || access.action == write;
    if !transaction::is_transaction(&call.value) && !call.value.is_null()
        || !transaction::is_transaction(body)
        || !transaction::accesses(body).all(fits)
    {
        return Some(format!(
            "{operation} is no transaction of the model {model}, which is a list of \
             [\"r\", key, result] and [\"{name}\", key, value]; the other model is {other_model}"
        ));
    }
    let is_answered = match operation.result() {
        Some(Value::Null) => transaction::accesses(body).all(|access| !access.is_read()),
        Some(result) => call.value.is_null() || transaction::answers(result, &call.value),
        None => true,
    };
    if !is_answered {
        let result = operation.result()?;
        return Some(format!(
            "{call} returned {result}, but must return its accesses with their results"
        ));
    }
    body.is_rounded()
        .then(|| format!("{operation} needs strings in place of numbers beyond 64 bits"))
}
