//! A thread that was started before the hosts may write their log, but not keep their data.

use super::real_dir;
use crate::{alone, plan};
use aftermath_core::hosts::{Hosts, RunError, RunResult};
use std::fs::{self, File};
use std::io::{Result, Write};
use std::sync::mpsc::channel;

/// A run whose host has `work` done by an earlier thread, and ignores the result.
fn run(work: impl Fn() -> Result<()> + Send + 'static) -> std::result::Result<RunResult, RunError> {
    let (ask, asked) = channel::<std::sync::mpsc::Sender<Result<()>>>();
    std::thread::spawn(move || asked.iter().for_each(|answer| _ = answer.send(work())));
    let service = alone(move || {
        let ask = ask.clone();
        async move {
            let (answer, answered) = channel();
            ask.send(answer).unwrap();
            let _ = answered.recv().unwrap();
            std::future::pending().await
        }
    });
    service.run(&plan(1))
}

fn assert_refused(work: impl Fn() -> Result<()> + Send + 'static) {
    let error = run(work).unwrap_err().to_string();
    assert!(error.starts_with("a thread outside the simulation"), "{error}");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn it_cannot_create_a_file() {
    assert_refused(|| fs::write(real_dir("outside-create"), "x"));
    assert!(!real_dir("outside-create").exists());
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn it_cannot_write_to_a_file_that_it_has_read() {
    let path = real_dir("outside-write");
    let file = File::options().create(true).append(true).open(&path).unwrap();
    assert_refused(move || fs::read(real_dir("outside-write")).and((&file).write_all(b"x")));
    assert_eq!(fs::read(&path).unwrap(), b"");
    fs::remove_file(path).unwrap();
}

#[test]
fn it_may_write_a_log_and_roll_it_over() {
    let open = |name| File::options().create(true).append(true).open(real_dir(name));
    let first = open("outside-log-1").unwrap();
    run(move || (&first).write_all(b"x").and(open("outside-log-2")?.write_all(b"x"))).unwrap();
    for path in ["outside-log-1", "outside-log-2"].map(real_dir) {
        assert_eq!(fs::read(&path).unwrap(), b"x");
        fs::remove_file(path).unwrap();
    }
}

#[test]
fn it_may_read_print_and_start_threads() {
    let seen = run(|| {
        println!("{}", fs::read_to_string("/proc/self/comm")?);
        std::thread::spawn(|| Ok(())).join().unwrap()
    });
    assert_eq!(seen.unwrap().ended, []);
}
