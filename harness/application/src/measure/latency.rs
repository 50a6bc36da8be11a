//! Measures how long an input takes to show in the outputs, without faults.

use crate::rows::mentions::InputMentions;
use aftermath_core::application::Application;
use aftermath_core::workload::Recorded;
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;

/// The 99th percentile of the time from an input until each output that ever names it has done so;
/// `None` if no row names an input. The probe does not count.
pub fn p99_ns(application: &Application, plain: &Recorded) -> Option<Nanos> {
    let mentions = InputMentions::of(application);
    let mut shown_ns: BTreeMap<usize, Nanos> = BTreeMap::new();
    for log in &plain.application.outputs {
        let mut first_ns = BTreeMap::new();
        for change in &log.changes {
            for message in mentions.in_rows(&change.rows) {
                first_ns.entry(message).or_insert(change.at_ns);
            }
        }
        for (message, at_ns) in first_ns {
            let latest_ns = shown_ns.entry(message).or_default();
            *latest_ns = at_ns.max(*latest_ns);
        }
    }
    let mut latencies = Vec::new();
    for (message, at_ns) in shown_ns {
        let due_ns = application.messages[message].due_ns;
        if message < application.load().len() {
            latencies.extend(at_ns.checked_sub(due_ns));
        }
    }
    latencies.sort_unstable();
    latencies.get((latencies.len() * 99).div_ceil(100).checked_sub(1)?).copied()
}
