//! No two calls get the same id.

use crate::checkers::findings::{Findings, Violation};
use crate::checkers::part::Part;
use crate::value::Value;
use crate::verdict::AnomalyKind;
use std::collections::BTreeMap;

const REISSUED: Violation = Violation {
    kind: AnomalyKind::Duplicated,
    one: "call got an id that another call got too",
    many: "calls got an id that another call got too",
};

pub(crate) fn check(part: &Part, findings: &mut Findings) {
    let mut owners = BTreeMap::new();
    for (index, operation) in part.operations() {
        match operation.result() {
            None => {}
            Some(Value::Null | Value::Bool(_)) => part.wrong_type(index, "an id", findings),
            Some(id) if id.is_rounded() => {
                part.wrong_type(index, "a string for an id beyond 64 bits", findings);
            }
            Some(id) => {
                if let Some(owner) = owners.insert(id, index) {
                    findings.add(REISSUED, 1, id, &[owner, index]);
                }
            }
        }
    }
    if owners.len() < 2 {
        findings.doubt("fewer than two ids were generated".to_owned());
    }
}
