//! Tells a service that needs something outside the simulation from one that has a bug.
//!
//! A connection to a real server, such as a database in a container, fails in a run as it does for
//! any closed port. That alone is no mistake, since a service may probe for an optional peer. It
//! becomes the run's error if the host ends on it, or if the service does not work at all. The real
//! machine is never asked, so the result does not depend on what runs there.

use crate::process::Process;
use aftermath_core::hosts::{Exit, HostEnd};
use aftermath_interpose::sockets::{LEAVE_OUT, REAL_SERVERS};
use aftermath_units::MILLISECOND;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::SocketAddrV4;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A host that ends this soon after an attempt has ended on its error.
const REACTION_MS: u64 = 2;

/// A message names at most this many things that were missing.
const NAMED_MAX: usize = 3;

/// Something that a host has asked for, and that the simulation may lack.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Wanted {
    /// A TCP port on the host's loopback.
    LocalPort(u16),
    /// An address that no host has.
    Address(SocketAddrV4),
    /// A name that no host has.
    Name(String),
    /// A socket option that was declined.
    Option(String),
}

impl fmt::Display for Wanted {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        match self {
            Wanted::LocalPort(port) => {
                write!(f, "connected to localhost:{port}, where it has no listener of its own")
            }
            Wanted::Address(address) => write!(f, "connected to {address}, which no host has"),
            Wanted::Name(name) => write!(f, "looked up the name `{name}`, which no host has"),
            Wanted::Option(option) => write!(f, "used {option}"),
        }
    }
}

struct Attempts {
    /// By host and thing: the ms of the last attempt.
    last_ms: BTreeMap<(String, Wanted), u64>,
    /// Each host with each port on which it has ever listened.
    listened: BTreeSet<(String, u16)>,
}

fn attempts() -> MutexGuard<'static, Attempts> {
    static ATTEMPTS: Mutex<Attempts> =
        Mutex::new(Attempts { last_ms: BTreeMap::new(), listened: BTreeSet::new() });
    ATTEMPTS.lock().unwrap_or_else(PoisonError::into_inner)
}

fn note(process: &Process, wanted: Wanted) {
    if !process.is_dead() {
        attempts().last_ms.insert((process.name().to_string(), wanted), process.now_ms());
    }
}

/// Notes a TCP connection that the process opens. Do not hold the lock of its network stack.
pub(crate) fn note_connect(process: &Process, to: SocketAddrV4) {
    if to.ip().is_loopback() || to.ip().is_unspecified() {
        note(process, Wanted::LocalPort(to.port()));
    } else if process.kernel().stack().names.host(*to.ip()).is_none() {
        note(process, Wanted::Address(to));
    }
}

/// Notes a listener, which makes its port a simulated server for the whole run.
pub(crate) fn note_listen(process: &Process, port: u16) {
    attempts().listened.insert((process.name().to_string(), port));
}

/// Notes a name that the current process could not resolve.
pub(crate) fn note_unknown_name(name: &str) {
    if let Some(process) = Process::here() {
        note(&process, Wanted::Name(name.to_string()));
    }
}

/// Notes a socket option that the current process was told the kernel lacks.
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), allow(dead_code))]
pub(crate) fn note_declined_option(option: String) {
    if let Some(process) = Process::here() {
        note(&process, Wanted::Option(option));
    }
}

/// The error for a run that seems to have failed for lack of something. `ended` has the hosts that
/// ended by themselves, and `has_served` is whether the service worked.
pub(crate) fn explain(ended: &[HostEnd], has_served: bool) -> Option<String> {
    let attempts = attempts();
    let mut causes = Vec::new();
    let mut lacks_server = false;
    let mut first_end = None;
    for ((host, wanted), last_ms) in &attempts.last_ms {
        let reaction = *last_ms..=last_ms + REACTION_MS;
        // A host that has served and then ends in order may have tried a server that is optional.
        let end_on_it = ended.iter().find(|end| {
            end.host == *host
                && reaction.contains(&(end.at / MILLISECOND))
                && !(has_served && end.exit == Exit::Success)
        });
        let has_ended_on_it = end_on_it.is_some();
        let is_cause = match wanted {
            Wanted::LocalPort(port) if attempts.listened.contains(&(host.clone(), *port)) => false,
            // Libraries try options as a matter of course, so a failure elsewhere is not theirs.
            Wanted::Option(_) => has_ended_on_it,
            _ => has_ended_on_it || !has_served,
        };
        if is_cause {
            first_end = first_end.or(end_on_it);
            causes.push(format!("host `{host}` {wanted}"));
            lacks_server |= !matches!(wanted, Wanted::Option(_));
        }
    }
    if causes.is_empty() {
        return None;
    }
    causes.truncate(NAMED_MAX);
    let causes = causes.join("; ");
    let effect = match first_end.or(ended.first()) {
        Some(HostEnd { host, why, .. }) => format!("`{host}` ended: {why}"),
        None => "the service did not answer its clients".to_string(),
    };
    let advice = if lacks_server {
        format!("Hosts reach only each other, by their names. {REAL_SERVERS}")
    } else {
        LEAVE_OUT.to_string()
    };
    Some(format!("{causes}. Without any fault, {effect}. {advice}"))
}
