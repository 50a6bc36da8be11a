//! Finds signs that a run has tested less than it seems to. Such a run must not hold, although its
//! history may be flawless.
//!
//! | sign | consequence |
//! |---|---|
//! | a node writes where a fault of its disk does not reach | a doubt |
//! | another host writes one of the files that such a fault hits | a doubt |
//! | an operation succeeds while no node runs | a doubt |
//! | a fault hits a node that nobody talks to | the fault counts as without effect |
//! | a tracer misses a call | an error |

use super::node::Node;
use super::node::instance::Life;
use super::node::layer::Written;
use super::run::Run;
use super::sandbox::layout;
use crate::error::{Error, Result};
use crate::isolation::{self, Places};
use crate::os::identity::Identity;
use crate::os::text::printable;
use aftermath_core::check::Operation;
use aftermath_core::dependencies::is_bytecode;
use aftermath_core::faults::Effect;
use aftermath_core::image::{Unpacked, VolumeSource};
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Folders whose files are no data on a disk.
const NO_DISKS: [&str; 3] = ["/dev", "/proc", "/sys"];

/// The regular files that a process has open or mapped for writing.
fn written_files(process: Identity) -> Vec<PathBuf> {
    let folder = PathBuf::from(format!("/proc/{}", process.number));
    let links =
        fs::read_dir(folder.join("fd")).into_iter().flatten().flatten().map(|link| link.path());
    let open = links.filter(|link| {
        // The permissions of the link are those of the descriptor.
        link.symlink_metadata().is_ok_and(|link| link.permissions().mode() & 0o200 != 0)
            && link.metadata().is_ok_and(|file| file.is_file() && file.nlink() > 0)
    });
    let maps = fs::read_to_string(folder.join("maps")).unwrap_or_default();
    let mapped =
        maps.lines().filter(|line| line.contains(" rw-s ") && !line.ends_with("(deleted)"));
    let mapped = mapped.filter_map(|line| Some(PathBuf::from(&line[line.find('/')?..])));
    open.filter_map(|link| fs::read_link(link).ok()).chain(mapped).collect()
}

/// What a fault of a disk acts on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    /// `$DIR` and the `private` folders.
    OwnFolders,
    /// Also the node's part of the layer over the machine, if the run follows who writes there.
    Layer,
}

/// A file that a node writes beyond the reach of a fault, as a scenario would name it.
pub fn file_outside(node: &Node, reach: Reach) -> Option<String> {
    if let Some(image) = node.role.unpacked() {
        return file_outside_volumes(node, image);
    }
    let cover = PathBuf::from(layout::outside(layout::COVER));
    let places = Places::read(&cover).ok()?;
    let disk = node.disk.lock();
    let layer = disk.part_of_layer().ok().flatten();
    let is_reached = |file: &PathBuf| {
        let is_own = layer.as_ref().is_some_and(|layer| layer.has_claimed(file));
        reach == Reach::Layer && is_own && isolation::changed(&cover, file).exists()
    };
    let open = open_outside(node).into_iter().map(|file| places.without_alias(&file));
    let mut files = BTreeSet::from_iter(open.filter(|file| !is_reached(file)));
    if let Some(layer) = &layer {
        files.extend(layer.unreached_changes().iter().skip(disk.unreached_before_load).cloned());
    }
    if reach == Reach::OwnFolders || layer.is_none() {
        let may_be_own = |file: &&PathBuf| layer.as_ref().is_none_or(|it| it.has_claimed(file));
        files.extend(
            Written::over_machine().since(&disk.layer_before_load).filter(may_be_own).cloned(),
        );
    }
    Some(printable(&places.shown(files.first()?).display().to_string()))
}

/// The files outside its own folders that an installed program has open for writing.
fn open_outside(node: &Node) -> Vec<PathBuf> {
    let mounts = &node.host.config.mounts;
    let here = PathBuf::from(layout::inside(layout::HERE));
    let private: Vec<PathBuf> = (mounts.private.iter())
        .map(|folder| fs::canonicalize(folder).unwrap_or(folder.into()))
        .collect();
    let is_outside = |file: &PathBuf| {
        let is_kept = mounts.kept.iter().chain([&here]).any(|folder| file.starts_with(folder));
        let is_own = layout::FRESH.iter().chain(&NO_DISKS).any(|folder| file.starts_with(folder));
        (is_kept || !is_own) && !private.iter().any(|folder| file.starts_with(folder))
    };
    // The first process is the agent.
    let processes = node.running().into_iter().flat_map(|it| it.processes()).skip(1);
    processes
        .flat_map(written_files)
        .filter(|file| is_outside(file) && !is_bytecode(file))
        .collect()
}

/// A file that a node from an image may have written during the load, and that is not on its disk. A
/// write to a mapped file may not have changed its date yet, so open files count too.
fn file_outside_volumes(node: &Node, image: &Unpacked) -> Option<String> {
    let source_of = |file: &PathBuf| {
        let volume = image.volumes.iter().rfind(|volume| file.starts_with(&volume.target));
        volume.map(|volume| &volume.source)
    };
    let is_in_bind_mount = |file: &PathBuf| matches!(source_of(file), Some(VolumeSource::Bind(_)));
    // Another node may have written a file of a shared volume, so those come last.
    let is_shared = |file: &PathBuf| matches!(source_of(file), Some(VolumeSource::Shared(_)));
    let written = Written::by(node.name(), image);
    let changed = written.since(&node.disk.lock().layer_before_load).cloned().min_by_key(is_shared);
    let file = changed.or_else(|| {
        let processes = node.running()?.processes().into_iter().skip(1);
        processes.flat_map(written_files).filter(is_in_bind_mount).min()
    })?;
    Some(printable(&file.display().to_string()))
}

/// Notes the keys of a Compose file that the roles lack.
pub fn note_ignored_keys(run: &Run) {
    for role in &run.spec.roles {
        if let Some(image) = role.image.as_ref().filter(|image| !image.ignored.is_empty()) {
            let keys = printable(&image.ignored.join(", "));
            run.note(format!("{} ran without these settings of Compose: {keys}", role.name));
        }
    }
}

/// Remembers what the nodes have written outside their own folders. The load begins now.
pub fn note_files_outside(run: &Run, relies_on_disks: bool) -> Result<()> {
    for node in &run.nodes {
        let mut disk = node.disk.lock();
        if let Some(image) = node.role.unpacked() {
            disk.layer_before_load = Written::by(node.name(), image);
        } else if relies_on_disks {
            disk.layer_before_load = Written::over_machine();
            disk.unreached_before_load =
                disk.part_of_layer()?.map_or(0, |it| it.unreached_changes().len());
        }
    }
    Ok(())
}

/// Casts doubt on the run if this node, whose disk a fault hits, keeps data elsewhere.
pub fn rely_on_disk(run: &Run, node: &Node, reach: Reach) {
    if let Some(file) = file_outside(node, reach) {
        let name = node.name();
        run.doubt(match node.role.image {
            Some(_) => format!(
                "{name} writes to {file}, which no fault of its disk reaches; write its folder in \
                 `volumes` without a source, or leave this fault out"
            ),
            None if !run.spec.pass_through.is_empty() => format!(
                "{name} writes to {file}, which this fault of its disk does not reach; take it out \
                 of `pass_through` if it is there, or point the program at $DIR"
            ),
            None => format!(
                "{name} writes to {file}, which this fault of its disk does not reach; point the \
                 program at $DIR, or list that folder in `private`"
            ),
        });
    }
}

/// Casts doubt on the run if a fault has spared a file of this node because another host writes it too.
pub fn doubt_shared(run: &Run, node: &Node, file: Option<&Path>) {
    if let Some(file) = file {
        run.doubt(format!(
            "{} and another host both write {}, so the fault could not take that file from one disk; \
             give each node its own file, or move it to $RUN, which stands for a file server",
            node.name(),
            printable(&file.display().to_string())
        ));
    }
}

/// Operations that began and succeeded while all nodes were down show that the client does not
/// report on the cluster.
pub fn check_successes_while_down(run: &Run) {
    let lives: Vec<Arc<Life>> = run.nodes.iter().flat_map(Node::lives).collect();
    let count = (run.workload.lock().history.iter())
        .filter(|operation| operation.is_ok())
        .filter(|operation| !lives.iter().any(|life| overlaps(run, life, operation)))
        .count();
    if count > 0 {
        let operations =
            if count == 1 { "1 operation".into() } else { format!("{count} operations") };
        run.doubt(format!(
            "{operations} succeeded while no node ran, so the client does not report on the \
             cluster; let it answer `ok` only when a server has"
        ));
    }
}

/// Whether an instance of a node was alive at any time during an operation.
fn overlaps(run: &Run, life: &Life, operation: &Operation) -> bool {
    run.ns(life.from) <= operation.completed_ns
        && life.until.get().is_none_or(|until| run.ns(*until) >= operation.invoked_ns)
}

/// Takes back the effects of faults on a node that never exchanged a packet, while others did.
pub fn check_isolated_targets(run: &Run) {
    let has_talked = |node: &Node| run.network.has_talked(node.host.number);
    let terms = run.leaders.terms();
    let has_led = |node: &Node| terms.iter().any(|term| term.node == node.host.number);
    let unused = run.nodes.iter().filter(|node| !has_talked(node) && !has_led(node));
    for node in unused.filter(|_| run.nodes.iter().any(has_talked)) {
        if !node.role.is_once {
            let name = node.name();
            run.note(format!("{name} never exchanged a packet with another node or a client"));
        }
        let mut recorded = run.recorded.lock();
        for (planned, injected) in run.plan.faults.iter().zip(&mut recorded.faults) {
            if injected.place == node.name() && planned.settings.effect() != Effect::Command {
                injected.effects.clear();
            }
        }
    }
}

/// Checks that the tracers have followed their nodes all the time.
///
/// # Errors
/// If a tracer has missed a call: a loss might then be aftermath's own.
pub fn check_tracers(run: &Run) -> Result<()> {
    for node in &run.nodes {
        if let Some(why) = node.lives().iter().find_map(|life| life.untraced.get()) {
            return Err(Error::Harness(format!(
                "aftermath could not follow the system calls of {}: {why}",
                node.name()
            )));
        }
    }
    Ok(())
}
