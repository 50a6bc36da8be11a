//! Downtime and recovery time as formats 1 and 2 define them. Rows of those formats are compared
//! with these values, so that a corrected definition fails no check.
//!
//! These definitions are part of the file format. They read only record fields, whose meaning never
//! changes, and none of the functions behind the reports.

use super::value::Value;
use aftermath_record::quantity::Number;
use aftermath_record::record::{Record, Recovery, Time};

/// An output was late if its lag exceeded the worst of the reference run by more than this, ns.
const LAG_MARGIN: u64 = 50_000;

/// The values of the quantities that format 3 redefined.
pub fn values(record: &Record) -> Vec<(String, Value)> {
    let times = if let Some(history) = &record.history {
        vec![
            ("output.stopped", history.downtime),
            ("output.normal_again", history.throughput_recovery),
            ("downtime.after_healing", history.downtime_after_healing),
        ]
    } else {
        let last = last_with_harm(record);
        vec![
            ("output.stopped", last.map_or(Time::None, silence)),
            ("output.normal_again", last.map_or(Time::None, |recovery| recovery.r3)),
        ]
    };
    times.into_iter().map(|(name, time)| (name.to_string(), value(time))).collect()
}

/// The recovery from the last fault that caused lost or late outputs.
fn last_with_harm(record: &Record) -> Option<&Recovery> {
    let normal_lag = record.overhead.lag_max_ns + LAG_MARGIN;
    let mut recoveries = record.faults.iter().rev().filter_map(|fault| fault.recovery.as_ref());
    recoveries.find(|recovery| {
        record.counts.lost > 0 || recovery.late.unwrap_or(recovery.peak_lag_ns > normal_lag)
    })
}

/// The longest gap between the new outputs of all instances, capped at R3.
fn silence(recovery: &Recovery) -> Time {
    match recovery.r3 {
        Time::Ns(r3) => Time::Ns(recovery.silence_ns.min(r3)),
        Time::MoreThanNs(_) => Time::Ns(recovery.silence_ns),
        Time::None => Time::MoreThanNs(recovery.silence_ns),
    }
}

fn value(time: Time) -> Value {
    match time {
        Time::Ns(ns) => Value::Number(Number::Exactly(ns)),
        Time::MoreThanNs(ns) => Value::Number(Number::MoreThan(ns)),
        Time::None => Value::Nothing,
    }
}
