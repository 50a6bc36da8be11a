// A service that is judged by the history of its clients, and the checkers on their own.

use super::{FOLDER, ms};
use aftermath::builder::{Fault, Workload};
use aftermath::history::{Anomaly, AnomalyKind, Budget, Call, ClientError, Model, Operation};
use aftermath::history::{Outcome, Report, Rules, Value, Verdict, check, with_checker};
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{Host, Scenario, ServiceEntry, ServiceScenario, Status, System, service};
use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};

type Set = Arc<Mutex<BTreeSet<i64>>>;

/// A set of integers. The variant `volatile` loses it with its process.
async fn serve(host: Host, is_durable: bool) -> io::Result<()> {
    let set: Set = if is_durable { host.kept() } else { Set::default() };
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    host.set_leader(true);
    loop {
        let (stream, _) = listener.accept().await?;
        tokio::spawn(answer(BufReader::new(stream), Arc::clone(&set)));
    }
}

async fn answer(mut stream: BufReader<TcpStream>, set: Set) -> io::Result<()> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    let members: Vec<String> = {
        let mut set = set.lock().unwrap();
        set.extend(line.trim().parse::<i64>());
        set.iter().map(i64::to_string).collect()
    };
    stream.write_all(format!("{}\n", members.join(" ")).as_bytes()).await
}

async fn perform(call: Call) -> Result<Value, ClientError> {
    let stream = TcpStream::connect("set:7000").await.map_err(ClientError::fail)?;
    let (mut stream, mut line) = (BufReader::new(stream), String::new());
    let request = if call.f == "add" { call.value.to_string() } else { String::new() };
    stream.write_all(format!("{request}\n").as_bytes()).await?;
    stream.read_line(&mut line).await?;
    if !line.ends_with('\n') {
        return Err(ClientError::Unknown("the connection was closed".to_string()));
    }
    let mut members = line.split_whitespace().map(|member| member.parse::<i64>().unwrap());
    match &*call.f {
        "add" => Ok(Value::Null),
        "has" => Ok(members.any(|member| Some(member) == call.value.as_int()).into()),
        "final" => Ok(members.collect()),
        other => Err(ClientError::Fail(format!("unknown function {other}"))),
    }
}

fn set() -> ServiceEntry {
    let system = |system: &mut System| {
        let is_durable = system.variant() == "durable";
        system.host("set", move |host| serve(host, is_durable));
        system.clients("client", 2, |_index| async |call| perform(call).await);
    };
    ServiceEntry { variants: &["durable", "volatile"], ..service("set", system) }
}

fn crashed() -> ServiceScenario {
    let workload = Workload::of(Model::Set).reads().rate_per_s(10).single_leader().steady(0.5);
    Scenario::of(set())
        .workload(workload.length(ms(1000)).after(ms(1000)))
        .inject(Fault::process_crash("set").lasting(ms(200)), ms(1200))
        .seeds(0..1)
}

fn no_call_fails(history: &[Operation]) -> Verdict {
    match history.iter().position(Operation::is_fail) {
        Some(index) => Verdict::invalid("a call failed", vec![index]),
        None => Verdict::Valid,
    }
}

#[test]
fn a_crash_loses_the_writes_of_the_volatile_set() {
    let results = crashed().run();
    let [durable, volatile] = results.records() else { panic!("there are two variants") };
    assert_eq!((durable.status, volatile.status), (Status::Held, Status::Broken), "{durable:?}");
    let history = volatile.history.as_ref().unwrap();
    assert_eq!(history.workload, "set");
    assert!(history.ok > 0 && history.failed > 0 && history.acknowledged_writes > 0);
    assert!(history.count("lost") > Some(0) && history.downtime.ns() > Some(0));
    assert!(history.violations().any(|anomaly| anomaly.kind == "lost" && !anomaly.allowed));
    assert_eq!(history.split_brain_ns, Some(0));
}

#[test]
fn a_custom_checker_replaces_that_of_the_model() {
    let results = crashed().variants(&["durable"]).checker(no_call_fails).run();
    let record = &results.records()[0];
    assert_eq!(record.status, Status::Broken);
    assert_eq!(record.history.as_ref().unwrap().anomalies[0].text, "a call failed");
}

#[test]
fn a_scenario_file_takes_a_custom_checker() {
    let service = with_checker(set(), |_| Verdict::Undecided("too hard".to_string()));
    let results = Scenario::load(format!("{FOLDER}/set.toml")).with_service(service).run();
    let record = &results.records()[0];
    assert_eq!(record.status, Status::Inconclusive);
    assert!(record.reasons.concat().contains("too hard"), "{record:?}");
}

#[test]
fn every_model_has_a_workload() {
    let models = [
        Model::Set,
        Model::Queue,
        Model::Counter,
        Model::UniqueIds,
        Model::CasRegister,
        Model::Kv,
        Model::Ping,
    ];
    for model in models {
        assert_eq!(Model::named(model.name()), Some(model));
        assert!(Model::ALL.contains(&model) && !model.functions().is_empty());
        assert!(crashed().workload(model).text().contains(&format!("kind = {:?}", model.name())));
    }
    assert!(Model::Kv.has_keys() && Model::Set.has_final() && Model::Set.is_write("add"));
    assert!(crashed().workload(Workload::of(Model::Kv).keys(3)).text().contains("keys = 3"));
    let queue = Workload::from(Model::Queue).unordered();
    assert!(crashed().workload(queue).text().contains("ordered = false"));
}

/// One client makes these calls, one after the other.
fn history<const N: usize>(calls: [(Call, Outcome); N]) -> Vec<Operation> {
    let operation = |((call, outcome), at): (_, u64)| Operation {
        client: 0,
        call,
        invoked_ns: 10 * at,
        completed_ns: 10 * at + 5,
        outcome,
    };
    calls.into_iter().zip(1..).map(operation).collect()
}

fn kinds(verdict: &Verdict) -> Vec<AnomalyKind> {
    match verdict {
        Verdict::Valid => Vec::new(),
        Verdict::Invalid(anomalies) => anomalies.iter().map(|anomaly| anomaly.kind).collect(),
        Verdict::Undecided(why) => panic!("{why}"),
    }
}

#[test]
fn a_history_is_checked_without_a_run() {
    let operations = history([
        (Call::new("add", 1), Outcome::Ok(Value::Null)),
        (Call::new("add", 2), Outcome::Ok(().into())),
        (Call::new("add", 3), Outcome::Fail("full".to_string())),
        (Call::new("final", ()), Outcome::Ok(Value::List(vec![Value::Int(1)]))),
        (Call::new("has", 1), Outcome::Unknown("timeout".to_string())),
    ]);
    assert!(operations[0].is_ok() && operations[4].is_unknown());
    assert_eq!(operations[3].result().and_then(Value::as_list).map(<[Value]>::len), Some(1));
    let strict = check(Model::Set, Rules::default(), Budget::default(), &operations);
    assert_eq!(kinds(&strict.verdict), [AnomalyKind::Lost]);

    let rules = Rules { may_lose: true, may_duplicate: false, may_reorder: false };
    let budget = Budget { steps: 1000, memory_bytes: 1 << 20 };
    let Report { verdict, allowed, acknowledged_writes, .. } =
        check(Model::Set, rules, budget, &operations);
    assert_eq!((verdict, acknowledged_writes), (Verdict::Valid, 2));
    let Anomaly { kind, count, text, witness } = &allowed[0];
    assert!(kind.name() == "lost" && *count == 1 && !text.is_empty() && witness.contains(&1));

    let operations = history([
        (Call::keyed("put", "k", "a"), Outcome::Ok(Value::Null)),
        (Call { f: "get".to_string(), key: "k".into(), value: Value::Null }, Outcome::Ok("b".into())),
    ]);
    let report = check(Model::Kv, Rules::default(), Budget::default(), &operations);
    assert_eq!(kinds(&report.verdict), [AnomalyKind::NotLinearizable]);
    assert_eq!(kinds(&Verdict::invalid("wrong", vec![0])), [AnomalyKind::Custom]);
    assert_eq!(Value::Text("a".to_string()).as_text(), Some("a"));
    assert_eq!(Value::Bool(true).as_bool(), Some(true));
    assert!(Value::from(None::<u64>).is_null());
}
