//! The bytes of a file, in pages that copies share. Holes take no memory.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

pub(super) const PAGE: u64 = 4096;

/// All bytes of a file, whatever its size.
pub(super) const WHOLE: Range<u64> = 0..u64::MAX;

#[derive(Clone, Default)]
pub(super) struct Content {
    len: u64,
    /// Pages by index. What is missing of a page is zeros.
    pages: BTreeMap<u64, Arc<Vec<u8>>>,
}

/// Splits `len` bytes at `offset` of a file at the multiples of `unit`. Yields each piece's offset
/// in the file and its range within the bytes.
pub(super) fn pieces(
    offset: u64,
    len: usize,
    unit: u64,
) -> impl Iterator<Item = (u64, Range<usize>)> {
    let mut done = 0;
    std::iter::from_fn(move || {
        let at = offset + done as u64;
        let start = done;
        done = len.min(done + (unit - at % unit) as usize);
        (start < len).then_some((at, start..done))
    })
}

impl Content {
    pub fn len(&self) -> u64 {
        self.len
    }

    /// The indices in this range of the pages that are not holes.
    pub fn stored_pages(&self, indices: Range<u64>) -> impl Iterator<Item = u64> {
        self.pages.range(indices).map(|(index, _)| *index)
    }

    /// Returns the number of bytes read, which is short only at the end of the file.
    pub fn read(&self, offset: u64, buffer: &mut [u8]) -> usize {
        let len = self.len.saturating_sub(offset).min(buffer.len() as u64) as usize;
        for (at, range) in pieces(offset, len, PAGE) {
            let page = self.pages.get(&(at / PAGE));
            let stored = page.and_then(|page| page.get((at % PAGE) as usize..)).unwrap_or_default();
            let (data, zeros) = buffer[range.clone()].split_at_mut(stored.len().min(range.len()));
            data.copy_from_slice(&stored[..data.len()]);
            zeros.fill(0);
        }
        len
    }

    pub fn write(&mut self, offset: u64, bytes: &[u8]) {
        for (at, range) in pieces(offset, bytes.len(), PAGE) {
            let page = Arc::make_mut(self.pages.entry(at / PAGE).or_default());
            let start = (at % PAGE) as usize;
            let end = start + range.len();
            if page.len() < end {
                page.resize(end, 0);
            }
            page[start..end].copy_from_slice(&bytes[range]);
            self.len = self.len.max(at + (end - start) as u64);
        }
    }

    pub fn set_len(&mut self, len: u64) {
        if len < self.len {
            self.pages.split_off(&len.div_ceil(PAGE));
            if let Some(last) = self.pages.get_mut(&(len / PAGE)) {
                Arc::make_mut(last).truncate((len % PAGE) as usize);
            }
        }
        self.len = len;
    }
}
