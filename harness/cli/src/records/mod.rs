//! The records of campaigns, one file each: `records.jsonl`. Its first line is the plan, each other
//! line is a run. Runs are appended as they are finished; a report puts them in order.
//!
//! A campaign's report is made from this file and the timelines of a few runs. The number of
//! shards, threads and interruptions of a campaign does not show in its report.

mod failures;
mod folder;
mod judged;
mod merge;
mod pictured;
mod plan;
mod programs;
mod run_folders;

pub use failures::{FailureGroup, FailureKind, SHOWN_MAX};
pub use folder::{CampaignFolder, Shard, is_of_campaign, without_campaign};
pub use merge::{MergedRecords, MergedSummary};
pub use pictured::pictured_runs;
pub use plan::CampaignPlan;
pub use programs::{Programs, named_programs};
pub use run_folders::{copy_run_folder, is_of_one_run, record_files, withdraw_run_records};

use aftermath_record::files::WriteError;
use aftermath_record::load::LoadError;
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

/// Why records cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum RecordsError {
    /// A line or a file cannot be read.
    #[error(transparent)]
    Load(#[from] LoadError),
    /// A file of the user is in the way, or the list of our own cannot be written.
    #[error(transparent)]
    OwnFiles(#[from] WriteError),
    #[error("cannot write to {}: {error}", path.display())]
    Write { path: PathBuf, error: io::Error },
    #[error("another process is using {}; wait for it, or choose another --out", .0.display())]
    Busy(PathBuf),
    #[error(
        "{} contains unrelated records; choose another --out, or delete the folder",
        .0.display()
    )]
    OtherRecords(PathBuf),
    #[error(
        "{} is the folder of another campaign; choose another --out, or delete the folder:\n  {}",
        folder.display(),
        differences.join("\n  ")
    )]
    OtherCampaign { folder: PathBuf, differences: Vec<String> },
    /// Records were lost while runs were made; the text says how to go on.
    #[error("{0}")]
    Stopped(String),
    /// Records that do not fit together.
    #[error("{0}")]
    Conflict(String),
}

impl RecordsError {
    fn write(path: &Path) -> impl Fn(io::Error) -> RecordsError {
        move |error| RecordsError::Write { path: path.to_path_buf(), error }
    }

    /// A file of a campaign's folder that cannot be understood.
    fn unusable(file: &Path, error: impl fmt::Display) -> RecordsError {
        let file = file.display();
        RecordsError::Conflict(format!(
            "{file}: {error}; choose another --out, or delete the folder"
        ))
    }
}
