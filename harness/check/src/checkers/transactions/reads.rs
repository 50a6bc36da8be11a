//! Follows the reads of the transactions that succeeded: which version each saw, and what that says
//! about the order of versions. It finds the anomalies that need no graph.

use super::versions::{NONE, Read, Succession, Version, Versions};
use crate::checkers::findings::{DUPLICATED, Findings, LOST, Violation};
use crate::isolation::Cycles;
use crate::order::Moment;
use crate::transaction::{Access, Tail, accesses};
use crate::value::Value;
use crate::verdict::AnomalyKind;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

const UNWRITTEN: Violation = Violation {
    kind: AnomalyKind::Unexpected,
    one: "read saw a value that nobody wrote",
    many: "reads saw a value that nobody wrote",
};

const ABORTED: Violation = Violation {
    kind: AnomalyKind::G1a,
    one: "read saw a write of a transaction that failed (aborted read)",
    many: "reads saw a write of a transaction that failed (aborted read)",
};

const INTERMEDIATE: Violation = Violation {
    kind: AnomalyKind::G1b,
    one: "read saw a transaction between two of its writes (intermediate read)",
    many: "reads saw a transaction between two of its writes (intermediate read)",
};

const INTERNAL: Violation = Violation {
    kind: AnomalyKind::Internal,
    one: "read contradicts the writes of its own transaction",
    many: "reads contradict the writes of their own transaction",
};

const NON_REPEATABLE: Violation = Violation {
    kind: AnomalyKind::NonRepeatableRead,
    one: "read differs from an earlier one of its transaction",
    many: "reads differ from an earlier one of their transaction",
};

const FORKED: Violation = Violation {
    kind: AnomalyKind::IncompatibleOrder,
    one: "key was read as two lists of which neither starts with the other",
    many: "keys were read as two lists of which neither starts with the other",
};

const SHUFFLED: Violation = Violation {
    kind: AnomalyKind::IncompatibleOrder,
    one: "read has the appends of one transaction with a gap or out of order",
    many: "reads have the appends of one transaction with a gap or out of order",
};

const LOST_UPDATE: Violation = Violation {
    kind: AnomalyKind::LostUpdate,
    one: "version was read and then overwritten by two transactions",
    many: "versions were read and then overwritten by two transactions",
};

/// What the present transaction has done to a key.
#[derive(Default)]
struct Touched {
    /// The position of its latest read in [`Versions::reads`].
    read: Option<usize>,
    written: Option<u32>,
}

/// The longest list that was read from a key, and who read it.
#[derive(Clone, Default)]
struct Longest {
    versions: Vec<u32>,
    reader: u32,
    is_forked: bool,
}

struct Follower<'v, 'a> {
    versions: &'v mut Versions<'a>,
    findings: &'v mut Findings,
    longest: Vec<Longest>,
    /// The list of the present read, and for each version the number of the last read that had it.
    list: Vec<u32>,
    seen_by: Vec<u32>,
    count: u32,
    /// For each key, the final reads with their results.
    finals: BTreeMap<u32, Vec<(u32, &'a Value)>>,
}

pub fn follow(versions: &mut Versions, findings: &mut Findings) {
    let history = versions.history;
    let seen_by = vec![0; versions.all.len()];
    let longest = Vec::new();
    let list = Vec::new();
    let finals = BTreeMap::new();
    let mut follower = Follower { versions, findings, longest, list, seen_by, count: 0, finals };
    for (reader, _) in (0..).zip(history).filter(|(_, operation)| operation.is_ok()) {
        follower.transaction(reader);
    }
    follower.versions.index_readers();
    if follower.versions.are_lists {
        follower.order_lists()
    } else {
        follower.order_registers()
    }
    follower.find_lost_updates();
    follower.find_lost_writes();
    follower.require_evidence();
}

impl<'a> Follower<'_, 'a> {
    fn transaction(&mut self, reader: u32) {
        let operation = &self.versions.history[reader as usize];
        let mut keys: BTreeMap<u32, Touched> = BTreeMap::new();
        for access in accesses(operation.body()) {
            let key = self.versions.key(access.key);
            if self.versions.keys[key as usize].is_ambiguous {
                continue;
            }
            let touched = keys.entry(key).or_default();
            if !access.is_read() {
                let version = self.versions.keys[key as usize].versions[access.value];
                if let (None, Some(read)) = (touched.written.replace(version), touched.read) {
                    self.versions.reads[read].is_update = true;
                }
                continue;
            }
            let seen = if self.versions.are_lists {
                self.read_list(reader, key, access, touched.written)
            } else {
                self.read_register(reader, key, access, touched.written)
            };
            if touched.written.is_some() {
                continue;
            }
            let Some(version) = seen else { continue };
            if operation.call.f == "final" {
                self.finals.entry(key).or_default().push((reader, access.value));
            }
            let earlier = touched.read.map(|read| self.versions.reads[read].version);
            if earlier == Some(version) {
                continue;
            } else if earlier.is_some() {
                self.report(NON_REPEATABLE, access, &[reader]);
            }
            let Version { writer, is_last, .. } = *self.versions.get(version);
            if !is_last {
                self.report(INTERMEDIATE, access, &[writer, reader]);
            }
            touched.read = Some(self.versions.reads.len());
            self.versions.reads.push(Read { reader, version, is_update: false });
        }
    }

    fn report(&mut self, violation: Violation, read: Access, witness: &[u32]) {
        let witness = Vec::from_iter(witness.iter().map(|at| *at as usize));
        let value = Tail(read.value);
        let key = read.key;
        self.findings.add(violation, 1, format_args!("{value} at key {key}"), &witness);
    }

    fn wrong_type(&mut self, read: Access, expected: &str) {
        let Access { key, value, .. } = read;
        self.findings
            .doubt(format!("read(key {key}) returned {value}, but must return {expected}"));
    }

    /// Whether a value that nobody wrote is the fault of the system. One of another type is that of
    /// the client, as with "17" for 17.
    fn has_written_type(&self, value: &Value) -> bool {
        self.versions.types.is_empty() || self.versions.types.contains(&discriminant(value))
    }

    /// Whether the order of versions may rely on a version that was read, and so marks its writer
    /// as committed. Where dirty reads are allowed, a read proves no commit.
    fn trust(&mut self, version: u32, reader: u32, read: Access, own: Option<u32>) -> bool {
        if let Some(failed) = self.versions.failed_source(version, reader, own) {
            self.report(ABORTED, read, &[failed, reader]);
            return false;
        }
        let writer = self.versions.get(version).writer;
        if self.versions.level.forbids() > Cycles::OfWrites {
            self.versions.is_committed[writer as usize] = true;
        }
        self.versions.is_committed[writer as usize]
    }

    /// The version that a read of a register saw, unless nothing follows from it.
    fn read_register(
        &mut self,
        reader: u32,
        key: u32,
        read: Access<'a>,
        own: Option<u32>,
    ) -> Option<u32> {
        let initial = self.versions.keys[key as usize].initial;
        let known = self.versions.keys[key as usize].versions.get(read.value).copied();
        let version = match known {
            Some(version) => version,
            None if read.value == self.versions.get(initial).value => initial,
            None if read.value.is_null() || self.has_written_type(read.value) => {
                self.versions.add(key, read.value, NONE)
            }
            None => {
                self.wrong_type(read, "null or a value of the type that was written");
                return None;
            }
        };
        let writer = self.versions.get(version).writer;
        let is_future_read =
            writer == reader && self.versions.failed_source(version, reader, own).is_none();
        if own.map_or(is_future_read, |own| own != version) {
            self.report(INTERNAL, read, &[reader]);
            return None;
        }
        if writer == NONE && version != initial {
            self.report(UNWRITTEN, read, &[reader]);
        }
        (writer == NONE || self.trust(version, reader, read, own)).then_some(version)
    }

    /// The same for a list. Its version is named by its last value.
    fn read_list(&mut self, reader: u32, key: u32, read: Access, own: Option<u32>) -> Option<u32> {
        let Some(values) = read.value.as_collection() else {
            self.wrong_type(read, "a list");
            return None;
        };
        self.count += 1;
        self.list.clear();
        for value in values {
            let Some(&version) = self.versions.keys[key as usize].versions.get(value) else {
                if self.has_written_type(value) {
                    self.report(UNWRITTEN, Access { value, ..read }, &[reader]);
                } else {
                    self.wrong_type(read, "a list of values of the type that was written");
                }
                return None;
            };
            let Version { writer, previous, .. } = *self.versions.get(version);
            let violation = if self.seen_by[version as usize] == self.count {
                DUPLICATED
            } else if previous != NONE && self.seen_by[previous as usize] != self.count {
                SHUFFLED
            } else {
                self.seen_by[version as usize] = self.count;
                if self.trust(version, reader, Access { value, ..read }, own) {
                    self.list.push(version);
                }
                continue;
            };
            let witness = if writer == reader { &[reader][..] } else { &[writer, reader] };
            self.report(violation, Access { value, ..read }, witness);
            return None;
        }
        // The list ends with all own appends so far, and has no later one.
        let mut others = &self.list[..];
        let mut next = own.unwrap_or(NONE);
        while let Some((_, rest)) = others.split_last().filter(|(last, _)| **last == next) {
            others = rest;
            next = self.versions.get(next).previous;
        }
        if next != NONE || others.iter().any(|other| self.versions.get(*other).writer == reader) {
            self.report(INTERNAL, read, &[reader]);
            return None;
        }
        let last = self.list.last().copied().unwrap_or(self.versions.keys[key as usize].initial);
        self.list.retain(|version| !self.versions.may_be_rolled_back(*version));
        self.extend_order(reader, key, read);
        Some(last)
    }

    fn extend_order(&mut self, reader: u32, key: u32, read: Access) {
        self.longest.resize(self.longest.len().max(key as usize + 1), Longest::default());
        let longest = &mut self.longest[key as usize];
        let fork = self.list.iter().zip(&longest.versions).find(|(one, other)| one != other);
        match fork {
            _ if longest.is_forked => {}
            Some((second, first)) => {
                longest.is_forked = true;
                let [first, second] = [first, second].map(|it| self.versions.get(*it).value);
                let example = format!("{first} or {second} at one place of key {}", read.key);
                self.findings.add(FORKED, 1, example, &[longest.reader as usize, reader as usize]);
            }
            None if self.list.len() > longest.versions.len() => {
                longest.versions.extend_from_slice(&self.list[longest.versions.len()..]);
                longest.reader = reader;
            }
            None => {}
        }
    }

    /// The longest list gives the order of its values. Appends that it lacks come after them all.
    fn order_lists(&mut self) {
        let versions = &mut *self.versions;
        self.longest.resize(versions.keys.len(), Longest::default());
        let mut is_listed = vec![false; versions.all.len()];
        for (key, longest) in versions.keys.iter().zip(&self.longest) {
            if longest.is_forked {
                continue;
            }
            let mut before = key.initial;
            for &after in &longest.versions {
                versions.successions.push(Succession { before, after, is_chosen: false });
                before = after;
                is_listed[after as usize] = true;
            }
        }
        versions.listed = versions.successions.len();
        for &after in &versions.written {
            let longest = &self.longest[versions.get(after).key as usize];
            let is_unread = !is_listed[after as usize] && !versions.may_be_rolled_back(after);
            if versions.is_installed(after) && is_unread && !longest.is_forked {
                let before = longest.versions.last().copied();
                let before = before.unwrap_or(versions.key_of(after).initial);
                versions.successions.push(Succession { before, after, is_chosen: false });
            }
        }
    }

    /// A write follows the initial version, and with `follows_reads` the one that its transaction has
    /// read.
    fn successions(&self, follows_reads: bool) -> Vec<Succession> {
        let versions = &*self.versions;
        let updates = versions.reads.iter().filter(|read| read.is_update && follows_reads);
        let updates = updates.filter(|read| !versions.may_be_rolled_back(read.version));
        let updates: BTreeMap<(u32, u32), u32> =
            updates.map(|it| ((it.reader, versions.get(it.version).key), it.version)).collect();
        let succession = |after: u32| {
            let Version { writer, key, .. } = *versions.get(after);
            let before = updates.get(&(writer, key)).copied();
            Succession {
                before: before.unwrap_or(versions.key_of(after).initial),
                after,
                is_chosen: false,
            }
        };
        versions
            .written
            .iter()
            .copied()
            .filter(|it| versions.is_installed(*it))
            .map(succession)
            .collect()
    }

    /// A dirty read says nothing about the order of commits.
    fn order_registers(&mut self) {
        self.versions.successions =
            self.successions(self.versions.level.forbids() > Cycles::OfWrites);
    }

    fn find_lost_updates(&mut self) {
        let versions = &*self.versions;
        for (version, Version { value, writer, .. }) in (0..).zip(&versions.all) {
            let mut updates = versions.readers(version).iter().filter(|read| read.is_update);
            if let (Some(first), Some(second)) = (updates.next(), updates.next()) {
                let key = versions.key_of(version).name;
                let example = match (versions.are_lists, *writer) {
                    (true, NONE) => format!("the empty list at key {key}"),
                    (true, _) => format!("the list up to {value} at key {key}"),
                    (false, _) => format!("{value} at key {key}"),
                };
                let witness = [first.reader as usize, second.reader as usize];
                self.findings.add(LOST_UPDATE, 1, example, &witness);
            }
        }
    }

    /// Compares the final reads that no later one follows with the acknowledged writes.
    fn find_lost_writes(&mut self) {
        let versions = &*self.versions;
        let precedes = |first: u32, second: u32| versions.order.precedes(first as _, second as _);
        let mut successors: BTreeMap<u32, Vec<u32>> = BTreeMap::new();
        if !versions.are_lists && !self.finals.is_empty() {
            let all = self.successions(true).into_iter();
            all.for_each(|it| successors.entry(it.before).or_default().push(it.after));
        }
        let mut lost = BTreeSet::new();
        for (key, reads) in &self.finals {
            let key = &versions.keys[*key as usize];
            let latest = reads.iter().map(|(at, _)| versions.order.invoked(*at as usize)).max();
            let is_last = |at: u32| Some(versions.order.completed(at as usize)) > latest;
            for (reader, result) in reads.iter().filter(|(reader, _)| is_last(*reader)) {
                let missing = if versions.are_lists {
                    let seen = BTreeSet::from_iter(result.as_list().unwrap_or_default());
                    let missing = key.versions.iter().filter(|(value, _)| !seen.contains(*value));
                    missing.map(|(_, version)| *version).collect()
                } else {
                    let seen = key.versions.get(result).copied().unwrap_or(key.initial);
                    let mut later = successors.remove(&seen).unwrap_or_default();
                    let mut next = 0;
                    while let Some(version) = later.get(next) {
                        later.extend(successors.remove(version).unwrap_or_default());
                        next += 1;
                    }
                    later
                };
                for version in missing {
                    let Version { writer, value, .. } = *versions.get(version);
                    let is_due = versions.history[writer as usize].is_ok();
                    if is_due && precedes(writer, *reader) && lost.insert(version) {
                        let example = format!("{value} at key {}", key.name);
                        self.findings.add(LOST, 1, example, &[writer as usize, *reader as usize]);
                    }
                }
            }
        }
        // A lost append is in no order, and would only give cycles that mislead.
        let Versions { successions, listed, are_lists, .. } = self.versions;
        let unread = successions.split_off(if *are_lists { *listed } else { successions.len() });
        successions.extend(unread.into_iter().filter(|it| !lost.contains(&it.after)));
    }

    /// Some order explains a database that forgets every write, and any that is never read.
    fn require_evidence(&mut self) {
        let versions = &*self.versions;
        let writer = |read: &Read| versions.get(read.version).writer;
        if versions.reads.iter().any(|read| writer(read) != NONE) {
            return;
        }
        let mut is_tested = false;
        let mut is_forgotten = false;
        let mut acknowledged = vec![Moment::NEVER; versions.keys.len()];
        for &version in &versions.written {
            let Version { writer, key, .. } = *versions.get(version);
            if versions.history[writer as usize].is_ok() {
                let mut reads = versions.readers(versions.key_of(version).initial).iter();
                is_tested = is_tested || reads.any(|read| read.reader != writer);
                let first = &mut acknowledged[key as usize];
                *first = versions.order.completed(writer as usize).min(*first);
            }
        }
        for read in &versions.reads {
            let first = acknowledged[versions.get(read.version).key as usize];
            is_forgotten |= first < versions.order.invoked(read.reader as usize);
        }
        if !is_tested {
            self.findings.doubt("no transaction read a key that another one wrote".to_owned());
        } else if is_forgotten {
            self.findings.doubt("no transaction ever read a write of another one".to_owned());
        }
    }
}
