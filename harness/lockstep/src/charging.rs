//! Lets computing and large syncs take virtual time, if the run asks for that.
//!
//! A thread computes at once, in real time. Its next call is then held back until that work would
//! have ended on the [processor](crate::processor) of its host. Others learn of a result through a
//! call, so they learn of it at the right time, and a crash in between undoes it.
//!
//! Measured times differ between runs, and all else follows from them. So a run that gets the same
//! charges at the same calls repeats.

use crate::call::{Call, MICROSECOND, SECOND};
use crate::file::Inode;
use crate::metering::LEAST_NS;
use crate::processor::Processor;
use crate::watchers::lock;
use crate::world::World;
use aftermath_core::computing::Charge;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::step::Tracee;

/// A thread reads the clock without a stop again after so many readings with no work between them.
const CLOCK_READS_MAX: u32 = 8;

/// A thread that works this long for each of its calls is not busy waiting, ns.
const WORK_PER_CALL_NS: i64 = 2 * MICROSECOND;

/// The programs whose threads compute under one lock, by the start of their file's name. They release
/// that lock before each call, so their held calls would otherwise overlap.
const SERIAL_PROGRAMS: [&str; 2] = ["python", "ruby"];

/// Whether a process that has just loaded a program computes in one thread at a time.
pub fn is_serial(process: Tracee) -> bool {
    let program = std::fs::read_link(process.file("exe")).unwrap_or_default();
    let name = program.file_name().unwrap_or_default().to_string_lossy();
    SERIAL_PROGRAMS.iter().any(|start| name.starts_with(start))
}

impl World {
    /// The host of a thread whose work takes time.
    fn charged_host(&self, id: Tracee) -> Option<usize> {
        self.accounts.computing?;
        self.metered_host(self.threads[&id].process)
    }

    /// Whether a thread's next reading of the clock must stop, so that it shows the thread's work.
    pub fn needs_fresh_time(&self, id: Tracee) -> bool {
        self.charged_host(id).is_some() && self.threads[&id].meter.clock_reads < CLOCK_READS_MAX
    }

    /// Whether a thread that has just entered a call must first finish its work.
    pub fn starts_computing(&mut self, id: Tracee) -> bool {
        let process = self.threads[&id].process;
        let number = self.threads[&id].registers.number();
        let Some(host) = self.charged_host(id) else {
            // The clock of a process goes with it.
            if number == SYS_exit_group {
                self.measure(process);
            }
            return false;
        };
        self.measure(process);
        let work_ns = self.next_charge(id);
        let thread = self.thread(id);
        let reads_clock = matches!(number, SYS_clock_gettime | SYS_gettimeofday | SYS_time);
        if reads_clock && work_ns == 0 {
            thread.meter.clock_reads += 1;
        } else {
            thread.meter.clock_reads = 0;
        }
        if work_ns == 0 {
            return false;
        }
        thread.meter.owed_ns = 0;
        thread.meter.is_held = true;
        if work_ns > thread.idle_calls * WORK_PER_CALL_NS {
            thread.idle_calls = 0;
        }
        let now_ns = self.time.now;
        let owner = if self.processes[&process].meter.is_serial { process } else { id };
        let accounts = &mut self.accounts;
        let charge = Charge { call: accounts.calls, at_ns: now_ns as u64, work_ns: work_ns as u64 };
        accounts.charges.push(charge);
        accounts.sample(host, now_ns).cpu_ns += charge.work_ns;
        let cores = accounts.computing.map_or(1, |computing| computing.cores);
        let processor = accounts.processors.entry(host).or_insert_with(|| Processor::new(cores));
        processor.start(id, owner, work_ns, now_ns);
        true
    }

    /// Counts a call, and returns the work that is charged before it.
    fn next_charge(&mut self, id: Tracee) -> i64 {
        let accounts = &mut self.accounts;
        accounts.calls += 1;
        let now_ns = self.time.now as u64;
        match accounts.earlier.front().copied() {
            Some(next) if accounts.calls < next.call && now_ns <= next.at_ns => return 0,
            Some(next) if (accounts.calls, now_ns) == (next.call, next.at_ns) => {
                accounts.earlier.pop_front();
                return next.work_ns as i64;
            }
            // This run differs from the earlier one.
            _ => accounts.earlier.clear(),
        }
        let owed_ns = self.threads[&id].meter.owed_ns;
        if owed_ns < LEAST_NS {
            return 0;
        }
        self.accounts.speed.follow(owed_ns);
        owed_ns
    }

    /// Whether the work of a thread has not ended yet.
    pub fn is_computing(&self, id: Tracee) -> bool {
        self.threads[&id].meter.is_held && self.accounts.processors.values().any(|it| it.has(id))
    }

    /// Wakes the threads whose work has ended.
    pub fn finish_work(&mut self) {
        let is_frozen = |id: Tracee| {
            // After `execve`, another thread may have this id.
            let thread = self.threads.get(&id).filter(|thread| thread.meter.is_held)?;
            let process = &self.processes[&thread.process];
            Some(process.is_paused || process.is_halted)
        };
        for processor in self.accounts.processors.values_mut().filter(|it| !it.is_idle()) {
            lock(&self.ready).extend(processor.update(self.time.now, is_frozen));
        }
    }

    /// When the next thread's work ends.
    pub fn next_end_of_work(&self) -> Option<i64> {
        self.accounts.processors.values().filter_map(Processor::next_end_ns).min()
    }

    /// Gives the caller's disk the bytes that a sync of this file must write, or without a file those
    /// of all files. Returns the time until it has written them, ns.
    pub fn queue_sync(&mut self, call: &Call, file: Option<Inode>) -> i64 {
        let speed = self.accounts.computing.map_or(0, |computing| computing.disk_bytes_per_s);
        let disk = call.host.and_then(|host| self.accounts.disks.get_mut(&host));
        let (Some(disk), 1..) = (disk, speed) else { return 0 };
        let bytes = match file {
            Some(inode) => disk.unsynced.remove(&inode).unwrap_or(0),
            None => std::mem::take(&mut disk.unsynced).into_values().sum(),
        };
        let takes_ns = (u128::from(bytes) * SECOND as u128 / u128::from(speed)) as i64;
        disk.busy_until_ns = disk.busy_until_ns.max(self.time.now).saturating_add(takes_ns);
        disk.busy_until_ns - self.time.now
    }

    /// Notes that a file is new or empty. It may have the inode of a removed one that was never synced.
    pub fn forget_unsynced(&mut self, call: &Call, inode: Inode) {
        if let Some(disk) = call.host.and_then(|host| self.accounts.disks.get_mut(&host)) {
            disk.unsynced.remove(&inode);
        }
    }
}
