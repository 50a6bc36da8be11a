//! Takes an application from its start until it can take inputs.

use super::ask::{SENDER, ask};
use super::flows::Browser;
use super::progress::Progress;
use crate::cluster::builtin::requests::Request;
use crate::cluster::node::Node;
use crate::cluster::node::setup::await_ready;
use crate::error::{Error, Result};
use aftermath_core::application::{Destination, Input};
use aftermath_core::servers::{Holdings, Protocol};
use std::sync::atomic::Ordering;
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Most programs have no readiness probe, so each gets this long to connect and subscribe.
const GRACE: Duration = Duration::from_secs(2);

const RETRY: Duration = Duration::from_millis(100);

pub fn warm_up(progress: &Progress) -> Result<()> {
    let run = progress.run;
    // Only a fault needs a supervisor that reacts within milliseconds.
    run.is_waiting_out.store(true, Ordering::SeqCst);
    for (number, input) in progress.application.inputs.iter().enumerate() {
        reach(progress, number, input)?;
    }
    outlast_failures(progress);
    log_in(progress)?;
    if progress.plan.logs_in_twice {
        log_in(progress)?;
    }
    // Kafka forgets what a consumer reads if it dies before its first commit, so the connector must
    // have seen that before. An error shows again at the end, where it matters.
    let mut servers = run.spec.roles.iter().filter_map(|role| role.server.as_ref());
    if servers.any(|server| server.protocol == Some(Protocol::Kafka)) {
        let _ = ask::<Holdings>(run, SENDER, Request::Holdings)?;
    }
    if progress.plan.skips_sequences {
        ask::<()>(run, SENDER, Request::SkipSequences)?
            .map_err(|why| Error::Setup(format!("cannot advance the sequences of {why}")))?;
    }
    // The runs of a sweep must be equal until their faults, the one without any included.
    run.is_waiting_out.store(progress.plan.is_reference, Ordering::SeqCst);
    Ok(())
}

/// Kills the lasting programs, and waits until they can take inputs again.
pub fn restart(progress: &Progress) -> Result<()> {
    let Progress { run, application, .. } = progress;
    let is_program =
        |node: &&Node| !node.role.is_once && !application.servers.contains_key(node.name());
    let programs = Vec::from_iter(progress.own_nodes().filter(is_program));
    for node in &programs {
        node.hold();
        node.kill();
    }
    for node in &programs {
        node.release()?;
    }
    // A node that is not ready by then fails the probe, which says more.
    await_ready(programs, Instant::now() + run.ready_within());
    for (number, input) in application.inputs.iter().enumerate() {
        reach(progress, number, input)?;
    }
    sleep(GRACE);
    Ok(())
}

/// Waits until no node has failed for a while. The supervisor ends the run if one keeps failing.
fn outlast_failures(progress: &Progress) {
    let nodes = &progress.run.nodes;
    let failures = || nodes.iter().map(Node::failures_in_a_row).collect::<Vec<u32>>();
    loop {
        let before = failures();
        sleep(GRACE);
        let is_restarting = |node: &Node| node.failures_in_a_row() > 0 && node.running().is_none();
        if failures() == before && !nodes.iter().any(is_restarting) {
            return;
        }
    }
}

/// Makes the logins. One at a node that starts late is left to the first request that needs it.
fn log_in(progress: &Progress) -> Result<()> {
    let application = progress.application;
    for (number, login) in application.logins.iter().enumerate() {
        let mut inputs = login.requests.iter().map(|request| &application.inputs[request.input]);
        if !inputs.any(|input| starts_late(progress, input)) {
            Browser { progress, is_spare: false }.log_in_first(number)?;
        }
    }
    Ok(())
}

fn starts_late(progress: &Progress, input: &Input) -> bool {
    let mut held = progress.run.nodes.iter().filter(|node| node.is_held());
    held.any(|node| input.nodes.iter().any(|name| name == node.name()))
}

/// Waits until the destination of an input takes connections, unless its nodes start late.
fn reach(progress: &Progress, number: usize, input: &Input) -> Result<()> {
    let run = progress.run;
    if starts_late(progress, input) {
        return Ok(());
    }
    let begun = Instant::now();
    while let Err(why) = ask::<()>(run, SENDER, Request::Ping { input: number })? {
        if begun.elapsed() >= run.ready_within() {
            return Err(unreachable(progress, input, &why));
        }
        sleep(RETRY.max(begun.elapsed() / 10));
    }
    Ok(())
}

fn unreachable(progress: &Progress, input: &Input, why: &str) -> Error {
    let hint = match input.destination {
        Destination::Http { port, .. } => format!(
            "\n  Check the port. Inputs come from another host, so the program must listen on \
             0.0.0.0:{port}, and not only on localhost."
        ),
        Destination::Channel(_)
        | Destination::Sql
        | Destination::Command(_)
        | Destination::File(_) => String::new(),
    };
    Error::Setup(format!(
        "the address of the input `{}` could not be reached within {:?} (`ready_within`): \
         {why}{hint}{}",
        input.name,
        progress.run.ready_within(),
        progress.log_endings(&input.nodes)
    ))
}
