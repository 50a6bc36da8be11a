//! Panics of a simulated run. Tokio catches a panic in a task, and nobody learns of it unless the
//! service asks for the result of the task.

use crate::process::Process;
use crate::repeat::Needs;
use crate::tokio_panics::Call;
use aftermath_core::hash::TraceHash;
use aftermath_core::hosts::Exit;
use aftermath_interpose::threads::is_helper;
use std::backtrace::Backtrace;
use std::cell::Cell;
use std::hash::{Hash, Hasher};
use std::panic::PanicHookInfo;
use std::sync::{Mutex, OnceLock, PoisonError};

pub(crate) struct Panic {
    /// A hash of its file, line and column.
    pub site: u64,
    pub text: String,
}

type Hook = Box<dyn Fn(&PanicHookInfo) + Send + Sync>;

/// The panics of tasks since the last question.
static PANICS: Mutex<Vec<Panic>> = Mutex::new(Vec::new());

thread_local! {
    /// Whether our hook has seen the panic that is about to unwind.
    static IS_NOTED: Cell<bool> = const { Cell::new(false) };
    /// The last panic of this thread outside a task.
    static LAST: Cell<Option<Panic>> = const { Cell::new(None) };
}

/// Notes all later panics of this process, besides printing them.
pub(crate) fn listen() {
    // The hook captures nothing, so that each process can have a copy of it.
    static PRINT: OnceLock<Hook> = OnceLock::new();
    PRINT.get_or_init(std::panic::take_hook);
    std::panic::set_hook(Box::new(|panic| {
        if !Process::is_dead_here() {
            Process::here().inspect(|process| note(process, panic));
            PRINT.get().inspect(|print| print(panic));
        }
    }));
}

fn note(process: &Process, panic: &PanicHookInfo) {
    // "panicked at src/queue.rs:10:5:\nindex out of bounds"
    let text = panic.to_string().replacen(":\n", ": ", 1);
    if !is_helper() {
        check_runtime(process, &text);
    }
    let mut site = TraceHash::default();
    panic.location().hash(&mut site);
    IS_NOTED.set(true);
    record(process, Panic { site: site.finish(), text });
}

/// Notes a panic that went to a hook of the service instead of ours. If that hook `exits`, the exit
/// stands for the panic.
pub(crate) fn note_if_hidden(process: &Process, exits: bool) {
    if IS_NOTED.take() || process.is_dead() {
        return;
    }
    let stack = aftermath_interpose::unsimulated(|| Backtrace::force_capture().to_string());
    // `resume_unwind` calls no hook, and is no new panic.
    if !stack.contains("panic_with_hook") {
        return;
    }
    if !is_helper() && stack.lines().any(is_block_in_place) {
        allow(process, Call::BlockInPlace);
    }
    if !exits {
        let text = "panicked under a panic hook of the service".to_string();
        record(process, Panic { site: 0, text });
    }
}

/// Whether a line of a backtrace, such as "7: tokio::task::block_in_place", is that function's.
fn is_block_in_place(line: &str) -> bool {
    let function = line.split_whitespace().nth(1).unwrap_or_default();
    // Type arguments may name functions of the service.
    let path = function.split('<').next().unwrap_or_default();
    path.starts_with("tokio::") && path.split("::").any(|name| name == "block_in_place")
}

fn record(process: &Process, panic: Panic) {
    if !is_helper() || process.has_own_runtime() && tokio::task::try_id().is_some() {
        PANICS.lock().unwrap_or_else(PoisonError::into_inner).push(panic);
    } else {
        let _ = LAST.try_with(|last| last.set(Some(panic)));
    }
}

/// Handles the panics that the simulation's runtime causes, and that of production would not.
pub(crate) fn check_runtime(process: &Process, text: &str) {
    if Needs::known().tokio_panics.is_none() {
        Needs::add(|needs| needs.asks_for_tokio_panics = true);
    }
    if let Some(call) = Needs::known().tokio_panics.as_ref().and_then(|known| known.call_in(text)) {
        allow(process, call);
    }
}

/// Repeats the run with a runtime that allows the call, or else refuses it. A call that would
/// panic in production too is left to the judge.
fn allow(process: &Process, call: Call) {
    match call {
        Call::BlockInPlace => {
            if aftermath_interpose::REPLACES {
                Needs::add(|needs| _ = needs.multi_thread.insert(process.name().to_string()));
            }
            process.refuse("`block_in_place`", "It needs Linux with glibc. Use `spawn_blocking`");
        }
        Call::NestedBlockOn if process.is_starting_the_run() => process.refuse(
            "`block_on` or a `#[tokio::main]` function within its runtime",
            "Add such a host with `system.program(name, |_| main())`",
        ),
        Call::Io if !aftermath_interpose::REPLACES => process.refuse(
            "a socket of tokio or `tokio::signal`",
            "In this build, use `aftermath::net` instead of `tokio::net`, and await \
             `Host::terminated` instead of a signal. A library that opens sockets itself needs \
             Linux with glibc",
        ),
        Call::NestedBlockOn | Call::Io => {}
    }
}

/// The panics of tasks since the last question.
pub(crate) fn take() -> Vec<Panic> {
    std::mem::take(&mut PANICS.lock().unwrap_or_else(PoisonError::into_inner))
}

/// The last panic of this helper outside a task.
pub(crate) fn last_here() -> Option<Panic> {
    LAST.take()
}

/// How a process ends whose `main` has panicked. A panic hook of the service may have hidden where.
pub(crate) fn exit(panic: Option<Panic>) -> (Exit, String) {
    let Panic { site, text } = panic.unwrap_or(Panic { site: 0, text: "panicked".to_string() });
    (Exit::Panic { site }, text)
}
