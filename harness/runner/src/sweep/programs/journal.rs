//! Keeps the finished runs of a sweep in a file, so that the same command can resume it.
//!
//! A verdict is reused only if the run would repeat exactly: with the same build, options, scenario
//! and [dependencies](aftermath_core::dependencies). Otherwise the file only says which runs to make
//! first. Reference runs are never kept. Only the build that has written the file reuses its
//! verdicts, so it is no stored format.

use super::fault::SweptFault;
use aftermath_core::dependencies::{self, stamp};
use aftermath_core::finding::FileUse;
use aftermath_record::record::Record;
use aftermath_record::summary::{Report, Row};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

const FILE: &str = "sweep.journal";

#[derive(Serialize, Deserialize)]
enum Line {
    /// The hash of all that the runs depend on, apart from files. It comes first.
    Key(u64),
    /// Files with their stamps. They come before the first run that has used them.
    Files(Vec<(FileUse, u64)>),
    Run(Box<FinishedRun>),
    /// Some runs have been withdrawn, so none may be reused.
    NoReuse,
    /// All runs have been made.
    End,
}

/// A run with faults.
#[derive(Clone, Serialize, Deserialize)]
pub struct FinishedRun {
    /// The index of its case.
    pub case: usize,
    pub record: Record,
    pub scenario: Option<String>,
    pub seconds: Vec<SweptFault>,
}

/// What a sweep makes of the runs of the previous one in its folder.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Resumption {
    /// There is nothing to resume.
    Fresh,
    /// This many runs are reused.
    Resumed(usize),
    /// The build, an option, the scenario, a variable, an image or the first run is another.
    OtherSettings,
    ChangedFile(PathBuf),
}

/// The journal as the previous sweep has left it.
#[derive(Default)]
pub struct EarlierSweep {
    key: Option<u64>,
    files: Vec<(FileUse, u64)>,
    pub runs: Vec<FinishedRun>,
    pub is_complete: bool,
}

impl EarlierSweep {
    /// Reads up to the first line that is not whole, as after a kill.
    pub fn read(out: &Path) -> EarlierSweep {
        let bytes = fs::read(out.join(FILE)).unwrap_or_default();
        let mut earlier = EarlierSweep::default();
        for line in serde_json::Deserializer::from_slice(&bytes).into_iter().map_while(Result::ok) {
            match line {
                Line::Key(key) => earlier.key = Some(key),
                Line::Files(files) => earlier.files.extend(files),
                Line::Run(run) => earlier.runs.push(*run),
                Line::NoReuse => earlier.key = None,
                Line::End => earlier.is_complete = true,
            }
        }
        earlier
    }

    /// One run of each of its findings.
    pub fn examples(&self) -> Vec<Record> {
        let records = Vec::from_iter(self.runs.iter().map(|run| run.record.clone()));
        let report = Report::of(&records, &[]);
        let findings = report.rows.iter().filter_map(Row::step_table).flat_map(|it| it.findings());
        findings.map(|finding| finding.example.record.clone()).collect()
    }

    /// Whether a sweep with this key can reuse its runs.
    pub fn resumption(&self, key: Option<u64>) -> Resumption {
        if self.runs.is_empty() {
            Resumption::Fresh
        } else if let Some((used, _)) = self.files.iter().find(|(used, old)| stamp(used) != *old) {
            Resumption::ChangedFile(used.path.clone())
        } else if key.is_none() || key != self.key {
            Resumption::OtherSettings
        } else {
            Resumption::Resumed(self.runs.len())
        }
    }
}

/// The journal of this sweep.
pub struct SweepJournal {
    file: File,
    listed: BTreeSet<FileUse>,
}

impl SweepJournal {
    /// Replaces the journal in a folder by one that has only the `reused` runs.
    pub fn start(out: &Path, key: Option<u64>, reused: &EarlierSweep) -> io::Result<SweepJournal> {
        let draft = out.join(FILE).with_extension("draft");
        let listed = reused.files.iter().map(|(used, _)| used.clone()).collect();
        let mut journal = SweepJournal { file: File::create(&draft)?, listed };
        if let Some(key) = key {
            journal.write(&Line::Key(key))?;
        }
        journal.write(&Line::Files(reused.files.clone()))?;
        for run in &reused.runs {
            journal.write(&Line::Run(Box::new(run.clone())))?;
        }
        fs::rename(draft, out.join(FILE))?;
        // A later run that finds one of these changed must cast doubt.
        if let Some(dependencies) = &mut *dependencies::of_command() {
            dependencies.files.extend(reused.files.iter().cloned());
        }
        Ok(journal)
    }

    /// Appends a run, unless its dependencies are in doubt.
    pub fn add(&mut self, run: &FinishedRun) -> io::Result<()> {
        let mut new = Vec::new();
        match &*dependencies::of_command() {
            Some(all) if all.doubt.is_none() => {
                let unlisted = all.files.iter().filter(|(used, _)| !self.listed.contains(used));
                new.extend(unlisted.map(|(used, stamp)| (used.clone(), *stamp)));
            }
            _ => return Ok(()),
        }
        self.write(&Line::Files(new.clone()))?;
        self.listed.extend(new.into_iter().map(|(used, _)| used));
        self.write(&Line::Run(Box::new(run.clone())))
    }

    pub fn forbid_reuse(&mut self) -> io::Result<()> {
        self.write(&Line::NoReuse)
    }

    /// Notes that the sweep is complete.
    pub fn end(&mut self) -> io::Result<()> {
        self.write(&Line::End)
    }

    fn write(&mut self, line: &Line) -> io::Result<()> {
        self.file.write_all((serde_json::to_string(line)? + "\n").as_bytes())
    }
}
