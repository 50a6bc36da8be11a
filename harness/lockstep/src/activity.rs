//! Counts the occasions on which files may have changed, so that the controller need not read them
//! again while the count stays the same.
//!
//! A write to a mapped file makes no system call, and any host can reach the folder of any other. So
//! the tracer does not judge what a thread of a host does, and counts each of its turns.
//!
//! | who | what counts |
//! |---|---|
//! | a host | each turn of one of its threads |
//! | an observer | each reading of the date, because its next look may then show something else |
//! | the controller | each call that changes a file or sends a signal, as faults do |
//!
//! An *observer* is a host that only reads the files of others, such as the client that polls an
//! SQLite file. Its own turns must not count, or each poll would call for the next one.

use crate::call::Call;

pub struct Activity {
    hosts: Vec<HostActivity>,
    of_controller: u64,
}

#[derive(Clone, Default)]
struct HostActivity {
    count: u64,
    is_observer: bool,
}

impl Activity {
    pub fn new(hosts: usize) -> Activity {
        Activity { hosts: vec![HostActivity::default(); hosts], of_controller: 0 }
    }

    pub fn add_observer(&mut self, host: usize) {
        self.hosts[host].is_observer = true;
    }

    pub fn is_observer(&self, host: usize) -> bool {
        self.hosts[host].is_observer
    }

    pub fn note_turn(&mut self, host: Option<usize>) {
        if let Some(host) = host.filter(|host| !self.is_observer(*host)) {
            self.hosts[host].count += 1;
        }
    }

    pub fn note_reading_of_date(&mut self, call: &Call) {
        if let Some(host) = call.host {
            self.hosts[host].count += 1;
        }
    }

    /// Notes a call that changes a file or sends a signal. A host's call has counted with its turn.
    pub fn note_change(&mut self, call: &Call) {
        if call.host.is_none() {
            self.of_controller += 1;
        }
    }

    /// The count of the controller, together with that of one host or else of all.
    pub fn count(&self, host: Option<usize>) -> u64 {
        let of_hosts = match host {
            Some(host) => self.hosts[host].count,
            None => self.hosts.iter().map(|host| host.count).sum(),
        };
        self.of_controller + of_hosts
    }
}
