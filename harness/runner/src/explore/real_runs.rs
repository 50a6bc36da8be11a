//! Workloads on real processes. A run may not repeat, so each is written to its own folder as soon
//! as it ends. Runs are slow, so a set-up that fails is not tried again for every seed.

use crate::subject::masking::mask_file;
use crate::subject::recorded::{RecordedRun, RecordedSubject};
use aftermath_core::check::write_json_lines;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::CHARGES_FILE;
use aftermath_core::hash::TraceHash;
use aftermath_core::seed::Seed;
use aftermath_judge::plan::settled_service;
use aftermath_judge::record::{RunId, demand_of, path_word};
use aftermath_record::files::{jsonl, write_whole};
use aftermath_record::history::SCENARIO;
use aftermath_record::record::{Record, Status};
use aftermath_scenario::config::Expect;
use aftermath_scenario::{Heading, write_service};
use std::collections::BTreeSet;
use std::hash::Hasher;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};
use std::{fs, io, slice};

/// The most characters of a user's text in the name of a folder.
const NAME_MAX: usize = 60;

/// The longest name of a file of a run that is kept as it is.
const LOG_NAME_MAX: usize = 200;

const RECORD_FILE: &str = "record.json";

/// The real runs of one command. The default writes no files.
#[derive(Default)]
pub struct RealRuns {
    out: Option<PathBuf>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The folders of the cases that have been set up at least once.
    working: BTreeSet<String>,
    failures: Vec<Failure>,
    /// The first error in writing a run.
    unwritten: Option<String>,
    notes: Vec<String>,
}

/// Where the faults of a run come from.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Origin {
    /// The scenario and the seed decide them.
    Seed,
    /// They depend on earlier runs, so only a scenario of its own can repeat the run.
    Search,
}

/// A case whose first run could not be set up or observed.
struct Failure {
    /// The folder of the case.
    case: String,
    /// Set if the cluster never got to its load, which then fails in other cases too.
    cluster: Option<ClusterSpec>,
    message: String,
    /// The names of other cases with this cluster, which were skipped.
    skipped: BTreeSet<String>,
}

impl RealRuns {
    /// Writes each run below `out/runs`.
    pub fn in_folder(out: &Path) -> RealRuns {
        RealRuns { out: Some(out.to_path_buf()), state: Mutex::default() }
    }

    /// The folder of a run, if it is written.
    pub fn folder(&self, subject: &RecordedSubject, id: RunId) -> Option<PathBuf> {
        let out = self.out.as_ref().filter(|_| !subject.capabilities().is_simulated())?;
        Some(out.join(run_folder(subject, id)))
    }

    /// The folder of a run as its record names it, relative to the report.
    pub fn relative_folder(&self, subject: &RecordedSubject, id: RunId) -> Option<String> {
        self.out.as_ref().map(|_| run_folder(subject, id))
    }

    /// Writes the files of a run. If that fails, [`RealRuns::errors`] says so.
    pub fn keep(&self, subject: &RecordedSubject, id: RunId, run: &RecordedRun) {
        self.write_in(subject, id, |folder| write(folder, subject, run, Origin::Seed));
    }

    /// Adds a file to the folder of a run that has been written.
    pub(super) fn add_file(&self, subject: &RecordedSubject, id: RunId, name: &str, text: &str) {
        self.write_in(subject, id, |folder| write_whole(&folder.join(name), text));
    }

    /// Replaces the record of a run that has been written.
    pub fn rewrite_record(&self, record: &Record) {
        let folder = record.history.as_ref().and_then(|history| history.folder.as_ref());
        let Some(folder) = self.out.as_ref().zip(folder).map(|(out, own)| out.join(own)) else {
            return;
        };
        if folder.exists()
            && let Err(error) =
                write_whole(&folder.join(RECORD_FILE), &jsonl(slice::from_ref(record)))
        {
            self.note_unwritten(&folder, &error);
        }
    }

    /// Adds the file with the charges of a run to the command that replays it, if it has one.
    pub fn name_charges(&self, record: &mut Record) {
        let folder = record.history.as_ref().and_then(|history| history.folder.as_ref());
        if let (Some(out), Some(folder), true) = (&self.out, folder, record.is_charged()) {
            let file = out.join(folder).join(CHARGES_FILE);
            record.replay += &format!(" --charges {}", path_word(&file.to_string_lossy()));
        }
    }

    /// A file in the folder of a run, if it can be read.
    pub(super) fn read(&self, subject: &RecordedSubject, id: RunId, name: &str) -> Option<String> {
        fs::read_to_string(self.folder(subject, id)?.join(name)).ok()
    }

    fn write_in(
        &self,
        subject: &RecordedSubject,
        id: RunId,
        write: impl FnOnce(&Path) -> io::Result<()>,
    ) {
        if let Some(folder) = self.folder(subject, id)
            && let Err(error) = write(&folder)
        {
            self.note_unwritten(&folder, &error);
        }
    }

    /// Keeps the first error in writing to a folder, for [`RealRuns::errors`].
    pub(crate) fn note_unwritten(&self, folder: &Path, error: &io::Error) {
        let message = format!("cannot write to {}: {error}", folder.display());
        self.state().unwritten.get_or_insert(message);
    }

    /// Makes a run and writes its files. Returns `None` if its case cannot be set up, which gets no
    /// verdict but an entry in [`RealRuns::errors`]. A simulated run is only made.
    pub fn run(&self, subject: &RecordedSubject, id: RunId) -> Option<RecordedRun> {
        self.run_from(Origin::Seed, subject, id)
    }

    /// The same for a run of an aimed search, or a step of a fault. Its record names its own scenario for a replay.
    pub(super) fn run_of_search(
        &self,
        subject: &RecordedSubject,
        id: RunId,
    ) -> Option<RecordedRun> {
        self.run_from(Origin::Search, subject, id)
    }

    fn run_from(
        &self,
        origin: Origin,
        subject: &RecordedSubject,
        id: RunId,
    ) -> Option<RecordedRun> {
        if subject.capabilities().is_simulated() {
            return Some(subject.run_with_history(id, None));
        }
        let case = case_folder(subject);
        if self.state().skips(&case, subject) {
            return None;
        }
        let mut run = subject.run_and_confirm(id, self.relative_folder(subject, id));
        let folder = self.folder(subject, id);
        if let (Origin::Search, Some(folder)) = (origin, &folder) {
            let file = path_word(&folder.join(SCENARIO).to_string_lossy());
            run.record.replay = format!("{} replay {file}", subject.scenario.registry.program());
            run.record.replay += &demand_of(subject.scenario);
        }
        self.name_charges(&mut run.record);
        self.write_in(subject, id, |folder| write(folder, subject, &run, origin));
        let mut state = self.state();
        // A deterministic run is inconclusive instead: its record must not depend on which run of
        // the case ends first.
        let is_kept = state.working.contains(&case)
            || subject.capabilities().deterministic && run.result.is_ok();
        let Some(why) = run.obstacle().filter(|_| !is_kept) else {
            state.working.insert(case);
            return Some(run);
        };
        let why = subject.secrets().mask(&why);
        let has_logs = run.result.as_ref().is_ok_and(|run| !run.logs.is_empty());
        let logs = folder.filter(|_| has_logs);
        let logs = logs.map_or(String::new(), |logs| format!("\nlogs: {}", logs.display()));
        let path = &subject.scenario.path;
        let name = &subject.case.name;
        let never_started = run.result.as_ref().is_ok_and(|run| run.history.is_empty());
        state.failures.push(Failure {
            case,
            cluster: subject.case.config.cluster().cloned().filter(|_| never_started),
            message: format!("{path}: case \"{name}\" could not be run: {}{logs}", why.trim_end()),
            skipped: BTreeSet::new(),
        });
        None
    }

    pub(super) fn add_notes(&self, notes: impl IntoIterator<Item = String>) {
        self.state().notes.extend(notes);
    }

    /// How far each aimed search has got, as lines for a terminal.
    pub fn note_lines(&self) -> String {
        self.state().notes.iter().map(|note| format!("note: {note}\n")).collect()
    }

    /// Whether a run could not be written, so that further runs would be lost too.
    pub fn cannot_write(&self) -> bool {
        self.state().unwritten.is_some()
    }

    /// The cases that could not be set up, and the files that could not be written.
    pub fn errors(&self) -> Vec<String> {
        let state = self.state();
        let failures = state.failures.iter().map(|Failure { message, skipped, .. }| {
            let names: Vec<String> = skipped.iter().map(|name| format!("\"{name}\"")).collect();
            if names.is_empty() {
                return message.clone();
            }
            format!("{message}\nskipped, because they start the same nodes: {}", names.join(", "))
        });
        failures.chain(state.unwritten.clone()).collect()
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no run panicked")
    }
}

impl State {
    /// Whether a case is given up, because its set-up or the same one of another case has failed.
    fn skips(&mut self, case: &str, subject: &RecordedSubject) -> bool {
        if self.failures.iter().any(|failure| failure.case == case) {
            return true;
        }
        let Some(cluster) = subject.case.config.cluster() else { return false };
        if self.working.contains(case) {
            return false;
        }
        let same = self.failures.iter_mut().find(|failure| {
            failure.cluster.as_ref().is_some_and(|failed| failed.starts_like(cluster))
        });
        same.map(|failure| failure.skipped.insert(subject.case.name.clone())).is_some()
    }
}

/// Replaces the files of a run. The record comes last, so a folder that has one is complete.
fn write(
    folder: &Path,
    subject: &RecordedSubject,
    run: &RecordedRun,
    origin: Origin,
) -> io::Result<()> {
    let record = folder.join(RECORD_FILE);
    for removed in [fs::remove_file(&record), fs::remove_dir_all(folder)] {
        match removed {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    fs::create_dir_all(folder)?;
    if let Ok(recorded) = &run.result {
        let secrets = subject.secrets();
        for (name, log) in &recorded.logs {
            fs::write(folder.join(log_name(name)), mask_file(&secrets, log))?;
        }
        let history = write_json_lines(&recorded.history);
        fs::write(folder.join("history.jsonl"), mask_file(&secrets, history.as_bytes()))?;
    }
    let is_broken_cluster =
        run.record.status == Status::Broken && subject.case.config.cluster().is_some();
    if is_broken_cluster || origin == Origin::Search {
        fs::write(folder.join(SCENARIO), scenario(folder, subject, &run.record))?;
    }
    write_whole(&record, &jsonl(slice::from_ref(&run.record)))
}

/// A scenario that has the faults of one run written out.
fn scenario(directory: &Path, subject: &RecordedSubject, record: &Record) -> String {
    let mut config = subject.case.config.clone();
    let seed = subject.seed_of(record.run.seed);
    config.faults = settled_service(&config, Seed(seed), record.run.stratum.unwrap_or(0));
    let about = record.reasons.first().map_or("", String::as_str);
    let seeds = seed..seed.saturating_add(1);
    write_service(&Heading { about, seeds, expect: &Expect::default(), directory }, &config)
}

/// `runs/SCENARIO/CASE`.
fn case_folder(subject: &RecordedSubject) -> String {
    let scenario = file_name(&subject.scenario.name);
    let case = file_name(&subject.case.name);
    match subject.case.config.variant {
        Some(variant) => format!("runs/{scenario}/{case}+{}", file_name(variant)),
        None => format!("runs/{scenario}/{case}"),
    }
}

/// `runs/SCENARIO/CASE/SEED`, with `-STRATUM` in a stratified case.
fn run_folder(subject: &RecordedSubject, id: RunId) -> String {
    let stratum = id.stratum.map_or(String::new(), |stratum| format!("-{stratum}"));
    format!("{}/{}{stratum}", case_folder(subject), id.seed)
}

/// The name of a file of a run. Those of outputs often have underscores, and never spaces.
fn log_name(name: &str) -> String {
    let is_plain = name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name.len() <= LOG_NAME_MAX
        && name.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    if is_plain { name.to_string() } else { file_name(name) }
}

/// A user's text as one component of a path that needs no quoting. Spaces become underscores. If
/// anything else has to change, a hash of the text keeps different texts apart.
fn file_name(text: &str) -> String {
    let is_kept = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.');
    if text.len() <= NAME_MAX
        && text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.chars().all(|c| is_kept(c) || c == ' ')
    {
        return text.replace(' ', "_");
    }
    let words: Vec<&str> = text.split(|c| !is_kept(c)).filter(|word| !word.is_empty()).collect();
    let words = words.join("_");
    let words = words.trim_start_matches(['-', '.', '_']);
    let mut hash = TraceHash::default();
    hash.write(text.as_bytes());
    format!("{}@{:08x}", &words[..words.len().min(NAME_MAX)], hash.finish() >> 32)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_names_stay_readable() {
        assert_eq!(file_name("etcd"), "etcd");
        assert_eq!(file_name("serializable reads"), "serializable_reads");
        assert_eq!(log_name("n1.log"), "n1.log");
        assert_eq!(log_name("order_items.jsonl"), "order_items.jsonl");
        assert!(!log_name("../order_items.jsonl").contains('/'));
        assert!(file_name("base, vars.READS=serializable").starts_with("base_vars.READS_serial"));
    }

    #[test]
    fn any_text_becomes_a_distinct_and_harmless_name() {
        let long = "x".repeat(300);
        let longer = format!("{long}y");
        let texts = [
            "a b", "a_b", "a-b", "a/b", "a\\b", "a, b", "..", ".", "../..", "/", "-rf", "ü", "ö",
            "$(x)", "", &long, &longer,
        ];
        let names: BTreeSet<String> = texts.into_iter().map(file_name).collect();
        assert_eq!(names.len(), texts.len());
        for name in names {
            assert!(name.len() < 100 && !name.starts_with(['.', '-']), "{name}");
            assert!(
                name.chars().all(|c| c.is_ascii_alphanumeric() || "-._@".contains(c)),
                "{name}"
            );
        }
    }
}
