//! The file from which aftermath's own programs in a host learn about the cluster.

use crate::cluster::sandbox::layout;
use aftermath_connectors::{Context, Mount};
use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::image::VolumeSource;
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
        mounts: Vec::new(),
        timeout,
    }
}

/// The same for a connector that may read the files of any node.
pub fn context_with_mounts(spec: &ClusterSpec, timeout: Duration) -> Context {
    let mounts = spec.nodes().flat_map(|(node, role)| mounts_of(&node, role)).collect();
    Context { mounts, ..context(timeout) }
}

/// Where the files are that a node writes outside its own folder and the shared one.
fn mounts_of(node: &str, role: &Role) -> Vec<Mount> {
    let upper = |name: &str| format!("{}/{}", layout::layer(name), layout::UPPER);
    let mut places = vec![("/", layout::private(node)), ("/", layout::memory(node))];
    if let Some(image) = role.unpacked() {
        places.extend([("/", upper(node)), ("/", layout::tmpfs(node))]);
        for volume in &image.volumes {
            if let VolumeSource::Bind(source) = &volume.source {
                places.push((&volume.target, upper(&layout::bound(source))));
            }
        }
    }
    let mount = |(target, folder): (&str, String)| Mount {
        node: node.to_string(),
        target: format!("{}/", target.trim_end_matches('/')),
        folder: layout::inside(&folder).into(),
    };
    places.into_iter().map(mount).collect()
}
