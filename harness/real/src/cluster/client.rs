//! A client: the user's program, which gets one request and gives one answer at a time, as lines
//! of JSON. Whatever breaks the protocol is an error, because its answers could not be trusted.

use super::host::{AgentProcess, Host};
use super::log::printable;
use super::protocol::{self, Exit};
use super::sync::poll_until;
use aftermath_core::check::{Call, Outcome, Value};
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use serde_json::{Value as Json, json};
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::os::fd::AsFd;
use std::process::{ChildStdin, ChildStdout};
use std::time::{Duration, Instant};

const LINE_MAX_MIB: usize = 32;
const GREETING: &str = r#"{"protocol":1}"#;
const LOG_HINT: &str = "stdout is for the protocol, so write logs to stderr";
const FLUSH_HINT: &str = "end each line with a newline and flush stdout";

/// How long a client that has closed a pipe gets to exit, so that its status can be reported.
const EXITS_WITHIN: Duration = Duration::from_secs(1);

pub struct Client {
    pub host: Host,
    namespace: File,
    session: Option<Session>,
    last_id: u64,
}

/// The result of a request.
pub struct Answer {
    pub invoked: Instant,
    pub completed: Instant,
    pub outcome: Outcome,
    /// The work that the system still has.
    pub pending: u64,
}

impl Client {
    pub fn new(host: Host, namespace: File) -> Client {
        Client { host, namespace, session: None, last_id: 0 }
    }

    /// Starts the program unless it is running, and waits for its greeting.
    pub fn connect(&mut self, within: Duration) -> Result<(), String> {
        if self.session.is_some() {
            return Ok(());
        }
        let started = Session::start(&self.host, &self.namespace);
        let session =
            self.session.insert(started.map_err(|e| format!("cannot start a client: {e}"))?);
        let greeted = session.read_greeting(within);
        greeted.map_err(|problem| self.explain(problem))
    }

    /// Whether the program is running; after a timeout it is not.
    pub fn is_connected(&self) -> bool {
        self.session.is_some()
    }

    /// Performs a call on a connected client. After a timeout, the client must connect again.
    pub fn call(
        &mut self,
        call: &Call,
        has_key: bool,
        timeout: Duration,
    ) -> Result<Answer, String> {
        self.last_id += 1;
        let mut request = json!({ "id": self.last_id, "f": call.f });
        if has_key {
            request["key"] = call.key.to_json();
        }
        if !call.value.is_null() {
            request["value"] = call.value.to_json();
        }
        let session = self.session.as_mut().expect("it is connected");
        let invoked = Instant::now();
        let line = session.exchange(&request, invoked + timeout);
        let completed = Instant::now();
        let (outcome, pending) = match line.map_err(|problem| self.explain(problem))? {
            Some(line) => parse_answer(&line, self.last_id).map_err(|why| {
                self.explain(Problem::Protocol(format!(
                    "answered {request} with {}: {why}",
                    quote(&line)
                )))
            })?,
            None => {
                self.stop();
                self.host.log.note(&format!("killed, because {request} timed out"));
                (
                    Outcome::Unknown(format!(
                        "no answer within {timeout:?} (`client.timeout`); does the client flush stdout?"
                    )),
                    0,
                )
            }
        };
        Ok(Answer { invoked, completed, outcome, pending })
    }

    /// Kills the program, with all that it has started.
    pub fn stop(&mut self) {
        if let Some(mut session) = self.session.take() {
            session.process.kill();
        }
    }

    fn explain(&mut self, problem: Problem) -> String {
        let what = match problem {
            Problem::Protocol(what) => what,
            Problem::Closed => {
                let child = self.session.as_mut().map(|session| &mut session.process.child);
                let deadline = Instant::now() + EXITS_WITHIN;
                let status = child.and_then(|c| poll_until(deadline, || c.try_wait().ok()?));
                let how = match status.and_then(|status| status.code()) {
                    Some(code) => Exit::Status(code).to_string(),
                    None => "closed stdin or stdout".to_string(),
                };
                format!("{how}; a client must keep running, and answer errors with \"unknown\"")
            }
        };
        self.stop();
        format!("the client {} {what}; {}", self.host.name(), self.host.log_ending())
    }
}

enum Problem {
    Closed,
    /// What the client did, to follow its name.
    Protocol(String),
}

/// One process of a client.
struct Session {
    process: AgentProcess,
    stdin: ChildStdin,
    stdout: ChildStdout,
    /// Output that is not yet a whole line.
    buffer: Vec<u8>,
}

impl Session {
    fn start(host: &Host, namespace: &File) -> io::Result<Session> {
        let mut process = host.spawn(namespace)?;
        let stdin = process.child.stdin.take().expect("it is piped");
        let stdout = process.child.stdout.take().expect("it is piped");
        fcntl(&stdin, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        Ok(Session { process, stdin, stdout, buffer: Vec::new() })
    }

    fn read_greeting(&mut self, within: Duration) -> Result<(), Problem> {
        let Some(line) = self.read_line(Instant::now() + within)? else {
            let what = format!("did not print {GREETING} within {within:?}; {FLUSH_HINT}");
            return Err(Problem::Protocol(what));
        };
        if serde_json::from_slice::<Json>(&line).is_ok_and(|greeting| greeting["protocol"] == 1) {
            return Ok(());
        }
        Err(Problem::Protocol(format!(
            "printed {} instead of {GREETING}; {LOG_HINT}",
            quote(&line)
        )))
    }

    /// Sends a request, and returns the answer unless the deadline passes.
    fn exchange(&mut self, request: &Json, deadline: Instant) -> Result<Option<Vec<u8>>, Problem> {
        // It would be taken for the answer.
        if let Some(line) = self.read_line(Instant::now())? {
            let what = format!("printed {} without a request; {LOG_HINT}", quote(&line));
            return Err(Problem::Protocol(what));
        }
        protocol::send(&self.stdin, request).map_err(|error| match error.kind() {
            ErrorKind::WouldBlock => Problem::Protocol("does not read its stdin".to_string()),
            _ => Problem::Closed,
        })?;
        self.read_line(deadline)
    }

    /// The next line, without its newline; `None` if the deadline passes.
    fn read_line(&mut self, deadline: Instant) -> Result<Option<Vec<u8>>, Problem> {
        let mut searched = 0;
        loop {
            if self.buffer[searched..].contains(&b'\n') {
                let mut parts = self.buffer.splitn(2, |byte| *byte == b'\n').map(<[u8]>::to_vec);
                let (line, rest) = (parts.next(), parts.next());
                self.buffer = rest.unwrap_or_default();
                return Ok(line);
            }
            searched = self.buffer.len();
            if searched > LINE_MAX_MIB << 20 {
                let what = format!("printed a line of more than {LINE_MAX_MIB} MiB; {FLUSH_HINT}");
                return Err(Problem::Protocol(what));
            }
            if !self.is_readable_by(deadline) {
                return Ok(None);
            }
            let mut chunk = [0; 1 << 16];
            match self.stdout.read(&mut chunk) {
                Ok(0) | Err(_) => return Err(Problem::Closed),
                Ok(length) => self.buffer.extend(&chunk[..length]),
            }
        }
    }

    fn is_readable_by(&self, deadline: Instant) -> bool {
        loop {
            let left_ms = deadline.duration_since(Instant::now()).as_micros().div_ceil(1000);
            let timeout = PollTimeout::try_from(left_ms).unwrap_or(PollTimeout::MAX);
            if let Ok(ready) =
                poll(&mut [PollFd::new(self.stdout.as_fd(), PollFlags::POLLIN)], timeout)
            {
                return ready > 0;
            }
        }
    }
}

/// The outcome and the pending work in an answer, or what is wrong with it.
fn parse_answer(line: &[u8], id: u64) -> Result<(Outcome, u64), String> {
    let Ok(answer @ Json::Object(_)) = serde_json::from_slice(line) else {
        return Err(format!("that is no JSON object; {LOG_HINT}"));
    };
    if !answer["id"].is_null() && answer["id"] != id {
        return Err(format!("`id` must be {id}; answer each request exactly once"));
    }
    let error = match &answer["error"] {
        Json::Null => String::new(),
        Json::String(text) => printable(text),
        other => printable(&other.to_string()),
    };
    let outcome = match answer["type"].as_str() {
        Some("ok") => Outcome::Ok(Value::from_json(&answer["value"])),
        Some("fail") => Outcome::Fail(error),
        Some("unknown") => Outcome::Unknown(error),
        _ => return Err(r#"`type` must be "ok", "fail" or "unknown""#.to_string()),
    };
    match &answer["pending"] {
        Json::Null => Ok((outcome, 0)),
        count => Ok((outcome, count.as_u64().ok_or("`pending` must be a count")?)),
    }
}

fn quote(line: &[u8]) -> String {
    format!("`{}`", printable(&String::from_utf8_lossy(line)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_are_parsed_strictly() {
        let parse = |line: &str| parse_answer(line.as_bytes(), 7);
        let values = Outcome::Ok(Value::List(vec![Value::Int(1)]));
        assert_eq!(parse(r#"{"id":7,"type":"ok","value":[1],"pending":2}"#), Ok((values, 2)));
        assert_eq!(parse(r#"{"type":"fail","error":"no"}"#), Ok((Outcome::Fail("no".into()), 0)));
        for (line, error) in [
            ("[]", "no JSON object"),
            (r#"{"id":6,"type":"ok"}"#, "`id` must be 7"),
            (r#"{"type":"OK"}"#, "`type` must be"),
            (r#"{"type":"ok","pending":-1}"#, "`pending` must be"),
        ] {
            assert!(parse(line).is_err_and(|why| why.contains(error)), "{line}");
        }
    }
}
