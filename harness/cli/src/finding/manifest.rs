//! The format of an archive: the names of its files, and its manifest. docs/finding-format.md
//! describes both for readers without aftermath.

use super::machine::Machine;
use aftermath_core::finding::Surroundings;
use aftermath_core::image::UsedImage;
use aftermath_record::record::Record;
use aftermath_tables::files;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::path::{Component, Path, PathBuf};

/// Within a version, fields and files are added but never renamed, removed or redefined.
pub const FORMAT_VERSION: u32 = 1;

pub const MANIFEST_FILE: &str = "finding.json";
pub const SCENARIO_FILE: &str = "scenario.toml";
pub const RECORD_FILE: &str = "record.json";
/// `$HERE`.
pub const FILES_FOLDER: &str = "files";
/// An empty file for each one outside `$HERE` that is left out, under its whole path.
pub const OUTSIDE_FOLDER: &str = "outside";
pub const DISKS_FOLDER: &str = "disks";

/// The largest manifest or record.
const JSON_BYTES_MAX: u64 = 64 << 20;

/// What an error about a damaged archive ends with.
pub const ASK_AGAIN: &str = "download it again, or ask its sender for a new one";

#[derive(Serialize, Deserialize)]
pub struct Manifest {
    pub format_version: u32,
    pub machine: Machine,
    pub surroundings: Surroundings,
    /// The installations below `$HERE` that were left out.
    pub tools: Vec<Tools>,
    /// The executables, libraries and jars that the run has used.
    pub programs: Vec<UsedFile>,
    /// The other files that it has read, and that are neither in the archive nor the system's.
    pub other_files: Vec<PathBuf>,
    /// The container images that the run has used. They are not in the archive.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub images: Vec<UsedImage>,
    /// The variables, settings and files in which secrets were replaced.
    pub masked: Vec<String>,
    #[serde(default, skip_serializing_if = "LeftOut::is_empty")]
    pub left_out: LeftOut,
    /// Whether the seed has chosen the outcome of a power loss at a step. Earlier releases lack this.
    #[serde(default)]
    pub outcomes_in_turn: bool,
}

/// The files and variables that the run has read, and that the sender has not shared.
#[derive(Default, Serialize, Deserialize)]
pub struct LeftOut {
    /// Absolute paths. Each file is empty in the archive.
    pub files: Vec<PathBuf>,
    /// Names. Each value is a row of `x` in the archive.
    pub variables: Vec<String>,
    /// Whether the violation repeats only if they are supplied.
    pub is_needed: bool,
}

impl LeftOut {
    pub fn is_empty(&self) -> bool {
        self.files.is_empty() && self.variables.is_empty()
    }
}

/// An installation such as `$HERE/.tools`.
#[derive(Serialize, Deserialize)]
pub struct Tools {
    pub path: PathBuf,
    /// The same path without symbolic links.
    pub real_path: PathBuf,
}

#[derive(Serialize, Deserialize)]
pub struct UsedFile {
    pub path: PathBuf,
    pub sha256: String,
    /// Whether a script has started it.
    pub is_executed: bool,
    /// The name and the version of its package.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub package: Option<String>,
}

#[derive(Deserialize)]
struct Version {
    format_version: u32,
}

impl Manifest {
    /// Reads the manifest of an unpacked archive.
    pub fn read(folder: &Path) -> Result<Manifest, String> {
        let Version { format_version } = read_json(folder, MANIFEST_FILE)?;
        if format_version != FORMAT_VERSION {
            return Err(format!(
                "it has format version {format_version}, and this aftermath reads version \
                 {FORMAT_VERSION}; install the release that its README.md names"
            ));
        }
        let manifest: Manifest = read_json(folder, MANIFEST_FILE)?;
        if let Some(path) = manifest.paths().find(|path| !is_plain_absolute(path)) {
            let path = path.display();
            return Err(format!("{MANIFEST_FILE} has the invalid path `{path}`; {ASK_AGAIN}"));
        }
        Ok(manifest)
    }

    /// Reads the record of the sender's run.
    pub fn read_record(folder: &Path) -> Result<Record, String> {
        read_json(folder, RECORD_FILE)
    }

    fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        let tools = self.tools.iter().flat_map(|tools| [&tools.path, &tools.real_path]);
        let surroundings = self.surroundings.kept.iter().chain([&self.surroundings.here]);
        surroundings.chain(tools).chain(self.used_paths()).chain(&self.left_out.files)
    }

    /// The paths of the programs and of the other files.
    pub fn used_paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.programs.iter().map(|program| &program.path).chain(&self.other_files)
    }

    /// The files and variables that are left out, as a scenario would write them.
    pub fn left_out_names(&self) -> Vec<String> {
        let files = self.left_out.files.iter().map(|file| self.shown(file));
        files.chain(self.left_out.variables.iter().map(|name| format!("${name}"))).collect()
    }

    /// A path of the sender as a scenario would write it.
    pub fn shown(&self, path: &Path) -> String {
        match path.strip_prefix(&self.surroundings.here) {
            Ok(below) => format!("$HERE/{}", below.display()),
            Err(_) => path.display().to_string(),
        }
    }
}

/// The empty file in the archive's `folder` that stands for one outside `$HERE`.
pub fn outside_file(folder: &Path, file: &Path) -> PathBuf {
    folder.join(OUTSIDE_FOLDER).join(file.strip_prefix("/").unwrap_or(file))
}

fn is_plain_absolute(path: &Path) -> bool {
    let goes_up = path.components().any(|part| part == Component::ParentDir);
    path.has_root() && path.parent().is_some() && !goes_up
}

fn read_json<T: DeserializeOwned>(folder: &Path, name: &str) -> Result<T, String> {
    let bytes = files::bytes(&folder.join(name), JSON_BYTES_MAX).map_err(|error| {
        format!("cannot read its {name} ({error}); name an archive that `--archive` has written")
    })?;
    // Editors on Windows put a byte order mark in front.
    let json = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&bytes);
    serde_json::from_slice(json)
        .map_err(|error| format!("its {name} is damaged ({error}); {ASK_AGAIN}"))
}
