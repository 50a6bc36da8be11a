//! Stores whose state lives in the test, where no fault can reach it, and tests that only look so.

use crate::store::*;
use aftermath::Results;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

type Numbers = Arc<Mutex<Vec<i64>>>;

/// Answers from memory, and stores nothing.
fn answer(numbers: &Mutex<Vec<i64>>, request: i64) -> R<Vec<i64>> {
    let mut numbers = numbers.lock().unwrap();
    if request == LIST {
        return Ok(numbers.clone());
    }
    if !numbers.contains(&request) {
        numbers.push(request);
    }
    Ok(Vec::new())
}

async fn in_memory(numbers: Numbers) -> R {
    serve(async |request| answer(&numbers, request)).await
}

/// The usual test of an axum service: it builds the state, and clones it into the server.
fn captured(system: &mut System, _: bool) {
    let numbers = Numbers::default();
    store(system, move || in_memory(numbers.clone()));
}

fn crash(scenario: ServiceScenario) -> Results {
    scenario.fault("process-crash", "a", "300ms", "50ms").seeds(0..2).run()
}

fn crash_the_correct_variant(describe: fn(&mut System, bool)) -> Results {
    crash(set(describe).variants(&["correct"]))
}

/// Checks that the control run has made every run inconclusive, and returns the reason.
#[track_caller]
pub fn lives_in_the_test(results: &Results) -> String {
    for record in results.records() {
        assert_eq!(record.status, Status::Inconclusive, "{:?}", record.reasons);
        assert!(record.reasons[0].contains("so it lives in the test"), "{:?}", record.reasons);
    }
    results.records()[0].reasons[0].clone()
}

#[test]
fn an_exploration_of_captured_state_is_inconclusive_and_names_both_remedies() {
    let explored = set(captured).variants(&["buggy"]).explore(runs(30));
    let text = explored.to_string();
    assert_eq!(explored.cases()[0].status(), Status::Inconclusive, "{text}");
    assert!(text.contains("inside the host's `main`"), "{text}");
    assert!(text.contains(r#"`system.durable_mock("a")`"#), "{text}");
}

#[test]
fn state_from_outside_the_closure_is_noticed() {
    let numbers = Numbers::default();
    let system = move |system: &mut System| {
        let numbers = numbers.clone();
        store(system.fresh_globals(), move || in_memory(numbers.clone()));
    };
    lives_in_the_test(&crash(Scenario::service("outside", system).workload(Model::Set)));
}

#[test]
fn a_file_that_was_opened_before_the_run_is_noticed() {
    let system = |system: &mut System, _| {
        let path = std::env::temp_dir().join(format!("numbers-{}", std::process::id()));
        let file = File::options().create(true).append(true).open(&path).unwrap();
        fs::remove_file(path).unwrap();
        let state = Arc::new((file, Mutex::default()));
        store(system, move || {
            let state = state.clone();
            serve(async move |request| {
                let (file, numbers) = &*state;
                writeln!(&*file, "{request}")?;
                answer(numbers, request)
            })
        });
    };
    let explored = set(system).variants(&["buggy"]).explore(runs(30));
    assert_eq!(explored.cases()[0].status(), Status::Inconclusive);
    assert!(explored.to_string().contains("open its files inside the host's"), "{explored}");
}

#[test]
fn captured_state_does_not_matter_without_a_crash() {
    let scenario = set(captured).variants(&["correct"]).seeds(0..2);
    scenario.fault("partition", "client1 <-> a", "300ms", "100ms").run().assert_held();
}

static NUMBERS: Mutex<Vec<i64>> = Mutex::new(Vec::new());

fn in_a_static(system: &mut System) {
    store(system, || serve(async |request| answer(&NUMBERS, request)));
}

/// Shared globals are the released default, so the verdict stays.
#[test]
fn data_in_a_static_is_noted_if_the_test_says_nothing_of_globals() {
    let results = crash(Scenario::service("static", in_a_static).workload(Model::Set));
    results.assert_held();
    let notes = results.notes();
    assert!(notes[0].starts_with("this service keeps acknowledged data in a global"), "{notes:?}");
}

#[test]
fn captured_state_is_noticed_if_the_test_says_nothing_of_globals() {
    let scenario = Scenario::service("captured", |system| captured(system, true));
    let reason = lives_in_the_test(&crash(scenario.workload(Model::Set)));
    assert!(reason.contains("call `system.fresh_globals()`"), "{reason}");
}

#[test]
fn data_in_a_static_that_is_shared_on_purpose_holds() {
    let system = |system: &mut System, shares_all| {
        in_a_static(if shares_all { system.shared_globals() } else { system.share(&NUMBERS) });
    };
    let results = crash(set(system));
    results.assert_held();
    assert_eq!(results.notes(), [""; 0]);
}

#[test]
fn sharing_a_counter_does_not_excuse_captured_state() {
    static STARTS: AtomicU64 = AtomicU64::new(0);
    let system = |system: &mut System, _| {
        let numbers = Numbers::default();
        store(system.share(&STARTS), move || {
            STARTS.fetch_add(1, Relaxed);
            in_memory(numbers.clone())
        });
    };
    lives_in_the_test(&crash_the_correct_variant(system));
}

#[test]
fn a_captured_counter_and_a_logger_beside_a_real_store_hold() {
    let system = |system: &mut System, buggy: bool| {
        let path = std::env::temp_dir().join(format!("log-{}", std::process::id()));
        let logger = Arc::new(File::create(&path).unwrap());
        fs::remove_file(path).unwrap();
        let requests = Arc::new(AtomicU64::new(0));
        store(system, move || {
            let logger = logger.clone();
            let requests = requests.clone();
            async move {
                let mut log = Log::open(!buggy)?;
                serve(async |request| {
                    writeln!(&*logger, "request {}", requests.fetch_add(1, Relaxed))?;
                    log.answer(request)
                })
                .await
            }
        });
    };
    right(set(system), runs(20));
}

/// The store keeps nothing, and its client repeats all of its writes before it reads.
#[test]
fn data_that_the_client_sends_again_holds() {
    let system = |system: &mut System, _| {
        let journal = Numbers::default();
        system.host("a", |_| in_memory(Numbers::default())).clients("client", 1, move |_| {
            let journal = journal.clone();
            async move |call: Call| {
                let repeated = match call.value.as_int() {
                    Some(_) => Vec::new(),
                    None => journal.lock().unwrap().clone(),
                };
                for number in repeated {
                    perform(Call::new("add", number)).await?;
                }
                let result = perform(call.clone()).await?;
                journal.lock().unwrap().extend(call.value.as_int());
                Ok(result)
            }
        });
    };
    crash_the_correct_variant(system).assert_held();
}

/// The final read takes one request for each value, so it is far longer than that of an empty queue.
#[test]
fn a_read_of_many_requests_is_not_taken_for_data_that_is_sent_again() {
    async fn queue(numbers: Numbers) -> R {
        serve(async |request| {
            let mut numbers = numbers.lock().unwrap();
            if request != LIST {
                numbers.push(request);
                return Ok(Vec::new());
            }
            let count = numbers.len().min(1);
            Ok(numbers.drain(..count).collect())
        })
        .await
    }
    async fn dequeue() -> Result<Option<i64>, ClientError> {
        Ok(exchange(connect().await?, &LIST.to_be_bytes()).await?.pop())
    }
    async fn client(call: Call) -> Result<Value, ClientError> {
        match call.f.as_str() {
            "enqueue" => perform(call).await,
            "dequeue" => Ok(dequeue().await?.map_or(Value::Null, Value::Int)),
            _ => {
                let mut numbers = Vec::new();
                while let Some(number) = dequeue().await? {
                    numbers.push(number);
                }
                Ok(numbers.into())
            }
        }
    }
    let scenario = pair(|system, _| {
        let numbers = Numbers::default();
        system.host("a", move |_| queue(numbers.clone())).clients("client", 1, |_| client);
    });
    lives_in_the_test(&crash(scenario.variants(&["buggy"]).workload(Model::Queue)));
}

/// Passes each write on to the host `db`. It reads from there too, unless it has a cache.
async fn gateway(cache: Option<Numbers>) -> R {
    serve(async |request| {
        if let (Some(cache), LIST) = (&cache, request) {
            return answer(cache, request);
        }
        let database = tokio::net::TcpStream::connect("db:7000").await?;
        let numbers = exchange(database, &request.to_be_bytes()).await?;
        cache.as_ref().map_or(Ok(numbers), |cache| answer(cache, request))
    })
    .await
}

/// The buggy gateway never fills its cache from the database, which only a real crash would show.
#[test]
fn a_declared_mock_holds_and_excuses_no_other_host() {
    let system = |system: &mut System, buggy: bool| {
        let rows = Numbers::default();
        let cache = buggy.then(Numbers::default);
        system.host("db", move |_| in_memory(rows.clone())).durable_mock("db");
        store(system, move || gateway(cache.clone()));
    };
    let scenario = set(system);
    crash(scenario.clone().variants(&["correct"])).assert_held();
    lives_in_the_test(&crash(scenario.variants(&["buggy"])));
}

#[test]
fn a_mock_inside_the_only_host_can_be_declared() {
    crash_the_correct_variant(|system, buggy| captured(system.durable_mock("a"), buggy))
        .assert_held();
}

#[test]
#[should_panic(expected = r#"`durable_mock("database")` names no host of the service"#)]
fn a_mock_must_name_a_host() {
    crash_the_correct_variant(|system, buggy| captured(system.durable_mock("database"), buggy));
}
