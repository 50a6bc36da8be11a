//! The page cache of one file: what readers see, what the device holds, and the changes between.
//!
//! After a power loss, the file's size is one that it had since its last fsync, or a sector
//! boundary within a write that extended it. Each sector holds a version that it had since then.
//! Bytes that a surviving truncation removed never come back.

use super::content::{Content, pieces};
use aftermath_core::seed::Draw;
use aftermath_core::survival::Survival;
use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;
use std::sync::Arc;

/// The unit that the device writes atomically, in bytes.
pub(super) const SECTOR: u64 = 512;

/// How many bytes of unsynced changes a file may remember beyond twice its size.
const HISTORY: u64 = 16 << 20;

#[derive(Clone, Default)]
pub(super) struct Cache {
    current: Content,
    durable: Content,
    /// The changes from `durable` to `current`, each with its sequence number.
    changes: VecDeque<(u64, Change)>,
    /// The sum of the weights of `changes`.
    weight: u64,
    /// The sequence number at the start of the last fsync that did not fail.
    pub submitted: u64,
}

#[derive(Clone)]
pub(super) enum Change {
    Write {
        offset: u64,
        bytes: Arc<[u8]>,
    },
    SetLen(u64),
    /// The result of many changes, which survive together or not at all.
    Replace(Content),
}

/// A change, or the part of a write that lies in one sector.
enum Step<'a> {
    Sector(u64, &'a [u8]),
    Whole(&'a Change),
}

impl Change {
    fn apply(&self, content: &mut Content) {
        match self {
            Change::Write { offset, bytes } => content.write(*offset, bytes),
            Change::SetLen(len) => content.set_len(*len),
            Change::Replace(new) => *content = new.clone(),
        }
    }

    /// The part of a write that lies in this range of the file, if any.
    fn within(&self, range: Range<u64>) -> Option<Change> {
        let Change::Write { offset, bytes } = self else { return None };
        let index = |at: u64| at.saturating_sub(*offset).min(bytes.len() as u64) as usize;
        match &bytes[index(range.start)..index(range.end)] {
            [] => None,
            part if part.len() == bytes.len() => Some(self.clone()),
            part => Some(Change::Write { offset: range.start.max(*offset), bytes: part.into() }),
        }
    }

    /// Roughly the memory that the change holds, in bytes.
    fn weight(&self) -> u64 {
        64 + if let Change::Write { bytes, .. } = self { bytes.len() as u64 } else { 0 }
    }
}

impl Cache {
    /// A file whose bytes are on the device.
    pub fn durable(bytes: &[u8]) -> Cache {
        let mut content = Content::default();
        content.write(0, bytes);
        Cache::clean(content)
    }

    fn clean(content: Content) -> Cache {
        Cache { current: content.clone(), durable: content, ..Cache::default() }
    }

    pub fn content(&self) -> &Content {
        &self.current
    }

    pub fn is_dirty(&self) -> bool {
        !self.changes.is_empty()
    }

    /// Whether the device has another size than readers see.
    pub fn is_resized(&self) -> bool {
        self.current.len() != self.durable.len()
    }

    pub fn change(&mut self, sequence: u64, change: Change) {
        change.apply(&mut self.current);
        self.weight += change.weight();
        self.changes.push_back((sequence, change));
        if self.weight > HISTORY + 2 * self.current.len() {
            // The oldest number, so that an fsync in flight still covers what it must.
            let oldest = self.changes[0].0;
            let merged = Change::Replace(self.current.clone());
            self.weight = merged.weight();
            self.changes = [(oldest, merged)].into();
        }
    }

    /// Makes the changes up to this sequence number durable, except for writes outside `range`.
    pub fn sync(&mut self, through: u64, range: &Range<u64>) {
        let count = self.changes.partition_point(|(sequence, _)| *sequence <= through);
        let mut outside = Vec::new();
        for (sequence, change) in self.changes.drain(..count) {
            self.weight -= change.weight();
            let spared = match &change {
                Change::Write { .. } => {
                    if let Some(inside) = change.within(range.clone()) {
                        inside.apply(&mut self.durable);
                    }
                    let parts =
                        [0..range.start, range.end..u64::MAX].map(|part| change.within(part));
                    outside.extend(parts.into_iter().flatten().map(|part| (sequence, part)));
                    continue;
                }
                Change::SetLen(len) => *len,
                Change::Replace(_) => 0,
            };
            change.apply(&mut self.durable);
            // The earlier writes that stay unsynced must not bring back what this has removed.
            outside
                .retain_mut(|(_, write)| write.within(0..spared).map(|cut| *write = cut).is_some());
        }
        for (sequence, write) in outside.into_iter().rev() {
            self.weight += write.weight();
            self.changes.push_front((sequence, write));
        }
    }

    /// Forgets the data of the writes after this sequence number that no fsync has begun to write,
    /// and returns whether there were any. The file keeps its size.
    ///
    /// Linux marks such pages clean, and may evict them at any time. Here it does so at once.
    pub fn drop_writes(&mut self, after: u64) -> bool {
        let after = after.max(self.submitted);
        let mut has_dropped = false;
        let mut content = self.durable.clone();
        self.changes.retain_mut(|(sequence, change)| {
            if let Change::Write { offset, bytes } = change
                && *sequence > after
            {
                has_dropped = true;
                let end = *offset + bytes.len() as u64;
                if end <= content.len() {
                    return false;
                }
                *change = Change::SetLen(end);
            }
            change.apply(&mut content);
            true
        });
        self.current = content;
        self.weight = self.changes.iter().map(|(_, change)| change.weight()).sum();
        has_dropped
    }

    /// Forgets the changes that are not durable.
    pub fn discard(&mut self) {
        *self = Cache::clean(std::mem::take(&mut self.durable));
    }

    /// Keeps a part of the changes. The size follows the data, unless `size` is given.
    pub fn lose_power(&mut self, size: Option<Survival>, survival: Survival, draw: &mut Draw) {
        let mut steps = Vec::new();
        for (_, change) in &self.changes {
            if let Change::Write { offset, bytes } = change {
                let sectors = pieces(*offset, bytes.len(), SECTOR);
                steps.extend(sectors.map(|(at, range)| Step::Sector(at, &bytes[range])));
            } else {
                steps.push(Step::Whole(change));
            }
        }
        // The inode on the device is the one after `reach` steps.
        let reach = size.unwrap_or(survival).reach(steps.len(), draw);
        let content = &mut self.durable;
        // Sectors that missed a write. A later version would contain it, so they get none.
        let mut stale = BTreeSet::new();
        // The first sector that a lost truncation has cut or freed.
        let mut freed = u64::MAX;
        for (index, step) in steps.into_iter().enumerate() {
            let has_inode = index < reach;
            match step {
                Step::Sector(at, _) if at / SECTOR >= freed => {}
                Step::Sector(at, bytes) if has_inode || size.is_some() || survival.reorders() => {
                    let end = at + bytes.len() as u64;
                    if has_inode && end > content.len() {
                        content.set_len(end);
                    }
                    if stale.contains(&(at / SECTOR)) || !survival.keeps(draw) {
                        stale.insert(at / SECTOR);
                    } else {
                        let within = end.min(content.len()).saturating_sub(at);
                        content.write(at, &bytes[..within as usize]);
                    }
                }
                Step::Whole(change) if has_inode => {
                    change.apply(content);
                    stale.split_off(&content.len().div_ceil(SECTOR));
                }
                Step::Whole(Change::SetLen(len)) if size.is_some() => {
                    if *len < content.len() {
                        freed = freed.min(len / SECTOR);
                    }
                }
                // What follows a lost truncation went to blocks that the inode does not have.
                _ => break,
            }
        }
        self.discard();
    }
}
