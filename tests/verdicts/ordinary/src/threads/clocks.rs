//! governor limits at the right rate. Its clock, quanta, spins to calibrate the processor's counter.

use crate::store::*;
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use std::sync::Arc;

/// Allows a burst of 3, and then one request every 10 ms.
fn limiter() -> DefaultDirectRateLimiter {
    let quota = Quota::per_second(100.try_into().unwrap());
    RateLimiter::direct(quota.allow_burst(3.try_into().unwrap()))
}

/// Asks every millisecond for 205 ms, and then serves. A wrong rate makes the host panic.
async fn measure_and_serve(limiter: Arc<DefaultDirectRateLimiter>) -> R {
    let end = tokio::time::Instant::now() + ms(205);
    let mut allowed = 0;
    while tokio::time::Instant::now() < end {
        while limiter.check().is_ok() {
            allowed += 1;
        }
        tokio::time::sleep(ms(1)).await;
    }
    assert_eq!(allowed, 3 + 20);
    plain(false).await
}

/// Runs the host with fresh globals and with shared ones.
fn with_both_globals(describe: fn(&mut System)) -> ServiceScenario {
    let entry = aftermath::service("limiter", move |system| {
        if system.variant() == "fresh" {
            system.fresh_globals();
        }
        describe(system);
    });
    Scenario::of(ServiceEntry { variants: &["fresh", "shared"], ..entry })
        .workload(Workload::of(Model::Set).rate_per_s(25).length(ms(200)).after(ms(50)))
        .warm_up(ms(300))
        .seeds(0..1)
}

#[test]
fn a_store_behind_a_rate_limiter() {
    async fn main(buggy: bool) -> R {
        let limiter = limiter();
        let mut log = Log::open(!buggy)?;
        serve(async |request| {
            while limiter.check().is_err() {
                tokio::time::sleep(ms(10)).await;
            }
            log.answer(request)
        })
        .await
    }
    right(set(|system, buggy| store(system, move || main(buggy))), runs(10));
}

#[test]
fn a_limiter_of_a_host_has_the_right_rate_also_after_a_crash() {
    with_both_globals(|system| {
        store(system, || async { measure_and_serve(limiter().into()).await })
    })
    .fault("process-crash", "a", "400ms", "10ms")
    .run()
    .assert_held();
}

#[test]
fn a_limiter_that_a_thread_creates_has_the_right_rate() {
    async fn main() -> R {
        measure_and_serve(tokio::task::spawn_blocking(limiter).await?.into()).await
    }
    with_both_globals(|system| store(system, main)).run().assert_held();
}

#[test]
fn a_limiter_of_the_closure_has_the_right_rate() {
    let describe = |system: &mut System| {
        let limiter = Arc::new(limiter());
        // Another program must not inherit the trap of the counter.
        assert!(std::process::Command::new("true").status().unwrap().success());
        store(system, move || measure_and_serve(Arc::clone(&limiter)));
    };
    with_both_globals(describe).run().assert_held();
}

#[test]
fn a_loop_that_waits_for_the_limiter_ends_on_time() {
    async fn main() -> R {
        let limiter = limiter();
        let start = tokio::time::Instant::now();
        for _ in 0..3 + 2 {
            while limiter.check().is_err() {}
        }
        assert!((20..=21).contains(&start.elapsed().as_millis()), "{:?}", start.elapsed());
        plain(false).await
    }
    with_both_globals(|system| store(system, main)).variants(&["fresh"]).run().assert_held();
}

#[test]
#[should_panic(expected = "The test has calibrated that clock in real time")]
fn a_clock_that_the_test_has_calibrated_is_named() {
    drop(limiter());
    let describe = |system: &mut System| store(system, || measure_and_serve(limiter().into()));
    with_both_globals(describe).run().assert_held();
}

/// Without fresh globals, the threads of a crashed process run on to their next wait.
#[test]
#[expect(clippy::disallowed_types, reason = "the clock is simulated")]
fn a_crash_stops_a_thread_that_polls_the_clock() {
    async fn main() -> R {
        std::thread::spawn(|| {
            let end = std::time::Instant::now() + Duration::from_secs(3600);
            while std::time::Instant::now() < end {}
        });
        plain(false).await
    }
    let workload = Workload::of(Model::Set).rate_per_s(25).length(ms(200)).after(ms(50));
    Scenario::service("ticker", |system| store(system, main))
        .workload(workload)
        .warm_up(ms(100))
        .drain_within(ms(200))
        .fault("process-crash", "a", "200ms", "20ms")
        .seeds(0..1)
        .run()
        .assert_held();
}

#[test]
#[expect(clippy::disallowed_types, reason = "the clocks of std are simulated")]
fn a_loop_on_a_clock_of_std_ends_on_time_while_tasks_go_on() {
    use std::time::{Instant, SystemTime};
    async fn main() -> R {
        let start = Instant::now();
        while start.elapsed() < ms(50) {}
        assert_eq!(start.elapsed().as_millis(), 50);
        let deadline = SystemTime::now() + ms(100);
        let thread = tokio::task::spawn_blocking(move || while SystemTime::now() < deadline {});
        tokio::time::sleep(ms(90)).await;
        assert!(!thread.is_finished());
        thread.await?;
        assert!((150..=151).contains(&start.elapsed().as_millis()), "{:?}", start.elapsed());
        plain(false).await
    }
    with_both_globals(|system| store(system, main)).run().assert_held();
}
