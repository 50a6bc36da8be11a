//! Which host has changed which file of the layer. Each tracer appends to one log, which outlives it.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};

/// What a host is about to do to a path.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Claim {
    /// It opens the file for writing.
    Writes,
    /// The same for a file that does not exist, so that its earlier writers no longer count.
    Creates,
    /// It removes the name, or adds another for the same file.
    Names,
    /// It adds the name, whose earlier writers therefore no longer count.
    NamesAnew,
    /// It gives the name to the file that has this one.
    MovesFrom(OsString),
    /// It changes a file that no fault can restore, such as one that is passed through.
    Unreached,
}

#[derive(Serialize, Deserialize)]
struct Line {
    host: String,
    path: OsString,
    claim: Claim,
}

/// Who has changed one path.
#[derive(Default)]
pub struct Editors {
    /// The host that has done so last.
    pub last: String,
    /// The hosts that have opened its present file for writing.
    pub writers: BTreeSet<String>,
}

/// The log, as one host has read it.
pub struct Claims {
    pub host: String,
    log: File,
    /// Appending moves the position of a descriptor, so reading has its own.
    reader: File,
    /// The start of a line that another tracer is still writing.
    unread: Vec<u8>,
    pub editors: BTreeMap<PathBuf, Editors>,
    /// The paths that this host has ever claimed or written, and the folders above them.
    pub own: BTreeSet<PathBuf>,
    /// The path of each of its [`Claim::Unreached`], in their order.
    pub unreached: Vec<PathBuf>,
}

impl Claims {
    pub fn open(log: &Path, host: &str) -> io::Result<Claims> {
        let mut claims = Claims {
            host: host.to_string(),
            log: File::options().append(true).open(log)?,
            reader: File::open(log)?,
            unread: Vec::new(),
            editors: BTreeMap::new(),
            own: BTreeSet::new(),
            unreached: Vec::new(),
        };
        claims.refresh().map(|()| claims)
    }

    /// Reads what has been appended.
    pub fn refresh(&mut self) -> io::Result<()> {
        let mut bytes = std::mem::take(&mut self.unread);
        let mut chunk = [0; 4096];
        while let count @ 1.. = self.reader.read(&mut chunk)? {
            bytes.extend(&chunk[..count]);
        }
        let mut rest = &bytes[..];
        while let Ok((line, after)) = postcard::take_from_bytes(rest) {
            self.apply(line);
            rest = after;
        }
        self.unread = rest.to_vec();
        Ok(())
    }

    fn apply(&mut self, Line { host, path, claim }: Line) {
        let path = PathBuf::from(path);
        let is_own = host == self.host;
        let earlier =
            |path: &Path| self.editors.get(path).map(|it| it.writers.clone()).unwrap_or_default();
        let writers = match claim {
            Claim::Unreached => return self.unreached.extend(is_own.then_some(path)),
            Claim::Writes => earlier(&path).into_iter().chain([host.clone()]).collect(),
            Claim::Creates => BTreeSet::from([host.clone()]),
            Claim::NamesAnew => BTreeSet::new(),
            Claim::Names => earlier(&path),
            Claim::MovesFrom(from) => earlier(from.as_ref()),
        };
        // Another host may rename a file that this one has open.
        if is_own || writers.contains(&self.host) {
            self.own.extend(path.ancestors().map(PathBuf::from));
        }
        self.editors.insert(path, Editors { last: host, writers });
    }

    /// Whether this host was the last to change a path.
    pub fn is_last(&self, path: &Path) -> bool {
        self.editors.get(path).is_some_and(|editors| editors.last == self.host)
    }

    pub fn add(&mut self, path: &Path, claim: Claim) -> io::Result<()> {
        let writes = self.editors.get(path).is_some_and(|it| it.writers.contains(&self.host));
        if self.is_last(path) && (claim == Claim::Names || (claim == Claim::Writes && writes)) {
            return Ok(());
        }
        let line = Line { host: self.host.clone(), path: path.into(), claim };
        self.log.write_all(&postcard::to_vec(&line).map_err(io::Error::other)?)?;
        self.refresh()
    }
}
