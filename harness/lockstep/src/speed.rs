//! Measures how fast the machine is while work is being charged.
//!
//! The same work can take 40 % more CPU time while another program uses the other half of its core, and
//! another processor differs still more. So the tracer does a fixed piece of work now and then, on the core
//! of the run. Its time tells a slow machine from a slow program.

use crate::call::MILLISECOND;
use rustix::time::{ClockId, clock_gettime};
use std::hint::black_box;

/// There is one probe for this much charged work, of which it takes about a hundredth, ns.
const WORK_PER_PROBE_NS: i64 = 10 * MILLISECOND;

const ROUNDS: usize = 20_000;

#[derive(Default)]
pub struct Speed {
    /// The work since the last probe.
    work_ns: i64,
    /// The times of the probes, each multiplied by the work that it stands for, and all of that work.
    weighted_ns: i128,
    probed_ns: i128,
}

impl Speed {
    /// Takes some work that has just been measured.
    pub fn follow(&mut self, work_ns: i64) {
        self.work_ns += work_ns;
        if self.work_ns >= WORK_PER_PROBE_NS {
            let work_ns = i128::from(std::mem::take(&mut self.work_ns));
            self.weighted_ns += work_ns * i128::from(probe_ns());
            self.probed_ns += work_ns;
        }
    }

    /// The mean time of a probe; `None` if too little was measured.
    pub fn probe_ns(&self) -> Option<u64> {
        Some(self.weighted_ns.checked_div(self.probed_ns)? as u64)
    }
}

/// Like most programs, the probe has several chains of instructions that the processor can overlap.
fn probe_ns() -> i64 {
    let cpu_ns = || {
        let time = clock_gettime(ClockId::ThreadCPUTime);
        time.tv_sec * 1_000_000_000 + time.tv_nsec
    };
    let start_ns = cpu_ns();
    let mut states: [u64; 6] = black_box([1, 2, 3, 4, 5, 6]);
    for _ in 0..ROUNDS {
        for state in &mut states {
            *state ^= *state << 13;
            *state = black_box(*state ^ *state >> 7);
        }
    }
    cpu_ns() - start_ns
}
