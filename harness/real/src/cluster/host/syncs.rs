//! What becomes of the syncs of a node, under either tracer.

use super::protocol::{Config, Trace};
use crate::cluster::sandbox::layout;
use crate::disk::{Device, Durable, Layer, Model};
use crate::tracer::{is_within, resolve};
use aftermath_core::image::VolumeSource;
use aftermath_core::seed::{Draw, Seed};
use aftermath_interpose::trace::{Begun, SyncCall};
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

pub struct Syncs {
    pub trace: Trace,
    pub disk: Device,
    folders: Vec<PathBuf>,
    draw: Draw,
}

/// The folders of a node's disk, under each path that they have in the node. Call it there.
pub fn folders(config: &Config) -> io::Result<Vec<PathBuf>> {
    let roots = layout::disk(&config.name).map(|folder| Ok(layout::inside(&folder).into()));
    let volumes = config.image.iter().flat_map(|image| &image.volumes);
    let own = volumes.filter(|it| it.source == VolumeSource::Own).map(|it| Ok((&it.target).into()));
    config.mounts.private.iter().map(std::fs::canonicalize).chain(own).chain(roots).collect()
}

/// The disk of a host. `locate` gives the path that a file of the run has for the tracer.
pub fn open_disk(host: &str, locate: fn(&str) -> String) -> io::Result<Durable> {
    let roots = layout::disk(host).map(|folder| locate(&folder).into()).to_vec();
    let layer = Layer::open(locate(layout::COVER).as_ref(), host)?;
    Ok(Durable::open(roots, locate(&layout::durable(host)).into())?.with_layer(layer))
}

impl Syncs {
    /// `locate` is as for [`open_disk`].
    pub fn open(
        node: &str,
        folders: Vec<PathBuf>,
        trace: Trace,
        locate: fn(&str) -> String,
    ) -> io::Result<Syncs> {
        let disk = Device::new(open_disk(node, locate)?);
        Ok(Syncs { trace, disk, folders, draw: Seed(trace.seed).stream(&format!("syncs/{node}")) })
    }

    /// Takes the start of a sync. The tracer finds the node's file system under `root`.
    pub fn begin(&mut self, sync: &SyncCall, root: &Path) -> io::Result<Begun> {
        if !self.trace.watch.syncs {
            return Ok(Begun::default());
        }
        if !is_within(sync, &self.folders) && !self.is_in_layer(sync, root)? {
            self.note_if_in_memory(sync, root)?;
            return Ok(Begun::default());
        }
        let mut sync = sync.clone();
        let mut begun = Begun::default();
        // Holding the submission of an asynchronous write would hold up its thread, too.
        if !matches!(sync, SyncCall::AsyncWrite(_)) {
            begun.delay = Duration::from_nanos(self.trace.sync_delay_ns);
        }
        if let SyncCall::File { path, .. } = &mut sync {
            begun.fails = self.draw.below(1_000_000) < self.trace.failing_ppm.into();
            *path = openable(path, root);
        }
        if !begun.fails && !self.trace.drops_syncs {
            let model = if self.trace.is_harsh { Model::Harsh } else { Model::Ext4 };
            begun.ticket = self.disk.begin_sync(&sync, model)?;
        }
        Ok(begun)
    }

    fn is_in_layer(&mut self, sync: &SyncCall, root: &Path) -> io::Result<bool> {
        let (SyncCall::File { path, .. } | SyncCall::AsyncWrite(path) | SyncCall::FileSystem(path)) =
            sync
        else {
            return Ok(false);
        };
        self.disk.durable.is_in_layer(&openable(path, root))
    }

    /// Remembers a sync of a file in a folder such as /tmp, so that a loss of power can name it.
    fn note_if_in_memory(&self, sync: &SyncCall, root: &Path) -> io::Result<()> {
        let (SyncCall::File { path, .. } | SyncCall::AsyncWrite(path)) = sync else {
            return Ok(());
        };
        let is_in_memory = resolve(path)
            .is_ok_and(|target| layout::LASTING.iter().any(|folder| target.starts_with(folder)));
        match std::fs::metadata(openable(path, root)) {
            Ok(file) if is_in_memory => self.disk.durable.note_synced_in_memory(&file),
            _ => Ok(()),
        }
    }
}

/// The path by which the tracer opens the file of a sync.
fn openable(path: &Path, root: &Path) -> PathBuf {
    if path.starts_with("/proc") {
        path.into()
    } else {
        root.join(path.strip_prefix("/").unwrap_or(path))
    }
}
