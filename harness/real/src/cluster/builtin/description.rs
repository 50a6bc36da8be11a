//! The file from which aftermath's own programs in a host learn about the cluster.

use crate::cluster::sandbox::layout;
use aftermath_connectors::Context;
use aftermath_core::cluster::ClusterSpec;
use std::time::Duration;
use std::{fs, io};

/// Writes the file, if the cluster has such programs.
pub fn write(spec: &ClusterSpec) -> io::Result<()> {
    if !spec.has_built_in_programs() {
        return Ok(());
    }
    fs::write(layout::outside(layout::DESCRIPTION), serde_json::to_vec(spec)?)
}

/// Reads the file from inside a host.
pub fn read() -> io::Result<ClusterSpec> {
    let bytes = fs::read(layout::inside(layout::DESCRIPTION))
        .map_err(|_| io::Error::other("only aftermath itself can start this part of a run"))?;
    Ok(serde_json::from_slice(&bytes)?)
}

/// The surroundings of a connector inside a host.
pub fn context(timeout: Duration) -> Context {
    Context {
        nodes_folder: layout::ROOT.into(),
        shared_folder: layout::inside(layout::SHARED).into(),
        timeout,
    }
}
