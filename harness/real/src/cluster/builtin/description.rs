//! The file from which aftermath's own programs in a host learn about the cluster.

use crate::cluster::sandbox::{environment, layout};
use crate::isolation;
use aftermath_connectors::{Context, Cover, Mount};
use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::image::VolumeSource;
use std::path::PathBuf;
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
    let of_nodes = spec.nodes().flat_map(|(node, role)| mounts_of(&node, role));
    Context { mounts: of_nodes.chain(mounts_of_machine(spec)).collect(), ..context(timeout) }
}

/// The folders of the machine, under the names that do not depend on whose machine it is.
fn mounts_of_machine(spec: &ClusterSpec) -> Vec<Mount> {
    let here = environment::here(spec);
    let mut folders = vec![("$HERE/", here, spec.folder.clone())];
    let home = std::env::var_os("HOME").and_then(|home| fs::canonicalize(home).ok());
    folders.extend(home.filter(|it| it.parent().is_some()).map(|it| ("$HOME/", it.clone(), it)));
    if spec.roles.iter().any(|role| role.image.is_none() && role.server.is_none()) {
        folders.push(("/", "/".into(), "/".into()));
    }
    let private = spec.roles.iter().flat_map(|role| &role.private);
    let hidden = Vec::from_iter(private.map(PathBuf::from));
    let mount = |(target, folder, on_machine): (&str, PathBuf, PathBuf)| {
        let changes = isolation::changed(layout::inside(layout::COVER).as_ref(), &on_machine);
        let cover = Some(Cover { changes, hidden: hidden.clone() });
        Mount { node: String::new(), target: target.to_string(), folder, cover }
    };
    folders.into_iter().map(mount).collect()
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
        cover: None,
    };
    places.into_iter().map(mount).collect()
}
