//! Services that leak a resource whenever a request fails, and services that only look as if they
//! never recover.

use crate::store::*;
use aftermath::Record;
use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

const NEVER: &str = "the service never recovered, not even for a new client";

/// How a handler deals with a client that has gone.
#[derive(Clone, Copy)]
enum Handler {
    /// It works on, and fails to write its response.
    Finishes,
    /// It is dropped as soon as the connection ends, as in hyper.
    IsCancelledByClose,
}

/// A request takes 10 ms and one of `slots`. The buggy server keeps the slot if its client has gone.
async fn pooled(buggy: bool, slots: usize, handler: Handler) -> R {
    let log = Arc::new(Mutex::new(Log::open(true)?));
    let slots = Arc::new(Semaphore::new(slots));
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let peer = listener.accept().await?.0;
        let log = Arc::clone(&log);
        let slots = Arc::clone(&slots);
        tokio::spawn(async move {
            slots.acquire().await?.forget();
            let has_client = respond(peer, &log, handler).await;
            if has_client || !buggy {
                slots.add_permits(1);
            }
            R::Ok(())
        });
    }
}

/// Returns false if the handler has found its client gone.
async fn respond(mut peer: TcpStream, log: &Mutex<Log>, handler: Handler) -> bool {
    let finishes = matches!(handler, Handler::Finishes);
    let Ok(Ok(request)) = timeout(ms(200), peer.read_i64()).await else { return !finishes };
    if finishes {
        sleep(ms(10)).await;
    } else if let Ok(end) = timeout(ms(10), peer.read(&mut [0])).await {
        // Only a FIN takes the path with the leak, so no reset can show it.
        return end.is_err();
    }
    let Ok(numbers) = log.lock().unwrap().answer(request) else { std::process::exit(1) };
    peer.write_all(&response(numbers)).await.is_ok() || !finishes
}

fn with_slots<const SLOTS: usize>() -> ServiceScenario {
    set(|system, buggy| store(system, move || pooled(buggy, SLOTS, Handler::Finishes)))
}

/// Asserts that the buggy variant never recovers, and that the correct one holds.
#[track_caller]
fn assert_leak_is_found(scenario: ServiceScenario, exploration: Exploration) {
    let explored = scenario.explore(exploration);
    println!("{explored}");
    let [buggy, correct] = explored.cases() else { panic!("not two variants") };
    assert_verdict(buggy.example(), Status::Broken, NEVER);
    assert_eq!(correct.status(), Status::Held);
}

#[track_caller]
fn assert_verdict(record: &Record, status: Status, reason: &str) {
    assert_eq!(record.status, status, "{:?}", record.reasons);
    assert!(record.reasons.join("; ").contains(reason), "{reason}: {:?}", record.reasons);
}

fn resets(count: usize) -> Exploration {
    runs(count).only(&["connection-reset"])
}

#[test]
fn a_single_aborted_request_leaks_the_only_slot() {
    assert_leak_is_found(with_slots::<1>(), resets(10).at_most_faults(1));
}

#[test]
fn a_leak_uses_up_a_hundred_slots() {
    assert_leak_is_found(with_slots::<100>(), runs(10));
}

#[test]
fn a_handler_is_cancelled_by_a_client_that_closes() {
    let scenario =
        set(|system, buggy| store(system, move || pooled(buggy, 32, Handler::IsCancelledByClose)));
    assert_leak_is_found(scenario, resets(20));
}

#[test]
fn the_limits_of_an_exploration_keep_repetitions_out() {
    let buggy = with_slots::<10>().variants(&["buggy"]);
    buggy.explore(resets(10).at_most_faults(3)).assert_held();
    buggy.explore(runs(10).only(&["process-crash"])).assert_held();
    buggy.explore(runs(10).targets(&["a"])).assert_held();
}

#[test]
#[ignore = "shrinks a failure"]
fn a_leak_shrinks_to_one_abort_for_each_slot_and_is_reproduced() {
    let buggy = with_slots::<10>().variants(&["buggy"]);
    let explored = buggy.explore(runs(10).shrink_runs(60));
    println!("{explored}");
    let found = &explored.cases()[0];
    assert_eq!(
        found.example().faults[0].met,
        ["requests that their client aborted by a reset: 10"]
    );
    let reproduction = found.reproduction().replace("\\\"", "'");
    let texts: Vec<&str> = reproduction.split('"').skip(1).step_by(2).collect();
    let [_, kind, place, at, lasts, settings] = texts[..] else { panic!("{reproduction}") };
    let again = buggy.seeds(0..1).fault_with(kind, place, at, lasts, settings).run();
    assert_eq!(again.records()[0].trace_hash, found.example().trace_hash);
    assert_verdict(&again.records()[0], Status::Broken, NEVER);
}

/// Passes each request on to `database` over one of `slots` connections. The buggy gateway loses a
/// slot for each connection that it has made and whose database has restarted since.
async fn gateway(buggy: bool, mut slots: usize) -> R {
    let mut session: Option<TcpStream> = None;
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let mut peer = listener.accept().await?.0;
        if session.as_ref().is_some_and(|open| matches!(open.try_read(&mut [0]), Ok(0))) {
            session = None;
            slots -= usize::from(buggy);
        }
        if session.is_none() && slots > 0 {
            session = timeout(ms(200), TcpStream::connect("database:7001")).await?.ok();
        }
        let forward = async {
            let request = peer.read_i64().await?.to_be_bytes();
            let numbers = exchange(TcpStream::connect("database:7000").await?, &request).await?;
            peer.write_all(&response(numbers)).await
        };
        if session.is_some() {
            let _ = timeout(ms(200), forward).await;
        }
    }
}

#[test]
#[ignore = "shrinks a failure"]
fn a_repeated_crash_of_a_dependency_uses_up_a_pool() {
    let scenario = set(|system, buggy| {
        store(system, move || gateway(buggy, 10));
        system.host("database", |_| async {
            let sessions = TcpListener::bind("0.0.0.0:7001").await?;
            let hold = async {
                let mut open = Vec::new();
                while let Ok(session) = sessions.accept().await {
                    open.push(session);
                }
                Ok(())
            };
            tokio::select! { ended = hold => ended, ended = plain(false) => ended }
        });
    });
    let crashes = runs(10).only(&["process-crash"]).targets(&["database"]).shrink_runs(45);
    let explored = scenario.explore(crashes);
    let text = explored.to_string();
    println!("{text}");
    assert_verdict(explored.cases()[0].example(), Status::Broken, NEVER);
    assert_eq!(explored.cases()[1].status(), Status::Held);
    // Shrinking moves the first crash to the start of the run, where it meets no connection.
    assert!(text.contains("times = 11") && text.contains("database 10 more times"));
    assert!(text.lines().count() < 120);
}

#[test]
fn a_host_that_exits_with_each_of_many_crashes_of_another_is_restarted() {
    let scenario = set(|system, _| {
        store(system, || plain(false));
        system.host("watcher", |_| async {
            sleep(ms(10)).await;
            loop {
                TcpStream::connect("a:7000").await?;
                sleep(ms(20)).await;
            }
            #[expect(unreachable_code, reason = "it names the type of the result")]
            R::Ok(())
        });
    });
    let often = "{ first = '200ms', every = '250ms', times = 12 }";
    let scenario = scenario.variants(&["correct"]).seeds(0..1);
    let results = scenario.fault("process-crash", "a", often, "50ms").run();
    results.assert_held();
    let restarts = &results.records()[0].history.as_ref().unwrap().events;
    assert_eq!(restarts.len(), 12, "{restarts:?}");
}

#[test]
#[should_panic(expected = "a repeated fault must end before it starts again")]
fn repetitions_cannot_overlap() {
    let often = "{ first = '200ms', every = '50ms', times = 3 }";
    let _ = with_slots::<1>().fault("process-crash", "a", often, "50ms").run();
}

/// The record of the variant `buggy` under one fault of the host `a`.
fn after(kind: &str, scenario: ServiceScenario) -> Record {
    let scenario = scenario.variants(&["buggy"]).seeds(0..1);
    scenario.fault(kind, "a", "300ms", "10ms").run().records()[0].clone()
}

/// A store that needs so many seconds for each start but the first.
fn restarting_in<const SECONDS: u64>() -> ServiceScenario {
    set(|system, _| {
        let has_started = Cell::new(false);
        store(system, move || {
            let delay = if has_started.replace(true) { SECONDS } else { 0 };
            async move {
                sleep(Duration::from_secs(delay)).await;
                plain(false).await
            }
        });
    })
}

#[test]
fn a_service_has_130_seconds_to_recover_whatever_drain_within_is() {
    let slow = restarting_in::<100>();
    let too_slow = restarting_in::<140>();
    assert_verdict(
        &after("process-crash", slow.clone()),
        Status::Inconclusive,
        "raise `drain_within`",
    );
    assert_verdict(&after("process-crash", slow.drain_within(ms(130_000))), Status::Held, "");
    assert_verdict(&after("process-crash", too_slow), Status::Broken, NEVER);
}

#[test]
fn a_service_that_has_lost_its_disks_may_need_an_operator() {
    let record = after("machine-loss", restarting_in::<140>());
    assert_verdict(&record, Status::Inconclusive, "may need an operator");
}

/// Answers any number of requests on each connection.
async fn keeps_connections() -> R {
    let log = Arc::new(Mutex::new(Log::open(true)?));
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let mut peer = listener.accept().await?.0;
        let log = Arc::clone(&log);
        tokio::spawn(async move {
            while let Ok(request) = peer.read_i64().await {
                let numbers = log.lock().unwrap().answer(request)?;
                peer.write_all(&response(numbers)).await?;
            }
            R::Ok(())
        });
    }
}

/// A connection that is opened once, and kept even if it is dead.
#[derive(Clone, Default)]
struct Session(Rc<RefCell<Option<aftermath::net::TcpStream>>>);

impl Session {
    async fn send(&self, request: i64) -> io::Result<Vec<i64>> {
        let mut stream = match self.0.take() {
            Some(stream) => stream,
            None => aftermath::net::TcpStream::connect("a:7000").await?,
        };
        let numbers = exchange(&mut stream, &request.to_be_bytes()).await;
        self.0.replace(Some(stream));
        numbers
    }

    async fn perform(self, call: Call) -> Result<Value, ClientError> {
        Ok(outcome(&call, self.send(request(&call)).await.map_err(ClientError::fail)?))
    }
}

#[test]
fn a_client_with_a_dead_connection_is_not_blamed_on_the_service() {
    let in_each_client = set(|system, _| {
        system.host("a", |_| keeps_connections()).clients("client", 1, |_| {
            let session = Session::default();
            move |call| session.clone().perform(call)
        });
    });
    let record = after("process-crash", in_each_client.drain_within(ms(130_000)));
    assert_verdict(&record, Status::Inconclusive, "a new client was served");
}

#[test]
fn a_dead_connection_that_outlives_its_client_is_not_blamed_on_the_service() {
    let in_the_test = set(|system, _| {
        let session = Session::default();
        system.host("a", |_| keeps_connections()).clients("client", 1, move |_| {
            let session = session.clone();
            move |call| session.clone().perform(call)
        });
    });
    let record = after("process-crash", in_the_test);
    assert_verdict(&record, Status::Inconclusive, "no client opened a new connection");
}

/// A source that sends its inputs to `a`, and a sink that has every input that `a` has accepted.
fn with_inputs<F>(system: &mut System, send: impl Fn(i64) -> F + 'static)
where
    F: Future<Output = io::Result<Vec<i64>>> + 'static,
{
    system.source("client", move |input| send(input.id as i64));
    system.sink("reader", |sink| async move {
        let mut seen = 0;
        loop {
            sleep(ms(500)).await;
            let read =
                async { exchange(TcpStream::connect("a:7000").await?, &LIST.to_be_bytes()).await };
            let Ok(Ok(numbers)) = timeout(ms(200), read).await else { continue };
            for number in &numbers[seen..] {
                sink.output(*number as u64, "");
            }
            seen = numbers.len();
        }
        #[expect(unreachable_code, reason = "it names the type of the result")]
        R::Ok(())
    });
}

fn inputs(describe: fn(&mut System, bool)) -> ServiceScenario {
    pair(describe).inputs(20, 25).warm_up(ms(100)).patience(ms(500)).drain_within(ms(1_000))
}

#[test]
fn a_source_with_a_dead_connection_is_not_blamed_on_the_service() {
    let scenario = inputs(|system, _| {
        let session = Session::default();
        with_inputs(system.host("a", |_| keeps_connections()), move |number| {
            let session = session.clone();
            async move { session.send(number).await }
        });
    });
    assert_verdict(&after("process-crash", scenario), Status::Inconclusive, "let it reconnect");
}

#[test]
fn a_leak_is_found_with_inputs() {
    let scenario = inputs(|system, buggy| {
        with_inputs(
            system.host("a", move |_| pooled(buggy, 10, Handler::Finishes)),
            |number| async move {
                exchange(TcpStream::connect("a:7000").await?, &number.to_be_bytes()).await
            },
        );
    });
    let explored = scenario.explore(resets(10).targets(&["client -> a"]));
    println!("{explored}");
    assert_verdict(explored.cases()[0].example(), Status::Broken, "the service never recovered");
    assert_eq!(explored.cases()[1].status(), Status::Held);
}

#[test]
fn a_store_that_fills_up_without_faults_too_is_not_accused() {
    let scenario = set(|system, _| {
        system.host("a", |_| plain(false)).clients("client", 2, |_| {
            async |call: Call| match call.value.as_int() {
                Some(20..) => connect().await.and(Err(ClientError::fail("the store is full"))),
                _ => perform(call).await,
            }
        });
    });
    assert_verdict(&after("process-crash", scenario), Status::Inconclusive, "without faults");
}

#[test]
fn a_lock_that_is_rightly_held_is_no_outage() {
    const RELEASE: i64 = 0;
    // There is one lock for all keys, and the client's release fails until the load is over.
    let scenario = set(|system, _| {
        system.host("a", |_| {
            let started = tokio::time::Instant::now();
            let mut is_held = false;
            serve(async move |request| {
                let is_done =
                    if request == RELEASE { started.elapsed() > ms(1_000) } else { !is_held };
                if is_done {
                    is_held = request != RELEASE;
                }
                Ok(vec![is_done.into()])
            })
        });
        system.clients("client", 2, |_| {
            async |call: Call| {
                let request = if call.f == "release" { RELEASE } else { 1 };
                match exchange(connect().await?, &request.to_be_bytes()).await?[..] {
                    [1] => Ok(Value::Bool(true)),
                    _ => Err(ClientError::fail("busy")),
                }
            }
        });
    });
    let locks = Workload::of(Model::Mutex).rate_per_s(25).length(ms(500)).after(ms(50));
    let record = after("pause", scenario.workload(locks));
    assert_verdict(&record, Status::Inconclusive, "a new client was served");
}

/// Long searches, which `.ci/wide` runs.
mod wide {
    use super::*;

    #[test]
    #[ignore = "makes 200 runs"]
    fn one_slot_without_a_leak_holds_in_200_runs() {
        assert_leak_is_found(with_slots::<1>(), runs(200));
    }

    #[test]
    #[ignore = "makes 200 runs"]
    fn ten_slots_without_a_leak_hold_in_200_runs() {
        let longer = Workload::of(Model::Set).rate_per_s(25).length(ms(2_000)).after(ms(50));
        assert_leak_is_found(with_slots::<10>().workload(longer), runs(200));
    }
}
