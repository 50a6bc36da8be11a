//! A user's folder with one application, in which the tests run the program.

use crate::support::{PROGRAM, Ran, Scratch, command, finish, records_in, text_of};
use aftermath_record::record::{Record, Status};
use std::collections::BTreeSet;
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

/// The `PATH` with the program and with Python itself. Under pyenv, `python3` is otherwise a shell
/// script that costs more than the rest of a run.
static PATH: LazyLock<OsString> = LazyLock::new(|| {
    let mut python = command("python3");
    python.args(["-c", "import sys; print(sys.executable)"]);
    let python = finish(python).exits(0).stdout;
    let folder_of = |program: &str| Path::new(program).parent().unwrap().to_path_buf();
    let mut folders: Vec<PathBuf> = vec![folder_of(PROGRAM), folder_of(python.trim())];
    folders.extend(std::env::split_paths(&std::env::var_os("PATH").unwrap()));
    std::env::join_paths(folders).unwrap()
});

pub struct Project {
    pub folder: Scratch,
}

impl Project {
    /// The files of `aftermath init app`.
    pub fn shop() -> Project {
        let project = Project { folder: Scratch::new("shop") };
        project.aftermath(&["init", "app"]).exits(0);
        project
    }

    /// The same without the long wait for redeliveries, of which the shop has none.
    pub fn impatient_shop() -> Project {
        let project = Project::shop();
        project.edit("shop.toml", "\nabout =", "\ndrain_within = '3s'\nabout =");
        project
    }

    /// The files of `programs/`, with these lines at the end of `payments.toml`.
    pub fn payments(lines: &str) -> Project {
        let folder = Scratch::new("payments");
        let text_of = |name| text_of(&format!("tests/applications/processes/programs/{name}"));
        for name in ["broker.py", "worker.py"] {
            folder.write(name, text_of(name));
        }
        folder.write("payments.toml", format!("{}\n{lines}\n", text_of("payments.toml")));
        Project { folder }
    }

    /// One file of `programs/`, and this scenario as `app.toml`.
    pub fn of_program(name: &str, scenario: &str) -> Project {
        let folder = Scratch::new("app");
        folder.write(name, text_of(&format!("tests/applications/processes/programs/{name}")));
        folder.write("app.toml", scenario);
        Project { folder }
    }

    /// The record of one run of `app.toml`.
    pub fn run_once(&self) -> Record {
        let ran = self.aftermath(&["run", "app.toml", "--seeds", "0..1"]);
        assert!(!ran.stderr.contains("error"), "{}", ran.stderr);
        self.records().remove(0)
    }

    /// Replaces a text that a file has exactly once.
    #[track_caller]
    pub fn edit(&self, file: &str, old: &str, new: &str) {
        let text = text_of(&self.folder.at(file));
        assert_eq!(text.matches(old).count(), 1, "{old} in {file}");
        self.folder.write(file, text.replace(old, new));
    }

    /// Lets the programs of a scenario change a path of the project.
    pub fn pass_through(&self, file: &str, path: &str) {
        let text = text_of(&self.folder.at(file));
        self.folder.write(file, format!("pass_through = ['{path}']\n{text}"));
    }

    /// A command that runs in the folder, with a cache of its own.
    pub fn command(&self, program: &str) -> Command {
        let mut command = command(program);
        command.current_dir(self.folder.path());
        command.env("PATH", &*PATH).env("AFTERMATH_CACHE", self.folder.at("cache"));
        command
    }

    pub fn aftermath(&self, args: &[&str]) -> Ran {
        let mut command = self.command(PROGRAM);
        command.args(args);
        finish(command)
    }

    /// The records of the last command.
    pub fn records(&self) -> Vec<Record> {
        records_in(&self.folder.at("aftermath-out"))
    }
}

/// What the broken runs of a sweep have shown, as "STEP: KIND OUTPUT".
pub fn findings(records: &[Record]) -> BTreeSet<String> {
    let mut findings = BTreeSet::new();
    for record in records.iter().filter(|record| record.status == Status::Broken) {
        let history = record.history.as_ref().unwrap();
        let step = &history.steps.trial[0].step;
        for anomaly in &history.anomalies {
            let output = anomaly.output.as_ref().unwrap();
            findings.insert(format!("{step}: {} {output}", anomaly.kind));
        }
    }
    findings
}
