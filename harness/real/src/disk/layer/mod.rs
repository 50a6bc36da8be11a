//! The part of a node's disk that lies in the layer over the machine's files, such as `$HOME`.
//!
//! All hosts share that layer, so a node's part is what it has changed itself. Its tracer *claims* a
//! path just before each call that changes it. What the path has until then counts as durable: it is
//! the machine's own, or the work of another host.
//!
//! | a path of the node | at its power loss |
//! |---|---|
//! | nobody else has changed it since | it loses what is unsynced, as in `$DIR` |
//! | another host has renamed, linked or removed it since | its name stays |
//! | the node has only renamed a file that another host writes | the data stays |
//! | another host writes it too | the whole part stays; if the file has changed, the run is in doubt |
//!
//! The store reads the changed files directly, because only there do they keep their identities. An
//! overlay does not notice changes behind its back, so names are restored through it.
//!
//! | file | contents |
//! |---|---|
//! | `claims` | the log of who has changed what |
//! | `restore` | gives the node's paths other files |

mod claims;
mod restore;

use super::names::{Id, unless_gone};
use crate::isolation::{self, CHANGES, Place, Places, changed};
use aftermath_core::dependencies::is_bytecode;
use aftermath_interpose::trace::Edit;
use claims::{Claim, Claims};
use rustix::fs::{Mode, OFlags, open};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use walkdir::WalkDir;

/// The files of a cover that have the claims, and the names of the hosts that are tasks.
const LOG: &str = "claims";
const TASKS: &str = "tasks";

/// How much of a path becomes durable.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Adopted {
    /// Only its name, because all data that is written there is this node's.
    Name,
    NameAndData,
}

/// Paths of the machine. Their order puts a folder before its contents.
pub type Adoption = BTreeMap<PathBuf, Adopted>;

/// One host's part of the layer.
pub struct Layer {
    /// The folder of the cover.
    cover: PathBuf,
    places: Places,
    claims: Claims,
    /// These hosts have ended before the others start, so they share no file with them.
    tasks: BTreeSet<String>,
}

impl Layer {
    /// Lets the hosts of a run claim paths from now on. Before Linux 5.18 a file in memory has no date of
    /// birth, and so no identity. The run then keeps no claims, and a change casts doubt on it.
    pub fn start_claims(cover: &Path, tasks: &[String]) -> io::Result<()> {
        if Id::of(&fs::metadata(cover)?).is_err() {
            return Ok(());
        }
        fs::write(cover.join(TASKS), tasks.join(" "))?;
        fs::write(cover.join(LOG), "")
    }

    /// `None` if the run keeps no claims.
    pub fn open(cover: &Path, host: &str) -> io::Result<Option<Layer>> {
        let Some(claims) = unless_gone(Claims::open(&cover.join(LOG), host))? else {
            return Ok(None);
        };
        let tasks = fs::read_to_string(cover.join(TASKS))?.split(' ').map(String::from).collect();
        Ok(Some(Layer { cover: cover.into(), places: Places::read(cover)?, claims, tasks }))
    }

    /// The folder with the changes of all hosts.
    pub fn root(&self) -> PathBuf {
        self.cover.join(CHANGES)
    }

    /// The path on the machine of a file below [`Layer::root`].
    fn on_machine(&self, changed: &Path) -> Option<PathBuf> {
        Some(Path::new("/").join(changed.strip_prefix(self.root()).ok()?))
    }

    /// Whether a path is below the root, and no part of this host.
    pub(super) fn leaves_out(&self, changed: &Path) -> bool {
        self.on_machine(changed).is_some_and(|path| !self.claims.own.contains(&path))
    }

    /// A path of the machine, or one relative to the root, as a result names it.
    pub fn shown(&self, relative: &Path) -> PathBuf {
        self.places.shown(&Path::new("/").join(relative))
    }

    /// Whether a path of the machine has what this host has put there.
    pub fn owns(&self, path: &Path) -> bool {
        self.claims.is_last(path)
            || (self.is_only_writer(path) && changed(&self.cover, path).is_file())
    }

    /// Whether this host was the last to change a path of the machine.
    pub(super) fn is_last_editor(&self, path: &Path) -> bool {
        self.claims.is_last(path)
    }

    /// The paths of the machine in this part, with the folders above them.
    pub(super) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.claims.own.iter()
    }

    /// The paths in this part that some host has changed.
    pub(super) fn edited_paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.paths().filter(|path| self.claims.editors.contains_key(*path))
    }

    /// The place of a path of the machine below the root.
    pub(super) fn changed(&self, path: &Path) -> PathBuf {
        changed(&self.cover, path)
    }

    /// Whether it has ever changed a path of the machine.
    pub fn has_claimed(&self, path: &Path) -> bool {
        self.claims.own.contains(path)
    }

    /// The file of each change of this host that no fault can undo, in their order.
    pub fn unreached_changes(&self) -> &[PathBuf] {
        &self.claims.unreached
    }

    /// Learns what other hosts have claimed meanwhile.
    pub(super) fn refresh(&mut self) -> io::Result<()> {
        self.claims.refresh()
    }

    /// The identity that the store knows a file by, if it is in this part. `path` leads to it through
    /// the overlay, which shows other numbers.
    pub(super) fn identify(&self, path: &Path, about: &Metadata) -> Option<Id> {
        let opened = open(path, OFlags::PATH | OFlags::CLOEXEC, Mode::empty()).ok()?;
        let path = self.places.without_alias(&isolation::path_of(&opened)?);
        if about.nlink() == 0 {
            // A file without a name may get one later. The overlay shows the inode of a new file.
            let folder = changed(&self.cover, path.parent()?).metadata().ok()?;
            return Some(Id::of(about).ok()?.on_device(folder.dev()));
        }
        let stored = changed(&self.cover, &path).symlink_metadata().ok()?;
        let is_same = stored.created().ok()? == about.created().ok()?;
        (is_same && (about.is_dir() || self.has_claimed(&path))).then(|| Id::of(&stored).ok())?
    }

    /// Takes a call of a host whose files are under `root`. Returns the paths that it takes over from
    /// the machine or from another host.
    pub(super) fn claim(&mut self, edit: &Edit, root: &Path) -> io::Result<Adoption> {
        let mut taken = Adoption::new();
        match edit {
            Edit::Contents { path, .. } => {
                if let Some((path, reachable)) = self.find(root, path, true)? {
                    let claim = if reachable.exists() { Claim::Writes } else { Claim::Creates };
                    self.take(&path, &reachable, claim, &mut taken)?;
                }
            }
            Edit::Name(path) | Edit::NewFolder(path) => {
                // `mkdir -p` tries each folder on its way.
                if let Some((path, reachable)) = self.find(root, path, false)?
                    && !(matches!(edit, Edit::NewFolder(_)) && reachable.exists())
                {
                    let exists = reachable.symlink_metadata().is_ok();
                    let claim = if exists { Claim::Names } else { Claim::NamesAnew };
                    self.take(&path, &reachable, claim, &mut taken)?;
                }
            }
            Edit::Move { from, to } => {
                if let (Some(from), Some(to)) =
                    (self.find(root, from, false)?, self.find(root, to, false)?)
                {
                    self.take_moved(&from, &to, &mut taken)?;
                }
            }
        }
        Ok(taken)
    }

    /// The path on the machine and one that reaches it, if it is in the layer. Python checks its byte
    /// code against the source, and all nodes write the same files.
    fn find(
        &mut self,
        root: &Path,
        path: &Path,
        follows: bool,
    ) -> io::Result<Option<(PathBuf, PathBuf)>> {
        if is_bytecode(path) {
            return Ok(None);
        }
        match self.places.find(root, path, follows) {
            Place::Covered { path, reachable } => {
                self.claims.refresh().map(|()| Some((path, reachable)))
            }
            Place::Passed(path) if !path.is_dir() => {
                self.claims.add(&path, Claim::Unreached).map(|()| None)
            }
            Place::Passed(_) | Place::Other => Ok(None),
        }
    }

    /// Claims all that a rename moves, under both names. With `RENAME_EXCHANGE`, it moves both ways.
    fn take_moved(
        &mut self,
        one: &(PathBuf, PathBuf),
        other: &(PathBuf, PathBuf),
        taken: &mut Adoption,
    ) -> io::Result<()> {
        let contents = |folder: &Path| {
            let entries =
                WalkDir::new(folder).follow_root_links(false).sort_by_file_name().into_iter();
            Vec::from_iter(
                entries.flatten().flat_map(|it| it.path().strip_prefix(folder).map(PathBuf::from)),
            )
        };
        let join = |folder: &Path, rest: &Path| PathBuf::from_iter(folder.iter().chain(rest));
        let exchanged = contents(&other.1).into_iter().skip(1).map(|rest| (other, one, rest));
        for (from, to, rest) in
            contents(&one.1).into_iter().map(|rest| (one, other, rest)).chain(exchanged)
        {
            let old = join(&from.0, &rest);
            self.take(&old, &join(&from.1, &rest), Claim::Names, taken)?;
            self.take(
                &join(&to.0, &rest),
                &join(&to.1, &rest),
                Claim::MovesFrom(old.into()),
                taken,
            )?;
        }
        Ok(())
    }

    fn take(
        &mut self,
        path: &Path,
        reachable: &Path,
        claim: Claim,
        taken: &mut Adoption,
    ) -> io::Result<()> {
        if !self.claims.is_last(path) {
            // The store must know a file of the machine by the identity that it has after a change.
            let existing = reachable.ancestors().find(|it| it.symlink_metadata().is_ok());
            if existing.is_none_or(|existing| isolation::copy_up(existing).is_err()) {
                // The call fails for the same reason, such as a read-only folder. But a file of another
                // user can be renamed over or removed, although it cannot be copied.
                let is_of_name = !matches!(claim, Claim::Writes | Claim::Creates);
                if is_of_name && reachable.parent().is_some_and(|it| isolation::copy_up(it).is_ok())
                {
                    return self.claims.add(path, Claim::Unreached);
                }
                return Ok(());
            }
            let folders = path.ancestors().skip(1).filter(|it| !self.claims.own.contains(*it));
            taken.extend(folders.chain([path]).map(|it| (it.into(), self.adopted_of(it))));
        }
        self.claims.add(path, claim)
    }

    /// How much becomes durable of a path that another host has changed last.
    pub(super) fn adopted_of(&self, path: &Path) -> Adopted {
        if self.is_only_writer(path) { Adopted::Name } else { Adopted::NameAndData }
    }

    fn is_only_writer(&self, path: &Path) -> bool {
        self.is_writer(path) && !self.has_other_writers(path)
    }

    /// Whether another host may still write a file.
    pub(super) fn has_other_writers(&self, path: &Path) -> bool {
        let mut writers = self.claims.editors.get(path).into_iter().flat_map(|it| &it.writers);
        writers.any(|host| *host != self.claims.host && !self.tasks.contains(host))
    }

    /// Whether this host too may still write a file.
    pub(super) fn is_writer(&self, path: &Path) -> bool {
        let host = &self.claims.host;
        let has_written = self.claims.editors.get(path).is_some_and(|it| it.writers.contains(host));
        has_written && !self.tasks.contains(host)
    }
}
