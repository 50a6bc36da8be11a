//! Decides whether a poll of an output can show anything that the last poll did not.
//!
//! In virtual time the simulator knows which hosts have run. A poll is left out only if its answer is
//! certain, so that changes no row, and no time by more than the poll itself would have taken.
//!
//! | source | it is polled again |
//! |---|---|
//! | the calls to a stand-in | after the stand-in has run |
//! | files and SQLite | after any host has run, or if the last query has read the date |
//! | a server, an HTTP request or a command | always |
//!
//! A fault that kills a process or changes a disk counts like a host that has run. A server is always
//! asked, because the simulator cannot tell whether its answer depends on the time, as that of a
//! view with `now()` or of a key that expires does.

use super::ask::reader;
use super::progress::Progress;
use crate::cluster::virtual_time::orders::Order;
use aftermath_core::application::Source;

pub struct Staleness {
    /// Asks for the activity that can change the output; `None` if it can change without any.
    question: Option<Order>,
    /// The answer just before the last poll; `None` if that poll has failed.
    polled_at: Option<u64>,
}

impl Staleness {
    pub fn new(progress: &Progress, output: usize) -> Staleness {
        let run = progress.run;
        let question = activity_behind(progress, output).filter(|_| run.spec.deterministic);
        if question.is_some() {
            Order::Observer(run.nodes.len() + reader(output)).give();
        }
        Staleness { question, polled_at: None }
    }

    /// Whether the output may have changed since the last poll began. If so, the caller must poll.
    pub fn take(&mut self) -> bool {
        let Some(question) = &self.question else { return true };
        let activity = question.give();
        self.polled_at.replace(activity) != Some(activity)
    }

    /// Notes that the last poll has failed, and so has shown nothing.
    pub fn note_failure(&mut self) {
        self.polled_at = None;
    }
}

fn activity_behind(progress: &Progress, output: usize) -> Option<Order> {
    let output = &progress.application.outputs[output];
    match output.source {
        Source::Calls(_) => {
            let name = output.nodes.first()?;
            let stand_in = progress.run.nodes.iter().find(|node| node.name() == name)?;
            Some(Order::Activity(Some(stand_in.host.number)))
        }
        Source::Files(_) | Source::Sqlite { .. } => Some(Order::Activity(None)),
        Source::Sql(_)
        | Source::Channel(_)
        | Source::Keys(_)
        | Source::Command(_)
        | Source::Http { .. } => None,
    }
}
