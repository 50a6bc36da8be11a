//! The `aftermath` command with the queue registered:
//!
//! `cargo run --release --example mine -- run queue/queue.toml`

#[path = "../tests/system/mod.rs"]
mod system;

use aftermath::{Registry, cli};
use std::process::ExitCode;

fn main() -> ExitCode {
    cli::main(&Registry::built_in().with_service(system::queue()).called("mine"))
}
