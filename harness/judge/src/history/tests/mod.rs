//! Hand-made runs of a set on three nodes. The leader is cut off from 2 s to 5 s, and the load ends
//! at 8 s.

mod commits;
mod expectations;
mod metrics;
mod partial;
mod verdicts;

use super::{HistoryRun, judge};
use crate::plan::load_run;
use crate::record::RunId;
use aftermath_core::Registry;
use aftermath_core::check::{Call, Checker, Operation, Outcome, Tenure, Value};
use aftermath_core::hosts::{Capabilities, Hosts, InjectedFault, Request, Response, RunError};
use aftermath_core::seed::Seed;
use aftermath_core::workload::{Client, Recorded, Traffic};
use aftermath_record::evidence::Unproven;
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::Scenario;
use aftermath_scenario::parse;
use aftermath_systems::protocol::MILLISECOND as MS;
use std::path::Path;
use std::sync::Arc;

const NODES: &str = "nodes = [{ count = 3, start = 'serve', leads = 'probe' }]\n\
                     client = { run = 'client' }\n";
const FAULT: &str =
    "fault = [{ partition = { between = ['leader', 'others'] }, at = '2s', for = '3s' }]\n";
const SET: &str = "kind = 'set'";
const LOAD_END_MS: u64 = 8_000;

struct Unused;

impl Hosts for Unused {
    fn execute(&self, _: &Request) -> Result<Response, RunError> {
        Err("the runs are made by hand".into())
    }

    fn capabilities(&self) -> Capabilities {
        Capabilities::CLUSTERS
    }
}

/// A scenario and the backend that it is judged for.
struct Test {
    scenario: Scenario,
    backend: Capabilities,
    checker: Option<Checker>,
}

impl Test {
    /// `workload` and `expect` are the contents of those tables.
    fn new(workload: &str, expect: &str) -> Test {
        let case = format!("case = [{{ name = 'c', expect = {{ {expect} }} }}]");
        Test::of(&format!("{FAULT}workload = {{ {workload} }}\n{case}"))
    }

    fn of(keys: &str) -> Test {
        let registry = Registry::built_in().with_clusters(|_| Arc::new(Unused));
        let scenario = parse(&format!("{NODES}{keys}"), "test.toml", Path::new("."), &registry);
        let scenario = scenario.unwrap_or_else(|errors| panic!("{errors}"));
        Test { scenario, backend: Capabilities::CLUSTERS, checker: None }
    }

    fn simulated(self) -> Test {
        Test { backend: Capabilities::SERVICES, ..self }
    }

    fn judge(&self, recorded: Recorded) -> Record {
        self.judge_result(&Ok(recorded))
    }

    fn judge_result(&self, result: &Result<Recorded, RunError>) -> Record {
        let scenario = &self.scenario;
        let case = &self.scenario.services[0];
        let plan = &load_run(
            &case.config,
            Traffic::Workload(case.config.workload().unwrap().clone()),
            Seed(0),
            0,
        );
        let run = HistoryRun { scenario, case, plan, result, folder: Some("runs/0".to_string()) };
        judge(&run, RunId { seed: 0, stratum: None }, self.backend, self.checker.clone())
    }
}

fn judged(recorded: Recorded) -> Record {
    Test::new(SET, "").judge(recorded)
}

/// An operation that takes 2 ms.
fn operation(client: u64, at_ms: u64, call: Call, outcome: Outcome) -> Operation {
    Operation { client, call, invoked_ns: at_ms * MS, completed_ns: (at_ms + 2) * MS, outcome }
}

/// A run in which each client adds a value every 50 ms. `is_up` says from the client and the time in
/// ms whether the write succeeds. The first client is that of the leader.
fn run(is_up: impl Fn(u64, u64) -> bool) -> Recorded {
    let load = (0..LOAD_END_MS).step_by(50).flat_map(|at| (0..3).map(move |client| (client, at)));
    let mut history = Vec::new();
    for (client, at) in load.chain([(1, LOAD_END_MS + 100)]) {
        let outcome =
            if is_up(client, at) { Outcome::Ok(Value::Null) } else { Outcome::Fail("down".into()) };
        history.push(operation(client, at, Call::new("add", history.len() as u64), outcome));
    }
    if history.last().is_some_and(Operation::is_ok) {
        let added = history.iter().filter(|add| add.is_ok()).map(|add| add.call.value.clone());
        let all = Outcome::Ok(Value::List(added.collect()));
        history.push(operation(1, LOAD_END_MS + 200, Call::new("final", ()), all));
    }
    let client = |nth: u64| Client { name: format!("c{nth}"), node: None, is_affected: nth == 1 };
    let place = "n1 <-> n2, n3".to_string();
    let effects = vec!["dropped 9 frames".to_string()];
    Recorded {
        nodes: ["n1", "n2", "n3"].map(String::from).to_vec(),
        clients: (1..=3).map(client).collect(),
        history,
        leaders: Some(vec![tenure("n1", 0, 2_500), tenure("n2", 3_000, 8_300)]),
        faults: vec![InjectedFault {
            at: Some(2_000 * MS),
            until: 5_000 * MS,
            place,
            effects,
            left_out: None,
        }],
        peer_bytes: vec![(0, 500), (2_000 * MS, 120_500), (LOAD_END_MS * MS, 9_000_000)],
        load_end_ns: LOAD_END_MS * MS,
        length_ns: 8_300 * MS,
        ..Recorded::default()
    }
}

fn tenure(node: &str, from_ms: u64, until_ms: u64) -> Tenure {
    Tenure { node: node.to_string(), from_ns: from_ms * MS, until_ns: until_ms * MS }
}

/// A failover of one second, after which all clients are served.
fn failover() -> Recorded {
    run(|_, at| !(2_000..3_000).contains(&at))
}

/// Nothing succeeds from the fault on, although a write is tried until `until_s`.
fn down_until(until_s: u64) -> Recorded {
    let mut recorded = run(|_, at| at < 2_000);
    let last = operation(1, until_s * 1_000, Call::new("add", -1), Outcome::Fail("down".into()));
    recorded.history.push(last);
    recorded
}

/// A failover whose final read has this outcome, given the acknowledged values.
fn with_final(outcome: impl FnOnce(Vec<Value>) -> Outcome) -> Recorded {
    let mut recorded = failover();
    let read = recorded.history.last_mut().unwrap();
    read.outcome = outcome(read.result().unwrap().as_list().unwrap().to_vec());
    recorded
}

fn losing(count: usize) -> Recorded {
    with_final(|values| Outcome::Ok(Value::List(values[count..].to_vec())))
}

fn without_final_read() -> Recorded {
    with_final(|_| Outcome::Unknown("timeout".into()))
}

/// Adds a `has` of the first value.
fn with_read(mut recorded: Recorded, is_found: bool) -> Recorded {
    let at = recorded.history.partition_point(|operation| operation.invoked_ns < 4_010 * MS);
    let read = operation(0, 4_010, Call::new("has", 0), Outcome::Ok(is_found.into()));
    recorded.history.insert(at, read);
    recorded
}

#[track_caller]
fn assert_held(record: &Record) {
    assert_eq!((record.status, record.unproven), (Status::Held, None), "{:?}", record.reasons);
}

#[track_caller]
fn assert_broken(record: &Record, reason: &str) {
    assert_eq!(record.status, Status::Broken, "{:?}", record.reasons);
    assert!(record.reasons.iter().any(|text| text.contains(reason)), "{:?}", record.reasons);
}

/// The first reason is the one that tables show.
#[track_caller]
fn assert_inconclusive(record: &Record, unproven: Option<Unproven>, reason: &str) {
    let expected = (Status::Inconclusive, unproven);
    assert_eq!((record.status, record.unproven), expected, "{:?}", record.reasons);
    assert!(record.reasons[0].contains(reason), "{:?}", record.reasons);
}
