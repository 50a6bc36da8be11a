//! How a source recognises redelivered inputs. What it remembers is as durable as its log.

use super::arrivals::{Arrival, unsampled_periods};
use super::broker::{SourceOutage, delayed};
use crate::plan::added_state::ids_kept;
use aftermath_scenario::config::RunConfig;
use aftermath_scenario::sections::SourceDedup;
use aftermath_systems::plan::{Dedup, Plan};
use aftermath_systems::protocol::{InstanceId, Nanos, OperatorId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The deduplication of all partitions.
pub(super) struct Deduplicator {
    method: SourceDedup,
    /// For how long an id is kept, ns; `None`: for ever.
    retention: Option<Nanos>,
    /// See [`unsampled_periods`].
    periods: BTreeMap<OperatorId, Nanos>,
    /// For each partition, the position after the highest one that it has delivered.
    next_positions: BTreeMap<InstanceId, u64>,
    ids: BTreeSet<u64>,
    /// The same ids, each after the instant at which it expires, in that order.
    expiries: VecDeque<(Nanos, u64)>,
    ids_max: usize,
}

impl Deduplicator {
    pub fn new(config: &RunConfig) -> Deduplicator {
        let source = &config.cluster.source;
        let method = source.dedup.unwrap_or(match config.cluster.protection.dedup {
            Dedup::Off => SourceDedup::Off,
            Dedup::Receiver | Dedup::Handshake => SourceDedup::Position,
        });
        let retention = source.dedup_retention.map(|span| span.ns());
        let periods = unsampled_periods(config);
        let (next_positions, ids, expiries) = Default::default();
        Deduplicator { method, retention, periods, next_positions, ids, expiries, ids_max: 0 }
    }

    /// The delay from which a copy is not recognised, ns.
    pub fn forgets_after(&self) -> Nanos {
        if self.method == SourceDedup::Off { 0 } else { self.retention.unwrap_or(Nanos::MAX) }
    }

    /// For each delivery, whether it enters the job. Ids also expire while a partition is down.
    pub fn accepted(
        &mut self,
        systems: &Plan,
        arrivals: &[Arrival],
        outages: &[SourceOutage],
    ) -> Vec<bool> {
        let mut reads: Vec<_> =
            arrivals.iter().map(|it| delayed(*it, outages).at).zip(0..).collect();
        reads.sort_unstable();
        let mut accepted = vec![false; arrivals.len()];
        for (now, index) in reads {
            accepted[index] = self.accepts(systems, &arrivals[index], now);
        }
        accepted
    }

    fn accepts(&mut self, systems: &Plan, arrival: &Arrival, now: Nanos) -> bool {
        let number = arrival.original.number;
        match self.method {
            SourceDedup::Off => true,
            SourceDedup::Position => {
                let next = self.next_positions.entry(arrival.partition).or_default();
                // The inputs that a sample leaves out overtake too.
                let period = self.periods.get(&systems.instance(arrival.partition).operator);
                let delay = arrival.at - arrival.original.event_time;
                let is_new = number >= *next && period.is_none_or(|period| delay <= *period);
                if is_new {
                    *next = number + 1;
                }
                is_new
            }
            SourceDedup::Id => self.remember(number, now),
        }
    }

    /// Returns whether the id is new. A copy does not renew the retention.
    fn remember(&mut self, id: u64, now: Nanos) -> bool {
        while let Some(&(expiry, old)) = self.expiries.front()
            && expiry <= now
        {
            self.ids.remove(&old);
            self.expiries.pop_front();
        }
        let is_new = self.ids.insert(id);
        if is_new && let Some(retention) = self.retention {
            self.expiries.push_back((now.saturating_add(retention), id));
        }
        self.ids_max = self.ids_max.max(self.ids.len());
        is_new
    }

    /// The largest modelled size so far, or that of the steady state if the stream is shorter than the
    /// retention. An id or a position is one entry.
    pub fn peak_bytes(&self, systems: &Plan) -> u64 {
        let settings = &systems.settings;
        let length = systems.workload.end_at;
        let retention = self.retention.unwrap_or(length).max(length);
        let ids = ids_kept(self.ids_max as u64, length, retention);
        // The size of an entry includes the scale of a sample, which has all partitions.
        let positions = self.next_positions.len() as u64 * (settings.entry_bytes / settings.scale);
        positions + ids.saturating_mul(settings.entry_bytes)
    }
}
