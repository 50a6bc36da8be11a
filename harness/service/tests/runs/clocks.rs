//! Clock faults: what the targeted host and the others read.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "clocks are simulated")]

use super::{MS, fault, on, plan};
use aftermath_core::hosts::{HostFault, Hosts, RunResult};
use aftermath_interpose::REPLACES;
use aftermath_service::{Host, Service, System};
use std::io;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};
use tokio::time::interval;

/// The wall clock at the start of a run, ms.
const FIRST_DAY: i64 = 1_767_225_600_000;

/// Hosts `a` and `b`, which set a mark with the result of `read` every 100 ms of their timers.
fn ticking(read: fn(Instant) -> i64) -> Service {
    let main = move |host: Host| async move {
        let start = Instant::now();
        let mut ticks = interval(Duration::from_millis(100));
        for _ in 0..6 {
            ticks.tick().await;
            host.mark(&read(start).to_string());
        }
        std::future::pending::<io::Result<()>>().await
    };
    Service::new("ticking", move |system: &mut System| {
        system
            .host("a", main)
            .host("b", main)
            .source("client", |_| async { io::Result::Ok(()) })
            .sink("sink", |_| std::future::pending::<io::Result<()>>());
    })
}

fn wall(_: Instant) -> i64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis() as i64 - FIRST_DAY
}

fn monotonic(start: Instant) -> i64 {
    start.elapsed().as_millis() as i64
}

fn run(service: &Service, faults: &[HostFault]) -> RunResult {
    let mut plan = plan(150);
    plan.faults = faults.to_vec();
    service.run(&plan).unwrap()
}

/// The virtual times of a host's ticks in ms, and what it read then.
fn ticks(seen: &RunResult, host: &str) -> (Vec<i64>, Vec<i64>) {
    let marks = seen.marks.iter().filter(|mark| mark.host == host);
    marks.map(|mark| ((mark.at / MS) as i64, mark.name.parse::<i64>().unwrap())).unzip()
}

const ON_TIME: [i64; 6] = [0, 100, 200, 300, 400, 500];

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_jump_moves_only_the_wall_clock_of_its_host_until_it_heals() {
    let wall = ticking(wall);
    let monotonic = ticking(monotonic);
    let jump = [fault(r#"{"clock-jump": {"by": "-2s"}}"#, on("a"), 150, 200)];
    let seen = run(&wall, &jump);
    assert_eq!(ticks(&seen, "a"), (ON_TIME.into(), vec![0, 100, -1800, -1700, 400, 500]));
    assert_eq!(ticks(&seen, "b"), (ON_TIME.into(), ON_TIME.into()));
    assert_eq!(seen.faults[0].effects, ["the process read the wrong wall clock"]);
    let seen = run(&monotonic, &jump);
    assert_eq!(ticks(&seen, "a"), (ON_TIME.into(), ON_TIME.into()));
    assert_eq!(seen.faults[0].effects, [""; 0]);
}

#[test]
fn an_offset_is_there_from_the_start_and_survives_a_restart() {
    let wall = ticking(wall);
    let offset = fault(r#"{"clock-offset": {"by": "7s"}}"#, on("a"), 0, 2_000);
    if !REPLACES {
        let mut plan = plan(1);
        plan.faults = vec![offset];
        let error = wall.run(&plan).unwrap_err().to_string();
        return assert!(error.starts_with("`clock-offset` is not supported in this"), "{error}");
    }
    let seen = run(&wall, &[offset, fault(r#"{"power-loss": {}}"#, on("a"), 150, 100)]);
    let (at, read) = ticks(&seen, "a");
    assert_eq!(at[..3], [0, 100, 250]);
    assert_eq!(read, Vec::from_iter(at.iter().map(|at| at + 7_000)));
}

#[test]
fn timers_and_both_clocks_follow_a_drift_and_keep_what_they_gained() {
    let services = [ticking(wall), ticking(monotonic)];
    for service in &services {
        for (rate, expected) in
            [("100%", [0, 100, 150, 200, 250, 300]), ("-50%", [0, 100, 300, 400, 500, 600])]
        {
            let settings = format!(r#"{{"clock-drift": {{"rate": "{rate}"}}}}"#);
            let seen = run(service, &[fault(&settings, on("a"), 100, 200)]);
            assert_eq!(ticks(&seen, "a").0, expected, "{rate}");
            assert_eq!(ticks(&seen, "b").0, ON_TIME);
            assert_eq!(seen.faults[0].effects.len(), 1);
            assert!(!REPLACES || ticks(&seen, "a").1 == ON_TIME, "{:?}", ticks(&seen, "a"));
        }
    }
}

#[test]
fn a_drift_of_less_than_a_millisecond_has_no_effect() {
    let drift = fault(r#"{"clock-drift": {"rate": "0.1%"}}"#, on("a"), 100, 200);
    assert_eq!(run(&ticking(|_| 0), &[drift]).faults[0].effects, [""; 0]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_thread_sleeps_by_the_clock_of_its_host() {
    let service = Service::new("sleeper", |system: &mut System| {
        system.host("a", |host| async move {
            let sleeper = tokio::task::spawn_blocking(move || {
                let start = Instant::now();
                std::thread::sleep(Duration::from_millis(200));
                host.mark(&format!("{}", wall(start) - monotonic(start)));
            });
            sleeper.await?;
            std::future::pending::<io::Result<()>>().await
        });
        system.source("client", |_| async { io::Result::Ok(()) });
        system.sink("sink", |_| std::future::pending::<io::Result<()>>());
    });
    let offset = fault(r#"{"clock-offset": {"by": "7s"}}"#, on("a"), 0, 2_000);
    let drift = fault(r#"{"clock-drift": {"rate": "-50%"}}"#, on("a"), 100, 2_000);
    assert_eq!(ticks(&run(&service, &[offset, drift]), "a"), (vec![300], vec![7_000]));
}
