//! Text from other programs, which may have any length and any bytes.

/// The longest line of a client or a consumer, without its newline.
pub const LINE_MAX_MIB: usize = 32;

/// The most characters of a line that are shown.
const SHOWN_CHARS: usize = 300;

/// The start of a line, without control characters and the two characters that XML forbids.
pub fn printable(line: &str) -> String {
    let mut chars = line.trim_end().chars().map(|c| match c {
        '\u{fffe}' | '\u{ffff}' => char::REPLACEMENT_CHARACTER,
        c if c.is_control() => ' ',
        c => c,
    });
    let start: String = chars.by_ref().take(SHOWN_CHARS).collect();
    if chars.next().is_some() { start + "…" } else { start }
}

/// A line is longer than the limit.
#[derive(PartialEq, Eq, Debug)]
pub struct TooLong;

/// Splits a stream into lines, in linear time. The result does not depend on the sizes of the reads.
pub struct Lines {
    max_bytes: usize,
    buffer: Vec<u8>,
    /// The start of the next line.
    start: usize,
    /// The next line does not end before this position.
    searched: usize,
}

impl Default for Lines {
    fn default() -> Lines {
        Lines::new(LINE_MAX_MIB << 20)
    }
}

impl Lines {
    pub fn new(max_bytes: usize) -> Lines {
        Lines { max_bytes, buffer: Vec::new(), start: 0, searched: 0 }
    }

    pub fn push(&mut self, bytes: &[u8]) {
        self.buffer.drain(..self.start);
        self.searched -= std::mem::take(&mut self.start);
        self.buffer.extend_from_slice(bytes);
    }

    /// The next whole line, without its newline.
    pub fn pop(&mut self) -> Result<Option<Vec<u8>>, TooLong> {
        let unsearched = &self.buffer[self.searched..];
        let newline = unsearched.iter().position(|byte| *byte == b'\n');
        self.searched += newline.unwrap_or(unsearched.len());
        if self.searched - self.start > self.max_bytes {
            return Err(TooLong);
        }
        Ok(newline.map(|_| {
            let line = self.buffer[self.start..self.searched].to_vec();
            self.searched += 1;
            self.start = self.searched;
            line
        }))
    }

    /// What follows the last line that was popped.
    pub fn rest(&self) -> &[u8] {
        &self.buffer[self.start..]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_may_be_exactly_as_long_as_the_limit() {
        let mut lines = Lines::new(3);
        lines.push(b"abc");
        assert_eq!(lines.pop(), Ok(None));
        lines.push(b"\nabcd\n");
        assert_eq!(lines.pop(), Ok(Some(b"abc".to_vec())));
        assert_eq!(lines.pop(), Err(TooLong));
    }
}
