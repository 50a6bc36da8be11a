// A user's tests, written against the library of f5b96282.

mod dataflow;
mod strategy;

#[cfg(unix)]
mod exploration;
#[cfg(unix)]
mod facade;
#[cfg(unix)]
mod service;
#[cfg(unix)]
mod store;
#[cfg(unix)]
mod workload;

const FOLDER: &str = "tests/released/f5b96282/programs";

fn ms(millis: u64) -> std::time::Duration {
    std::time::Duration::from_millis(millis)
}
