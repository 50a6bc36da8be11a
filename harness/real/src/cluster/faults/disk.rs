//! Faults of a node's disk: slow and failing syncs, a full disk, damaged files, and what a crash
//! takes from the disk. `node/disk.rs` changes the files, and the node's tracer handles its syncs.

use super::needs::{Needs, Outage};
use super::target::Target;
use crate::cluster::node::Node;
use crate::cluster::node::disk::Damage;
use crate::cluster::node::traced_fault::TracedFault;
use crate::cluster::validity::{self, Reach};
use crate::disk::{Model, Remains, Unsynced};
use crate::error::Result;
use crate::os::text::printable;
use aftermath_core::faults::Keeps;
use aftermath_core::hosts::HostAt;
use aftermath_core::workload::Setback;
use std::path::PathBuf;

/// The result of a run keeps so many setbacks of each power loss.
const SETBACKS_MAX: usize = 3;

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
        DiskFault::Damage(_) => Needs { own_files: true, ..Needs::default() },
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
            // The layer over the machine has taken whatever the node has written there meanwhile.
            validity::rely_on_disk(target.run, node, Reach::OwnFolders);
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
            if loss == Loss::Unsynced {
                report_synced_in_memory(&disk.synced_in_memory()?, target);
            }
            let model = if tearing_faults.is_empty() { Model::Ext4 } else { Model::Harsh };
            let remains = choose_remains(model, target);
            let unsynced = disk.lose_power(model, remains, &mut target.disk_draw())?;
            target.report(&describe_loss(&unsynced));
            validity::doubt_shared(target.run, target.node, unsynced.shared.as_deref());
            let mut recorded = target.run.recorded.lock();
            let at_ns = recorded.faults[target.fault].at.unwrap_or_else(|| target.run.now_ns());
            for change in unsynced.setbacks.into_iter().take(SETBACKS_MAX) {
                recorded.setbacks.push(Setback { at_ns, node: target.node.name().into(), change });
            }
            for tear in tearing_faults {
                let effect = format!("applied to a crash of {}", target.node.name());
                recorded.faults[tear].effects.push(effect);
            }
        }
        Loss::Everything => {
            let (had_files, shared) = disk.wipe()?;
            validity::doubt_shared(target.run, target.node, shared.as_deref());
            if had_files {
                target.report("lost its disk");
            }
        }
    }
    Ok(())
}

fn choose_remains(model: Model, target: &Target) -> Remains {
    let plan = &target.run.plan;
    let is_at_step = matches!(plan.faults[target.fault].at, HostAt::Step { .. });
    match (model, target.settings().keeps()) {
        (Model::Ext4, Some(keeps)) => Remains::chosen(keeps).with_seed(plan.seed),
        (Model::Ext4, None) if is_at_step && target.run.spec.archiving.has_one_outcome_at_steps => {
            Remains::SYNCED
        }
        // The findings of sweeps have seed 0, and count on its outcome on whichever node.
        (Model::Ext4, None) if is_at_step => {
            Remains::chosen(Keeps::in_turn(plan.seed)).with_seed(plan.seed)
        }
        (Model::Ext4, None) | (Model::Harsh, _) => {
            Remains::of_seed(plan.seed, target.fault + target.node.host.number, model)
        }
    }
}

/// Names the synced files that are lost with the node's memory. The server has done nothing wrong
/// there, and its reader must not take the lost writes for a missing sync.
fn report_synced_in_memory(files: &[PathBuf], target: &Target) {
    let Some(files) = describe_files(files.iter()) else { return };
    target.report(&format!("lost the synced {files} with its memory"));
    target.run.note(format!(
        "{} synced {files}, but a power loss empties /tmp and /dev/shm; keep the data in $DIR, or \
         list its folder in `private`",
        target.node.name()
    ));
}

fn describe_loss(unsynced: &Unsynced) -> String {
    match (describe_files(unsynced.lost.iter()), describe_files(unsynced.kept.iter())) {
        (None, None) => "had nothing unsynced".to_string(),
        (Some(lost), None) => format!("lost unsynced changes to {lost}"),
        (None, Some(kept)) => format!("kept its unsynced changes to {kept}"),
        (Some(lost), Some(kept)) => {
            format!("lost unsynced changes to {lost}, and kept some to {kept}")
        }
    }
}

/// The first file and the number of the others, as in "log and 2 more"; `None` if there is none.
fn describe_files<'a>(mut files: impl Iterator<Item = &'a PathBuf>) -> Option<String> {
    let first = printable(&files.next()?.display().to_string());
    Some(match files.count() {
        0 => first,
        more => format!("{first} and {more} more"),
    })
}
