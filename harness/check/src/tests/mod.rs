//! Tests of the checkers, the generator and the file formats.

mod brute_force;
mod data_types;
mod examples;
mod files;
mod formats;
mod fuzzed;
mod leaders;
mod levels;
mod limits;
mod log;
mod null;
mod properties;
mod system;
mod total_loss;
mod transactions;
mod workloads;

use crate::{Budget, Model, Operation, Report, Rules, Verdict, check};

const AT_MOST_ONCE: Rules = Rules { may_lose: true, may_duplicate: false, may_reorder: false };
const AT_LEAST_ONCE: Rules = Rules { may_lose: false, may_duplicate: true, may_reorder: false };

fn report(model: Model, history: &[Operation]) -> Report {
    check(model, Rules::default(), Budget::default(), history)
}

/// "valid", "undecided: REASON", or each anomaly as "KIND COUNT [WITNESS]".
fn summary(report: Report) -> String {
    match report.verdict {
        Verdict::Valid => "valid".to_owned(),
        Verdict::Undecided(reason) => format!("undecided: {reason}"),
        Verdict::Invalid(anomalies) => {
            let each = anomalies
                .iter()
                .map(|it| format!("{} {} {:?}", it.kind.name(), it.count, it.witness));
            each.collect::<Vec<_>>().join(", ")
        }
    }
}
