// A user's tests of what is new in the library of 3457ea28.

mod job;

#[cfg(unix)]
mod members;
#[cfg(unix)]
mod skips;

#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod service;
#[cfg(all(target_os = "linux", target_env = "gnu", target_arch = "x86_64"))]
mod race;

const FOLDER: &str = "tests/released/3457ea28/programs";

fn ms(millis: u64) -> std::time::Duration {
    std::time::Duration::from_millis(millis)
}
