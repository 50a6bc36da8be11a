//! The answers that one command got from its backend, each in a file.
//!
//! A file is named after the hash of its question. It has one line of JSON, followed by the bytes of
//! the logs, for which JSON is slow.

use aftermath_core::hosts::RunError;
use aftermath_core::workload::Recorded;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use std::collections::BTreeMap;
use std::io::{self, BufRead, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};
use std::{fs, mem};

/// The folder of the answers, within that of their command.
pub const ANSWERS: &str = "answers";

/// The file that says how many requests were answered from the folder, and how many were not.
const COUNTS: &str = "counts.json";

/// Identifies a request to one cluster.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Question(String);

impl Question {
    pub fn new(kind: &str, spec: &[u8], request: &impl Serialize) -> Question {
        let request = serde_json::to_vec(request).expect("a request is plain data");
        Question(format!("{kind}-{}", short_hash([spec, &request])))
    }
}

/// A hash of several parts, for the name of a file.
pub fn short_hash<'a>(parts: impl IntoIterator<Item = &'a [u8]>) -> String {
    let mut hasher = Sha256::new();
    for part in parts {
        hasher.update(part.len().to_le_bytes());
        hasher.update(part);
    }
    hasher.finalize()[..12].iter().map(|byte| format!("{byte:02x}")).collect()
}

type Answer = Result<Recorded, RunError>;
type SharedAnswer = Result<Arc<Recorded>, RunError>;

/// The first line of a file.
#[derive(Serialize, Deserialize)]
struct Header {
    /// Its logs are empty.
    answer: Answer,
    log_lengths: Vec<usize>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Write,
    Read,
}

/// The folder that one command writes its answers to, or reads them from.
pub struct SavedAnswers {
    command_folder: PathBuf,
    mode: Mode,
    /// How often each question has been asked. A run in real time has another answer each time.
    asked: Mutex<BTreeMap<Question, u32>>,
    /// Every run of a case asks for the same reference runs, and shares them.
    references: Mutex<BTreeMap<Question, Arc<OnceLock<SharedAnswer>>>>,
    saved: AtomicU64,
    unsaved: AtomicU64,
}

impl SavedAnswers {
    pub fn writing(command_folder: &Path) -> SavedAnswers {
        SavedAnswers::new(command_folder, Mode::Write)
    }

    pub fn reading(command_folder: &Path) -> SavedAnswers {
        SavedAnswers::new(command_folder, Mode::Read)
    }

    fn new(command_folder: &Path, mode: Mode) -> SavedAnswers {
        SavedAnswers {
            command_folder: command_folder.to_path_buf(),
            mode,
            asked: Mutex::default(),
            references: Mutex::default(),
            saved: AtomicU64::new(0),
            unsaved: AtomicU64::new(0),
        }
    }

    /// The answer to a request for a run. `make` makes the run for real.
    pub fn run(&self, question: &Question, make: impl FnOnce() -> Answer) -> Answer {
        let path = self.next_path(question);
        if self.mode == Mode::Write {
            let answer = make();
            write(&path, answer.clone()).expect("an answer can be saved");
            return answer;
        }
        // A file that no longer fits the types of this build counts as missing.
        match read(&path) {
            Ok(answer) => {
                self.saved.fetch_add(1, Ordering::Relaxed);
                answer
            }
            Err(_) => {
                self.unsaved.fetch_add(1, Ordering::Relaxed);
                make()
            }
        }
    }

    /// As [`SavedAnswers::run`], for a reference run, which is made or read only once.
    pub fn reference(
        &self,
        question: &Question,
        make: impl FnOnce() -> SharedAnswer,
    ) -> SharedAnswer {
        let mut references = self.references.lock().expect("no run panicked");
        let cell = Arc::clone(references.entry(question.clone()).or_default());
        drop(references);
        let answer = || self.run(question, || make().map(Arc::unwrap_or_clone)).map(Arc::new);
        cell.get_or_init(answer).clone()
    }

    /// As [`SavedAnswers::reference`], for the check before the first run.
    pub fn check(
        &self,
        question: &Question,
        make: impl FnOnce() -> Result<(), RunError>,
    ) -> Result<(), RunError> {
        self.reference(question, || make().map(|()| Arc::default())).map(drop)
    }

    /// Leaves the numbers of saved and unsaved requests for the script that has started the command.
    pub fn write_counts(&self) -> io::Result<()> {
        let counts = serde_json::json!({ "saved": self.saved, "unsaved": self.unsaved });
        fs::write(self.command_folder.join(COUNTS), counts.to_string())
    }

    fn next_path(&self, question: &Question) -> PathBuf {
        let mut asked = self.asked.lock().expect("no run panicked");
        let times = asked.entry(question.clone()).or_default();
        *times += 1;
        self.command_folder.join(ANSWERS).join(format!("{}-{times}", question.0))
    }
}

fn write(path: &Path, mut answer: Answer) -> io::Result<()> {
    let logs = answer.iter_mut().flat_map(|run| &mut run.logs);
    let logs: Vec<Vec<u8>> = logs.map(|(_, bytes)| mem::take(bytes)).collect();
    let header = Header { answer, log_lengths: logs.iter().map(Vec::len).collect() };
    let mut bytes = serde_json::to_vec(&header)?;
    bytes.push(b'\n');
    for log in logs {
        bytes.write_all(&log)?;
    }
    fs::create_dir_all(path.parent().expect("an answer is in a folder"))?;
    fs::write(path, bytes)
}

fn read(path: &Path) -> io::Result<Answer> {
    let bytes = fs::read(path)?;
    let mut rest = bytes.as_slice();
    let mut line = String::new();
    rest.read_line(&mut line)?;
    let Header { mut answer, log_lengths } = serde_json::from_str(&line)?;
    let logs = answer.iter_mut().flat_map(|run| &mut run.logs);
    for ((_, log), length) in logs.zip(log_lengths) {
        *log = rest.split_off(..length).ok_or(io::ErrorKind::UnexpectedEof)?.to_vec();
    }
    Ok(answer)
}
