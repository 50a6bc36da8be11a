//! Buggy sinks, sources and strategies. Each is a patch of a built-in node; the node without the
//! patch is the corrected version. A URL names the public report that a bug is modelled on.

use super::patched::{Patch, Process, fault, judge_patched, output, scenario};
use crate::support::judge;
use aftermath_record::record::Status;
use aftermath_scenario::config::Scenario;
use aftermath_systems::context::Cx;
use aftermath_systems::protocol::{Effect, Effects, Event, Item, Link, Payload, Transaction};
use std::rc::Rc;

const ROLLBACK: &str = "checkpoint-rollback";
const TRANSACTIONAL: &str = "sink.kind = \"transactional\"\nsink.reads = \"every-write\"";
const NO_DEDUP: &str = "protection.dedup = \"off\"\nsink.reads = \"every-write\"";
const TIMEOUT: &str = "sink.transaction_timeout = \"100ms\"";
/// The commit of a complete checkpoint is delayed beyond [`TIMEOUT`].
const LONG_OUTAGE: &str = r#"[[fault]]
machine-loss = { node = "coordinator" }
at = { point = "checkpoint-complete", nth = 4 }
for = "200ms""#;
/// The writer dies between the completion of a checkpoint and its commit.
const LOSS_BEFORE_COMMIT: &str = r#"[[fault]]
process-crash = { node = "format" }
at = { point = "checkpoint-complete", node = "coordinator", nth = 15 }
for = "20ms""#;
const SLOW_NETWORK: &str = "network.latency = \"2ms\"";

#[track_caller]
fn assert_pair(
    scenario: &Scenario,
    operator: &str,
    bug: fn(&mut Process, &Cx, Event, &mut Effects),
) {
    let bug: Patch = Rc::new(bug);
    for seed in 0..3 {
        let corrected = judge(scenario, &scenario.cases[0], seed);
        assert_eq!(corrected.status, Status::Held, "corrected, seed {seed}: {corrected:?}");
        let buggy = judge_patched(scenario, seed, operator, &bug);
        assert_eq!(buggy.status, Status::Broken, "buggy, seed {seed}: {:?}", buggy.counts);
    }
}

fn drop_steps(fx: &mut Effects, drops: impl Fn(&Transaction) -> bool) {
    fx.list.retain(|effect| !matches!(effect, Effect::Transact { step, .. } if drops(step)));
}

fn is_resume(event: &Event) -> bool {
    matches!(event, Event::Link { link: Link::Resume { .. }, .. })
}

fn skip_commit_on_recovery(sink: &mut Process, cx: &Cx, event: Event, fx: &mut Effects) {
    let resumes = is_resume(&event);
    sink.node.on(cx, event, fx);
    drop_steps(fx, |step| resumes && matches!(step, Transaction::Commit(_)));
}

/// <https://github.com/laminardb/laminardb/pull/250>
#[test]
fn recovery_skips_a_pending_commit() {
    let rest = [TRANSACTIONAL, SLOW_NETWORK, LOSS_BEFORE_COMMIT];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "sink", skip_commit_on_recovery);
}

/// The bug loses 20 of 600 outputs, in addition to those of the expired transaction.
#[test]
fn recovery_skips_a_pending_commit_after_another_transaction_expired() {
    let rest = [TRANSACTIONAL, TIMEOUT, SLOW_NETWORK, LONG_OUTAGE, LOSS_BEFORE_COMMIT];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "sink", skip_commit_on_recovery);
}

#[test]
fn sink_expires_a_transaction_before_its_timeout() {
    let rest =
        [TRANSACTIONAL, "sink.transaction_timeout = \"5s\"", SLOW_NETWORK, LOSS_BEFORE_COMMIT];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "sink", |sink, cx, event, fx| {
        if let Event::Link { link: Link::Resume { channel, number, .. }, .. } = event {
            fx.transact(channel, Transaction::Expire(number));
            fx.mark("output-expired");
        }
        sink.node.on(cx, event, fx);
    });
}

/// <https://github.com/apache/flink/pull/17019>
#[test]
fn lingering_transaction_is_not_aborted() {
    let rest = [TRANSACTIONAL, &fault("machine-loss", "count", "300ms")];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "sink", |sink, cx, event, fx| {
        sink.node.on(cx, event, fx);
        drop_steps(fx, |step| *step == Transaction::Abort);
    });
}

/// <https://github.com/apache/flink/pull/18938>
#[test]
fn last_transaction_is_abandoned_at_the_end_of_input() {
    let rest = [TRANSACTIONAL, &fault("machine-loss", "count", "300ms")];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "sink", |sink, cx, event, fx| {
        if matches!(&event, Event::Data { item: Item::Tuple(tuple), .. } if tuple.is_end()) {
            sink.counter = 1;
        }
        sink.node.on(cx, event, fx);
        drop_steps(fx, |step| sink.counter == 1 && matches!(step, Transaction::Commit(_)));
    });
}

/// <https://github.com/apache/iceberg/issues/16008>
#[test]
fn restored_transaction_is_committed_twice() {
    let rest = [TRANSACTIONAL, SLOW_NETWORK, LOSS_BEFORE_COMMIT];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "sink", |sink, cx, event, fx| {
        let resumes = is_resume(&event);
        sink.node.on(cx, event, fx);
        if resumes {
            let last_interval = sink.buffer.len().saturating_sub(20);
            fx.list.extend(sink.buffer.drain(last_interval..));
        }
        for effect in &fx.list {
            if matches!(effect, Effect::Transact { step: Transaction::Write(_), .. }) {
                sink.buffer.push(effect.clone());
            }
        }
    });
}

/// <https://github.com/apache/seatunnel/issues/10574>
#[test]
fn checkpoint_completes_although_the_flush_failed() {
    let rest = [TRANSACTIONAL, &fault("storage-refuse", "sink", "300ms")];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "sink", |sink, cx, mut event, fx| {
        if let Event::SaveRefused(key) = event {
            fx.transact(cx.plan.instance(cx.instance()).inputs[0], Transaction::Abort);
            event = Event::Saved(key);
        }
        sink.node.on(cx, event, fx);
    });
}

/// Every 50th output after a recovery goes to the wrong key.
fn corrupt_after_recovery(process: &mut Process, cx: &Cx, event: Event, fx: &mut Effects) {
    process.node.on(cx, event, fx);
    for tuple in fx.list.iter_mut().filter_map(output) {
        if let Payload::Pair { key, .. } = &mut tuple.payload
            && process.recovered
            && tuple.semantic.index % 50 == 0
        {
            *key += 1;
        }
    }
}

/// Every 50th output after a recovery is dropped.
fn drop_after_recovery(process: &mut Process, cx: &Cx, event: Event, fx: &mut Effects) {
    process.node.on(cx, event, fx);
    if process.recovered {
        fx.list.retain_mut(|effect| output(effect).is_none_or(|t| t.semantic.index % 50 != 0));
    }
}

/// Every output after a recovery is sent twice.
fn repeat_after_recovery(process: &mut Process, cx: &Cx, event: Event, fx: &mut Effects) {
    process.node.on(cx, event, fx);
    if process.recovered {
        let mut copies = fx.list.clone();
        copies.retain_mut(|effect| output(effect).is_some());
        fx.list.extend(copies);
    }
}

#[test]
fn restarted_source_corrupts_values_without_dedup() {
    let rest = [NO_DEDUP, &fault("process-crash", "source", "300ms")];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "source", corrupt_after_recovery);
}

#[test]
fn source_without_a_log_keeps_dropping_inputs() {
    let rest = ["source.replayable = false", &fault("process-crash", "source", "300ms")];
    assert_pair(&scenario(ROLLBACK, "chain", &rest), "source", drop_after_recovery);
}

#[test]
fn at_most_once_spare_keeps_dropping_outputs() {
    let loss = fault("machine-loss", "map", "300ms");
    assert_pair(&scenario("amnesia", "chain", &[&loss]), "map", drop_after_recovery);
}

#[test]
fn at_least_once_standby_keeps_repeating_outputs() {
    let rest = [NO_DEDUP, &fault("machine-loss", "map", "300ms")];
    assert_pair(&scenario("passive-standby", "chain", &rest), "map", repeat_after_recovery);
}

#[test]
fn upsert_sink_overwrites_rows_with_wrong_values_on_replay() {
    let upsert = "protection.dedup = \"off\"\nsink.reads = \"upsert\"";
    let rest = [upsert, &fault("machine-loss", "count", "300ms")];
    assert_pair(&scenario(ROLLBACK, "keyed-count", &rest), "sink", |sink, cx, event, fx| {
        sink.node.on(cx, event, fx);
        for tuple in fx.list.iter_mut().filter_map(output) {
            if let Payload::Pair { value, .. } = &mut tuple.payload
                && tuple.semantic.index < sink.counter
            {
                *value += 1;
            }
            sink.counter = sink.counter.max(tuple.semantic.index + 1);
        }
    });
}

/// Inputs wait for `count` when the source returns, so it counts a few of them twice.
#[test]
fn inputs_that_a_source_resends_excuse_only_their_own_keys() {
    let slow =
        "[[fault]]\nslow-node = { node = \"count\", times = 100 }\nat = \"294ms\"\nfor = \"9ms\"";
    let crash = fault("process-crash", "source", "300ms");
    let rest = [NO_DEDUP, "pipeline.service.count = \"1ms\"", slow, &crash];
    let scenario = scenario("passive-standby", "keyed-count", &rest);
    assert!(judge(&scenario, &scenario.cases[0], 0).counts.wrong > 0);
    assert_pair(&scenario, "source", corrupt_after_recovery);
}

#[test]
fn sink_drops_the_first_output_after_a_timeout() {
    let scenario = scenario(ROLLBACK, "keyed-count", &[TRANSACTIONAL, TIMEOUT, LONG_OUTAGE]);
    assert_eq!(judge(&scenario, &scenario.cases[0], 0).counts.lost, 20);
    assert_pair(&scenario, "sink", |sink, cx, event, fx| {
        sink.counter += u64::from(is_resume(&event));
        sink.node.on(cx, event, fx);
        fx.list.retain_mut(|it| output(it).is_none() || std::mem::take(&mut sink.counter) == 0);
    });
}

#[test]
fn redelivery_may_leave_an_old_row_in_a_table() {
    let rest = r#"sink.reads = "upsert"
[[fault]]
redelivery = { from = "format", to = "sink", probability = "30%", within = "200ms" }
at = "1s"
for = "100ms""#;
    let scenario = scenario("active-standby", "chain", &[rest]);
    let record = judge(&scenario, &scenario.cases[0], 0);
    assert!(record.counts.lost > 0);
    assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
}

#[test]
fn a_lasting_fault_excuses_nothing_after_the_spare_took_over() {
    let unrelated = "[[fault]]\nslow-node.node = 'source'\nat = '101ms'\nfor = '1ms'";
    for kind in ["machine-loss", "pause"] {
        let lasting = format!("[[fault]]\n{kind}.node = 'map'\nat = '100ms'\nfor = '5s'");
        let scenario = scenario("amnesia", "chain", &[&lasting, unrelated]);
        assert_pair(&scenario, "map", drop_after_recovery);
    }
}
