//! Needs of a service that show only while it runs. The run then starts again, in a new process.

use crate::exit;
use crate::tokio_panics::TokioPanics;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::sync::OnceLock;

/// Comes before the needs on the standard output. It is not UTF-8, unlike the text of a host.
const REPEAT: &[u8] = b"\n\xffaftermath repeat:";

static KNOWN: OnceLock<Needs> = OnceLock::new();

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Needs {
    /// The hosts that call `block_in_place`, which needs a multi-thread runtime.
    pub multi_thread: BTreeSet<String>,
    /// Whether threads wait for a lock of `parking_lot` in a static, so that each process needs its
    /// own table of waiters. Only a shared table lets a host wake a thread of another.
    pub own_parking_lot: bool,
    /// Whether the service may tell the time by the processor's time stamp counter.
    pub virtual_counter: bool,
    /// Whether the test has built a tokio runtime of its own before the run.
    pub has_test_runtime: bool,
    /// Whether a host has panicked while `tokio_panics` was unknown. The next process finds them
    /// out instead of making the run.
    pub asks_for_tokio_panics: bool,
    /// The panics that are no bug of the service.
    pub tokio_panics: Option<TokioPanics>,
}

impl Needs {
    /// Those that this run was started with.
    pub fn known() -> &'static Needs {
        KNOWN.get_or_init(Needs::default)
    }

    /// Call it in the process of a run, before the run begins.
    pub fn install(self) {
        if KNOWN.get_or_init(|| self).asks_for_tokio_panics {
            Needs::add(|needs| {
                needs.asks_for_tokio_panics = false;
                needs.tokio_panics = Some(TokioPanics::provoke());
            });
        }
    }

    /// Ends this process and has the run repeated, unless the need is known.
    pub fn add(change: impl FnOnce(&mut Needs)) {
        let mut needs = Needs::known().clone();
        change(&mut needs);
        if needs != *Needs::known() {
            let needs = postcard::to_vec(&needs).expect("plain values can be written");
            let written =
                aftermath_interpose::unsimulated(|| exit::write_out(&[REPEAT, &needs].concat()));
            aftermath_interpose::end_program(written.is_err().into());
        }
    }

    /// Those with which the run that printed this must be repeated.
    pub fn asked_in(stdout: &[u8]) -> Option<Needs> {
        let at = stdout.windows(REPEAT.len()).rposition(|bytes| bytes == REPEAT)?;
        postcard::from_bytes(&stdout[at + REPEAT.len()..]).ok()
    }
}
