//! The tracer as a process of its own: around an engine that can lose power, and as a trial of
//! whether this machine allows tracing.

use crate::disk::{Device, Durable, Model};
use crate::error::{Error, Result};
use crate::os::identity::Identity;
use crate::os::spawn::subprocess;
use aftermath_interpose::trace::{Begun, Clock, Cut, Observer, SyncCall, Tracer, Watch};
use nix::sys::signal::{SigSet, Signal};
use std::ffi::OsString;
use std::os::unix::process::ExitStatusExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::mpsc::{Sender, channel};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};
use std::time::UNIX_EPOCH;
use std::{fs, io, thread};

pub const PART: &str = "real-tracer";

const TRY_SYNCS: &str = "--try-syncs";
const TRY_CLOCKS: &str = "--try-clocks";
const TRIAL_STEP_S: u64 = 1_000_000;

/// The folders that are never on the disk of a server, unless its own folders lie in them.
const OTHER_FILE_SYSTEMS: [&str; 5] = ["/dev", "/proc", "/run", "/sys", "/tmp"];

/// Makes the tracer of an engine flush its files.
pub const FLUSH: rustix::process::Signal = rustix::process::Signal::USR1;

/// The file in the store that has the tracer's error.
pub const FAILURE: &str = "failure";

/// Tries once whether this machine can follow syncs, or else change clocks.
///
/// # Errors
/// Returns why it cannot, to follow "cannot be injected here: ".
pub fn probe(clocks: bool) -> Result<()> {
    static RESULTS: [OnceLock<Result<()>>; 2] = [OnceLock::new(), OnceLock::new()];
    let attempt = || {
        if !clocks && fs::metadata(std::env::temp_dir()).is_ok_and(|it| it.created().is_err()) {
            return Err(Error::Setup(
                "the file system of `TMPDIR` does not record when a file was created; set \
                        `TMPDIR` to a folder on ext4, XFS or btrfs"
                    .to_string(),
            ));
        }
        let trial = subprocess(PART).arg(if clocks { TRY_CLOCKS } else { TRY_SYNCS }).output();
        let why = match trial {
            Ok(trial) if trial.status.success() => return Ok(()),
            Ok(trial) => String::from_utf8_lossy(&trial.stderr).trim().to_string(),
            Err(error) => error.to_string(),
        };
        let machine = if clocks { "x86_64" } else { "x86_64 or aarch64" };
        Err(Error::Setup(format!(
            "aftermath cannot trace its own children ({why}); it needs Linux 5.3 on {machine} with \
             seccomp and ptrace, `kernel.yama.ptrace_scope` of at most 1, and no debugger around it"
        )))
    };
    RESULTS[usize::from(clocks)].get_or_init(attempt).clone()
}

/// The same command, with the syncs of the folder `data` copied to `store`.
pub fn around(command: &Command, data: &Path, store: &Path) -> io::Result<Command> {
    let mut traced = subprocess(PART);
    traced.args([data.canonicalize()?, store.into()]).arg(command.get_program());
    traced.args(command.get_args());
    traced.envs(command.get_envs().map(|(name, value)| (name, value.unwrap_or_default())));
    command.get_current_dir().into_iter().for_each(|folder| _ = traced.current_dir(folder));
    Ok(traced)
}

/// Whether a sync concerns the disk that has these folders.
pub fn is_within(sync: &SyncCall, folders: &[PathBuf]) -> bool {
    let path = match sync {
        SyncCall::File { path, .. }
        | SyncCall::Unlinked { path, .. }
        | SyncCall::AsyncWrite(path)
        | SyncCall::FileSystem(path) => path,
        SyncCall::Everything => return true,
    };
    let target = match resolve(path) {
        Ok(target) => target,
        // Copying it then ends the run with this error. Ignoring the sync would accuse the server.
        Err(error) => return error.kind() == io::ErrorKind::PermissionDenied,
    };
    // On a real machine, the data may share its file system with any folder but these.
    let shares_file_system = matches!(sync, SyncCall::FileSystem(_))
        && target.is_absolute()
        && !OTHER_FILE_SYSTEMS.iter().any(|folder| target.starts_with(folder));
    shares_file_system || folders.iter().any(|folder| target.starts_with(folder))
}

/// The path of a file as the traced process sees it, if `path` is the link of a descriptor.
pub fn resolve(path: &Path) -> io::Result<PathBuf> {
    if path.starts_with("/proc") { fs::read_link(path) } else { Ok(path.into()) }
}

struct Engine {
    /// The disk with its folder; a trial has none.
    disk: Option<(Arc<Mutex<Device>>, PathBuf)>,
    exits: Sender<io::Result<(u32, ExitStatus)>>,
}

impl Engine {
    fn device(&self) -> Option<MutexGuard<'_, Device>> {
        self.disk.as_ref().map(|(device, _)| device.lock().expect("no panic"))
    }
}

impl Observer for Engine {
    fn begin_sync(&mut self, sync: &SyncCall) -> io::Result<Begun> {
        let ticket = match &self.disk {
            Some((device, data)) if is_within(sync, std::slice::from_ref(data)) => {
                device.lock().expect("no panic").begin_sync(sync, Model::Ext4)?
            }
            _ => None,
        };
        Ok(Begun { ticket, ..Begun::default() })
    }

    fn end_sync(&mut self, ticket: u64) -> io::Result<()> {
        self.device().map_or(Ok(()), |mut device| device.end_sync(ticket))
    }

    fn note_cut(&mut self, cut: &Cut) -> io::Result<()> {
        self.device().map_or(Ok(()), |mut device| device.note_cut(cut))
    }

    fn exited(&mut self, id: u32, status: ExitStatus) {
        let _ = self.exits.send(Ok((id, status)));
    }

    fn failed(&mut self, error: io::Error) {
        let _ = self.exits.send(Err(error));
    }
}

pub fn main(mut arguments: impl Iterator<Item = OsString>) -> io::Result<()> {
    let first = arguments.next().unwrap_or_default();
    if first == TRY_SYNCS || first == TRY_CLOCKS {
        return trial(first == TRY_CLOCKS);
    }
    let data = PathBuf::from(first);
    let store = PathBuf::from(arguments.next().unwrap_or_default());
    let mut command = Command::new(arguments.next().unwrap_or_default());
    let status = run_engine(command.args(arguments), data, &store);
    let status =
        status.inspect_err(|error| _ = fs::write(store.join(FAILURE), error.to_string()))?;
    std::process::exit(status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)));
}

fn run_engine(command: &mut Command, data: PathBuf, store: &Path) -> io::Result<ExitStatus> {
    let signals = SigSet::from_iter([Signal::SIGINT, Signal::SIGUSR1]);
    signals.thread_block()?;
    let durable = Durable::open(vec![data.clone()], store.into())?;
    let disk = Arc::new(Mutex::new(Device::new(durable)));
    let (exits, exited) = channel();
    let observer = Engine { disk: Some((Arc::clone(&disk), data)), exits: exits.clone() };
    let tracer =
        Tracer::start(Watch { syncs: true, ..Watch::default() }, Clock::default(), observer)?;
    let engine = tracer.spawn(command)?;
    let identity = Identity::of(engine);
    thread::spawn(move || {
        while let Ok(signal) = signals.wait() {
            if signal == Signal::SIGINT {
                identity
                    .into_iter()
                    .for_each(|engine| _ = engine.signal(rustix::process::Signal::INT));
            } else if let Err(error) = disk.lock().expect("no panic").flush() {
                let _ = exits.send(Err(error));
            }
        }
    });
    let end = exited.iter().find(|exit| !exit.as_ref().is_ok_and(|(id, _)| *id != engine));
    end.expect("the tracer never ends").map(|(_, status)| status)
}

/// Runs a script that makes a sync, which needs no disk, and prints the date.
fn trial(clocks: bool) -> io::Result<()> {
    let (exits, exited) = channel();
    let clock = Clock { step_ns: TRIAL_STEP_S as i64 * 1_000_000_000, ..Clock::default() };
    let watch = Watch { syncs: true, clocks, waits: clocks, ..Watch::default() };
    let tracer = Tracer::start(watch, clock, Engine { disk: None, exits })?;
    let (output, writer) = io::pipe()?;
    let mut command = Command::new("/bin/sh");
    command.args(["-c", "sync /proc/self/status 2>/dev/null; date +%s"]);
    let id = tracer.spawn(command.stdout(writer).stderr(Stdio::null()))?;
    drop(command);
    let printed = io::read_to_string(output)?;
    while exited.recv().map_err(io::Error::other)??.0 != id {}
    let now = UNIX_EPOCH.elapsed().map_err(io::Error::other)?.as_secs();
    match printed.trim().parse::<u64>() {
        Ok(shown) if !clocks || shown > now + TRIAL_STEP_S / 2 => Ok(()),
        Ok(_) => Err(io::Error::other("`date` did not see the changed clock")),
        Err(_) => Err(io::Error::other("`date` did not run")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn syncfs_reaches_the_disk_only_from_its_file_system() {
        let folders = [PathBuf::from("/run/aftermath/n1")];
        let reaches = |path: &str| is_within(&SyncCall::FileSystem(path.into()), &folders);
        assert_eq!(["/run/aftermath/n1/log", "/", "/var"].map(reaches), [true; 3]);
        assert_eq!(
            ["/dev/shm/a", "/tmp", "/run/aftermath/shared", "pipe:[7]"].map(reaches),
            [false; 4]
        );
    }
}
