//! `replacement` and `slot_timeout`: a restart waits for the start of a new machine.

use super::{LOSS, MS, PIPELINES, flink, run};
use crate::support::reader::{read, wrong};
use aftermath_record::record::{Record, Status, Time};

const REPLACEMENT: &str = "strategy.replacement = '300ms'";

fn fixed_delay(delay: &str, attempts: u64) -> String {
    format!(
        "strategy.restart = 'fixed-delay'\nstrategy.restart_delay = '{delay}'\n\
         strategy.restart_attempts = {attempts}"
    )
}

/// The time from the last fault to the first new output, ms.
fn back_after(record: &Record) -> u64 {
    record.last_recovery().and_then(|recovery| recovery.r2.ns()).expect("it recovers") / MS
}

#[test]
fn the_start_of_a_machine_delays_the_restart_and_counts_as_redirecting() {
    let idle = flink(&[PIPELINES, LOSS]);
    let started = flink(&[PIPELINES, LOSS, REPLACEMENT]);
    assert_eq!(back_after(&started), back_after(&idle) + 300);
    let before = idle.last_recovery().expect("it recovers");
    let after = started.last_recovery().expect("it recovers");
    assert_eq!((after.detect, after.redirect), (Time::Ns(26 * MS), Time::Ns(305 * MS)));
    assert_eq!(after.restore, before.restore);
    // The other tasks stop at once, so they repeat no more outputs.
    assert_eq!(started.counts.duplicates, idle.counts.duplicates);
}

#[test]
fn the_machine_starts_during_the_restart_delay_and_uses_no_attempt() {
    let idle = back_after(&flink(&[PIPELINES, LOSS]));
    for (delay, waited) in [("100ms", 300), ("400ms", 400)] {
        let record = flink(&[PIPELINES, LOSS, REPLACEMENT, &fixed_delay(delay, 1)]);
        assert_eq!((back_after(&record), record.restarts), (idle + waited, Some(1)), "{delay}");
    }
}

#[test]
fn a_restart_that_waits_too_long_for_its_machine_uses_an_attempt() {
    // The attempts begin at 591, 701 and 811 ms, and the machine is ready at 881 ms.
    let timeout = "strategy.slot_timeout = '100ms'";
    let two = fixed_delay("10ms", 2);
    let gave_up = run("checkpoint-rollback", &[PIPELINES, LOSS, REPLACEMENT, timeout, &two]);
    assert_eq!((gave_up.status, gave_up.restarts), (Status::NotCovered, Some(0)));
    let three = flink(&[PIPELINES, LOSS, REPLACEMENT, timeout, &fixed_delay("10ms", 3)]);
    assert_eq!(back_after(&three), back_after(&flink(&[PIPELINES, LOSS, REPLACEMENT])));
}

#[test]
fn a_machine_that_is_back_first_is_used_and_a_later_loss_waits_again() {
    let brief = "{ machine-loss.node = 'count/0/0', at = '555ms', for = '100ms' }";
    let fault = format!("fault = [{brief}]");
    let returned = flink(&[PIPELINES, &fault, REPLACEMENT]);
    let without_spare = flink(&[PIPELINES, &fault, "protection.spares = 0"]);
    assert_eq!(back_after(&returned), back_after(&without_spare));
    assert_eq!(returned.restarts, Some(1));

    let twice = format!("fault = [{brief}, {{ machine-loss.node = 'count/0/0', at = '955ms' }}]");
    let again = flink(&[PIPELINES, &twice, REPLACEMENT]).last_recovery().expect("it recovers");
    assert_eq!(again.redirect, Time::Ns(305 * MS));
}

#[test]
fn without_a_spare_there_is_no_machine_to_start() {
    let job = format!("strategies = ['checkpoint-rollback']\n{PIPELINES}{REPLACEMENT}");
    wrong(read(&format!("{job}\nprotection.spares = 0")), &["needs 1 spare"]);
}
