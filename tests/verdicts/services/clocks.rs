//! Services that trust their clocks too much, beside their corrected versions.

use super::pair::{
    Check, assert_found, assert_not_accused, check_written, pair, written_and_explored,
};
use super::{assert_verdict, call, ms, out, relay, retry, retrying, serve, under};
use aftermath::Guarantee::AtLeastOnce;
use aftermath::Status::{Broken, Inconclusive};
use aftermath::builder::{Fault, Workload};
use aftermath::history::{Model, Value};
use aftermath::{Scenario, ServiceEntry, System, service};
use std::io;
use std::sync::{Arc, Mutex};
use std::time::{Duration, UNIX_EPOCH};
use tokio::time::Instant;

/// Host `b` grants leases of 100 ms, and `a` writes under them. The bug: `a` trusts its lease to the
/// last millisecond by its own clock, and so never expects a write to be rejected.
pub(super) fn lease(system: &mut System, buggy: bool) {
    system.host("a", move |_| {
        let mut expiry = Instant::now();
        serve(async move |id| {
            if Instant::now() >= expiry {
                let asked = Instant::now();
                call("b", "grant").await?;
                expiry = asked + ms(if buggy { 100 } else { 60 });
            }
            if call("b", id).await? == "expired" && !buggy {
                return Err(io::Error::other("the lease has expired"));
            }
            Ok(String::new())
        })
    });
    retrying(system.host("b", |_| {
        let mut expiry = Instant::now();
        serve(async move |request| {
            if request == "grant" {
                expiry = Instant::now() + ms(100);
                return Ok(String::new());
            }
            if Instant::now() < expiry { call("out", request).await } else { Ok("expired".into()) }
        })
    }));
}

fn a_lease_without_a_margin_expires_early_for_a_slow_clock(check: Check) {
    let pair = pair(Fault::clock_drift("a", -0.3), lease).survives(&["clock-drift"]);
    check.assert(pair.claims(AtLeastOnce), Broken, "missing");
}
written_and_explored!(a_lease_without_a_margin_expires_early_for_a_slow_clock, wide);

#[expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "the clock is simulated")]
fn unix_ms() -> u128 {
    std::time::SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_millis()
}

/// The sink ignores a message whose version is not above the last. The bug: the version is the time.
fn versions(system: &mut System, buggy: bool) {
    system.host("a", move |host| {
        let last: Arc<Mutex<u128>> = host.kept();
        serve(async move |id| {
            let version = if buggy { unix_ms() } else { unix_ms().max(*last.lock().unwrap() + 1) };
            *last.lock().unwrap() = version;
            retry("out", format!("{id} {version}")).await
        })
    });
    system.source("client", |input| retry("a", input.id)).sink("out", |sink| {
        let mut latest = 0_u128;
        serve(async move |request| {
            let (id, version) = request.split_once(' ').expect("an id and a version");
            let version = version.parse().expect("a version");
            if version > latest {
                latest = version;
                sink.output(id.parse().expect("an id"), "");
            }
            Ok(String::new())
        })
    });
}

fn timestamps_as_versions_lose_writes_when_the_clock_jumps_back(check: Check) {
    let jump = Fault::clock_jump("a", ms(5_000)).backwards();
    check.assert(
        pair(jump, versions).may_duplicate().survives(&["clock-jump"]),
        Broken,
        "8 outputs are missing",
    );
}
written_and_explored!(
    #[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
    timestamps_as_versions_lose_writes_when_the_clock_jumps_back,
    wide
);

/// The bug: a message expires after 1 s, by comparing the sender's clock with the receiver's.
fn expiry_by_the_clock_of_another_host_drops_messages_under_skew(check: Check) {
    let entry = service("expiry", |system| {
        let buggy = system.variant() == "buggy";
        system.host("a", move |_| {
            serve(async move |request| {
                let (id, sent) = request.split_once(' ').expect("an id and a time");
                let is_expired = buggy && unix_ms() > sent.parse::<u128>().expect("a time") + 1_000;
                if is_expired { Ok(String::new()) } else { retry("out", id).await }
            })
        });
        system.source("client", |input| retry("a", format!("{} {}", input.id, unix_ms())));
        system.sink("out", out);
    });
    let pair = Scenario::of(ServiceEntry { variants: &["buggy", "corrected"], ..entry });
    let pair = pair.inputs(50, 25).seeds(0..1);
    match check {
        Check::Written => {
            let skew = Fault::clock_offset("client", ms(2_000)).backwards().lasting(ms(1_010));
            check_written(&pair.inject(skew, Duration::ZERO), Broken, "13 outputs are missing");
        }
        Check::Explored => {
            let pair = pair.claims(AtLeastOnce);
            assert_found(&pair, &["clock-offset"], Broken);
            assert_not_accused(&pair, &["clock-offset"]);
        }
    }
}
written_and_explored!(
    #[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
    expiry_by_the_clock_of_another_host_drops_messages_under_skew,
    wide
);

#[test]
#[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
fn a_jump_of_a_clock_that_nobody_reads_shows_nothing() {
    let relay = Scenario::service("relay", |system| retrying(system.host("a", |_| relay())));
    let results = under(Fault::clock_jump("a", ms(5_000)), relay).run();
    assert_verdict(&results.records()[0], Inconclusive, "effect");
}

/// Ids from the wall clock. The bug: they repeat when a clock that was ahead is corrected.
fn ids_from_the_time_repeat_when_an_offset_heals(check: Check) {
    let entry = service("ids", |system| {
        let buggy = system.variant() == "buggy";
        system.host("a", move |host| {
            let last: Arc<Mutex<u128>> = host.kept();
            serve(async move |_| {
                let floor = if buggy { 0 } else { *last.lock().unwrap() + 1 };
                let id = floor.max(unix_ms() / 10);
                *last.lock().unwrap() = id;
                tokio::time::sleep(ms(10)).await;
                Ok(id.to_string())
            })
        });
        system.clients("client", 1, |_| {
            async |_| Ok(Value::from(call("a", "id").await?.parse::<i64>().expect("an id")))
        });
    });
    let pair = Scenario::of(ServiceEntry { variants: &["buggy", "corrected"], ..entry });
    let workload = Workload::of(Model::UniqueIds).length(ms(1_500)).after(ms(500));
    let pair = pair.workload(workload).seeds(0..1);
    match check {
        Check::Written => {
            let offset = Fault::clock_offset("a", ms(400)).lasting(ms(1_200));
            let written = pair.inject(offset, Duration::ZERO);
            check_written(&written, Broken, "got an id that another call got too");
        }
        Check::Explored => {
            assert_found(&pair, &["clock-jump", "clock-offset"], Broken);
            assert_not_accused(&pair, &["clock-jump", "clock-offset"]);
        }
    }
}
written_and_explored!(
    #[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
    ids_from_the_time_repeat_when_an_offset_heals,
    wide
);

#[test]
#[should_panic(expected = "`clock-offset` starts with the run, before any host is `leads`")]
fn an_offset_of_a_marked_host_is_rejected_and_not_blamed_on_the_service() {
    let system = |system: &mut aftermath::System| {
        system
            .host("a", |host| {
                host.mark("leads");
                super::relay()
            })
            .source("client", |input| super::retry("a", input.id))
            .sink("out", super::out);
    };
    let scenario = aftermath::Scenario::service("relay", system).inputs(5, 25).seeds(0..1);
    let _ = scenario.fault("clock-offset", "leads", "0s", "").run();
}
