//! Requests and replies in the text protocol of NATS.

use crate::brokers::binary::malformed;
use crate::limits::HEAD;
use crate::{login, net};
use aftermath_core::servers::Server;
use serde::Deserialize;
use serde_json::json;
use std::io::{self, BufReader, ErrorKind, Write};
use std::net::TcpStream;

/// The part of the server's greeting that matters here.
#[derive(Deserialize)]
struct Greeting {
    client_id: u64,
    max_payload: usize,
}

pub struct Connection {
    stream: BufReader<TcpStream>,
    /// The prefix of the subjects on which replies arrive.
    inbox: String,
    requests: u64,
    /// The most bytes that the headers and the body of a message may have together.
    pub max_payload: usize,
}

impl Connection {
    pub fn open(stream: TcpStream, server: &Server) -> io::Result<Self> {
        let mut stream = BufReader::new(stream);
        let line = read_line(&mut stream)?;
        let greeting = line.strip_prefix("INFO ").ok_or_else(malformed)?;
        let greeting: Greeting = serde_json::from_str(greeting).map_err(|_| malformed())?;
        let mut options = json!({ "verbose": false, "headers": true, "no_responders": true });
        if !server.user.is_empty() {
            options["user"] = json!(server.user);
            options["pass"] = json!(server.password);
        } else if !server.password.is_empty() {
            options["auth_token"] = json!(server.password);
        }
        let inbox = format!("_INBOX.aftermath.{}", greeting.client_id);
        stream
            .get_mut()
            .write_all(format!("CONNECT {options}\r\nSUB {inbox}.* 1\r\n").as_bytes())?;
        Ok(Connection { stream, inbox, requests: 0, max_payload: greeting.max_payload })
    }

    /// Publishes a message, and returns the body of the first reply for which `is_answer` holds, or
    /// `None` if nothing subscribes to the subject. `headers` is empty, or a whole block of headers.
    pub fn request(
        &mut self,
        subject: &str,
        headers: &str,
        body: &str,
        is_answer: impl Fn(&[u8]) -> bool,
    ) -> io::Result<Option<Vec<u8>>> {
        self.requests += 1;
        let reply_to = format!("{}.{}", self.inbox, self.requests);
        let size = headers.len() + body.len();
        let command = match headers.len() {
            0 => format!("PUB {subject} {reply_to} {size}"),
            header_size => format!("HPUB {subject} {reply_to} {header_size} {size}"),
        };
        self.stream.get_mut().write_all(format!("{command}\r\n{headers}{body}\r\n").as_bytes())?;
        loop {
            let reply = self.receive()?;
            if reply.subject != reply_to {
                continue;
            }
            if reply.headers.starts_with(b"NATS/1.0 503") {
                return Ok(None);
            }
            if is_answer(&reply.body) {
                return Ok(Some(reply.body));
            }
        }
    }

    /// The next message. On the way, it answers the server's pings.
    fn receive(&mut self) -> io::Result<Reply> {
        loop {
            let line = read_line(&mut self.stream)?;
            let words: Vec<&str> = line.split_ascii_whitespace().collect();
            match words[..] {
                ["MSG", subject, .., size] => return self.read_reply(subject, "0", size),
                ["HMSG", subject, .., header_size, size] => {
                    return self.read_reply(subject, header_size, size);
                }
                ["PING"] => self.stream.get_mut().write_all(b"PONG\r\n")?,
                ["INFO", ..] => {}
                ["-ERR", ..] => {
                    let mut text = format!("NATS answered {line}");
                    if line.contains("Authorization Violation") {
                        text = login::refused(text);
                    }
                    return Err(io::Error::new(ErrorKind::ConnectionAborted, text));
                }
                _ => return Err(malformed()),
            }
        }
    }

    fn read_reply(&mut self, subject: &str, header_size: &str, size: &str) -> io::Result<Reply> {
        let header_size: u32 = header_size.parse().map_err(|_| malformed())?;
        let size: u32 = size.parse().map_err(|_| malformed())?;
        let body_size = size.checked_sub(header_size).ok_or_else(malformed)?;
        let headers = net::read_bytes(&mut self.stream, header_size.into())?;
        let body = net::read_bytes(&mut self.stream, body_size.into())?;
        read_line(&mut self.stream)?;
        Ok(Reply { subject: subject.to_string(), headers, body })
    }
}

struct Reply {
    subject: String,
    headers: Vec<u8>,
    body: Vec<u8>,
}

fn read_line(stream: &mut BufReader<TcpStream>) -> io::Result<String> {
    let line = String::from_utf8(HEAD.read_line(stream)?).map_err(|_| malformed())?;
    let line = line.strip_suffix("\r\n").ok_or(ErrorKind::UnexpectedEof)?;
    Ok(line.to_string())
}
