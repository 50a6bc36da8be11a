//! The commands that recipes run inside the node of a server. They are far cheaper to start than the
//! servers' own tools, such as `pg_isready` or `kafka-topics.sh`.

use super::description;
use crate::cluster::sandbox::layout;
use aftermath_connectors::{run_stand_in, to_server};
use aftermath_core::cluster::Role;
use aftermath_core::servers::Server;
use std::io;
use std::thread::sleep;
use std::time::{Duration, Instant};

pub const READY: &str = "server-ready";
pub const SETUP: &str = "server-setup";
pub const STAND_IN: &str = "stand-in";

/// One probe keeps trying for this long, which saves starting many. Together with the timeout of its
/// last attempt, this must stay below the timeout of probes.
const TRIES_FOR: Duration = Duration::from_secs(2);
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);
const RETRY: Duration = Duration::from_millis(20);

/// The name of the node in which this process runs.
pub fn own_name() -> io::Result<String> {
    std::env::var("NAME").map_err(|_| not_in_recipe())
}

fn role_and_server(name: &str) -> io::Result<(Role, Server)> {
    let spec = description::read()?;
    let (_, role) = spec.nodes().find(|(node, _)| node == name).ok_or_else(not_in_recipe)?;
    Ok((role.clone(), role.server.clone().ok_or_else(not_in_recipe)?))
}

fn not_in_recipe() -> io::Error {
    io::Error::other("only the scripts of a server's recipe can run this")
}

/// Succeeds once the server of this node answers in its protocol.
pub fn ready(name: &str) -> io::Result<()> {
    let (_, server) = role_and_server(name)?;
    let mut connector = to_server(name, &server, &description::context(ATTEMPT_TIMEOUT));
    let begun = Instant::now();
    loop {
        match connector.ping() {
            Err(_) if begun.elapsed() < TRIES_FOR => sleep(RETRY.max(begun.elapsed() / 10)),
            result => return result,
        }
    }
}

/// Applies the schema of the server of this node, and creates its topics.
pub fn set_up(name: &str) -> io::Result<()> {
    let (role, server) = role_and_server(name)?;
    let context = description::context(Duration::from_nanos(role.ready_within_ns));
    to_server(name, &server, &context).set_up()
}

pub fn stand_in() -> io::Result<()> {
    let (_, server) = role_and_server(&own_name()?)?;
    run_stand_in(&server, layout::inside(layout::TRUST).as_ref())
}
