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
use std::task::Waker;

pub struct Activity {
    /// For each host, its own activity together with that of the controller.
    of_hosts: Vec<Count>,
    total: Count,
    is_observer: Vec<bool>,
}

#[derive(Default)]
pub struct Count {
    pub value: u64,
    waiting: Vec<Waker>,
}

impl Count {
    /// Wakes a thread when the count next grows.
    pub fn watch(&mut self, waker: &Waker) {
        self.waiting.push(waker.clone());
    }

    fn grow(&mut self) {
        self.value += 1;
        while let Some(waker) = self.waiting.pop() {
            waker.wake();
        }
    }
}

impl Activity {
    pub fn new(hosts: usize) -> Activity {
        Activity {
            of_hosts: (0..hosts).map(|_| Count::default()).collect(),
            total: Count::default(),
            is_observer: vec![false; hosts],
        }
    }

    pub fn add_observer(&mut self, host: usize) {
        self.is_observer[host] = true;
    }

    pub fn is_observer(&self, host: usize) -> bool {
        self.is_observer[host]
    }

    pub fn note_turn(&mut self, host: Option<usize>) {
        if let Some(host) = host.filter(|host| !self.is_observer(*host)) {
            self.of_hosts[host].grow();
            self.total.grow();
        }
    }

    pub fn note_reading_of_date(&mut self, call: &Call) {
        if call.host.is_some_and(|host| self.is_observer(host)) {
            self.total.grow();
        }
    }

    /// Notes a call that changes a file or sends a signal. A host's call has counted with its turn.
    pub fn note_change(&mut self, call: &Call) {
        if call.host.is_none() {
            self.of_hosts.iter_mut().for_each(Count::grow);
            self.total.grow();
        }
    }

    /// The count of the controller, together with that of one host or else of all.
    pub fn count(&mut self, host: Option<usize>) -> &mut Count {
        host.map_or(&mut self.total, |host| &mut self.of_hosts[host])
    }
}
