//! Stands in for `simulator.rs` on the platforms that have none.

use crate::error::{Error, Result};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::LinkEffect;
use aftermath_core::workload::WorkloadPlan;
use std::io;
use std::process::Command;

pub fn check() -> Result<()> {
    Err(Error::Setup(
        "deterministic clusters need Linux with glibc on x86_64; run the cluster in real time, \
         without `--deterministic` or `deterministic = true`"
            .into(),
    ))
}

pub fn join() -> io::Result<()> {
    check().map_err(io::Error::other)
}

pub fn run(
    _: &mut Command,
    _: &ClusterSpec,
    _: &WorkloadPlan,
    _: Vec<Option<LinkEffect>>,
    _: &[String],
) -> io::Result<()> {
    join()
}
