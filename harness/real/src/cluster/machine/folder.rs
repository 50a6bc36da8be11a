//! Whether the nodes can read the scenario's folder.
//!
//! Root may read every file, but the root of a user namespace has that right only over the files of
//! its own user. So under `sudo`, aftermath can load a scenario from a home folder with mode 750, in
//! which its nodes then find no program.

use super::lack::Lack;
use crate::os::spawn::subprocess;
use crate::os::user;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::image::VolumeSource;
use nix::sched::CloneFlags;
use nix::unistd::{AccessFlags, access, getegid, geteuid, getgroups};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::Metadata;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

pub const PART: &str = "cluster-folder-trial";

// The bits of a mode for one class of users.
const READ: u32 = 4;
const SEARCH: u32 = 1;

const AS_OWNER: &str = "Nodes do not get root's right to read the files of other users. Run \
aftermath as the owner, without sudo, or allow access:";

/// A scenario that takes nothing from its folder runs wherever it is.
pub fn lack_of_scenario(spec: &ClusterSpec) -> Option<Lack> {
    // As JSON, it has every script and variable in one text.
    let text = serde_json::to_string(spec).ok()?.replace("${HERE}", "$HERE");
    let needs_files = spec.needs.keys().any(|name| name.contains('/') && !name.starts_with('/'));
    let volumes =
        spec.roles.iter().filter_map(|role| role.image.as_ref()).flat_map(|it| &it.volumes);
    let mut files = named_files(&text);
    files.extend(volumes.filter_map(|volume| match &volume.source {
        VolumeSource::Bind(source) => Some(source.as_str()),
        VolumeSource::Own | VolumeSource::Shared(_) | VolumeSource::Memory => None,
    }));
    let uses_folder = text.contains("$HERE") || needs_files || spec.folder.join(".tools").exists();
    if files.is_empty() && !uses_folder {
        return None;
    }
    lack(&spec.folder, &files)
}

/// The paths that follow `$HERE/` in a text.
fn named_files(text: &str) -> Vec<&str> {
    let ends_path = |letter: char| !letter.is_alphanumeric() && !"/._-".contains(letter);
    text.split("$HERE/").skip(1).filter_map(|rest| rest.split(ends_path).next()).collect()
}

/// Checks the way to a folder, and to these files in it.
pub fn lack(folder: &Path, files: &[&str]) -> Option<Lack> {
    let folder = &folder.canonicalize().ok()?;
    let mut paths = BTreeSet::new();
    let files = files.iter().map(|file| folder.join(file));
    for target in files.chain([folder.to_path_buf()]).filter_map(|path| path.canonicalize().ok()) {
        paths.extend(target.ancestors().map(PathBuf::from));
    }
    // The mode is cheap to read, but an access list may allow more than it shows.
    paths.retain(|path| looks_closed(path) && !opens_in_namespace(path));

    let what = format!(
        "The nodes cannot read the scenario's folder: {} is closed to them.",
        paths.first()?.display()
    );
    let mut remedies = vec![AS_OWNER.to_string()];
    for path in &paths {
        let quoted = path.display().to_string().replace('\'', r"'\''");
        let class = if path.metadata().is_ok_and(|it| is_in_group_of(&it)) { 'g' } else { 'o' };
        // A folder on the way need not be listed.
        let rights = if path.is_dir() && folder.parent().is_some_and(|it| it.starts_with(path)) {
            "x"
        } else {
            "rX"
        };
        remedies.push(format!("  chmod {class}+{rights} '{quoted}'"));
    }
    Some(Lack { what, remedies })
}

fn looks_closed(path: &Path) -> bool {
    let Ok(metadata) = path.metadata() else { return false };
    if metadata.uid() == geteuid().as_raw() {
        return false;
    }
    let rights = if is_in_group_of(&metadata) { metadata.mode() >> 3 } else { metadata.mode() };
    // A program can be run without being read.
    let any_of = if metadata.is_dir() { SEARCH } else { READ | SEARCH };
    rights & any_of == 0
}

fn is_in_group_of(file: &Metadata) -> bool {
    let mut groups = getgroups().unwrap_or_default();
    groups.push(getegid());
    groups.iter().any(|group| group.as_raw() == file.gid())
}

/// Where there are no user namespaces, this is false, and the mode decides alone.
fn opens_in_namespace(path: &Path) -> bool {
    subprocess(PART).arg(path).output().is_ok_and(|output| output.status.success())
}

/// The entry point of the subprocess, which succeeds if a node could use the path.
pub fn main(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    let path = PathBuf::from(arguments.next().unwrap_or_default());
    user::enter_namespace(0, CloneFlags::empty())?;
    if path.is_file() && access(&path, AccessFlags::R_OK).is_ok() {
        return Ok(());
    }
    Ok(access(&path, AccessFlags::X_OK)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_ends_where_the_shell_would_end_or_expand_it() {
        let script = r#"python3 "$HERE/app/shop.py" -c $HERE/lib/*.jar; cd $HERE"#;
        assert_eq!(named_files(script), ["app/shop.py", "lib/"]);
    }
}
