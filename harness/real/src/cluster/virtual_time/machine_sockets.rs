//! Finds the sockets of the machine to which programs have tried to connect.

use crate::cluster::sandbox::layout;
use crate::isolation;
use std::collections::BTreeMap;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

/// The C library tries these by itself, to look up a name or to log, and does without them.
const OF_LIBRARY: [&str; 4] = ["/dev/log", "/run/nscd", "/run/systemd", "/var/lib/sss"];

/// The paths of Unix sockets that programs have tried, each with whether one of them got through.
#[derive(Default)]
pub struct TriedSockets(BTreeMap<PathBuf, bool>);

impl TriedSockets {
    pub fn add(&mut self, path: PathBuf, is_connected: bool) {
        *self.0.entry(path).or_default() |= is_connected;
    }

    /// A note for each one that only the machine has. `here` is the scenario's folder.
    pub fn notes(&self, here: &Path) -> Vec<String> {
        let refused = self.0.iter().filter(|(_, is_connected)| !**is_connected);
        let on_machine = refused.filter_map(|(path, _)| {
            let below_alias = path.strip_prefix(layout::inside(layout::HERE));
            let path = below_alias.map_or(path.clone(), |rest| here.join(rest));
            let (path, _) = isolation::resolve(layout::UNCOVERED.as_ref(), &path, true)?;
            let is_socket = layout::uncovered(&path).metadata().ok()?.file_type().is_socket();
            (is_socket && !OF_LIBRARY.iter().any(|it| path.starts_with(it))).then_some(path)
        });
        on_machine.map(|path| isolation::note_of_socket(&path, here)).collect()
    }
}
