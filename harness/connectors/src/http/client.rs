//! Inputs that are HTTP requests, and outputs that are read with `GET`.
//!
//! Each request has a new connection. A server may close an idle one just as a request is sent, and
//! the outcome of that request would be unknown although no fault was injected.

use super::pages::{self, Page};
use super::reply;
use super::wire::{self, Headers};
use crate::connector::{Connector, Context, Reply, SendError, cannot_show, cannot_take};
use crate::net;
use aftermath_core::application::cells::is_beside;
use aftermath_core::application::{Destination, Message, Reading, Row, Source};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

/// What cannot be in the first line of a request. Other escapes are up to the scenario.
const NOT_IN_PATH: &AsciiSet = &CONTROLS.add(b' ');

/// The headers that say where a request ends, and that a scenario therefore cannot replace.
const FRAMING_HEADERS: &[&str] = &["connection", "content-length", "transfer-encoding"];

/// The most characters of a response's body that an error shows.
const SHOWN_LENGTH: usize = 300;

pub struct Client {
    /// The nodes in the order in which they are tried.
    nodes: Vec<String>,
    port: u16,
    timeout: Duration,
    /// The further headers of an output, and whether they are needed.
    headers: BTreeMap<String, String>,
    sends_headers: Cell<bool>,
}

struct Response {
    status: u16,
    body: Vec<u8>,
    headers: Headers,
}

impl Client {
    pub fn new(nodes: &[String], port: u16, context: &Context) -> Client {
        Client {
            nodes: nodes.to_vec(),
            port,
            timeout: context.timeout,
            headers: BTreeMap::new(),
            sends_headers: Cell::new(false),
        }
    }

    /// Makes an attempt at the first node. If it fails, the next attempt goes to the next node.
    fn at_node<T>(
        &mut self,
        attempt: impl FnOnce(&Client, &str) -> Result<T, SendError>,
    ) -> Result<T, SendError> {
        let Some(node) = self.nodes.first() else {
            return Err(SendError::Rejected("there is no node to send the request to".to_string()));
        };
        let result = attempt(self, node);
        if result.is_err() {
            self.nodes.rotate_left(1);
        }
        result
    }

    fn connect(&self, node: &str) -> Result<TcpStream, SendError> {
        net::connect(node, self.port, self.timeout)
            .map_err(|error| SendError::NotDelivered(error.to_string()))
    }

    fn get(&self, node: &str, path: &str) -> Result<Page, SendError> {
        let mut headers =
            if self.sends_headers.get() { self.headers.clone() } else { BTreeMap::new() };
        if !headers.keys().any(|name| name.eq_ignore_ascii_case("accept")) {
            headers.insert("Accept".to_string(), "application/json, */*".to_string());
        }
        let request = Message { path: path.to_string(), headers, ..Message::default() };
        let response = self.exchange(node, "GET", &request)?;
        match response.status {
            200..300 => {
                let link = response.headers.get("link").map(String::from);
                Ok(Page { body: response.body, link })
            }
            300..=399 | 401 | 403
                if !self.headers.is_empty() && !self.sends_headers.replace(true) =>
            {
                self.get(node, path)
            }
            _ => Err(SendError::Rejected(response.describe())),
        }
    }

    fn exchange(&self, node: &str, method: &str, message: &Message) -> Result<Response, SendError> {
        let request = encode(&format!("{node}:{}", self.port), method, message)?;
        let mut stream = self.connect(node)?;
        let deadline = Instant::now() + self.timeout;
        stream.write_all(request.as_bytes())?;
        Ok(read_response(&mut BufReader::new(Limited { stream, deadline }), method)?)
    }
}

impl Connector for Client {
    /// Succeeds if any node listens, since a standby may not.
    fn ping(&mut self) -> io::Result<()> {
        for _ in 1..self.nodes.len() {
            if self.at_node(Client::connect).is_ok() {
                return Ok(());
            }
        }
        self.at_node(Client::connect)?;
        Ok(())
    }

    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        let Destination::Http { method, .. } = destination else {
            return Err(cannot_take(destination));
        };
        self.at_node(|client, node| client.exchange(node, method, message)?.outcome())
    }

    fn send_for_reply(
        &mut self,
        destination: &Destination,
        message: &Message,
    ) -> (Result<(), SendError>, Reply) {
        let mut reply = Reply::default();
        let Destination::Http { method, .. } = destination else {
            return (Err(cannot_take(destination)), reply);
        };
        let outcome = self.at_node(|client, node| {
            let response = client.exchange(node, method, message)?;
            reply = reply::of(response.status, &response.headers, &response.body);
            response.outcome()
        });
        (outcome, reply)
    }

    fn set_headers(&mut self, headers: BTreeMap<String, String>, are_borrowed: bool) {
        self.headers = headers;
        *self.sends_headers.get_mut() |= !are_borrowed;
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let mut rows = self.read_whole(source)?.rows;
        rows.retain(|row| !is_beside(row));
        Ok(rows)
    }

    fn read_whole(&mut self, source: &Source) -> io::Result<Reading> {
        let Source::Http { path, .. } = source else {
            return Err(cannot_show(source));
        };
        Ok(self.at_node(|client, node| pages::read(path, &mut |path| client.get(node, path)))?)
    }
}

impl Response {
    /// What it means for the input that it answers.
    fn outcome(&self) -> Result<(), SendError> {
        match self.status {
            // These two ask for the same request at another address, so it has had no effect.
            307 | 308 => Err(SendError::NotDelivered(self.describe())),
            200..400 => Ok(()),
            408 | 425 | 429 => Err(SendError::Unknown(self.describe())),
            409 | 423 => Err(SendError::Conflict(self.describe())),
            400..500 => Err(SendError::Rejected(self.describe())),
            _ => Err(SendError::Unknown(self.describe())),
        }
    }

    /// The status and the start of the body, on one line.
    fn describe(&self) -> String {
        let body = String::from_utf8_lossy(&self.body);
        let words: Vec<&str> = body.split_whitespace().collect();
        let start: String = words.join(" ").chars().take(SHOWN_LENGTH).collect();
        let separator = if start.is_empty() { "" } else { ": " };
        format!("HTTP status {}{separator}{start}", self.status)
    }
}

fn encode(host: &str, method: &str, message: &Message) -> Result<String, SendError> {
    let slash = if message.path.starts_with('/') { "" } else { "/" };
    let path = utf8_percent_encode(&message.path, NOT_IN_PATH);
    let mut request = format!("{method} {slash}{path} HTTP/1.1\r\n");
    if !message.headers.keys().any(|name| name.eq_ignore_ascii_case("host")) {
        request.push_str(&format!("Host: {host}\r\n"));
    }
    for (name, value) in &message.headers {
        if name.contains(['\r', '\n']) || value.contains(['\r', '\n']) {
            return Err(SendError::Rejected(format!("the header {name:?} has a line break")));
        }
        if !FRAMING_HEADERS.contains(&name.to_ascii_lowercase().as_str()) {
            request.push_str(&format!("{name}: {value}\r\n"));
        }
    }
    if !message.body.is_empty() || !matches!(method, "GET" | "HEAD") {
        request.push_str(&format!("Content-Length: {}\r\n", message.body.len()));
    }
    Ok(format!("{request}Connection: close\r\n\r\n{}", message.body))
}

fn read_response(reader: &mut impl BufRead, method: &str) -> io::Result<Response> {
    loop {
        let head = wire::read_head(reader)?;
        let mut headers = [httparse::EMPTY_HEADER; wire::HEADERS_MAX];
        let mut parsed = httparse::Response::new(&mut headers);
        parsed.parse(&head).map_err(|_| wire::malformed())?;
        let status = parsed.code.ok_or_else(wire::malformed)?;
        if status < 200 {
            continue;
        }
        let headers = Headers::new(parsed.headers);
        if !wire::has_body(method, status) {
            return Ok(Response { status, body: Vec::new(), headers });
        }
        let body = match wire::read_body(reader, &headers)? {
            Some(body) => body,
            None => read_until_closed(reader)?,
        };
        return Ok(Response { status, body, headers });
    }
}

fn read_until_closed(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut body = Vec::new();
    match reader.read_to_end(&mut body) {
        // A server that has not read all of the request closes the connection with a reset.
        Err(error) if error.kind() != ErrorKind::ConnectionReset => Err(error),
        _ => Ok(body),
    }
}

/// A socket with a deadline for all reads together, since a response can be an endless stream.
struct Limited {
    stream: TcpStream,
    deadline: Instant,
}

impl Read for Limited {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if Instant::now() >= self.deadline {
            return Err(io::Error::new(ErrorKind::TimedOut, "the response did not end in time"));
        }
        self.stream.read(buffer)
    }
}
