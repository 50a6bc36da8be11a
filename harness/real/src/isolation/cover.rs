//! Builds the cover from the mounts of the machine, and makes it the root of the calling process.

use super::copies::{Mirror, copy_contents};
use super::{CHANGES, CoverRequest, OF_KERNEL, below};
use crate::os::mounts::{
    Saved, bind, make_read_only, mount_devices, mount_memory, mount_overlay, mount_points,
    move_mount, move_to_root,
};
use nix::mount::umount;
use nix::sys::statfs::{ISOFS_SUPER_MAGIC, MSDOS_SUPER_MAGIC, OVERLAYFS_SUPER_MAGIC, statfs};
use nix::unistd::{AccessFlags, access};
use rustix::fs::{XattrFlags, setxattr};
use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// These have the sockets of the machine's services, and a mount for each of its containers.
const ALWAYS_HIDDEN: [&str; 5] =
    ["/run", "/var/lib/containerd", "/var/lib/containers", "/var/lib/docker", "/var/lib/kubelet"];

/// A larger file beside a mount is not copied for each run, and so is read-only.
const COPIED_BYTES_MAX: u64 = 1 << 20;

/// The same in a folder that the run needs.
const NEEDED_BYTES_MAX: u64 = 256 << 20;

/// The folder of a cover that has the [copies](super::copies).
const COPIES: &str = "copies";

/// Covers the machine for the calling process, which must be root of a user namespace with private
/// mounts. `folder` is an empty folder, relative to the working directory, which stays the machine's.
/// The layer starts with the files in `earlier_changes`. Returns the devices of the overlays.
///
/// # Errors
/// If the kernel refuses an overlay, or cannot cover a path that the run needs.
pub fn cover_machine(
    folder: &Path,
    request: &CoverRequest,
    earlier_changes: Option<&Path>,
) -> io::Result<BTreeSet<u64>> {
    let own = std::env::current_dir()?;
    let mut points = mount_points()?;
    // Only the mounts that the namespace has inherited keep a folder from having an overlay.
    points.retain(|point| !point.starts_with(&own));
    let is_below_overlay =
        !is_hidden(request, &own) || request.needed.iter().any(|it| own.starts_with(it));
    prepare_layer(folder, !is_below_overlay)?;
    if let Some(earlier) = earlier_changes {
        copy_contents(earlier, &folder.join(CHANGES))?;
    }
    let mut cover = Cover {
        folder,
        request,
        points,
        copies: Mirror::new(folder.join(COPIES)),
        changes: Mirror::new(folder.join(CHANGES)),
        places: BTreeSet::new(),
        read_only_files: Vec::new(),
    };
    cover.add_entries(Path::new("/"))?;
    let mut added: Vec<&Path> = Vec::new();
    // The order of paths puts a folder before its contents.
    for path in request.needed.iter().filter(|path| is_hidden(request, path)) {
        if !added.iter().any(|folder| path.starts_with(folder)) {
            cover.add(path)?;
            added.push(path);
        }
    }
    cover.add_foreign_entries();
    cover.mount()
}

/// Puts the layer into memory. Before Linux 6.6 that has no extended attributes, without which a
/// removed folder cannot be created again. Then the disk is better, if an overlay can have its changes there.
fn prepare_layer(folder: &Path, may_use_disk: bool) -> io::Result<()> {
    let is_on_overlay = statfs(folder)?.filesystem_type() == OVERLAYFS_SUPER_MAGIC;
    let has_attributes = || setxattr(folder, "user.aftermath", &[], XattrFlags::empty()).is_ok();
    mount_memory(folder)?;
    if may_use_disk && !is_on_overlay && !has_attributes() {
        umount(folder)?;
        if !has_attributes() {
            mount_memory(folder)?;
        }
    }
    Ok(())
}

fn is_hidden(request: &CoverRequest, path: &Path) -> bool {
    let always = ALWAYS_HIDDEN.iter().chain(&OF_KERNEL).any(|folder| path.starts_with(folder));
    always || request.hidden.iter().any(|folder| path.starts_with(folder))
}

struct Cover<'a> {
    folder: &'a Path,
    request: &'a CoverRequest,
    /// The mount points of the machine.
    points: BTreeSet<PathBuf>,
    copies: Mirror,
    changes: Mirror,
    /// The folders that get an overlay each.
    places: BTreeSet<PathBuf>,
    read_only_files: Vec<PathBuf>,
}

impl Cover<'_> {
    /// Adds the entries of a folder that has a mount below it.
    fn add_entries(&mut self, folder: &Path) -> io::Result<()> {
        self.copies.add_folder(folder)?;
        // A folder that cannot be listed may still lead to a path that the run needs.
        let needed = self.request.needed.iter().flat_map(|path| path.ancestors());
        let needed = needed.filter(|path| path.parent() == Some(folder)).map(PathBuf::from);
        let listed = fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path());
        for path in BTreeSet::from_iter(listed.chain(needed)) {
            if is_hidden(self.request, &path) && !is_hidden(self.request, folder) && path.is_dir() {
                self.copies.add_folder(&path)?;
            } else {
                self.add(&path)?;
            }
        }
        Ok(())
    }

    fn add(&mut self, path: &Path) -> io::Result<()> {
        // It may be gone by now, or be a mount that refuses this user.
        let Ok(about) = path.symlink_metadata() else { return Ok(()) };
        if !about.is_dir() {
            return self.add_file(path, &about);
        }
        if self.points.iter().any(|point| point.starts_with(path) && point != path) {
            return self.add_entries(path);
        }
        self.places.insert(path.into());
        self.copies.add_folder(path)
    }

    fn add_file(&mut self, path: &Path, about: &Metadata) -> io::Result<()> {
        let is_needed = self.request.needed.iter().any(|needed| path.starts_with(needed));
        let bytes_max = if is_needed { NEEDED_BYTES_MAX } else { COPIED_BYTES_MAX };
        if about.len() <= bytes_max {
            match self.copies.add_file(path, about) {
                Err(error) if error.kind() == ErrorKind::PermissionDenied => {}
                Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
                copied => return copied,
            }
        }
        self.read_only_files.push(path.into());
        self.copies.add_mount_point(path)
    }

    /// The survey is older than this run, so an entry that cannot be copied is left as it is.
    fn add_foreign_entries(&mut self) {
        for path in &self.request.survey.foreign {
            if !path.ancestors().skip(1).any(|folder| self.places.contains(folder)) {
                continue;
            }
            match path.symlink_metadata() {
                Ok(about) if about.is_dir() => _ = self.copies.add_folder(path),
                Ok(about) => _ = self.copies.add_file(path, &about),
                Err(_) => {}
            }
        }
    }

    /// Whether the user can write anywhere in a folder.
    fn is_writable(&self, place: &Path) -> bool {
        let can_write = |path: &Path| access(path, AccessFlags::W_OK).is_ok();
        can_write(place)
            || self.request.survey.writable.iter().any(|path| path.starts_with(place))
            || self.request.needed.iter().any(|path| path.starts_with(place) && can_write(path))
    }

    fn mount(mut self) -> io::Result<BTreeSet<u64>> {
        for path in &self.request.passed {
            if path.ancestors().any(|folder| self.places.contains(folder)) {
                continue;
            } else if path.is_dir() {
                self.copies.add_folder(path)?;
            } else {
                self.copies.add_mount_point(path)?;
            }
        }
        let mut overlays = Vec::new();
        for place in &self.places {
            let is_writable = self.is_writable(place);
            if is_writable {
                self.changes.add_folder(place)?;
            }
            // Each further folder below an overlay slows down the search for a missing file.
            let has_copies = !is_writable || self.copies.has_entries_in(place);
            overlays.push(Overlay { place, is_writable, has_copies });
        }
        self.changes.add_folder(Path::new("/"))?;
        self.copies.finish()?;
        self.changes.finish()?;

        // The changes of the root contain those of the other overlays. The kernel accepts that only if
        // the root is mounted last, so the others wait elsewhere.
        let mut waiting = Vec::new();
        for (number, overlay) in overlays.iter().enumerate() {
            let scratch = self.folder.join(format!("mounts/{number}"));
            match overlay.mount(self.folder, &scratch) {
                Ok(mounted) => waiting.push((mounted, overlay.place)),
                Err(error) => check_unneeded(self.request, overlay.place, &error)?,
            }
        }
        let [root, work, copies, changes] =
            ["mounts/root", "mounts/work", COPIES, CHANGES].map(|name| self.folder.join(name));
        fs::create_dir_all(&root)?;
        mount_overlay(&[&copies], Some([&changes, &work]), &root)?;

        mount_devices(&root.join("dev"))?;
        for folder in ["/proc", "/sys"].map(Path::new).into_iter().filter(|it| it.exists()) {
            bind(folder, below(&root, folder))?;
        }
        let mut devices = BTreeSet::from([root.metadata()?.dev()]);
        for (mounted, place) in waiting {
            devices.insert(mounted.metadata()?.dev());
            // /dev/shm is new.
            fs::create_dir_all(below(&root, place))?;
            move_mount(&mounted, &below(&root, place))?;
        }
        for file in &self.read_only_files {
            Saved::open(file)?.restore(&below(&root, file))?;
            make_read_only(&below(&root, file))?;
        }
        for path in &self.request.passed {
            Saved::open(path)?.restore(&below(&root, path))?;
        }
        let uncovered_proc = Saved::open("/proc")?;
        move_to_root(&root)?;
        // While any /proc is whole, the kernel lets a nested namespace mount one without our masks.
        mount_memory(uncovered_proc.path()).map(|()| devices)
    }
}

/// The overlay of one folder of the machine.
struct Overlay<'a> {
    place: &'a Path,
    is_writable: bool,
    /// Whether the copies lie between the changes and the machine.
    has_copies: bool,
}

impl Overlay<'_> {
    /// Mounts it in the new folder `scratch`, and returns where. `folder` is that of the cover.
    fn mount(&self, folder: &Path, scratch: &Path) -> io::Result<PathBuf> {
        let [target, work] = ["mounted", "work"].map(|name| scratch.join(name));
        fs::create_dir_all(&target)?;
        let [copies, changes] = [COPIES, CHANGES].map(|it| below(&folder.join(it), self.place));
        let lower: &[&Path] = if self.has_copies { &[&copies, self.place] } else { &[self.place] };
        let mounted = mount_overlay(lower, self.is_writable.then_some([&changes, &work]), &target);
        // No overlay can lie over these file systems, but they cannot have sockets either.
        let kinds = [MSDOS_SUPER_MAGIC, ISOFS_SUPER_MAGIC];
        if mounted.is_err() && kinds.contains(&statfs(self.place)?.filesystem_type()) {
            bind(self.place, &target)?;
            make_read_only(&target)?;
        } else {
            mounted?;
        }
        Ok(target)
    }
}

/// A folder that cannot be covered looks empty. That is an error only if the run needs it.
fn check_unneeded(request: &CoverRequest, place: &Path, error: &io::Error) -> io::Result<()> {
    let is_passed = request.passed.iter().any(|passed| place.starts_with(passed));
    let home = std::env::home_dir();
    let mut needed =
        request.needed.iter().chain(&home).map(PathBuf::as_path).chain([Path::new("/usr/bin")]);
    if is_passed || !needed.any(|path| path.starts_with(place)) {
        return Ok(());
    }
    Err(io::Error::other(format!("{error}, on {}", place.display())))
}
