//! The scenario in the archive of a finding. It stands alone, so it has stand-ins for its secrets
//! where other written scenarios refer to the original. A stranger reads its scripts before running
//! them, so they keep their lines.

use crate::config::ServiceConfig;
use crate::document::for_each_value;
use crate::secrets::Secrets;
use crate::write::{self, Heading};
use serde_json::{Map, Value};
use std::path::{Path, PathBuf};

/// The text of a cluster's scenario, and what the archive must know about it.
pub struct ArchivedScenario {
    pub text: String,
    /// The paths of the values in which a secret was replaced, such as `vars.PASSWORD`.
    pub masked: Vec<String>,
    /// The files that aftermath itself reads for it, relative to `$HERE`.
    pub files: Vec<PathBuf>,
    /// Its scripts and other strings before any replacement, each after its path.
    pub strings: Vec<(String, String)>,
}

/// Writes a cluster whose files are in the folder `heading.directory`, relative to the scenario.
/// Without `secrets`, nothing is replaced.
pub fn write_archived(
    name: &str,
    heading: &Heading,
    config: &ServiceConfig,
    secrets: Option<&Secrets>,
) -> ArchivedScenario {
    let mut keys = Map::new();
    keys.insert("name".into(), name.into());
    keys.insert("about".into(), heading.about.into());
    keys.insert("seeds".into(), format!("{}..{}", heading.seeds.start, heading.seeds.end).into());
    keys.insert("here".into(), heading.directory.to_string_lossy().into());
    keys.extend(write::service_keys(config, Path::to_path_buf, &[]));

    let mut masked = Vec::new();
    let mut files = Vec::new();
    let mut strings = Vec::new();
    for (name, table) in &mut keys {
        for_each_value(name, table, &mut |path, value| {
            let Value::String(text) = value else { return };
            strings.push((path.to_string(), text.clone()));
            let is_input_file = name == "inputs" && path.split('.').skip(2).eq(["file"]);
            if is_input_file || (name == "servers" && !path.ends_with(".image")) {
                files.extend(config.cluster().and_then(|spec| file_in(&spec.folder, text)));
            }
            let replaced = secrets.map(|secrets| secrets.replace_in_setting(path, text));
            if let Some(replaced) = replaced.filter(|replaced| replaced != text) {
                *text = replaced;
                masked.push(path.to_string());
            }
        });
    }

    let faults = keys.shift_remove("fault").unwrap_or_default();
    let mut text = write::expect(heading.expect).map_or(String::new(), |line| line + "\n");
    text += &toml::to_string_pretty(&keys).expect("the keys of a scenario have no null");
    for fault in faults.as_array().into_iter().flatten() {
        text += &format!("\n[[fault]]\n{}\n", write::lines(fault).join("\n"));
    }
    ArchivedScenario { text, masked, files, strings }
}

/// The path that a value is, if it names a file such as a recipe or a schema in this folder.
fn file_in(folder: &Path, text: &str) -> Option<PathBuf> {
    folder.join(text).is_file().then(|| text.into())
}
