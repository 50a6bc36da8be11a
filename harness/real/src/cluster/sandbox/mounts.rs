//! The file system of a host. It sees the machine's files, but not its devices, kernel settings or
//! service sockets. This prevents accidents; it is no security boundary.

use super::layout;
use nix::fcntl::{OFlag, open};
use nix::mount::{MsFlags, mount};
use nix::sys::stat::Mode;
use nix::sys::statvfs::{FsFlags, statvfs};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

const DEVICES: [&str; 6] =
    ["/dev/null", "/dev/zero", "/dev/full", "/dev/random", "/dev/urandom", "/dev/tty"];

const DEVICE_LINKS: [(&str, &str); 5] = [
    ("/dev/fd", "/proc/self/fd"),
    ("/dev/stdin", "/proc/self/fd/0"),
    ("/dev/stdout", "/proc/self/fd/1"),
    ("/dev/stderr", "/proc/self/fd/2"),
    ("/dev/ptmx", "pts/ptmx"),
];

const READ_ONLY: [&str; 6] =
    ["/proc/sys", "/proc/acpi", "/proc/bus", "/proc/fs", "/proc/irq", "/proc/scsi"];

const CGROUPS: &str = "/sys/fs/cgroup";

const HARDENED: MsFlags = MsFlags::MS_NOSUID.union(MsFlags::MS_NODEV).union(MsFlags::MS_NOEXEC);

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

/// Prepares the mount namespace of the sandbox, from which those of the hosts are copied.
pub fn prepare_sandbox() -> io::Result<()> {
    change(Path::new("/"), MsFlags::MS_REC | MsFlags::MS_PRIVATE)?;
    mount_new("proc", "/proc", HARDENED, "")?;
    let table = fs::read("/proc/self/mountinfo")?;
    let table = String::from_utf8_lossy(&table);
    let points = table.lines().filter_map(|line| line.split(' ').nth(4)).map(Path::new);
    for point in points.filter(|point| point.starts_with("/sys")) {
        // This fails for mounts that are hidden or that the user cannot reach.
        let _ = make_read_only(point);
    }
    Ok(())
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
    for path in DEVICES.iter().map(Path::new).chain(mounts.kept.iter().map(PathBuf::as_path)) {
        if path.exists() {
            saved.push((Saved::open(path)?, path));
        }
    }
    mount_new("tmpfs", "/dev", MsFlags::MS_NOSUID, "mode=755")?;
    for folder in ["/dev/shm", "/dev/pts"] {
        fs::create_dir(folder)?;
    }
    mount_new("devpts", "/dev/pts", MsFlags::MS_NOSUID, "newinstance,ptmxmode=666")?;
    for (link, target) in DEVICE_LINKS {
        symlink(target, link)?;
    }
    for folder in layout::FRESH {
        let mode = if folder == "/run" { "mode=755" } else { "mode=1777" };
        mount_new("tmpfs", folder, MsFlags::MS_NOSUID, mode)?;
    }
    fs::create_dir("/run/lock")?;
    saved.iter().try_for_each(|(source, path)| source.restore(path))
}

fn mask(file: &str) -> io::Result<()> {
    if Path::new(file).exists() { bind("/dev/null", file) } else { Ok(()) }
}

/// Mounts a /proc for the PID namespace of the caller, through which no setting of the machine changes.
pub fn mount_proc() -> io::Result<()> {
    mount_new("proc", "/proc", HARDENED, "")?;
    // These settings belong to the host's network namespace, and stay writable.
    bind("/proc/sys/net", "/proc/sys/net")?;
    for folder in READ_ONLY.into_iter().map(Path::new).filter(|folder| folder.exists()) {
        bind(folder, folder)?;
        make_read_only(folder)?;
    }
    mask("/proc/sysrq-trigger")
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

/// A file or folder that stays reachable when its path is mounted over.
pub struct Saved(OwnedFd);

impl Saved {
    pub fn open(path: impl AsRef<Path>) -> io::Result<Saved> {
        let opened = open(path.as_ref(), OFlag::O_PATH | OFlag::O_CLOEXEC, Mode::empty());
        Ok(Saved(opened.map_err(|error| failed("open", path.as_ref(), error))?))
    }

    pub fn path(&self) -> PathBuf {
        format!("/proc/self/fd/{}", self.0.as_raw_fd()).into()
    }

    pub fn restore(&self, target: &Path) -> io::Result<()> {
        if self.path().is_dir() {
            fs::create_dir_all(target)?;
        } else {
            target.parent().map_or(Ok(()), fs::create_dir_all)?;
            File::options().create(true).append(true).open(target)?;
        }
        bind(self.path(), target)
    }
}

pub fn bind(source: impl AsRef<Path>, target: impl AsRef<Path>) -> io::Result<()> {
    let flags = MsFlags::MS_BIND | MsFlags::MS_REC;
    let target = target.as_ref();
    mount(Some(source.as_ref()), target, None::<&str>, flags, None::<&str>)
        .map_err(|error| failed("mount", target, error))
}

/// Mounts a folder at `target`, so that all changes go to the folder `layer` instead.
pub fn mount_overlay(original: &Path, layer: &Path, target: &Path) -> io::Result<()> {
    let [upper, work] = [layout::UPPER, "work"].map(|name| layer.join(name));
    fs::create_dir_all(&upper)?;
    fs::create_dir_all(&work)?;
    // A path may have the commas and colons that separate these options.
    let folders = [Saved::open(original)?, Saved::open(upper)?, Saved::open(work)?];
    let [lower, upper, work] = folders.each_ref().map(|it| it.path().display().to_string());
    let options = format!("userxattr,lowerdir={lower},upperdir={upper},workdir={work}");
    mount(Some("overlay"), target, Some("overlay"), MsFlags::empty(), Some(&*options)).map_err(|error| {
        io::Error::other(format!(
            "cannot mount {} as an overlay: {}; images need Linux 5.11 with the module `overlay`, \
             and a folder that has no other mount below it",
            original.display(),
            error.desc()
        ))
    })
}

/// Puts a folder of the sandbox into memory.
pub fn mount_memory(folder: &str) -> io::Result<()> {
    mount_new("tmpfs", folder, MsFlags::MS_NOSUID, "mode=755")
}

/// Sets the size of such a folder: a number of bytes, or a share of the memory.
pub fn resize_memory(folder: &str, size: &str) -> io::Result<()> {
    let flags = MsFlags::MS_REMOUNT | MsFlags::MS_NOSUID;
    let options = format!("size={size}");
    mount(None::<&str>, folder, None::<&str>, flags, Some(&*options))
        .map_err(|error| failed("resize", Path::new(folder), error))
}

fn mount_new(kind: &str, target: &str, flags: MsFlags, options: &str) -> io::Result<()> {
    mount(Some(kind), target, Some(kind), flags, Some(options))
        .map_err(|error| failed("mount", Path::new(target), error))
}

pub fn make_read_only(point: &Path) -> io::Result<()> {
    // A user namespace may not clear the flags that a mount came with.
    let current = statvfs(point)?.flags();
    let locked = [
        (FsFlags::ST_NOSUID, MsFlags::MS_NOSUID),
        (FsFlags::ST_NODEV, MsFlags::MS_NODEV),
        (FsFlags::ST_NOEXEC, MsFlags::MS_NOEXEC),
    ];
    let kept = locked.into_iter().filter(|(flag, _)| current.contains(*flag)).map(|(_, flag)| flag);
    change(point, MsFlags::MS_REMOUNT | MsFlags::MS_BIND | MsFlags::MS_RDONLY | kept.collect())
}

pub fn change(point: &Path, flags: MsFlags) -> io::Result<()> {
    mount(None::<&str>, point, None::<&str>, flags, None::<&str>)
        .map_err(|error| failed("remount", point, error))
}

fn failed(action: &str, path: &Path, error: nix::Error) -> io::Error {
    io::Error::other(format!("cannot {action} {}: {}", path.display(), error.desc()))
}
