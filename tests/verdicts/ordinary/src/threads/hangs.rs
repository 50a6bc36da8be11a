//! The error of a run that cannot go on names the function in which it is stuck.

use crate::store::*;
use std::hint::black_box;
use std::panic::{AssertUnwindSafe, catch_unwind};

fn error_of(scenario: ServiceScenario) -> String {
    let run = || scenario.variants(&["buggy"]).seeds(0..1).run().assert_held();
    *catch_unwind(AssertUnwindSafe(run)).expect_err("the run hangs").downcast().unwrap()
}

/// It allocates, so that the watchdog often finds it inside `malloc`.
#[inline(never)]
fn loop_for_ever() -> R {
    loop {
        black_box(vec![0_u8; 5000]);
    }
}

#[inline(never)]
fn join_while_holding_the_lock() {
    let lock = Mutex::new(());
    let _held = lock.lock();
    std::thread::scope(|scope| _ = scope.spawn(|| drop(lock.lock())));
}

#[test]
fn an_endless_loop_on_a_thread_is_shown() {
    let error = error_of(set(|system, _| store(system, || blocking(loop_for_ever))));
    assert!(error.contains("host `a` has run for 10 s without yielding"), "{error}");
    assert!(error.contains("hangs::loop_for_ever"), "{error}");
    assert!(!error.contains("tokio::"), "{error}");
}

#[test]
fn a_deadlock_is_shown() {
    async fn main() -> R {
        join_while_holding_the_lock();
        plain(false).await
    }
    let error = error_of(set(|system, _| store(system, main)));
    assert!(error.contains("host `a` deadlocked"), "{error}");
    assert!(error.contains("hangs::join_while_holding_the_lock"), "{error}");
}
