//! A process of a run. It does not start before the guard knows it: until then it is this program,
//! which waits for a line and ends if the command is dead.

use crate::error::{Error, Result};
use crate::os::guard::Guard;
use crate::os::identity::Identity;
use crate::os::spawn::subprocess;
use crate::os::text::printable;
use std::ffi::OsString;
use std::fs::{File, OpenOptions};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

pub const PART: &str = "real-process";

/// The end of a log in which its last line is sought.
const LOG_END_BYTES: u64 = 64 << 10;

/// The time between two looks at a process that may have to be killed.
const POLL: Duration = Duration::from_millis(10);

/// A process with all that it has started. It ends when it is dropped.
pub struct Process {
    child: Child,
    identity: Identity,
    log: PathBuf,
}

impl Process {
    /// Starts a command; its output goes to the end of a file.
    pub fn start(command: &Command, log: &Path, guard: &mut Guard) -> io::Result<Process> {
        let output = OpenOptions::new().create(true).append(true).open(log)?;
        let mut waiting = subprocess(PART);
        waiting.arg(command.get_program()).args(command.get_args());
        for (name, value) in command.get_envs() {
            waiting.env(name, value.unwrap_or_default());
        }
        if let Some(folder) = command.get_current_dir() {
            waiting.current_dir(folder);
        }
        waiting.stdin(Stdio::piped()).stdout(output.try_clone()?).stderr(output);
        let mut child = waiting.spawn()?;
        let identity = Identity::of(child.id());
        let identity = identity.ok_or_else(|| io::Error::other("the system has no /proc"))?;
        guard.watch(identity)?;
        if let Some(mut go) = child.stdin.take() {
            go.write_all(b"\n")?;
        }
        Ok(Process { child, identity, log: log.to_path_buf() })
    }

    pub fn identity(&self) -> Identity {
        self.identity
    }

    /// Kills it and all that it has started: `kill -9`.
    pub fn kill(&mut self) {
        self.identity.kill_and_reap_family();
        let _ = self.child.wait();
    }

    /// Waits until it has ended by itself.
    ///
    /// # Errors
    /// How it has ended, if it has failed.
    pub fn wait(mut self) -> Result<()> {
        match self.child.wait() {
            Ok(status) if status.success() => Ok(()),
            _ => Err(Error::Harness(self.end())),
        }
    }

    /// As [`Process::wait`], but kills it as soon as `is_unwanted` returns true.
    pub fn wait_unless(mut self, is_unwanted: impl Fn() -> bool) -> Result<()> {
        while let Ok(None) = self.child.try_wait() {
            if is_unwanted() {
                self.kill();
            }
            std::thread::sleep(POLL);
        }
        self.wait()
    }

    pub fn has_ended(&self) -> bool {
        !self.identity.is_alive()
    }

    /// Whether a process that has ended did so with status 0.
    pub fn has_succeeded(&mut self) -> bool {
        self.child.wait().is_ok_and(|status| status.success())
    }

    /// How a process has ended, with the last line that it wrote: "exit status: 1; last output: …".
    pub fn end(&mut self) -> String {
        self.kill();
        let status = self.child.wait().map_or_else(|error| error.to_string(), |s| s.to_string());
        match self.last_line() {
            Some(line) => format!("{status}; last output: {line}"),
            None => status,
        }
    }

    /// The last line of its log.
    pub fn last_line(&self) -> Option<String> {
        let mut file = File::open(&self.log).ok()?;
        let mut log = Vec::new();
        let start = file.metadata().ok()?.len().saturating_sub(LOG_END_BYTES);
        file.seek(SeekFrom::Start(start)).ok()?;
        file.take(LOG_END_BYTES).read_to_end(&mut log).ok()?;
        let log = String::from_utf8_lossy(&log);
        let last = log.lines().rfind(|line| !line.trim().is_empty())?;
        // Records name no path of a computer: of each, the name of the file is left.
        let names = last.split_whitespace().map(|word| word.rsplit('/').next().unwrap_or(word));
        Some(printable(&names.collect::<Vec<_>>().join(" ")))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.identity.end_family();
        let _ = self.child.wait();
    }
}

/// Waits until the guard knows this process, and becomes the program that the arguments name.
pub fn main(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    // A signal to the group or the terminal of the command must not reach it.
    let _ = rustix::process::setsid();
    let mut go = String::new();
    io::stdin().read_line(&mut go)?;
    if go.is_empty() {
        return Err(io::Error::other("aftermath has exited"));
    }
    let program = arguments.next().unwrap_or_default();
    let error = Command::new(&program).args(arguments).stdin(Stdio::null()).exec();
    Err(io::Error::other(format!("{}: {error}", program.display())))
}
