//! The cache of what nodes from images do at their first start, such as a database's initialisation
//! and the migrations. A run of its own starts those nodes and stops them again, as `docker compose
//! up` and `down` would. All later runs start from a copy of their disks and shared volumes.
//!
//! An entry is named after a hash of this build, of the images' digests, of the roles with their
//! scripts and variables, and of the size and dates of each file in their bind mounts. So none is ever stale.

use super::{layout, prepared};
use crate::os::cache;
use crate::os::guard::remove_folder;
use aftermath_core::cache::{ABOUT_FILE, PREPARED};
use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::hash::TraceHash;
use aftermath_core::image::VolumeSource;
use aftermath_core::servers::Protocol;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::hash::{Hash, Hasher};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::sync::{LazyLock, Mutex};
use std::time::UNIX_EPOCH;

/// These folders change without a change of the application.
const NOT_HASHED: [&str; 3] = [".git", "__pycache__", "aftermath-out"];

/// In real time, the tokens and leases of an earlier first start would have run out.
static HOUR: LazyLock<u64> =
    LazyLock::new(|| UNIX_EPOCH.elapsed().unwrap_or_default().as_secs() / 3_600);

fn is_database(role: &Role) -> bool {
    let protocol = role.server.as_ref().and_then(|server| server.protocol);
    matches!(protocol, Some(Protocol::Postgres | Protocol::Mysql))
}

/// Whether the disks of a role are in the snapshot.
///
/// A broker is not, because it may keep its queues in memory. Nor is a program that says neither when
/// it is ready nor that it ends, unless another one waits for it: it might be at work by then.
pub fn keeps(spec: &ClusterSpec, role: &Role) -> bool {
    if role.server.is_some() {
        return role.image.is_some() && is_database(role);
    }
    // A node's own files might say that it has migrated a database which each run starts anew.
    let has_fresh_database = spec.roles.iter().any(|it| is_database(it) && it.image.is_none());
    let waits_for_it = |other: &Role| other.after.contains(&role.name) && keeps(spec, other);
    let has_first_start =
        role.is_once || role.ready.is_some() || spec.roles.iter().any(waits_for_it);
    !has_fresh_database && has_first_start && depends_only_on_images(spec, role)
}

/// Whether the hash of an entry covers all that a role and those before it depend on.
fn depends_only_on_images(spec: &ClusterSpec, role: &Role) -> bool {
    let mut earlier = spec.roles.iter().filter(|other| role.after.contains(&other.name));
    role.image.is_some()
        && !role.start.replace("${", "$").contains("$SEED")
        && role.setup.is_none()
        && role.prepare.is_none()
        && earlier.all(|other| other.server.is_some() || depends_only_on_images(spec, other))
}

/// Copies the snapshot to where the controller of a run finds it. `make` runs the cluster that makes
/// it, and calls its argument with the folder of that run.
///
/// Without a snapshot, each run does the work itself, and shows in its logs why that fails.
pub fn provide(
    spec: &ClusterSpec,
    run_folder: &Path,
    make: impl FnOnce(&dyn Fn(&Path) -> io::Result<()>) -> io::Result<()>,
) {
    if !spec.roles.iter().any(|role| keeps(spec, role)) {
        return;
    }
    let target = run_folder.join(layout::PREPARED);
    // A run for an archive must list the mounted files that the first start reads.
    let lists_files = spec.archiving.footprint.is_some() && !bind_mounts(spec).is_empty();
    let shelf = cache::shelf(PREPARED).filter(|_| !lists_files);
    let provided = match shelf {
        Some(shelf) => from_cache(spec, &shelf, &target, make),
        None => make(&|made| copy_disks(spec, &made.join(layout::SOURCE), &target)),
    };
    if provided.is_err() {
        for folder in folders(spec) {
            let _ = remove_folder(&target.join(folder));
        }
    }
}

fn from_cache(
    spec: &ClusterSpec,
    shelf: &Path,
    target: &Path,
    make: impl FnOnce(&dyn Fn(&Path) -> io::Result<()>) -> io::Result<()>,
) -> io::Result<()> {
    static MAKING: Mutex<()> = Mutex::new(());
    static TRIED: Mutex<BTreeSet<u64>> = Mutex::new(BTreeSet::new());
    let key = key(spec)?;
    let entry = shelf.join(format!("{key:016x}"));
    cache::ensure(&entry, &MAKING, |draft| {
        if !TRIED.lock().expect("no thread has panicked").insert(key) {
            return Err(io::Error::other("the first start has failed before"));
        }
        make(&|made| copy_disks(spec, &made.join(layout::SOURCE), draft))?;
        let kept = spec.roles.iter().filter(|role| keeps(spec, role));
        let names: Vec<&str> = kept.map(|role| role.name.as_str()).collect();
        fs::write(
            draft.join(ABOUT_FILE),
            format!("{} in {}", names.join(", "), spec.folder.display()),
        )
    })?;
    copy_disks(spec, &entry, target)
}

/// The folders of the hosts that a snapshot has.
fn folders(spec: &ClusterSpec) -> Vec<String> {
    let kept = spec.nodes().filter(|(_, role)| keeps(spec, role));
    kept.map(|(node, _)| node).chain([layout::SHARED.to_string()]).collect()
}

fn copy_disks(spec: &ClusterSpec, from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    folders(spec).iter().try_for_each(|it| prepared::copy_folder(&from.join(it), &to.join(it)))
}

fn key(spec: &ClusterSpec) -> io::Result<u64> {
    let mut hash = TraceHash::default();
    let build = fs::metadata("/proc/self/exe")?;
    (build.len(), build.mtime(), spec.deterministic, &spec.vars).hash(&mut hash);
    if !spec.deterministic {
        HOUR.hash(&mut hash);
    }
    serde_json::to_string(&spec.roles)?.hash(&mut hash);
    for source in bind_mounts(spec) {
        hash_of_files(&spec.folder.join(source))?.hash(&mut hash);
    }
    Ok(hash.finish())
}

/// The sources of the bind mounts of the roles in a snapshot.
fn bind_mounts(spec: &ClusterSpec) -> Vec<&String> {
    bind_mounts_of(spec.roles.iter().filter(|role| keeps(spec, role)))
}

pub fn bind_mounts_of<'a>(roles: impl Iterator<Item = &'a Role>) -> Vec<&'a String> {
    let volumes = roles.filter_map(Role::unpacked).flat_map(|image| &image.volumes);
    let sources = volumes.filter_map(|volume| match &volume.source {
        VolumeSource::Bind(source) => Some(source),
        VolumeSource::Own | VolumeSource::Shared(_) => None,
    });
    sources.collect()
}

/// A command looks at each bind mount once, so that all its runs start from the same snapshot.
pub fn hash_of_files(path: &Path) -> io::Result<u64> {
    static KNOWN: Mutex<BTreeMap<Box<Path>, u64>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().expect("no thread has panicked");
    if !known.contains_key(path) {
        let mut hash = TraceHash::default();
        add_files(&path.canonicalize()?, &mut hash)?;
        known.insert(path.into(), hash.finish());
    }
    Ok(known[path])
}

fn add_files(path: &Path, hash: &mut TraceHash) -> io::Result<()> {
    let about = path.symlink_metadata()?;
    path.hash(hash);
    if !about.is_dir() {
        (about.ino(), about.len(), about.ctime(), about.ctime_nsec()).hash(hash);
        return Ok(());
    }
    // No node can read a folder that this user cannot.
    let mut entries: Vec<_> = fs::read_dir(path).into_iter().flatten().flatten().collect();
    entries.sort_by_key(fs::DirEntry::file_name);
    entries.retain(|entry| !NOT_HASHED.iter().any(|name| entry.file_name() == *name));
    entries.iter().try_for_each(|entry| add_files(&entry.path(), hash))
}
