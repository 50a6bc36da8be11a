//! Reads the head and the body of an HTTP request or response. One that is cut off is an error.

use crate::limits::{HEAD, MESSAGE};
use crate::net;
use std::io::{self, BufRead, ErrorKind};

/// The most headers of a message.
pub const HEADERS_MAX: usize = 200;

/// The headers of a message.
pub struct Headers(Vec<(String, String)>);

impl Headers {
    pub fn new(parsed: &[httparse::Header]) -> Headers {
        let pairs = parsed.iter().map(|header| {
            (header.name.to_string(), String::from_utf8_lossy(header.value).into_owned())
        });
        Headers(pairs.collect())
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        let header = self.0.iter().find(|(own_name, _)| own_name.eq_ignore_ascii_case(name));
        header.map(|(_, value)| value.as_str())
    }

    /// The values of a header that may come several times.
    pub fn all(&self, name: &str) -> impl Iterator<Item = &str> {
        let headers = self.0.iter().filter(|(own_name, _)| own_name.eq_ignore_ascii_case(name));
        headers.map(|(_, value)| value.as_str())
    }

    /// Whether the value of a header has a word in small letters, in whatever case it is written.
    pub fn mentions(&self, name: &str, word: &str) -> bool {
        self.get(name).is_some_and(|value| value.to_ascii_lowercase().contains(word))
    }
}

pub fn malformed() -> io::Error {
    net::malformed("HTTP/1.1")
}

/// Whether a response with this status to this method has a body.
pub fn has_body(method: &str, status: u16) -> bool {
    method != "HEAD" && !matches!(status, 100..200 | 204 | 304)
}

/// Reads up to the blank line that ends a head.
pub fn read_head(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut head = Vec::new();
    let mut has_begun = false;
    loop {
        let line = read_line(reader)?;
        let is_blank = line.trim_ascii().is_empty();
        has_begun |= !is_blank;
        head.extend(line);
        HEAD.check(head.len())?;
        if is_blank && has_begun {
            return Ok(head);
        }
    }
}

/// Reads a body that is chunked or has a length. Returns `None` if the headers announce neither.
pub fn read_body(reader: &mut impl BufRead, headers: &Headers) -> io::Result<Option<Vec<u8>>> {
    if headers.mentions("transfer-encoding", "chunked") {
        return read_chunks(reader).map(Some);
    }
    match headers.get("content-length") {
        Some(length) => net::read_bytes(reader, length.parse().map_err(|_| malformed())?).map(Some),
        None => Ok(None),
    }
}

fn read_chunks(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut body = Vec::new();
    loop {
        let Ok(httparse::Status::Complete((_, size))) =
            httparse::parse_chunk_size(&read_line(reader)?)
        else {
            return Err(malformed());
        };
        if size == 0 {
            break;
        }
        body.append(&mut net::read_bytes(reader, size)?);
        MESSAGE.check(body.len())?;
        if read_line(reader)? != b"\r\n" {
            return Err(malformed());
        }
    }
    // Trailers may follow the last chunk.
    while !read_line(reader)?.trim_ascii().is_empty() {}
    Ok(body)
}

fn read_line(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let line = HEAD.read_line(reader)?;
    if line.ends_with(b"\n") { Ok(line) } else { Err(ErrorKind::UnexpectedEof.into()) }
}
