//! A text as a sequence of blocks of whole lines, of which one is in memory.

use crate::decode::{Chunks, SAVE_AS_UTF8};
use crate::diagnostic::{Diagnostic, Problem, Source, utf8, whole};
use memchr::{memchr, memchr_iter, memrchr};
use std::ops::Range;

/// The longest line, in bytes.
pub const LINE_MAX: usize = 32 << 20;

const BYTE_ORDER_MARK: char = '\u{feff}';

pub struct Blocks {
    pub file: String,
    /// The present block.
    pub text: String,
    /// The number of lines above it.
    pub above: u64,
    pub is_last: bool,
    /// Whether the text may end within a character, which then becomes U+FFFD.
    pub may_be_torn: bool,
    /// Whether bytes that are not UTF-8 become U+FFFD, and whether one has.
    pub replaces_bytes: bool,
    pub has_replaced: bool,
    chunks: Chunks,
    /// The start of the line behind the block.
    rest: Vec<u8>,
    /// The number of bytes before `rest`.
    offset: u64,
}

impl Blocks {
    /// The block is empty until the first [`Blocks::advance`].
    pub fn new(file: &str, chunks: Chunks) -> Blocks {
        Blocks {
            file: file.to_string(),
            text: String::new(),
            above: 0,
            is_last: false,
            may_be_torn: false,
            replaces_bytes: false,
            has_replaced: false,
            chunks,
            rest: Vec::new(),
            offset: 0,
        }
    }

    /// Drops the `used` bytes of the block, and appends more than it keeps, so that a row which is
    /// parsed again each time takes linear time.
    pub fn advance(&mut self, used: usize) -> Result<(), Diagnostic> {
        self.above += lines(&self.text.as_bytes()[..used]);
        self.text.drain(..used);
        let mut end = 0;
        while end <= self.text.len() && !self.is_last {
            let from = self.rest.len();
            self.is_last =
                !(self.chunks)(&mut self.rest).map_err(|Problem { message, help }| Diagnostic {
                    help,
                    ..whole(&self.file, message)
                })?;
            let new = &self.rest[from..];
            if from + memchr(b'\n', new).unwrap_or(new.len()) - end > LINE_MAX {
                return Err(self.too_long(end));
            }
            end = if self.is_last {
                self.rest.len()
            } else {
                memrchr(b'\n', new).map_or(end, |last| from + last + 1)
            };
        }
        let new = match str::from_utf8(&self.rest[..end]) {
            Ok(new) => new.into(),
            Err(wrong)
                if self.may_be_torn && wrong.error_len().is_none()
                    || self.replaces_bytes && !self.rest[..end].contains(&0) =>
            {
                self.has_replaced = true;
                String::from_utf8_lossy(&self.rest[..end])
            }
            Err(_) => return Err(self.not_utf8(end)),
        };
        // Joined files may each have had a byte order mark.
        if memchr(0xef, new.as_bytes()).is_some() {
            let lines = new.split_inclusive('\n');
            self.text.extend(lines.map(|line| line.trim_start_matches(BYTE_ORDER_MARK)));
        } else {
            self.text += &new;
        }
        self.rest.drain(..end);
        self.offset += end as u64;
        Ok(())
    }

    /// A mistake at a span of the block.
    pub fn at(&self, span: Range<usize>, wrong: Problem) -> Diagnostic {
        let source = Source { file: &self.file, text: &self.text };
        below(self.above, Diagnostic { help: wrong.help, ..source.at(span, wrong.message) })
    }

    fn above_rest(&self) -> u64 {
        self.above + lines(self.text.as_bytes())
    }

    /// The error for the line that starts at this byte of `rest`.
    fn too_long(&self, start: usize) -> Diagnostic {
        let text = &String::from_utf8_lossy(&self.rest[start..start + 1_000]);
        let message = format!("the line is longer than {} MiB", LINE_MAX >> 20);
        let help = "write one row per line; split JSON objects with `jq -c . FILE`, and an array with `jq -c '.[]' FILE`";
        let wrong = Source { file: &self.file, text }.at(0..0, message);
        let above = self.above_rest() + lines(&self.rest[..start]);
        below(above, Diagnostic { help: Some(help.into()), ..wrong })
    }

    fn not_utf8(&self, end: usize) -> Diagnostic {
        let bytes = &self.rest[..end];
        let wrong = utf8(&self.file, bytes).expect_err("it is not UTF-8").remove(0);
        let at = bytes.utf8_chunks().next().map_or(0, |chunk| chunk.valid().len());
        let notes = vec![format!("byte {} is 0x{:02x}", self.offset + at as u64, bytes[at])];
        below(self.above_rest(), Diagnostic { notes, help: Some(SAVE_AS_UTF8.into()), ..wrong })
    }
}

/// The number of line ends.
pub fn lines(text: &[u8]) -> u64 {
    memchr_iter(b'\n', text).count() as u64
}

fn below(lines: u64, mut wrong: Diagnostic) -> Diagnostic {
    wrong.place.iter_mut().for_each(|place| place.line += lines as usize);
    wrong
}
