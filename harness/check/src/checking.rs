//! The steps that the check of every data type takes, around the checker of that type.

use crate::checkers::findings::Findings;
use crate::checkers::part::Part;
use crate::checkers::{linearizable, transactions};
use crate::data_types::{bank, counter, log, queue, set, unique_ids};
use crate::history::Operation;
use crate::model::Model;
use crate::options::{Budget, CheckOptions, Rules, StaleReads};
use crate::order::Order;
use crate::transaction::{self, Action};
use crate::value::Value;
use crate::verdict::{AnomalyKind, Explained, Report};

/// Checks a history against a model. Operations with different keys are independent.
///
/// The verdict is `Valid` only if the history has the operations that could have shown a violation.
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
    // Only sets, queues, logs and counters have weaker guarantees.
    let rules = if model.has_final() { options.rules } else { Rules::default() };
    let options = &CheckOptions { rules, ..options.clone() };
    let allows = |kind| match kind {
        AnomalyKind::Lost => rules.may_lose,
        AnomalyKind::Duplicated => rules.may_duplicate,
        AnomalyKind::Reordered => rules.may_reorder,
        AnomalyKind::Stale => options.stale == StaleReads::Allowed,
        AnomalyKind::NegativeValue => options.may_overdraw,
        _ => transactions::allows(options.isolation, kind),
    };
    examine(model, options, Some(budget), history).conclude(writes as u64, allows)
}

/// Whether the final reads so far account for every acknowledged write, so that reading again
/// cannot help. It is always true for models without `final`, where a late write is a violation.
pub fn is_complete(model: Model, history: &[Operation]) -> bool {
    if !model.functions().contains(&"final") {
        return true;
    }
    let findings = examine(model, &CheckOptions::default(), None, history);
    !findings.is_incomplete() && !findings.has(AnomalyKind::Lost)
}

/// Without a budget, it looks for no order of the operations.
fn examine(
    model: Model,
    options: &CheckOptions,
    budget: Option<Budget>,
    history: &[Operation],
) -> Findings {
    let mut findings = Findings::default();
    // An operation whose effect is not understood could explain any result, so nothing is proven.
    if let Some(reason) = history.iter().find_map(|operation| misfit(model, operation)) {
        findings.doubt(reason);
        return findings;
    }
    if !history.iter().any(|operation| model.is_acknowledged_write(operation)) {
        findings.doubt(match model {
            _ if history.is_empty() => "the history is empty".to_owned(),
            Model::Ping | Model::UniqueIds => format!("no {} succeeded", model.functions()[0]),
            _ => "no write was acknowledged".to_owned(),
        });
    }
    let order = Order::new(history);
    if model.has_transactions() {
        let versions = transactions::read(model, options, (history, &order), &mut findings);
        if let Some(budget) = budget {
            transactions::check(versions, budget, &mut findings);
        }
        return findings;
    }
    let parts = Part::by_key(model, history, &order);
    if parts.is_empty() {
        findings.incomplete("no final read succeeded".to_owned());
    }
    if let Some(budget) = budget.filter(|_| model.has_keys()) {
        linearizable::check(&parts, &options.initial, budget, &mut findings);
    }
    for part in &parts {
        match model {
            Model::Set => set::check(part, options, &mut findings),
            Model::Queue => queue::check(part, options.rules, &mut findings),
            Model::Log => log::check(part, options.rules, &mut findings),
            Model::Counter => counter::check(part, options, &mut findings),
            Model::UniqueIds => unique_ids::check(part, &mut findings),
            Model::Bank => bank::check(part, options, &mut findings),
            _ => {}
        }
    }
    // Otherwise a system that acknowledges everything and stores nothing would be valid.
    if options.rules.may_lose && !history.iter().any(|operation| shows_a_write(model, operation)) {
        findings.doubt("loss is allowed, but no written value was ever read".to_owned());
    }
    findings
}

/// Whether `operation` is a read that found something in a set, a queue, a log or a counter.
fn shows_a_write(model: Model, operation: &Operation) -> bool {
    let f = operation.call.f.as_str();
    !model.is_write(f)
        && operation.result().is_some_and(|result| match (model, f) {
            (Model::Counter, _) => result.as_int() != Some(0),
            (_, "read" | "poll" | "final") => {
                result.as_list().is_some_and(|values| !values.is_empty())
            }
            (_, "has") => result.as_bool() == Some(true),
            _ => !result.is_null(),
        })
}

/// Why the model cannot interpret the call of `operation`.
fn misfit(model: Model, operation: &Operation) -> Option<String> {
    let call = &operation.call;
    if operation.is_fail() {
        return None;
    }
    if !model.functions().contains(&call.f.as_str()) {
        let name = model.name();
        let functions = model.functions().join(", ");
        return Some(format!(
            "{call} is not a function of the model {name}, which has {functions}"
        ));
    }
    if model.has_transactions() {
        return misfit_transaction(model, operation);
    }
    let needed = match (model, call.f.as_str(), &call.value) {
        (Model::Counter, "add", amount) if amount.as_int().is_none() => "an integer",
        (_, "cas", pair) if !matches!(pair.as_list(), Some([_, _])) => "[from, to]",
        (_, "put" | "append", text) if text.as_text().is_none() => "a string",
        (_, "add" | "has" | "enqueue" | "send", Value::Null) => "a value",
        (_, "send", _) if call.key.is_null() => "a partition as its key, and a value",
        (_, _, value) if value.is_rounded() || call.key.is_rounded() => {
            "a string in place of a number beyond 64 bits"
        }
        _ => return None,
    };
    Some(format!("{call} needs {needed} as its argument"))
}

fn misfit_transaction(model: Model, operation: &Operation) -> Option<String> {
    let call = &operation.call;
    let body = operation.body();
    let (write, name) =
        if model == Model::ListAppend { (Action::Append, "append") } else { (Action::Write, "w") };
    let fits = |access: transaction::Access| access.is_read() || access.action == write;
    if !transaction::is_transaction(&call.value) && !call.value.is_null()
        || !transaction::is_transaction(body)
        || !transaction::accesses(body).all(fits)
    {
        return Some(format!(
            "{operation} is no transaction of the model {}, which is a list of [\"r\", key, result] \
             and [\"{name}\", key, value]; the other model is {}",
            model.name(),
            if model == Model::ListAppend { Model::RwRegister } else { Model::ListAppend }.name()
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
