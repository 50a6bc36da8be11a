//! The output of a host. It is kept in memory, and cut in the middle if it is long.

use crate::cluster::threads::Lock;
use crate::os::text::printable;
use std::collections::{BTreeMap, VecDeque};
use std::io::{self, Write};
use std::sync::Arc;
use std::time::Instant;

/// The bytes that are kept of each end of a log.
const KEPT_BYTES: usize = 1 << 20;

const EXCERPT_LINES: usize = 10;
const TRACE_LINES: usize = 30;
const EXCERPT_BYTES: usize = 8 << 10;

/// Starts the lines that aftermath adds.
const NOTE: &str = "[aftermath] ";

/// The line that aftermath adds before each start but the first.
pub const RESTARTED: &str = "restarted";

#[derive(Clone, Default)]
pub struct Log(Arc<Lock<Text>>);

#[derive(Default)]
struct Text {
    head: Vec<u8>,
    omitted: usize,
    tail: VecDeque<u8>,
    /// The number of lines, the omitted ones included.
    lines: usize,
    /// When the bytes from each offset on were written.
    times: BTreeMap<usize, Instant>,
}

impl Log {
    /// Adds a line of aftermath's own.
    pub fn note(&self, text: &str) {
        self.append(format!("{NOTE}{text}\n").as_bytes());
    }

    fn append(&self, bytes: &[u8]) {
        let mut text = self.0.lock();
        let offset = text.head.len() + text.omitted + text.tail.len();
        text.times.insert(offset, Instant::now());
        text.lines += bytes.iter().filter(|byte| **byte == b'\n').count();
        let (head, tail) = bytes.split_at(bytes.len().min(KEPT_BYTES - text.head.len()));
        text.head.extend(head);
        text.tail.extend(tail);
        let excess = text.tail.len().saturating_sub(KEPT_BYTES);
        text.tail.drain(..excess);
        text.omitted += excess;
        let gap = KEPT_BYTES..=KEPT_BYTES + text.omitted;
        while let Some((&unused, _)) = text.times.range(gap.clone()).nth_back(1) {
            text.times.remove(&unused);
        }
    }

    /// The number of lines that have been written.
    pub fn line_count(&self) -> usize {
        self.0.lock().lines
    }

    /// Each line with the time at which it was begun.
    fn timed_lines(&self) -> Vec<(Instant, Vec<u8>)> {
        let contents = self.contents();
        let text = self.0.lock();
        let mut at = 0;
        let tail_at = contents.len() - text.tail.len();
        let timed = contents.split_inclusive(|byte| *byte == b'\n').filter_map(|line| {
            let in_tail = KEPT_BYTES + text.omitted + usize::saturating_sub(at, tail_at);
            let offset = if at < KEPT_BYTES { at } else { in_tail };
            at += line.len();
            Some((*text.times.range(..=offset).next_back()?.1, line.trim_ascii_end().to_vec()))
        });
        timed.collect()
    }

    pub fn contents(&self) -> Vec<u8> {
        let text = self.0.lock();
        let gap = (text.omitted > 0).then(|| format!("\n{NOTE}{} bytes omitted\n", text.omitted));
        let (front, back) = text.tail.as_slices();
        [&text.head, gap.unwrap_or_default().as_bytes(), front, back].concat()
    }

    /// The last lines, indented and each after a line break, for the end of an error message.
    pub fn excerpt(&self) -> String {
        last_lines(&self.end(), EXCERPT_LINES)
    }

    fn end(&self) -> String {
        let contents = self.contents();
        String::from_utf8_lossy(&contents[contents.len().saturating_sub(EXCERPT_BYTES)..])
            .into_owned()
    }

    /// A sentence with the last lines, for the end of an error message.
    pub fn ending(&self, host: &str) -> String {
        sentence(host, &self.excerpt())
    }

    /// The same with only what the host has written since its last restart, and with room for a whole
    /// stack trace.
    pub fn last_start(&self, host: &str) -> String {
        let end = self.end();
        let since_restart = end.rsplit(&format!("{NOTE}{RESTARTED}\n")).next().unwrap_or_default();
        sentence(host, &last_lines(since_restart, TRACE_LINES))
    }
}

fn last_lines(text: &str, count: usize) -> String {
    let lines = text.lines().filter(|line| !line.trim().is_empty() && !line.starts_with(NOTE));
    let lines: Vec<String> = lines.map(|line| format!("\n    {}", printable(line))).collect();
    lines[lines.len().saturating_sub(count)..].concat()
}

fn sentence(host: &str, excerpt: &str) -> String {
    match excerpt {
        "" => format!("{host}.log is empty"),
        lines => format!("{host}.log ends with:{lines}"),
    }
}

/// The lines of all hosts in the order of their times, which count from `origin`.
pub fn merge(logs: &[(String, &Log)], origin: Instant) -> Vec<u8> {
    let width = logs.iter().map(|(host, _)| host.len()).max().unwrap_or(0);
    let mut lines = Vec::new();
    for (host, log) in logs {
        lines.extend(log.timed_lines().into_iter().map(|(time, line)| (time, host, line)));
    }
    lines.sort_by_key(|(time, ..)| *time);
    let lines = lines.iter().map(|(time, host, line)| {
        let seconds = (*time - origin).as_secs_f64() - (origin - *time).as_secs_f64();
        [format!("{seconds:11.6} {host:width$} | ").as_bytes(), line, b"\n"].concat()
    });
    Vec::from_iter(lines).concat()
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
        let timed = log.timed_lines();
        assert_eq!(timed.len(), contents.split_inclusive(|byte| *byte == b'\n').count());
        assert!(timed.is_sorted_by_key(|(time, _)| *time));
    }
}
