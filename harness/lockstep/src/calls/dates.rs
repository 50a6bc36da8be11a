//! The calls that read or set the dates of files.
//!
//! The kernel stamps a file with the real date, which differs between runs. So the virtual date of
//! each change is noted, and reported in place of the real one.

use crate::call::{
    Call, MICROSECOND, MILLISECOND, NANOSECOND, Outcome, Result, SECOND, time_words,
};
use crate::file::Inode;
use crate::time::{START_NS, real_date};
use crate::world::World;
use aftermath_interpose::trace::arch::calls::*;
use aftermath_interpose::trace::arch::layouts;
use aftermath_interpose::trace::step::EPOCH_NS;

/// The kernel's stamps lag behind the clock by less than this.
const STAMP_LAG_NS: i64 = 20 * MILLISECOND;

/// The virtual date at which every run starts.
const START_DATE: i64 = EPOCH_NS + START_NS;

/// Structs are read as words of this size. A date takes two: seconds and ns.
const WORD: usize = size_of::<i64>();

impl World {
    /// Lets the kernel describe a file, and replaces its three dates with the virtual one.
    ///
    /// ```c
    /// int stat(const char *pathname, struct stat *statbuf);
    /// int lstat(const char *pathname, struct stat *statbuf);
    /// int fstat(int fd, struct stat *statbuf);
    /// int newfstatat(int dirfd, const char *pathname, struct stat *statbuf, int flags);
    /// ```
    pub(super) fn sys_stat(&mut self, call: &Call) -> Result {
        // The positions of the fields of `struct stat`, in words.
        const DEV: usize = layouts::stat::DEVICE / WORD;
        const INO: usize = layouts::stat::INODE / WORD;
        const MODE: usize = layouts::stat::MODE / WORD;
        const ATIME: usize = layouts::stat::ACCESSED / WORD;
        const MTIME: usize = layouts::stat::MODIFIED / WORD;
        const CTIME: usize = layouts::stat::CHANGED / WORD;
        let statbuf = if call.number == SYS_newfstatat { call.pointer(2) } else { call.pointer(1) };

        if self.may_see_real_dates(call) {
            return Ok(Outcome::Pass);
        }
        let result = self.run_in_kernel(call)?;
        if result != 0 {
            return Ok(Outcome::Unscheduled(result));
        }
        let mut words: [i64; layouts::stat::SIZE / WORD] = call.thread.read(statbuf)?;
        let inode = (words[DEV] as u64, words[INO] as u64);
        let mode = words[MODE] as mode_t;
        let changed_ns = date_at(&words, CTIME);
        let date = self.shown_date(inode, mode, date_at(&words, MTIME));
        for field in [ATIME, MTIME, CTIME] {
            set_date_at(&mut words, field, date);
        }
        call.write_words(statbuf, &words)?;
        self.show_inode(call, statbuf, (inode, mode, changed_ns))?;
        self.show_owner(call, statbuf + layouts::stat::OWNER as u64)?;
        Ok(Outcome::Unscheduled(0))
    }

    /// Works like `stat`, with another struct that also has a date of birth. That is always the
    /// start of the run.
    ///
    /// ```c
    /// int statx(int dirfd, const char *pathname, int flags, unsigned int mask,
    ///           struct statx *statxbuf);
    /// ```
    pub(super) fn sys_statx(&mut self, call: &Call) -> Result {
        // The positions of the fields of `struct statx`, in words.
        const GID_AND_MODE: usize = 3;
        const INO: usize = 4;
        const ATIME: usize = 8;
        const BTIME: usize = 10;
        const CTIME: usize = 12;
        const MTIME: usize = 14;
        const DEV_MAJOR_AND_MINOR: usize = 17;
        const OWNER_BYTE: u64 = 20;
        let statxbuf = call.pointer(4);

        if self.may_see_real_dates(call) {
            return Ok(Outcome::Pass);
        }
        let result = self.run_in_kernel(call)?;
        if result != 0 {
            return Ok(Outcome::Unscheduled(result));
        }
        let mut words: [i64; DEV_MAJOR_AND_MINOR + 1] = call.thread.read(statxbuf)?;
        let device = words[DEV_MAJOR_AND_MINOR];
        let inode = (makedev(device as u32, (device >> 32) as u32), words[INO] as u64);
        let mode = (words[GID_AND_MODE] >> 32) as mode_t;
        let changed_ns = date_at(&words, CTIME);
        let date = self.shown_date(inode, mode, date_at(&words, MTIME));
        for field in [ATIME, CTIME, MTIME] {
            set_date_at(&mut words, field, date);
        }
        set_date_at(&mut words, BTIME, START_DATE);
        call.write_words(statxbuf, &words)?;
        self.show_inode(call, statxbuf, (inode, mode, changed_ns))?;
        self.show_owner(call, statxbuf + OWNER_BYTE)?;
        Ok(Outcome::Unscheduled(0))
    }

    /// Replacing the dates takes a second stop, which aftermath's own code is spared. The controller
    /// needs the real dates, and an agent and its clients look only at the kind and size of a file.
    fn may_see_real_dates(&self, call: &Call) -> bool {
        call.host.is_none() || self.processes[&call.process].runs_agent_code
    }

    /// The date that a program sees for a file whose real date of modification is `real`.
    ///
    /// A real date outside the run was there before, or the program has set it, so it stays. One
    /// within the run becomes the virtual date of the last change to a regular file. For anything
    /// else, such as a folder, it becomes the start of the run.
    fn shown_date(&self, inode: Inode, mode: mode_t, real: i64) -> i64 {
        // Reading the real clock is slow for the tracer, and most files are older than the run.
        if real < self.begun - STAMP_LAG_NS || real > real_date() {
            return real;
        }
        match self.modified.get(&inode) {
            Some(date) if mode & S_IFMT == S_IFREG => *date,
            _ => START_DATE,
        }
    }

    /// Notes the virtual date of a change to a file.
    pub(super) fn stamp(&mut self, call: &Call, fd: c_int, inode: Inode) {
        self.modified.insert(inode, self.time.wall(call.host));
        self.wait_state(call).changed_fd = Some(fd);
    }

    /// Sets the dates of access and modification of a file. If `times` is null, the kernel would
    /// take the real date for both, so it is given the virtual one.
    ///
    /// ```c
    /// int utime(const char *filename, const time_t times[2]);
    /// int utimes(const char *filename, const struct timeval times[2]);
    /// int futimesat(int dirfd, const char *pathname, const struct timeval times[2]);
    /// ```
    pub(super) fn sys_utimes(&mut self, call: &Call) -> Result {
        let times_index = if call.number == SYS_futimesat { 2 } else { 1 };
        let times = call.pointer(times_index);

        if call.host.is_none() || times != 0 {
            return Ok(Outcome::Pass);
        }
        let date = self.time.wall(call.host);
        // `utime` takes whole seconds, and reads only the first two of the four words.
        let now = match call.number {
            SYS_utime => [date / SECOND; 2],
            _ => time_words(date, MICROSECOND),
        };
        self.set_file_dates(call, times_index, [now, now])
    }

    /// Works like `utimes`. Here each date can also ask for the present by itself, with `UTIME_NOW`
    /// in place of its ns.
    ///
    /// ```c
    /// int utimensat(int dirfd, const char *pathname, const struct timespec times[2], int flags);
    /// ```
    pub(super) fn sys_utimensat(&mut self, call: &Call) -> Result {
        const TIMES: usize = 2;
        let times = call.pointer(TIMES);

        if call.host.is_none() {
            return Ok(Outcome::Pass);
        }
        let now = time_words(self.time.wall(call.host), NANOSECOND);
        let mut dates = [now, now];
        if times != 0 {
            for (index, date) in dates.iter_mut().enumerate() {
                let at = times + (index * size_of::<timespec>()) as u64;
                let [seconds, ns] = call.thread.read(at)?;
                if ns != UTIME_NOW {
                    *date = [seconds, ns];
                }
            }
        }
        self.set_file_dates(call, TIMES, dates)
    }

    /// Lets the kernel make the call with these `dates` as its argument number `index`.
    fn set_file_dates(&mut self, call: &Call, index: usize, dates: [[i64; 2]; 2]) -> Result {
        let words = dates.as_flattened();
        let bytes: Vec<u8> = words.iter().flat_map(|word| word.to_ne_bytes()).collect();
        let (result, _) = self.run_in_kernel_with(call, index, &bytes)?;
        Ok(Outcome::Unscheduled(result))
    }
}

/// The date that starts at the word `field`, in ns.
fn date_at(words: &[i64], field: usize) -> i64 {
    words[field].saturating_mul(SECOND).saturating_add(words[field + 1])
}

fn set_date_at(words: &mut [i64], field: usize, ns: i64) {
    words[field..field + 2].copy_from_slice(&time_words(ns, NANOSECOND));
}
