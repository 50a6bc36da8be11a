//! The messages between the controller and the agent of a host.

use crate::cluster::sandbox::environment::Variables;
use crate::cluster::sandbox::mounts::Mounts;
use aftermath_core::image::Unpacked;
use aftermath_interpose::trace::{Clock, Watch};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::io::{self, Write};
use std::time::Duration;

/// The first argument of an agent.
pub const AGENT: &str = "cluster-agent";

/// The variable with the agent's [`Config`]. In an argument, `pgrep -f` would match the scripts.
pub const CONFIG: &str = "AFTERMATH_HOST";

/// How a host starts.
#[derive(Clone, Serialize, Deserialize)]
pub struct Config {
    pub name: String,
    pub variables: Variables,
    pub mounts: Mounts,
    pub prepare: Option<String>,
    pub uid: Option<u32>,
    pub start: String,
    /// Set if it runs from an image, which then has the command.
    pub image: Option<Unpacked>,
    /// Whether `start` is a task, after which the node stays idle.
    pub is_once: bool,
    /// A client's script gets the agent's stdin and stdout, so its agent exchanges no messages.
    pub is_client: bool,
    /// Whether it runs in virtual time, where the simulator is its tracer.
    pub is_simulated: bool,
    /// Set if a fault needs the tracer.
    pub trace: Option<Trace>,
}

/// What the tracer of a node watches, and the faults that are on.
#[derive(Clone, Copy, Default, Serialize, Deserialize)]
pub struct Trace {
    #[serde(with = "WatchFields")]
    pub watch: Watch,
    #[serde(with = "ClockFields")]
    pub clock: Clock,
    /// The time that each sync takes in addition, ns.
    pub sync_delay_ns: u64,
    /// The share of the syncs that fail, ppm.
    pub failing_ppm: u32,
    /// Whether syncs make only that durable which POSIX promises.
    pub is_harsh: bool,
    /// Whether syncs succeed without making anything durable.
    pub drops_syncs: bool,
    pub seed: u64,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Watch")]
struct WatchFields {
    syncs: bool,
    edits: bool,
    clocks: bool,
    waits: bool,
}

#[derive(Serialize, Deserialize)]
#[serde(remote = "Clock")]
struct ClockFields {
    step_ns: i64,
    gained_ns: i64,
    anchor_ns: i64,
    ppm_before: i64,
    ppm: i64,
}

#[derive(Serialize, Deserialize)]
pub enum Request {
    Run {
        id: u64,
        script: String,
        timeout: Duration,
        is_probe: bool,
    },
    Pause,
    Resume,
    /// Send SIGTERM to all processes, and exit when they have. In an image, only its first process
    /// gets its stop signal, as in Docker.
    Terminate,
    /// A fault of the clock or the disk has started or healed.
    Retrace(Trace),
    /// Make all files durable, and answer as for a script.
    Flush {
        id: u64,
    },
}

#[derive(Serialize, Deserialize)]
pub enum Reply {
    Started,
    Finished {
        id: u64,
        result: ScriptResult,
    },
    Ended(End),
    SyncDelayed,
    SyncFailed,
    /// The tracer has missed something, for this reason.
    Untraced(String),
}

#[derive(Clone, Serialize, Deserialize)]
pub struct ScriptResult {
    pub exit: Exit,
    /// The last lines of a probe's stderr, as an excerpt. Other scripts write to the log.
    pub errors: String,
}

/// How a script ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Exit {
    Status(i32),
    Signal(i32),
    TimedOut,
    NodeDown,
}

impl Exit {
    pub const SUCCESS: Exit = Exit::Status(0);

    /// Whether the shell could not run a program.
    pub fn is_missing_program(self) -> bool {
        matches!(self, Exit::Status(126 | 127))
    }
}

impl fmt::Display for Exit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Exit::Status(126) => f.write_str(
                "exited with status 126 (a program is not executable; check its permissions)",
            ),
            Exit::Status(127) => f.write_str(
                "exited with status 127 (a program was not found; check the spelling, or install it \
                 and list it in [needs])",
            ),
            Exit::Status(status) => write!(f, "exited with status {status}"),
            Exit::Signal(signal) => write!(f, "was killed by signal {signal}"),
            Exit::TimedOut => f.write_str("timed out"),
            Exit::NodeDown => f.write_str("did not finish, because the node was down"),
        }
    }
}

/// Why a node is down.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum End {
    Start(Exit),
    Prepare(Exit),
    /// The agent could not build the node.
    Broken(String),
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            End::Start(exit) => exit.fmt(f),
            End::Prepare(exit) => write!(f, "did not start: `prepare` {exit}"),
            End::Broken(why) => write!(f, "did not start: {why}"),
        }
    }
}

/// Writes a message as one line.
pub fn send(mut pipe: impl Write, message: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(message)?;
    line.push(b'\n');
    pipe.write_all(&line)
}

/// Sends a message from an agent to the controller.
pub fn reply(message: &Reply) {
    // If the controller is gone, the kernel is about to kill this process.
    let _ = send(io::stdout().lock(), message);
}
