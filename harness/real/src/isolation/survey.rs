//! Finds the places in which this user can write, and the sockets near a scenario.
//!
//! A user namespace knows one user and one group, and an overlay cannot copy what belongs to another.
//! So /var/tmp, a project below a folder of root, or a file of the user's second group would refuse
//! every write with `EOVERFLOW`. The cover copies such *foreign* entries beforehand. Reading the whole
//! machine would take too long, so only its first levels and the places of the scenario are searched.

use nix::unistd::{getegid, geteuid, getgroups};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fs::{self, Metadata};
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// The folders of the machine in which no program under test keeps data.
#[rustfmt::skip]
const NOT_SEARCHED: [&str; 15] = [
    "/dev", "/etc", "/nix", "/proc", "/run", "/snap", "/sys", "/tmp", "/usr/bin", "/usr/include",
    "/usr/lib", "/usr/libexec", "/usr/sbin", "/usr/share", "/usr/src",
];

/// The same for the folders of a project.
const INSTALLED: [&str; 7] =
    [".git", ".tools", ".venv", "__pycache__", "aftermath-out", "node_modules", "target"];

/// A search ends after this many entries. It goes level by level, so it leaves out the deepest ones.
const ENTRIES_MAX: usize = 20_000;

/// Each run copies the foreign files, so only this many are taken, with this many bytes in all.
const FILES_MAX: usize = 2_000;
const FILE_BYTES_MAX: u64 = 256 << 20;

// The bits of a mode for one class of users.
const WRITE: u32 = 2;
const SEARCH: u32 = 1;

/// What a search of the machine has found.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Survey {
    /// The outermost entries that the user can write.
    pub(super) writable: BTreeSet<PathBuf>,
    /// The foreign entries that the user can write, or below which there is such an entry.
    pub(super) foreign: BTreeSet<PathBuf>,
    /// The sockets in the scenario's folder, and those that the scenario names.
    pub sockets: BTreeSet<PathBuf>,
}

/// Where a search starts, which decides how far it goes.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Area {
    Machine,
    Home,
    Project,
    Named,
}

impl Area {
    fn levels(self) -> usize {
        match self {
            Area::Machine => 3,
            Area::Home | Area::Named => 2,
            Area::Project => usize::MAX,
        }
    }
}

impl Survey {
    /// Searches for a scenario that is in the folder `here` and names these paths. A process does so
    /// only once for each scenario.
    pub fn of(here: &Path, named: BTreeSet<PathBuf>) -> Survey {
        type Places = (PathBuf, BTreeSet<PathBuf>);
        static KNOWN: Mutex<BTreeMap<Places, Survey>> = Mutex::new(BTreeMap::new());
        let mut known = KNOWN.lock().expect("no thread has panicked");
        let survey = known.entry((here.into(), named)).or_insert_with_key(|(_, named)| {
            let mut search = Search::new();
            search.area(here, Area::Project);
            named.iter().for_each(|path| search.area(path, Area::Named));
            if let Some(home) = std::env::home_dir() {
                search.area(&home, Area::Home);
            }
            search.area(Path::new("/"), Area::Machine);
            search.found
        });
        survey.clone()
    }
}

/// The absolute paths in the text of a script or a variable.
pub fn paths_in(text: &str) -> impl Iterator<Item = PathBuf> {
    let words =
        text.split(|letter: char| !letter.is_alphanumeric() && !"/._-+@$}".contains(letter));
    let paths = words.filter(|word| word.starts_with('/')).map(PathBuf::from);
    paths.filter(|path| path.parent().is_some())
}

struct Search {
    user: u32,
    group: u32,
    other_groups: Vec<u32>,
    /// The number of foreign files so far, and their bytes.
    files: (usize, u64),
    checked_parents: BTreeSet<PathBuf>,
    found: Survey,
}

impl Search {
    fn new() -> Search {
        Search {
            user: geteuid().as_raw(),
            group: getegid().as_raw(),
            other_groups: getgroups().into_iter().flatten().map(|it| it.as_raw()).collect(),
            files: (0, 0),
            checked_parents: BTreeSet::new(),
            found: Survey::default(),
        }
    }

    fn area(&mut self, path: &Path, area: Area) {
        // A program may be about to create the path.
        let Some(start) = path.ancestors().find_map(|it| it.canonicalize().ok()) else { return };
        let Ok(about) = start.metadata() else { return };
        let is_of_system = NOT_SEARCHED.iter().any(|it| *it != "/tmp" && start.starts_with(it));
        let is_top = start.parent().is_none_or(|it| it.parent().is_none());
        let is_searched = path.exists() && !(area == Area::Named && (is_of_system || is_top));
        let mut open =
            VecDeque::from([(start, about, if is_searched { area.levels() } else { 0 })]);
        let mut entries = 0;
        while let Some((path, about, levels)) = open.pop_front() {
            self.add(&path, &about, area);
            if levels == 0 || !about.is_dir() || !self.allows(&about, SEARCH) {
                continue;
            }
            let listed = fs::read_dir(&path).into_iter().flatten().flatten();
            for entry in listed.take(ENTRIES_MAX - entries) {
                entries += 1;
                let is_wanted =
                    area != Area::Machine || entry.file_type().is_ok_and(|it| it.is_dir());
                if is_wanted && let Ok(inner) = entry.metadata() {
                    let inner_path = entry.path();
                    // A disk on the network may be slow, but /home and /var may be disks too.
                    let is_other_disk = inner.dev() != about.dev() && path.parent().is_some();
                    let is_left_out = (is_other_disk && area != Area::Project)
                        || NOT_SEARCHED.iter().any(|it| inner_path.as_os_str() == *it)
                        || INSTALLED.iter().any(|it| entry.file_name() == *it);
                    open.push_back((inner_path, inner, if is_left_out { 0 } else { levels - 1 }));
                }
            }
        }
    }

    fn add(&mut self, path: &Path, about: &Metadata, area: Area) {
        // The request of a sandbox is JSON, which has no form for other paths.
        if path.to_str().is_none() {
            return;
        }
        if about.file_type().is_socket() && matches!(area, Area::Project | Area::Named) {
            self.found.sockets.insert(path.into());
        }
        let is_writable = about.uid() == self.user || self.allows(about, WRITE);
        if !is_writable || !(about.is_dir() || about.is_file()) {
            return;
        }
        if !path.ancestors().any(|it| self.found.writable.contains(it)) {
            self.found.writable.insert(path.into());
        }
        if about.is_file() && self.is_foreign(about) && !self.found.foreign.contains(path) {
            let (count, bytes) = (self.files.0 + 1, self.files.1 + about.len());
            if count > FILES_MAX || bytes > FILE_BYTES_MAX {
                return;
            }
            self.files = (count, bytes);
        }
        if self.is_foreign(about) {
            self.found.foreign.insert(path.into());
        }
        self.add_parents(path);
    }

    /// An overlay copies the folders above an entry first.
    fn add_parents(&mut self, path: &Path) {
        for folder in path.ancestors().skip(1) {
            if !self.checked_parents.insert(folder.into()) {
                return;
            }
            if folder.metadata().is_ok_and(|it| self.is_foreign(&it)) {
                self.found.foreign.insert(folder.into());
            }
        }
    }

    fn is_foreign(&self, about: &Metadata) -> bool {
        (about.uid(), about.gid()) != (self.user, self.group)
    }

    /// Whether the mode gives this user a right. In a sandbox, root has no further ones.
    fn allows(&self, about: &Metadata, right: u32) -> bool {
        let is_in_group = about.gid() == self.group || self.other_groups.contains(&about.gid());
        let shift = match (about.uid() == self.user, is_in_group) {
            (true, _) => 6,
            (false, true) => 3,
            (false, false) => 0,
        };
        (about.mode() >> shift) & right != 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_names_absolute_paths_and_none_below_a_variable() {
        let script = r#"app --data=/srv/shop/db "$HERE/app.py" ${RUN}/x unix:/run/db.sock /"#;
        let expected = ["/srv/shop/db", "/run/db.sock"].map(PathBuf::from);
        assert_eq!(Vec::from_iter(paths_in(script)), expected);
    }
}
