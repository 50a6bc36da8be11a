//! Services whose hosts report what they see as marks.

use super::{MS, plan};
use aftermath_core::hosts::{HostFault, Hosts, HostsPlan, RunResult};
use aftermath_service::{Host, Service, System};
use std::future::pending;
use std::io;

/// Hosts with these names that run `main` and then stay up. Source and sink do nothing.
pub fn probe<F>(hosts: &'static [&str], main: fn(Host) -> F) -> Service
where
    F: Future<Output = io::Result<()>> + 'static,
{
    Service::new("probe", move |system: &mut System| {
        for name in hosts {
            system.host(name, move |host| async move {
                main(host).await?;
                pending::<io::Result<()>>().await
            });
        }
        system.source("client", |_| async { io::Result::Ok(()) });
        system.sink("sink", |_| pending::<io::Result<()>>());
    })
}

/// One input, and these faults.
pub fn with(faults: impl IntoIterator<Item = HostFault>) -> HostsPlan {
    HostsPlan { faults: faults.into_iter().collect(), ..plan(1) }
}

/// A run in which no host fails.
pub fn run(service: &Service, plan: &HostsPlan) -> RunResult {
    let seen = service.run(plan).unwrap();
    assert_eq!(seen.impossible, None);
    assert_eq!(seen.ended, []);
    seen
}

pub fn marks(seen: &RunResult) -> Vec<&str> {
    seen.marks.iter().map(|mark| &*mark.name).collect()
}

/// The ms of the first mark with this name.
pub fn marked_at(seen: &RunResult, name: &str) -> u64 {
    let mark = seen.marks.iter().find(|mark| mark.name == name);
    mark.unwrap_or_else(|| panic!("no mark `{name}` in {:?}", marks(seen))).at / MS
}
