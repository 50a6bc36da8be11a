//! The costs of another parallelism: how long the output stopped, when it was as quick as before,
//! and how much state was moved.

use crate::dataflow::world::run::RunLog;
use crate::judge::lag::lag;
use aftermath_record::record::{LAG_MARGIN, Rescaling, Time};

/// `None`: the parallelism did not change.
pub fn rescaling(run: &RunLog) -> Option<Rescaling> {
    run.plan.systems.rescale?;
    let marks = || run.nodes.iter().flat_map(|node| &node.log.marks);
    let first = |name: &str| marks().filter(|mark| mark.name == name).map(|mark| mark.at).min();
    let stopped = first("savepoint")?;
    let rescaled = first("rescaled")?;
    let outputs = &run.deliveries;
    let before = outputs.partition_point(|output| output.at < rescaled);
    let last = outputs[..before].last().map_or(stopped, |output| output.at);
    let next = outputs.get(before);
    let earlier = outputs.iter().take_while(|output| output.at < stopped);
    let normal = earlier.map(lag).max().unwrap_or(0) + LAG_MARGIN;
    let quick = outputs[before..].iter().find(|output| lag(output) <= normal);
    let time = |at: Option<u64>| match at {
        Some(ns) => Time::Ns(ns),
        None => Time::MoreThanNs(run.length_ns - rescaled),
    };
    Some(Rescaling {
        stopped: time(next.map(|next| next.at - last)),
        catch_up: time(quick.map(|quick| quick.at - rescaled)),
        moved_bytes: run.nodes.iter().map(|node| node.log.moved_bytes).sum(),
    })
}
