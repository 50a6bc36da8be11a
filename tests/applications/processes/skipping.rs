//! Sweeps whose runs skip the start of the programs.

use super::project::Project;
use crate::support::{PROGRAM, Ran, text_of};
use aftermath_record::record::Status;
use std::fs::{self, File};
use std::os::unix::fs::{FileExt, PermissionsExt};
use std::path::PathBuf;
use std::process::Child;
use std::time::Duration;

const SCENARIO: &str = r#"
drain_within = "3s"
nodes = [
    { role = "twin", start = '/usr/bin/python3 -S "$HERE/starter.py"' },
    { role = "api", start = 'exec /usr/bin/python3 -S "$HERE/starter.py"' },
]
inputs.requests = { http = "POST http://api:8000/{id}", count = 6 }
outputs.states = { sqlite = "app.db", on = "api", sql = "select * from states", key = ["input"] }
"#;

/// Five runs, each of which has rows from the first start of the program.
const SWEEP: [&str; 6] =
    ["sweep", "app.toml", "--faults=process-crash", "--step=answer", "--every-point", "--jobs=1"];

const ALWAYS: [&str; 2] = ["--skip-start", "always"];

fn starter() -> Project {
    Project::of_program("starter.py", SCENARIO)
}

fn sweep(project: &Project, options: &[&str]) -> Ran {
    project.aftermath(&[&SWEEP, options].concat())
}

fn verdicts(project: &Project) -> Vec<(String, Status)> {
    project.records().into_iter().map(|it| (it.trace_hash, it.status)).collect()
}

/// Starts a sweep, and returns when its first run with a fault has ended, with the recording.
#[allow(clippy::disallowed_methods, reason = "it waits for a real process")]
fn sweep_until_recorded(project: &Project) -> (Child, PathBuf) {
    let child = project.command(PROGRAM).args(SWEEP).args(ALWAYS).spawn().unwrap();
    let journal = project.folder.at("aftermath-out/sweep.journal");
    while !fs::read_to_string(&journal).is_ok_and(|text| text.contains("\"Run\"")) {
        assert!(fs::read_link(format!("/proc/{}/exe", child.id())).is_ok(), "the sweep has ended");
        std::thread::sleep(Duration::from_millis(1));
    }
    let descriptors = fs::read_dir(format!("/proc/{}/fd", child.id())).unwrap();
    let is_recording = |path: &PathBuf| {
        fs::read_link(path).is_ok_and(|it| it.to_string_lossy().contains("aftermath-start"))
    };
    (child, descriptors.flatten().map(|it| it.path()).find(is_recording).unwrap())
}

fn signal(project: &Project, name: &str, child: &Child) {
    let line = format!("kill -{name} {}", child.id());
    assert!(project.command("sh").args(["-c", &line]).status().unwrap().success());
}

#[test]
#[ignore = "gate"]
fn runs_that_skip_the_start_equal_whole_ones() {
    let project = starter();
    assert!(!sweep(&project, &["--skip-start", "never"]).exits(0).stderr.contains("the start"));
    let whole = verdicts(&project);
    let ran = sweep(&project, &ALWAYS).exits(0);
    ran.complains("4 runs skipped the start; whole runs confirmed 1");
    assert_eq!(verdicts(&project), whole);
}

#[test]
#[ignore = "gate"]
fn a_wrong_page_is_noticed_and_only_whole_runs_count() {
    const MARKER: &[u8] = b"remembered-value-1";
    let project = starter();
    let (child, path) = sweep_until_recorded(&project);
    signal(&project, "STOP", &child);
    let bytes = fs::read(&path).unwrap();
    let recording = File::options().write(true).open(&path).unwrap();
    for (at, _) in bytes.windows(MARKER.len()).enumerate().filter(|(_, text)| *text == MARKER) {
        recording.write_all_at(b"R", at as u64).unwrap();
    }
    signal(&project, "CONT", &child);
    let output = child.wait_with_output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(stderr.contains("differed from the whole run"), "{stderr}");
    assert_eq!(output.status.code(), Some(0), "{stderr}");
    assert!(verdicts(&project).iter().map(|it| it.1).eq([Status::Held; 6]));
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_start_has_left_the_state_that_the_other_tests_compare() {
        let project = starter();
        sweep(&project, &[&ALWAYS[..], &["--audit", "100%"]].concat())
            .exits(0)
            .complains("4 runs skipped the start; whole runs confirmed 4");
        project.run_once();
        let rows = text_of(&project.folder.at("aftermath-out/runs/app/base/0/states.jsonl"));
        let state = "['remembered-value-1', ['alarm'], True, -15, (500, 500), '0123456789', 4, \
                     True, True, True, 42, 'api1', 'service']";
        assert_eq!(rows.matches(state).count(), 6, "{rows}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_short_start_is_not_skipped() {
        let project = starter();
        let ran = project.aftermath(&["sweep", "app.toml", "--faults", "process-crash"]).exits(0);
        assert!(!ran.stderr.contains("the start"), "{}", ran.stderr);
    }

    #[test]
    #[ignore = "wide"]
    fn a_call_that_a_replay_cannot_repeat_leaves_the_runs_whole() {
        let copy = "kept = mmap.mmap(os.open('mapped', os.O_RDWR), 0)\n\
                    os.copy_file_range(os.open('mapped', os.O_RDONLY), lock, 3)";
        for (lines, why) in [
            ("libc.sethostname(b'shop', 4)", "`python3` made the system call"),
            (copy, "a program copied from a file that it had mapped for writing"),
        ] {
            let project = starter();
            project.edit("starter.py", "\n# SQLite refuses", &format!("{lines}\n# SQLite refuses"));
            let ran = sweep(&project, &ALWAYS).exits(0);
            ran.complains(&format!("the runs could not skip the start: {why}"));
        }
    }

    #[test]
    #[ignore = "wide"]
    fn no_recorded_bytes_are_written_into_a_file_that_outlives_the_runs() {
        for start in [r#"echo . >>"$HERE/log"; cat "$HERE/log""#, r#"echo . >"$HERE/log""#] {
            let project = starter();
            project.edit("app.toml", "exec ", &format!("{start}; exec "));
            sweep(&project, &ALWAYS).exits(0).complains("runs skipped the start");
            project.folder.write("log", "");
            project.pass_through("app.toml", "log");
            sweep(&project, &ALWAYS).exits(0).complains("log, which outlives a run");
        }
    }

    #[test]
    #[ignore = "wide"]
    fn each_broken_run_is_confirmed_by_a_whole_one() {
        let project = starter();
        let forget = "if os.path.exists('app.db'):\n    os.remove('app.db')\nsignals = []";
        project.edit("starter.py", "signals = []", forget);
        let ran = sweep(&project, &ALWAYS).exits(1);
        ran.complains("4 runs skipped the start; whole runs confirmed 4");
    }

    #[test]
    #[ignore = "wide"]
    fn only_the_user_can_read_the_recording_and_a_kill_leaves_none() {
        let project = starter();
        let (mut child, path) = sweep_until_recorded(&project);
        assert_eq!(fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        let own = fs::read_link(&path).unwrap();
        assert_eq!(own.to_string_lossy(), "/memfd:aftermath-start (deleted)");
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(!path.exists());
    }
}
