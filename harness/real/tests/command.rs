//! The command with real processes: each promise is kept when they die, and nothing is left behind.
//!
//! This program is its own subject: with `run` as its first argument it is the command. So it has
//! no `#[test]`, and runs the list of tests in `main`. Most of them take seconds and are ignored:
//! `cargo test -p aftermath-real --test command -- --ignored` runs those.

#[cfg(target_os = "linux")]
mod linux;

#[cfg(target_os = "linux")]
use linux::main;

/// Elsewhere there are no engines.
#[cfg(not(target_os = "linux"))]
fn main() {}
