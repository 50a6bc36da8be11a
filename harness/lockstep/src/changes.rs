//! Spares the scheduler from looking at the network and at all pipes after every turn.
//!
//! That look costs more than most calls do, and most calls only wait. So each attempt at a call
//! notes what it may have changed. A call that is not known to be harmless may have changed
//! everything.

use crate::call::{Call, Outcome};
use crate::file::Kind;
use crate::thread::Wait;
use aftermath_interpose::trace::arch::calls::*;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What may have changed since the tracer last looked at it.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Changes {
    network: bool,
    streams: bool,
    /// The virtual ms to which the network has advanced.
    network_ms: u64,
    /// Whether a process has used inotify, which also reports the calls that do not stop.
    pub has_inotify: bool,
}

impl Changes {
    pub fn suspect_all(&mut self) {
        self.network = true;
        self.streams = true;
    }

    /// Notes what an attempt at a call may have changed, or will change if the kernel is to make it.
    pub fn note(&mut self, call: &Call, wait: &Wait, outcome: &Outcome) {
        // If another thread has closed the descriptor meanwhile, the file ends with the call.
        if wait.file.as_ref().is_some_and(|file| Arc::strong_count(file) == 1) {
            self.suspect_all();
        }
        let found_nothing = match *outcome {
            Outcome::Done(result) => result == i64::from(-EAGAIN),
            Outcome::Blocked(_) => wait.moved == 0,
            Outcome::Pass | Outcome::Unscheduled(_) => false,
        };
        match (Direction::of(call), wait.file.as_ref().map(|file| &file.kind)) {
            (Some(Direction::In), Some(Kind::Socket(_))) if found_nothing => {}
            (Some(_), Some(Kind::Socket(_))) => self.network = true,
            (Some(Direction::In), Some(Kind::Disk(_))) => {}
            _ if is_passive(call.number) => {}
            _ => self.suspect_all(),
        }
    }

    /// Whether the network must advance to this ms. If so, the caller must let it.
    pub fn take_network(&mut self, now_ms: u64) -> bool {
        let has_time_passed = std::mem::replace(&mut self.network_ms, now_ms) != now_ms;
        std::mem::take(&mut self.network) || has_time_passed
    }

    /// Whether a real descriptor may have a new event. If so, the caller must look for it.
    pub fn take_streams(&mut self) -> bool {
        std::mem::take(&mut self.streams) || self.has_inotify
    }
}

/// The direction of a call that reads or writes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    In,
    Out,
}

impl Direction {
    pub fn of(call: &Call) -> Option<Direction> {
        match call.number {
            SYS_read | SYS_readv | SYS_pread64 | SYS_recvfrom | SYS_recvmsg => Some(Direction::In),
            SYS_write | SYS_writev | SYS_sendto | SYS_sendmsg => Some(Direction::Out),
            _ => None,
        }
    }
}

/// Whether a call only waits, wakes threads or looks at something.
pub fn is_passive(number: c_long) -> bool {
    matches!(
        number,
        SYS_futex
            | SYS_sched_yield
            | SYS_nanosleep
            | SYS_clock_nanosleep
            | SYS_clock_gettime
            | SYS_poll
            | SYS_ppoll
            | SYS_select
            | SYS_pselect6
            | SYS_epoll_ctl
            | SYS_epoll_wait
            | SYS_epoll_pwait
            | SYS_epoll_pwait2
            | SYS_fstat
            | SYS_newfstatat
            | SYS_statx
            | SYS_sysinfo
    )
}
