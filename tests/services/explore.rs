//! The search for failing schedules of services: `explore`, swarms, `[draw]` and shrinking.
//! `verdicts/services` explores many more services.

use crate::support::Scratch;
use aftermath::builder::Workload;
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::net::{TcpListener, TcpStream};
use aftermath::{
    Exploration, Guarantee, Registry, Scenario, ServiceEntry, ServiceScenario, Sink, Status,
    System, service,
};
use aftermath_harness::shrink::{Limits, shrink};
use aftermath_judge::record::RunId;
use aftermath_scenario::{config, parse};
use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::task::spawn_local;
use tokio::time::{sleep, timeout};

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

/// Handles each connection, which starts with a number, in a task of its own.
async fn serve<F>(handle: impl Fn(u64, TcpStream) -> F + Clone + 'static) -> io::Result<()>
where
    F: Future<Output = io::Result<()>>,
{
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut peer, _) = listener.accept().await?;
        let handle = handle.clone();
        spawn_local(async move { handle(peer.read_u64().await?, peer).await });
    }
}

/// Sends a number until it is acknowledged.
async fn send(host: &str, number: u64) -> io::Result<()> {
    loop {
        let attempt = async {
            let mut peer = TcpStream::connect((host, 7000)).await?;
            peer.write_u64(number).await?;
            peer.read_u8().await
        };
        if let Ok(Ok(_)) = timeout(ms(200), attempt).await {
            return Ok(());
        }
        sleep(ms(100)).await;
    }
}

async fn relay(answers_first: bool) -> io::Result<()> {
    serve(move |number, mut client| async move {
        if answers_first {
            client.write_u8(1).await?;
            return send("printer", number).await;
        }
        send("printer", number).await?;
        client.write_u8(1).await
    })
    .await
}

async fn print(sink: Sink) -> io::Result<()> {
    serve(move |number, mut relay| {
        sink.output(number, "");
        async move { relay.write_u8(1).await }
    })
    .await
}

fn relays() -> ServiceEntry {
    let system = |system: &mut System| {
        let answers_first = system.variant() == "answers-first";
        system.host("relay", move |_| relay(answers_first));
        system.source("client", |input| send("relay", input.id)).sink("printer", print);
    };
    ServiceEntry { variants: &["answers-first", "answers-last"], ..service("relay", system) }
}

fn scenario(variant: &str) -> ServiceScenario {
    Scenario::of(relays()).variants(&[variant]).claims(Guarantee::AtLeastOnce).inputs(20, 25)
}

#[track_caller]
fn panic_of<T>(action: impl FnOnce() -> T) -> String {
    let panic = catch_unwind(AssertUnwindSafe(action)).err().expect("it should fail");
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or(panic.downcast_ref::<&str>().copied()).expect("a message").to_string()
}

#[test]
fn a_failure_comes_shrunk_with_its_diagram_and_its_reproduction() {
    let buggy = scenario("answers-first");
    let entry = relays();
    let explored = buggy.explore(Exploration::runs(1000));
    let found = &explored.cases()[0];
    let message = panic_of(|| explored.assert_held());
    assert_eq!((found.example().inputs, found.example().counts.lost), (Some(1), 1), "{message}");
    for part in
        ["1 output is missing", "client   relay    printer", "|------->|", "X", "from 0 again"]
    {
        assert!(message.contains(part), "{part}:\n{message}");
    }
    #[rustfmt::skip]
    #[expect(clippy::single_range_in_vec_init, reason = "as it is printed")]
    let pasted = buggy.variants(&["answers-first"]).seeds(0..1).only([19..20]).fault("process-crash", "relay", "{ send = 1 }", "1ms").run();
    assert!(include_str!("explore.rs").contains(&found.reproduction()), "{message}");
    assert_eq!(pasted.records()[0].trace_hash, found.example().trace_hash);
    assert_eq!(pasted.records()[0].status, Status::Broken);

    let scratch = Scratch::new("explored");
    let file = Scenario::load(scratch.write("failure.toml", found.scenario_file()));
    assert_eq!(file.with_service(entry).run().records()[0].reasons, found.example().reasons);
    explored.examples().write_report(scratch.at("out")).expect("a report");
    let timelines = std::fs::read_to_string(scratch.at("out/stories.jsonl")).expect("a timeline");
    assert!(timelines.contains("\"messages\":[{"), "{timelines}");
}

async fn chatter() -> io::Result<()> {
    loop {
        send("echo", 0).await?;
        sleep(ms(10)).await;
    }
}

#[test]
fn the_diagram_reaches_a_duplicate_that_comes_long_after_the_fault() {
    let system = |system: &mut System| {
        system.host("relay", |_| relay(false));
        system.source("client", |input| send("relay", input.id)).sink("printer", print);
        // These two fill the time until the client tries again.
        system.host("echo", |_| serve(|_, mut peer| async move { peer.write_u8(1).await }));
        system.host("noise", |_| chatter());
    };
    let scenario = Scenario::service("noisy", system).claims(Guarantee::ExactlyOnce).inputs(3, 25);
    let exploration = Exploration::runs(50).only(&["process-crash"]).targets(&["relay"]);
    let explored = scenario.drain_within(ms(1000)).explore(exploration);
    let text = explored.to_string();
    let at_ms = explored.cases()[0].example().witnesses[0].at_ns.expect("a duplicate") / 1_000_000;
    let times = text.lines().filter_map(|line| line.split_once(" ms  |")?.0.trim().parse().ok());
    assert!(times.max().is_some_and(|last: u64| last + 2 >= at_ms), "{text}");
    assert!(text.split_once("...\n").is_some_and(|(_, rest)| rest.contains("TCP")), "{text}");
}

#[test]
fn without_a_failure_it_says_what_was_covered() {
    let text = scenario("answers-last").explore(Exploration::runs(8)).to_string();
    for part in
        ["8 runs: ", "4 of 80 crashes", "4 random schedules", "storage-slow, storage-refuse"]
    {
        assert!(text.contains(part), "{part}:\n{text}");
    }
}

#[test]
fn an_exploration_whose_faults_have_no_effect_does_not_pass() {
    let scenario = scenario("answers-last");
    if aftermath_interpose::REPLACES {
        let explored = scenario.explore(Exploration::runs(3).only(&["clock-jump"]));
        let message = panic_of(|| explored.assert_held());
        assert!(
            message.contains("inconclusive") && message.contains("3 tested nothing"),
            "{message}"
        );
    }
    let message = panic_of(|| scenario.explore(Exploration::runs(3).only(&["storage-slow"])));
    assert!(message.contains("no kind of fault has a target"), "{message}");
}

#[test]
fn bad_budgets_and_fault_models_are_rejected() {
    let scenario = scenario("answers-last");
    let runs = || Exploration::runs(5);
    let written = scenario.clone().fault("pause", "relay", "1s", "1s");
    for (message, expected) in [
        (panic_of(|| Exploration::runs(0)), "from 1 to 1000000 runs, not 0"),
        (panic_of(|| Exploration::runs(usize::MAX)), "from 1 to 1000000 runs"),
        (panic_of(|| runs().at_most_down(0)), "`at_most_down` must be at least 1"),
        (panic_of(|| runs().at_most_faults(0)), "`at_most_faults` must be at least 1"),
        (panic_of(|| runs().threads(0)), "at least 1 thread"),
        (panic_of(|| runs().with(&["machine-los"])), "did you mean `machine-loss`?"),
        (panic_of(|| scenario.explore(runs().only(&[]))), "no kind of fault left"),
        (panic_of(|| scenario.explore(runs().with(&["heartbeat-loss"]))), "cannot draw"),
        (panic_of(|| written.explore(runs())), "remove `fault` and `inject`"),
    ] {
        assert!(message.contains(expected), "{expected}: {message}");
    }
}

/// A set on one host, which survives a crash and is lost with the machine.
fn store() -> ServiceEntry {
    async fn perform(call: Call) -> Result<Value, ClientError> {
        let mut store = TcpStream::connect("store:7000").await?;
        let mut all = String::new();
        store.write_i64(call.value.as_int().unwrap_or(-1)).await?;
        store.read_to_string(&mut all).await?;
        let all = all.strip_suffix('.').ok_or(io::Error::other("no response"))?;
        let all = Vec::from_iter(all.split_whitespace().flat_map(str::parse::<i64>));
        Ok(if call.value.as_int().is_some() { Value::Null } else { all.into() })
    }
    service("store", |system| {
        system.clients("client", 2, |_| perform).host("store", |host| {
            let all: Arc<Mutex<String>> = host.kept();
            serve(move |number, mut client| {
                if number != u64::MAX {
                    *all.lock().unwrap() += &format!("{number} ");
                }
                let response = format!("{}.", all.lock().unwrap());
                async move { client.write_all(response.as_bytes()).await }
            })
        });
    })
}

#[test]
fn machine_loss_is_explored_under_a_workload_only_when_asked_for() {
    let workload = Workload::of(Model::Set).rate_per_s(20).length(ms(500)).after(ms(300));
    let store = Scenario::of(store()).workload(workload).drain_within(ms(2_000));
    store.explore(Exploration::runs(20)).assert_held();
    let explored = store.explore(Exploration::runs(100).with(&["machine-loss"]).shrink_runs(20));
    let message = panic_of(|| explored.assert_held());
    for part in ["lost", "store    client1  client2", ".fault(\"machine-loss\", \"store\""] {
        assert!(message.contains(part), "{part}:\n{message}");
    }
}

const RELAY: &str = "seeds = '0..6'
[service]
name = 'relay'
variants = ['answers-last']
[input]
generated = { tuples = 20, keys = 1 }
rate_per_s = 25
";

fn read(text: &str, entry: &ServiceEntry) -> Result<config::Scenario, String> {
    let registry = Registry::built_in().with_service(entry.clone());
    parse(text, "relay.toml", Path::new(""), &registry).map_err(|errors| errors.to_string())
}

#[test]
fn a_swarm_without_a_target_is_inconclusive() {
    let entry = relays();
    let scratch = Scratch::new("idle-swarm");
    let file = scratch.write("s.toml", format!("{RELAY}[faults.swarm]\nkinds = ['storage-slow']"));
    let results = Scenario::load(file).with_service(entry).seeds(0..1).run();
    assert_eq!(results.records()[0].status, Status::Inconclusive);
    assert!(results.records()[0].reasons[0].contains("no kind of fault has a target"));
}

#[test]
fn keys_of_swarms_and_draws_that_do_not_apply_are_rejected() {
    let entry = relays();
    for (keys, expected) in [
        ("[faults.swarm]\nbeyond_claims = true", "`beyond_claims` is for strategies"),
        ("[faults.swarm]\naimed = true", "`aimed` is for strategies and clusters"),
        ("[faults.swarm]\nat_most_down = 0", "must be from 1 to 1000"),
        ("[faults.swarm]\nuntil = '9s'", "after the end of the stream"),
        ("[faults.swarm]\n[[fault]]\npause.node = 'relay'\nat = '1s'", "mutually exclusive"),
        ("[draw]\n'service.name' = ['relay', 'relay']", "cannot be drawn"),
        ("[draw]\n'network.latency' = ['1ms', 'soon']", "soon"),
    ] {
        let error = read(&format!("{RELAY}{keys}"), &entry).expect_err(keys);
        assert!(error.contains(expected), "{expected}: {error}");
    }
    let dataflow = "[pipeline]\nname = 'keyed-count'\n[input]\ngenerated = { tuples = 99, keys = 1 }\n\
                    rate_per_s = 100\n[faults.swarm]\n";
    for (key, expected) in [
        ("at_most_down = 1", "`at_most_down` is for services"),
        ("kinds = ['clock-jump']", "not supported for strategies"),
    ] {
        let error = read(&format!("{dataflow}{key}"), &entry).expect_err(key);
        assert!(error.contains(expected), "{expected}: {error}");
    }
}

#[test]
fn a_bound_is_not_held_against_the_run_without_faults() {
    use aftermath::builder::{Expect, Quantity};
    let scenario = scenario("answers-last");
    let runs = || Exploration::runs(2);
    let stopped =
        scenario.clone().expect(Expect::default().each(Quantity::Stopped, ms(0)..=ms(1_000)));
    let message = panic_of(|| stopped.explore(runs()));
    assert!(message.contains("cannot bound `output.stopped`"), "{message}");
    scenario.expect(Expect::default().each(Quantity::Lost, 0..=0)).explore(runs()).assert_held();
}

#[test]
fn a_link_to_the_other_nodes_can_be_written_as_the_swarm_draws_it() {
    let entry = service("relays", |system| {
        system.host("a", |_| {
            serve(|id, mut client| async move {
                send("b", id).await?;
                client.write_u8(1).await
            })
        });
        system.host("b", |_| relay(false));
        system.source("client", |input| send("a", input.id)).sink("printer", print);
    });
    let relays = Scenario::of(entry).claims(Guarantee::AtLeastOnce).inputs(20, 25).seeds(0..1);
    let results = relays.fault("partition", "a <-> others", "700ms", "100ms").run();
    results.assert_held();
    assert_eq!(results.records()[0].faults[0].node, "a <-> b");
}

#[test]
fn a_fault_after_a_trigger_keeps_its_delay_when_a_schedule_is_written_out() {
    let faults = "[[fault]]\nprocess-crash.node = 'relay'\nat = { send = 3 }\nfor = '10ms'\n\
                  [[fault]]\npause.node = 'relay'\nat = { after = '50ms' }\nfor = '10ms'";
    let scenario = read(&format!("{RELAY}{faults}"), &relays()).unwrap();
    let config = &scenario.services[0].config;
    let seed = aftermath_core::seed::Seed(0);
    assert_eq!(aftermath_judge::plan::settled_service(config, seed, 0), config.faults);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_aimed_order_finds_a_retry_and_a_lost_machine_too() {
        let relays = Scenario::of(relays()).claims(Guarantee::AtMostOnce).inputs(10, 25);
        let workload = Workload::of(Model::Set).rate_per_s(20).length(ms(500)).after(ms(300));
        let store = Scenario::of(store()).workload(workload).drain_within(ms(2_000));
        let aimed = |runs| Exploration::runs(runs).aimed().shrink_runs(0);
        for explored in [
            relays.explore(aimed(60).only(&["message-loss", "pause"])),
            store.explore(aimed(100).with(&["machine-loss"])),
        ] {
            assert!(
                explored.cases().iter().all(|case| case.status() == Status::Broken),
                "{explored}"
            );
        }
        store.explore(aimed(20)).assert_held();
    }

    #[test]
    #[ignore = "wide"]
    fn the_result_does_not_depend_on_the_number_of_threads() {
        let relays = Scenario::of(relays()).claims(Guarantee::AtMostOnce).inputs(10, 25);
        let exploration = Exploration::runs(60).only(&["message-loss", "pause"]).shrink_runs(5);
        let [one, five] =
            [1, 5].map(|threads| relays.explore(exploration.clone().threads(threads)));
        assert!(one.cases().iter().all(|case| case.status() == Status::Broken), "{one}");
        assert_eq!(one.to_string(), five.to_string());
    }

    #[test]
    #[ignore = "wide"]
    fn a_swarm_and_drawn_settings_can_be_pasted_and_shrunk() {
        let entry = relays();
        let scratch = Scratch::new("service-swarm");
        let run =
            |text: &str| Scenario::load(scratch.write("s.toml", text)).with_service(entry.clone());
        let text = format!(
            "{RELAY}[draw]\n'network.latency' = ['1ms', '9ms']\n[faults.swarm]\nkinds = ['pause']\n"
        );
        let results = run(&text).run();
        let schedules =
            results.records().iter().map(|run| run.schedule.clone().expect("it is drawn"));
        let schedules = Vec::from_iter(schedules);
        for latency in ["[\"1ms\"]", "[\"9ms\"]"] {
            assert!(schedules.iter().any(|schedule| schedule.contains(latency)), "{schedules:?}");
        }
        for (record, schedule) in results.records().iter().zip(&schedules) {
            let seed = record.run.seed;
            let pasted = run(&format!("{RELAY}{schedule}")).seeds(seed..seed + 1).run();
            assert_eq!(pasted.records()[0].trace_hash, record.trace_hash, "{schedule}");
            assert_eq!(record.setting, results.records()[0].setting);
        }

        // Exactly once is claimed, and a pause makes the client retry.
        let broken =
            results.records().iter().find(|run| run.status == Status::Broken).expect("a retry");
        let scenario = read(&text, &entry).unwrap();
        let path = scratch.path().join("small.toml");
        let limits =
            Limits { budget: 30, path: &path, stop: &AtomicBool::new(false), progress: &|_| () };
        let id = RunId { seed: broken.run.seed, stratum: None };
        let shrunk = shrink(&scenario, &scenario.services[0], id, &limits).expect("it is broken");
        assert_eq!(shrunk.after.faults, 1, "{}", shrunk.text);
    }
}
