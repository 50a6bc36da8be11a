//! Measures what a change of parallelism cost: how long the output stopped, how long it took until
//! the lag was normal again, and how much state was moved.

use super::planned_stop::MeasuredStop;
use crate::world::run::RunLog;
use aftermath_judge::lag::lag;
use aftermath_record::record::{LAG_MARGIN, Rescaling, Time};
use aftermath_systems::protocol::Nanos;

/// Returns `None` if the parallelism did not change.
pub fn rescaling(run: &RunLog, stop: Option<MeasuredStop>) -> Option<Rescaling> {
    run.plan.systems.rescale?;
    let savepoint = first_mark(run, "savepoint")?;
    let rescaled = first_mark(run, "rescaled")?;
    let outputs = &run.deliveries;
    let (before, after) = outputs.split_at(outputs.partition_point(|output| output.at < rescaled));
    let last_before = before.last().map_or(savepoint, |output| output.at);
    let undisturbed = outputs.iter().take_while(|output| output.at < savepoint);
    let normal_lag = undisturbed.map(lag).max().unwrap_or(0) + LAG_MARGIN;
    let first_normal = after.iter().find(|output| lag(output) <= normal_lag);
    let mut catch_up = match first_normal {
        Some(output) => Time::Ns(output.at - rescaled),
        None => Time::MoreThanNs(run.length_ns - rescaled),
    };
    // The earlier lag is not the normal one if it was a backlog, or if the job keeps a higher one.
    if let Some(stop) = stop
        && (stop.had_backlog || (first_normal.is_none() && stop.latency_rise.is_some()))
    {
        let stopped_for = rescaled.saturating_sub(stop.times.at_ns);
        match stop.times.disruption.recovery_time {
            Time::Ns(ns) => catch_up = Time::Ns(ns.saturating_sub(stopped_for)),
            Time::MoreThanNs(ns) => catch_up = Time::MoreThanNs(ns.saturating_sub(stopped_for)),
            Time::None => {}
        }
    }
    Some(Rescaling {
        stopped: match after.first() {
            Some(output) => Time::Ns(output.at - last_before),
            None => Time::MoreThanNs(run.length_ns - rescaled),
        },
        catch_up,
        moved_bytes: run.nodes.iter().map(|node| node.log.moved_bytes).sum(),
    })
}

/// When any machine first set the mark with this name, ns.
fn first_mark(run: &RunLog, name: &str) -> Option<Nanos> {
    let marks = run.nodes.iter().flat_map(|node| &node.log.marks);
    marks.filter(|mark| mark.name == name).map(|mark| mark.at).min()
}
