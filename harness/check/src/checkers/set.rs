//! A set that only grows: every acknowledged value is there at the end, and no other.

use super::findings::{DUPLICATED, Findings, LOST, STALE, UNEXPECTED, Violation};
use super::part::{Part, Unwritten, Writes};
use crate::model::Rules;
use crate::value::Value;
use crate::verdict::AnomalyKind;
use std::collections::BTreeMap;

const VANISHED: Violation = Violation {
    kind: AnomalyKind::Lost,
    one: "unacknowledged write was read and then lost",
    many: "unacknowledged writes were read and then lost",
};

/// What is known about one value.
#[derive(Default)]
struct Element {
    writes: Writes,
    /// The first read to complete that saw the value.
    first_seen: Option<usize>,
    /// The last read to be invoked that saw the value, and the copies that it saw.
    last_seen: Option<(usize, u64)>,
    /// The most copies that one read saw, and that read.
    most_copies: (u64, usize),
    is_in_final: bool,
    /// The calls of `has` that returned false.
    misses: Vec<usize>,
}

impl Element {
    fn see(&mut self, part: &Part, read: usize) {
        part.keep_earliest(&mut self.first_seen, read);
        let copies = 1 + self.last_seen.filter(|(last, _)| *last == read).map_or(0, |it| it.1);
        self.last_seen = Some((read, copies));
        self.most_copies = self.most_copies.max((copies, read));
    }
}

pub(super) fn check(part: &Part, rules: Rules, findings: &mut Findings) {
    // A final read must find the values of later operations too.
    let mut elements: BTreeMap<&Value, Element> = BTreeMap::new();
    for operation in part.since_first_final() {
        elements.entry(&operation.call.value).or_default();
    }
    let mut unwritten = Unwritten::default();
    // Earlier final reads may have missed a value that was merely late.
    let finals = part.operations().filter(|(_, it)| it.call.f == "final" && it.is_ok());
    let mut last = finals.last().map(|(index, _)| index);
    for (index, operation) in part.operations() {
        let value = &operation.call.value;
        match (operation.call.f.as_str(), operation.result()) {
            ("add", _) => elements.entry(value).or_default().writes.push(part, index),
            ("has", Some(Value::Bool(true))) => elements.entry(value).or_default().see(part, index),
            ("has", Some(Value::Bool(false))) => {
                elements.entry(value).or_default().misses.push(index);
            }
            ("has", Some(_)) => part.wrong_type(index, "true or false", findings),
            ("final", Some(_)) => {
                let values = part.final_values(index, findings);
                last.take_if(|last| *last == index && values.is_none());
                for value in values.unwrap_or_default() {
                    let Some(element) = elements.get_mut(value) else {
                        unwritten.push(part, value, index);
                        continue;
                    };
                    element.see(part, index);
                    element.is_in_final = last == Some(index);
                }
            }
            _ => {}
        }
    }
    part.require_final(last, findings);
    for (value, element) in &elements {
        check_element(part, rules, last, value, element, findings);
    }
    unwritten.report(findings);
}

fn check_element(
    part: &Part,
    rules: Rules,
    last: Option<usize>,
    value: &Value,
    element: &Element,
    findings: &mut Findings,
) {
    let Element { writes, first_seen, last_seen, most_copies, is_in_final, misses } = element;
    if let Some(witness) = first_seen.and_then(|read| writes.unexpected(part, read)) {
        return findings.add(UNEXPECTED, 1, value, &witness);
    }
    let Some(write) = writes.first else { return };
    let (copies, read) = *most_copies;
    if copies > writes.possible {
        findings.add(DUPLICATED, copies - writes.possible, value, &[write, read]);
    }
    // The operations that prove that `read` must see the value.
    let proof = |read: usize| {
        let precedes = |earlier: &usize| part.order.precedes(*earlier, read);
        let acknowledged = writes.acknowledged.filter(precedes).map(|add| vec![add, read]);
        acknowledged.or_else(|| first_seen.filter(precedes).map(|seen| vec![write, seen, read]))
    };
    let is_seen_after =
        |read: usize| last_seen.is_some_and(|(seen, _)| part.order.precedes(read, seen));
    let missed_by = last.filter(|_| !is_in_final);
    if let Some(witness) = missed_by.filter(|last| !is_seen_after(*last)).and_then(proof) {
        let violation = if writes.acknowledged.is_some() { LOST } else { VANISHED };
        return findings.add(violation, 1, value, &witness);
    }
    for read in misses.iter().copied().chain(missed_by) {
        // A value that is never seen again may have been lost, which the rules may allow.
        if let Some(witness) = proof(read).filter(|_| !rules.may_lose || is_seen_after(read)) {
            findings.add(STALE, 1, &part.history[read], &witness);
        }
    }
}
