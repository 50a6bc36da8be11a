//! Recorded input: a CSV file or JSON lines, of which the scenario names the columns.
//!
//! Pipelines that take generated tuples take them too: a key, a number, and the time at which each
//! event came.

mod rows;

use crate::config::{Columns, Events, InputConfig};
use crate::sections::Input;
use crate::settings::Settings;
use aftermath_record::words::plural;
use aftermath_tables::diagnostic::{Diagnostic, Problem, whole};
use aftermath_tables::files::Unread;
use aftermath_tables::{Head, Layout};
use rows::{Drafts, Refused};
use std::collections::BTreeMap;
use std::hash::{Hash, Hasher};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};

/// The keys of `[input]` that name columns.
const COLUMNS: [&str; 3] = ["key", "value", "time"];

/// Why there are no events.
#[derive(Clone, Debug)]
enum Failure {
    /// The file cannot be read.
    File(String),
    /// The file has no column of the name that this key gives.
    Column(&'static str, Problem),
    /// The file has problems, which have been told.
    Rows { number: usize, can_skip: bool },
}

type ReadAs = (PathBuf, Option<u64>, Columns);

/// Files with events, each read once however many cases use it.
#[derive(Debug, Default)]
pub struct EventFiles(Mutex<BTreeMap<ReadAs, Result<Arc<Events>, Failure>>>);

impl EventFiles {
    /// Takes all events that were read into a hash, but not where they were read from.
    pub fn hash(&self, hasher: &mut impl Hasher) {
        let files = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        for ((_, take, columns), events) in files.iter() {
            let read = events.as_ref().map(|events| (&events.list, &events.keys));
            (take, columns, read.ok()).hash(hasher);
        }
    }

    fn get(
        &self,
        key: ReadAs,
        elsewhere: impl Fn(Vec<Diagnostic>),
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
    elsewhere: impl Fn(Vec<Diagnostic>),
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

/// Reads the events that `[input]` names.
pub fn read(
    settings: &Settings,
    said: &Input,
    files: &EventFiles,
    folder: &Path,
) -> Option<InputConfig> {
    let file = said.recorded.as_ref()?;
    let columns = Columns {
        key: said.key.clone().unwrap_or_default(),
        value: said.value.clone(),
        time: said.time.clone(),
        malformed: said.malformed,
        all: said.columns.clone().unwrap_or_default(),
    };
    let elsewhere = |list| settings.errors.elsewhere(list);
    let (at, wrong) = match files.get((folder.join(file), said.take, columns), elsewhere) {
        Ok(events) => {
            let rows = events.list.len() as u64;
            if said.take.is_some_and(|take| take > rows) {
                let wrong =
                    Problem::new(format!("the recorded stream has only {}", plural(rows, "row")));
                settings.error("input.take", wrong);
            }
            return Some(InputConfig::Events(events));
        }
        Err(Failure::Column(key, wrong)) if settings.get(&format!("input.{key}")).is_some() => {
            (key, wrong)
        }
        Err(Failure::Column(_, wrong)) => ("recorded", wrong),
        Err(Failure::File(why)) => {
            let wrong = Problem::new(format!("cannot read `{file}`: {why}"));
            ("recorded", wrong.help("a path is relative to the scenario's directory"))
        }
        Err(Failure::Rows { number, can_skip }) => {
            let problems = if number == 1 { "an error" } else { "errors" };
            let wrong = Problem::new(format!("the recorded stream `{file}` has {problems}"));
            let help = "correct them, or skip malformed rows: malformed = \"skip\"";
            ("recorded", if can_skip { wrong.help(help) } else { wrong })
        }
    };
    settings.error(&format!("input.{at}"), wrong);
    None
}

/// Refuses keys that are about events where the input has none: `kind` is its key, `reads` what
/// the pipeline reads. A case that sets another input need not unset them.
pub fn refuse_keys(settings: &Settings, kind: &str, reads: &str) {
    for key in COLUMNS.into_iter().chain(["columns", "malformed"]) {
        let path = format!("input.{key}");
        let is_meant = settings.is_set(&path) || !settings.is_set(&format!("input.{kind}"));
        if settings.get(&path).is_some() && is_meant {
            let wrong =
                Problem::new(format!("`{key}` applies to your recorded events, not to {reads}"));
            settings.key_error(&path, wrong.help("remove the key"));
        }
    }
}
