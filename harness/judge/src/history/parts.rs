//! Outages of a part of a service, during which the rest goes on acknowledging writes.
//!
//! The evidence is always a write that failed or waited, so a key or a client that is merely idle
//! has no outage. There are three kinds:
//!
//! - A client has none of its writes acknowledged.
//! - The writes to one key fail so many times in a row that chance does not explain it.
//! - Writes keep failing among others that succeed. A lost shard looks like this if each key is
//!   written rarely, or only once like the values of a set.
//!
//! A client that belongs to a failed node is down for as long as that node is, which says nothing
//! about the service. Its outages are measured, and are not those of the service.

use super::load::Load;
use aftermath_core::check::Operation;
use aftermath_core::faults::{Effect, LinkEffect};
use aftermath_core::sorting::sort_by_key;
use aftermath_systems::protocol::Nanos;
use std::collections::{BTreeMap, BTreeSet};

/// The fewest failures in a row that show that a key is down, and the fewest times that one client
/// must start to fail in a stretch.
const REPEATS_MIN: usize = 3;
/// A key's failures are chance if they are at least this likely, given those of the other keys.
const CHANCE: f64 = 0.001;
/// A stretch has at least so many gaps, in which writes succeed between two failures.
const GAPS_MIN: usize = 4;
/// The most acknowledged writes in the mean gap of a stretch: about 4 % of the writes must fail.
const MEAN_GAP_MAX: usize = 25;
/// A gap of more than so many median gaps ends a stretch.
const SPLITTING_GAPS: usize = 16;
/// A stretch is known to be over if more than so many of its mean gaps follow it.
const CLOSING_GAPS: usize = 5;

/// A time during which some writes were not served.
pub struct Outage {
    /// "client c2", "key 3" or "some writes".
    pub part: String,
    pub from: Nanos,
    pub until: Nanos,
    /// Whether the load never showed its end.
    pub is_open: bool,
}

#[derive(Clone, Copy)]
struct Write {
    client: u64,
    key: Option<i64>,
    invoked: Nanos,
    completed: Nanos,
    is_acknowledged: bool,
}

/// The writes of a load, by the parts that they belong to.
pub struct Parts<'a> {
    load: &'a Load<'a>,
    /// The longest wait that needs no fault to explain it.
    normal_ns: Nanos,
    /// In the order of their invocation.
    writes: Vec<Write>,
    by_client: BTreeMap<u64, Vec<Write>>,
}

impl<'a> Parts<'a> {
    pub fn new(load: &'a Load<'a>, normal_ns: Nanos) -> Parts<'a> {
        let model = load.plan.workload().model;
        let write = |operation: &Operation| {
            let is_acknowledged = model.is_acknowledged_write(operation);
            // A write that returns false was served. A `cas` also fails when it finds another value.
            let is_served = operation.is_ok() || load.data_type().may_be_mismatch(operation);
            let counts = is_acknowledged || (model.writes(&operation.call) && !is_served);
            counts.then(|| Write {
                client: operation.client,
                key: operation.call.key.as_int(),
                invoked: operation.invoked_ns,
                completed: operation.completed_ns.max(operation.invoked_ns),
                is_acknowledged,
            })
        };
        let mut writes: Vec<Write> = load.operations().filter_map(write).collect();
        sort_by_key(&mut writes, |write| write.invoked);
        let by_client = grouped(&writes, |write| Some(write.client));
        Parts { load, normal_ns, writes, by_client }
    }

    /// Whether some client is rejected even without a fault, as when only a leader takes writes.
    /// Then a failed write shows no outage.
    pub fn rejects_clients(&self) -> bool {
        let is_early = |write: &Write| write.completed < self.load.steady.end;
        self.by_client.values().any(|writes| {
            let first = writes.iter().find(|write| write.is_acknowledged);
            first.is_none_or(|first| is_early(&writes[0]) && !is_early(first))
        })
    }

    /// The time that each client waited for each acknowledgement, whatever node it belongs to.
    pub fn waits(&self) -> impl Iterator<Item = Outage> + '_ {
        self.by_client.keys().flat_map(|client| self.waits_of(*client, 0))
    }

    /// The outages of the service that are longer than a normal wait. `is_exact`: the run is
    /// simulated.
    pub fn outages(&self, is_exact: bool) -> Vec<Outage> {
        let clients = &self.load.recorded.clients;
        let is_hit = |client: u64| {
            clients.get(client as usize).is_some_and(|client| client.is_affected)
                || (is_exact && self.is_tied_to_a_fault(client))
        };
        let spared: BTreeSet<u64> =
            self.by_client.keys().copied().filter(|client| !is_hit(*client)).collect();
        let counts = |write: &Write| spared.is_empty() || spared.contains(&write.client);
        let writes: Vec<Write> = self.writes.iter().copied().filter(counts).collect();
        let by_key = grouped(&writes, |write| write.key);
        let mut outages = outages_of_keys(&writes, &by_key);
        outages.extend(self.outages_in_stretches(&writes, &by_key));
        if self.knows_failed_nodes() {
            outages.extend(spared.iter().flat_map(|client| self.waits_of(*client, self.normal_ns)));
        }
        outages.retain(|outage| outage.until.saturating_sub(outage.from) > self.normal_ns);
        outages
    }

    /// The share of the clients' writing time between `from` and `until` that went to writes which
    /// failed or waited, ppm. A client that waits starts no writes, so a count would be too low.
    pub fn affected_ppm(&self, from: Nanos, until: Nanos) -> Option<u64> {
        let mut affected = 0;
        let mut all = 0;
        for write in &self.writes {
            let end = write.completed.max(self.end_of_turn(write));
            let time = u128::from(end.min(until).saturating_sub(write.invoked.max(from)));
            all += time;
            if !write.is_acknowledged || write.completed - write.invoked > self.normal_ns {
                affected += time;
            }
        }
        (affected * 1_000_000).checked_div(all).map(|ppm| ppm as u64)
    }

    /// A write stands for the whole period of its client, unless a burst starts the next one sooner.
    fn end_of_turn(&self, write: &Write) -> Nanos {
        let period_end = write.invoked + self.load.period_ns();
        if !self.load.is_in_burst(write.invoked) {
            return period_end;
        }
        let own = &self.by_client[&write.client];
        let next = own.get(own.partition_point(|other| other.invoked <= write.invoked));
        next.map_or(period_end, |next| next.invoked.min(period_end))
    }

    /// The waits of one client that are longer than `least_ns`. Each lasts from a write to the
    /// acknowledgement of that or a later one.
    fn waits_of(&self, client: u64, least_ns: Nanos) -> impl Iterator<Item = Outage> + '_ {
        let attempts = self.by_client[&client].split_inclusive(|write| write.is_acknowledged);
        attempts.filter_map(move |attempts| {
            let (last, failed) = attempts.split_last()?;
            // The client may have been reading since the last failure.
            let pause =
                failed.last().map_or(0, |write| last.invoked.saturating_sub(write.completed));
            let until = last.completed - pause.saturating_sub(self.load.period_ns());
            let from = attempts[0].invoked;
            (until.saturating_sub(from) > least_ns).then(|| Outage {
                part: self.load.client_name(client),
                from,
                until,
                is_open: !last.is_acknowledged,
            })
        })
    }

    /// Whether a client was out from the start of a fault to its end, while others were served. A
    /// simulated client belongs to no node, but this is how one looks that uses only the failed one.
    fn is_tied_to_a_fault(&self, client: u64) -> bool {
        let recorded = self.load.recorded;
        let mut faults = recorded.faults.iter().filter_map(|fault| Some((fault.at?, fault.until)));
        faults.any(|(at, healed)| {
            let healed = healed.min(recorded.load_end_ns);
            let covers = |wait: Outage| {
                wait.from <= at + self.normal_ns && (wait.is_open || wait.until >= healed)
            };
            let is_served = |write: &Write| {
                let is_inside = write.invoked > at && write.completed < healed;
                write.client != client && write.is_acknowledged && is_inside
            };
            self.waits_of(client, self.normal_ns).any(covers) && self.writes.iter().any(is_served)
        })
    }

    /// The effects of the faults that were injected by `until`.
    fn effects(&self, until: Nanos) -> impl Iterator<Item = Effect> + '_ {
        let faults = self.load.plan.faults.iter().zip(&self.load.recorded.faults);
        let injected = faults.filter(move |(_, fault)| fault.at.is_some_and(|at| at <= until));
        injected.map(|(planned, _)| planned.settings.effect())
    }

    /// Whether the clients of all failed nodes are known. A command or a fencing agent stops nodes
    /// without the backend marking their clients.
    fn knows_failed_nodes(&self) -> bool {
        self.load.recorded.events.is_empty()
            && self.effects(Nanos::MAX).all(|effect| effect != Effect::Command)
    }

    /// For each stretch in which writes keep failing, the longest part of it in which one of their
    /// keys had no write acknowledged.
    fn outages_in_stretches(
        &self,
        writes: &[Write],
        by_key: &BTreeMap<i64, Vec<Write>>,
    ) -> Vec<Outage> {
        let steady = &self.load.steady;
        let mut onsets = onsets(writes);
        let is_steady = |write: &Write| steady.contains(&write.completed);
        let usual_onsets = onsets.iter().filter(|onset| is_steady(&onset.write)).count();
        let usual_writes = writes.iter().filter(|write| is_steady(write)).count();
        onsets.retain(|onset| onset.write.completed >= steady.end);
        let acknowledged = writes.iter().filter(|write| write.is_acknowledged).count();
        let mut outages = Vec::new();
        for stretch in stretches(&onsets) {
            let first = &stretch[0];
            let last = &stretch[stretch.len() - 1];
            let served = last.served_before - first.served_before;
            let is_usual =
                stretch.len() * usual_writes < 3 * usual_onsets * (served + stretch.len());
            if is_usual || self.effects(last.write.completed).all(is_random) {
                continue;
            }
            let mut later = writes.iter().filter(|write| write.invoked > last.write.invoked);
            let next = later.find(|write| write.is_acknowledged);
            let until = next.map_or(self.load.recorded.load_end_ns, |next| next.completed);
            let mean_gap = served.div_ceil(gaps(stretch).count());
            let whole = Outage {
                part: "some writes".to_string(),
                from: first.write.invoked,
                until,
                is_open: acknowledged - last.served_before <= CLOSING_GAPS * mean_gap,
            };
            let of_keys = stretch.iter().filter_map(|onset| {
                let key = onset.write.key?;
                Some(of_key_within(&whole, key, &by_key[&key], onset.write.invoked))
            });
            let longest = of_keys.max_by_key(|outage| outage.until.saturating_sub(outage.from));
            outages.push(longest.unwrap_or(whole));
        }
        outages
    }
}

fn grouped<K: Ord>(writes: &[Write], key: fn(&Write) -> Option<K>) -> BTreeMap<K, Vec<Write>> {
    let mut groups: BTreeMap<K, Vec<Write>> = BTreeMap::new();
    for write in writes {
        if let Some(key) = key(write) {
            groups.entry(key).or_default().push(*write);
        }
    }
    groups
}

/// Whether a fault hits messages at random, so that the writes which fail have nothing in common.
fn is_random(effect: Effect) -> bool {
    match effect {
        Effect::Link(LinkEffect::Slow { jitter_ns, .. }) => jitter_ns > 0,
        Effect::Link(link) => link.millionths().is_some_and(|ppm| ppm < 1_000_000),
        _ => false,
    }
}

/// The times from the first to the last of too many failures in a row on one key.
fn outages_of_keys(writes: &[Write], by_key: &BTreeMap<i64, Vec<Write>>) -> Vec<Outage> {
    let failures = |writes: &[Write]| writes.iter().filter(|write| !write.is_acknowledged).count();
    let all_failures = failures(writes);
    let mut outages = Vec::new();
    for (key, of_key) in by_key {
        for attempts in of_key.split_inclusive(|write| write.is_acknowledged) {
            let failed = failures(attempts);
            if failed < REPEATS_MIN {
                continue;
            }
            let first = attempts[0];
            let last = attempts[failed - 1];
            let start = writes.partition_point(|write| write.invoked < first.invoked);
            let end = writes.partition_point(|write| write.invoked <= last.invoked);
            let others = end - start - failed;
            let others_failed = failures(&writes[start..end]) - failed;
            let share = (others_failed + 1) as f64 / (others + 2) as f64;
            let chance = (1..failed).fold(all_failures as f64, |chance, _| chance * share);
            if others_failed < others && chance < CHANCE {
                outages.push(Outage {
                    part: format!("key {key}"),
                    from: first.invoked,
                    until: last.completed,
                    is_open: failed == attempts.len(),
                });
            }
        }
    }
    outages
}

/// The part of a stretch around a failure `at`, in which no write to its key was acknowledged.
fn of_key_within(stretch: &Outage, key: i64, of_key: &[Write], at: Nanos) -> Outage {
    let (before, after) = of_key.split_at(of_key.partition_point(|write| write.invoked < at));
    let previous = before.iter().rfind(|write| write.is_acknowledged);
    let next = after.iter().find(|write| write.is_acknowledged);
    Outage {
        part: format!("key {key}"),
        from: previous.map_or(stretch.from, |write| write.completed.max(stretch.from)),
        until: next.map_or(stretch.until, |write| write.completed.min(stretch.until)),
        is_open: stretch.is_open && next.is_none(),
    }
}

/// The first of a client's failures in a row. An outage of the client or of the whole service has
/// one onset for each client, however long it lasts.
struct Onset {
    write: Write,
    /// The number of acknowledged writes that were invoked before it.
    served_before: usize,
}

fn onsets(writes: &[Write]) -> Vec<Onset> {
    let mut onsets = Vec::new();
    let mut failing = BTreeSet::new();
    let mut served_before = 0;
    for write in writes {
        if write.is_acknowledged {
            failing.remove(&write.client);
            served_before += 1;
        } else if failing.insert(write.client) {
            onsets.push(Onset { write: *write, served_before });
        }
    }
    onsets
}

/// The numbers of acknowledged writes between consecutive onsets, where there are any.
fn gaps(onsets: &[Onset]) -> impl Iterator<Item = usize> + '_ {
    let gaps = onsets.windows(2).map(|pair| pair[1].served_before - pair[0].served_before);
    gaps.filter(|gap| *gap > 0)
}

/// The groups of onsets that are too many and too close together to be separate incidents.
fn stretches(onsets: &[Onset]) -> impl Iterator<Item = &[Onset]> {
    let mut sorted: Vec<usize> = gaps(onsets).collect();
    sorted.sort_unstable();
    let median = sorted.get(sorted.len() / 2).copied().unwrap_or(0);
    let longest = (SPLITTING_GAPS * median).min(CLOSING_GAPS * MEAN_GAP_MAX);
    let groups = onsets.chunk_by(move |a, b| b.served_before - a.served_before <= longest);
    groups.filter(|group| {
        let mut repeats: BTreeMap<u64, usize> = BTreeMap::new();
        for onset in *group {
            *repeats.entry(onset.write.client).or_default() += 1;
        }
        let count = gaps(group).count();
        let served = gaps(group).sum::<usize>();
        // The fewer the failures are, the closer together they must be.
        let is_dense = served <= count * MEAN_GAP_MAX.min(2 * count);
        count >= GAPS_MIN && is_dense && repeats.values().any(|repeats| *repeats >= REPEATS_MIN)
    })
}
