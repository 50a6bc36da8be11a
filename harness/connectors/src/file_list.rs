//! Lists the files that the nodes have written, hidden ones too.

use crate::connector::Context;
use crate::files::unreadable;
use crate::libraries;
use aftermath_core::application::Output;
use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};

#[derive(Default)]
pub struct FileList {
    /// Each with its path as a program knows it.
    pub files: Vec<(String, PathBuf)>,
    /// The same paths for the files of the machine that the run has removed.
    pub removed: Vec<String>,
}

impl FileList {
    /// The files in some of the [folders](crate::files::Files::folders) of an output.
    pub fn in_folders(
        output: &Output,
        folders: &[(String, PathBuf)],
        failures: &mut Vec<String>,
    ) -> FileList {
        let mut list = FileList::default();
        for (start, folder) in folders {
            if let Err(error) = list.add(folder, start, &[]) {
                failures.push(format!("the files of {} ({error})", output.nodes.join(", ")));
            }
        }
        // Each container starts from its image, so what it removes there is no data.
        FileList { removed: Vec::new(), ..list }
    }

    /// Adds the files of the machine that the run has changed. A file in several of its folders, such
    /// as `$HERE` within `$HOME`, gets its path from the first.
    pub fn add_changes_to_machine(&mut self, context: &Context, failures: &mut Vec<String>) {
        let mut listed: Vec<&Path> = Vec::new();
        for mount in &context.mounts {
            let Some(cover) = &mount.cover else { continue };
            if listed.iter().any(|earlier| cover.changes.starts_with(earlier)) {
                continue;
            }
            if let Err(error) = self.add(&cover.changes, &mount.target, &listed) {
                failures.push(format!("the files in {} ({error})", mount.target));
            }
            listed.push(&cover.changes);
        }
    }

    fn add(&mut self, folder: &Path, start: &str, left_out: &[&Path]) -> io::Result<()> {
        let entries = match fs::read_dir(folder) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            entries => entries.map_err(|error| unreadable(folder, error))?,
        };
        for entry in entries {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            let (kind, path) = (entry.file_type()?, entry.path());
            if libraries::has_file(&name) || left_out.contains(&&*path) {
                continue;
            } else if kind.is_dir() {
                self.add(&path, &format!("{start}{name}/"), left_out)?;
            } else if kind.is_file() || kind.is_symlink() {
                self.files.push((format!("{start}{name}"), path));
            } else if kind.is_char_device() {
                self.removed.push(format!("{start}{name}"));
            }
        }
        Ok(())
    }
}
