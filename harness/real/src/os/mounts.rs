//! Mounts, for a process that is root of a user namespace with a mount namespace of its own.

use nix::fcntl::{OFlag, open};
use nix::mount::{MsFlags, mount};
use nix::sys::stat::Mode;
use nix::sys::statvfs::{FsFlags, statvfs};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{chroot, symlink};
use std::path::{Path, PathBuf};

/// Starts the error of a kernel that refuses an overlay.
pub const NO_OVERLAY: &str = "cannot mount an overlay";

const DEVICES: [&str; 6] = ["null", "zero", "full", "random", "urandom", "tty"];

const DEVICE_LINKS: [(&str, &str); 5] = [
    ("fd", "/proc/self/fd"),
    ("stdin", "/proc/self/fd/0"),
    ("stdout", "/proc/self/fd/1"),
    ("stderr", "/proc/self/fd/2"),
    ("ptmx", "pts/ptmx"),
];

const READ_ONLY: [&str; 6] =
    ["/proc/sys", "/proc/acpi", "/proc/bus", "/proc/fs", "/proc/irq", "/proc/scsi"];

pub const HARDENED: MsFlags = MsFlags::MS_NOSUID.union(MsFlags::MS_NODEV).union(MsFlags::MS_NOEXEC);

/// Prepares the mount namespace of a sandbox, whose first process is the caller.
pub fn prepare_sandbox() -> io::Result<()> {
    change(Path::new("/"), MsFlags::MS_REC | MsFlags::MS_PRIVATE)?;
    mount_new("proc", "/proc", HARDENED, "")?;
    for point in mount_points()?.iter().filter(|point| point.starts_with("/sys")) {
        // This fails for mounts that are hidden or that the user cannot reach.
        let _ = make_read_only(point);
    }
    Ok(())
}

/// The paths at which the calling process has a mount.
pub fn mount_points() -> io::Result<BTreeSet<PathBuf>> {
    let table = fs::read("/proc/self/mountinfo")?;
    let lines = table.split(|byte| *byte == b'\n');
    Ok(lines.filter_map(|line| line.split(|byte| *byte == b' ').nth(4)).map(unescape).collect())
}

/// The kernel writes white space and backslashes in a path as three octal digits, as in `\040`.
fn unescape(field: &[u8]) -> PathBuf {
    let mut pieces = field.split(|byte| *byte == b'\\');
    let mut bytes = pieces.next().unwrap_or_default().to_vec();
    for (digits, rest) in pieces.filter_map(|piece| piece.split_at_checked(3)) {
        bytes.push(digits.iter().fold(0, |byte: u8, digit| (byte << 3) | (digit & 7)));
        bytes.extend(rest);
    }
    OsString::from_vec(bytes).into()
}

/// Mounts a /dev at `folder` that has only harmless devices, and an empty folder `shm`.
pub fn mount_devices(folder: &Path) -> io::Result<()> {
    let mut devices = Vec::new();
    for name in DEVICES {
        let device = Path::new("/dev").join(name);
        if device.exists() {
            devices.push((Saved::open(device)?, folder.join(name)));
        }
    }
    mount_new("tmpfs", folder, MsFlags::MS_NOSUID, "mode=755")?;
    for name in ["shm", "pts"] {
        fs::create_dir(folder.join(name))?;
    }
    mount_new("devpts", folder.join("pts"), MsFlags::MS_NOSUID, "newinstance,ptmxmode=666")?;
    for (link, target) in DEVICE_LINKS {
        symlink(target, folder.join(link))?;
    }
    // A device on a read-only mount still takes writes, but its mode cannot be changed.
    devices
        .iter()
        .try_for_each(|(device, path)| device.restore(path).and_then(|()| make_read_only(path)))
}

/// Makes a file look empty, if it exists.
pub fn mask(file: &str) -> io::Result<()> {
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
            // Opening a file below an overlay for writing would copy it.
            if !target.exists() {
                File::create(target)?;
            }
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

/// Mounts the folders `lower` at `target`, with the first on top. Changes go to the first folder of
/// `writable`, and the second is the kernel's scratch space. Without them, the mount is read-only.
pub fn mount_overlay(
    lower: &[&Path],
    writable: Option<[&Path; 2]>,
    target: &Path,
) -> io::Result<()> {
    // A path may have the commas and colons that separate the options, so each is opened.
    let mut opened = Vec::new();
    let mut option = |folder: &Path| {
        let saved = Saved::open(folder)?;
        let path = saved.path().display().to_string();
        opened.push(saved);
        io::Result::Ok(path)
    };
    let lower_options =
        lower.iter().map(|folder| option(folder)).collect::<io::Result<Vec<_>>>()?;
    // With `xino`, inode numbers would be too large for the numbers of JavaScript.
    let mut options = format!("userxattr,xino=off,lowerdir={}", lower_options.join(":"));
    if let Some([upper, work]) = writable {
        fs::create_dir_all(upper)?;
        fs::create_dir_all(work)?;
        options += &format!(",upperdir={},workdir={}", option(upper)?, option(work)?);
    }
    mount(Some("overlay"), target, Some("overlay"), MsFlags::empty(), Some(&*options))
        .map_err(|error| io::Error::other(format!("{NO_OVERLAY}: {}", error.desc())))
}

/// Moves a mount, with all mounts below it.
pub fn move_mount(source: &Path, target: &Path) -> io::Result<()> {
    mount(Some(source), target, None::<&str>, MsFlags::MS_MOVE, None::<&str>)
        .map_err(|error| failed("mount over", target, error))
}

/// Makes a mount the root of the calling process. Its working directory and its open files stay.
pub fn move_to_root(source: &Path) -> io::Result<()> {
    let root = Saved::open(source)?;
    move_mount(source, Path::new("/"))?;
    // Paths start at the root that a process has, even if something is mounted over it.
    chroot(root.path())
}

/// Puts a folder of the sandbox into memory.
pub fn mount_memory(folder: impl AsRef<Path>) -> io::Result<()> {
    mount_new("tmpfs", folder, MsFlags::MS_NOSUID, "mode=755")
}

/// Sets the size of such a folder: a number of bytes, or a share of the memory.
pub fn resize_memory(folder: &str, size: &str) -> io::Result<()> {
    let flags = MsFlags::MS_REMOUNT | MsFlags::MS_NOSUID;
    let options = format!("size={size}");
    mount(None::<&str>, folder, None::<&str>, flags, Some(&*options))
        .map_err(|error| failed("resize", Path::new(folder), error))
}

pub fn mount_new(
    kind: &str,
    target: impl AsRef<Path>,
    flags: MsFlags,
    options: &str,
) -> io::Result<()> {
    let target = target.as_ref();
    mount(Some(kind), target, Some(kind), flags, Some(options))
        .map_err(|error| failed("mount", target, error))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mount_point_may_have_spaces_and_backslashes() {
        assert_eq!(unescape(br"/media/my\040disk\134x"), Path::new(r"/media/my disk\x"));
    }
}
