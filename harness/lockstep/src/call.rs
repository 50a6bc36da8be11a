//! A system call that has stopped, the memory that it points to, and its possible outcomes.
//! [`crate::calls`] shows how a call travels.

use aftermath_interpose::sockets::errno;
use aftermath_interpose::trace::step::Tracee;
use libc::{EINVAL, c_long};
use std::io::{self, ErrorKind};

pub const SECOND: i64 = 1_000_000_000;
pub const MILLISECOND: i64 = 1_000_000;
pub const MICROSECOND: i64 = 1_000;
pub const NANOSECOND: i64 = 1;

/// A system call at which a thread has stopped.
#[derive(Clone, Copy)]
pub struct Call {
    pub thread: Tracee,
    /// The first thread of its process.
    pub process: Tracee,
    /// The host of its process. It is `None` for the controller, which is the first process of the
    /// run, and for what that has started outside the hosts.
    pub host: Option<usize>,
    pub number: c_long,
    /// The raw arguments. A handler reads them by their C type, with [`Call::int`] and the like.
    pub args: [u64; 6],
}

/// What a handler has decided about one attempt at a call.
pub enum Outcome {
    /// The kernel makes the call. It takes no virtual time, and the thread goes on.
    Pass,
    /// The call has this result. It takes no virtual time, and the thread goes on.
    Unscheduled(i64),
    /// The call has this result, and is *scheduled*: it takes virtual time, counts for the hash of
    /// the run, and ends the turn of the thread, so that another may run.
    Done(i64),
    /// The call cannot end yet. It is tried again when its thread is woken.
    Blocked(OnSignal),
}

/// What a signal handler does to a blocked call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum OnSignal {
    /// The call fails with `EINTR` after the handler.
    FailsWithEintr,
    /// The call starts again if the handler has `SA_RESTART`, and otherwise fails with `EINTR`.
    Restarts,
    /// The call is not interrupted, and the handler runs only after it.
    KeepsWaiting,
}

/// Why a handler has no [`Outcome`].
pub enum Failure {
    /// The call fails with this error number, which the program sees.
    Errno(i32),
    /// What the process did that cannot be simulated, to follow its name.
    Refused(String),
    /// The thread has died.
    Gone,
}

pub type Result<T = Outcome> = std::result::Result<T, Failure>;

/// Lets the call fail with an error number.
pub fn fail<T>(number: i32) -> Result<T> {
    Err(Failure::Errno(number))
}

/// Ends the run, because the process has used `what` and that is not simulated.
pub fn refuse<T>(what: &str) -> Result<T> {
    Err(Failure::unsupported(what))
}

impl Failure {
    fn unsupported(what: &str) -> Failure {
        Failure::Refused(format!("used {what}, which is not simulated"))
    }

    /// An error of the tracer itself, which the program must not take for one of its call.
    pub fn untraceable(error: impl Into<io::Error>) -> Failure {
        Failure::Refused(format!("cannot be traced ({})", error.into()))
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Failure {
        match (error.kind(), error.raw_os_error()) {
            (ErrorKind::Unsupported, None) => Failure::unsupported(&error.to_string()),
            (_, Some(libc::ESRCH | libc::EPERM | libc::EMFILE | libc::ENOMEM)) => {
                Failure::untraceable(error)
            }
            _ => Failure::Errno(errno(&error)),
        }
    }
}

impl From<rustix::io::Errno> for Failure {
    fn from(error: rustix::io::Errno) -> Failure {
        io::Error::from(error).into()
    }
}

impl Call {
    /// An argument of type `int`, whose upper half is undefined.
    pub fn int(&self, index: usize) -> i32 {
        self.args[index] as i32
    }

    /// An argument of type `unsigned int` or `socklen_t`, whose upper half is undefined.
    pub fn uint(&self, index: usize) -> u32 {
        self.args[index] as u32
    }

    /// An argument of type `long` or `off_t`.
    pub fn long(&self, index: usize) -> i64 {
        self.args[index] as i64
    }

    /// An argument of type `size_t`.
    pub fn size(&self, index: usize) -> usize {
        self.args[index] as usize
    }

    /// An argument that is an address in the memory of the calling process. Null is 0.
    pub fn pointer(&self, index: usize) -> u64 {
        self.args[index]
    }

    /// The same call with another value of one argument, for the kernel to make.
    pub fn with_arg(mut self, index: usize, value: u64) -> Call {
        self.args[index] = value;
        self
    }

    /// Another call of the same thread, for the kernel to make.
    pub fn replaced_by(mut self, number: c_long, args: &[u64]) -> Call {
        self.args[..args.len()].copy_from_slice(args);
        Call { number, ..self }
    }

    /// Copies bytes out of the calling process. Like all access to its memory, this fails with
    /// `EFAULT` for a bad address.
    pub fn read_bytes(&self, at: u64, length: usize) -> Result<Vec<u8>> {
        /// No call that is read whole takes more.
        const LENGTH_MAX: usize = 16 << 20;
        if length > LENGTH_MAX {
            return fail(EINVAL);
        }
        let mut bytes = vec![0; length];
        self.thread.read_bytes(at, &mut bytes)?;
        Ok(bytes)
    }

    /// Reads an `int`.
    pub fn read_int(&self, at: u64) -> Result<i32> {
        let mut bytes = [0; 4];
        self.thread.read_bytes(at, &mut bytes)?;
        Ok(i32::from_ne_bytes(bytes))
    }

    /// Reads 64 bits, such as a pointer or a set of signals.
    pub fn read_word(&self, at: u64) -> Result<u64> {
        let [word] = self.thread.read(at)?;
        Ok(word as u64)
    }

    /// Writes an `int`, unless the pointer is null.
    pub fn write_int(&self, at: u64, value: i32) -> Result<()> {
        if at == 0 { Ok(()) } else { Ok(self.thread.write_bytes(at, &value.to_ne_bytes())?) }
    }

    /// Writes a struct as 64-bit words, unless the pointer is null.
    pub fn write_words(&self, at: u64, words: &[i64]) -> Result<()> {
        if at == 0 { Ok(()) } else { Ok(self.thread.write(at, words)?) }
    }

    /// Writes as many of the bytes as the `socklen_t` at `length_at` allows, and sets that to
    /// their full length. It does nothing if `at` is null.
    pub fn write_sized(&self, at: u64, length_at: u64, bytes: &[u8]) -> Result<()> {
        if at == 0 {
            return Ok(());
        }
        let room = usize::try_from(self.read_int(length_at)?).or(fail(EINVAL))?;
        self.thread.write_bytes(at, &bytes[..room.min(bytes.len())])?;
        self.write_int(length_at, bytes.len() as i32)
    }

    /// Reads a time in ns, or `None` for a null pointer. The `unit` is that of its fraction of a
    /// second: [`NANOSECOND`] for a `timespec`, and [`MICROSECOND`] for a `timeval`.
    pub fn read_time(&self, at: u64, unit: i64) -> Result<Option<i64>> {
        if at == 0 {
            return Ok(None);
        }
        let [seconds, rest] = self.thread.read(at)?;
        if seconds < 0 || !(0..SECOND / unit).contains(&rest) {
            return fail(EINVAL);
        }
        Ok(Some(seconds.saturating_mul(SECOND).saturating_add(rest * unit)))
    }
}

/// The two words of a `timespec` or a `timeval`. It is the inverse of [`Call::read_time`].
pub fn time_words(ns: i64, unit: i64) -> [i64; 2] {
    [ns.div_euclid(SECOND), ns.rem_euclid(SECOND) / unit]
}
