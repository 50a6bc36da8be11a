//! The very first start of each database from an image, under a key of its own.
//!
//! The snapshot of an application is made again after each edit of it. That run begins with these disks,
//! so it does not initialise the databases again, which takes MySQL a minute.

use super::roles::kept_roles;
use super::{copy_to, layout};
use crate::os::guard::{Guard, remove_folder};
use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::image::VolumeSource;
use std::path::Path;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;
use std::{fs, io, thread};

/// How often a first start says that it still runs.
const PROGRESS_PERIOD: Duration = Duration::from_secs(10);

/// Copies the disks to where the run that makes the snapshot of `spec` finds them. A database that
/// gets none initialises itself there.
pub fn provide(
    spec: &ClusterSpec,
    run_folder: &Path,
    make: impl Fn(&ClusterSpec) -> io::Result<Guard>,
) {
    for role in kept_roles(spec).filter(|role| stands_alone(role) && !is_one_database(spec)) {
        let mut role = role.clone();
        role.server.iter_mut().for_each(|server| server.schema = None);
        role.after.clear();
        let node = format!("{}1", role.name);
        let mut alone = ClusterSpec { roles: vec![role], application: None, ..spec.clone() };
        alone.client.count = 1;

        let copy = run_folder.join("first-start");
        let target = run_folder.join(layout::prepared(&node));
        // Without the mark, the schema is applied.
        let _ = copy_to(&alone, &copy, |alone| with_progress(&alone.roles[0].name, || make(alone)))
            .and_then(|()| fs::remove_file(copy.join(layout::done(&node))))
            .and_then(|()| fs::create_dir_all(run_folder.join(layout::PREPARED)))
            .and_then(|()| fs::rename(copy.join(&node), target));
        let _ = remove_folder(&copy);
    }
}

/// Whether a cluster is one of those that [`provide`] makes.
pub fn is_one_database(spec: &ClusterSpec) -> bool {
    let has_no_schema = |role: &Role| role.server.as_ref().is_some_and(|it| it.schema.is_none());
    matches!(&spec.roles[..], [role] if stands_alone(role) && has_no_schema(role))
}

fn stands_alone(role: &Role) -> bool {
    let is_shared = |source: &VolumeSource| matches!(source, VolumeSource::Shared(_));
    role.server.is_some()
        && role
            .unpacked()
            .is_some_and(|image| !image.volumes.iter().any(|it| is_shared(&it.source)))
}

fn with_progress<T>(name: &str, work: impl FnOnce() -> T) -> T {
    eprintln!("starting {name} for the first time; the cache keeps the result");
    let (running, ended) = channel::<()>();
    thread::scope(|scope| {
        scope.spawn(move || {
            let mut waited = Duration::ZERO;
            while ended.recv_timeout(PROGRESS_PERIOD) == Err(RecvTimeoutError::Timeout) {
                waited += PROGRESS_PERIOD;
                eprintln!("{name} is still initialising itself, after {} s", waited.as_secs());
            }
        });
        let _running = running;
        work()
    })
}
