//! `docs/reference/record-fields.md` documents every field that a record or a case has on disk, and
//! no other. The page is generated from the source of the types, so this checks that it follows
//! their serialization.

use crate::format::application::Cost;
use crate::format::conditions::{
    Checkpoints, Conditions, HeldBack, Loss, Overload, Reader, Restarts, TimeoutInReach,
};
use crate::format::counts::InputCounts;
use crate::format::coverage::{Covered, RunCoverage};
use crate::format::grounds::{Grounds, Property, Violation};
use crate::format::history::{LeftOutFault, WhyLeftOut};
use crate::format::program_steps::{
    PlannedFault, PlannedStep, PointAction, ProgramSteps, ShownPoint, StepFault, SweepPlan,
    TimedCrash, TriedStep,
};
use crate::format::record::{
    BackPressure, CaseResult, Check, Checker, Claimed, Computer, Demanded, Rate, Record, Rescaling,
    Time, Unreached, Witness,
};
use crate::format::step::Step;
use crate::format::system::System;
use crate::sample;
use serde_json::Value;
use std::collections::BTreeSet;

const PAGE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/record-fields.md");

/// Records that together have every field.
fn full() -> Vec<Record> {
    let mut record = sample::record("s", "c", "a", 1);
    record.run.options.insert("m_ms".into(), "250".into());
    record.run.repetition = Some(1);
    record.faults.push(sample::crash(300, Some(400)));
    record.faults[0].rate = Some(Rate { configured_ppm: 1, of: 1, changed: 1, overtaken: 1 });
    record.faults[0].recovery.iter_mut().for_each(|recovery| {
        recovery.late = Some(true);
        recovery.is_of_nuisance = true;
        recovery.running_again = Some(Time::Ns(1));
        recovery.disruption = Some(crate::format::record::Disruption::NONE);
    });
    record.rows_left_out = 1;
    record.step = Some(Step {
        at_ns: 1,
        instance_shift: 1,
        heartbeat_phase_ns: 1,
        checkpoint_phase_ns: Some(1),
        weight_ppm: 1,
        is_partial: false,
    });
    record.overhead.saved_bytes = Some(1);
    record.overhead.lag_p99_ns = Some(1);
    record.overhead.machines = Some(1);
    record.overhead.sink_cpu_per_output_ns = Some(1);
    record.overhead.sink_ids_bytes = Some(1);
    record.overhead.bytes_per_s = Some(1);
    record.overhead.saved_bytes_per_s = Some(1);
    record.warnings.push("a warning".into());
    record.excuses.push("failover".into());
    record.demanded = Some(Demanded {
        guarantee: record.observed,
        met: Some(true),
        claim_status: Some(record.status),
    });
    record.conditions = Conditions {
        notes: vec!["a guess".to_owned()],
        pipelined_regions: Some(2),
        skipped_checkpoints: true,
        deduplicating_reader: Some(Reader::Idempotent),
        without_fault: Some(Restarts { restarts: 1, transaction_timeouts: 1 }),
        overload: Some(Overload { load_ppm: 1, operator: None, lag_ns: 1 }),
        held_back: Some(HeldBack { share_ppm: 1, lag_ns: 1 }),
        free_replay: ["count".to_owned()].into(),
        free_restore: ["count".to_owned()].into(),
        free_checkpoints: ["count".to_owned()].into(),
        unbounded_memory: true,
        checkpoints: [Checkpoints::Changes].into(),
        losses: [Loss::Failover].into(),
        checkpoint_timeouts: Some(1),
        scale: Some(2),
        time_error_ppm: Some(1),
        latency_rise_ns: Some(1),
        nuisances: Some(Default::default()),
        input_too_short: true,
        timeout_in_reach: Some(TimeoutInReach { age_ns: 1, timeout_ns: 1 }),
        sinks: [("out".to_owned(), Default::default())].into(),
    };
    record.refused = Some(1);
    record.inputs = Some(1);
    record.counts.pending = 1;
    record.unproven = Some(crate::format::evidence::Unproven::Pending);
    record.restarts = Some(1);
    let time = Time::Ns(1);
    record.rescaling = Some(Rescaling { stopped: time, catch_up: time, moved_bytes: 1 });
    let disruption = crate::format::record::Disruption::NONE;
    record.planned_stop =
        Some(crate::format::record::PlannedStop { at_ns: 1, running_again: time, disruption });
    record.source_lag = Some(crate::format::record::SourceLag { peak: time, peak_backlog: 1 });
    record.failed_machine = Some("count".into());
    record.monthly = Some(crate::format::monthly::Monthly {
        downtime: time,
        paused_ns: 1,
        lost: 1,
        duplicates: 1,
        inputs_missing: Some(1),
        inputs_repeated: Some(1),
    });
    record.tuples_needed = Some(1);
    record.checkpoint_ns = Some(1);
    record.dedup_bytes = Some(1);
    record.back_pressure = Some(BackPressure {
        source_lag_ns: 1,
        blocked_ns: 1,
        queue: 1,
        checkpoint_ns: Some(1),
        barrier_delay_ns: Some(1),
        checkpoint_bytes: Some(1),
    });
    record.computer =
        Some(Computer { engine: String::new(), cores: 1, late_ns: 1, cpu_ns: 1, outputs_per_s: 1 });
    record.counts.outdated_ns = Some(1);
    record.counts.inputs = Some(InputCounts {
        is_partial: true,
        depends_on_time: true,
        lost_outputs: 1,
        guarantee: Some(record.observed),
        ..InputCounts::default()
    });
    record.faults[0].point = Some("took-over".into());
    let text = String::new;
    record.unreached.push(Unreached { kind: text(), node: text(), point: text() });
    record.must_reach.insert("compacted".into(), true);
    record.checks.push(check());
    record.reasons.push(text());
    let violations = vec![Violation { checker: Checker::Lost, property: Some(Property::Gap) }];
    record.grounds = Some(Grounds { violations, ..Grounds::default() });
    record.schedule = Some(text());
    let version = Some(text());
    let timeouts = Some(text());
    record.system = Some(Box::new(System { name: text(), version, model: true, timeouts }));
    record.coverage = Some(Box::new(RunCoverage {
        strategy: text(),
        points: vec![text()],
        kinds: vec![text()],
        reached: vec![text()],
        pairs: vec![Covered { point: text(), kind: text() }],
    }));
    record.witnesses.push(Witness {
        checker: Checker::Lost,
        subject: text(),
        expected: text(),
        observed: text(),
        at_ns: Some(1),
    });
    let mut history = sample::stale_reads("s", "c", 1).history.expect("a history");
    history.expected_status = Some(text());
    history.unchecked.push(text());
    history.events.push(crate::format::history::Event { at_ns: 1, node: text(), what: text() });
    let name = text();
    let node = text();
    let error = Some(text());
    history.clients.push(crate::format::history::ClientTally {
        name,
        node,
        ok: 1,
        errors: 1,
        error,
    });
    history.exits.push(crate::format::history::NodeExits { node: text(), count: 1 });
    history.notes.push(text());
    history.anomalies[0]
        .cycle
        .push(crate::format::history::Dependency { kind: text(), text: text() });
    history.intervals[0].lost = 1;
    history.anomalies[0].values.push(text());
    history.stuck = Some(1);
    history.last_error =
        Some(crate::format::history::LastError { node: text(), line: text(), kind: text() });
    history.steps = program_steps();
    let why = WhyLeftOut::NoStep;
    history.left_out.push(LeftOutFault { kind: text(), node: text(), point: Some(text()), why });
    let mut application = sample::application("c", 1).application().cloned().expect("one");
    application.held.push(text());
    application.given_up.push(text());
    application.causes.push(text());
    application.remedies.push(text());
    application.unwatched.push(text());
    application.outputs[0].definition.push(text());
    application.outputs[0].end_to_end = true;
    application.outputs[0].wrong_columns.push(text());
    application.outputs[0].left_out.push(text());
    application.outputs[0].counts = Some(record.counts);
    application.cost = application.cost.map(|cost| Cost {
        saved_bytes: Some(1),
        cpu_ns: Some(1),
        latency_p99_ns: Some(1),
        ..cost
    });
    history.is_charged = true;
    history.probe_ns = Some(1);
    history.untimed_work_ns = Some(1);
    history.application = Some(application);
    history.anomalies[0].output = Some(text());
    history.repeated = Some(true);
    history.failover = Some(true);
    history.lost_after_healing = true;
    history.availability = Some(history.times().into_owned());
    record.history = Some(history);
    let not_covered = Record { claimed: Claimed::NotCovered(text()), ..record.clone() };
    vec![record, not_covered]
}

fn program_steps() -> ProgramSteps {
    let text = String::new;
    let fault = StepFault {
        fault: text(),
        at_ns: 1,
        node: text(),
        target: Some(text()),
        step: text(),
        nth: 1,
        after: text(),
        before: Some(text()),
        manner: Some(text()),
    };
    let action = PointAction::Send;
    let point = ShownPoint {
        at_ns: 1,
        node: text(),
        action,
        peer: Some(text()),
        text: text(),
        repeats: 1,
        about: Some(text()),
        damage: Some(text()),
    };
    let faults = vec![PlannedFault { fault: text(), runs: 1 }];
    let step = PlannedStep { role: text(), name: text(), count: 1, faults };
    ProgramSteps {
        faults: vec![fault],
        points: vec![point],
        timed_crashes: vec![TimedCrash { role: text(), after: None, was_idle: true, steps: 1 }],
        sweep: Some(SweepPlan {
            steps: vec![step],
            not_tried: vec![text()],
            shared: 1,
            beyond_limit: 1,
            has_second_faults: true,
            unsurveyed_timers: 1,
            has_failed_survey: true,
            edited_file: Some(text()),
            known_findings: vec![text()],
        }),
        trial: vec![TriedStep { role: text(), step: text(), fault: text() }],
        stands_for: vec![TriedStep { role: text(), step: text(), fault: text() }],
        places: vec![text()],
        source: vec![crate::format::program_steps::CallSource {
            relation: text(),
            lines: vec![crate::format::program_steps::SourceLine {
                file: text(),
                line: 1,
                code: text(),
            }],
        }],
        known: Some(crate::format::program_steps::KnownAs {
            name: text(),
            reason: text(),
            is_worse: true,
        }),
        second_runs: 1,
        misses_recovery: true,
    }
}

fn check() -> Check {
    let text = String::new;
    Check { what: text(), expected: text(), measured: text(), held: true }
}

/// The paths of all fields; those of guarantees stand by themselves.
fn paths(value: &Value, path: &str, found: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            let keys: Vec<&str> = fields.keys().map(String::as_str).collect();
            if matches!(keys[..], ["ns"] | ["more_than_ns"]) {
                found.insert(path.to_owned());
                return;
            }
            let is_guarantee = keys.contains(&"state_same");
            if is_guarantee {
                found.insert(path.to_owned());
            }
            let is_map = [
                "must_reach",
                "options",
                "runs",
                "overhead.traffic",
                "setting",
                "conditions.sinks",
            ]
            .contains(&path);
            for (key, value) in fields {
                let key = if is_map { "*" } else { key };
                let below = match path {
                    "" => key.to_owned(),
                    _ if is_guarantee => format!("guarantee {key}"),
                    path => format!("{path}.{key}"),
                };
                paths(value, &below, found);
            }
        }
        Value::Array(list) if matches!(list.first(), Some(Value::Object(_))) => {
            list.iter().for_each(|value| paths(value, &format!("{path}[]"), found));
        }
        Value::Array(_) => {
            found.insert(format!("{path}[]"));
        }
        _ => {
            found.insert(path.to_owned());
        }
    }
}

/// The paths of the fields that a section of the page lists. A subheading is the path of an object.
fn documented(title: &str) -> BTreeSet<String> {
    let page = std::fs::read_to_string(PAGE).unwrap_or_else(|error| panic!("{PAGE}: {error}"));
    let heading = format!("## {title}");
    let below = page.lines().skip_while(|line| *line != heading).skip(1);
    let mut prefix = String::new();
    let mut names = BTreeSet::new();
    for line in below.take_while(|line| !line.starts_with("## ")) {
        let name = line.split('`').nth(1).unwrap_or_default();
        if line.starts_with("### ") {
            prefix = format!("{name}.");
        } else if line.starts_with("- **`") {
            names.insert(format!("{prefix}{name}"));
        }
    }
    names
}

#[test]
fn every_field_of_a_record_is_documented_and_nothing_else_is() {
    let mut found = BTreeSet::new();
    for record in full() {
        paths(&serde_json::to_value(record).expect("JSON"), "", &mut found);
    }
    let (of_guarantee, of_record): (BTreeSet<_>, BTreeSet<_>) =
        found.into_iter().partition(|path| path.starts_with("guarantee "));
    assert_eq!(documented("Fields of a run"), of_record);
    let guarantee = documented("Guarantee");
    assert_eq!(
        guarantee.iter().map(|g| format!("guarantee {g}")).collect::<BTreeSet<_>>(),
        of_guarantee
    );
}

#[test]
fn every_field_of_a_case_is_documented_and_nothing_else_is() {
    let mut case: CaseResult = sample::three_strategies_cases().remove(0);
    case.checks = vec![check()];
    case.accepts_loss = true;
    case.is_expected_uncovered = true;
    let mut found = BTreeSet::new();
    paths(&serde_json::to_value(case).expect("JSON"), "", &mut found);
    assert_eq!(documented("Fields of a case"), found);
}
