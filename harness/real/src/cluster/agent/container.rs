//! Turns the file system of a host into that of its image. The agent enters the image itself, so all
//! that it starts runs in there, and needs no program of the machine.

use super::resolver;
use crate::cluster::sandbox::images::mount_layer;
use crate::cluster::sandbox::prepared::copy_folder;
use crate::cluster::sandbox::{layout, trust};
use crate::images::{SHELL, tree};
use crate::os::installed::find_in;
use crate::os::mounts::Saved;
use aftermath_core::image::{Unpacked, VolumeSource, plain_words};
use nix::mount::{MntFlags, umount2};
use nix::unistd::pivot_root;
use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Where the image is mounted before it becomes the root.
const NEW_ROOT: &str = "/run/image";

/// Makes the image the root of the calling process, whose host has been prepared as any other.
pub fn enter(node: &str, image: &Unpacked) -> io::Result<()> {
    let layer = PathBuf::from(layout::inside(&layout::layer(node)));
    let root = Path::new(NEW_ROOT);
    fs::create_dir(root)?;
    mount_layer(layout::inside(&layout::image(&image.digest)).as_ref(), &layer, root)?;

    write_settings(node, root)?;
    fs::create_dir_all(tree::locate(root, "/tmp")?)?;

    // `remove_folder` would start threads, and the agent must be able to fork.
    fs::remove_dir_all(tmpfs(node, "")?)?;
    let mut mounts: Vec<(PathBuf, &str)> = Vec::new();
    for volume in &image.volumes {
        let source = match &volume.source {
            VolumeSource::Own => own_volume(node, &image.digest, &volume.target)?,
            VolumeSource::Shared(name) => layout::inside(&layout::shared_volume(name)).into(),
            VolumeSource::Bind(source) => layout::inside(&layout::bound(source)).into(),
            VolumeSource::Memory => tmpfs(node, &volume.target)?,
        };
        mounts.push((source, &volume.target));
    }
    mounts.extend(["/dev", "/proc", "/sys", layout::ROOT].map(|path| (path.into(), path)));
    mounts.push((tmpfs(node, "/dev/shm")?, "/dev/shm"));
    // The machine is still the root, so each link of the image is followed by hand.
    for (source, target) in mounts {
        Saved::open(source)?.restore(&tree::locate(root, target)?)?;
    }
    let authority = PathBuf::from(layout::inside(layout::TRUST));
    if authority.exists() {
        // A volume may hide a bundle, and a link may lead nowhere.
        let bundles = image.bundles.iter().flat_map(|bundle| tree::locate(root, bundle));
        trust::cover(&Vec::from_iter(bundles.filter(|bundle| bundle.is_file())), &authority)?;
    }

    // This puts the machine's root on top of the image's, from where it is removed.
    std::env::set_current_dir(root)?;
    pivot_root(".", ".")?;
    umount2(".", MntFlags::MNT_DETACH)?;
    fs::create_dir_all(&image.workdir)?;
    std::env::set_current_dir(&image.workdir)
}

/// The folder in `$DIR` that stands at `target`. It starts with what the image has there.
fn own_volume(node: &str, digest: &str, target: &str) -> io::Result<PathBuf> {
    // An earlier volume may have brought links along.
    let own = tree::locate(layout::inside(node).as_ref(), target)?;
    let original = PathBuf::from(layout::inside(&layout::image(digest)) + target);
    if !own.exists() && original.is_dir() {
        own.parent().map_or(Ok(()), fs::create_dir_all)?;
        copy_folder(&original, &own)?;
    }
    fs::create_dir_all(&own)?;
    Ok(own)
}

/// The folder in memory that stands at `target`.
fn tmpfs(node: &str, target: &str) -> io::Result<PathBuf> {
    let folder = PathBuf::from(layout::inside(&layout::tmpfs(node)) + target);
    fs::create_dir_all(&folder).map(|()| folder)
}

/// Writes the files that Docker gives to each container.
fn write_settings(node: &str, root: &Path) -> io::Result<()> {
    let folder = tree::locate(root, "/etc")?;
    fs::create_dir_all(&folder)?;
    let hosts = fs::read_to_string("/etc/hosts")?;
    let resolver = format!("nameserver {}\noptions ndots:0\n", resolver::ADDRESS);
    for (name, text) in [("hosts", &*hosts), ("hostname", node), ("resolv.conf", &*resolver)] {
        let _ = fs::remove_file(folder.join(name));
        File::create_new(folder.join(name))?.write_all(text.as_bytes())?;
    }
    Ok(())
}

/// The command for a probe or another script, which does not pass through the entrypoint.
pub fn script(image: &Unpacked, script: &str, search_path: &str) -> Command {
    match plain_words(script) {
        Some(words) if !image.has_shell && !words.is_empty() => program(&words, search_path),
        _ => program(&[SHELL, "-ec", script].map(String::from), search_path),
    }
}

/// The command for a program with its arguments.
pub fn program(words: &[String], search_path: &str) -> Command {
    let name = &words[0];
    let found = if name.contains('/') { None } else { find_in(name, search_path.as_ref()) };
    let mut command = Command::new(found.unwrap_or_else(|| name.into()));
    command.arg0(name).args(&words[1..]);
    command
}
