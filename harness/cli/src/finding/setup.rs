//! Decides what stands at the sender's paths when an archive is replayed on this machine, and finds
//! the programs that are missing or differ.

use super::machine::{abbreviated, sha256};
use super::manifest::{FILES_FOLDER, Manifest, UsedFile, outside_file};
use aftermath_core::Registry;
use aftermath_core::finding::{Archiving, Graft, ImageChoice, Origin};
use aftermath_scenario::config::ServiceCase;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A file or folder of this machine that takes the place of one of the sender: `--use NAME=PATH`.
#[derive(Clone, Debug)]
pub struct Replacement {
    /// The name of a program, or a path that is absolute or relative to `$HERE`.
    pub name: PathBuf,
    pub local: PathBuf,
}

impl Replacement {
    pub fn parse(text: &str) -> Result<Replacement, String> {
        match text.split_once('=') {
            Some((name, local)) if !name.is_empty() && !local.is_empty() => Ok(Replacement {
                name: name.strip_prefix("$HERE/").unwrap_or(name).into(),
                local: local.into(),
            }),
            _ => Err("write NAME=PATH, such as etcd=./bin/etcd or .tools=../.tools".to_string()),
        }
    }
}

/// The sender's paths on this machine.
pub struct Setup<'a> {
    manifest: &'a Manifest,
    grafts: BTreeMap<PathBuf, Graft>,
    /// The sender's paths that `--use` has named.
    chosen: BTreeSet<PathBuf>,
    images: BTreeMap<String, ImageChoice>,
}

/// How the programs and files of this machine differ from the sender's, as one line each.
#[derive(Default)]
pub struct Differences {
    pub changed: Vec<String>,
    pub missing: Vec<String>,
    /// Whether `--use` has named one of the changed programs itself. Any other difference may be an
    /// accident of this machine, such as its libc or the Java in a folder of tools.
    pub has_chosen_build: bool,
}

impl<'a> Setup<'a> {
    /// The setup for the archive that is unpacked in `folder`.
    pub fn new(
        manifest: &'a Manifest,
        folder: &Path,
        replacements: &[Replacement],
    ) -> Result<Setup<'a>, String> {
        let digests = manifest.images.iter();
        let images = digests.map(|it| (it.name.clone(), ImageChoice::Digest(it.digest.clone())));
        let mut setup = Setup {
            manifest,
            grafts: BTreeMap::new(),
            chosen: BTreeSet::new(),
            images: images.collect(),
        };
        let files = real_path(&folder.join(FILES_FOLDER))?;
        setup.grafts.insert(manifest.surroundings.here.clone(), Graft::Local(files));
        for tools in &manifest.tools {
            if tools.path != tools.real_path {
                setup.grafts.insert(tools.path.clone(), Graft::Link(tools.real_path.clone()));
            }
            if tools.real_path.is_dir() {
                setup.grafts.insert(tools.real_path.clone(), Graft::Local(tools.real_path.clone()));
            }
        }
        if !manifest.left_out.is_needed {
            let is_outside = |file: &&PathBuf| !file.starts_with(&manifest.surroundings.here);
            for file in manifest.left_out.files.iter().filter(is_outside) {
                setup.replace(file, &real_path(&outside_file(folder, file))?);
            }
        }
        for replacement in replacements {
            setup.choose(replacement)?;
        }
        for program in manifest.programs.iter().filter(|program| program.is_executed) {
            if !setup.local(&program.path).is_file()
                && let Some(local) = find_on_path(&program.path)
            {
                setup.replace(&program.path, &local);
            }
        }
        Ok(setup)
    }

    /// `variables` take the place of those that are left out.
    pub fn origin(&self, variables: &BTreeMap<String, String>) -> Origin {
        let mut surroundings = self.manifest.surroundings.clone();
        surroundings.variables.extend(variables.clone());
        Origin { surroundings, grafts: self.grafts.clone(), images: self.images.clone() }
    }

    fn choose(&mut self, replacement: &Replacement) -> Result<(), String> {
        if let Some(image) = self.images.get_mut(&*replacement.name.to_string_lossy()) {
            let local = real_path(&replacement.local).unwrap_or_else(|_| replacement.local.clone());
            *image = ImageChoice::Replaced(local.to_string_lossy().into());
            return Ok(());
        }
        let local = real_path(&replacement.local)?;
        for path in self.named(&replacement.name)? {
            self.replace(&path, &local);
            self.chosen.insert(path);
        }
        Ok(())
    }

    /// The sender's paths that the name of a replacement stands for.
    fn named(&self, name: &Path) -> Result<Vec<PathBuf>, String> {
        let manifest = self.manifest;
        let path = manifest.surroundings.here.join(name);
        let is_used = manifest.used_paths().any(|used| used.starts_with(&path))
            || manifest.tools.iter().any(|tools| tools.path == path);
        if is_used && path.parent().is_some() && !path.iter().any(|part| part == "..") {
            return Ok(vec![path]);
        }
        let called_so =
            manifest.used_paths().filter(|used| used.file_name() == Some(name.as_ref()));
        let paths: Vec<PathBuf> = called_so.cloned().collect();
        if paths.is_empty() {
            let executed = manifest.programs.iter().filter(|program| program.is_executed);
            let known: Vec<String> =
                executed.map(|program| manifest.shown(&program.path)).collect();
            return Err(format!(
                "--use: the run has used no program or file outside the archive that is called \
                 `{}`; its programs are {}. To change a file of the archive, unpack it with \
                 `tar -xf`, edit the file, and replay the folder",
                name.display(),
                known.join(", ")
            ));
        }
        Ok(paths)
    }

    fn replace(&mut self, path: &Path, local: &Path) {
        self.grafts.insert(self.behind_tools_link(path), Graft::Local(local.to_path_buf()));
    }

    fn behind_tools_link(&self, path: &Path) -> PathBuf {
        let mut tools = self.manifest.tools.iter();
        let moved = tools.find_map(|tools| rebased(path, &tools.path, &tools.real_path));
        moved.unwrap_or_else(|| path.to_path_buf())
    }

    /// The file of this machine that the programs find at a path of the sender.
    fn local(&self, path: &Path) -> PathBuf {
        let path = self.behind_tools_link(path);
        let grafted = path.ancestors().find_map(|folder| match self.grafts.get(folder)? {
            Graft::Local(local) => rebased(&path, folder, local),
            Graft::Link(_) => None,
        });
        grafted.unwrap_or(path)
    }

    pub fn differences(&self) -> Differences {
        let mut differences = Differences::default();
        for program in &self.manifest.programs {
            let local = self.local(&program.path);
            let shown = self.manifest.shown(&program.path);
            // The manifest could name a device, whose contents never end.
            match local.is_file().then(|| sha256(&local).ok()).flatten() {
                Some(checksum) if checksum == program.sha256 => {}
                Some(checksum) => {
                    differences.has_chosen_build |= self.chosen.contains(&program.path);
                    differences.changed.push(format!(
                        "{shown}: {} there, and {} with SHA-256 {} here",
                        describe(program),
                        local.display(),
                        abbreviated(&checksum)
                    ));
                }
                None => differences.missing.push(format!("{shown}: {}", describe(program))),
            }
        }
        for (name, image) in &self.images {
            if let ImageChoice::Replaced(local) = image {
                differences.has_chosen_build = true;
                differences.changed.push(format!("the image {name} there, and {local} here"));
            }
        }
        for file in self.manifest.other_files.iter().filter(|file| !self.local(file).exists()) {
            differences.missing.push(self.manifest.shown(file));
        }
        differences
    }
}

/// The case of a cluster whose runs do this extra work.
pub fn with_archiving(
    case: &ServiceCase,
    registry: &Registry,
    archiving: Archiving,
) -> ServiceCase {
    let mut case = case.clone();
    if let (Some(spec), Some(backend)) = (case.config.cluster_mut(), registry.clusters()) {
        if archiving.origin.is_some() {
            // They would be looked for among this machine's paths. The manifest lists more.
            spec.needs.clear();
        }
        spec.archiving = archiving;
        let hosts = backend(spec.clone());
        case.config.service.hosts = hosts;
    }
    case
}

fn describe(program: &UsedFile) -> String {
    let checksum = format!("SHA-256 {}", abbreviated(&program.sha256));
    program
        .package
        .as_ref()
        .map_or(checksum.clone(), |package| format!("{package} with {checksum}"))
}

/// A path at or below `from`, moved to `to`.
fn rebased(path: &Path, from: &Path, to: &Path) -> Option<PathBuf> {
    Some(to.components().chain(path.strip_prefix(from).ok()?.components()).collect())
}

fn real_path(path: &Path) -> Result<PathBuf, String> {
    path.canonicalize().map_err(|error| format!("cannot find {}: {error}", path.display()))
}

/// The program with the same name in this user's `PATH`.
fn find_on_path(program: &Path) -> Option<PathBuf> {
    let name = program.file_name()?;
    let folders = std::env::var_os("PATH")?;
    let mut candidates = std::env::split_paths(&folders).map(|folder| folder.join(name));
    candidates.find(|candidate| candidate.is_file())?.canonicalize().ok()
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use serde_json::json;

    /// Compares two files of this package, which stand for a server and for libc, with a sender
    /// whose libc was another one.
    fn differences(uses: &[&str]) -> Differences {
        let here = Path::new(env!("CARGO_MANIFEST_DIR"));
        let server = here.join("Cargo.toml");
        let manifest = json!({
            "format_version": 1,
            "machine": {
                "aftermath": "", "aftermath_sha256": "", "distribution": "", "kernel": "",
                "cpu": "", "file_system": "",
            },
            "surroundings": { "here": here, "variables": {}, "kept": [] },
            "programs": [
                { "path": server, "sha256": sha256(&server).unwrap(), "is_executed": true },
                { "path": here.join("src/lib.rs"), "sha256": "0".repeat(64), "is_executed": false },
            ],
            "tools": [], "other_files": [], "masked": [],
        });
        let manifest: Manifest = serde_json::from_value(manifest).unwrap();
        let mut setup = Setup {
            manifest: &manifest,
            grafts: BTreeMap::new(),
            chosen: BTreeSet::new(),
            images: BTreeMap::new(),
        };
        for text in uses {
            let Replacement { name, local } = Replacement::parse(text).unwrap();
            setup.choose(&Replacement { name, local: here.join(local) }).unwrap();
        }
        setup.differences()
    }

    #[test]
    fn only_another_build_that_the_user_has_named_can_show_a_fix() {
        for uses in [&[][..], &["Cargo.toml=Cargo.toml"], &["src=src"]] {
            let accidental = differences(uses);
            assert_eq!(accidental.changed.len(), 1, "{uses:?}");
            assert!(!accidental.has_chosen_build, "{uses:?}");
        }
        assert!(differences(&["Cargo.toml=src/lib.rs"]).has_chosen_build);
    }
}
