//! Faults of a node's disk: slow and failing syncs, a full disk, damaged files, and what a crash
//! takes from the disk. `node/disk.rs` changes the files, and the node's tracer handles its syncs.

use super::needs::{Needs, Outage};
use super::target::Target;
use crate::cluster::node::Node;
use crate::cluster::node::disk::Damage;
use crate::cluster::node::traced_fault::TracedFault;
use crate::disk::Model;
use crate::error::Result;
use std::path::PathBuf;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum DiskFault {
    /// `storage-slow`.
    SlowSyncs { by_ns: u64 },
    /// `storage-refuse`.
    FailingSyncs { millionths: u32 },
    /// `storage-tear`: any crash during the fault is a harsh loss of power.
    Tear,
    /// `storage-full`.
    Full,
    /// `file-corrupt` and `file-truncate`: the node is killed, and one of its files is changed.
    Damage(Damage),
}

/// What a crash takes from the disk.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Loss {
    /// The operating system keeps running, so all that was written stays.
    Nothing,
    /// The power fails, so only what was synced is certain to stay.
    Unsynced,
    /// The machine is replaced, and comes back with an empty disk.
    Everything,
}

pub fn needs(fault: DiskFault) -> Needs {
    let on_disk = Needs { data_on_disk: true, ..Needs::default() };
    match fault {
        DiskFault::SlowSyncs { .. } => Needs { traced_syncs: true, ..on_disk },
        DiskFault::FailingSyncs { .. } => {
            Needs { traced_syncs: true, failing_syncs: true, ..on_disk }
        }
        DiskFault::Tear => needs_for_loss(Loss::Unsynced),
        DiskFault::Full => Needs { resizable_disk: true, ..on_disk },
        // If the disk has no file to damage, the injection fails and says so.
        DiskFault::Damage(_) => Needs::default(),
    }
}

/// What a crash with this loss needs of its node.
pub fn needs_for_loss(loss: Loss) -> Needs {
    let on_disk = Needs { data_on_disk: true, ..Needs::default() };
    match loss {
        Loss::Nothing => Needs::default(),
        Loss::Unsynced => Needs { traced_syncs: true, durable_copies: true, ..on_disk },
        Loss::Everything => on_disk,
    }
}

pub fn outage(fault: DiskFault) -> Outage {
    match fault {
        DiskFault::Damage(_) => Outage::Killed,
        DiskFault::SlowSyncs { .. }
        | DiskFault::FailingSyncs { .. }
        | DiskFault::Tear
        | DiskFault::Full => Outage::None,
    }
}

/// A correct server may exit when its disk fails, so such faults become a reason to exit before the
/// server can notice them.
pub fn inject(fault: DiskFault, target: &Target) -> Result<()> {
    let node = target.node;
    match fault {
        DiskFault::SlowSyncs { by_ns } => {
            node.add_traced_fault(target.fault, TracedFault::SlowSyncs { by_ns });
        }
        DiskFault::FailingSyncs { millionths } => {
            node.add_reason_to_exit(target.fault);
            node.add_traced_fault(target.fault, TracedFault::FailingSyncs { millionths });
        }
        DiskFault::Tear => node.add_traced_fault(target.fault, TracedFault::Tear),
        DiskFault::Full => {
            node.add_reason_to_exit(target.fault);
            node.disk.lock().fill(true)?;
            target.report("had a full disk");
        }
        DiskFault::Damage(damage) => {
            node.kill();
            target.report_if_up("was killed");
            let pattern = target.settings().file().unwrap_or("*");
            target.report(&node.disk.lock().damage(damage, pattern, &mut target.disk_draw())?);
            // The server may read the damaged data at any later time, so this reason never ends.
            node.add_reason_to_exit(target.fault);
        }
    }
    Ok(())
}

pub fn heal(fault: DiskFault, target: &Target) -> Result<()> {
    let node = target.node;
    match fault {
        DiskFault::SlowSyncs { .. } => {
            node.remove_traced_fault(target.fault);
            report_syncs(fault, target, "delayed");
        }
        DiskFault::FailingSyncs { .. } => {
            node.remove_traced_fault(target.fault);
            report_syncs(fault, target, "failed");
            node.revive(target.fault)?;
        }
        DiskFault::Tear => node.remove_traced_fault(target.fault),
        DiskFault::Full => {
            node.disk.lock().fill(false)?;
            node.revive(target.fault)?;
        }
        DiskFault::Damage(_) => node.release()?,
    }
    Ok(())
}

/// The number of a node's syncs that faults of this kind have hit since the run began.
pub fn syncs_hit(fault: DiskFault, node: &Node) -> u64 {
    match fault {
        DiskFault::SlowSyncs { .. } => node.delayed_syncs(),
        DiskFault::FailingSyncs { .. } => node.failed_syncs(),
        DiskFault::Tear | DiskFault::Full | DiskFault::Damage(_) => 0,
    }
}

/// Reports the syncs that were hit while the fault was on, if there were any.
fn report_syncs(fault: DiskFault, target: &Target, verb: &str) {
    let syncs = syncs_hit(fault, target.node) - target.syncs_before;
    if syncs > 0 {
        target.report(&format!("had syncs {verb}: {syncs}"));
    }
}

/// Takes from the disk of a node that has just been killed what the crash loses.
pub fn after_crash(loss: Loss, target: &Target) -> Result<()> {
    let tearing_faults = target.node.tearing_faults();
    let disk = target.node.disk.lock();
    match loss {
        Loss::Nothing if tearing_faults.is_empty() => {}
        // Under `storage-tear`, even the crash of a process tears what was not synced.
        Loss::Nothing | Loss::Unsynced => {
            let model = if tearing_faults.is_empty() { Model::Ext4 } else { Model::Harsh };
            let changed = disk.lose_power(model, &mut target.disk_draw())?;
            target.report(&describe_loss(&changed));
            let mut recorded = target.run.recorded.lock();
            for tear in tearing_faults {
                let effect = format!("applied to a crash of {}", target.node.name());
                recorded.faults[tear].effects.push(effect);
            }
        }
        Loss::Everything => {
            let had_files = disk.wipe()?;
            if had_files {
                target.report("lost its disk");
            }
        }
    }
    Ok(())
}

fn describe_loss(changed: &[PathBuf]) -> String {
    match changed {
        [] => "had nothing unsynced".to_string(),
        [file] => format!("lost unsynced changes to {}", file.display()),
        [file, more @ ..] => {
            format!("lost unsynced changes to {} and {} more", file.display(), more.len())
        }
    }
}
