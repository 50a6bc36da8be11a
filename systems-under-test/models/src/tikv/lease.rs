//! The leader lease: the time in which no other peer can be elected, by the leader's own clock.
//!
//! A follower that has heard from its leader ignores vote requests for an election timeout. So a
//! committed entry proves that its leader is the only one for that long after it was proposed.

use std::time::Duration;
use tokio::time::Instant;

pub struct Lease {
    max_lease: Duration,
    /// The entries that this leader has proposed and not yet applied, with their index.
    proposed: Vec<(u64, Instant)>,
    valid_until: Option<Instant>,
}

impl Lease {
    /// An expired lease.
    pub fn new(max_lease: Duration) -> Lease {
        Lease { max_lease, proposed: Vec::new(), valid_until: None }
    }

    pub fn is_valid(&self) -> bool {
        self.valid_until.is_some_and(|until| Instant::now() < until)
    }

    pub fn on_propose(&mut self, index: u64) {
        self.proposed.push((index, Instant::now()));
    }

    /// Renews the lease from the time of the proposal, which no follower can have seen earlier.
    pub fn on_apply(&mut self, index: u64) {
        for (_, at) in self.proposed.extract_if(.., |(proposed, _)| *proposed <= index) {
            self.valid_until = Some(at + self.max_lease);
        }
    }

    /// Ends the lease, and keeps the entries in flight from renewing it.
    pub fn expire(&mut self) {
        *self = Lease::new(self.max_lease);
    }
}
