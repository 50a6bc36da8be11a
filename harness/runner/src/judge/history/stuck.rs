//! Tells stuck writes from lost ones.
//!
//! A write that a broker still holds is missing from the final read, and is not lost. The client
//! reports only how many the broker holds, so the numbers decide. For example, if 5 writes are missing
//! and the broker holds 2, then 2 are stuck and at least 3 are lost, and nobody knows which.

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

/// Moves as many of the missing writes from lost to pending as the system still holds.
pub fn deduct(checked: &mut Checked, stuck: u64) {
    let Some(position) = checked.anomalies.iter().position(|found| found.kind == kind::LOST) else {
        return;
    };
    let loss = &mut checked.anomalies[position];
    let missing = loss.count;
    checked.pending += missing.min(stuck);
    if missing <= stuck {
        checked.anomalies.remove(position);
        checked.counted.retain(|name| name != kind::LOST);
        return;
    }
    loss.count = missing - stuck;
    loss.values.clear();
    loss.text = format!(
        "at least {} lost: {missing} are missing, and the client reported only {stuck} as pending",
        if loss.count == 1 {
            "1 write was".to_string()
        } else {
            format!("{} writes were", loss.count)
        }
    );
}
