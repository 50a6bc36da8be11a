//! Stands in for `simulator.rs` on the platforms that have none.

use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::LinkEffect;
use aftermath_core::workload::LoadPlan;
use std::io;
use std::process::Command;

pub const EXISTS: bool = false;

pub fn join() -> io::Result<()> {
    Err(io::Error::other("virtual time needs Linux with glibc on x86_64 or aarch64"))
}

pub fn refused_calls() -> io::Result<Vec<(&'static str, i32)>> {
    join().map(|()| Vec::new())
}

pub fn run(
    _: &mut Command,
    _: &ClusterSpec,
    _: &LoadPlan,
    _: Vec<Option<LinkEffect>>,
    _: &[String],
    _: i64,
) -> io::Result<()> {
    join()
}
