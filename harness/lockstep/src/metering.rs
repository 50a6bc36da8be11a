//! Measures the CPU time of the programs of hosts, and counts the bytes that they write.
//!
//! Only one thread runs at a time, so what the CPU clock of a process gains in a turn belongs to the
//! thread that had the turn. If computing is charged, the clock is read at each call. Otherwise it is
//! read once in each period in which the process runs, and the run does not depend on it.

use crate::accounts::period_of;
use crate::call::{Call, MICROSECOND};
use crate::file::Inode;
use crate::points::path_of;
use crate::thread::Origin;
use crate::world::World;
use aftermath_interpose::trace::step::Tracee;
use libc::{STDERR_FILENO, STDOUT_FILENO, c_int};

/// Less work than this is carried over to the thread's next call, or else left out of the samples.
pub const LEAST_NS: i64 = 100 * MICROSECOND;

impl World {
    /// The host of a process, if that process is measured.
    pub fn metered_host(&self, process: Tracee) -> Option<usize> {
        let process = self.processes.get(&process)?;
        let is_program = process.origin == Origin::Program && !process.runs_agent_code;
        process.host.filter(|host| is_program && self.accounts.hosts.contains(host))
    }

    /// The number of cores that a process sees.
    pub fn visible_cores(&self, process: Tracee) -> u32 {
        self.metered_host(process).map_or(1, |_| self.accounts.cores.clamp(1, u64::BITS))
    }

    /// Notes that a thread is about to run.
    pub fn start_meter(&mut self, id: Tracee, process: Tracee) {
        let is_charged = self.accounts.computing.is_some();
        if !is_charged && !self.accounts.measures_cpu {
            return;
        }
        let period = period_of(self.time.now);
        if let Some((runner, since)) = self.processes[&process].meter.runner
            && (if is_charged { runner != id } else { since != period })
        {
            self.measure(process);
        }
        self.process(process).meter.runner = Some((id, period));
    }

    /// Reads the clock of a process, and gives what it has gained to the thread that has run.
    pub fn measure(&mut self, process: Tracee) {
        let work_ns = self.read_meter(process);
        self.book(process, work_ns);
    }

    /// The work of a process since the last reading. It is negative if its stops were cheap.
    pub fn read_meter(&mut self, process: Tracee) -> i64 {
        if self.metered_host(process).is_none() || self.processes[&process].meter.runner.is_none() {
            return 0;
        }
        let Some(now_ns) = process.cpu_ns() else { return 0 };
        let meter = &mut self.process(process).meter;
        let cpu_ns = now_ns - std::mem::replace(&mut meter.read_ns, now_ns);
        let stops = std::mem::take(&mut meter.stops);
        if self.accounts.computing.is_some() && stops > 0 {
            self.accounts.stop_cost.learn(cpu_ns, stops);
        }
        cpu_ns - stops * self.accounts.stop_cost.ns()
    }

    /// Gives some work to the thread of a process that has run last.
    pub fn book(&mut self, process: Tracee, work_ns: i64) {
        let Some(host) = self.metered_host(process) else { return };
        let Some((runner, period)) = self.processes[&process].meter.runner else { return };
        if self.accounts.computing.is_none() {
            if work_ns >= LEAST_NS {
                self.accounts.sample(host, period).cpu_ns += work_ns as u64;
            }
        } else if let Some(thread) = self.threads.get_mut(&runner) {
            // A cheap stop makes up for a dear one, but a thread cannot save up.
            thread.meter.owed_ns = (thread.meter.owed_ns + work_ns).max(-LEAST_NS);
        }
    }

    /// Counts the bytes that a call has written to the file `fd`.
    pub fn count_written(&mut self, call: &Call, fd: c_int, inode: Inode, bytes: u64) {
        let Some(host) = self.metered_host(call.process) else { return };
        let is_log = [STDOUT_FILENO, STDERR_FILENO].contains(&fd)
            && path_of(call, fd).is_some_and(|path| path.extension() == Some("log".as_ref()));
        if !is_log {
            self.accounts.sample(host, self.time.now).written_bytes += bytes;
        }
        if self.accounts.computing.is_some() {
            let disk = self.accounts.disks.entry(host).or_default();
            *disk.unsynced.entry(inode).or_default() += bytes;
        }
    }
}
