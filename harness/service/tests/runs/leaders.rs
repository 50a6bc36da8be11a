//! When a host counts as the leader.

use super::{MS, fault, on};
use aftermath_core::check::{Model, Rules, Value, check_leaders};
use aftermath_core::hosts::Hosts;
use aftermath_core::workload::{LoadPlan, Traffic, Workload};
use aftermath_service::{Host, Service, System};
use std::fs::File;
use std::future::pending;
use std::io;
use std::time::Duration;
use tokio::time::sleep;

/// `a` leads until 50 ms. `b` starts an fsync at 30 ms, and takes over before or after it.
async fn lead(host: Host, waits: bool) -> io::Result<()> {
    if host.name() == "a" {
        host.set_leader(true);
        sleep(Duration::from_millis(50)).await;
        host.set_leader(false);
    } else {
        let file = File::create("term")?;
        sleep(Duration::from_millis(30)).await;
        host.set_leader(!waits);
        file.sync_all()?;
        host.set_leader(true);
    }
    pending().await
}

fn pair(waits: bool) -> Service {
    Service::new("pair", move |system: &mut System| {
        system.host("a", move |host| lead(host, waits)).host("b", move |host| lead(host, waits));
        system.clients("client", 1, |_| async |_| Ok(Value::from(0_u64)));
    })
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn leadership_gained_after_a_blocking_call_starts_after_it() {
    let buggy = pair(false);
    let correct = pair(true);
    let workload = Workload {
        model: Model::UniqueIds,
        rules: Rules::default(),
        isolation: Default::default(),
        rate_per_s: 20,
        reads: false,
        keys: 1,
        single_leader: true,
        idempotent: false,
        consumers: Default::default(),
        length_ns: 200 * MS,
        after_ns: 0,
        steady_ppm: 0,
        commit_interval_ns: 0,
        overlap_ppm: None,
        bursts: Vec::new(),
    };
    let plan = LoadPlan {
        follows_steps: false,
        observes_points: false,
        charging: Default::default(),
        variant: String::new(),
        seed: 7,
        traffic: Traffic::Workload(workload),
        start_ns: 0,
        latency_ns: MS,
        faults: vec![fault(r#"{"storage-slow": {"by": "40ms"}}"#, on("b"), 20, 100)],
        timeout_ns: 100 * MS,
        drain_ns: 1000 * MS,
        default_drain: true,
    };
    let [buggy, correct] =
        [buggy, correct].map(|service| service.record(&plan).unwrap().leaders.unwrap());
    assert_eq!([buggy[1].from_ns, correct[1].from_ns], [30 * MS, 71 * MS]);
    assert!(check_leaders(&buggy).is_some(), "{buggy:?}");
    assert!(check_leaders(&correct).is_none(), "{correct:?}");
}
