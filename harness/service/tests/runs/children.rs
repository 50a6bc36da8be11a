//! A source, sink or client can start real processes.

use super::plan;
use aftermath_core::hosts::Hosts;
use aftermath_interpose::REPLACES;
use aftermath_service::{Service, Sink, System};
use std::future::pending;
use std::io::{BufRead, BufReader, ErrorKind, Result, Write, read_to_string};
use std::os::unix::process::ExitStatusExt;
use std::process::{Command, Stdio};

fn shell(script: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", script]);
    command
}

fn in_sink(system: &mut System, program: fn() -> Result<()>) {
    system
        .host("a", |_| pending::<Result<()>>())
        .source("client", |_| async { Result::Ok(()) })
        .sink("sink", move |sink: Sink| async move { program().map(|()| sink.output(0, "done")) });
}

/// The program passes its assertions in the test itself, and in a sink.
fn on_both(program: fn() -> Result<()>) {
    let shared = Service::new("shared", move |system| in_sink(system, program));
    let fresh = Service::new("fresh", move |system| in_sink(system.fresh_globals(), program));
    program().expect("outside a run");
    for service in [Some(shared), REPLACES.then_some(fresh)].into_iter().flatten() {
        let seen = service.run(&plan(1)).unwrap();
        assert_eq!(seen.outputs.len(), 1, "{:?}", seen.ended);
    }
}

#[test]
fn the_status_tells_an_exit_a_signal_and_a_missing_program() {
    on_both(|| {
        assert_eq!(shell("exit 7").status()?.code(), Some(7));
        assert_eq!(shell("kill $$").status()?.signal(), Some(15));
        assert_eq!(Command::new("/no-program").status().unwrap_err().kind(), ErrorKind::NotFound);
        assert_eq!(Command::new("/").output().unwrap_err().kind(), ErrorKind::PermissionDenied);
        Ok(())
    });
}

#[test]
fn a_child_gets_its_arguments_environment_and_directory() {
    on_both(|| {
        let mut command = shell(r#"echo "$0|$1|$A|$HOME|$(pwd)"; head -c 200000 /dev/zero >&2"#);
        let seen =
            command.args(["x y", ""]).env_clear().env("A", "b=c").current_dir("/").output()?;
        assert_eq!((&*seen.stdout, seen.stderr.len()), (&b"x y||b=c||/\n"[..], 200_000));
        Ok(())
    });
}

#[test]
fn a_child_answers_over_pipes_until_it_is_killed() {
    on_both(|| {
        let mut cat = Command::new("cat").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let mut input = cat.stdin.take().unwrap();
        let output = cat.stdout.take().unwrap();
        let mut lines = BufReader::new(output).lines();
        for word in ["one", "two"] {
            writeln!(input, "{word}")?;
            assert_eq!(lines.next().unwrap()?, word);
        }
        assert_eq!(cat.try_wait()?, None);
        cat.kill()?;
        assert_eq!(cat.wait()?.signal(), Some(9));
        assert!(lines.next().is_none());
        Ok(())
    });
}

#[test]
fn children_form_a_pipeline() {
    on_both(|| {
        let (input, mut filled) = std::io::pipe()?;
        let (result, output) = std::io::pipe()?;
        filled.write_all(b"b\na\n").map(|()| drop(filled))?;
        let mut sort = Command::new("sort").stdin(input).stdout(Stdio::piped()).spawn()?;
        let sorted = sort.stdout.take().unwrap();
        shell("cat; echo c >&2")
            .stdin(sorted)
            .stderr(output.try_clone()?)
            .stdout(output)
            .status()?;
        assert_eq!(read_to_string(result)?, "a\nb\nc\n");
        sort.wait().map(drop)
    });
}

#[test]
fn a_thread_feeds_more_than_the_pipes_hold() {
    on_both(|| {
        let mut cat = Command::new("cat").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let mut input = cat.stdin.take().unwrap();
        let bytes = || b"0123456".repeat(100_000);
        let feeds = std::thread::spawn(move || input.write_all(&bytes()));
        assert!(cat.wait_with_output()?.stdout == bytes());
        feeds.join().unwrap()
    });
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_child_cannot_have_a_simulated_socket() {
    let program = || {
        let socket = std::os::fd::OwnedFd::from(std::os::unix::net::UnixStream::pair()?.0);
        shell("true").stdin(socket).status().map(drop)
    };
    let service = Service::new("socket", move |system| in_sink(system, program));
    let error = service.run(&plan(1)).unwrap_err().to_string();
    assert!(error.contains("a child process with a simulated descriptor"), "{error}");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_child_cannot_read_what_a_node_has_logged() {
    const LOG: &str = concat!(env!("CARGO_TARGET_TMPDIR"), "/read-by-a-child.log");
    let service = Service::new("log", |system| {
        let log = std::fs::File::create(LOG).unwrap();
        in_sink(system, || Command::new("cat").arg(LOG).status().map(drop));
        system.host("b", move |_| std::future::ready(writeln!(&log, "data")));
    });
    let error = service.run(&plan(1)).unwrap_err().to_string();
    assert!(error.contains("the real machine to keep data"), "{error}");
}
