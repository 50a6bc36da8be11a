//! What nodes and clients have in common: a name, an address, a log and an agent.
//!
//! | module | contents |
//! |---|---|
//! | `topology` | the hosts of a run, with their names, addresses and variables |
//! | `protocol` | the messages between the controller and the agent of a host |
//! | `log` | the output of a host |
//! | `syncs` | delays, fails or performs a node's syncs, for its agent or for the simulator |

pub mod log;
pub mod protocol;
pub mod syncs;
pub mod topology;

use crate::os::spawn::subprocess;
use log::Log;
use nix::sched::{CloneFlags, setns, unshare};
use protocol::{AGENT, CONFIG, Config, Trace};
use std::fs::File;
use std::io;
use std::net::Ipv4Addr;
use std::process::{Child, ExitStatus, Stdio};
use std::thread::{self, JoinHandle};
use std::time::Duration;

const LOG_DELAY: Duration = Duration::from_millis(200);

#[derive(Clone)]
pub struct Host {
    /// Its port on the switch.
    pub number: usize,
    pub address: Ipv4Addr,
    pub config: Config,
    pub log: Log,
}

impl Host {
    pub fn name(&self) -> &str {
        &self.config.name
    }

    /// The end of the log, for an error message.
    pub fn log_ending(&self) -> String {
        self.log.ending(self.name())
    }

    /// As [`Host::log_ending`], for a running host whose last output may still be in the pipe.
    pub fn settled_log_ending(&self) -> String {
        thread::sleep(LOG_DELAY);
        self.log_ending()
    }

    /// Starts the agent in these namespaces and a new PID namespace.
    pub fn spawn(&self, namespaces: &[File], trace: Option<Trace>) -> io::Result<AgentProcess> {
        let (mut output, stderr) = io::pipe()?;
        let mut command = subprocess(AGENT);
        command.env(CONFIG, serde_json::to_string(&Config { trace, ..self.config.clone() })?);
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(stderr);
        let enter_and_spawn = move || {
            namespaces.iter().try_for_each(|namespace| setns(namespace, CloneFlags::empty()))?;
            unshare(CloneFlags::CLONE_NEWPID)?;
            command.spawn()
        };
        // Namespaces belong to a thread, so this one stays where it is.
        let child = thread::scope(|scope| scope.spawn(enter_and_spawn).join().expect("no panic"))?;
        let mut log = self.log.clone();
        let logger = thread::spawn(move || _ = io::copy(&mut output, &mut log));
        Ok(AgentProcess { child, logger: Some(logger) })
    }
}

pub struct AgentProcess {
    pub child: Child,
    logger: Option<JoinHandle<()>>,
}

impl AgentProcess {
    /// Waits until all processes of the host are gone and their output is in the log.
    pub fn wait(&mut self) -> Option<ExitStatus> {
        let status = self.child.wait().ok();
        if let Some(logger) = self.logger.take() {
            let _ = logger.join();
        }
        status
    }

    pub fn kill(&mut self) -> Option<ExitStatus> {
        let _ = self.child.kill();
        self.wait()
    }
}
