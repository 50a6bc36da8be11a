//! The requests that clients send to the embedded engine, one a line.

use crate::os::text::{LINE_MAX_MIB, Lines, TooLong, printable};
use crate::queues::engine::Message;
use serde::{Deserialize, Serialize};
use std::io::{self, ErrorKind, Read};
use std::mem::take;

const HINT: &str = r#"send {"take":N}, {"acknowledge":[PLACES]}, {"publish":[MESSAGES]} or "count", each on one line"#;

#[derive(PartialEq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Request {
    Publish(Vec<Message>),
    /// At most so many.
    Take(usize),
    /// By their places.
    Acknowledge(Vec<u64>),
    Count,
}

/// The requests of one connection.
pub struct Requests<R> {
    stream: R,
    lines: Lines,
}

impl<R: Read> Requests<R> {
    pub fn new(stream: R) -> Requests<R> {
        Requests { stream, lines: Lines::default() }
    }

    /// The next request; `None` at the end of the stream. An error of the kind `InvalidData` says
    /// what is wrong with a line.
    pub fn read(&mut self) -> io::Result<Option<Request>> {
        let invalid = |why| io::Error::new(ErrorKind::InvalidData, format!("{why}; {HINT}"));
        let too_long = |TooLong| invalid(format!("the line is longer than {LINE_MAX_MIB} MiB"));
        let mut chunk = [0; 8 << 10];
        loop {
            if let Some(line) = self.lines.pop().map_err(too_long)? {
                return serde_json::from_slice(&line).map(Some).map_err(|error| {
                    invalid(format!("invalid request: {}", printable(&error.to_string())))
                });
            }
            match self.stream.read(&mut chunk) {
                // A line that a fault has cut off is no mistake of the client.
                Ok(0) => return Ok(serde_json::from_slice(take(&mut self.lines).rest()).ok()),
                Ok(length) => self.lines.push(&chunk[..length]),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error(stream: impl Read) -> String {
        Requests::new(stream).read().unwrap_err().to_string()
    }

    #[test]
    fn an_invalid_or_endless_line_is_rejected_with_its_reason() {
        assert!(error(&b"{\"tak\":1}\n"[..]).starts_with("invalid request: unknown variant `tak`"));
        assert!(error(io::repeat(b' ')).starts_with("the line is longer than 32 MiB; send"));
    }

    #[test]
    fn a_line_that_is_cut_off_ends_the_stream() {
        let mut requests = Requests::new(&b"\"count\"\r\n{\"take\":1"[..]);
        assert_eq!(requests.read().unwrap(), Some(Request::Count));
        assert_eq!(requests.read().unwrap(), None);
    }
}
