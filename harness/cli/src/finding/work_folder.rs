//! A temporary folder that only this user can read. It is removed when it is dropped.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

pub struct WorkFolder(PathBuf);

impl WorkFolder {
    pub fn new() -> io::Result<WorkFolder> {
        let mut builder = fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        let parent = std::env::temp_dir().canonicalize()?;
        for number in 0.. {
            let folder = parent.join(format!("aftermath-finding-{}-{number}", std::process::id()));
            match builder.create(&folder) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                made => return made.map(|()| WorkFolder(folder)),
            }
        }
        unreachable!("a number is free")
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    pub fn make(&self, name: &str) -> io::Result<PathBuf> {
        let folder = self.0.join(name);
        fs::create_dir(&folder).map(|()| folder)
    }
}

impl Drop for WorkFolder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
