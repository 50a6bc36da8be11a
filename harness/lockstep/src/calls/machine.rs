//! What a program can ask about its machine. Every host has one idle core, and much free space.

use crate::call::{Call, MICROSECOND, MILLISECOND, Outcome, Result, SECOND, fail, time_words};
use crate::procfs::MEMORY_BYTES;
use crate::world::World;
use libc::*;

const DISK_BYTES: i64 = 256 << 30;
const RANDOM_MAX: usize = 32 << 20;
const TICK_NS: i64 = 10 * MILLISECOND;

impl World {
    pub(super) fn describe_machine(&mut self, call: &Call) -> Result {
        let [a, b, c, ..] = call.args;
        let cpu_ns = self.process(call.process).cpu_ns;
        let uptime = self.time.shown(call.host, false);
        match call.number {
            SYS_getrandom => {
                let bytes = self.random_bytes(b as usize);
                call.thread.write_bytes(a, &bytes)?;
                self.count_moved(call, bytes.len());
                return Ok(Outcome::Done(bytes.len() as i64));
            }
            SYS_getcpu => call.write_int(a, 0).and(call.write_int(b, 0))?,
            SYS_sched_getaffinity if b < 8 => return fail(EINVAL),
            SYS_sched_getaffinity => return call.write_words(c, &[1]).map(|()| Outcome::Done(8)),
            SYS_sysinfo => {
                let total = MEMORY_BYTES;
                let free = MEMORY_BYTES / 2;
                call.write_words(
                    a,
                    &[uptime / SECOND, 0, 0, 0, total, free, 0, 0, 0, 0, 1, 0, 0, 1],
                )?;
            }
            SYS_getrusage => {
                call.write_words(b, &[&time_words(cpu_ns, MICROSECOND)[..], &[0; 16]].concat())?
            }
            SYS_times => {
                call.write_words(a, &[cpu_ns / TICK_NS, 0, 0, 0])?;
                return Ok(Outcome::Done(uptime / TICK_NS));
            }
            SYS_statfs | SYS_fstatfs => return self.describe_disk(call),
            SYS_adjtimex | SYS_clock_adjtime => {
                let at = if call.number == SYS_adjtimex { a } else { b };
                if call.read_int(at)? != 0 {
                    return fail(EPERM);
                }
                let date = time_words(self.time.shown(call.host, true), MICROSECOND);
                call.write_words(at, &[&[0; 9][..], &date, &[0; 15]].concat())?;
            }
            _ => {}
        }
        Ok(Outcome::Done(0))
    }

    /// A tmpfs belongs to the run, and shows whether a fault has filled it.
    fn describe_disk(&mut self, call: &Call) -> Result {
        let result = self.run_in_kernel(call)?;
        if result == 0 && call.host.is_some() {
            let [kind, block, blocks, free] = call.thread.read(call.args[1])?;
            if blocks > 0 && (kind != TMPFS_MAGIC || free > blocks / 4) {
                let all = DISK_BYTES / block.max(1);
                let half = DISK_BYTES / block.max(1) / 2;
                call.write_words(call.args[1] + 16, &[all, half, half, all, half, 0])?;
            }
        }
        Ok(Outcome::Unscheduled(result))
    }

    pub(super) fn random_bytes(&mut self, count: usize) -> Vec<u8> {
        let words = std::iter::repeat_with(|| self.randomness.below(u64::MAX));
        words.flat_map(u64::to_le_bytes).take(count.min(RANDOM_MAX)).collect()
    }
}
