//! The sandbox of a run: new user, network, PID, IPC and mount namespaces. Its only network is its
//! own loopback, so the engine, which asks for no password, cannot be reached from the machine.
//!
//! ```text
//!  aftermath ─┬─ guard                                     removes the processes and the folder
//!             └─ sandbox ── process 1 ── runner ─┬─ engine
//!                                                └─ consumer
//! ```
//!
//! Process 1 covers the machine's files. The runner has the source and the proxies, and makes the run.
//!
//! | module | contents |
//! |---|---|
//! | `exchange` | the request that goes into the sandbox, and the response that comes out |
//! | `places` | what the cover of the machine's files must know of a run |
//! | `inside` | the entry points of the three processes |

pub mod exchange;
pub mod inside;
pub mod places;

use crate::cluster::machine;
use crate::error::{Error, Result};
use crate::isolation::CoverRequest;
use crate::os::guard::Guard;
use crate::os::process::Process;
use crate::os::spawn::subprocess;
use exchange::{FILES, Job, Request, Response};
use std::fs;
use std::io;
use std::sync::OnceLock;

const LOG: &str = "sandbox.txt";

/// Makes a sandbox without a run, once in the life of this process.
///
/// # Errors
/// Returns why this machine does not allow it, with the remedies.
pub fn probe() -> Result<()> {
    static RESULT: OnceLock<Result<()>> = OnceLock::new();
    let attempt = || {
        let mut guard = prepare_folder(None, places::cover(None)?)?;
        let Err(end) = start(&mut guard)?.wait() else { return Ok(()) };
        let output = fs::read_to_string(guard.folder().join(LOG)).unwrap_or_default();
        // A seccomp filter may kill the caller of `unshare`, which then writes nothing.
        let why = if output.is_empty() { end.to_string() } else { output.trim_end().to_string() };
        Err(Error::Setup(machine::explain_for_engine(&why)))
    };
    RESULT.get_or_init(attempt).clone()
}

/// Makes one run.
pub fn run(job: Job, cover: CoverRequest) -> Result<Response> {
    let mut guard = prepare_folder(Some(job), cover)?;
    let ending = start(&mut guard)?.wait();
    ending.map_err(|end| Error::Harness(format!("the sandbox of the run failed ({end})")))?;
    let response = exchange::read_response(guard.folder());
    response.map_err(|error| Error::Harness(format!("cannot read the result of the run: {error}")))
}

fn prepare_folder(job: Option<Job>, mut cover: CoverRequest) -> Result<Guard> {
    let prepare = || {
        let guard = Guard::start(&std::env::temp_dir())?;
        cover.passed.insert(guard.folder().canonicalize()?.join(FILES));
        let request = Request {
            user: nix::unistd::geteuid().as_raw(),
            group: nix::unistd::getegid().as_raw(),
            working_folder: std::env::current_dir().ok().map(Into::into),
            cover,
            job,
        };
        exchange::write_request(guard.folder(), &request)?;
        Ok(guard)
    };
    prepare().map_err(cannot_start)
}

fn start(guard: &mut Guard) -> Result<Process> {
    let mut command = subprocess(inside::SANDBOX);
    command.current_dir(guard.folder());
    let log = guard.folder().join(LOG);
    Process::start(&command, &log, guard).map_err(cannot_start)
}

fn cannot_start(error: io::Error) -> Error {
    Error::Harness(format!("cannot start the sandbox of the run: {error}"))
}
