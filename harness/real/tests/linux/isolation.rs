//! What the run of an engine can reach of the machine, and what the machine can reach of it. The
//! tests use only files and sockets of their own.

use super::suite::{Test, quick, slow};
use super::{Place, QUEUE};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::net::{TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Output};
use std::thread::sleep;
use std::time::Duration;
use std::{env, fs};

/// With this argument and an address, the test program tells whether it can connect there.
pub const CONNECT: &str = "--connect-to";

pub fn tests() -> Vec<Test> {
    let tests = [
        slow(changed_files_survive_a_crash_and_are_gone_after_the_run),
        slow(sockets_of_the_machine_are_refused),
        slow(a_path_that_passes_through_is_reached_and_named_in_the_result),
        slow(the_engine_listens_only_inside_its_run),
        slow(a_daemon_of_the_consumer_ends_with_the_run),
        quick(a_machine_without_namespaces_is_refused_with_the_remedy),
    ];
    tests.into_iter().map(|test| test.needs(has_namespaces)).collect()
}

/// Asks `unshare`, so that a bug in the backend cannot get the tests ignored.
pub fn has_namespaces() -> Result<(), &'static str> {
    match Command::new("unshare").args(["-Urnpf", "--mount-proc", "true"]).output() {
        Ok(output) if output.status.success() => Ok(()),
        _ => Err("user namespaces are restricted on this machine, or `unshare` is missing"),
    }
}

pub fn connect() -> ExitCode {
    let address = env::args().nth(2).expect("there is an address");
    let error = if address.starts_with('/') {
        UnixStream::connect(address).err()
    } else {
        TcpStream::connect(address).err()
    };
    println!("{}", error.map_or("Connected".to_string(), |error| format!("{:?}", error.kind())));
    ExitCode::SUCCESS
}

/// Writes `project/queue.toml`, whose consumer runs a script whenever it starts, and is killed once.
/// The engine is killed meanwhile, with a backlog, so that a fault is sure to have an effect.
/// In the script, `$0` is the test program, and a command that fails ends the consumer.
fn write_scenario(place: &Place, script: &str, keys: &str) -> String {
    for folder in ["home", "project"] {
        fs::create_dir_all(place.0.join(folder)).expect("the place is writable");
    }
    let own = env::current_exe().expect("it runs").display().to_string();
    let script = format!("{script}\nexec \"$0\" real-consumer embedded");
    let text = format!(
        "seeds = '0..1'\ndrain_within = '300ms'\n{keys}\n\
         input = {{ rate_per_s = 50, generated = {{ tuples = 100, keys = 2 }} }}\n\
         fault = [{{ process-crash = {{ node = 'consumer' }}, at = '300ms', for = '1200ms' }},\n\
         {{ process-crash = {{ node = 'engine' }}, at = '1200ms', for = '50ms' }}]\n\
         [engine]\nname = 'embedded'\nguarantee = ['at-least-once']\n\
         consumer = ['sh', '-exc', {script:?}, {own:?}]\n"
    );
    place.write("project/queue.toml", &text)
}

/// Runs a scenario with the home folder of the test, and returns its record and what was printed.
#[track_caller]
fn assert_holds(place: &Place, scenario: &str) -> (Value, Output) {
    let mut command = place.command(scenario, &[]);
    let output = command.env("HOME", place.0.join("home")).output().expect("it can be started");
    let records = fs::read_to_string(place.0.join("out/records.jsonl"));
    let records = records.unwrap_or_else(|error| panic!("{error}: {output:?}"));
    let record: Value = serde_json::from_str(&records).expect("there is one record");
    assert_eq!(record["status"], "held", "{}", record["reasons"]);
    place.is_empty();
    (record, output)
}

/// The mode and the contents of everything below a folder.
fn contents(folder: &Path) -> BTreeMap<PathBuf, (u32, Vec<u8>)> {
    let entries = walkdir::WalkDir::new(folder).into_iter().map(|entry| {
        let path = entry.expect("the folder is readable").into_path();
        let mode = path.symlink_metadata().expect("it is there").permissions().mode();
        (path.clone(), (mode, fs::read(path).unwrap_or_default()))
    });
    entries.collect()
}

/// The reference run changes the files first, so the run with the fault also shows a fresh start.
fn changed_files_survive_a_crash_and_are_gone_after_the_run() {
    const SCRIPT: &str = r#"
        for folder in "$HOME" . ../third; do (
            cd "$folder"
            if [ ! -e "$AFTERMATH_SINK.started" ]; then
                [ "$(ls -I queue.toml | xargs)" = "deleted mode overwritten renamed" ]
                [ "$(cat overwritten)" = old ]
                echo new > created; echo new > overwritten
                mv renamed moved; ln mode linked; chmod 700 mode; rm deleted
            fi
            [ "$(ls -I queue.toml | xargs)" = "created linked mode moved overwritten" ]
            [ "$(cat overwritten)" = new ]
        ) done
        touch "$AFTERMATH_SINK.started""#;
    let place = Place::new("engine-files");
    let scenario = write_scenario(&place, SCRIPT, "");
    let folders = ["home", "project", "third"].map(|name| place.0.join(name));
    for folder in &folders {
        fs::create_dir_all(folder).expect("the place is writable");
        for file in ["deleted", "mode", "overwritten", "renamed"] {
            fs::write(folder.join(file), "old\n").expect("the place is writable");
        }
    }
    let before = folders.each_ref().map(|folder| contents(folder));
    assert_holds(&place, &scenario);
    assert_eq!(folders.each_ref().map(|folder| contents(folder)), before);
}

fn listen(path: &Path) -> UnixListener {
    let listener = UnixListener::bind(path).expect("the path is free and short");
    listener.set_nonblocking(true).expect("it is a socket");
    listener
}

fn sockets_of_the_machine_are_refused() {
    let place = Place::new("engine-sockets");
    let tcp = TcpListener::bind("127.0.0.1:0").expect("a port is free");
    tcp.set_nonblocking(true).expect("it is a socket");
    let script = format!(
        r#"[ "$("$0" {CONNECT} "$PWD/db.sock")" = ConnectionRefused ]
        [ "$("$0" {CONNECT} {})" = ConnectionRefused ]"#,
        tcp.local_addr().expect("it is bound")
    );
    let scenario = write_scenario(&place, &script, "");
    let unix = listen(&place.0.join("project/db.sock"));
    let printed = String::from_utf8(assert_holds(&place, &scenario).1.stdout).expect("it is text");
    assert!(printed.contains(r#"pass_through = ["db.sock"]"#), "{printed}");
    assert_eq!(unix.accept().expect_err("nothing has connected").kind(), ErrorKind::WouldBlock);
    assert_eq!(tcp.accept().expect_err("nothing has connected").kind(), ErrorKind::WouldBlock);
}

fn a_path_that_passes_through_is_reached_and_named_in_the_result() {
    let place = Place::new("engine-through");
    let script =
        format!(r#"touch models/kept gone; [ "$("$0" {CONNECT} "$PWD/db.sock")" = Connected ]"#);
    let scenario = write_scenario(&place, &script, "pass_through = ['models', 'db.sock']");
    let project = place.0.join("project");
    fs::create_dir(project.join("models")).expect("the place is writable");
    let unix = listen(&project.join("db.sock"));
    let (record, output) = assert_holds(&place, &scenario);
    unix.accept().expect("the consumer has connected");
    assert!(project.join("models/kept").exists() && !project.join("gone").exists());
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    for result in [record["setting"]["top"].to_string(), printed] {
        assert!(result.contains("models") && result.contains("db.sock"), "{result}");
    }
}

/// The inodes of the TCP sockets that listen in the network of a process.
fn listeners(process: &str) -> BTreeSet<String> {
    const LISTEN: &str = "0A";
    let table = fs::read_to_string(format!("/proc/{process}/net/tcp")).unwrap_or_default();
    let rows = table.lines().map(|line| Vec::from_iter(line.split_whitespace()));
    rows.filter(|row| row[3] == LISTEN).map(|row| row[9].to_string()).collect()
}

fn the_engine_listens_only_inside_its_run() {
    let place = Place::new("engine-port");
    let mut command = place.command(QUEUE, &["--seeds", "0..1", "--variant", "at-least-once"]);
    let mut child = command.spawn().expect("it can be started");
    let is_engine = |process: &String| {
        let arguments = fs::read(format!("/proc/{process}/cmdline")).unwrap_or_default();
        arguments.split(|byte| *byte == 0).nth(1) == Some(b"real-broker")
    };
    let inside = loop {
        let engine = place.processes().into_iter().find(is_engine);
        // The engine and its two proxies.
        if let Some(inside) = engine.map(|it| listeners(&it)).filter(|it| it.len() >= 3) {
            break inside;
        }
        assert!(child.try_wait().expect("it is a child").is_none(), "no engine has listened");
        sleep(Duration::from_millis(5));
    };
    assert!(inside.is_disjoint(&listeners("self")), "{inside:?}");
    for folder in fs::read_dir(place.temporary()).expect("it is there").flatten() {
        assert_eq!(folder.metadata().expect("the run goes on").permissions().mode() & 0o077, 0);
    }
    let output = child.wait_with_output().expect("it is a child");
    assert!(output.status.success(), "{output:?}");
    place.is_empty();
}

/// It leaves the consumer's session and loses its parent, so only the PID namespace can end it.
fn a_daemon_of_the_consumer_ends_with_the_run() {
    let place = Place::new("engine-daemon");
    assert_holds(&place, &write_scenario(&place, "(setsid sleep 60 &)", ""));
}

/// The limit belongs to the user namespace that the test makes, and not to the machine.
fn a_machine_without_namespaces_is_refused_with_the_remedy() {
    let place = Place::new("engine-restricted");
    let script = r#"echo 0 > /proc/sys/user/max_user_namespaces; exec "$0" run "$1" --out out"#;
    let mut command = Command::new("unshare");
    command.args(["-Ur", "sh", "-ec", script]).arg(env::current_exe().expect("it runs")).arg(QUEUE);
    command.current_dir(&place.0).env("TMPDIR", place.temporary());
    let output = command.output().expect("it can be started");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(errors.contains("sudo sysctl user.max_user_namespaces="), "{errors}");
    assert_eq!(output.status.code(), Some(2), "{errors}");
    assert!(!place.0.join("out/records.jsonl").exists());
    place.is_empty();
}
