//! Files as outputs: finds those that match a pattern, and collects their rows.
//!
//! A gzip or Parquet file that is not whole adds a row with the column [`TORN`] to the final read.
//! A poll leaves that row out, because every such file is incomplete while it is being written.

use crate::connector::{Connector, Context, cannot_show};
use crate::file_contents::read_contents;
use crate::file_rows::{FileRows, read_file};
use crate::limits::RowTally;
use crate::pattern;
use aftermath_core::application::cells::{FILE, TORN};
use aftermath_core::application::masks::ANY;
use aftermath_core::application::{Output, Reading, Row, Source};
use aftermath_core::ids::has_digit;
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

pub const SHARED_PREFIX: &str = "$RUN/";

/// The starts of the paths that belong to no single node.
const SHARED_PREFIXES: [&str; 3] = [SHARED_PREFIX, "$HERE/", "$HOME/"];

pub struct Files {
    nodes: Vec<String>,
    /// The columns that the output names.
    named: Vec<String>,
    is_discovered: bool,
    context: Context,
}

impl Files {
    pub fn new(output: &Output, context: &Context) -> Files {
        let named = [&output.key[..], &output.ignore].concat();
        let is_discovered = output.is_discovered;
        Files { nodes: output.nodes.clone(), named, is_discovered, context: context.clone() }
    }

    /// The folders in which the nodes write, each with the start of the paths that they know its files
    /// by. Only a discovered output can have an absolute path. The folders of the machine come last,
    /// because one of them contains all others.
    pub fn folders(&self) -> Vec<(String, PathBuf)> {
        let Context { nodes_folder, shared_folder, mounts, .. } = &self.context;
        let mut folders = Vec::new();
        for node in &self.nodes {
            folders.push((String::new(), nodes_folder.join(node)));
            let own = mounts.iter().filter(|mount| mount.node == *node);
            folders.extend(own.map(|mount| (mount.target.clone(), mount.folder.clone())));
        }
        folders.push((SHARED_PREFIX.to_string(), shared_folder.clone()));
        let of_machine = mounts.iter().filter(|mount| mount.cover.is_some());
        folders.extend(of_machine.map(|mount| (mount.target.clone(), mount.folder.clone())));
        folders
    }

    /// The files that match a pattern, sorted by their paths.
    pub fn matching(&self, pattern: &str) -> io::Result<Vec<PathBuf>> {
        let is_of_node =
            !pattern.starts_with('/') && !SHARED_PREFIXES.iter().any(|it| pattern.starts_with(it));
        let mut found = BTreeSet::new();
        for (start, folder) in self.folders() {
            if let Some(relative) = pattern.strip_prefix(&start)
                && start.is_empty() == is_of_node
            {
                let parts: Vec<&str> = relative.split('/').filter(|it| !it.is_empty()).collect();
                find(&folder, &parts, &mut found)?;
            }
        }
        let covers = self.context.mounts.iter().flat_map(|mount| &mount.cover);
        let hidden = Vec::from_iter(covers.flat_map(|cover| &cover.hidden));
        found.retain(|path| !hidden.iter().any(|folder| path.starts_with(folder)));
        // Only a discovered output has the links that lead to no file.
        Ok(found.into_iter().filter(|path| self.is_discovered || path.is_file()).collect())
    }

    fn rows_and_torn_files(&self, source: &Source) -> io::Result<(Vec<Row>, Vec<Row>)> {
        let Source::Files(pattern) = source else {
            return Err(cannot_show(source));
        };
        let (mut all, mut torn) = (Vec::new(), Vec::new());
        let mut tally = RowTally::default();
        for path in self.matching(pattern)? {
            let shown = self.shown(&path);
            let read = if self.is_discovered {
                read_contents(&path, &shown).map(|rows| FileRows { rows, damage: None })
            } else {
                read_file(&path, &self.named)
            };
            let FileRows { mut rows, damage } =
                read.map_err(|error| unreadable(shown.as_ref(), error))?;
            tally.add(&rows).map_err(|error| unreadable(pattern.as_ref(), error))?;
            if pattern.contains('*') && !self.is_discovered {
                let file = self.kind_of_file(&path);
                for row in &mut rows {
                    row.insert(FILE.to_string(), file.clone());
                }
            }
            all.extend(rows);
            if let Some(damage) = damage {
                let file = self.relative(&path).display();
                torn.push(Row::from([(TORN.to_string(), format!("{file} ({damage})"))]));
            }
        }
        Ok((all, torn))
    }

    /// The path by which a program knows a file.
    fn shown(&self, path: &Path) -> String {
        let below = |(start, folder): (String, PathBuf)| {
            Some(format!("{start}{}", path.strip_prefix(folder).ok()?.display()))
        };
        self.folders().into_iter().find_map(below).unwrap_or_else(|| path.display().to_string())
    }

    /// The path of a file within the folder of its node, or within a shared one.
    fn relative<'a>(&self, path: &'a Path) -> &'a Path {
        let mut folders = self.folders().into_iter();
        folders.find_map(|(_, folder)| path.strip_prefix(folder).ok()).unwrap_or(path)
    }

    /// The path of a file within its folder, without the words that may be numbers, times or ids.
    fn kind_of_file(&self, path: &Path) -> String {
        let relative = self.relative(path);
        let mut kind = String::new();
        for piece in relative.to_string_lossy().split_inclusive(|c: char| !c.is_alphanumeric()) {
            let word = piece.trim_end_matches(|c: char| !c.is_alphanumeric());
            kind += if has_digit(word) { ANY } else { word };
            kind += &piece[word.len()..];
        }
        kind
    }

    /// Says where the files of a pattern are looked for.
    pub fn place(&self, pattern: &str) -> String {
        if pattern.starts_with(SHARED_PREFIX) {
            return "in the shared folder".to_string();
        }
        if SHARED_PREFIXES.iter().any(|prefix| pattern.starts_with(prefix)) {
            return "on this machine or among the changes of the run".to_string();
        }
        format!("in the folder of {}", self.nodes.join(" or "))
    }
}

impl Connector for Files {
    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        Ok(self.rows_and_torn_files(source)?.0)
    }

    fn read_whole(&mut self, source: &Source) -> io::Result<Reading> {
        let (mut rows, torn) = self.rows_and_torn_files(source)?;
        // They come last, so that they also count where only the last row is compared.
        rows.extend(torn);
        Ok(Reading { rows, omission: None })
    }
}

/// Adds the path to an error about a file.
pub fn unreadable(path: &Path, error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("cannot read {}: {error}", path.display()))
}

/// Collects the files below a path that match the remaining parts of a pattern.
fn find(path: &Path, parts: &[&str], found: &mut BTreeSet<PathBuf>) -> io::Result<()> {
    let Some((part, rest)) = parts.split_first() else {
        match fs::metadata(path) {
            Ok(metadata) if metadata.is_file() => found.extend([path.to_path_buf()]),
            _ if path.is_symlink() => found.extend([path.to_path_buf()]),
            Err(error) if !is_absent(&error) => return Err(unreadable(path, error)),
            _ => {}
        }
        return Ok(());
    };
    if !part.contains('*') {
        return find(&path.join(part), rest, found);
    }
    let entries = match fs::read_dir(path) {
        Ok(entries) => entries,
        Err(error) if is_absent(&error) => return Ok(()),
        Err(error) => return Err(unreadable(path, error)),
    };
    let is_any_depth = *part == "**";
    if is_any_depth {
        find(path, if rest.is_empty() { &["*"] } else { rest }, found)?;
    }
    for entry in entries {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        // Programs hide the files that they have not finished, so `*` skips those as a shell does.
        if !pattern::matches(part, &name) || (name.starts_with('.') && !part.starts_with('.')) {
            continue;
        }
        if !is_any_depth {
            find(&entry.path(), rest, found)?;
        } else if entry.file_type()?.is_dir() {
            find(&entry.path(), parts, found)?;
        }
    }
    Ok(())
}

fn is_absent(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory)
}
