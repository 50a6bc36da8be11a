//! The calls that ask about the machine. Real answers would differ between runs, so every host has
//! one idle core, half of its memory and disk free, and randomness from the seed.

use crate::call::{Call, MICROSECOND, MILLISECOND, Outcome, Result, SECOND, fail, time_words};
use crate::procfs::MEMORY_BYTES;
use crate::world::World;
use libc::*;
use std::mem::offset_of;

/// The size that every disk appears to have.
const DISK_BYTES: i64 = 256 << 30;

/// The most random bytes that one call gets.
const RANDOM_MAX: usize = 32 << 20;

/// The unit in which `times` counts.
const TICK_NS: i64 = 10 * MILLISECOND;

/// The size of the words in which structs are written to a process.
const WORD: usize = size_of::<i64>();

impl World {
    /// Fills `buf` with bytes that are drawn from the seed. It never blocks, whatever the flags.
    ///
    /// ```c
    /// ssize_t getrandom(void *buf, size_t buflen, unsigned int flags);
    /// ```
    pub(super) fn sys_getrandom(&mut self, call: &Call) -> Result {
        let buf = call.pointer(0);
        let buflen = call.size(1);

        let bytes = self.random_bytes(buflen);
        call.thread.write_bytes(buf, &bytes)?;
        self.count_moved(call, bytes.len());
        Ok(Outcome::Done(bytes.len() as i64))
    }

    /// Draws `count` bytes from the seed, up to [`RANDOM_MAX`].
    pub(super) fn random_bytes(&mut self, count: usize) -> Vec<u8> {
        let words = std::iter::repeat_with(|| self.randomness.below(u64::MAX));
        words.flat_map(u64::to_le_bytes).take(count.min(RANDOM_MAX)).collect()
    }

    /// Reports that the thread runs on core 0 of NUMA node 0. Either pointer may be null.
    ///
    /// ```c
    /// int getcpu(unsigned int *cpu, unsigned int *node);
    /// ```
    pub(super) fn sys_getcpu(&mut self, call: &Call) -> Result {
        let cpu = call.pointer(0);
        let node = call.pointer(1);

        call.write_int(cpu, 0).and(call.write_int(node, 0))?;
        Ok(Outcome::Done(0))
    }

    /// Reports that a thread may run on each core of its host. The result is the size of the mask in bytes.
    ///
    /// ```c
    /// int sched_getaffinity(pid_t pid, size_t cpusetsize, cpu_set_t *mask);
    /// ```
    pub(super) fn sys_sched_getaffinity(&mut self, call: &Call) -> Result {
        let cpusetsize = call.size(1);
        let mask = call.pointer(2);

        if cpusetsize < WORD {
            return fail(EINVAL);
        }
        let cores = u64::MAX >> (u64::BITS - self.visible_cores(call.process));
        call.write_words(mask, &[cores as i64])?;
        Ok(Outcome::Done(WORD as i64))
    }

    /// Reports the virtual uptime, and an idle machine with one process and no swap.
    ///
    /// ```c
    /// int sysinfo(struct sysinfo *info);
    /// ```
    pub(super) fn sys_sysinfo(&mut self, call: &Call) -> Result {
        let info = call.pointer(0);

        let mut words = [0; size_of::<sysinfo>() / WORD];
        words[offset_of!(sysinfo, uptime) / WORD] = self.time.monotonic(call.host) / SECOND;
        words[offset_of!(sysinfo, totalram) / WORD] = MEMORY_BYTES;
        words[offset_of!(sysinfo, freeram) / WORD] = MEMORY_BYTES / 2;
        words[offset_of!(sysinfo, procs) / WORD] = 1;
        words[offset_of!(sysinfo, mem_unit) / WORD] = 1;
        call.write_words(info, &words)?;
        Ok(Outcome::Done(0))
    }

    /// Reports the virtual time that the calls of the process have taken as its user time,
    /// whoever is asked about. All other counters are 0.
    ///
    /// ```c
    /// int getrusage(int who, struct rusage *usage);
    /// ```
    pub(super) fn sys_getrusage(&mut self, call: &Call) -> Result {
        let usage = call.pointer(1);

        let user_time = time_words(self.process(call.process).cpu_ns, MICROSECOND);
        let mut words = [0; size_of::<rusage>() / WORD];
        words[offset_of!(rusage, ru_utime) / WORD..][..2].copy_from_slice(&user_time);
        call.write_words(usage, &words)?;
        Ok(Outcome::Done(0))
    }

    /// Stores the user time of the process in `buf`, and returns the uptime. Both are in ticks.
    /// The system time and the two times of children are 0.
    ///
    /// ```c
    /// clock_t times(struct tms *buf);
    /// ```
    pub(super) fn sys_times(&mut self, call: &Call) -> Result {
        let buf = call.pointer(0);

        let user_ticks = self.process(call.process).cpu_ns / TICK_NS;
        call.write_words(buf, &[user_ticks, 0, 0, 0])?;
        Ok(Outcome::Done(self.time.monotonic(call.host) / TICK_NS))
    }

    /// Reports a synchronised clock that shows the host's date. A request to adjust the clock
    /// fails, as it does for a process without privileges.
    ///
    /// ```c
    /// int adjtimex(struct timex *buf);
    /// int clock_adjtime(clockid_t clk_id, struct timex *buf);
    /// ```
    pub(super) fn sys_adjtimex(&mut self, call: &Call) -> Result {
        let buf = if call.number == SYS_adjtimex { call.pointer(0) } else { call.pointer(1) };

        // The struct starts with `modes`, which has a bit for each thing to adjust.
        let modes = call.read_int(buf)?;
        if modes != 0 {
            return fail(EPERM);
        }
        let date = time_words(self.time.wall(call.host), MICROSECOND);
        let mut words = [0; size_of::<timex>() / WORD];
        words[offset_of!(timex, time) / WORD..][..2].copy_from_slice(&date);
        call.write_words(buf, &words)?;
        Ok(Outcome::Done(0))
    }

    /// Lets the kernel describe a file system, and replaces its size and free space with constants.
    /// A tmpfs that is nearly full keeps its real figures, because a fault has filled it.
    ///
    /// ```c
    /// int statfs(const char *path, struct statfs *buf);
    /// int fstatfs(int fd, struct statfs *buf);
    /// ```
    pub(super) fn sys_statfs(&mut self, call: &Call) -> Result {
        let buf = call.pointer(1);

        let result = self.run_in_kernel(call)?;
        if result != 0 || call.host.is_none() {
            return Ok(Outcome::Unscheduled(result));
        }
        let [f_type, f_bsize, f_blocks, f_bfree] = call.thread.read(buf)?;
        let is_filled = f_type == TMPFS_MAGIC && f_bfree <= f_blocks / 4;
        // A file system without blocks, such as /proc, has no figures to hide.
        if f_blocks > 0 && !is_filled {
            let total = DISK_BYTES / f_bsize.max(1);
            let free = total / 2;
            // These are `f_blocks`, `f_bfree`, `f_bavail`, `f_files`, `f_ffree` and `f_fsid`.
            let figures = [total, free, free, total, free, 0];
            call.write_words(buf + offset_of!(statfs, f_blocks) as u64, &figures)?;
        }
        Ok(Outcome::Unscheduled(0))
    }
}
