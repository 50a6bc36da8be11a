//! The output of a host. It is kept in memory, and cut in the middle if it is long.

use super::sync::Lock;
use crate::os::text::printable;
use std::collections::VecDeque;
use std::io::{self, Write};
use std::sync::Arc;

/// The bytes that are kept of each end of a log.
const KEPT_BYTES: usize = 1 << 20;

const EXCERPT_LINES: usize = 10;
const EXCERPT_BYTES: usize = 8 << 10;

/// Starts the lines that aftermath adds.
const NOTE: &str = "[aftermath] ";

#[derive(Clone, Default)]
pub struct Log(Arc<Lock<Text>>);

#[derive(Default)]
struct Text {
    head: Vec<u8>,
    omitted: usize,
    tail: VecDeque<u8>,
}

impl Log {
    /// Adds a line of aftermath's own.
    pub fn note(&self, text: &str) {
        self.append(format!("{NOTE}{text}\n").as_bytes());
    }

    fn append(&self, bytes: &[u8]) {
        let mut text = self.0.lock();
        let (head, tail) = bytes.split_at(bytes.len().min(KEPT_BYTES - text.head.len()));
        text.head.extend(head);
        text.tail.extend(tail);
        let excess = text.tail.len().saturating_sub(KEPT_BYTES);
        text.tail.drain(..excess);
        text.omitted += excess;
    }

    pub fn contents(&self) -> Vec<u8> {
        let text = self.0.lock();
        let gap = (text.omitted > 0).then(|| format!("\n{NOTE}{} bytes omitted\n", text.omitted));
        let (front, back) = text.tail.as_slices();
        [&text.head, gap.unwrap_or_default().as_bytes(), front, back].concat()
    }

    /// The last lines, indented and each after a line break, for the end of an error message.
    pub fn excerpt(&self) -> String {
        let contents = self.contents();
        let end =
            String::from_utf8_lossy(&contents[contents.len().saturating_sub(EXCERPT_BYTES)..]);
        let lines = end.lines().filter(|line| !line.trim().is_empty() && !line.starts_with(NOTE));
        let lines: Vec<String> = lines.map(|line| format!("\n    {}", printable(line))).collect();
        lines[lines.len().saturating_sub(EXCERPT_LINES)..].concat()
    }

    /// A sentence with the last lines, for the end of an error message.
    pub fn ending(&self, host: &str) -> String {
        match self.excerpt().as_str() {
            "" => format!("{host}.log is empty"),
            lines => format!("{host}.log ends with:{lines}"),
        }
    }
}

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.append(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_log_keeps_both_ends() {
        let log = Log::default();
        log.append(b"first\n");
        log.append(&vec![b'x'; 3 * KEPT_BYTES]);
        log.append(b"\nlast\x1b[2J\n");
        log.note("killed");
        let contents = log.contents();
        assert!(contents.starts_with(b"first\n") && contents.len() < 2 * KEPT_BYTES + 100);
        assert!(log.excerpt().ends_with("x…\n    last [2J"), "{}", log.excerpt());
    }
}
