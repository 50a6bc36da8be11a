//! Turns the file system of a host into that of its image. The agent enters the image itself, so all
//! that it starts runs in there, and needs no program of the machine.

use crate::cluster::sandbox::mounts::{Saved, bind, mount_overlay};
use crate::cluster::sandbox::prepared::copy_folder;
use crate::cluster::sandbox::{layout, trust};
use crate::images::SHELL;
use crate::os::installed::find_in;
use aftermath_core::image::{Unpacked, VolumeSource, plain_words};
use nix::mount::{MntFlags, umount2};
use nix::unistd::pivot_root;
use std::fs;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Where the image is mounted before it becomes the root.
const NEW_ROOT: &str = "/run/image";

/// The folder in the image under which the machine's root stays until all mounts are made.
const OLD_ROOT: &str = ".aftermath-machine";

/// No server answers for names. Without this option, musl waits five seconds before it believes that.
const RESOLVER: &str = "options timeout:0\n";

/// Makes the image the root of the calling process, whose host has been prepared as any other.
pub fn enter(node: &str, image: &Unpacked) -> io::Result<()> {
    let layer = PathBuf::from(layout::inside(&layout::layer(node)));
    let root = Path::new(NEW_ROOT);
    fs::create_dir(root)?;
    mount_overlay(layout::inside(&layout::image(&image.digest)).as_ref(), &layer, root)?;

    let mut sources = Vec::new();
    for path in ["/dev", "/sys", layout::ROOT] {
        sources.push((Saved::open(path)?, path));
    }
    // A node's /tmp is emptied by a power loss. An image that has files there keeps its own.
    if !fs::read_dir(root.join("tmp")).is_ok_and(|mut entries| entries.next().is_some()) {
        sources.push((Saved::open("/tmp")?, "/tmp"));
    }
    for volume in &image.volumes {
        let source = match &volume.source {
            VolumeSource::Own => own_volume(node, &image.digest, &volume.target)?,
            VolumeSource::Shared(name) => layout::inside(&layout::shared_volume(name)).into(),
            VolumeSource::Bind(source) => layout::inside(&layout::bound(source)).into(),
        };
        sources.push((Saved::open(source)?, &volume.target));
    }
    let hosts = fs::read("/etc/hosts")?;

    // Links in the image lead to the right places only once it is the root.
    for folder in ["proc", OLD_ROOT] {
        let _ = fs::remove_file(root.join(folder));
        fs::create_dir_all(root.join(folder))?;
    }
    bind("/proc", root.join("proc"))?;
    pivot_root(root, &root.join(OLD_ROOT))?;
    std::env::set_current_dir("/")?;
    write_settings(node, &hosts)?;
    for (source, target) in &sources {
        source.restore(target.as_ref())?;
    }
    let authority = PathBuf::from(layout::inside(layout::TRUST));
    if authority.exists() {
        // A volume may hide a bundle, and a link may lead nowhere.
        let bundles = Vec::from_iter(image.bundles.iter().filter(|it| it.is_file()).cloned());
        trust::cover(&bundles, &authority)?;
    }
    umount2(OLD_ROOT, MntFlags::MNT_DETACH)?;
    fs::remove_dir(OLD_ROOT)?;
    fs::create_dir_all(&image.workdir)?;
    std::env::set_current_dir(&image.workdir)
}

/// The folder in `$DIR` that stands at `target`. It starts with what the image has there.
fn own_volume(node: &str, digest: &str, target: &str) -> io::Result<PathBuf> {
    let own = PathBuf::from(layout::inside(node) + target);
    let original = PathBuf::from(layout::inside(&layout::image(digest)) + target);
    if !own.exists() && original.is_dir() {
        own.parent().map_or(Ok(()), fs::create_dir_all)?;
        copy_folder(&original, &own)?;
    }
    fs::create_dir_all(&own)?;
    Ok(own)
}

/// Writes the files that Docker gives to each container.
fn write_settings(node: &str, hosts: &[u8]) -> io::Result<()> {
    fs::create_dir_all("/etc")?;
    let files = [
        ("/etc/hosts", hosts),
        ("/etc/hostname", node.as_bytes()),
        ("/etc/resolv.conf", RESOLVER.as_bytes()),
    ];
    for (path, contents) in files {
        let _ = fs::remove_file(path);
        fs::write(path, contents)?;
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
