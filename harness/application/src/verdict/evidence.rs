//! Collects the evidence that a run of an application needs in order to be held.

use super::untested::{changes_after, never_accepted};
use crate::compare::given_up;
use crate::expect::expectation::ExpectedOutputs;
use crate::expect::places::dropping_line;
use crate::rows::wording;
use aftermath_core::application::{Output, RefusedKey, counted};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::points::{Action, FileChange, Point};
use aftermath_core::workload::{LongOutage, Recorded};
use aftermath_judge::history::ended;
use aftermath_judge::status::{AfterHealing, Evidence};
use aftermath_record::record::Counts;
use aftermath_record::words::{distinct, list, time};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeSet;

/// The work that the servers hold at the end of a run, as phrases that begin with a count.
pub fn held_work(run: &Recorded, expectation: &ExpectedOutputs) -> Vec<(u64, String)> {
    let work = run.application.holdings.beyond(&expectation.normal_holdings);
    // "rows of `jobs` with sent = false at db1" says nothing new beside "rows of `jobs` at db1".
    let is_part = |what: &str| {
        let whole = what.split_once(" with ").zip(what.rsplit_once(" at "));
        whole.is_some_and(|((rows, _), (_, server))| {
            work.contains_key(&format!("{rows} at {server}"))
        })
    };
    let distinct = work.iter().filter(|(what, _)| !is_part(what));
    distinct.map(|(what, count)| (*count, wording::held(*count, what))).collect()
}

/// A doubt if runs leave rows to each other in a path that is passed through. A reference run that lacks
/// what a fault has destroyed would make that loss look right.
pub fn carried_state(
    spec: &ClusterSpec,
    outputs: &[Output],
    run: &Recorded,
    expectation: &ExpectedOutputs,
) -> Option<String> {
    if spec.pass_through.is_empty() {
        return None;
    }
    let differs = |number: &usize| {
        let [own, plain, shifted] = [run, &*expectation.plain, &*expectation.shifted].map(|run| {
            run.application.outputs.get(*number).map_or(&[][..], |log| log.initial_rows())
        });
        // The runs have different seeds, so generated values differ anyway.
        let compared = |rows| {
            let view = expectation.shape.views.get(*number)?.as_ref().ok()?;
            Some(counted(view.reduce(rows)))
        };
        [plain, shifted]
            .into_iter()
            .any(|it| it.len() != own.len() || compared(it) != compared(own))
    };
    let output = &outputs[(0..outputs.len()).find(differs)?];
    Some(format!(
        "{} has other rows before the load than in a reference run, because `pass_through` lets runs \
         leave data to each other; remove its path there",
        output.name
    ))
}

/// Whether rows may still have been on their way when the run ended.
pub fn is_pending(run: &Recorded, expectation: &ExpectedOutputs) -> bool {
    !held_work(run, expectation).is_empty()
        || run.application.quiet_for_ns.is_none()
        || !run.not_ready.is_empty()
        || !run.doubts.is_empty()
}

/// Whether a program of the `plain` run changes anything while no request is open. In real time, there
/// are no points that could rule that out.
pub fn works_in_background(spec: &ClusterSpec, plain: &Recorded) -> bool {
    let is_in_request = |at_ns: Nanos| {
        let begun = plain.history.partition_point(|attempt| attempt.invoked_ns <= at_ns);
        plain.history[..begun].last().is_some_and(|attempt| at_ns <= attempt.completed_ns)
    };
    // SQLite moves its log into the database when the last connection closes, often after the reply.
    let logs = plain.points.list.iter().filter_map(|point| match &point.action {
        Action::File(_, path) => path.strip_suffix("-wal"),
        _ => None,
    });
    let databases = BTreeSet::from_iter(logs);
    let is_checkpoint = |point: &Point| match &point.action {
        Action::File(FileChange::Sync, _) => true,
        Action::File(FileChange::Write, path) if path.ends_with("-wal") => false,
        Action::File(_, path) => {
            databases.contains(path.trim_end_matches("-wal").trim_end_matches("-shm"))
        }
        _ => false,
    };
    let is_work = |point: &Point| {
        point.action.has_effect()
            && !is_checkpoint(point)
            && !point.is_disconnect()
            && spec.server_at(&point.node).is_none()
    };
    !spec.deterministic
        || plain.points.list.iter().any(|it| !is_in_request(it.at_ns) && is_work(it))
}

/// The evidence of a run that has a result, before its outputs are compared.
pub fn collect(spec: &ClusterSpec, run: &Recorded, expectation: &ExpectedOutputs) -> Evidence {
    let observation = &run.application;
    let held: Vec<String> = held_work(run, expectation).into_iter().map(|(_, what)| what).collect();
    let after_healing = after_healing(spec, run, &expectation.plain);
    // Held work is stuck only once the outputs are quiet. Until then the run is merely pending.
    let given_up = given_up::suspected(run, expectation);
    let is_allowed = spec.application.iter().flat_map(|it| &it.outputs).any(|it| it.lists_given_up);
    let stuck = match observation.quiet_for_ns {
        Some(_) if !held.is_empty() && !given_up.is_empty() => Some(format!(
            "work was given up: the servers held {}; {}",
            list(distinct(given_up.into_iter().chain(held))),
            if is_allowed {
                "the output with `given_up` does not explain all of that, or all that is missing"
            } else {
                given_up::REMEDY
            }
        )),
        Some(quiet_ns) if !held.is_empty() => Some(stuck(spec, run, held, quiet_ns)),
        _ => None,
    };
    // The reference run cannot say what is right for an output without a view, or for an input
    // that it never accepted.
    let views = &expectation.shape.views;
    let without_view = views.iter().find_map(|view| view.clone().err());
    let untested = spec.application.as_ref().and_then(|it| never_accepted(it, &expectation.plain));
    let acknowledged = observation.sent.iter().filter(|sent| sent.acknowledged_ns.is_some());
    Evidence {
        harness_failure: None,
        cut_at_limit: None,
        system_failures: run.ended.iter().map(|end| ended(run, end)).collect(),
        reference_problem: reused_key(&expectation.plain).or(without_view).or(untested),
        reference_is_partial: false,
        is_history: false,
        accepted: acknowledged.count() as u64,
        rejection: observation.sent.iter().find_map(|sent| sent.error.clone()),
        delivered: observation.outputs.iter().map(|log| log.rows.len() as u64).sum(),
        after_healing,
        pending: observation.quiet_for_ns.is_none().then(|| what_kept_changing(spec, run)),
        stuck,
        undecided: run.doubts.clone(),
        uncounted_inputs: None,
    }
}

/// Names the output that was the last to change in a run that never became quiet.
fn what_kept_changing(spec: &ClusterSpec, run: &Recorded) -> String {
    let outputs = spec.application.iter().flat_map(|it| &it.outputs);
    let last_changes = outputs
        .zip(&run.application.outputs)
        .filter_map(|(output, log)| Some((output, log.changes.last()?.at_ns)));
    match last_changes.max_by_key(|(_, at_ns)| *at_ns) {
        Some((Output { name, is_discovered, .. }, at_ns)) if at_ns > run.length_ns / 2 => {
            let line = dropping_line(name);
            let advice =
                if *is_discovered { format!(" (for a log, write {line})") } else { String::new() };
            format!("the output `{name}` kept changing{advice}")
        }
        _ => "the outputs or the servers kept changing".to_string(),
    }
}

/// The evidence of a scheduler. Its ticks stand for inputs, and their rate shows its recovery.
pub fn of_scheduler(run: &Recorded, expectation: &ExpectedOutputs) -> Evidence {
    let has_no_ticks = expectation.schedules.is_empty();
    let why = "an application without inputs needs an output that a periodic job writes";
    Evidence {
        system_failures: run.ended.iter().map(|end| ended(run, end)).collect(),
        reference_problem: reused_key(&expectation.plain).or(has_no_ticks.then(|| why.to_string())),
        accepted: 1,
        delivered: 1,
        after_healing: not_ready(run).unwrap_or(AfterHealing::Served),
        undecided: run.doubts.clone(),
        ..Evidence::of_stream(&Counts::default())
    }
}

fn not_ready(run: &Recorded) -> Option<AfterHealing> {
    let nodes = Some(run.not_ready.clone()).filter(|nodes| !nodes.is_empty()).map(list)?;
    Some(AfterHealing::NotSeen(format!("{nodes} did not get ready after the faults; see the log")))
}

/// Why work that no longer moves leaves a run without a verdict, and how to get one.
fn stuck(spec: &ClusterSpec, run: &Recorded, held: Vec<String>, quiet_ns: Nanos) -> String {
    let is_at = |node: &str| held.iter().any(|what| what.ends_with(&format!(" at {node}")));
    let place = match spec.nodes().find(|(node, _)| is_at(node)) {
        Some((_, role)) if role.server.as_ref().is_some_and(|it| it.pending.is_some()) => {
            format!("[servers.{}] in place of `pending`", role.name)
        }
        Some((_, role)) => format!("[servers.{}]", role.name),
        None => "the output that reads this file".to_string(),
    };
    let is_discovered =
        spec.application.iter().flat_map(|it| &it.outputs).any(|it| it.is_discovered);
    let remedy = if is_discovered && !spec.nodes().any(|(node, _)| is_at(&node)) {
        "write `TABLE = false` in [discovered] if it is no work at all".to_string()
    } else {
        format!(
            "write `not_pending = [\"*\"]` in {place} to count it as lost; if it is no work at all, list \
             only its name there"
        )
    };
    let has_faults = run.faults.iter().any(|fault| fault.at.is_some());
    let judgement = if has_faults { "; this is probably a bug, but" } else { ", but" };
    format!(
        "work is stuck: the servers still held {}, and nothing had moved for {}{judgement} a longer \
         timeout may yet free it; raise `drain_within` to wait for that, or {remedy}",
        list(held),
        time(quiet_ns as f64)
    )
}

/// A call that a stand-in refuses in every run is missing from the reference too.
fn reused_key(plain: &Recorded) -> Option<String> {
    let refused = plain.application.refused_keys.iter().find(|it| !it.was_in_flight)?;
    let RefusedKey { server, call, .. } = refused;
    Some(format!(
        "even without a fault, {server} refused {call}, since another request had used its \
         idempotency key; this is probably a bug, and if not, write `lenient = true` in \
         [servers.{server}]"
    ))
}

/// Whether the last input, which was held back until the faults had healed, was handled as it is
/// without faults.
///
/// The first row that applies gives the result. A request has *failed* if it has an error, was not
/// acknowledged, and was not rejected in both runs. The first such request of the last input decides.
///
/// | the run | result |
/// |---|---|
/// | has a node that did not get ready | not seen |
/// | has no fault that started | served |
/// | held no input back | untested |
/// | has a failed request, and its long outage is excused | not seen |
/// | is deterministic, and the failed request was tried for [`LongOutage::AMPLE_NS`] | never |
/// | has any other failed request | not seen |
/// | changed no output after the last input, though the run without faults did | not seen |
/// | is none of these | served |
fn after_healing(spec: &ClusterSpec, run: &Recorded, plain: &Recorded) -> AfterHealing {
    if let Some(not_seen) = not_ready(run) {
        return not_seen;
    }
    if run.faults.iter().all(|fault| fault.at.is_none()) {
        return AfterHealing::Served;
    }
    let (Some(application), Some(probe_ns)) = (&spec.application, run.application.probe_ns) else {
        let why = "the only input came before the faults had healed; send at least two";
        return AfterHealing::Untested(why.to_string());
    };
    // If the last input is a flow, any of its requests may have failed.
    let all = run.application.sent.iter().zip(&plain.application.sent);
    for (probe, normal) in all.skip(application.load().len()) {
        let is_answered =
            probe.acknowledged_ns.is_some() || (probe.is_rejected && normal.is_rejected);
        if is_answered {
            continue;
        }
        let Some(why) = &probe.error else { continue };
        let tried_for = time(probe.tried_for_ns as f64);
        if let Some(LongOutage::Excused(excuse)) = &run.long_outage {
            return AfterHealing::NotSeen(format!("the last input failed with: {why}; {excuse}"));
        }
        // "Never" is a violation, so it needs ample time, and a clock that a busy machine cannot slow.
        return if spec.deterministic && probe.tried_for_ns >= LongOutage::AMPLE_NS {
            AfterHealing::Never(format!(
                "the application never recovered: after the faults had healed, its last input failed \
                 for {tried_for}, in the end with: {why}"
            ))
        } else {
            AfterHealing::NotSeen(format!(
                "after the faults had healed, the last input failed: {why}; if \
                 recovery is only slow, raise `drain_within`"
            ))
        };
    }
    // An answer alone shows no recovery: the worker behind the application's front may be dead.
    let normal_probe_ns = plain.application.probe_ns.unwrap_or(Nanos::MAX);
    if changes_after(plain, normal_probe_ns) && !changes_after(run, probe_ns) {
        let why = "the last input was sent after the faults had healed, and led to no output";
        return AfterHealing::NotSeen(why.to_string());
    }
    AfterHealing::Served
}
