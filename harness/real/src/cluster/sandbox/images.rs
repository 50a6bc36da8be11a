//! Brings the images of a run, and the volumes that their nodes share, into its sandbox.

use super::{layout, prepared};
use crate::images::store;
use crate::os::mounts::{bind, make_read_only, mount_overlay, mount_points};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::image::{Volume, VolumeSource};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

/// The folder of a run that has a link to each image. So the path of the cache is in no request, and
/// cannot change a deterministic run.
const LINKS: &str = "image-links";

/// The folder of a run in which the sandbox mounts them.
const MOUNTED: &str = "images";

/// Links the images into the folder of a run.
pub fn link(spec: &ClusterSpec, run_folder: &Path) -> io::Result<()> {
    for image in spec.roles.iter().filter_map(|role| role.unpacked()) {
        let link = run_folder.join(LINKS).join(&image.digest);
        if !link.is_symlink() {
            fs::create_dir_all(run_folder.join(LINKS))?;
            symlink(store::root_of(&image.digest)?, link)?;
        }
    }
    Ok(())
}

/// Mounts the linked images, before the replay of an archive can hide the cache.
pub fn mount_linked() -> io::Result<()> {
    for link in fs::read_dir(LINKS).into_iter().flatten() {
        let link = link?;
        let target = Path::new(MOUNTED).join(link.file_name());
        fs::create_dir_all(&target)?;
        bind(link.path(), &target)?;
        make_read_only(&target)?;
    }
    Ok(())
}

/// Puts the images and the shared volumes among the files that all hosts see.
pub fn provide(spec: &ClusterSpec) -> io::Result<()> {
    for image in spec.roles.iter().filter_map(|role| role.unpacked()) {
        let root = layout::outside(&layout::image(&image.digest));
        if !Path::new(&root).exists() {
            fs::create_dir_all(&root)?;
            bind(Path::new(MOUNTED).join(&image.digest), &root)?;
        }
        for volume in &image.volumes {
            match &volume.source {
                VolumeSource::Own | VolumeSource::Memory => {}
                VolumeSource::Shared(name) => {
                    share(name, (root.clone() + &volume.target).as_ref())?
                }
                VolumeSource::Bind(source) => copy(source, &spec.folder.join(source))?,
            }
        }
    }
    Ok(())
}

/// As in Docker, an empty volume gets what an image has at its place.
fn share(name: &str, original: &Path) -> io::Result<()> {
    let volume = layout::outside(&layout::shared_volume(name));
    // This fails unless it is empty.
    let _ = fs::remove_dir(&volume);
    if !Path::new(&volume).exists() && original.is_dir() {
        prepared::copy_folder(original, volume.as_ref())?;
    }
    fs::create_dir_all(volume)
}

/// Provides a file or a folder of the machine. What the nodes write to it lasts only for this run.
fn copy(source: &str, original: &Path) -> io::Result<()> {
    let name = layout::bound(source);
    let copy = layout::outside(&name);
    let copy = Path::new(&copy);
    if copy.exists() {
        return Ok(());
    }
    copy.parent().map_or(Ok(()), fs::create_dir_all)?;
    if original.is_file() {
        fs::copy(original, copy)?;
        return File::open(copy)?.set_modified(original.metadata()?.modified()?);
    }
    fs::create_dir(copy)?;
    let (original, layer) = (original.canonicalize()?, layout::outside(&layout::layer(&name)));
    // Through the cover, an image sees what installed programs write. But the kernel stacks only two
    // overlays, and in a container the machine is one already.
    let has_mount = mount_points()?.iter().any(|it| it.starts_with(&original) && *it != original);
    if !has_mount && mount_layer(&original, layer.as_ref(), copy).is_ok() {
        return Ok(());
    }
    mount_layer(&layout::uncovered(&original), layer.as_ref(), copy).map_err(|error| {
        io::Error::other(format!(
            "{error}; `volumes` has {source}, which must have no mount below it"
        ))
    })
}

/// Mounts a folder at `target`, so that all changes go to the folder `layer` instead.
pub fn mount_layer(original: &Path, layer: &Path, target: &Path) -> io::Result<()> {
    mount_overlay(&[original], Some([&layer.join(layout::UPPER), &layer.join("work")]), target)
}

/// The file of the machine that a path in an image stands for, if it lies in a bind mount.
pub fn source_of(path: &Path, volumes: &[Volume]) -> Option<PathBuf> {
    let volume = volumes.iter().rfind(|volume| path.starts_with(&volume.target))?;
    let VolumeSource::Bind(source) = &volume.source else { return None };
    Some(Path::new(source).iter().chain(path.strip_prefix(&volume.target).ok()?).collect())
}
