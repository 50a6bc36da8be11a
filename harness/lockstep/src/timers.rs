//! The expiry of timers. The calls that create and set them are in `calls/timers.rs`.

use crate::thread::Expiry;
use crate::time::Deadline;
use crate::world::World;
use libc::SIGKILL;
use std::io;

/// The id of the timer that `alarm` and `setitimer` share. POSIX timers count from 0.
pub const ALARM: i32 = -1;

impl World {
    pub fn expire_timers(&mut self) -> io::Result<()> {
        let mut signalled = Vec::new();
        self.timers.retain(
            |_, it| !matches!(&it.expiry, Expiry::Counts(level) if level.strong_count() == 0),
        );
        for timer in self.timers.values_mut() {
            let Some(next) = timer.next else { continue };
            let overdue @ 0.. = -self.time.left(timer.host, next) else { continue };
            let count = 1 + overdue.checked_div(timer.interval).unwrap_or(0);
            let ns = next.ns.saturating_add(count.saturating_mul(timer.interval));
            timer.next = (timer.interval > 0).then_some(Deadline { ns, ..next });
            match timer.expiry {
                Expiry::Counts(ref level) => {
                    _ = level.upgrade().inspect(|it| it.set(it.get() + count as u64))
                }
                Expiry::Signals { signal: 0, .. } => {}
                Expiry::Signals { process, thread, signal, id, value } => {
                    let any = thread.or(self.processes[&process].threads.first().copied());
                    let Some(Ok(queued)) = any.map(|it| it.queued_signals(thread.is_none())) else {
                        continue;
                    };
                    if queued.contains(&(signal, Some(id))) {
                        timer.overruns += count;
                    } else {
                        timer.overruns = count - 1;
                        process.signal_expiry(thread, signal, (id, value))?;
                        signalled.push((process, signal == SIGKILL));
                    }
                }
            }
        }
        if signalled.iter().any(|(_, is_killed)| *is_killed) {
            return self.settle();
        }
        signalled.into_iter().try_for_each(|(process, _)| self.notice_signals(process))
    }
}
