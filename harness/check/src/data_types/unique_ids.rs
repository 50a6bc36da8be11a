//! No two calls get the same id.

use super::declaration::{Checker, DataType, FinalRead, Jepsen, Keys, Replicas, Settings};
use crate::checkers::findings::{Findings, Violation};
use crate::checkers::part::Part;
use crate::function::{Argument, Function, Functions, Role, Shape};
use crate::options::CheckOptions;
use crate::value::Value;
use crate::verdict::AnomalyKind;
use crate::workload::Only;
use std::collections::BTreeMap;

pub(super) static DATA_TYPE: DataType = DataType {
    name: "unique-ids",
    summary: "generate",
    functions: Functions::new(&[Function {
        name: "generate",
        role: Role::Probe,
        argument: Argument::Any,
        shape: Shape::Query,
    }]),
    keys: Keys::Unused,
    settings: Settings::NONE,
    initial: None,
    final_read: FinalRead::None,
    checker: Checker::Own(check),
    workload: || Box::new(Only("generate")),
    jepsen: Jepsen { aliases: &[], repeats_updates: false, ends_with_reads: false },
    anomalies: &[AnomalyKind::Duplicated],
    lost_writes: None,
    replicas: Replicas::ReadOnce,
    shows_total_loss: false,
};

const REISSUED: Violation = Violation {
    kind: AnomalyKind::Duplicated,
    one: "call got an id that another call got too",
    many: "calls got an id that another call got too",
};

fn check(part: &Part, _: &CheckOptions, findings: &mut Findings) {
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
