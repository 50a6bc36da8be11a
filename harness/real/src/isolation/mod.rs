//! Lets a run see the machine's files, and leaves them unchanged.
//!
//! The first process of a sandbox takes a new root, the *cover*. It shows the same files through
//! overlays, so changes go to a layer in memory that ends with the run. A socket or a pipe below an
//! overlay is another one than the machine's, so it leads nowhere. This prevents accidents, and is no
//! security boundary.
//!
//! ```text
//!  /srv/shop/media/a.jpg      what a program sees
//!    changes/srv/shop/…       what this run has written or removed
//!    copies/srv/shop/…        what an overlay cannot serve; see `copies`
//!    the machine              never written
//! ```
//!
//! | module | contents |
//! |---|---|
//! | `survey` | looks at the machine once, for what the user can write and for sockets |
//! | `cover` | mounts the cover |
//! | `copies` | the files and folders that the cover copies beforehand |
//! | `places` | tells which file of the machine a path of a program stands for |
//! | `changes` | works around what an overlay does differently from a disk |

mod changes;
mod copies;
mod cover;
mod places;
mod survey;

pub use changes::{copy_up, has_replaced_folder, is_immovable, make_movable};
pub use copies::{copy_entry, set_attributes};
pub use cover::cover_machine;
pub use places::{Place, Places, changed, path_of, resolve};
pub use survey::{Survey, paths_in};

use crate::error::{Error, Result};
use crate::os::text::printable;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The folder of a cover that has each changed file under its absolute path. As in any overlay, a
/// character device stands for a removed file.
pub const CHANGES: &str = "changes";

/// The folders that the cover builds itself, and that no scenario can pass through.
const OF_KERNEL: [&str; 3] = ["/dev", "/proc", "/sys"];

/// What a sandbox needs to know to cover the machine.
#[derive(Default, Serialize, Deserialize)]
pub struct CoverRequest {
    pub survey: Survey,
    /// The folders that look empty, apart from the paths in `needed`. /run and /dev/shm always do.
    pub hidden: BTreeSet<PathBuf>,
    /// The paths without which the run makes no sense, such as the scenario's folder.
    pub needed: BTreeSet<PathBuf>,
    /// The paths that stay as they are on the machine. They must have no symbolic links.
    pub passed: BTreeSet<PathBuf>,
}

/// The file that an entry of `pass_through` names, in a scenario whose folder is `here`.
///
/// # Errors
/// If there is no such file, or passing it would undo the isolation.
pub fn locate(entry: &str, here: &Path) -> Result<PathBuf> {
    let path = match (entry.strip_prefix("~/"), std::env::home_dir()) {
        (Some(below_home), Some(home)) => home.join(below_home),
        _ => here.join(entry),
    };
    let entry = printable(entry);
    let path = path.canonicalize().map_err(|error| {
        Error::Setup(format!(
            "`pass_through` has {entry}, which cannot be opened ({error}); create it, or correct \
             that path"
        ))
    })?;
    let is_of_kernel = OF_KERNEL.iter().any(|folder| path.starts_with(folder));
    let is_replaced = ["/", "/run", "/tmp", "/dev/shm"].iter().any(|it| path == Path::new(it));
    if is_replaced || (is_of_kernel && !path.starts_with("/dev/shm")) {
        return Err(Error::Setup(format!(
            "`pass_through` cannot have {entry}, because each run has its own; name a data folder, a \
             file or a socket"
        )));
    }
    Ok(path)
}

/// What a result says about an entry of `pass_through`.
pub fn note_of_passed(entry: &str) -> String {
    format!("`pass_through` let the programs reach {} on this machine", printable(entry))
}

/// What a result says about a socket of the machine, which is named as `pass_through` would have it.
pub fn note_of_socket(path: &Path, here: &Path) -> String {
    let below_home = || Some(Path::new("~").join(path.strip_prefix(std::env::home_dir()?).ok()?));
    let entry = path.strip_prefix(here).ok().map(PathBuf::from).or_else(below_home);
    let entry = printable(&entry.as_deref().unwrap_or(path).to_string_lossy());
    format!(
        "{entry} is a socket of this machine, so connections to it are refused; start that server in \
         the scenario, or write pass_through = [\"{entry}\"]"
    )
}

/// The place of an absolute path in a folder that mirrors the machine.
pub fn below(mirror: &Path, path: &Path) -> PathBuf {
    mirror.join(path.strip_prefix("/").unwrap_or(path))
}
