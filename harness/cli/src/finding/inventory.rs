//! Sorts the files that a run has used into those that go into the archive and those that are only
//! listed, and copies the former.
//!
//! | File | In the archive |
//! |---|---|
//! | below `$HERE`, and read | its contents, or an empty file if it is left out or very large |
//! | a module that Python has cached | its contents if it was made from a packed source, or nothing |
//! | below `$HERE`, and only looked at | its name and size, because `ls -l` must not publish a folder |
//! | an executable, a library or a jar | its checksum, and its contents only if the first row applies |
//! | in an installation, or outside `$HERE` | its path, unless it belongs to the system |

#![allow(clippy::disallowed_types, reason = "these dates are those of files, and reach no record")]

use super::machine::{packages, sha256};
use super::manifest::{FILES_FOLDER, Tools, UsedFile, outside_file};
use aftermath_core::finding::{Access, FileUse, Surroundings};
use aftermath_scenario::Secrets;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Component, Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

/// The folders that installers fill. A virtual environment of Python can have any name.
const INSTALLATIONS: [&str; 2] = [".tools", "node_modules"];

/// The folders of Python's packages. Only outside `$HERE` do they count as installed by themselves.
const PACKAGE_FOLDERS: [&str; 2] = ["dist-packages", "site-packages"];

/// The folders that are installed beside the `bin` of a program, as in a JDK or an environment of conda.
const BESIDE_BIN: [&str; 6] = ["bin", "lib", "lib64", "libexec", "share", "ssl"];

/// Every machine has its own version of the files in these folders.
const SYSTEM_FOLDERS: [&str; 6] = ["/bin", "/etc", "/lib", "/lib64", "/sbin", "/usr"];

/// A larger file is left out.
const PACKED_BYTES_MAX: u64 = 64 << 20;

#[derive(Default)]
pub struct Inventory {
    here: PathBuf,
    /// The files whose contents are packed, relative to `$HERE`, as are the next four.
    pub read: BTreeSet<PathBuf>,
    /// The files that are packed as zeros.
    pub looked_at: BTreeSet<PathBuf>,
    /// The files that were read, and are too large to be packed.
    pub large: BTreeSet<PathBuf>,
    /// The modules that Python has cached.
    cached: BTreeSet<PathBuf>,
    folders: BTreeSet<PathBuf>,
    /// The absolute paths of the files that are packed as empty ones.
    left_out: BTreeSet<PathBuf>,
    /// The installations below `$HERE` that the run has used.
    installations: BTreeSet<PathBuf>,
    /// The executables, libraries and jars, each with whether it was executed.
    programs: BTreeMap<PathBuf, bool>,
    pub other_files: BTreeSet<PathBuf>,
}

impl Inventory {
    pub fn of(here: &Path, uses: &[FileUse]) -> Inventory {
        let mut accesses: BTreeMap<PathBuf, Access> = BTreeMap::new();
        for FileUse { path, access } in uses {
            let Some(path) = existing(path, here) else { continue };
            // Python reads a cached module in place of its source, but people need the source.
            let source = python_source(&path).filter(|_| *access == Access::Read);
            for path in source.into_iter().chain([path]) {
                let known = accesses.entry(path).or_insert(*access);
                *known = (*known).max(*access);
            }
        }
        let mut inventory = Inventory { here: here.to_path_buf(), ..Inventory::default() };
        for (path, access) in accesses {
            inventory.add(path, access);
        }
        inventory
    }

    fn add(&mut self, path: PathBuf, access: Access) {
        let Ok(about) = path.metadata() else { return };
        let is_read = about.is_file() && access != Access::Looked;
        let is_program = is_read && (access == Access::Executed || is_binary_code(&path));
        if is_program {
            self.programs.insert(path.clone(), access == Access::Executed);
        }
        let own = path.strip_prefix(&self.here).ok().map(Path::to_path_buf);
        let installation = own.as_ref().and_then(|_| installation_of(&path, &self.here));
        match own {
            Some(own) if installation.is_none() && about.is_dir() => {
                self.folders.insert(own);
            }
            Some(own)
                if installation.is_none() && about.is_file() && about.len() <= PACKED_BYTES_MAX =>
            {
                match (is_read, python_source(&own)) {
                    (true, Some(_)) => self.cached.insert(own),
                    (true, None) => self.read.insert(own),
                    (false, _) => self.looked_at.insert(own),
                };
            }
            Some(own) if installation.is_none() && is_read => {
                self.large.insert(own);
            }
            _ => {
                // Images of containers keep a project in /usr/src.
                let is_of_system = SYSTEM_FOLDERS.iter().any(|folder| path.starts_with(folder))
                    && !path.starts_with("/usr/src")
                    && is_public(&path);
                if is_read && !is_program && !is_of_system {
                    self.other_files.insert(path);
                }
                // Each search for a program looks into .tools, which says nothing about its use.
                self.installations.extend(installation.filter(|_| about.is_file()));
            }
        }
    }

    /// The files outside `$HERE` that the run has read, and that no installer has put there. An archive
    /// never copies them, but a program can copy them to its log or its disk.
    pub fn private_elsewhere(&self, surroundings: &Surroundings) -> Vec<PathBuf> {
        let home = Path::new(surroundings.variables.get("HOME").map_or("/", String::as_str));
        let mut installed = BTreeSet::new();
        for program in
            self.programs.keys().flat_map(|it| [Some(it.clone()), it.canonicalize().ok()])
        {
            let bin = program.as_deref().and_then(Path::parent).filter(|it| it.ends_with("bin"));
            let prefix = bin.and_then(Path::parent);
            let prefix = prefix.filter(|it| !self.here.starts_with(it) && !home.starts_with(it));
            installed
                .extend(prefix.into_iter().flat_map(|it| BESIDE_BIN.map(|name| it.join(name))));
        }
        // Only Java's `conf` is installed. Any other program has its user's settings there.
        let runtimes = installed.iter().filter(|lib| lib.join("modules").is_file());
        installed.extend(Vec::from_iter(runtimes.map(|lib| lib.with_file_name("conf"))));
        // Programs keep their users' data there.
        installed.remove(&home.join(".local/share"));
        installed.extend(self.installations.iter().filter_map(|it| it.canonicalize().ok()));
        let is_installed = |file: &Path| {
            let is_of_installer = |folder: &Path| {
                installed.contains(folder)
                    || is_installation(folder)
                    || PACKAGE_FOLDERS.iter().any(|name| folder.ends_with(name))
            };
            file.ancestors().take_while(|it| !self.here.starts_with(it)).any(is_of_installer)
        };
        // Python does not use a cached module whose source has become empty.
        let outside = self.other_files.iter().filter(|file| !file.starts_with(&self.here));
        outside
            .filter(|file| python_source(file).is_none() && !is_installed(file))
            .cloned()
            .collect()
    }

    /// Packs the files at these absolute paths as empty ones.
    pub fn leave_out<'a>(&mut self, files: impl Iterator<Item = &'a PathBuf>) {
        self.left_out.extend(files.cloned());
        self.read.retain(|own| !self.left_out.contains(&self.here.join(own)));
        for own in std::mem::take(&mut self.cached) {
            let source = python_source(&own).filter(|source| self.read.contains(source));
            if source.is_some_and(|it| is_made_from(&self.here.join(&own), &self.here.join(it))) {
                self.read.insert(own);
            }
        }
    }

    pub fn tools(&self) -> io::Result<Vec<Tools>> {
        let with_real_path = |path: &PathBuf| {
            path.canonicalize().map(|real_path| Tools { path: path.clone(), real_path })
        };
        self.installations.iter().map(with_real_path).collect()
    }

    /// The programs with their checksums. A file with several names is listed under the one by
    /// which it was started, such as /usr/bin/python3, which other machines have too. One that is left
    /// out is listed only if the receiver `must_supply` it.
    pub fn programs(&self, staged: &Path, must_supply: bool) -> io::Result<Vec<UsedFile>> {
        let mut programs: Vec<(&PathBuf, bool)> =
            self.programs.iter().map(|(path, is_executed)| (path, *is_executed)).collect();
        programs.retain(|(path, _)| must_supply || !self.left_out.contains(*path));
        programs.sort_by_key(|(_, is_executed)| !is_executed);
        let mut seen = BTreeSet::new();
        programs.retain(|(path, _)| seen.insert(path.canonicalize().ok()));
        let paths: Vec<PathBuf> = programs.iter().map(|(path, _)| path.to_path_buf()).collect();
        let mut packages = packages(&paths);
        let mut files = Vec::new();
        for (path, is_executed) in programs {
            // The copy of a packed program may have stand-ins.
            let own = path.strip_prefix(&self.here).ok().filter(|own| self.read.contains(*own));
            let sha256 = sha256(&own.map_or(path.clone(), |own| staged.join(own)))?;
            let package = packages.remove(path);
            files.push(UsedFile { path: path.clone(), sha256, is_executed, package });
        }
        Ok(files)
    }

    /// The files that are searched for secrets, relative to `$HERE`.
    /// Executables are not, because their messages look like settings and must not be replaced.
    pub fn searched(&self) -> impl Iterator<Item = &PathBuf> {
        self.read.iter().filter(|own| !is_binary_code(&self.here.join(own)))
    }

    /// Copies the files of the scenario into the folder of an archive. Returns those in which
    /// secrets were replaced.
    pub fn copy_to(&self, top: &Path, secrets: Option<&Secrets>) -> io::Result<Vec<PathBuf>> {
        let folder = &top.join(FILES_FOLDER);
        fs::create_dir_all(folder)?;
        for own in &self.folders {
            fs::create_dir_all(folder.join(own))?;
        }
        for file in &self.left_out {
            let own = file.strip_prefix(&self.here);
            let target = own.map_or_else(|_| outside_file(top, file), |own| folder.join(own));
            target.parent().map_or(Ok(()), fs::create_dir_all)?;
            File::create(target)?.set_modified(UNIX_EPOCH + stored_date(&file.metadata()?)?)?;
        }
        let mut masked = Vec::new();
        for own in self.read.union(&self.looked_at) {
            let source = self.here.join(own);
            let about = source.metadata()?;
            let target = folder.join(own);
            target.parent().map_or(Ok(()), fs::create_dir_all)?;
            let mut copy = File::create(target)?;
            if self.read.contains(own) {
                let mut bytes = fs::read(source)?;
                if secrets.is_some_and(|secrets| secrets.replace_in_own_file(own, &mut bytes)) {
                    masked.push(own.clone());
                }
                copy.write_all(&bytes)?;
            } else {
                copy.set_len(about.len())?;
            }
            copy.set_permissions(about.permissions())?;
            copy.set_modified(UNIX_EPOCH + stored_date(&about)?)?;
        }
        Ok(masked)
    }
}

/// The date of a file as an archive stores it: whole seconds since 1970.
fn stored_date(about: &fs::Metadata) -> io::Result<Duration> {
    let since_1970 = about.modified()?.duration_since(UNIX_EPOCH).unwrap_or_default();
    Ok(Duration::from_secs(since_1970.as_secs()))
}

/// The path without `.` and `..`; `None` if nothing is there. Links stay, because the receiver's
/// programs will use the same names, unless they lead into `here` from outside.
fn existing(path: &Path, here: &Path) -> Option<PathBuf> {
    let real = path.canonicalize().ok()?;
    let mut plain = PathBuf::new();
    for part in path.components() {
        plain.push(part);
        if part == Component::ParentDir {
            plain = plain.canonicalize().ok()?;
        }
    }
    Some(if real.starts_with(here) && !plain.starts_with(here) { real } else { plain })
}

/// `a/b.py` for `a/__pycache__/b.cpython-311.pyc`.
fn python_source(cached: &Path) -> Option<PathBuf> {
    let cache = cached.parent().filter(|folder| folder.ends_with("__pycache__"))?;
    cached.extension().filter(|ending| *ending == "pyc")?;
    let (module, _) = cached.file_name()?.to_str()?.split_once('.')?;
    Some(cache.with_file_name(format!("{module}.py")))
}

/// Whether the header of a cached module has the date and the size of its source. An older module may
/// have a secret that the source no longer has.
fn is_made_from(cached: &Path, source: &Path) -> bool {
    let mut header = [0; 16];
    let Ok(about) = source.metadata() else { return false };
    let date = stored_date(&about).unwrap_or_default().as_secs() as u32;
    File::open(cached).and_then(|mut file| file.read_exact(&mut header)).is_ok()
        && header[4..] == [0, date, about.len() as u32].map(u32::to_le_bytes).concat()
}

/// The outermost installation below `here` that has this path.
fn installation_of(path: &Path, here: &Path) -> Option<PathBuf> {
    let below_here = path.ancestors().take_while(|folder| *folder != here);
    below_here.filter(|folder| is_installation(folder)).last().map(Path::to_path_buf)
}

fn is_installation(folder: &Path) -> bool {
    INSTALLATIONS.iter().any(|name| folder.ends_with(name)) || folder.join("pyvenv.cfg").is_file()
}

/// Whether all users of the machine may read a file.
#[cfg(unix)]
fn is_public(file: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    file.metadata().is_ok_and(|about| about.permissions().mode() & 0o004 != 0)
}

#[cfg(not(unix))]
fn is_public(_: &Path) -> bool {
    true
}

fn is_binary_code(path: &Path) -> bool {
    let mut start = [0; 4];
    let is_elf = File::open(path).and_then(|mut file| file.read_exact(&mut start)).is_ok()
        && start == *b"\x7fELF";
    is_elf || path.extension().is_some_and(|ending| ending == "jar")
}
