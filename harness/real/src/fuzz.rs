//! What must hold for any bytes from a cluster's client or from a consumer of the embedded engine.
//! `tests/fuzz` and a seeded test check it.

use crate::cluster::client::answer::{Answers, is_greeting};
use crate::os::text::{Lines, TooLong};
use crate::queues::engines::embedded::request::Requests;
use aftermath_core::check::{Outcome, Value};
use serde_json::Value as Json;
use std::io::ErrorKind;

/// Reads `data` in both protocols. Returns the number of valid answers and requests.
///
/// # Panics
/// If a property does not hold.
pub fn protocol(data: &[u8]) -> usize {
    splits_like_a_slice(data, 1 + data.len() % 13);
    let answers = data.split(|byte| *byte == b'\n').filter(|line| is_answer(line));
    answers.count() + requests(data)
}

/// The lines, and the first that is too long, do not depend on the size of the reads.
fn splits_like_a_slice(data: &[u8], read_bytes: usize) {
    const MAX_BYTES: usize = 100;
    let mut expected = data.split(|byte| *byte == b'\n');
    let mut lines = Lines::new(MAX_BYTES);
    for chunk in data.chunks(read_bytes) {
        lines.push(chunk);
        while let Some(line) = lines.pop().transpose() {
            let expected = expected.next().expect("the data has that line");
            if expected.len() > MAX_BYTES {
                return assert_eq!(line, Err(TooLong));
            }
            assert_eq!(line.as_deref(), Ok(expected));
        }
    }
    assert!(lines.rest().len() <= MAX_BYTES);
    assert!(expected.eq([lines.rest()]));
}

fn is_answer(line: &[u8]) -> bool {
    // Keys with this prefix are private to serde_json.
    let is_comparable = !String::from_utf8_lossy(line).contains("$serde_json");
    let json = serde_json::from_slice::<Json>(line).ok().filter(|_| is_comparable);
    let field = |name| json.as_ref().map(|json| Value::from_json(&json[name]));
    let is_one = field("protocol").map(|version| version == Value::Int(1));
    let greets = is_greeting(line);
    assert!(is_one != Some(false) || !greets);
    let parsed = Answers::default().parse(line, 7);
    // A limit never changes an answer.
    let limited = Answers::new(500).parse(line, 7);
    assert!(limited == parsed || limited.is_err_and(|why| why.to_string().contains("MiB")));
    let (outcome, pending) = match parsed {
        Ok(answer) => answer,
        Err(why) => {
            is_printable(&why.to_string());
            return false;
        }
    };
    let kind = match &outcome {
        Outcome::Ok(value) => {
            assert!(field("value").is_none_or(|expected| expected == *value));
            "ok"
        }
        Outcome::Fail(error) | Outcome::Unknown(error) => {
            is_printable(error);
            if matches!(outcome, Outcome::Fail(_)) { "fail" } else { "unknown" }
        }
    };
    assert!(field("type").is_none_or(|expected| expected == kind.into()));
    assert!(field("id").is_none_or(|id| id.is_null() || id == 7.into()));
    assert!(field("pending").is_none_or(|it| it == pending.into() || it.is_null() && pending == 0));
    // The controller hands it over inside four levels of JSON.
    let sent = vec![vec![vec![vec![outcome]]]];
    let handed = serde_json::to_vec(&sent).expect("all keys are strings");
    assert_eq!(serde_json::from_slice(&handed).ok(), Some(sent));
    true
}

/// The number of requests before the end or the first error.
fn requests(data: &[u8]) -> usize {
    let mut requests = Requests::new(data);
    let mut count = 0;
    loop {
        match requests.read() {
            Ok(None) => return count,
            Ok(Some(request)) => {
                let line = serde_json::to_vec(&request).expect("all keys are strings");
                assert_eq!(Requests::new(&line[..]).read().ok(), Some(Some(request)));
                count += 1;
            }
            Err(error) => {
                assert_eq!(error.kind(), ErrorKind::InvalidData);
                is_printable(&error.to_string());
                return count;
            }
        }
    }
}

fn is_printable(text: &str) {
    let is_clean = !text.contains(|c: char| c.is_control() || c == '\u{ffff}');
    assert!(is_clean && text.chars().count() < 500, "{text:?}");
}

#[cfg(test)]
mod tests {
    use super::protocol;
    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::{Index, select};
    use proptest::test_runner::{Config, RngSeed};

    const REQUESTS: &[&str] = &[
        r#"{"take": 16}"#,
        r#"{"acknowledge":[1,18446744073709551615]}"#,
        r#"{"publish":[{"id":0,"key":"7","value":"\u001b"}]}"#,
        r#""count""#,
    ];
    const ANSWERS: &[&str] = &[
        r#"{"id":7,"type":"ok","value":[17,1.5,1e30,{"b":null,"a":true,"b":"x"}],"pending":3}"#,
        r#"{"type":"fail","error":"\u001b[2J\uffff"}"#,
        r#"{"type":"unknown","error":{"code":[5]},"protocol":1}"#,
    ];
    const PIECES: &[&[u8]] = &[
        b"",
        b"\n",
        b"\r",
        b"\"",
        b"\\",
        b"[",
        b"]",
        b"{",
        b"}",
        b",",
        b":",
        b"-",
        b"9",
        b"e9",
        b"\\ud83d",
        b"\xff",
        b"\0",
        b"\xef\xbf\xbf",
        b"null",
    ];

    proptest! {
        #![proptest_config(Config {
            rng_seed: RngSeed::Fixed(1),
            failure_persistence: None,
            ..Config::with_cases(2_000)
        })]

        #[test]
        fn whole_lines_are_read_and_damaged_ones_are_read_or_rejected(
            requests in vec(select(REQUESTS), 0..3),
            answers in vec(select(ANSWERS), 0..3),
            edits in vec((any::<Index>(), 0..3usize, select(PIECES)), 1..4),
        ) {
            let lines = [requests, answers].concat();
            let mut bytes = lines.join("\n").into_bytes();
            prop_assert_eq!(protocol(&bytes), lines.len());
            for (at, removed, piece) in edits {
                let at = at.index(bytes.len() + 1);
                bytes.splice(at..bytes.len().min(at + removed), piece.iter().copied());
                protocol(&bytes);
            }
        }
    }
}
