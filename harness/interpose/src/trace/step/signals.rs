//! The signals of a stopped thread. In a set of them, signal 1 is the lowest bit.

use super::{Tracee, checked};
use libc::*;
use std::io;

/// A `siginfo_t`, which starts with the signal, an error number and a code.
type Info = [c_int; 32];

const GET_MASK: c_uint = 0x420a;
const SET_MASK: c_uint = 0x420b;

impl Tracee {
    pub fn blocked_signals(self) -> io::Result<u64> {
        // SAFETY: it writes a set of this size.
        unsafe { self.get(GET_MASK, size_of::<u64>()) }
    }

    pub fn block_signals(self, set: u64) -> io::Result<()> {
        // SAFETY: the kernel only reads the set.
        checked(unsafe { ptrace(SET_MASK, self.0, size_of::<u64>(), &raw const set) }).map(drop)
    }

    /// The signals that wait for its process, or else for the thread itself.
    pub fn pending_signals(self, of_process: bool) -> io::Result<u64> {
        Ok(self.queued_signals(of_process)?.iter().fold(0, |set, (it, _)| set | 1 << (it - 1)))
    }

    /// The same as a list, each with the id of its timer if it has one.
    pub fn queued_signals(self, of_process: bool) -> io::Result<Vec<(c_int, Option<c_int>)>> {
        let mut queued = Vec::new();
        let mut info: Info = [0; 32];
        for offset in 0u64.. {
            // A `ptrace_peeksiginfo_args` for one entry.
            let wanted = [offset, u64::from(of_process) | 1 << 32];
            // SAFETY: the kernel reads `wanted`, and writes one entry to `info`.
            let count =
                unsafe { ptrace(PTRACE_PEEKSIGINFO, self.0, &raw const wanted, &raw mut info) };
            if checked(count)? == 0 {
                break;
            }
            queued.push((info[0], (info[2] == SI_TIMER).then_some(info[4])));
        }
        Ok(queued)
    }

    /// Sends a signal to this thread of a process.
    pub fn signal(self, process: Tracee, signal: c_int) -> io::Result<()> {
        // SAFETY: it touches no memory.
        checked(unsafe { syscall(SYS_tgkill, process.0, self.0, signal) }).map(drop)
    }

    /// Sends the signal of a timer to this process, or to one of its threads.
    pub fn signal_expiry(
        self,
        thread: Option<Tracee>,
        signal: c_int,
        (timer, value): (c_int, i64),
    ) -> io::Result<()> {
        let mut info: Info = [0; 32];
        let [low, high] = [value, value >> 32].map(|it| it as _);
        info[..8].copy_from_slice(&[signal, 0, SI_TIMER, 0, timer, 0, low, high]);
        // SAFETY: the kernel only reads `info`.
        let sent = unsafe {
            match thread {
                Some(it) => syscall(SYS_rt_tgsigqueueinfo, self.0, it.0, signal, &raw const info),
                None => syscall(SYS_rt_sigqueueinfo, self.0, signal, &raw const info),
            }
        };
        checked(sent).map(drop)
    }
}
