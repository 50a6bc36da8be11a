//! What the caller of a run gives and gets.

use aftermath_interpose::trace::{Clock, SyncCall};
use aftermath_service::network::Network;
use std::io;
use std::net::Ipv4Addr;
use std::path::Path;

/// A machine on a /24 network. Hosts are numbered in the order in which they are given.
pub struct Host {
    pub name: String,
    pub address: Ipv4Addr,
}

/// Injects faults. It runs outside virtual time, while all threads stand still.
pub trait Supervisor {
    /// Takes a message that a process of this host has passed to `trace::ask`.
    fn answer(
        &mut self,
        host: Option<usize>,
        message: &[u8],
        network: &mut Network,
    ) -> io::Result<Answer>;

    /// How much longer than usual a sync takes, ns.
    fn delay(&mut self, host: usize, sync: &SyncCall) -> u64;

    /// Takes a sync of a process whose files are under `root`. Returns whether it succeeds.
    fn sync(&mut self, host: usize, root: &Path, sync: &SyncCall) -> io::Result<bool>;
}

/// The effect of a message.
pub enum Answer {
    Number(u64),
    /// The caller belongs to this host from now on, with all that it starts.
    Enter(usize),
    /// The caller's host gets this clock.
    SetClock(Clock),
    /// The caller waits until the run has an [`Ending::refusal`].
    AwaitRefusal,
}

pub struct Ending {
    /// Of all scheduled calls, with their threads, results and times, and of all packets.
    pub hash: u64,
    /// The first thing that could not be simulated: "`etcd` on n1 used …".
    pub refusal: Option<String>,
    /// Whether the command has exited with status 0.
    pub has_succeeded: bool,
}
