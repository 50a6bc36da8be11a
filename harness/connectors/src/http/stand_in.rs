//! The server that stands in for a third party's HTTP API, such as that of a payment provider.
//!
//! A call takes effect when it is stored, which is before its reply. So an application that crashes
//! or loses the reply cannot know whether it has been charged, as with the real API.

use super::calls::{Call, CallLog, SKIP_METHOD};
use super::wire::{self, Headers};
use crate::rows;
use aftermath_core::servers::StandIn;
use serde::de::IgnoredAny;
use std::collections::BTreeMap;
use std::io::{self, BufReader, ErrorKind, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::Duration;

/// Serves calls on a listener, and keeps those that had an effect in a folder.
///
/// # Errors
/// Returns only if it cannot accept connections or write its file.
pub fn serve_stand_in(listener: TcpListener, folder: &Path, settings: &StandIn) -> io::Result<()> {
    let ledger = Mutex::new(Ledger::open(folder).map_err(cannot_store)?);
    let (failures, first_failure) = mpsc::channel();
    let service = Arc::new(Service { settings: settings.clone(), ledger, failures });
    thread::Builder::new().spawn(move || service.fail(accept_all(&listener, &service)))?;
    Err(first_failure.recv().map_err(io::Error::other)?)
}

/// Starts a thread for each connection, until that fails.
fn accept_all(listener: &TcpListener, service: &Arc<Service>) -> io::Error {
    loop {
        let stream = match listener.accept() {
            Ok((stream, _)) => stream,
            Err(error) if error.kind() == ErrorKind::ConnectionAborted => continue,
            Err(error) => return error,
        };
        let service = Arc::clone(service);
        // An error of a connection, such as an incomplete request, ends only that connection.
        if let Err(error) = thread::Builder::new().spawn(move || service.converse(stream)) {
            return error;
        }
    }
}

fn cannot_store(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("the stand-in cannot store its calls: {error}"))
}

/// The calls that had an effect.
struct Ledger {
    /// It is `None` after a write has failed, since that may have left half a line.
    log: Option<CallLog>,
    count: u64,
    /// What is added to the count to number a call. Only a run without faults skips, so a restart
    /// need not restore it.
    skipped: Option<u64>,
    /// The number of the call that first had each idempotency key.
    numbers: BTreeMap<String, u64>,
}

/// What became of a call.
struct Receipt {
    number: u64,
    had_effect: bool,
}

impl Ledger {
    fn open(folder: &Path) -> io::Result<Ledger> {
        let (log, calls) = CallLog::open(folder)?;
        let mut ledger =
            Ledger { log: Some(log), count: 0, skipped: None, numbers: BTreeMap::new() };
        for call in &calls {
            ledger.remember(call);
        }
        Ok(ledger)
    }

    fn enter(&mut self, call: &mut Call) -> io::Result<Receipt> {
        if call.method == SKIP_METHOD {
            self.skipped = call.target.trim_start_matches('/').parse().ok();
            return Ok(Receipt { number: self.last_number(), had_effect: false });
        }
        if let Some(number) = call.idempotency_key.as_ref().and_then(|key| self.numbers.get(key)) {
            return Ok(Receipt { number: *number, had_effect: false });
        }
        let mut log = self.log.take().ok_or_else(|| io::Error::other("a write has failed"))?;
        call.skipped = self.skipped;
        log.append(call)?;
        self.log = Some(log);
        self.remember(call);
        Ok(Receipt { number: self.last_number(), had_effect: true })
    }

    fn remember(&mut self, call: &Call) {
        self.count += 1;
        if let Some(key) = &call.idempotency_key {
            self.numbers.insert(key.clone(), self.last_number());
        }
    }

    fn last_number(&self) -> u64 {
        self.count + self.skipped.unwrap_or(0)
    }
}

struct Service {
    settings: StandIn,
    ledger: Mutex<Ledger>,
    /// An error that is sent here ends the server.
    failures: Sender<io::Error>,
}

struct Request {
    call: Call,
    keeps_connection: bool,
}

impl Service {
    fn fail(&self, error: io::Error) {
        // Nobody listens any more if another thread has failed first.
        let _ = self.failures.send(error);
    }

    /// Answers the requests of one connection.
    fn converse(&self, stream: TcpStream) -> io::Result<()> {
        let mut connection = BufReader::new(stream);
        loop {
            let mut request = self.read_request(&mut connection)?;
            let entered =
                self.ledger.lock().expect("the ledger does not panic").enter(&mut request.call);
            let receipt = match entered {
                Ok(receipt) => receipt,
                Err(error) => {
                    self.fail(cannot_store(error));
                    return Ok(());
                }
            };
            if receipt.had_effect {
                thread::sleep(Duration::from_nanos(self.settings.delay_ns));
            }
            connection.get_mut().write_all(self.response(&request, receipt.number).as_bytes())?;
            if !request.keeps_connection {
                return Ok(());
            }
        }
    }

    fn read_request(&self, connection: &mut BufReader<TcpStream>) -> io::Result<Request> {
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
        let call = Call {
            skipped: None,
            method: method.to_string(),
            target: target.to_string(),
            idempotency_key: key.filter(|key| !key.is_empty()).map(String::from),
            is_form: headers.mentions("content-type", "x-www-form-urlencoded"),
            body: rows::text_of(&body),
        };
        let keeps_connection =
            parsed.version == Some(1) && !headers.mentions("connection", "close");
        Ok(Request { call, keeps_connection })
    }

    fn response(&self, request: &Request, number: u64) -> String {
        let status = self.settings.status;
        let reason = if status < 400 { "OK" } else { "Error" };
        let mut response = format!("HTTP/1.1 {status} {reason}\r\n");
        if !request.keeps_connection {
            response.push_str("Connection: close\r\n");
        }
        if !wire::has_body(&request.call.method, status) {
            return response + "\r\n";
        }
        let body = self.settings.reply.replace("{call}", &number.to_string());
        let is_json = serde_json::from_str::<IgnoredAny>(&body).is_ok();
        let content_type = if is_json { "application/json" } else { "text/plain; charset=utf-8" };
        let length = body.len();
        format!("{response}Content-Type: {content_type}\r\nContent-Length: {length}\r\n\r\n{body}")
    }
}
