//! Inputs that are HTTP requests, and outputs that are read with `GET`.
//!
//! Each request has a new connection. A server may close an idle one just as a request is sent, and
//! the outcome of that request would be unknown although no fault was injected.

use super::pages::{self, Page};
use super::reply;
use super::wire::{self, Headers};
use crate::connector::{Connector, Context, Reply, SendError, cannot_show, cannot_take};
use crate::limits::MESSAGE;
use crate::net;
use aftermath_core::application::cells::is_beside;
use aftermath_core::application::{BYTES_MARKER, Destination, Message, Reading, Row, Source};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use std::cell::Cell;
use std::cmp;
use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

/// What cannot be in the first line of a request. Other escapes are up to the scenario.
const NOT_IN_PATH: &AsciiSet = &CONTROLS.add(b' ');

/// The headers that say where a request ends, and that a scenario therefore cannot replace.
const FRAMING_HEADERS: &[&str] = &["connection", "content-length", "transfer-encoding"];

/// The statuses with which frameworks refuse a `Host`, starting with those that most often mean that.
const WRONG_HOST: [u16; 4] = [421, 400, 403, 404];

/// The status of a server that knows no `HEAD`.
const NOT_IMPLEMENTED: u16 = 501;

/// The most characters of a response's body that an error shows.
const SHOWN_LENGTH: usize = 300;

pub struct Client {
    /// The nodes in the order in which they are tried.
    nodes: Vec<String>,
    /// The `Host` that the URL gives.
    authority: String,
    /// Whether the program takes that, and not only the name of its node; `None` until it has shown.
    takes_authority: Cell<Option<bool>>,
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
    is_unframed: bool,
}

impl Client {
    pub fn new(nodes: &[String], authority: &str, port: u16, context: &Context) -> Client {
        Client {
            nodes: nodes.to_vec(),
            authority: authority.to_string(),
            takes_authority: Cell::new(None),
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

    /// Sends a request with the `Host` of its URL. A scenario may also rely on the name of the node, by
    /// writing it in a header such as `Origin`, or because its program allows no other.
    fn exchange(&self, node: &str, method: &str, message: &Message) -> Result<Response, SendError> {
        let of_node = format!("{node}:{}", self.port);
        let names_node =
            message.headers.values().any(|value| value.contains(&format!("//{of_node}")));
        if names_node || self.takes_authority.get() == Some(false) {
            return self.exchange_as(&of_node, node, method, message);
        }
        let response = self.exchange_as(&self.authority, node, method, message)?;
        if self.takes_authority.get().is_some() || has_host(message) || self.authority == of_node {
            return Ok(response);
        }
        if response.status < 400 {
            self.takes_authority.set(Some(true));
        }
        if !WRONG_HOST.contains(&response.status) {
            return Ok(response);
        }
        // The request has arrived, and may have left a trace, even if those that follow it do not.
        self.check_host(&of_node, node, method, message, response).map_err(|error| match error {
            SendError::NotDelivered(text) => SendError::Unknown(text),
            other => other,
        })
    }

    /// Finds out whether the host was the reason for a refusal, and if so repeats the request as
    /// `of_node`. Where possible, it asks with requests that have no effect.
    fn check_host(
        &self,
        of_node: &str,
        node: &str,
        method: &str,
        message: &Message,
        refusal: Response,
    ) -> Result<Response, SendError> {
        let probed = self.probe(&self.authority, node, &message.path)?;
        if probed == NOT_IMPLEMENTED && !refusal.blames_host() {
            // A refusal for another reason may leave a row, which a repeat would double.
            return Ok(refusal);
        }
        let may_be_host = probed == NOT_IMPLEMENTED
            || probed == refusal.status && self.probe(of_node, node, &message.path)? != probed;
        if !may_be_host {
            self.takes_authority.set(Some(true));
            return Ok(refusal);
        }
        let second = self.exchange_as(of_node, node, method, message)?;
        if second.redirects_to(&self.authority) {
            self.takes_authority.set(Some(true));
            return Ok(refusal);
        }
        if second.status == refusal.status {
            // Without `HEAD` this is a guess. If it is wrong, the input is never accepted, which keeps
            // its runs from holding. Leaving it open would send each refused request twice.
            self.takes_authority.set(Some(probed == NOT_IMPLEMENTED));
            return Ok(second);
        }
        if !WRONG_HOST.contains(&second.status) {
            // A failure that a fault can cause says nothing about the host.
            if !matches!(second.outcome(), Err(SendError::Unknown(_))) {
                self.takes_authority.set(Some(false));
            }
            return Ok(second);
        }
        // One refusal is for the host and the other for the request, so a later request must decide.
        let rank = |response: &Response| WRONG_HOST.iter().position(|&it| it == response.status);
        Ok(cmp::max_by_key(refusal, second, rank))
    }

    /// The status of a `HEAD`. A program that knows no such request may close the connection without
    /// an answer, but then does so each time, unlike a fault.
    fn probe(&self, host: &str, node: &str, path: &str) -> Result<u16, SendError> {
        let probe = Message { path: path.to_string(), ..Message::default() };
        for _ in 0..2 {
            match self.exchange_as(host, node, "HEAD", &probe) {
                Ok(answer) => return Ok(answer.status),
                Err(error @ SendError::NotDelivered(_)) => return Err(error),
                Err(_) => {}
            }
        }
        Ok(NOT_IMPLEMENTED)
    }

    fn exchange_as(
        &self,
        host: &str,
        node: &str,
        method: &str,
        message: &Message,
    ) -> Result<Response, SendError> {
        let request = encode(host, method, message)?;
        let mut stream = self.connect(node)?;
        let deadline = Instant::now() + self.timeout;
        stream.write_all(&request)?;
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
            reply.is_unframed = response.is_unframed;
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

    fn blames_host(&self) -> bool {
        self.status == WRONG_HOST[0]
            || String::from_utf8_lossy(&self.body).to_lowercase().contains("host")
    }

    /// Whether it is a redirect to the host of an authority, with any scheme and port.
    fn redirects_to(&self, authority: &str) -> bool {
        let host_in = |text: &str| text.split([':', '/', '?']).next().map(str::to_lowercase);
        let address = self.headers.get("location").and_then(|url| {
            ["http://", "https://", "//"].into_iter().find_map(|start| url.strip_prefix(start))
        });
        (300..400).contains(&self.status) && address.and_then(host_in) == host_in(authority)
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

fn has_host(message: &Message) -> bool {
    message.headers.keys().any(|name| name.eq_ignore_ascii_case("host"))
}

fn encode(host: &str, method: &str, message: &Message) -> Result<Vec<u8>, SendError> {
    let slash = if message.path.starts_with('/') { "" } else { "/" };
    let path = utf8_percent_encode(&message.path, NOT_IN_PATH);
    let mut request = format!("{method} {slash}{path} HTTP/1.1\r\n");
    if !has_host(message) {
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
    let body = bytes_of(&message.body)?;
    if !body.is_empty() || !matches!(method, "GET" | "HEAD") {
        request.push_str(&format!("Content-Length: {}\r\n", body.len()));
    }
    Ok([request.as_bytes(), b"Connection: close\r\n\r\n", &body].concat())
}

fn bytes_of(body: &str) -> Result<Vec<u8>, SendError> {
    let mut bytes = Vec::new();
    for (piece, is_encoded) in body.split(BYTES_MARKER).zip([false, true].into_iter().cycle()) {
        if is_encoded {
            let invalid = |error| SendError::Rejected(format!("a file is not in Base64: {error}"));
            STANDARD.decode_vec(piece, &mut bytes).map_err(invalid)?;
        } else {
            bytes.extend(piece.as_bytes());
        }
    }
    Ok(bytes)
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
            return Ok(Response { status, body: Vec::new(), headers, is_unframed: false });
        }
        let (body, is_unframed) = match wire::read_body(reader, &headers)? {
            Some(body) => (body, false),
            None => (read_until_closed(reader)?, true),
        };
        return Ok(Response { status, body, headers, is_unframed });
    }
}

fn read_until_closed(reader: &mut impl BufRead) -> io::Result<Vec<u8>> {
    let mut body = Vec::new();
    match MESSAGE.read_to_end(reader, &mut body) {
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
