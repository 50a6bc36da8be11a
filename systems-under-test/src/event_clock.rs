//! The watermark of an operator whose inputs can come out of order.
//!
//! The order in which sources deliver their inputs is planned before the run, and so is the
//! watermark that each input meets. An operator looks it up by the input's position. A replay or a
//! standby therefore drops the same late events as the first attempt.

use crate::protocol::{Nanos, Tuple};
use std::rc::Rc;

/// The watermarks of one operator instance.
#[derive(Clone, Debug)]
pub struct EventClock {
    /// For each input of the workload, the watermark at its arrival, ns. They never decrease.
    pub watermarks: Rc<[Nanos]>,
    /// The longest time by which the watermark trails the arrivals, ns.
    pub lag_max: Nanos,
    /// Whether some input arrives after a later one.
    pub is_reordered: bool,
    /// For how long a window has no watermark after a restore, ns; 0 if it keeps it.
    pub blind_ns: Nanos,
}

impl EventClock {
    /// The watermark that a tuple meets, ns.
    pub fn watermark_at(&self, tuple: &Tuple) -> Nanos {
        let planned = self.watermarks.get(tuple.id.position.sequence as usize);
        // The end of the stream causes the tuples that have no input of their own.
        planned.or(self.watermarks.last()).copied().unwrap_or(0)
    }
}
