//! The options that write the archive of a finding, and those that replay one.

use crate::finding::{Replacement, Share};
use std::path::PathBuf;

// The archive that `replay` and `shrink` can write.
#[derive(clap::Args, Debug)]
pub struct WriteArchive {
    /// Write the broken run of an application or a deterministic cluster to this .tar.gz, for someone else to read
    /// and replay
    #[arg(id = "archive", long, value_name = "FILE")]
    pub file: Option<PathBuf>,
    /// Copy this file, this folder or the variable '$NAME' into the archive; repeatable. By default
    /// only the files that Git tracks are copied
    #[arg(long = "share", value_name = "PATH", requires = "archive", value_parser = Share::parse)]
    pub shares: Vec<Share>,
    /// Leave passwords, tokens and private keys in the files that are copied
    #[arg(long, requires = "archive")]
    pub keep_secrets: bool,
}

// How `replay` treats an archive in the place of a scenario.
#[derive(clap::Args, Debug)]
pub struct ReplayArchive {
    /// Run the scripts of an archive without asking
    #[arg(long)]
    pub trust: bool,
    /// Use your own program, or your own folder such as .tools, for one that the archive names.
    /// This also supplies a file that it leaves out, or all of them with .=FOLDER; repeatable
    #[arg(long = "use", value_name = "NAME=PATH", value_parser = Replacement::parse)]
    pub replacements: Vec<Replacement>,
    /// How many more seeds to try if the archived run is scheduled differently on this machine and
    /// its violation is not reproduced; default: 5
    #[arg(long, value_name = "N")]
    pub further_seeds: Option<u32>,
}
