//! Finds the arguments with which this program comes to the description of a service again.
//!
//! libtest and nextest name the thread of a test after the test, so that name usually selects it.
//! A thread of tokio, as in `spawn_blocking`, does not know which test it works for.

use aftermath_core::this_program::{is_path, is_test_program};
use std::backtrace::Backtrace;
use std::ffi::OsString;
use std::sync::mpsc::channel;
use std::time::Duration;
use std::{env, fs, thread};
use tokio::runtime::{Handle, RuntimeFlavor};

/// Linux keeps this many bytes of a thread's name.
const THREAD_NAME_BYTES: usize = 15;

/// The timeout for a runtime to run a task. Its thread may be blocked.
const RUNTIME_TIMEOUT: Duration = Duration::from_secs(2);

const UNKNOWN_TEST: &str = "the service is described on a thread of tokio, whose test is unknown, \
    so a run cannot start that test again. Call `Scenario::service` or `service` in the test \
    function itself, and move only the scenario into `spawn_blocking`";

/// The task of tokio that this thread runs, unless the thread is that of a test or of `main`.
pub(crate) fn task_on_pool() -> Option<tokio::task::Id> {
    tokio::task::try_id().filter(|_| !thread::current().name().is_some_and(is_path))
}

/// The arguments for the process of a run.
///
/// # Errors
/// When they would start several tests, of which another one might answer for this one.
pub(crate) fn arguments() -> Result<Vec<OsString>, String> {
    if task_on_pool().is_none() {
        return Ok(for_thread(thread::current().name()));
    }
    let is_only_test = env::args_os().any(|argument| argument == "--exact")
        && env::args_os().skip(1).filter(|word| !word.as_encoded_bytes().starts_with(b"-")).count()
            == 1;
    match runtime_thread().or_else(test_on_stack) {
        Some(name) => Ok(for_thread(Some(&name))),
        None if is_only_test || !is_test_program() => Ok(for_thread(None)),
        None => Err(UNKNOWN_TEST.to_string()),
    }
}

fn for_thread(name: Option<&str>) -> Vec<OsString> {
    match name {
        Some(test) if test != "main" => {
            ["--exact", test, "--include-ignored", "--nocapture"].map(OsString::from).to_vec()
        }
        _ => env::args_os().skip(1).collect(),
    }
}

/// The name of the thread that drives the current runtime, if that has no workers.
fn runtime_thread() -> Option<String> {
    let runtime = Handle::try_current().ok()?;
    if runtime.runtime_flavor() != RuntimeFlavor::CurrentThread {
        return None;
    }
    let (report, reported) = channel();
    runtime.spawn(async move { report.send(thread::current().name().map(str::to_string)) });
    reported.recv_timeout(RUNTIME_TIMEOUT).ok()?
}

/// The running test in whose body the outermost closure on this thread's stack is written.
fn test_on_stack() -> Option<String> {
    let threads = fs::read_dir("/proc/self/task").ok()?.flatten();
    let names: Vec<Vec<u8>> =
        threads.filter_map(|thread| fs::read(thread.path().join("comm")).ok()).collect();
    let stack = Backtrace::force_capture().to_string();
    let mut functions = stack.lines().rev().filter_map(enclosing_function);
    let test = functions.find(|function| {
        let start = &function.as_bytes()[..function.len().min(THREAD_NAME_BYTES)];
        names.iter().any(|name| name.trim_ascii_end() == start)
    })?;
    is_listed(test).then(|| test.to_string())
}

/// Finds "api::crash" in a line of a backtrace such as "3: shop::api::crash::{{closure}}".
fn enclosing_function(line: &str) -> Option<&str> {
    let (_crate, path) = line.split_whitespace().nth(1)?.split_once("::")?;
    path.split_once("::{").map(|(function, _closure)| function)
}

/// Whether this program has a test of that name. The name of a helper function may begin like that
/// of a test in its module.
fn is_listed(test: &str) -> bool {
    let Some(program) = env::current_exe().ok().filter(|_| is_test_program()) else { return false };
    let list = std::process::Command::new(program).args(["--list", "--exact", test]).output();
    list.is_ok_and(|list| list.stdout.starts_with(format!("{test}: ").as_bytes()))
}
