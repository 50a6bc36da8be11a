//! The real core of a run. Handing over between the tracer and a thread costs several times as much
//! across cores, so all share one. Runs spread out by moving to cores that they see idle.

use rustix::thread::{CpuSet, Pid, sched_getaffinity, sched_getcpu, sched_setaffinity};
use std::collections::BTreeMap;

/// The ticks of idleness between two looks for which a core counts as free.
const FREE_TICKS: u64 = 12;

pub struct Cores {
    pub chosen: usize,
    allowed: CpuSet,
    idle_ticks: BTreeMap<usize, u64>,
}

impl Cores {
    pub fn new() -> Cores {
        let allowed = sched_getaffinity(None).unwrap_or_default();
        Cores { chosen: sched_getcpu(), allowed, idle_ticks: idle_ticks() }
    }

    pub fn reconsider(&mut self) {
        let before = std::mem::replace(&mut self.idle_ticks, idle_ticks());
        let free = Vec::from_iter(before.into_iter().filter(|(core, before)| {
            self.allowed.is_set(*core) && self.idle_ticks.get(core) >= Some(&(before + FREE_TICKS))
        }));
        // Two runs that always moved would meet again.
        let lot = (crate::time::real_date() / 1_000) as usize % (2 * free.len()).max(1);
        self.chosen = free.get(lot).map_or(self.chosen, |(core, _)| *core);
    }
}

fn idle_ticks() -> BTreeMap<usize, u64> {
    let of_core = |line: &str| {
        let mut fields = line.strip_prefix("cpu")?.split(' ');
        let core = fields.next()?.parse().ok().filter(|core| *core < CpuSet::MAX_CPU)?;
        Some((core, fields.nth(3)?.parse().ok()?))
    };
    std::fs::read_to_string("/proc/stat").unwrap_or_default().lines().filter_map(of_core).collect()
}

/// Moves a thread, or the caller for 0. A failure only costs speed.
pub fn bind(thread: i32, bound: &mut Option<usize>, wanted: Option<usize>) {
    if let Some(core) = wanted.filter(|core| *bound != wanted && *core < CpuSet::MAX_CPU) {
        let mut set = CpuSet::new();
        set.set(core);
        let _ = sched_setaffinity(Pid::from_raw(thread), &set);
        *bound = wanted;
    }
}
