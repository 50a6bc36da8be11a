//! Who leads when, as the hosts report it with `Host::set_leader`.
//!
//! A host is observed after each of its turns. A paused process has no turns and cannot act as a
//! leader, so its tenure ends; it starts a new one if it still leads after its next turn.

use crate::system::Leadership;
use aftermath_core::check::Tenure;
use aftermath_units::MILLISECOND;
use std::collections::BTreeMap;

#[derive(Default)]
pub(super) struct Leaders {
    /// `None` until a host says whether it leads.
    tenures: Option<Vec<Tenure>>,
    /// The index of the tenure of each host that leads now.
    open: BTreeMap<usize, usize>,
}

impl Leaders {
    /// Records what a host said at the end of its turn in this ms.
    pub fn observe(&mut self, host: usize, name: &str, leads: Leadership, now: u64) {
        let tenures = self.tenures.get_or_insert_default();
        let Leadership::Leads(since) = leads else { return self.end(host) };
        if since > now {
            // It became the leader after a blocking call, during which it did not lead.
            self.open.remove(&host);
        }
        let at = now.max(since) * MILLISECOND;
        let tenure = *self.open.entry(host).or_insert_with(|| {
            tenures.push(Tenure { node: name.to_string(), from_ns: at, until_ns: at });
            tenures.len() - 1
        });
        tenures[tenure].until_ns = at;
    }

    /// Ends the host's tenure, if it has one.
    pub fn end(&mut self, host: usize) {
        self.open.remove(&host);
    }

    pub fn leads(&self, host: usize) -> bool {
        self.open.contains_key(&host)
    }

    /// The number of hosts that lead now.
    pub fn count(&self) -> usize {
        self.open.len()
    }

    /// Of the hosts that lead now, the one that began last.
    pub fn newest(&self) -> Option<usize> {
        self.open.iter().max_by_key(|(_, tenure)| **tenure).map(|(host, _)| *host)
    }

    /// Whether any host has said whether it leads.
    pub fn are_reported(&self) -> bool {
        self.tenures.is_some()
    }

    pub fn take_tenures(&mut self) -> Option<Vec<Tenure>> {
        std::mem::take(self).tenures
    }
}
