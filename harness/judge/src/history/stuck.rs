//! Tells stuck writes from lost ones.
//!
//! A write that a broker still holds is missing from the final read, and is not lost. The client
//! reports only an amount of work, which may count batches of writes. So while any is stuck, no
//! missing write is known to be lost.

use super::anomalies::Checked;
use aftermath_core::workload::Recorded;
use aftermath_record::history::kind;
use aftermath_record::words::plural;

/// The number of stuck writes; `None` if there are none, or if missing writes may still have been on
/// their way.
pub fn count(recorded: &Recorded) -> Option<u64> {
    let is_settled = recorded.pending.is_none() && recorded.not_ready.is_empty();
    (recorded.stuck > 0 && is_settled).then_some(recorded.stuck)
}

/// Why a run with stuck writes shows no guarantee.
pub fn reason(stuck: u64) -> String {
    format!(
        "{} stuck: the client still reported that much pending work at the end, and nothing moved; \
         if the system redelivers later, raise `drain_within`",
        plural(stuck, "write")
    )
}

/// Counts the missing writes as pending instead of lost.
pub fn excuse_missing(checked: &mut Checked) {
    if let Some(position) = checked.anomalies.iter().position(|found| found.kind == kind::LOST) {
        checked.pending += checked.anomalies.remove(position).count;
        checked.counted.retain(|name| name != kind::LOST);
    }
}
