//! Conversations of hand-built messages, one file for each protocol.
//!
//! Every conversation is also replayed in pieces, where it must give the same names, and with
//! random damage, where it must not panic.

mod amqp;
mod http;
mod kafka;
mod mysql;
mod nats;
mod postgres;
mod redis;
mod sql;
mod streams;
mod text;

use super::Content::{Data, Empty, Error};
use super::Direction::{ToClient, ToServer};
use super::Meaning::{Partial, Unknown};
use super::input::KEPT;
use super::{Content, Conversation, Direction, Meaning};

/// The bytes of one call, and what they must mean.
struct Call {
    direction: Direction,
    bytes: Vec<u8>,
    meaning: Meaning,
    /// A call with several named messages means something else when it is split.
    is_divisible: bool,
}

impl Call {
    fn indivisible(self) -> Self {
        Self { is_divisible: false, ..self }
    }
}

fn client(bytes: impl AsRef<[u8]>, meaning: Meaning) -> Call {
    Call { direction: ToServer, bytes: bytes.as_ref().to_vec(), meaning, is_divisible: true }
}

fn server(bytes: impl AsRef<[u8]>, meaning: Meaning) -> Call {
    Call { direction: ToClient, ..client(bytes, meaning) }
}

fn message(name: &str) -> Meaning {
    Meaning::Message(name.to_owned())
}

fn reply(request: &str, content: Content) -> Meaning {
    Meaning::Reply { request: request.to_owned(), content }
}

/// Returns text that is too long to be kept.
fn large_text() -> String {
    "x".repeat(3 * KEPT)
}

/// A xorshift generator, so that every run of the tests sees the same bytes.
struct Random(u64);

impl Random {
    fn below(&mut self, limit: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        self.0 as usize % limit
    }
}

#[track_caller]
fn check(calls: &[Call]) {
    for piece_length in [usize::MAX, 1, 2, 3, 7, 20] {
        check_in_pieces(calls, piece_length);
    }
    let mut random = Random(1);
    for _ in 0..100 {
        replay_damaged(calls, &mut random);
    }
}

#[track_caller]
fn check_in_pieces(calls: &[Call], piece_length: usize) {
    let mut conversation = Conversation::default();
    for (index, call) in calls.iter().enumerate() {
        let length = match call.bytes.len() {
            _ if !call.is_divisible => usize::MAX,
            ..KEPT => piece_length,
            _ => piece_length.saturating_mul(1000),
        };
        let pieces = call.bytes.chunks(length);
        let mut meanings: Vec<_> =
            pieces.map(|piece| conversation.observe(call.direction, piece)).collect();
        let last = meanings.pop().expect("a call has bytes");
        assert_eq!(last, call.meaning, "call {index} in pieces of {length}");
        let is_quiet =
            |early: &Meaning| *early == Partial || (*early == Unknown && last == Unknown);
        assert!(meanings.iter().all(is_quiet), "call {index} in pieces of {length}: {meanings:?}");
    }
}

/// Replays the calls with changed, missing and misdirected bytes. Names must stay printable.
fn replay_damaged(calls: &[Call], random: &mut Random) {
    let mut conversation = Conversation::default();
    for call in calls {
        let mut bytes = call.bytes.clone();
        let mut direction = call.direction;
        let place = random.below(bytes.len().min(200));
        match random.below(3 * calls.len()) {
            0 | 1 => bytes[place] = random.below(256) as u8,
            2 => bytes[place] = [0, 1, 0xff, b'0', b'\n'][random.below(5)],
            3 => bytes.truncate(random.below(bytes.len())),
            4 => direction = [ToServer, ToClient][random.below(2)],
            5 => bytes = calls[random.below(calls.len())].bytes.clone(),
            _ => {}
        }
        if let Meaning::Message(name) | Meaning::Reply { request: name, .. } =
            conversation.observe(direction, &bytes)
        {
            assert!((1..=60).contains(&name.chars().count()), "{name:?}");
            assert!(!name.contains(char::is_control), "{name:?}");
        }
    }
}
