// A user's tests of what is new in the library of 7a4027f5.

mod operators;
mod strategy;

#[cfg(unix)]
mod histories;

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod database;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod globals;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod journal;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod server;

const FOLDER: &str = "tests/released/7a4027f5/programs";

fn ms(millis: u64) -> std::time::Duration {
    std::time::Duration::from_millis(millis)
}

/// The record of one case under one strategy.
fn record<'a>(results: &'a aftermath::Results, case: &str, strategy: &str) -> &'a aftermath::Record {
    let mut records = results.records().iter();
    records.find(|record| record.run.case == case && record.run.strategy == strategy).unwrap()
}
