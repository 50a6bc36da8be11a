//! A run after it was judged: its record and its size.

use aftermath_record::record::Record;
use aftermath_record::timeline::Timeline;

#[derive(Clone)]
pub struct JudgedRun {
    pub record: Record,
    pub size: Size,
    /// How the two worlds differ, if both ran it and do.
    pub difference: Option<String>,
    /// The timeline of a real run, which cannot be repeated to draw it.
    pub timeline: Option<Timeline>,
}

/// How large a run is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Size {
    pub faults: u64,
    /// Tuples that the source emits.
    pub tuples: u64,
    /// Different keys of generated tuples.
    pub keys: Option<u64>,
    pub operators: u64,
    /// Machines, including sources, sinks and coordinators.
    pub machines: u64,
    /// Length of the run, ns.
    pub length_ns: u64,
}

impl Size {
    /// Whether nothing is larger than in another run. The length may grow by a sixteenth: each
    /// setting that is removed changes it a little.
    pub fn is_within(&self, other: &Size) -> bool {
        self.faults <= other.faults
            && self.tuples <= other.tuples
            && self.keys <= other.keys
            && self.operators <= other.operators
            && self.machines <= other.machines
            && self.length_ns <= other.length_ns + other.length_ns / 16
    }
}
