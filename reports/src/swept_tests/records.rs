//! Hand-made records of the sweep of a worker that copies orders from a stream into a database.

use crate::sample;
use aftermath_record::evidence::Unproven;
use aftermath_record::history::{Anomaly, Event, History, kind};
use aftermath_record::program_steps::{
    PlannedFault, PlannedStep, PointAction, ProgramSteps, ShownPoint, StepFault, SweepPlan,
    TriedStep,
};
use aftermath_record::record::{DETERMINISTIC, Fault, Record, Status, Unreached};

pub const CRASH: &str = "process-crash";
pub const LOST_REPLY: &str = "lost-reply";

const MS: u64 = 1_000_000;
/// The time between two calls of the worker.
const CALL_NS: u64 = 50_000;
const DOWN_NS: u64 = 500 * MS;

/// The requests of the worker in their order, each with its peer.
const REQUESTS: [(&str, &str); 3] =
    [("XREADGROUP orders", "queue1"), ("XACK orders", "queue1"), ("INSERT payments", "db1")];

pub fn history(record: &mut Record) -> &mut History {
    record.history.as_mut().expect("a run of a cluster")
}

fn step_name(request: usize) -> String {
    let (text, peer) = REQUESTS[request];
    format!("{text} to {peer}")
}

/// A run that held, and that is no part of a sweep.
pub fn ordinary(case: &str, seed: u64) -> Record {
    let mut record = sample::cluster("orders", case, seed);
    record.run.world = DETERMINISTIC.to_owned();
    history(&mut record).checked.truncate(1);
    history(&mut record).nodes = vec!["queue1".into(), "db1".into(), "worker1".into()];
    record
}

fn of_sweep(case: &str, stratum: u32) -> Record {
    let mut record = ordinary(case, 0);
    record.run.stratum = Some(stratum);
    record.faults.clear();
    record.replay = format!("aftermath replay out/points/1-{stratum}.toml");
    record
}

/// The run without faults. It plans two crashes after each request, and one lost reply for the
/// first two requests.
fn first_run(case: &str) -> Record {
    let mut plan = SweepPlan::default();
    for request in 0..REQUESTS.len() {
        let mut faults = vec![PlannedFault { fault: CRASH.into(), runs: 2 }];
        if request < 2 {
            faults.push(PlannedFault { fault: LOST_REPLY.into(), runs: 1 });
        }
        let name = step_name(request);
        plan.steps.push(PlannedStep { role: "worker".into(), name, count: 10, faults });
    }
    plan.not_tried.push("the 7 steps of db: add --role db".into());
    let mut record = of_sweep(case, 0);
    history(&mut record).steps.sweep = Some(plan);
    record
}

/// A sweep in which every run held. Its strata are 0 for the first run, 1 to 6 for the crashes, and
/// 7 and 8 for the lost replies.
pub fn held_sweep(case: &str) -> Vec<Record> {
    let mut records = vec![first_run(case)];
    let crashes = [0, 0, 1, 1, 2, 2].map(|request| (CRASH, request));
    for (fault, request) in crashes.into_iter().chain([(LOST_REPLY, 0), (LOST_REPLY, 1)]) {
        let mut record = of_sweep(case, records.len() as u32);
        add_fault(&mut record, fault, request);
        records.push(record);
    }
    records
}

/// The sweep of a worker that acknowledges an order before it inserts it.
pub fn broken_sweep(case: &str) -> Vec<Record> {
    let mut records = held_sweep(case);
    violate(&mut records[3], kind::LOST, 1, &["7"]);
    violate(&mut records[4], kind::LOST, 1, &["9"]);
    allow_duplicate(&mut records[5]);
    stick(&mut records[7], 1);
    never_come(&mut records[8]);
    records
}

/// Adds a run that repeats the first fault of `records[after]`, and then crashes after `request`.
pub fn add_pair(records: &mut Vec<Record>, after: usize, request: usize) {
    history(&mut records[after]).steps.second_runs += 1;
    let mut record = of_sweep(&records[after].run.case, records.len() as u32);
    record.faults.clone_from(&records[after].faults);
    let first = history(&mut records[after]).clone();
    history(&mut record).events = first.events;
    history(&mut record).steps = ProgramSteps { second_runs: 0, ..first.steps };
    add_fault(&mut record, CRASH, request);
    history(&mut record).steps.faults[1].before = None;
    records.push(record);
}

/// Adds a run with a fault at a request to a sweep and to its plan, and returns that run.
pub fn add_run<'a>(records: &'a mut Vec<Record>, fault: &str, request: usize) -> &'a mut Record {
    plan_place(records, fault, request);
    let mut record = of_sweep(&records[0].run.case, records.len() as u32);
    add_fault(&mut record, fault, request);
    records.push(record);
    records.last_mut().unwrap()
}

/// Plans one more place with a fault at a request, for which `records[run]` stands.
pub fn stand_for(records: &mut [Record], run: usize, fault: &str, request: usize) {
    plan_place(records, fault, request);
    let place = TriedStep { role: "worker".into(), step: step_name(request), fault: fault.into() };
    history(&mut records[run]).steps.stands_for.push(place);
}

fn plan_place(records: &mut [Record], fault: &str, request: usize) {
    let faults = &mut history(&mut records[0]).steps.sweep.as_mut().unwrap().steps[request].faults;
    match faults.iter_mut().find(|planned| planned.fault == fault) {
        Some(planned) => planned.runs += 1,
        None => faults.push(PlannedFault { fault: fault.into(), runs: 1 }),
    }
}

/// Lets the worker make its requests up to this one, injects a fault, and lets it start again.
fn add_fault(record: &mut Record, fault: &str, request: usize) {
    let start_ns = (1 + record.faults.len() as u64) * 1_000 * MS;
    let is_at_reply = fault == LOST_REPLY;
    let is_call_failed = [LOST_REPLY, "lost-request", "error-reply"].contains(&fault);
    let before = calls(start_ns, 2 * (REQUESTS.len() + request) + if is_at_reply { 2 } else { 1 });
    let at_ns = before[before.len() - 1].at_ns;
    let healed_ns = if is_call_failed { at_ns } else { at_ns + DOWN_NS };
    let met = if is_call_failed { "worker1 lost a reply" } else { "worker1 was killed" };
    record.faults.push(Fault {
        kind: fault.into(),
        node: "worker1".into(),
        at_ns,
        healed_ns,
        met: vec![met.into()],
        rate: None,
        recovery: None,
        noun: "a crashed process".into(),
        point: None,
    });
    let history = history(record);
    if is_call_failed {
        let what = "exited with status 1 and was restarted".into();
        history.events.push(Event { at_ns: at_ns + 10 * MS, node: "worker1".into(), what });
    }
    history.steps.points.extend(before.into_iter().chain(calls(healed_ns + 80 * MS, 6)));
    history.steps.faults.push(StepFault {
        fault: fault.into(),
        at_ns,
        node: "worker1".into(),
        target: None,
        step: step_name(request),
        nth: 2,
        after: REQUESTS[request].0.into(),
        before: Some(REQUESTS[(request + 1) % REQUESTS.len()].0.into()),
        manner: None,
    });
    let step = step_name(request);
    history.steps.trial.push(TriedStep { role: "worker".into(), step, fault: fault.into() });
}

/// The first sends and receipts of the worker's loop.
fn calls(start_ns: u64, count: usize) -> Vec<ShownPoint> {
    let mut points = Vec::new();
    for nth in 0..count {
        let (request, peer) = REQUESTS[nth / 2 % REQUESTS.len()];
        let (action, text) = match nth % 2 {
            0 => (PointAction::Send, request.to_owned()),
            _ => (PointAction::Receive, format!("reply to {request}")),
        };
        let at_ns = start_ns + nth as u64 * CALL_NS;
        let peer = Some(peer.to_owned());
        points.push(ShownPoint {
            at_ns,
            node: "worker1".into(),
            action,
            peer,
            text,
            repeats: 0,
            about: None,
            damage: None,
        });
    }
    points
}

fn anomaly(kind: &str, count: u64, values: &[&str], allowed: bool) -> Anomaly {
    Anomaly {
        output: None,
        kind: kind.into(),
        count,
        text: format!("{count} {kind}: {}", values.join(", ")),
        allowed,
        witness: Vec::new(),
        cycle: Vec::new(),
        values: values.iter().map(|value| (*value).to_owned()).collect(),
    }
}

pub fn violate(record: &mut Record, kind: &str, count: u64, values: &[&str]) {
    let anomaly = anomaly(kind, count, values, false);
    record.status = Status::Broken;
    record.reasons.push(anomaly.text.clone());
    history(record).anomalies.push(anomaly);
}

pub fn allow_duplicate(record: &mut Record) {
    history(record).anomalies.push(anomaly(kind::DUPLICATED, 1, &["3"], true));
}

/// Leaves one item of work with the broker, and this many writes missing.
pub fn stick(record: &mut Record, writes: u64) {
    record.status = record.status.max(Status::Inconclusive);
    record.unproven = Some(Unproven::Pending);
    record.reasons.push("still pending when the run ended: 1 item".into());
    record.counts.pending = writes;
    history(record).stuck = Some(1);
}

/// Takes the fault out of a run, as if its step had not come.
pub fn never_come(record: &mut Record) {
    let Fault { kind, node, .. } = record.faults.remove(0);
    record.status = Status::Inconclusive;
    record.reasons.push(format!("{kind} of {node} was never injected"));
    record.unreached.push(Unreached { kind, node, point: "its step".into() });
    history(record).steps.faults.clear();
    history(record).steps.points.clear();
}
