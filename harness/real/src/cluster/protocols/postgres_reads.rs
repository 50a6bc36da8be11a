//! Tells which requests to PostgreSQL only read, or set up their session.
//!
//! A `SELECT` can write through a function or a view, so this also collects its words, to be looked up
//! in the server's catalog. Those in strings and comments count too. That can only make a read look
//! like a write, as does every message that is split over several calls.

use super::postgres::is_first_message;
use std::collections::{BTreeMap, BTreeSet};

const READING_VERBS: [&str; 8] =
    ["select", "with", "show", "set", "begin", "start", "savepoint", "release"];

/// With one of these, such a statement writes, locks rows or fires triggers.
const WRITING_WORDS: [&str; 7] =
    ["insert", "update", "delete", "merge", "into", "share", "constraints"];

/// After one of these, the catalog may no longer have what an earlier statement used.
const DEFINING_WORDS: [&str; 3] = ["create", "alter", "drop"];

/// The server cuts longer names.
const NAME_BYTES_MAX: usize = 63;

pub type Words = BTreeSet<String>;

/// The requests of one connection so far.
#[derive(Default)]
pub struct PostgresReads {
    /// The words of the prepared statements and of the portals that only read.
    statements: BTreeMap<Vec<u8>, Words>,
    portals: BTreeMap<Vec<u8>, Words>,
    /// The words since the last `Sync`, which commits all of those statements.
    unsynced: Words,
    has_unsynced_write: bool,
    /// The start of a message that is not whole yet.
    rest: Vec<u8>,
    is_lost: bool,
    /// Whether the last call may have changed the catalog.
    pub has_defined: bool,
}

/// The words of a statement or a name, in lower case.
pub fn words_of(text: &str) -> impl Iterator<Item = String> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && letter != '_');
    words.filter(|word| !word.is_empty()).map(str::to_lowercase)
}

impl PostgresReads {
    /// Takes the bytes that the client sends in one call. Returns their words, unless they may write.
    pub fn send(&mut self, bytes: &[u8]) -> Option<Words> {
        self.has_defined = false;
        if self.is_lost {
            return None;
        }
        let mut only_reads = self.rest.is_empty();
        if only_reads && bytes.first_chunk().is_some_and(|start| is_first_message(*start)) {
            // A cancellation has this length, and hits another connection.
            return (bytes.len() != 16).then(Words::new);
        }
        let mut words = Words::new();
        let mut input = std::mem::take(&mut self.rest);
        input.extend(bytes);
        let mut start = 0;
        while let Some(&[kind, ref length @ ..]) = input[start..].first_chunk::<5>() {
            let end = start + 1 + u32::from_be_bytes(*length) as usize;
            // The connection is encrypted.
            if !kind.is_ascii_alphabetic() || end < start + 5 {
                self.is_lost = true;
                return None;
            }
            let Some(body) = input.get(start + 5..end) else { break };
            match self.message(kind, body) {
                Some(own) => self.unsynced.extend(own),
                None => self.has_unsynced_write = true,
            }
            only_reads &= !self.has_unsynced_write;
            if matches!(kind, b'S' | b'Q') {
                words.append(&mut self.unsynced);
                self.has_unsynced_write = false;
            }
            start = end;
        }
        input.drain(..start);
        self.rest = input;
        words.extend(self.unsynced.iter().cloned());
        (only_reads && self.rest.is_empty()).then_some(words)
    }

    fn message(&mut self, kind: u8, body: &[u8]) -> Option<Words> {
        let mut fields = body.split(|byte| *byte == 0);
        let first = fields.next()?;
        match kind {
            b'Q' => self.statement(first),
            b'P' => {
                self.statements.remove(first);
                let words = self.statement(fields.next()?)?;
                self.statements.insert(first.to_vec(), words.clone());
                Some(words)
            }
            b'B' => {
                self.portals.remove(first);
                let words = self.statements.get(fields.next()?)?;
                self.portals.insert(first.to_vec(), words.clone());
                Some(words.clone())
            }
            b'E' => self.portals.get(first).cloned(),
            // Close, Describe, Flush, Sync, Terminate and a password.
            b'C' | b'D' | b'H' | b'S' | b'X' | b'p' => Some(Words::new()),
            _ => None,
        }
    }

    fn statement(&mut self, text: &[u8]) -> Option<Words> {
        let text = str::from_utf8(text).ok()?;
        let words = Words::from_iter(words_of(text));
        self.has_defined |= DEFINING_WORDS.iter().any(|word| words.contains(*word));
        let mut verbs = text.split(';').filter_map(|part| part.split_whitespace().next());
        let only_reads = verbs.all(|verb| READING_VERBS.contains(&&*verb.to_lowercase()))
            && !WRITING_WORDS.iter().any(|word| words.contains(*word));
        let has_plain_names =
            !text.contains("&\"") && words.iter().all(|word| word.len() <= NAME_BYTES_MAX);
        (only_reads && has_plain_names).then_some(words)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(kind: u8, body: &str) -> Vec<u8> {
        [&[kind][..], &(body.len() as u32 + 4).to_be_bytes(), body.as_bytes()].concat()
    }

    fn query(text: &str) -> Option<Words> {
        PostgresReads::default().send(&message(b'Q', &format!("{text}\0")))
    }

    #[test]
    fn a_read_has_its_words_and_a_hidden_write_has_none() {
        assert!(query("BEGIN; SELECT \"Debit\"(1)").unwrap().contains("debit"));
        for text in [
            "select 1; commit",
            "/* select */ truncate t",
            "with gone as (delete from t returning *) select * from gone",
            "select * from jobs for update skip locked",
            "select 1 into t",
            "select U&\"d\\0065bit\"(1)",
        ] {
            assert_eq!(query(text), None, "{text}");
        }
    }

    #[test]
    fn a_sync_counts_as_the_statements_that_it_commits() {
        let mut reads = PostgresReads::default();
        let mut sync_after = |text: &str| {
            let parse = message(b'P', &format!("s\0{text}\0"));
            reads.send(&[parse, message(b'S', "")].concat());
            reads.send(&[message(b'B', "\0s\0"), message(b'E', "\0"), message(b'H', "")].concat());
            reads.send(&message(b'S', ""))
        };
        assert!(sync_after("select debit(1)").unwrap().contains("debit"));
        assert_eq!(sync_after("update t set n = 1"), None);
    }
}
