//! Decides which frames are the user's, and finds their files in the project. That is the folder of
//! the scenario, or else the Git repository around it.
//!
//! | a frame | is the user's if |
//! |---|---|
//! | of an installed interpreter | its file is in the project, and in no folder of libraries |
//! | of an interpreter in an image | the same holds for a bind mount or the working directory |
//! | of Go | its function belongs to the main module |
//! | of the JVM | the project has exactly one file with its name and its package |

use crate::cluster::sandbox::{images, layout};
use crate::cluster::stacks::Dump;
use crate::cluster::stacks::frames::Frame;
use crate::cluster::stacks::runtime::Runtime;
use crate::images::{store, tree};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::image::Unpacked;
use aftermath_core::source_lines::SourceLine;
use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use walkdir::WalkDir;

/// Hidden folders count too.
const LIBRARY_FOLDERS: [&str; 5] =
    ["site-packages", "dist-packages", "node_modules", "gems", "vendor"];

/// A folder with one of these is an environment of installed packages, or a cache.
const ENVIRONMENT_MARKS: [&str; 3] = ["pyvenv.cfg", "conda-meta", "CACHEDIR.TAG"];

/// In an image whose working directory is the root, these have the runtime and our hooks.
const SYSTEM_FOLDERS: [&str; 5] = ["usr", "lib", "opt", "etc", "run"];

const LISTED_FILES_MAX: usize = 200_000;

/// A longer line is minified, and is not quoted.
const CODE_BYTES_MAX: usize = 300;

pub struct Project<'a> {
    spec: &'a ClusterSpec,
    root: &'a Path,
    files_by_name: OnceCell<BTreeMap<OsString, Vec<PathBuf>>>,
}

/// A file as findings name it, and where it can be read.
struct SourceFile {
    name: PathBuf,
    path: Option<PathBuf>,
}

impl<'a> Project<'a> {
    pub fn of(spec: &'a ClusterSpec) -> Project<'a> {
        let here = &*spec.folder;
        let repository = here.ancestors().find(|folder| folder.join(".git").exists());
        let root = repository.filter(|root| is_own_below(root, here)).unwrap_or(here);
        Project { spec, root, files_by_name: OnceCell::new() }
    }

    pub fn line_of(&self, dump: &Dump, frame: &Frame) -> Option<SourceLine> {
        let (_, role) = self.spec.nodes().find(|(node, _)| *node == dump.node)?;
        let path = Path::new(&frame.file);
        let file = match (&dump.runtime, role.unpacked()) {
            (Runtime::Jvm, _) => self.of_class(frame)?,
            (Runtime::Go(module), _) => self.of_module(module, frame)?,
            _ if path.is_relative() => return None,
            (_, Some(image)) => self.in_image(image, path)?,
            (_, None) => self.installed(path)?,
        };
        let mut code = String::new();
        if let Some(path) = file.path {
            let text = text_of(&path);
            let line = text.lines().nth(frame.line.checked_sub(1)? as usize)?.trim();
            if line.len() <= CODE_BYTES_MAX {
                code = line.to_string();
            }
        }
        Some(SourceLine { file: file.name.to_str()?.to_string(), line: frame.line, code })
    }

    fn installed(&self, path: &Path) -> Option<SourceFile> {
        let path = path.strip_prefix(layout::inside(layout::HERE)).unwrap_or(path);
        let path = self.spec.folder.join(path).canonicalize().ok()?;
        if !is_own_below(self.root, &path) {
            return None;
        }
        let mut folders = self.spec.folder.ancestors().enumerate();
        let (ups, rest) = folders.find_map(|(ups, it)| Some((ups, path.strip_prefix(it).ok()?)))?;
        let name = PathBuf::from("../".repeat(ups)).join(rest);
        Some(SourceFile { name, path: Some(path) })
    }

    /// The file of the project counts only if it is the same as that of the image.
    fn in_image(&self, image: &Unpacked, path: &Path) -> Option<SourceFile> {
        if let Some(source) = images::source_of(path, &image.volumes) {
            return self.installed(&source);
        }
        let below = path.strip_prefix(&image.workdir).ok()?;
        let root = store::root_of(&image.digest).ok()?;
        let file = tree::locate(&root, path.to_str()?).ok()?;
        let is_of_system =
            image.workdir == "/" && SYSTEM_FOLDERS.iter().any(|folder| below.starts_with(folder));
        if is_of_system || !is_own_below(&tree::locate(&root, &image.workdir).ok()?, &file) {
            return None;
        }
        let text = text_of(&file);
        match self.only_file(path.file_name()?, |own| own == text) {
            Some(own) => self.installed(own),
            None => Some(SourceFile { name: path.to_path_buf(), path: Some(file) }),
        }
    }

    fn of_class(&self, frame: &Frame) -> Option<SourceFile> {
        let package = frame.function.rsplitn(3, '.').nth(2);
        let file =
            self.only_file(frame.file.as_ref(), |text| declared(text, "package ") == package);
        self.installed(file?)
    }

    /// The path is that at the time of the build, which may have been made elsewhere.
    fn of_module(&self, module: &str, frame: &Frame) -> Option<SourceFile> {
        let path = Path::new(&frame.file);
        let in_module = frame.function.strip_prefix(module).filter(|it| it.starts_with(['.', '/']));
        // The compiler makes wrappers for methods, which have no source.
        if frame.file.ends_with("<autogenerated>") {
            return None;
        }
        let is_downloaded = frame.file.contains("@v");
        if is_downloaded || (in_module.is_none() && !frame.function.starts_with("main.")) {
            return None;
        }
        if path.is_absolute() && path.is_file() {
            return self.installed(path);
        }
        let manifest =
            self.only_file("go.mod".as_ref(), |it| declared(it, "module ") == Some(module));
        let Some(folder) = manifest.and_then(Path::parent) else {
            let package = in_module.and_then(|rest| rest.split('.').next()).unwrap_or("/…");
            let name = Path::new(&format!("{module}{package}")).join(path.file_name()?);
            return Some(SourceFile { name, path: None });
        };
        let parts = Vec::from_iter(frame.file.split('/'));
        let mut endings = (1..parts.len()).map(|skipped| folder.join(parts[skipped..].join("/")));
        self.installed(&endings.find(|file| file.is_file())?)
    }

    /// The one file with this name whose text fits. Those beside the scenario go first.
    fn only_file(&self, name: &OsStr, fits: impl Fn(&str) -> bool) -> Option<&Path> {
        let named = self.files_by_name.get_or_init(|| list_files(self.root)).get(name)?;
        let fitting = named.iter().filter(|path| fits(&text_of(path)));
        let (near, far): (Vec<_>, Vec<_>) =
            fitting.partition(|it| it.starts_with(&self.spec.folder));
        match (&near[..], &far[..]) {
            ([only], _) | ([], [only]) => Some(only),
            _ => None,
        }
    }
}

fn list_files(root: &Path) -> BTreeMap<OsString, Vec<PathBuf>> {
    let walk = WalkDir::new(root).min_depth(1).sort_by_file_name().into_iter();
    // The cache may lie in the project, as it does in CI, and its images have copies of the same files.
    let images = store::shelf().and_then(|shelf| shelf.canonicalize()).ok();
    let is_foreign = |folder: &Path| has_libraries(folder) || Some(folder) == images.as_deref();
    let own = walk.filter_entry(|entry| !entry.file_type().is_dir() || !is_foreign(entry.path()));
    let mut files: BTreeMap<OsString, Vec<PathBuf>> = BTreeMap::new();
    for entry in own.flatten().filter(|it| it.file_type().is_file()).take(LISTED_FILES_MAX) {
        files.entry(entry.file_name().into()).or_default().push(entry.into_path());
    }
    files
}

fn is_own_below(root: &Path, path: &Path) -> bool {
    path.starts_with(root) && !path.ancestors().take_while(|it| *it != root).any(has_libraries)
}

fn has_libraries(folder: &Path) -> bool {
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with('.')
        || LIBRARY_FOLDERS.contains(&&*name)
        || ENVIRONMENT_MARKS.iter().any(|mark| folder.join(mark).exists())
}

/// The name in the first line that starts with this keyword.
fn declared<'t>(text: &'t str, keyword: &str) -> Option<&'t str> {
    text.lines().find_map(|line| line.strip_prefix(keyword))?.trim().split([';', ' ']).next()
}

/// The text of a source file. A line beyond its first 16 MiB is named without its text.
fn text_of(path: &Path) -> String {
    let mut bytes = Vec::new();
    let _ = fs::File::open(path).and_then(|file| file.take(16 << 20).read_to_end(&mut bytes));
    String::from_utf8_lossy(&bytes).replace('\u{feff}', "")
}
