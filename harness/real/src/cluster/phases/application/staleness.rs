//! Decides whether a poll of an output can show anything that the last poll did not.
//!
//! In virtual time the simulator knows which hosts have run. A poll is left out only if its answer is
//! certain, so that changes no row, and no time by more than the poll itself would have taken.
//!
//! | source | it is polled again |
//! |---|---|
//! | the calls and mails at a stand-in | after the stand-in has run |
//! | files and SQLite | after any host has run, or if the last query has read the date |
//! | a server, an HTTP request or a command | always |
//!
//! A fault that kills a process or changes a disk counts like a host that has run. A server is always
//! asked, because the simulator cannot tell whether its answer depends on the time, as that of a
//! view with `now()` or of a key that expires does.

use super::progress::Progress;
use crate::cluster::node::Node;
use crate::cluster::threads::rest_of_period;
use crate::cluster::virtual_time::orders::Order;
use aftermath_core::application::Source;
use std::thread::sleep;
use std::time::{Duration, Instant};

pub struct Staleness {
    changer: Changer,
    /// The simulator's count of activity just before the last poll; `None` if that poll has failed.
    polled_at: Option<u64>,
}

/// Who must run for an output to change, apart from a fault.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Changer {
    Host(usize),
    AnyHost,
    /// The output may change by itself, or no simulator can tell.
    Unknown,
}

impl Staleness {
    pub fn new(progress: &Progress, output: usize) -> Staleness {
        let changer = changer_of(progress, output);
        if changer != Changer::Unknown {
            Order::Observer(progress.run.nodes.len() + progress.run.readers[output]).give();
        }
        Staleness { changer, polled_at: None }
    }

    /// Whether the output may have changed since the last poll began. If so, the caller must poll.
    pub fn take(&mut self) -> bool {
        let Some(activity) = self.activity_other_than(None) else { return true };
        self.polled_at.replace(activity) != Some(activity)
    }

    /// Waits until the output may have changed, and then for the end of the present period. So the
    /// next poll comes when it would if none had been left out. The caller must make that poll.
    pub fn await_and_take(&mut self, period: Duration) {
        let begun = Instant::now();
        self.activity_other_than(self.polled_at);
        sleep(rest_of_period(begun.elapsed(), period));
        self.take();
    }

    /// Notes that the last poll has failed, and so has shown nothing.
    pub fn note_failure(&mut self) {
        self.polled_at = None;
    }

    fn activity_other_than(&self, known: Option<u64>) -> Option<u64> {
        match self.changer {
            Changer::Host(host) => Some(Order::Activity { host: Some(host), known }.give()),
            Changer::AnyHost => Some(Order::Activity { host: None, known }.give()),
            Changer::Unknown => None,
        }
    }
}

fn changer_of(progress: &Progress, output: usize) -> Changer {
    let run = progress.run;
    if !run.spec.deterministic {
        return Changer::Unknown;
    }
    let output = &progress.application.outputs[output];
    match output.source {
        Source::Calls(_) | Source::Mails(_) => {
            let is_stand_in = |node: &&Node| output.nodes == [node.name()];
            let stand_in = run.nodes.iter().find(is_stand_in);
            stand_in.map_or(Changer::AnyHost, |node| Changer::Host(node.host.number))
        }
        Source::Files(_) | Source::Sqlite { .. } => Changer::AnyHost,
        Source::Sql(_)
        | Source::Channel(_)
        | Source::Keys(_)
        | Source::Command(_)
        | Source::Http { .. } => Changer::Unknown,
    }
}
