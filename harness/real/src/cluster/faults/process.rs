//! Faults of a node's processes: crashes, stops, pauses, late starts and an operator's commands.

use super::disk::{self, Loss};
use super::needs::{Needs, Outage};
use super::target::Target;
use crate::cluster::host::protocol::Exit;
use crate::cluster::node::{Node, setup};
use crate::cluster::threads::poll_until;
use crate::error::{Error, Result};
use std::time::{Duration, Instant};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProcessFault {
    /// `process-crash`, `power-loss` and `machine-loss`.
    Crash { closes_connections: bool, loss: Loss },
    /// `process-stop`: SIGTERM, and SIGKILL after the grace period.
    Stop { grace_ns: u64 },
    /// `pause`.
    Pause,
    /// `late-start`: the node first starts when the fault heals.
    LateStart,
    /// `command`: a script runs on the node.
    Command,
}

pub fn needs(fault: ProcessFault) -> Needs {
    match fault {
        ProcessFault::Crash { loss, .. } => disk::needs_for_loss(loss),
        ProcessFault::Stop { .. }
        | ProcessFault::Pause
        | ProcessFault::LateStart
        | ProcessFault::Command => Needs::default(),
    }
}

pub fn outage(fault: ProcessFault) -> Outage {
    match fault {
        ProcessFault::Crash { closes_connections: true, .. } => Outage::Killed,
        ProcessFault::Crash { closes_connections: false, .. } => Outage::PoweredOff,
        ProcessFault::Stop { .. } => Outage::Stopped,
        ProcessFault::Pause => Outage::Paused,
        // A node that starts late has no processes yet, and `prepare` has already held it.
        ProcessFault::LateStart | ProcessFault::Command => Outage::None,
    }
}

pub fn prepare(fault: ProcessFault, node: &Node) {
    match fault {
        ProcessFault::LateStart => _ = node.hold(),
        ProcessFault::Crash { .. }
        | ProcessFault::Stop { .. }
        | ProcessFault::Pause
        | ProcessFault::Command => unreachable!("{fault:?} cannot start with the run"),
    }
}

pub fn inject(fault: ProcessFault, target: &Target) -> Result<()> {
    match fault {
        ProcessFault::Crash { closes_connections, loss } => {
            if closes_connections {
                target.node.kill();
                target.report_if_up("was killed");
            } else {
                target.node.power_off();
                target.report_if_up("was powered off");
            }
            disk::after_crash(loss, target)?;
        }
        ProcessFault::Stop { .. } => {
            if let Some(instance) = &target.instance {
                instance.terminate();
            }
        }
        ProcessFault::Pause => {
            if let Some(instance) = &target.instance {
                instance.pause();
                target.report("was paused");
            }
        }
        ProcessFault::LateStart => target.report("had not started"),
        // A command takes time, so `complete` runs it.
        ProcessFault::Command => {}
    }
    Ok(())
}

pub fn complete(fault: ProcessFault, target: &Target, started: Instant) -> Result<()> {
    match fault {
        ProcessFault::Stop { grace_ns } => {
            wait_for_exit(target, started, Duration::from_nanos(grace_ns));
            Ok(())
        }
        ProcessFault::Command => run_command(target),
        ProcessFault::Crash { .. } | ProcessFault::Pause | ProcessFault::LateStart => Ok(()),
    }
}

pub fn heal(fault: ProcessFault, target: &Target) -> Result<()> {
    match fault {
        ProcessFault::Crash { .. } | ProcessFault::Stop { .. } | ProcessFault::LateStart => {
            target.node.release()?;
        }
        ProcessFault::Pause => {
            if let Some(instance) = &target.instance {
                instance.resume();
            }
        }
        ProcessFault::Command => {}
    }
    Ok(())
}

/// Sets up a node that the healing has started on an empty disk.
pub fn recover(fault: ProcessFault, node: &Node) -> Result<()> {
    match fault {
        ProcessFault::LateStart => setup::join(node),
        ProcessFault::Crash { loss: Loss::Everything, .. } => setup::flush_when_ready(node),
        ProcessFault::Crash { loss: Loss::Nothing | Loss::Unsynced, .. }
        | ProcessFault::Stop { .. }
        | ProcessFault::Pause
        | ProcessFault::Command => Ok(()),
    }
}

/// Waits until a node that got SIGTERM at `started` has exited, and kills it after the grace period.
pub fn wait_for_exit(target: &Target, started: Instant, grace: Duration) {
    let has_exited = (target.instance.as_ref())
        .is_some_and(|instance| poll_until(started + grace, || instance.end()).is_some());
    target.node.kill();
    if has_exited {
        target.report("stopped after SIGTERM");
    } else {
        target.report_if_up(&format!("was killed {grace:?} after SIGTERM"));
    }
}

/// Runs the script of a `command` fault, unless the node is down. The script must succeed.
fn run_command(target: &Target) -> Result<()> {
    let Some(instance) = &target.instance else { return Ok(()) };
    let node = target.node;
    let script = target.settings().command().unwrap_or_default();
    match instance.run_command(target.fault, script, node.ready_within()) {
        Exit::SUCCESS => target.report("ran the command"),
        // The command may well have stopped the node.
        Exit::NodeDown => target.report("went down while it ran the command"),
        exit @ (Exit::Status(_) | Exit::Signal(_) | Exit::TimedOut) => {
            let number = target.fault + 1;
            let log = node.host.settled_log_ending();
            return Err(Error::Setup(format!(
                "the command of fault {number} {exit} on {}; {log}",
                node.name()
            )));
        }
    }
    Ok(())
}
