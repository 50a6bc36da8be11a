//! Whether the programs and files in a scenario's `needs` are installed.

use super::lack::Lack;
use crate::cluster::sandbox::environment;
use crate::os::installed::find_in;
use aftermath_core::cluster::ClusterSpec;

pub fn lacks(spec: &ClusterSpec) -> Vec<Lack> {
    let path = environment::path(spec, &spec.folder);
    let mut lacks = Vec::new();
    for (name, remedy) in &spec.needs {
        let is_installed = if name.contains('/') {
            spec.folder.join(name).exists()
        } else {
            find_in(name, path.as_ref()).is_some()
        };
        if !is_installed {
            let what = format!("`{name}` is not installed: {remedy}");
            lacks.push(Lack { what, remedies: Vec::new() });
        }
    }
    lacks
}
