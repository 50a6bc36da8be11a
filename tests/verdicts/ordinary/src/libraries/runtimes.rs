//! Tests with a tokio runtime of their own, and the panics that a host's runtime causes.

use crate::store::*;
use tokio::task::{LocalSet, block_in_place, spawn_blocking};

fn unsynced_store() -> ServiceScenario {
    set(|system, buggy| store(system, move || plain(buggy)))
}

/// The statuses of the buggy and the correct variant after a power loss.
fn after_power_loss(scenario: ServiceScenario) -> Vec<Status> {
    let results = scenario.fault("power-loss", "a", "400ms", "50ms").seeds(0..1).run();
    results.records().iter().map(|record| record.status).collect()
}

#[track_caller]
fn assert_right(scenario: ServiceScenario) {
    assert_eq!(after_power_loss(scenario), [Status::Broken, Status::Held]);
}

#[tokio::test]
async fn explored_under_tokio_test() {
    right(unsynced_store(), runs(10));
}

#[tokio::test(start_paused = true)]
async fn with_a_paused_clock_and_shared_globals() {
    assert_right(set(|system, buggy| store(system.shared_globals(), move || plain(buggy))));
}

/// Each response is delayed by the choices of `select!`, so two runs differ unless those repeat.
#[tokio::test(flavor = "multi_thread", worker_threads = 8)]
async fn workers_of_the_test_change_no_choice_of_a_host() {
    async fn main(buggy: bool) -> R {
        let mut log = Log::open(!buggy)?;
        serve(async |request| {
            let delay = tokio::select! {
                () = async {} => ms(1),
                () = async {} => ms(3),
            };
            tokio::time::sleep(delay).await;
            log.answer(request)
        })
        .await
    }
    assert_right(set(|system, buggy| store(system, move || main(buggy))));
}

#[tokio::test]
async fn a_host_still_gets_sigterm() {
    async fn main(buggy: bool) -> R {
        use tokio::signal::unix::{SignalKind, signal};
        let mut sigterm = signal(SignalKind::terminate())?;
        let mut log = Log::open(true)?;
        tokio::select! {
            served = serve(async |request| log.answer(request)) => served,
            _ = sigterm.recv() => {
                if buggy {
                    fs::remove_file("/numbers")?;
                }
                Ok(())
            }
        }
    }
    let scenario = set(|system, buggy| store(system, move || main(buggy)));
    let results = scenario.fault("process-stop", "a", "400ms", "50ms").seeds(0..1).run();
    let statuses: Vec<_> = results.records().iter().map(|record| record.status).collect();
    assert_eq!(statuses, [Status::Broken, Status::Held]);
}

#[test]
fn after_a_runtime_that_has_ended() {
    drop(tokio::runtime::Runtime::new().unwrap());
    assert_right(unsynced_store());
}

#[tokio::test]
async fn described_in_spawn_blocking() {
    assert_right(spawn_blocking(unsynced_store).await.unwrap());
}

#[tokio::test(flavor = "multi_thread")]
async fn explored_in_spawn_blocking_beside_workers() {
    spawn_blocking(|| right(unsynced_store(), runs(10))).await.unwrap();
}

#[tokio::test]
#[should_panic(expected = "two tasks of this test describe a service called `case`")]
async fn two_tasks_cannot_describe_services_of_one_name() {
    spawn_blocking(unsynced_store).await.unwrap();
    assert_right(spawn_blocking(unsynced_store).await.unwrap());
}

#[test]
fn block_in_place_in_a_task() {
    async fn main(buggy: bool) -> R {
        tokio::spawn(async { block_in_place(|| ()) }).await?;
        plain(buggy).await
    }
    assert_right(set(|system, buggy| store(system, move || main(buggy))));
}

/// The buggy variant panics in production too.
#[test]
fn block_in_place_within_a_local_set_is_a_bug() {
    async fn main(buggy: bool) -> R {
        if buggy {
            LocalSet::new().run_until(async { block_in_place(|| ()) }).await;
        }
        block_in_place(|| ());
        plain(false).await
    }
    assert_right(set(|system, buggy| store(system, move || main(buggy))));
}

/// The buggy variant would not panic if the run were repeated with workers.
#[test]
fn another_panic_is_not_retried_with_workers() {
    async fn main(buggy: bool) -> R {
        let workers = tokio::runtime::Handle::current().metrics().num_workers();
        assert!(!buggy || workers > 1, "cannot call `block_in_place`");
        plain(false).await
    }
    assert_right(set(|system, buggy| store(system, move || main(buggy))));
}

#[test]
#[should_panic(expected = "`system.program(name, |_| main())`")]
fn a_nested_runtime_is_named() {
    #[tokio::main]
    async fn main() -> R {
        plain(false).await
    }
    assert_right(set(|system, _| store(system, || async { main() })));
}
