//! The server that stands in for a third party's HTTP API, such as that of a payment provider.
//!
//! A call takes effect when it is stored, which is before its reply. So an application that crashes
//! or loses the reply cannot know whether it has been charged, as with the real API.

use super::calls::{Call, FILE_NAME, SKIP_METHOD};
use super::errors::{self, OrderedError};
use super::keys::{Keys, Repetition};
use super::multipart;
use super::wire::{self, Headers};
use crate::journal::Journal;
use crate::listeners::{self, Ending, Listener, Service};
use crate::net::Stream;
use crate::rows;
use crate::tls::Acceptor;
use aftermath_core::servers::StandIn;
use serde::de::IgnoredAny;
use std::io::{self, BufReader, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

/// Serves calls, and keeps those that had an effect in a folder.
///
/// # Errors
/// Returns only if it cannot accept connections or write its file.
pub fn serve_stand_in(
    listeners: Vec<Listener>,
    folder: &Path,
    settings: &StandIn,
) -> io::Result<()> {
    let ledger = Mutex::new(Ledger::open(folder).map_err(listeners::cannot_store)?);
    let folder = folder.to_path_buf();
    listeners::serve(listeners, Api { settings: settings.clone(), folder, ledger })
}

/// The calls that had an effect.
struct Ledger {
    journal: Journal,
    count: u64,
    /// What is added to the count to number a call. Only a run without faults skips, so a restart
    /// need not restore it.
    skipped: Option<u64>,
    keys: Keys,
}

/// What became of a call.
struct Receipt {
    number: u64,
    /// It is `None` if the call has had an effect.
    repetition: Option<Repetition>,
}

/// How a call is answered.
enum Reply {
    /// As the scenario says, with the number of a call.
    Usual(u64),
    /// With this status and this message.
    Error(u16, &'static str),
}

const UNAVAILABLE: Reply = Reply::Error(503, "the service is unavailable");
const TIMED_OUT: Reply = Reply::Error(504, "the gateway has timed out");
const KEY_IN_FLIGHT: Reply = Reply::Error(409, "a request with this idempotency key is in flight");
const KEY_REUSED: Reply = Reply::Error(422, "this idempotency key was used for another request");

impl Ledger {
    fn open(folder: &Path) -> io::Result<Ledger> {
        let (journal, calls) = Journal::open(folder, FILE_NAME)?;
        let mut ledger = Ledger { journal, count: 0, skipped: None, keys: Keys::default() };
        for call in &calls {
            ledger.remember(call);
            ledger.keys.complete(call);
        }
        Ok(ledger)
    }

    fn enter(&mut self, call: &mut Call) -> io::Result<Receipt> {
        if call.method == SKIP_METHOD {
            self.skipped = call.target.trim_start_matches('/').parse().ok();
            return Ok(Receipt { number: self.last_number(), repetition: Some(Repetition::Exact) });
        }
        if let Some((number, repetition)) = self.keys.find(call) {
            return Ok(Receipt { number, repetition: Some(repetition) });
        }
        call.skipped = self.skipped;
        self.journal.append(call)?;
        self.remember(call);
        Ok(Receipt { number: self.last_number(), repetition: None })
    }

    fn remember(&mut self, call: &Call) {
        self.count += 1;
        self.keys.add(call, self.last_number());
    }

    fn last_number(&self) -> u64 {
        self.count + self.skipped.unwrap_or(0)
    }
}

struct Api {
    settings: StandIn,
    folder: PathBuf,
    ledger: Mutex<Ledger>,
}

struct Request {
    call: Call,
    keeps_connection: bool,
}

impl Service for Api {
    fn converse(&self, socket: TcpStream, tls: Option<&Acceptor>) -> Result<(), Ending> {
        let ordered_error = OrderedError::at(&self.folder, socket.peer_addr()?.port());
        let mut connection = BufReader::new(listeners::open(socket, tls)?);
        loop {
            let mut request = self.read_request(&mut connection)?;
            let reply = match ordered_error.for_next_call() {
                None => self.perform(&mut request.call),
                Some(true) => self.perform(&mut request.call).map(|_| TIMED_OUT),
                Some(false) => Ok(UNAVAILABLE),
            };
            let reply = reply.map_err(Ending::CannotStore)?;
            connection.get_mut().write_all(self.response(&request, &reply).as_bytes())?;
            if !request.keeps_connection {
                return Ok(());
            }
        }
    }
}

impl Api {
    fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().expect("the ledger does not panic")
    }

    /// Lets a call take effect unless its key is known, and returns when its reply is due.
    fn perform(&self, call: &mut Call) -> io::Result<Reply> {
        let Receipt { number, repetition } = self.ledger().enter(call)?;
        let Some(repetition) = repetition else {
            thread::sleep(Duration::from_nanos(self.settings.delay_ns));
            self.ledger().keys.complete(call);
            return Ok(Reply::Usual(number));
        };
        if repetition == Repetition::Exact || self.settings.is_lenient {
            return Ok(Reply::Usual(number));
        }
        let is_in_flight = repetition == Repetition::InFlight;
        errors::add_refused_key(&self.folder, &call.kind(), is_in_flight)?;
        Ok(if is_in_flight { KEY_IN_FLIGHT } else { KEY_REUSED })
    }

    fn read_request(&self, connection: &mut BufReader<Box<dyn Stream>>) -> io::Result<Request> {
        let head = wire::read_head(connection)?;
        let mut headers = [httparse::EMPTY_HEADER; wire::HEADERS_MAX];
        let mut parsed = httparse::Request::new(&mut headers);
        parsed.parse(&head).map_err(|_| wire::malformed())?;
        let (method, target) = parsed.method.zip(parsed.path).ok_or_else(wire::malformed)?;
        let headers = Headers::new(parsed.headers);
        if headers.mentions("expect", "100-continue") {
            connection.get_mut().write_all(b"HTTP/1.1 100 Continue\r\n\r\n")?;
        }
        let body = wire::read_body(connection, &headers)?.unwrap_or_default();
        let key = self.settings.idempotency_header.as_ref().and_then(|name| headers.get(name));
        let uploaded = multipart::as_form(&headers, &body);
        let call = Call {
            skipped: None,
            method: method.to_string(),
            target: target.to_string(),
            idempotency_key: key.filter(|key| !key.is_empty()).map(String::from),
            is_form: uploaded.is_some()
                || headers.mentions("content-type", "x-www-form-urlencoded"),
            body: uploaded.unwrap_or_else(|| rows::text_of(&body)),
        };
        let keeps_connection =
            parsed.version == Some(1) && !headers.mentions("connection", "close");
        Ok(Request { call, keeps_connection })
    }

    /// The status and the body for a call. Of the routes that match it, the longest counts.
    fn usual_reply(&self, call: &Call) -> (u16, &str) {
        let routes = self.settings.routes.iter().filter(|route| call.matches(&route.pattern));
        match routes.max_by_key(|route| route.pattern.replace('*', "").len()) {
            Some(route) => (route.status, &route.reply),
            None => (self.settings.status, &self.settings.reply),
        }
    }

    fn response(&self, request: &Request, reply: &Reply) -> String {
        let (status, body) = match reply {
            Reply::Usual(number) => {
                let (status, body) = self.usual_reply(&request.call);
                (status, body.replace("{call}", &number.to_string()))
            }
            // The SDKs of public APIs expect an object here, and Stripe's fails on a string.
            Reply::Error(status, message) if !self.settings.hosts.is_empty() => (
                *status,
                format!(r#"{{"error": {{"type": "api_error", "message": "{message}"}}}}"#),
            ),
            Reply::Error(status, message) => (*status, format!(r#"{{"error": "{message}"}}"#)),
        };
        let reason = if status < 400 { "OK" } else { "Error" };
        let mut response = format!("HTTP/1.1 {status} {reason}\r\n");
        if !request.keeps_connection {
            response.push_str("Connection: close\r\n");
        }
        if !wire::has_body(&request.call.method, status) {
            return response + "\r\n";
        }
        let is_json = serde_json::from_str::<IgnoredAny>(&body).is_ok();
        let content_type = if is_json { "application/json" } else { "text/plain; charset=utf-8" };
        let length = body.len();
        format!("{response}Content-Type: {content_type}\r\nContent-Length: {length}\r\n\r\n{body}")
    }
}
