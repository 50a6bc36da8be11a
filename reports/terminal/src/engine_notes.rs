//! The words for conditions in which a default of the simulator differs from Apache Flink. Each
//! sentence names the key that gives Flink's behaviour.

use aftermath_record::format::conditions::Conditions;

pub(super) fn whole_job_restarts(conditions: &Conditions) -> Option<String> {
    let count = conditions.pipelined_regions?;
    Some(format!(
        "the whole job restarts, although it has {count} unconnected pipelines; to restart only \
         the failed one, as Flink does, set `strategy.failover = \"region\"`"
    ))
}

pub(super) fn skipped_checkpoints(conditions: &Conditions) -> Option<String> {
    let sentence = "a checkpoint takes longer than the interval, so the next one is skipped; to \
     start it late, as Flink does, set `strategy.overdue_checkpoint = \"start\"`";
    conditions.skipped_checkpoints.then(|| sentence.to_owned())
}
