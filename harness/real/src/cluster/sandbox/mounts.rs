//! The file system of a host. It sees the machine's files through the [cover](crate::isolation) of its
//! run, and has devices, temporary folders and `private` folders of its own.

use super::layout;
use crate::os::mounts::{HARDENED, Saved, bind, mask, mount_devices, mount_new, mount_proc};
use nix::mount::MsFlags;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

const CGROUPS: &str = "/sys/fs/cgroup";

/// What differs between the file systems of hosts.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Mounts {
    /// Paths in fresh folders that stay visible.
    pub kept: BTreeSet<PathBuf>,
    /// Folders of which the host has its own.
    pub private: Vec<String>,
    /// Whether its temporary files outlive its processes.
    pub has_memory: bool,
}

/// Builds the file system of a host in a new mount namespace.
pub fn prepare_host(name: &str, mounts: &Mounts) -> io::Result<()> {
    replace_folders(name, mounts)?;
    mount_proc()?;
    mount_sys()?;
    bind(layout::inside(layout::HOSTS_FILE), "/etc/hosts")?;
    mask("/etc/resolv.conf")?;
    for folder in &mounts.private {
        let own = layout::inside(&layout::private(name)) + folder;
        fs::create_dir_all(&own)?;
        // Only in a fresh folder can this create anything: the others were checked to exist.
        fs::create_dir_all(folder)?;
        bind(own, folder)?;
    }
    Ok(())
}

fn replace_folders(name: &str, mounts: &Mounts) -> io::Result<()> {
    let mut saved = Vec::new();
    for folder in layout::LASTING.into_iter().filter(|_| mounts.has_memory) {
        let own = layout::outside(&layout::memory(name)) + folder;
        fs::create_dir_all(&own)?;
        fs::set_permissions(&own, fs::Permissions::from_mode(0o1777))?;
        saved.push((Saved::open(own)?, Path::new(folder)));
    }
    saved.push((Saved::open(layout::SOURCE)?, Path::new(layout::ROOT)));
    for path in mounts.kept.iter().filter(|path| path.exists()) {
        saved.push((Saved::open(path)?, path));
    }
    mount_devices(Path::new("/dev"))?;
    for folder in layout::FRESH {
        let mode = if folder == "/run" { "mode=755" } else { "mode=1777" };
        mount_new("tmpfs", folder, MsFlags::MS_NOSUID, mode)?;
    }
    fs::create_dir("/run/lock")?;
    saved.iter().try_for_each(|(source, path)| source.restore(path))
}

/// A new sysfs shows the host's interfaces. Where it is not allowed, the read-only one stays.
fn mount_sys() -> io::Result<()> {
    let cgroups = Saved::open(CGROUPS);
    let is_replaced = mount_new("sysfs", "/sys", HARDENED | MsFlags::MS_RDONLY, "").is_ok();
    match cgroups {
        Ok(cgroups) if is_replaced => bind(cgroups.path(), CGROUPS),
        _ => Ok(()),
    }
}
