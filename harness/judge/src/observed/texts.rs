//! The ids and values of many rows in one buffer.

use super::budget::{push, reserve};

/// Stands between the columns of an id or a value. UTF-8 does not have this byte, so
/// ("x, y", "z") differs from ("x", "y, z").
pub const BETWEEN: u8 = 0xff;

/// Stands between id and value. UTF-8 does not have it either.
pub const BEHIND_ID: u8 = 0xfe;

/// Letters of an id or a value in the evidence; the list of all differences has them whole.
const SHOWN_MAX: usize = 80;

pub struct Texts {
    /// A row is appended here, and then ended.
    pub buffer: Vec<u8>,
    bounds: Vec<usize>,
}

impl Default for Texts {
    fn default() -> Texts {
        Texts { buffer: Vec::new(), bounds: vec![0] }
    }
}

impl Texts {
    pub fn len(&self) -> usize {
        self.bounds.len() - 1
    }

    pub fn bytes(&self) -> usize {
        self.buffer.len()
    }

    #[inline]
    pub fn end_row(&mut self) {
        push(&mut self.bounds, self.buffer.len());
    }

    pub fn push(&mut self, row: &[u8]) {
        reserve(&mut self.buffer, row.len());
        self.buffer.extend(row);
        self.end_row();
    }

    pub fn extend(&mut self, more: &Texts) {
        let start = self.buffer.len();
        reserve(&mut self.buffer, more.bytes());
        reserve(&mut self.bounds, more.len());
        self.buffer.extend(&more.buffer);
        self.bounds.extend(more.bounds[1..].iter().map(|bound| start + bound));
    }

    pub fn clear(&mut self) {
        self.buffer.clear();
        self.bounds.truncate(1);
    }

    #[inline]
    pub fn row(&self, nth: u32) -> &[u8] {
        &self.buffer[self.bounds[nth as usize]..self.bounds[nth as usize + 1]]
    }

    pub fn rows(&self) -> impl Iterator<Item = &[u8]> {
        self.bounds.windows(2).map(|pair| &self.buffer[pair[0]..pair[1]])
    }

    /// Loads rows into the processor's cache. These loads overlap, where those of rows that are
    /// processed one by one would wait for each other.
    pub fn prefetch(&self, rows: impl Iterator<Item = u32> + Clone) {
        let bound = |nth: u32| self.bounds[nth as usize];
        std::hint::black_box(rows.clone().fold(0, |all, nth| all ^ bound(nth) ^ bound(nth + 1)));
        let ends = |nth: u32| self.buffer[bound(nth)] ^ self.buffer[bound(nth + 1) - 1];
        std::hint::black_box(rows.fold(0, |all, nth| all ^ ends(nth)));
    }
}

#[inline]
pub fn id(row: &[u8]) -> &[u8] {
    &row[..memchr::memchr(BEHIND_ID, row).unwrap_or(row.len())]
}

pub fn value(row: &[u8]) -> &[u8] {
    row.get(id(row).len() + 1..).unwrap_or_default()
}

/// The columns of an id or a value.
pub fn parts(text: &[u8]) -> impl Iterator<Item = &str> {
    text.split(|byte| *byte == BETWEEN).map(|part| str::from_utf8(part).expect("cells are UTF-8"))
}

/// Appends an id or a value as people read it.
pub fn show(text: &[u8], out: &mut String) {
    match str::from_utf8(text) {
        Ok(one_column) => *out += one_column,
        Err(_) => {
            for (nth, part) in parts(text).enumerate() {
                out.extend([if nth > 0 { ", " } else { "" }, part]);
            }
        }
    }
}

/// The same, cut where a line of evidence would have no end.
pub fn shortened(text: &[u8]) -> String {
    let mut shown = String::new();
    show(text, &mut shown);
    match shown.char_indices().nth(SHOWN_MAX) {
        Some((end, _)) => format!("{}…", &shown[..end]),
        None => shown,
    }
}
