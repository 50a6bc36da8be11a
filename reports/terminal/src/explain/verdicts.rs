//! The verdicts on one run, each beside what it judges. A run can keep its claim and still be broken:
//!
//! ```text
//! claimed: at least once; held
//! demanded: exactly once; broken
//! ```

use crate::cells::broke_claim;
use aftermath_record::format::record::{Record, Status};
use aftermath_record::words;

/// "claimed: at least once; held".
pub(super) fn of_claim(record: &Record, claimed: &str) -> String {
    let status = record.claim_status();
    let is_violated = broke_claim(record) || !record.grounds().violations.is_empty();
    if status == Status::Broken && !is_violated && misses_expectation(record) {
        // The failed expectation has replaced another verdict, such as "inconclusive", which the
        // record does not keep.
        return format!("claimed: {claimed}");
    }
    format!("claimed: {claimed}; {}", words::status(status))
}

/// One line for the demanded guarantee, if there is one, and one if an expectation failed.
pub(super) fn beyond_claim(record: &Record) -> Vec<String> {
    let mut lines = Vec::new();
    if let Some(demanded) = record.demanded {
        let status = match demanded.met {
            Some(true) => Status::Held,
            Some(false) => Status::Broken,
            None => Status::Inconclusive,
        };
        let guarantee = words::guarantee(&demanded.guarantee);
        lines.push(format!("demanded: {guarantee}; {}", words::status(status)));
    }
    if misses_expectation(record) {
        lines.push(format!("expectations of the scenario: {}", words::status(Status::Broken)));
    }
    lines
}

/// Whether a check of `expect` failed. A missed demand is a failed check too, and does not count.
fn misses_expectation(record: &Record) -> bool {
    let failed = record.checks.iter().filter(|check| !check.held).count();
    failed > usize::from(record.missed_demand().is_some())
}
