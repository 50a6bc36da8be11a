//! Scripts as inputs and outputs.

use crate::connector::{Connector, Context, SendError, cannot_show, cannot_take};
use crate::limits::{MESSAGE, TEXT};
use crate::rows;
use aftermath_core::application::{Destination, Message, Row, Source};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::process::{Pid, Signal, kill_process_group};
use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, ErrorKind, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// A pipe that is ready for writing takes this many bytes without blocking.
const PIPE_BUF: usize = 4096;

/// The most lines of stderr that an error shows.
const SHOWN_LINES: usize = 5;

/// The most characters of each of those lines.
const SHOWN_LINE_LENGTH: usize = 300;

/// Those lines are taken from this many bytes at the end.
const SEARCHED_BYTES: usize = 64 << 10;

pub struct Scripts {
    timeout: Duration,
}

impl Scripts {
    pub fn new(context: &Context) -> Scripts {
        Scripts { timeout: context.timeout }
    }

    /// Returns what a script prints, if it succeeds in time.
    fn finish(&self, mut child: Child, input: &[u8]) -> io::Result<Vec<u8>> {
        let deadline = Instant::now() + self.timeout;
        let mut pipes = Pipes::of(&mut child, input);
        let ending = pipes.exchange(deadline).and_then(|()| wait(&mut child, deadline));
        let problem = match ending {
            Ok(status) if status.success() => return Ok(pipes.stdout.bytes),
            Ok(status) => match status.code() {
                Some(code) => format!("the command exited with {code}"),
                None => format!("the command was ended by {status}"),
            },
            Err(error) => {
                // The child has not been waited for, so its id still names our own process group.
                let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
                child.wait()?;
                match error.kind() {
                    ErrorKind::TimedOut => {
                        format!("the command did not end within {:?}", self.timeout)
                    }
                    ErrorKind::FileTooLarge => format!("the command prints too much: {error}"),
                    _ => format!("cannot talk to the command: {error}"),
                }
            }
        };
        Err(io::Error::other(with_last_lines(problem, &pipes.stderr.bytes)))
    }
}

impl Connector for Scripts {
    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        let Destination::Command(script) = destination else {
            return Err(cannot_take(destination));
        };
        let child = start(script, &message.headers).map_err(|error| match error.kind() {
            ErrorKind::InvalidInput | ErrorKind::ArgumentListTooLong => {
                SendError::Rejected(error.to_string())
            }
            _ => SendError::NotDelivered(error.to_string()),
        })?;
        self.finish(child, message.body.as_bytes())?;
        Ok(())
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let Source::Command(script) = source else {
            return Err(cannot_show(source));
        };
        let child = start(script, &BTreeMap::new())?;
        let printed = self.finish(child, b"")?;
        TEXT.check(printed.len())?;
        rows::from_document(&rows::decoded(&printed))
    }
}

/// Starts a script in a process group of its own, so that a timeout also ends its children.
fn start(script: &str, variables: &BTreeMap<String, String>) -> io::Result<Child> {
    let mut command = Command::new("/bin/sh");
    command.arg("-ec").arg(script).envs(variables).process_group(0);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    command
        .spawn()
        .map_err(|error| io::Error::new(error.kind(), format!("cannot start sh: {error}")))
}

/// Waits for a child that has closed its pipes, and so has usually ended already.
fn wait(child: &mut Child, deadline: Instant) -> io::Result<ExitStatus> {
    let mut pause = Duration::from_micros(100);
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(status);
        }
        std::thread::sleep(pause.min(time_left(deadline)?));
        pause = (pause * 2).min(Duration::from_millis(20));
    }
}

fn time_left(deadline: Instant) -> io::Result<Duration> {
    let left = deadline.saturating_duration_since(Instant::now());
    if left.is_zero() { Err(ErrorKind::TimedOut.into()) } else { Ok(left) }
}

fn with_last_lines(problem: String, stderr: &[u8]) -> String {
    let text = String::from_utf8_lossy(&stderr[stderr.len().saturating_sub(SEARCHED_BYTES)..]);
    let lines: Vec<&str> = text.trim().lines().collect();
    let last = &lines[lines.len().saturating_sub(SHOWN_LINES)..];
    let shown: Vec<String> =
        last.iter().map(|line| line.chars().take(SHOWN_LINE_LENGTH).collect()).collect();
    if shown.is_empty() { problem } else { format!("{problem}: {}", shown.join("\n")) }
}

/// The standard streams of a child. A pipe is `None` once it has been closed.
struct Pipes<'a> {
    stdin: Option<File>,
    unsent: &'a [u8],
    stdout: Capture,
    stderr: Capture,
}

struct Capture {
    pipe: Option<File>,
    bytes: Vec<u8>,
}

impl<'a> Pipes<'a> {
    fn of(child: &mut Child, input: &'a [u8]) -> Pipes<'a> {
        Pipes {
            stdin: child.stdin.take().map(into_file).filter(|_| !input.is_empty()),
            unsent: input,
            stdout: Capture { pipe: child.stdout.take().map(into_file), bytes: Vec::new() },
            stderr: Capture { pipe: child.stderr.take().map(into_file), bytes: Vec::new() },
        }
    }

    /// Serves all three pipes until they are closed, since a child may block on any of them.
    fn exchange(&mut self, deadline: Instant) -> io::Result<()> {
        while self.stdin.is_some() || self.stdout.pipe.is_some() || self.stderr.pipe.is_some() {
            let [takes_input, has_output, has_errors] = self.await_ready(deadline)?;
            if takes_input {
                self.write_some()?;
            }
            if has_output {
                self.stdout.read_some()?;
            }
            if has_errors {
                self.stderr.read_some()?;
            }
        }
        Ok(())
    }

    /// Returns which of stdin, stdout and stderr are ready.
    fn await_ready(&self, deadline: Instant) -> io::Result<[bool; 3]> {
        let pipes = [
            (&self.stdin, PollFlags::OUT),
            (&self.stdout.pipe, PollFlags::IN),
            (&self.stderr.pipe, PollFlags::IN),
        ];
        let open =
            pipes.iter().filter_map(|(pipe, event)| Some(PollFd::new(pipe.as_ref()?, *event)));
        let mut open: Vec<PollFd> = open.collect();
        let timeout = Timespec::try_from(time_left(deadline)?).map_err(io::Error::other)?;
        match poll(&mut open, Some(&timeout)) {
            Ok(_) | Err(Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
        let mut ready = open.iter().map(|polled| !polled.revents().is_empty());
        Ok(pipes.map(|(pipe, _)| pipe.is_some() && ready.next() == Some(true)))
    }

    fn write_some(&mut self) -> io::Result<()> {
        if let Some(pipe) = &mut self.stdin {
            match pipe.write(&self.unsent[..self.unsent.len().min(PIPE_BUF)]) {
                Ok(length) => self.unsent = &self.unsent[length..],
                // A script need not read its input.
                Err(error) if error.kind() == ErrorKind::BrokenPipe => self.unsent = &[],
                Err(error) => return Err(error),
            }
        }
        if self.unsent.is_empty() {
            self.stdin = None;
        }
        Ok(())
    }
}

impl Capture {
    fn read_some(&mut self) -> io::Result<()> {
        let mut buffer = [0; 1 << 16];
        if let Some(pipe) = &mut self.pipe {
            match pipe.read(&mut buffer)? {
                0 => self.pipe = None,
                length => self.bytes.extend_from_slice(&buffer[..length]),
            }
        }
        MESSAGE.check(self.bytes.len())
    }
}

fn into_file(pipe: impl Into<OwnedFd>) -> File {
    File::from(pipe.into())
}
