//! Points that a service marks, and faults that aim at them.

use super::{MS, fault, on, plan};
use aftermath_core::hosts::{HostAt, HostPlace, Hosts};
use aftermath_service::{Host, Service, System};
use std::io;
use std::time::Duration;
use tokio::time::sleep;

#[test]
fn a_fault_hits_the_host_that_set_a_mark_last() {
    let describe = |system: &mut System| {
        let lead = |wait| {
            move |host: Host| async move {
                sleep(Duration::from_millis(wait)).await;
                host.mark("leads");
                std::future::pending::<io::Result<()>>().await
            }
        };
        system
            .host("a", lead(50))
            .host("b", lead(150))
            .source("client", |_| async { io::Result::Ok(()) })
            .sink("sink", |_| std::future::pending::<io::Result<()>>());
    };
    let service = Service::new("leaders", describe);
    let mut plan = plan(100);
    let mark = |nth| HostAt::Mark { name: "leads".into(), host: None, nth };
    let crash = |place, at| {
        let crash = fault(r#"{"process-crash": {}}"#, place, 0, 100);
        super::HostFault { at, ..crash }
    };
    let leader = || HostPlace::Marked("leads".into());
    plan.faults = vec![
        crash(leader(), mark(1)),
        crash(leader(), HostAt::Instant(180 * MS)),
        crash(on("b"), HostAt::After(50 * MS)),
        crash(leader(), mark(9)),
    ];
    let seen = service.run(&plan).unwrap();
    let struck = seen.faults.iter().map(|fault| (fault.at.map(|at| at / MS), &*fault.place));
    let struck: Vec<_> = struck.collect();
    assert_eq!(struck[0].1, "a");
    assert!(struck[0].0.is_some_and(|at| (50..55).contains(&at)), "{struck:?}");
    assert_eq!(struck[1..], [(Some(180), "b"), (Some(230), "b"), (None, "leads")]);
    assert_eq!(seen.faults[2].effects, [""; 0], "it was down already");
    let marks: Vec<&str> = seen.marks.iter().map(|mark| &*mark.host).collect();
    assert_eq!(marks, ["a", "b", "a", "b"]);
}
