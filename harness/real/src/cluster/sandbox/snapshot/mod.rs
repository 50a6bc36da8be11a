//! What nodes do only at their first start, such as a database's initialisation and the migrations.
//! A run of its own starts those nodes and stops them again, as `docker compose up` and `down` would.
//! All later runs start from a copy of their disks and shared volumes.
//!
//! | module | contents |
//! |---|---|
//! | `roles` | whose disks are kept |
//! | `entries` | when an earlier snapshot is still right |
//! | `databases` | the initialisation of each database from an image, which an edit does not repeat |
//! | `bind_mounts` | the hash of the files that images mount |
//! | `contents` | the files of a snapshot, and its clock |

mod bind_mounts;
mod contents;
mod databases;
mod entries;
mod roles;

use super::layout;
use crate::os::cache;
use crate::os::guard::{Guard, remove_folder};
use aftermath_core::cache::PREPARED;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::finding::Archiving;
pub use bind_mounts::{bind_mounts_of, hash_of_files};
pub use contents::{END_FILE, has_special_file, start_offset_ns};
pub use databases::provide as provide_databases;
use roles::kept_roles;
pub use roles::{has_installed_role, keeps, survives_restart};
use std::io;
use std::path::Path;

/// Copies the snapshot to where the controller of a run finds it. `make` runs the cluster that it is
/// given, and returns the folder of that run.
///
/// Without a snapshot, each run does the work itself, and shows in its logs why that fails.
pub fn provide(
    spec: &ClusterSpec,
    run_folder: &Path,
    make: impl Fn(&ClusterSpec) -> io::Result<Guard>,
) {
    if kept_roles(spec).next().is_none() {
        return;
    }
    let target = run_folder.join(layout::PREPARED);
    if copy_to(spec, &target, make).is_err() {
        let _ = remove_folder(&target);
    }
}

fn copy_to(
    spec: &ClusterSpec,
    target: &Path,
    make: impl Fn(&ClusterSpec) -> io::Result<Guard>,
) -> io::Result<()> {
    let maker = maker_of(spec);
    match cache::shelf(PREPARED) {
        Some(shelf) if !is_read_for_archive(spec) => entries::find(&maker, &shelf, || make(&maker))
            .and_then(|entry| contents::copy(spec, &entry, target)),
        _ => make(&maker)
            .and_then(|made| contents::copy(spec, &made.folder().join(layout::SOURCE), target)),
    }
}

/// An archive must list the files that the first start reads, and its replay has them elsewhere.
fn is_read_for_archive(spec: &ClusterSpec) -> bool {
    let has_mounts = !bind_mounts_of(kept_roles(spec)).is_empty();
    (spec.archiving.footprint.is_some() && has_mounts)
        || (spec.archiving != Archiving::default() && has_installed_role(spec))
}

/// The cluster without what differs between the runs of a sweep, so that the snapshot is the same
/// whichever run has needed it first.
fn maker_of(spec: &ClusterSpec) -> ClusterSpec {
    let mut maker = spec.clone();
    // The archive has only the disks of the run itself.
    maker.archiving.disks = None;
    maker.computing = None;
    if let Some(application) = &mut maker.application {
        if application.outputs.iter().any(|output| output.is_discovered) {
            application.outputs.clear();
        }
        application.servers.clear();
        application.messages.iter_mut().for_each(|message| message.due_ns = 0);
        maker.client.count = application.clients();
    }
    maker
}
