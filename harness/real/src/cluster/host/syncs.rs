//! What becomes of the syncs of a node, under either tracer.

use super::protocol::{Config, Trace};
use crate::cluster::sandbox::layout;
use crate::disk::{Durable, Model};
use crate::tracer::is_within;
use aftermath_core::seed::{Draw, Seed};
use aftermath_interpose::trace::SyncCall;
use std::io;
use std::path::{Path, PathBuf};

pub struct Syncs {
    pub trace: Trace,
    pub disk: Durable,
    folders: Vec<PathBuf>,
    draw: Draw,
}

/// The folders of a node's disk, under each path that they have in the node. Call it there.
pub fn folders(config: &Config) -> io::Result<Vec<PathBuf>> {
    let roots = layout::disk(&config.name).map(|folder| Ok(layout::inside(&folder).into()));
    config.mounts.private.iter().map(std::fs::canonicalize).chain(roots).collect()
}

impl Syncs {
    /// `locate` gives the path that a file of the run has for the tracer.
    pub fn open(
        node: &str,
        folders: Vec<PathBuf>,
        trace: Trace,
        locate: fn(&str) -> String,
    ) -> io::Result<Syncs> {
        let roots = layout::disk(node).map(|folder| locate(&folder).into()).to_vec();
        let disk = Durable::open(roots, locate(&layout::durable(node)).into())?;
        Ok(Syncs { trace, disk, folders, draw: Seed(trace.seed).stream(&format!("syncs/{node}")) })
    }

    /// How long a sync is held, ns.
    pub fn delay(&self, sync: &SyncCall) -> u64 {
        let is_slow = self.trace.sync_delay_ns > 0 && !matches!(sync, SyncCall::Writes(_));
        if is_slow && is_within(sync, &self.folders) { self.trace.sync_delay_ns } else { 0 }
    }

    /// Returns whether the sync succeeds. The tracer finds the node's file system under `root`.
    pub fn make(&mut self, sync: &SyncCall, root: &Path) -> io::Result<bool> {
        if !self.trace.watch.syncs || !is_within(sync, &self.folders) {
            return Ok(true);
        }
        let mut sync = sync.clone();
        if let SyncCall::File(path, _) = &mut sync {
            if self.draw.below(1_000_000) < self.trace.failing_ppm.into() {
                return Ok(false);
            } else if !path.starts_with("/proc") {
                *path = root.join(path.strip_prefix("/").unwrap_or(path));
            }
        }
        let model = if self.trace.is_harsh { Model::Harsh } else { Model::Ext4 };
        self.disk.sync(&sync, model).map(|()| true)
    }
}
