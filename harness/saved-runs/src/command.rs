//! Saves a command beside its answers: its arguments, its exit code, its records and its scenarios.

use crate::answers::{ANSWERS, short_hash};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{self, ExitCode};
use std::{env, fs, io};

/// The commands that are saved, each with its default of `--out`.
const COMMANDS: [(&str, &str); 3] =
    [("run", "aftermath-out"), ("sweep", "aftermath-out"), ("pick", "aftermath-pick")];

/// The variables that decide which programs and images a run finds.
const VARIABLES: [&str; 2] = ["PATH", "AFTERMATH_CACHE"];

/// These folders beside a scenario have what was installed or built. So have the hidden ones.
const INSTALLED: [&str; 4] = ["cache", "node_modules", "target", "__pycache__"];

/// A larger file beside a scenario is a program or an image, and is not copied.
const FILE_BYTES_MAX: u64 = 1 << 20;

const RECORDS: &str = "records.jsonl";

/// The command of this process, while it runs.
pub struct SavedCommand {
    arguments: Vec<String>,
    out: String,
    /// The files in the folders of its scenarios, by absolute path. A test deletes these folders.
    files: BTreeMap<PathBuf, Vec<u8>>,
    /// The folder in which it is written, and the one to which it is then moved.
    unfinished: PathBuf,
    finished: PathBuf,
}

impl SavedCommand {
    /// Returns `None` for a command that writes no records of real runs.
    pub fn of_this_process(parent: &Path) -> Option<SavedCommand> {
        let all: Vec<String> = env::args().skip(1).collect();
        let (_, default_out) =
            COMMANDS.iter().find(|(name, _)| all.first().is_some_and(|it| it == name))?;
        let mut out = default_out.to_string();
        let mut arguments = Vec::new();
        let mut all = all.into_iter();
        while let Some(argument) = all.next() {
            if argument == "--out" {
                out = all.next()?;
            } else if let Some(value) = argument.strip_prefix("--out=") {
                out = value.to_string();
            } else {
                arguments.push(argument);
            }
        }

        let mut files = BTreeMap::new();
        let mut words = Vec::new();
        for argument in &arguments {
            let scenario = Path::new(argument).canonicalize().ok();
            match scenario.filter(|_| argument.ends_with(".toml")) {
                Some(scenario) => {
                    read_folder(scenario.parent()?, &mut files).ok()?;
                    words.push(scenario.file_stem()?.to_string_lossy().into_owned());
                }
                None => words.push(argument.clone()),
            }
        }
        // The name has no path in it, so a test that runs again replaces what it has saved before.
        let contents = files.values().map(Vec::as_slice);
        let hash = short_hash(words.iter().map(String::as_bytes).chain(contents));
        let finished = parent.join(format!("{}-{hash}", words[0]));
        let unfinished = parent.join(format!(".unfinished-{}", process::id()));
        Some(SavedCommand { arguments, out, files, unfinished, finished })
    }

    pub fn unfinished_folder(&self) -> &Path {
        &self.unfinished
    }

    /// Completes the folder, or removes it if the command has not come to a verdict on real runs.
    pub fn finish(&self, exit: ExitCode) -> io::Result<()> {
        const VERDICTS: [u8; 4] = [0, 1, 3, 4];
        if !self.unfinished.join(ANSWERS).exists() {
            return Ok(());
        }
        let records = Path::new(&self.out).join(RECORDS);
        let code = VERDICTS.into_iter().find(|code| ExitCode::from(*code) == exit);
        if code.is_none() || !records.exists() {
            return fs::remove_dir_all(&self.unfinished);
        }
        fs::copy(records, self.unfinished.join(RECORDS))?;
        let copies = self.unfinished.join("files");
        fs::create_dir(&copies)?;
        for (number, bytes) in self.files.values().enumerate() {
            fs::write(copies.join(number.to_string()), bytes)?;
        }
        let variables = VARIABLES.iter().filter_map(|name| Some((name, env::var(name).ok()?)));
        let description = serde_json::json!({
            "arguments": self.arguments,
            "out": self.out,
            "directory": env::current_dir()?,
            "variables": BTreeMap::from_iter(variables),
            "files": Vec::from_iter(self.files.keys()),
            "exit_code": code,
            "commit": env::var("AFTERMATH_SAVED_BY").unwrap_or_default(),
        });
        fs::write(self.unfinished.join("command.json"), description.to_string())?;
        if self.finished.exists() {
            fs::remove_dir_all(&self.finished)?;
        }
        fs::rename(&self.unfinished, &self.finished)
    }
}

/// Reads the small files below a folder, without what was installed there and without reports.
fn read_folder(folder: &Path, files: &mut BTreeMap<PathBuf, Vec<u8>>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let path = entry.path();
        let metadata = entry.metadata()?;
        let name = entry.file_name().to_string_lossy().into_owned();
        let is_generated = name.starts_with('.')
            || INSTALLED.contains(&name.as_str())
            || path.join(RECORDS).exists();
        if metadata.is_dir() && !is_generated {
            read_folder(&path, files)?;
        } else if metadata.is_file() && metadata.len() <= FILE_BYTES_MAX {
            let bytes = fs::read(&path)?;
            files.insert(path, bytes);
        }
    }
    Ok(())
}
