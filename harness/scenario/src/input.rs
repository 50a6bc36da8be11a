//! The stream that the source emits.

use crate::config::{InputConfig, Kept, Pace, Recording};
use crate::sections::Input;
use crate::settings::Settings;
use crate::{events, pace, sample, values};
use aftermath_core::hash::TraceHash;
use aftermath_input::event_files::EventFiles;
use aftermath_input::recording::{self, ReadError};
use aftermath_record::words::plural;
use aftermath_systems::pipelines::{Column, InputSchema};
use aftermath_tables::diagnostic::{Diagnostic, Problem, whole};
use aftermath_tables::files::{self, Unread};
use std::collections::BTreeMap;
use std::hash::Hash;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};

/// The most bytes of a file that is read as one text.
const TEXT_MAX: u64 = 64 << 20;

/// File, first rows, pipeline whose columns it was read with.
type ReadAs = (PathBuf, Option<u64>, &'static str);

/// Recorded streams, each read once however many cases use it.
#[derive(Debug)]
pub struct Recordings {
    base_dir: PathBuf,
    read: Mutex<BTreeMap<ReadAs, Result<Arc<Recording>, Problem>>>,
    events: EventFiles,
    /// The other files that a scenario names, such as recipes and schemas.
    texts: Mutex<BTreeMap<PathBuf, Arc<str>>>,
}

impl Recordings {
    /// Files relative to this directory.
    pub fn new(base_dir: &Path) -> Self {
        let base_dir = base_dir.to_path_buf();
        Recordings {
            base_dir,
            read: Mutex::default(),
            events: EventFiles::default(),
            texts: Mutex::default(),
        }
    }

    /// The folder from which a scenario names its files.
    pub fn folder(&self) -> &Path {
        &self.base_dir
    }

    fn read(&self) -> MutexGuard<'_, BTreeMap<ReadAs, Result<Arc<Recording>, Problem>>> {
        self.read.lock().expect("reading a stream does not panic")
    }

    fn texts(&self) -> MutexGuard<'_, BTreeMap<PathBuf, Arc<str>>> {
        self.texts.lock().expect("reading a file does not panic")
    }

    /// The text of a file, which then counts as part of the scenario's content.
    pub fn text(&self, path: &Path) -> Result<Arc<str>, Box<Unread>> {
        let mut texts = self.texts();
        if let Some(text) = texts.get(path) {
            return Ok(Arc::clone(text));
        }
        // A scenario is read several times, and a pipe only once.
        if files::is_pipe(path) {
            let error = whole(&path.display().to_string(), "it is not a regular file");
            return Err(Box::new(Unread::File(error)));
        }
        let text: Arc<str> = files::text(path, TEXT_MAX)?.into();
        texts.insert(path.to_path_buf(), Arc::clone(&text));
        Ok(text)
    }

    /// Takes all rows that were read into a hash, but not where they were read from.
    pub fn hash(&self, hasher: &mut TraceHash) {
        for ((_, take, pipeline), recording) in self.read().iter() {
            (take, pipeline).hash(hasher);
            recording::hash(recording.as_deref().ok(), hasher);
        }
        self.events.hash_into(hasher);
        for text in self.texts().values() {
            text.hash(hasher);
        }
    }

    /// The stream, or why it cannot be had.
    fn get(
        &self,
        file: &str,
        columns: &[Column],
        take: Option<u64>,
        pipeline: &'static str,
        elsewhere: impl FnOnce(Vec<Diagnostic>),
    ) -> Result<Arc<Recording>, Problem> {
        let path = self.base_dir.join(file);
        let mut read = self.read();
        let entry = read.entry((path.clone(), take, pipeline)).or_insert_with(|| {
            let recorded = recording::read(&path, columns, take);
            let named = |read| Arc::new(Recording { file: path.clone(), ..read });
            recorded.map(named).map_err(|error| match error {
                ReadError::Data(list) => {
                    let n = list.len();
                    elsewhere(list);
                    let problems = if n == 1 { "an error" } else { "errors" };
                    Problem::new(format!("the recorded stream `{file}` has {problems}"))
                }
                ReadError::File(why) => Problem::new(format!("cannot read `{file}`: {why}"))
                    .help("a path is relative to the scenario's directory"),
            })
        });
        entry.clone()
    }
}

/// A pipeline or service that reads a stream.
#[derive(Clone, Copy)]
pub struct Consumer {
    /// `pipeline` or `service`.
    pub kind: &'static str,
    pub name: &'static str,
    pub input: InputSchema,
}

/// The stream, the tuples of it that are kept, and its pace.
pub fn read(
    settings: &Settings,
    consumer: Option<Consumer>,
    recordings: &Recordings,
) -> (Option<InputConfig>, Kept, Pace) {
    let said: Input = settings.read("input").unwrap_or_default();
    let kinds = ["recorded", "generated", "nexmark"];
    let found: Vec<&str> =
        kinds.into_iter().filter(|kind| settings.get(&format!("input.{kind}")).is_some()).collect();
    if let [first, second, ..] = found[..] {
        let wrong = Problem::new(format!("`{first}` and `{second}` are mutually exclusive"));
        settings.key_error(&format!("input.{second}"), wrong.help("keep one of them"));
    }
    let kind = found.first().copied();
    if let Some(kind) = kind.filter(|kind| *kind != "recorded")
        && said.take.is_some()
        && !settings.is_set("input.take")
        && !settings.is_set(&format!("input.{kind}"))
    {
        let count = if kind == "generated" { "tuples" } else { "events" };
        let wrong = Problem::new("`take` applies only to recorded streams")
            .help(format!("write `{count}`"));
        settings.key_error("input.take", wrong);
    }
    let generated = said.generated.as_ref().and_then(|generated| {
        Some(InputConfig::Generated {
            tuples: generated.tuples?,
            keys: generated.keys?,
            hot: generated.hot,
        })
    });
    let nexmark = said
        .nexmark
        .as_ref()
        .and_then(|nexmark| Some(InputConfig::Nexmark { events: nexmark.events? }));
    let input = consumer.and_then(|consumer| {
        let (wanted, what, help) = wanted(consumer.input);
        if kind == Some("recorded") && wanted == "generated" {
            return events::read(settings, &said, &recordings.events, &recordings.base_dir);
        }
        events::refuse_keys(settings, kind.unwrap_or(wanted), what);
        if kind != Some(wanted) {
            let message = format!("{} `{}` reads {what}", consumer.kind, consumer.name);
            let path = kind.map_or("input".to_string(), |kind| format!("input.{kind}"));
            let help = if kind.is_none() { format!("below [input], {help}") } else { help };
            settings.key_error(&path, Problem::new(message).help(help));
            return None;
        }
        match consumer.input {
            InputSchema::Generated => generated,
            InputSchema::Nexmark => nexmark,
            InputSchema::Recorded(columns) => {
                let elsewhere = |list| settings.errors.elsewhere(list);
                let file = said.recorded.as_ref()?;
                let read = recordings.get(file, columns, said.take, consumer.name, elsewhere);
                let recording =
                    read.map_err(|wrong| settings.error("input.recorded", wrong)).ok()?;
                let rows = recording.rows.len() as u64;
                if said.take.is_some_and(|take| take > rows) {
                    let message = format!("the recorded stream has only {}", plural(rows, "row"));
                    settings.error("input.take", Problem::new(message));
                }
                Some(InputConfig::Recorded(recording))
            }
        }
    });
    let scale = sample::scale(settings, &said, consumer.is_none_or(|it| it.kind == "pipeline"));
    let tuples = input.as_ref().map(|input| sample::part(input.tuples(), scale));
    let pace = pace::read(settings, &said, input.as_ref());
    (input, kept(settings, &said, tuples), pace)
}

/// The key of a stream that a pipeline reads, its name in messages, and an example.
fn wanted(schema: InputSchema) -> (&'static str, &'static str, String) {
    match schema {
        InputSchema::Recorded(columns) => {
            let names: Vec<_> = columns.iter().map(|column| column.name).collect();
            let help =
                format!("write recorded = \"FILE.csv\"; its columns are {}", names.join(","));
            ("recorded", "a recorded stream", help)
        }
        InputSchema::Generated => {
            let help = "write generated = { tuples = 20000, keys = 1000 }";
            ("generated", "generated tuples", help.to_string())
        }
        InputSchema::Nexmark => {
            ("nexmark", "NEXMark events", "write nexmark = { events = 20000 }".to_string())
        }
    }
}

/// The tuples that `only` names; `tuples`: how many the stream has, if that is known.
fn kept(settings: &Settings, said: &Input, tuples: Option<u64>) -> Kept {
    let mut ranges: Vec<Range<u64>> = Vec::new();
    for (number, text) in said.only.iter().flatten().enumerate() {
        let Ok(range) = values::tuples(&text.0) else { continue };
        let wrong = if ranges.last().is_some_and(|before| range.start < before.end) {
            Problem::new("these tuples overlap or precede the previous entry")
                .help("list the tuples in ascending order, each once")
        } else if let Some(tuples) = tuples.filter(|tuples| range.end > *tuples) {
            Problem::new(format!("the stream has the tuples 0 to {}", tuples.saturating_sub(1)))
        } else {
            ranges.push(range);
            continue;
        };
        settings.error(&format!("input.only.{number}"), wrong);
        break;
    }
    Kept::ranges(ranges)
}
