//! The CPU time and the disks of the nodes of a deterministic cluster.
//!
//! By default, computing takes no virtual time. A scenario can have it *charged*: the tracer measures
//! the CPU time of a thread, and holds its next system call back until that work would have ended.
//! Measurements differ from run to run, so a run lists its charges, and a replay takes them from that
//! list.

use aftermath_units::Nanos;
use serde::{Deserialize, Serialize};
use std::ops::Range;

/// The machine that each node has, if computing is charged.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub struct Computing {
    pub cores: u32,
    /// How fast a sync writes the bytes that are not yet durable. 0 is unlimited.
    pub disk_bytes_per_s: u64,
}

/// Some CPU time that a thread took before a system call. A file has it as a list of three numbers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(from = "[u64; 3]", into = "[u64; 3]")]
pub struct Charge {
    /// The number of the call among all that the programs of nodes have entered.
    pub call: u64,
    /// When the thread entered it, on the simulator's clock.
    pub at_ns: Nanos,
    pub work_ns: Nanos,
}

impl From<[u64; 3]> for Charge {
    fn from([call, at_ns, work_ns]: [u64; 3]) -> Charge {
        Charge { call, at_ns, work_ns }
    }
}

impl From<Charge> for [u64; 3] {
    fn from(Charge { call, at_ns, work_ns }: Charge) -> [u64; 3] {
        [call, at_ns, work_ns]
    }
}

/// The file in the folder of a run that has its [`EarlierCharges`].
pub const CHARGES_FILE: &str = "charges.json";

/// The version of [`CHARGES_FILE`]. A file without a version has version 1.
pub const CHARGES_FORMAT_VERSION: u64 = 1;

/// What it takes to repeat a run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct EarlierCharges {
    pub run: Vec<Charge>,
    /// Those of the reference run by which the times of an application are measured.
    pub reference: Vec<Charge>,
}

impl EarlierCharges {
    /// The content of [`CHARGES_FILE`].
    pub fn to_json(&self) -> Vec<u8> {
        #[derive(Serialize)]
        struct Versioned<'a> {
            format_version: u64,
            #[serde(flatten)]
            charges: &'a EarlierCharges,
        }
        let file = Versioned { format_version: CHARGES_FORMAT_VERSION, charges: self };
        serde_json::to_vec(&file).expect("charges are numbers")
    }

    /// Whether no charge is longer than an hour. Far longer ones would overflow the virtual clock.
    pub fn is_plausible(&self) -> bool {
        const LONGEST_NS: Nanos = 3_600_000_000_000;
        self.run.iter().chain(&self.reference).all(|charge| charge.work_ns <= LONGEST_NS)
    }

    /// The charges of a run, without those of a reference run.
    pub fn of_run(usage: &Usage) -> EarlierCharges {
        EarlierCharges { run: usage.charges.clone(), reference: Vec::new() }
    }
}

/// Where the charges of a run come from, if its cluster has any.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Charging {
    /// They are those of an earlier run, for as long as this one equals it. From then on they are
    /// measured. By default there is no such run.
    Like(Vec<Charge>),
    /// Computing is free in this run, because only its rows matter.
    Free,
}

impl Default for Charging {
    fn default() -> Charging {
        Charging::Like(Vec::new())
    }
}

/// What the programs of the nodes have used in one run.
#[derive(Clone, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Usage {
    /// In their order. The last one has no work, and marks the end of the run. A run in which
    /// computing is free has none.
    pub charges: Vec<Charge>,
    /// Whether all charges were taken from an earlier run.
    pub is_repeated: bool,
    /// The mean CPU time of a fixed piece of work while the charges were measured, which is longer on a
    /// slower machine; `None` if next to nothing was measured.
    pub probe_ns: Option<Nanos>,
    /// From the start of the load on, in the order of their times. Without charging, only a run with
    /// faults measures CPU time.
    pub samples: Vec<Sample>,
}

/// What one node has used in a short period.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
pub struct Sample {
    /// The start of the period, on the clock of the plan.
    pub at_ns: Nanos,
    /// The index of the node.
    pub node: usize,
    pub cpu_ns: Nanos,
    /// The bytes that it has written to files, except to a `*.log` that is its standard output or error.
    pub written_bytes: u64,
}

impl Sample {
    /// The length of a period.
    pub const PERIOD_NS: Nanos = 10_000_000;
}

impl Usage {
    pub fn is_charged(&self) -> bool {
        !self.charges.is_empty()
    }

    /// The samples whose periods overlap this time.
    pub fn during(&self, time: Range<Nanos>) -> &[Sample] {
        let first = self.samples.partition_point(|it| it.at_ns + Sample::PERIOD_NS <= time.start);
        let end = self.samples.partition_point(|it| it.at_ns < time.end);
        &self.samples[first..end.max(first)]
    }
}
