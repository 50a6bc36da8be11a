//! A host whose `main` blocks: it runs on a thread, and the process ends when it returns.

use crate::panics;
use crate::process::Process;
use crate::task::{Task, outcome};
use aftermath_interpose::threads::{run_exit_handlers, spawn_local};
use std::future::{pending, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use tokio::runtime::Builder;
use tokio::task::LocalSet;

/// The fewest with which one task can block while another runs.
const WORKERS: usize = 2;

pub(crate) fn blocking(main: impl FnOnce() -> Result<(), String> + 'static) -> Task {
    Box::pin(async {
        let process = Process::here().expect("a host runs in a process");
        if aftermath_interpose::REPLACES {
            process.note_own_runtime();
            spawn_local(move || {
                let result = catch_unwind(AssertUnwindSafe(main));
                let (exit, why) =
                    result.map_or_else(|_| panics::exit(panics::last_here()), outcome);
                run_exit_handlers();
                process.exit(exit, why);
            });
        } else {
            process.refuse("`System::program`", "It needs Linux with glibc. Use `System::host`");
        }
        pending().await
    })
}

/// Runs `main` as `#[tokio::main]` does. It can still call `spawn_local`.
pub(crate) fn multi_thread(main: impl FnOnce() -> Task + 'static) -> Task {
    blocking(|| {
        let runtime = Builder::new_multi_thread().worker_threads(WORKERS).enable_all().build();
        runtime.expect("a runtime needs nothing from the real system").block_on(async {
            let mut local = LocalSet::new();
            let mut main = main();
            // Within `run_until`, tokio would forbid `block_in_place`.
            let _within = local.enter();
            poll_fn(|cx| {
                let _ = Pin::new(&mut local).poll(cx);
                main.as_mut().poll(cx)
            })
            .await
        })
    })
}
