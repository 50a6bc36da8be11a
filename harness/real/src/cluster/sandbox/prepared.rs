//! The cache of prepared data folders, such as the one that `initdb` writes.
//!
//! An entry is named after a hash of all that it was made from: the script, its variables, and the
//! size, date and inode of each file that the recipe lists in `depends_on`. So a changed recipe or an
//! upgraded server finds no entry, and none is ever stale. A schema is no part of it.
//!
//! A run for an archive makes its data anew, in the same way as an entry is made. It must list the
//! files that the script reads, and they may exist only at the sender's paths within the sandbox.
//!
//! Without a usable cache, each node runs the script itself, as it does after the loss of its disk.

use super::environment::{self, Variables};
use super::layout;
use crate::error::{Error, Result};
use crate::os::cache;
use crate::os::text::printable;
use aftermath_core::cache::DATA;
use aftermath_core::cluster::{ClusterSpec, PreparedData, Role};
use aftermath_core::finding::Archiving;
use aftermath_core::hash::TraceHash;
use std::collections::BTreeMap;
use std::fs;
use std::hash::{Hash, Hasher};
use std::io;
use std::os::unix::fs::{MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;

/// Runs of one command wait for each other instead of making the same entry.
static MAKING: Mutex<()> = Mutex::new(());

/// The entry of the cache for one role.
pub struct Entry {
    pub folder: PathBuf,
    /// A cluster of one node, whose `setup` is the script that makes the entry.
    pub maker: ClusterSpec,
}

impl Entry {
    /// `None` if the role has no prepared data, or if there is no folder for the cache.
    ///
    /// # Errors
    /// If `depends_on` fails, which is how a recipe says that its server is not installed.
    pub fn of(spec: &ClusterSpec, role: &Role) -> Result<Option<Entry>> {
        let Some(data) = &role.data else { return Ok(None) };
        let maker = maker(spec, role, data);
        let key = key(&maker, data).map_err(|why| {
            Error::Setup(format!("`depends_on` of the server `{}` failed: {why}", role.name))
        })?;
        Ok(cache::shelf(DATA)
            .map(|shelf| Entry { folder: shelf.join(format!("{key:016x}")), maker }))
    }

    /// Makes the entry unless it exists. `make` gets a path, to which it copies the prepared folder.
    pub fn ensure(&self, make: impl FnOnce(&Path) -> io::Result<()>) -> io::Result<()> {
        cache::ensure(&self.folder, &MAKING, make)
    }

    /// Copies the entry to where the controller of a run finds it for a node.
    pub fn provide(&self, run_folder: &Path, node: &str) -> io::Result<()> {
        fs::create_dir_all(run_folder.join(layout::PREPARED))?;
        copy_folder(&self.folder, &run_folder.join(layout::prepared(node)))
    }
}

/// The folders of the entries of all roles.
pub fn entry_folders(spec: &ClusterSpec) -> io::Result<Vec<PathBuf>> {
    let entries = spec.roles.iter().filter_map(|role| Entry::of(spec, role).transpose());
    entries.map(|entry| Ok(entry.map_err(io::Error::other)?.folder)).collect()
}

/// The cluster that makes the data of a role, if the run is for an archive and so uses no cache.
pub fn uncached_maker(spec: &ClusterSpec, role: &Role) -> Option<ClusterSpec> {
    let data = role.data.as_ref().filter(|_| spec.archiving != Archiving::default())?;
    let mut maker = maker(spec, role, data);
    // The archive has only the disks of the run itself.
    maker.archiving.disks = None;
    Some(maker)
}

/// The script that starts a node, and first fills its folder if that is empty.
pub fn start_script(role: &Role) -> String {
    match &role.data {
        Some(data) => format!(
            "set -- *\nif [ ! -e \"$1\" ]; then (\n{}\n)\nfi\nset --\n{}",
            data.script, role.start
        ),
        None => role.start.clone(),
    }
}

fn maker(spec: &ClusterSpec, role: &Role, data: &PreparedData) -> ClusterSpec {
    let role = Role {
        name: "data".to_string(),
        count: 1,
        start: "exec sleep 1000000".to_string(),
        setup: Some(data.script.clone()),
        uid: role.uid,
        ready_within_ns: role.ready_within_ns,
        variables: role.variables.clone(),
        ..Role::default()
    };
    ClusterSpec { roles: vec![role], application: None, version_from: None, ..spec.clone() }
}

/// The hash of all that the files are made from.
fn key(maker: &ClusterSpec, data: &PreparedData) -> io::Result<u64> {
    let role = &maker.roles[0];
    let mut variables = environment::common(maker, 0);
    variables.insert("HERE".to_string(), maker.folder.display().to_string());
    variables.insert("PATH".to_string(), environment::path(maker, &maker.folder));
    variables.extend(role.variables.clone());
    let listed = list_dependencies(&data.depends_on, &variables, &maker.folder)?;

    let mut hash = TraceHash::default();
    (env!("CARGO_PKG_VERSION"), maker.deterministic, &data.script, role.uid).hash(&mut hash);
    for (name, value) in &variables {
        let is_used = role.variables.contains_key(name) || data.script.contains(name.as_str());
        if is_used || name == "LANG" {
            (name, value).hash(&mut hash);
        }
    }
    for path in listed.lines().filter(|line| !line.is_empty()) {
        let file = fs::metadata(maker.folder.join(path))
            .map_err(|error| io::Error::other(format!("{path}: {error}")))?;
        (file.ino(), file.len(), file.ctime(), file.ctime_nsec()).hash(&mut hash);
    }
    Ok(hash.finish())
}

/// The output of `depends_on`. Every run needs it, so a command runs the script only once.
fn list_dependencies(script: &str, variables: &Variables, folder: &Path) -> io::Result<String> {
    static KNOWN: Mutex<BTreeMap<(String, Variables), String>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().expect("no thread has panicked");
    let key = (script.to_string(), variables.clone());
    if let Some(paths) = known.get(&key) {
        return Ok(paths.clone());
    }
    let listed = Command::new("/bin/sh")
        .args(["-ec", script])
        .env_clear()
        .envs(variables)
        .current_dir(folder)
        .stdin(Stdio::null())
        .output()?;
    if !listed.status.success() {
        return Err(io::Error::other(printable(String::from_utf8_lossy(&listed.stderr).trim())));
    }
    Ok(known.entry(key).or_insert(String::from_utf8_lossy(&listed.stdout).into()).clone())
}

/// Copies a folder with its permissions and links. Sockets and pipes are left out.
pub fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir(to)?;
    let mut entries = fs::read_dir(from)?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let kind = entry.file_type()?;
        let target = to.join(entry.file_name());
        if kind.is_dir() {
            copy_folder(&entry.path(), &target)?;
        } else if kind.is_symlink() {
            symlink(fs::read_link(entry.path())?, &target)?;
        } else if kind.is_file() {
            fs::copy(entry.path(), &target)?;
        }
        if kind.is_dir() || kind.is_file() {
            cache::set_fixed_date(&target)?;
        }
    }
    fs::set_permissions(to, fs::metadata(from)?.permissions())
}
