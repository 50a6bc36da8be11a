//! A process for each run.
//!
//! Tokio and other libraries keep counters for a whole process; `tokio::select!` draws from one. So
//! a run is the same each time only if it begins in a new process. A process also contains a
//! service that hangs, aborts or exits.
//!
//! The new process is the same program with the same arguments, or the same test of the same test
//! binary. It comes to the place where the service is described, [`Service::new`], as this one did,
//! because everything before it happens again. There it finds that it is asked for a run, makes it,
//! tells what it saw on its standard output, and ends. So nothing else is needed in a test, and in
//! a program `Service::new` must come before the command line is read.
//!
//! [`Service::new`]: crate::Service::new

use crate::output::Collector;
use crate::repeat::Needs;
use crate::run::{ControlPlan, ControlResult};
use crate::tokio_panics::TokioPanics;
use crate::{exit, globals, test_name, unavailable};
use aftermath_core::hosts::{Request, RunError, RunResult, Survey};
use aftermath_core::workload::Recorded;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::{Read, Write};
use std::net::Shutdown;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::process::{Command, Output};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::thread;

/// Tells a process that it is asked for a run, and of which service.
const ASKED: &str = "AFTERMATH_RUN";

/// Set to repeat the run of one seed. Then the output of the service is printed too.
const ONE_SEED: &str = "AFTERMATH_SEED";

/// Stands between the output of the service and the answer. It is not UTF-8, so that no text of a
/// host is taken for it.
const ANSWER: &[u8] = b"\n\xffaftermath run:";

/// They are the same for every run of this program, so only the first that panics asks for them.
static TOKIO_PANICS: OnceLock<TokioPanics> = OnceLock::new();

/// Values of options, by name.
pub(crate) type Given = BTreeMap<String, String>;

/// What a process returns of the run that it is asked for.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Wanted {
    /// A [`RunResult`] for inputs, and a [`Recorded`] for a workload.
    Result,
    /// A [`Survey`].
    Survey,
    /// A [`ControlResult`].
    Control(ControlPlan),
}

/// The result of a run.
pub(crate) trait Transferable: Serialize + DeserializeOwned + Send + 'static {
    /// The result of a run that the harness could not make.
    ///
    /// # Errors
    /// When this kind of result cannot say so.
    fn impossible(why: String) -> Result<Self, RunError>;

    /// Why the run seems to have failed for lack of a real server or a socket option, if it does.
    /// Call it in the process of the run.
    fn lack(&self) -> Option<String> {
        None
    }
}

impl Transferable for RunResult {
    fn impossible(why: String) -> Result<RunResult, RunError> {
        Ok(RunResult::impossible(why))
    }

    fn lack(&self) -> Option<String> {
        unavailable::explain(&self.ended, !self.outputs.is_empty() || self.pending.is_some())
    }
}

impl Transferable for Recorded {
    fn impossible(why: String) -> Result<Recorded, RunError> {
        Ok(Recorded { impossible: Some(why), ..Recorded::default() })
    }

    fn lack(&self) -> Option<String> {
        // The last operation is the final read. A service may answer that without its database, so
        // one of the operations with an argument, as writes have, must have succeeded too.
        let ends_well = self.history.last().is_some_and(|last| last.is_ok());
        let mut writes = self.history.iter().filter(|each| !each.call.value.is_null()).peekable();
        let has_served =
            ends_well && (writes.peek().is_none() || writes.any(|write| write.is_ok()));
        unavailable::explain(&self.ended, has_served)
    }
}

impl Transferable for Survey {
    fn impossible(why: String) -> Result<Survey, RunError> {
        Err(why.into())
    }
}

/// What the process of a run reports.
struct Answer<T> {
    seen: Result<T, RunError>,
    /// See [`Transferable::lack`].
    lack: Option<String>,
}

/// The same request without its faults; `None` if it has none.
fn without_faults(request: &Request) -> Option<Request> {
    let mut request = request.clone();
    let faults = match &mut request {
        Request::Inputs(plan) => std::mem::take(&mut plan.faults),
        Request::Load(plan) => std::mem::take(&mut plan.faults),
    };
    (!faults.is_empty()).then_some(request)
}

impl Transferable for ControlResult {
    fn impossible(why: String) -> Result<ControlResult, RunError> {
        Err(why.into())
    }
}

/// The way of a new process to a service.
#[derive(Clone, Debug)]
pub(crate) struct Way {
    service: String,
    /// The arguments of that process, or why there are none that lead to the service.
    arguments: Result<Vec<OsString>, String>,
    /// Whether the service was described within a tokio runtime.
    has_test_runtime: bool,
    /// The values of the service's options, which go with each request.
    pub options: Given,
    /// Whether the hosts of a run have shared their globals, without the test saying so.
    pub shares_globals: Arc<AtomicBool>,
}

impl Way {
    /// The way to a service that is described now, by this thread.
    pub fn here(name: &str) -> Way {
        let service = format!("`{name}` ({})", count_description());
        // The process of a run starts no further one.
        let is_run = std::env::var_os(ASKED).is_some();
        let arguments = if is_run { Ok(Vec::new()) } else { test_name::arguments() };
        Way {
            arguments: arguments.and_then(|arguments| check_unique(name, &service, arguments)),
            service,
            has_test_runtime: tokio::runtime::Handle::try_current().is_ok(),
            options: Given::new(),
            shares_globals: Arc::default(),
        }
    }

    /// The run that this process is asked for, if it is one of this service.
    pub fn asked(&self) -> Option<(Given, Wanted, Request)> {
        if std::env::var(ASKED).ok()? != self.service {
            return None;
        }
        let mut plan = Vec::new();
        std::io::stdin().read_to_end(&mut plan).ok()?;
        let (needs, asked) = postcard::from_bytes(&plan).ok()?;
        Needs::install(needs);
        Some(asked)
    }

    /// Makes a run in a new process.
    ///
    /// # Errors
    /// Returns an error if the child process exits without a result, or reports an error.
    pub fn run<T: Transferable>(&self, wanted: Wanted, request: &Request) -> Result<T, RunError> {
        let Answer { seen, lack } = self.ask::<T>(wanted, request)?;
        let Some(lack) = lack else { return seen };
        // A fault may be what made the service fail, and then that is a finding.
        let lack = match without_faults(request) {
            Some(control) => self.ask::<T>(wanted, &control)?.lack,
            None => Some(lack),
        };
        lack.map_or(seen, |why| Err(RunError::unsupported(why)))
    }

    fn ask<T: Transferable>(
        &self,
        wanted: Wanted,
        request: &Request,
    ) -> Result<Answer<T>, RunError> {
        if let Ok(asked) = std::env::var(ASKED) {
            answer::<T>(&Err(RunError::unsupported(format!(
                "the process for a run of service {asked} cannot reach it, because service {} runs \
                 first. Describe all services of a test before the first of them runs",
                self.service
            ))));
        }
        let arguments = self.arguments.as_ref().map_err(RunError::unsupported)?;
        let mut needs = Needs {
            virtual_counter: aftermath_interpose::counter::is_used(),
            has_test_runtime: self.has_test_runtime,
            tokio_panics: TOKIO_PANICS.get().cloned(),
            ..Needs::default()
        };
        let (output, end) = loop {
            let output = match self.start(arguments, wanted, request, &needs) {
                Ok(output) => output,
                Err(error) => {
                    let why = format!("cannot start a process for the run: {error}");
                    return Ok(Answer { seen: T::impossible(why), lack: None });
                }
            };
            let end = output.stdout.windows(ANSWER.len()).position(|bytes| bytes == ANSWER);
            match end.is_none().then(|| Needs::asked_in(&output.stdout)) {
                Some(Some(more)) => needs = more,
                _ => break (output, end),
            }
        };
        if let Some(known) = needs.tokio_panics {
            TOKIO_PANICS.get_or_init(|| known);
        }
        let (stdout, excused) = exit::split(&output.stdout[..end.unwrap_or(output.stdout.len())]);
        let text = stdout + &String::from_utf8_lossy(&output.stderr);
        if std::env::var_os(ONE_SEED).is_some() && !matches!(wanted, Wanted::Control(_)) {
            let (seed, faults) = match request {
                Request::Inputs(plan) => (plan.seed, &plan.faults),
                Request::Load(plan) => (plan.seed, &plan.faults),
            };
            let faults = if faults.is_empty() { "without" } else { "with" };
            println!("--- {}, seed {seed}, {faults} faults:", self.service);
            println!("{text}");
        }
        if let Some(Ok((shares_globals, seen, lack))) =
            end.map(|end| postcard::from_bytes(&output.stdout[end + ANSWER.len()..]))
        {
            self.shares_globals.fetch_or(shares_globals, Relaxed);
            return Ok(Answer { seen, lack });
        }
        let status = output.status;
        let last = last_lines(&text);
        let seen = match exit::undecided(status, &excused) {
            Some(why) => T::impossible(format!("{why}. Its last output:\n{last}")),
            None => Err(RunError::from(format!(
                "the process of the run exited without a result ({status}){}. Its last output:\n{last}",
                exit::likely_cause(status)
            ))),
        };
        Ok(Answer { seen, lack: None })
    }

    fn start(
        &self,
        arguments: &[OsString],
        wanted: Wanted,
        request: &Request,
        needs: &Needs,
    ) -> std::io::Result<Output> {
        let (stdin, theirs) = UnixStream::pair()?;
        let stdout = Collector::start()?;
        let stderr = Collector::start()?;
        let mut command = Command::new(std::env::current_exe()?);
        command
            .args(arguments)
            .env(ASKED, &self.service)
            // Otherwise glibc asks the system for each page of memory that the run needs.
            .env("MALLOC_ARENA_MAX", "1")
            .stdin(OwnedFd::from(theirs))
            .stdout(stdout.stream()?)
            .stderr(stderr.stream()?);
        // Otherwise addresses stay random, so that a service that depends on them is noticed.
        // Preempted threads contend for locks, and `parking_lot` then acts on their addresses.
        let mut process = if needs.own_parking_lot || crate::process::preempts(request) {
            aftermath_interpose::with_fixed_addresses(|| command.spawn())?
        } else {
            command.spawn()?
        };
        // It holds the other end of the socket.
        drop(command);
        let plan = postcard::to_vec(&(needs, (&self.options, wanted, request)))
            .expect("plain values can be written");
        // Beside reading, since the process may print before it reads.
        thread::scope(|scope| {
            scope.spawn(|| {
                let _ = (&stdin).write_all(&plan).and_then(|()| stdin.shutdown(Shutdown::Write));
                // The run cannot start the processes of its sources, sinks and clients itself.
                while let Some(child) = aftermath_interpose::next_child(&stdin) {
                    thread::spawn(child);
                }
            });
            let status = process.wait();
            // One of those may have inherited the other end.
            let _ = stdin.shutdown(Shutdown::Both);
            Ok(Output { status: status?, stdout: stdout.finish()?, stderr: stderr.finish()? })
        })
    }
}

/// Counts the services that this thread has described. A task counts its own instead, because it
/// may get another thread of tokio's pool in the next process.
fn count_description() -> u32 {
    thread_local! {
        static TASK: Cell<Option<tokio::task::Id>> = const { Cell::new(None) };
        static DESCRIBED: Cell<u32> = const { Cell::new(0) };
    }
    let task = test_name::task_on_pool();
    let earlier = if TASK.replace(task) == task { DESCRIBED.get() } else { 0 };
    DESCRIBED.set(earlier + 1);
    earlier + 1
}

/// Returns the arguments, unless they also lead to an earlier service with this name and number,
/// which would make the runs of this one. Only tasks on tokio's pool are checked for that.
fn check_unique(
    name: &str,
    service: &str,
    arguments: Vec<OsString>,
) -> Result<Vec<OsString>, String> {
    static WAYS: Mutex<BTreeSet<(String, Vec<OsString>)>> = Mutex::new(BTreeSet::new());
    let mut ways = WAYS.lock().unwrap_or_else(PoisonError::into_inner);
    if ways.insert((service.to_string(), arguments.clone())) || test_name::task_on_pool().is_none()
    {
        return Ok(arguments);
    }
    Err(format!(
        "two tasks of this test describe a service called `{name}`, and a run cannot tell them \
         apart. Describe all services in one place, before the first of them runs"
    ))
}

/// Tells the process that asked for a run how it went, and ends.
pub(crate) fn answer<T: Transferable>(seen: &Result<T, RunError>) -> ! {
    let lack = seen.as_ref().ok().and_then(T::lack);
    let seen = postcard::to_vec(&(globals::are_shared_by_default(), seen, lack))
        .expect("plain values can be written");
    let told = exit::write_out(&[ANSWER, &seen].concat());
    // After an aborted run, the exit handlers would meet the globals of a host.
    if aftermath_interpose::globals::current().is_isolated {
        aftermath_interpose::end_program(told.is_err().into());
    }
    std::process::exit(i32::from(told.is_err()))
}

fn last_lines(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(20)..].join("\n")
}
