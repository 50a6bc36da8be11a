//! A client: the user's program, which gets one request and gives one answer at a time, as lines
//! of JSON. Whatever breaks the protocol is an error, because its answers could not be trusted.
//!
//! This file runs the program, and `answer` parses its lines.

pub mod answer;

use super::host::protocol::{self, Exit};
use super::host::{AgentProcess, Host};
use super::threads::{Lock, poll_until};
use crate::error::{Error, Result};
use crate::os::identity::Identity;
use crate::os::text::{LINE_MAX_MIB, Lines, TooLong, printable};
use aftermath_core::check::{Call, Outcome};
use answer::{Answers, GREETING, LOG_HINT, is_greeting};
use nix::fcntl::{FcntlArg, OFlag, fcntl};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use rustix::process::Signal;
use serde_json::{Value as Json, json};
use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::os::fd::AsFd;
use std::process::{ChildStdin, ChildStdout};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use std::time::{Duration, Instant};

const FLUSH_HINT: &str = "end each line with a newline and flush stdout";

/// How long a client that has closed a pipe gets to exit, so that its status can be reported.
const EXITS_WITHIN: Duration = Duration::from_secs(1);

pub struct Client {
    pub host: Host,
    namespace: Arc<File>,
    session: Option<Session>,
    last_id: u64,
    answers: Answers,
    pub handle: Arc<Handle>,
}

/// Lets a fault reach a client while that waits for an answer.
#[derive(Default)]
pub struct Handle {
    process: Lock<Option<Identity>>,
    /// The number of faults that keep it from starting operations.
    holds: AtomicU32,
    was_killed: AtomicBool,
}

impl Handle {
    /// Kills or stops its processes.
    pub fn hold(&self, signal: Signal) {
        self.holds.fetch_add(1, SeqCst);
        self.was_killed.fetch_or(signal == Signal::KILL, SeqCst);
        self.process.lock().iter().for_each(|process| process.signal_family(signal));
    }

    pub fn release(&self) {
        if self.holds.fetch_sub(1, SeqCst) == 1 {
            self.process.lock().iter().for_each(|process| process.signal_family(Signal::CONT));
        }
    }

    pub fn is_held(&self) -> bool {
        self.holds.load(SeqCst) > 0
    }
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
    pub fn new(host: Host, namespace: impl Into<Arc<File>>, answers: Answers) -> Client {
        let namespace = namespace.into();
        Client { host, namespace, session: None, last_id: 0, answers, handle: Arc::default() }
    }

    /// Another client with the same program and address.
    pub fn on_same_host(&self) -> Client {
        Client::new(self.host.clone(), Arc::clone(&self.namespace), self.answers.clone())
    }

    /// Starts the program unless it is running, and waits for its greeting.
    pub fn connect(&mut self, within: Duration) -> Result<()> {
        if self.handle.was_killed.swap(false, SeqCst) {
            self.stop();
        }
        if self.session.is_some() {
            return Ok(());
        }
        let started = Session::start(&self.host, &self.namespace);
        let session = self.session.insert(
            started.map_err(|error| Error::Harness(format!("cannot start a client: {error}")))?,
        );
        *self.handle.process.lock() = Identity::of(session.process.child.id());
        match session.read_greeting(within) {
            Err(Problem::Closed) if self.handle.was_killed.load(SeqCst) => self.connect(within),
            greeted => greeted.map_err(|problem| self.explain(problem)),
        }
    }

    /// Whether the program is running; after a timeout it is not.
    pub fn is_connected(&self) -> bool {
        self.session.is_some()
    }

    /// Performs a call on a connected client. After a timeout, the client must connect again.
    pub fn call(&mut self, call: &Call, timeout: Duration) -> Result<Answer> {
        self.last_id += 1;
        let mut request = json!({ "id": self.last_id, "f": call.f });
        if !call.key.is_null() {
            request["key"] = call.key.to_json();
        }
        if !call.value.is_null() {
            request["value"] = call.value.to_json();
        }
        let session = self.session.as_mut().expect("it is connected");
        let invoked = Instant::now();
        let line = session.exchange(&request, invoked + timeout);
        let completed = Instant::now();
        if matches!(line, Err(Problem::Closed)) && self.handle.was_killed.load(SeqCst) {
            let outcome = Outcome::Unknown("a fault killed the client".to_string());
            return Ok(Answer { invoked, completed, outcome, pending: 0 });
        }
        let (outcome, pending) = match line.map_err(|problem| self.explain(problem))? {
            Some(line) => self.answers.parse(&line, self.last_id).map_err(|why| {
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

    fn explain(&mut self, problem: Problem) -> Error {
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
        Error::Setup(format!("the client {} {what}; {}", self.host.name(), self.host.log_ending()))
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
    lines: Lines,
}

impl Session {
    fn start(host: &Host, namespace: &File) -> io::Result<Session> {
        let mut process = host.spawn(std::slice::from_ref(namespace), None)?;
        let stdin = process.child.stdin.take().expect("it is piped");
        let stdout = process.child.stdout.take().expect("it is piped");
        fcntl(&stdin, FcntlArg::F_SETFL(OFlag::O_NONBLOCK))?;
        Ok(Session { process, stdin, stdout, lines: Lines::default() })
    }

    fn read_greeting(&mut self, within: Duration) -> Result<(), Problem> {
        let Some(line) = self.read_line(Instant::now() + within)? else {
            let what = format!("did not print {GREETING} within {within:?}; {FLUSH_HINT}");
            return Err(Problem::Protocol(what));
        };
        if is_greeting(&line) {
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
        loop {
            let line = self.lines.pop().map_err(|TooLong| {
                let what = format!("printed a line of more than {LINE_MAX_MIB} MiB; {FLUSH_HINT}");
                Problem::Protocol(what)
            })?;
            if line.is_some() {
                return Ok(line);
            }
            if !self.is_readable_by(deadline) {
                return Ok(None);
            }
            let mut chunk = [0; 1 << 16];
            match self.stdout.read(&mut chunk) {
                Ok(0) | Err(_) => return Err(Problem::Closed),
                Ok(length) => self.lines.push(&chunk[..length]),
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

fn quote(line: &[u8]) -> String {
    format!("`{}`", printable(&String::from_utf8_lossy(line)))
}
