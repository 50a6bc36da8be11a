//! The entry point of the subprocesses that `os/spawn.rs` starts. The first argument names the
//! part.

use crate::cluster::agent;
use crate::cluster::builtin::{client, server};
use crate::cluster::controller::{self, fence};
use crate::cluster::host::protocol;
use crate::cluster::machine::{folder, tracing};
use crate::cluster::sandbox::{self, exchange};
use crate::images::byte_code;
use crate::os::{guard, process};
use crate::queues::consumer;
use crate::queues::engines::{consume_from, embedded};
use crate::queues::{engines::run_job, nobody, sandbox::inside};
use crate::{pair, tracer};

/// If this process was started as a part of a run, runs that part and exits.
pub fn run_part() {
    let Some(part) = std::env::args_os().nth(1) else { return };
    let arguments = std::env::args_os().skip(2);
    let done = match part.to_str() {
        Some(guard::PART) => guard::main(),
        Some(process::PART) => process::main(arguments),
        Some(consumer::PART) => consumer::main(arguments, consume_from),
        Some(embedded::PART) => embedded::main(arguments),
        Some(inside::SANDBOX) => inside::sandbox(),
        Some(inside::FIRST_PROCESS) => inside::first_process(arguments),
        Some(inside::RUNNER) => inside::runner(run_job),
        Some(nobody::PART) => nobody::main(arguments),
        Some(pair::PART) => pair::main(arguments),
        Some(tracer::PART) => tracer::main(arguments),
        Some(byte_code::PART) => byte_code::main(arguments),
        Some(tracing::PART) => tracing::main(arguments),
        Some(folder::PART) => folder::main(arguments),
        Some(sandbox::PART) => sandbox::main(),
        Some(exchange::CONTROLLER) => controller::main(),
        Some(controller::SIMULATED) => controller::simulated(),
        Some(protocol::AGENT) => agent::main(),
        Some(fence::PART) => fence::main(arguments),
        Some(client::PART) => client::main(),
        Some(server::READY) => server::own_name().and_then(|name| server::ready(&name)),
        Some(server::SETUP) => server::own_name().and_then(|name| server::set_up(&name)),
        Some(server::STAND_IN) => server::stand_in(),
        _ => return,
    };
    if let Err(error) = &done {
        eprintln!("{error}");
    }
    std::process::exit(done.is_err().into());
}
