//! The copy of a file in real memory that its mappings show, and how it differs from the page cache.

use super::cache::{Change, SECTOR};
use super::content::{Content, PAGE};
use super::types::Handle;
use aftermath_interpose::files::Memory;
use std::collections::BTreeSet;
use std::ops::Range;

/// Up to so many pages are compared without asking where the holes are.
const FEW_PAGES: u64 = 16;

pub(super) struct Mirror {
    pub memory: Box<dyn Memory>,
    /// Keeps the file open, as a mapping does.
    pub handle: Handle,
    /// Whether any mapping can store to it, if only after an `mprotect`.
    pub takes_stores: bool,
}

impl Mirror {
    pub fn apply(&self, change: &Change) {
        match change {
            Change::Write { offset, bytes } => self.memory.write(*offset, bytes),
            Change::SetLen(len) => self.memory.set_len(*len),
            Change::Replace(content) => self.show(content),
        }
    }

    /// Makes the memory equal to `content`.
    pub fn show(&self, content: &Content) {
        self.memory.set_len(content.len());
        self.compare(content, 0..content.len(), |at, _, cached| self.memory.write(at, cached));
    }

    /// The sectors in the pages of `range` that stores have changed since `content`, as writes.
    pub fn stores(&self, content: &Content, range: Range<u64>) -> Vec<Change> {
        let mut stores = Vec::new();
        self.compare(content, range, |at, mapped, cached| {
            let sectors = mapped.chunks(SECTOR as usize).zip(cached.chunks(SECTOR as usize));
            for ((new, old), index) in sectors.zip(0..) {
                if new != old {
                    stores.push(Change::Write { offset: at + index * SECTOR, bytes: new.into() });
                }
            }
        });
        stores
    }

    /// Passes on each page of `range` that differs: its offset, and its bytes here and in `content`.
    fn compare(
        &self,
        content: &Content,
        range: Range<u64>,
        mut each: impl FnMut(u64, &[u8], &[u8]),
    ) {
        let mut mapped = [0; PAGE as usize];
        let mut cached = [0; PAGE as usize];
        let pages = range.start / PAGE..range.end.min(content.len()).div_ceil(PAGE);
        for page in self.without_holes(content, pages) {
            let len = content.read(page * PAGE, &mut cached);
            self.memory.read(page * PAGE, &mut mapped[..len]);
            if mapped[..len] != cached[..len] {
                each(page * PAGE, &mapped[..len], &cached[..len]);
            }
        }
    }

    /// Those of the pages that may have data on either side.
    fn without_holes(&self, content: &Content, pages: Range<u64>) -> BTreeSet<u64> {
        if pages.end <= pages.start + FEW_PAGES {
            return pages.collect();
        }
        let first = self.memory.next_data(pages.start * PAGE);
        let extents = std::iter::successors(first, |extent| self.memory.next_data(extent.end));
        let mapped = extents.flat_map(|extent| extent.start / PAGE..extent.end.div_ceil(PAGE));
        let cached = content.stored_pages(pages.clone());
        mapped.take_while(|page| *page < pages.end).chain(cached).collect()
    }
}
