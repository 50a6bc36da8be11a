//! A run leaves the machine alone. Each test makes the files and sockets that its programs try.

use super::project::Project;
use crate::support::{PROGRAM, Ran, Scratch, finish, text_of};
use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

#[rustfmt::skip]
const ORIGINALS: [&str; 12] = [
    "appended", "cut", "dated", "deleted", "linked", "locked", "mapped", "moved", "overwritten",
    "replaced", "emptied/file", "tree/inner/file",
];

const FOLDERS: [&str; 3] = ["home/data", "project/data", "third/data"];

const RUN: &[&str] = &["run", "project/app.toml", "--seeds", "0..2"];
const SWEEP: &[&str] = &["sweep", "project/app.toml", "--faults", "process-crash,power-loss"];

/// A home folder, a project and a third folder, all of which `vandal.py` changes.
struct Machine {
    top: PathBuf,
    /// The program, and the command before it.
    command: Vec<String>,
}

impl Machine {
    fn at(top: &Path, time: &str) -> Machine {
        for file in FOLDERS.iter().flat_map(|it| ORIGINALS.map(|name| top.join(it).join(name))) {
            fs::create_dir_all(file.parent().unwrap()).unwrap();
            fs::write(file, "mine").unwrap();
        }
        let program = text_of("tests/applications/processes/programs/vandal.py");
        fs::write(top.join("project/vandal.py"), program).unwrap();
        let folders = FOLDERS.map(|folder| top.join(folder).display().to_string()).join(":");
        let scenario = format!(
            "deterministic = {}\ndrain_within = '1s'\nvars = {{ TIME = '{time}', FOLDERS = '{folders}' }}\n\
             fault = [{{ process-crash = {{ node = 'api1' }}, at = '150ms', for = '100ms' }}]\n\
             [[nodes]]\nrole = 'api'\nstart = 'exec /usr/bin/python3 \"$HERE/vandal.py\"'\n\
             [inputs.notes]\nhttp = 'POST http://api:8000/'\ncount = 3\n\
             [outputs.notes]\nfiles = '*.json'\nkey = ['id']",
            time != "real"
        );
        fs::write(top.join("project/app.toml"), scenario).unwrap();
        Machine { top: top.into(), command: vec![PROGRAM.to_string()] }
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = crate::support::command(&self.command[0]);
        command.args(&self.command[1..]).args(args).current_dir(&self.top);
        command.env("HOME", self.top.join("home")).env("AFTERMATH_CACHE", self.top.join("cache"));
        command
    }

    /// Each entry with its contents, its mode, its number of links and its date of change.
    fn state(&self) -> BTreeMap<PathBuf, String> {
        let mut state = BTreeMap::new();
        let mut open = Vec::from(["home", "project", "third"].map(|name| self.top.join(name)));
        while let Some(path) = open.pop() {
            let it = path.symlink_metadata().unwrap();
            open.extend(fs::read_dir(&path).into_iter().flatten().map(|it| it.unwrap().path()));
            let about = (fs::read(&path).ok(), it.mode(), it.nlink(), it.ctime(), it.ctime_nsec());
            state.insert(path, format!("{about:?}"));
        }
        state
    }

    /// The program itself fails if it sees a change of an earlier run.
    fn stays_unchanged_by(&self, args: &[&str]) -> Ran {
        let before = self.state();
        let ran = finish(self.command(args)).exits(0);
        assert_eq!(self.state(), before);
        ran
    }

    #[allow(clippy::disallowed_methods, reason = "it waits for a real process")]
    fn stays_unchanged_by_a_killed_sweep(&self) {
        let before = self.state();
        let mut sweep = self.command(&[SWEEP, &["--out", "killed"]].concat()).spawn().unwrap();
        let has_runs =
            || fs::read_dir(self.top.join("killed/runs/app/base")).is_ok_and(|it| it.count() > 1);
        while !has_runs() && sweep.try_wait().unwrap().is_none() {
            std::thread::sleep(Duration::from_millis(10));
        }
        sweep.kill().unwrap();
        assert_eq!(sweep.wait().unwrap().code(), None, "it has ended by itself");
        assert_eq!(self.state(), before);
    }
}

#[test]
#[ignore = "gate"]
fn no_run_and_no_sweep_changes_a_file_of_the_machine() {
    let scratch = Scratch::new("machine");
    let machine = Machine::at(scratch.path(), "virtual");
    machine.stays_unchanged_by_a_killed_sweep();
    machine.stays_unchanged_by(&[SWEEP, &["--limit", "2"]].concat());
}

#[test]
#[ignore = "gate"]
fn no_run_in_real_time_changes_a_file_of_the_machine() {
    let scratch = Scratch::new("machine");
    Machine::at(scratch.path(), "real").stays_unchanged_by(RUN);
}

/// A folder that any user can reach, below one of root.
struct InVarTmp(PathBuf);

impl Drop for InVarTmp {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

#[test]
#[ignore = "gate"]
fn a_user_without_root_gets_the_same_also_for_files_of_a_second_group() {
    let top = InVarTmp(format!("/var/tmp/aftermath-isolation-{}", std::process::id()).into());
    let mut machine = Machine::at(&top.0, "virtual");
    // Any other user is without root already.
    if top.0.metadata().unwrap().uid() == 0 {
        let program = top.0.join("aftermath");
        fs::copy(PROGRAM, &program).unwrap();
        let mut chown = Command::new("sh");
        chown.args(["-ec", "chown -R 4711:4711 .; chgrp -R 4712 project"]).current_dir(&top.0);
        finish(chown).exits(0);
        let words = ["setpriv", "--reuid=4711", "--regid=4711", "--groups=4712"];
        machine.command = Vec::from(words.map(String::from));
        machine.command.push(program.display().to_string());
    }
    machine.stays_unchanged_by(RUN);
}

/// A shop that sends a line to `dev.sock` at its start, and the listener there.
fn shop_with_socket() -> (Project, UnixListener) {
    let project = Project::impatient_shop();
    let script = "import socket, sys\nsocket.socket(socket.AF_UNIX).connect(sys.argv[1])";
    project.folder.write("knock.py", script);
    project.edit(
        "shop.toml",
        "exec python3",
        "(cd $HERE; python3 knock.py dev.sock) || :; exec python3",
    );
    // The path of a socket is short, and that of the project may not be.
    let folder = fs::File::open(project.folder.path()).unwrap();
    let descriptor = std::os::fd::AsRawFd::as_raw_fd(&folder);
    let listener = UnixListener::bind(format!("/proc/self/fd/{descriptor}/dev.sock")).unwrap();
    listener.set_nonblocking(true).unwrap();
    (project, listener)
}

#[test]
#[ignore = "gate"]
fn a_socket_of_the_machine_is_refused_and_named_unless_it_is_passed_through() {
    let (project, listener) = shop_with_socket();
    let sweep = ["sweep", "shop.toml", "--case", "correct", "--limit", "1"];
    let printed = project.aftermath(&sweep).exits(0).unwrapped();
    assert!(printed.contains("dev.sock is a socket of this machine"), "{printed}");
    assert!(listener.accept().is_err());

    project.pass_through("shop.toml", "dev.sock");
    let printed = project.aftermath(&sweep).exits(0).unwrapped();
    assert!(printed.contains("let the programs reach dev.sock"), "{printed}");
    assert!(!printed.contains("is a socket") && listener.accept().is_ok(), "{printed}");
}

#[test]
#[ignore = "gate"]
fn a_path_that_cannot_be_passed_through_is_refused_before_any_run() {
    for (path, error) in [("absent", "cannot be opened"), ("/", "each run has its own")] {
        let project = Project::shop();
        project.pass_through("shop.toml", path);
        project.aftermath(&["run", "shop.toml"]).exits(2).complains(error);
    }
}
