//! Recorded input: a CSV file or JSON lines, of which the scenario names the columns.
//!
//! Pipelines that take generated tuples take them too: a key, a number, and the time at which each
//! event came.

use crate::events::{Columns, Events};
use crate::rows::{Drafts, Refused};
use aftermath_core::hash::TraceHash;
use aftermath_tables::diagnostic::{Diagnostic, Problem, whole};
use aftermath_tables::files::Unread;
use aftermath_tables::{Head, Layout};
use std::collections::BTreeMap;
use std::hash::Hash;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// The keys of `[input]` that name columns.
pub const COLUMNS: [&str; 3] = ["key", "value", "time"];

/// Why there are no events.
#[derive(Clone, Debug)]
pub enum Failure {
    /// The file cannot be read.
    File(String),
    /// The file has no column of the name that this key gives.
    Column(&'static str, Problem),
    /// The file has problems, which have been told.
    Rows { number: usize, can_skip: bool },
}

/// A file, how many of its rows are read, and from which columns.
pub type ReadAs = (PathBuf, Option<u64>, Columns);

/// Files with events, each read once however many cases use it.
#[derive(Debug, Default)]
pub struct EventFiles(Mutex<BTreeMap<ReadAs, Result<Arc<Events>, Failure>>>);

impl EventFiles {
    /// Takes all events that were read into a hash, but not where they were read from.
    pub fn hash_into(&self, hasher: &mut TraceHash) {
        let files = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for ((_, take, columns), events) in files.iter() {
            let read = events.as_ref().map(|events| (&events.list, &events.keys));
            (take, columns, read.ok()).hash(hasher);
        }
    }

    /// The events of a file. When it is first read, `elsewhere` gets the problems of its rows.
    ///
    /// # Errors
    /// Returns why there are no events.
    pub fn get(
        &self,
        key: ReadAs,
        elsewhere: &dyn Fn(Vec<Diagnostic>),
    ) -> Result<Arc<Events>, Failure> {
        let mut files = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (path, take, columns) = key.clone();
        let read = || load(&path, take, &columns, elsewhere).map(Arc::new);
        files.entry(key).or_insert_with(read).clone()
    }
}

fn load(
    path: &Path,
    take: Option<u64>,
    columns: &Columns,
    elsewhere: &dyn Fn(Vec<Diagnostic>),
) -> Result<Events, Failure> {
    let file = path.display().to_string();
    let refused = |Refused { problems, can_skip }| {
        let number = problems.len();
        elsewhere(problems);
        Failure::Rows { number, can_skip }
    };
    let told = |problems| refused(Refused { problems, can_skip: false });
    let unread = |unread| match unread {
        Unread::File(error) => Failure::File(error.message),
        Unread::Content(error) => told(vec![error]),
    };
    let names = [Some(&columns.key), columns.value.as_ref(), columns.time.as_ref()];
    let named = || COLUMNS.into_iter().zip(names).filter_map(|(key, name)| Some((key, name?)));
    let layout = Layout::new(&columns.key, &columns.all);
    let mut drafts = Drafts::new(columns, take);
    let mut first = None;
    let tables = aftermath_tables::tables(path, layout).map_err(unread)?;
    let left_out = tables.notes().to_vec();
    for table in tables {
        let table = table.map_err(unread)?;
        let head = &table.head;
        // A key of JSON may be missing until a later row or file.
        let is_wrong = |name: &str| match head.count(name) {
            0 => name.is_empty() || !head.is_of_json(name),
            count => count > 1,
        };
        if let Some((key, name)) = named().find(|(_, name)| is_wrong(name)) {
            return Err(Failure::Column(key, no_column(key, name, head)));
        }
        first.get_or_insert_with(|| head.clone());
        if !drafts.read(table).map_err(refused)? {
            break;
        }
    }
    let first = first.ok_or_else(|| told(vec![whole(&file, "the recorded stream is empty")]))?;
    if let Some(((key, name), _)) = named().zip(&drafts.found).find(|(_, found)| !**found) {
        return Err(Failure::Column(key, no_column(key, name, &first)));
    }
    let mut events = drafts.finish(&file).map_err(refused)?;
    events.warnings.extend(left_out);
    Ok(Events { file: path.to_path_buf(), ..events })
}

/// Why a file does not have exactly one column of this name.
fn no_column(key: &str, name: &str, head: &Head) -> Problem {
    let columns = format!("the file has {}", head.listed());
    let missing = format!("there is no column `{name}`");
    if name.is_empty() {
        let wrong = Problem::new(format!("`input.{key}` is missing"));
        wrong.help(format!("set it to the name of the key column; {columns}"))
    } else if head.count(name) > 1 {
        let wrong = Problem::new(format!("the file has several columns `{name}`"));
        wrong.help("give each column a unique name in the header line")
    } else if head.lacks_header() {
        let doubt = head.doubt().map_or(String::new(), |doubt| format!("; or, {doubt}"));
        let wrong = Problem::new(format!("{missing}: the file has no header"));
        wrong.help(format!("name its columns: columns = [\"NAME\", ...]{doubt}"))
    } else {
        let near = head.nearest(name);
        let near = near.map_or(String::new(), |near| format!("did you mean `{near}`? "));
        Problem::new(missing).help(head.doubt().unwrap_or(format!("{near}{columns}")))
    }
}
