//! `process-stop`: who gets SIGTERM, and when the process dies and restarts.

use super::{MS, fault, on, plan};
use aftermath_core::hosts::{HostFault, Hosts, RunResult};
use aftermath_service::{Host, Service, System};
use std::io;
use std::time::Duration;
use tokio::signal::unix::{SignalKind, signal};
use tokio::time::sleep;

/// Hosts `a` and `b`, which both run `main` and mark their start.
fn two<F: Future<Output = io::Result<()>> + 'static>(main: fn(Host) -> F) -> Service {
    let main = move |host: Host| {
        host.mark("start");
        main(host)
    };
    Service::new("two", move |system: &mut System| {
        system
            .host("a", main)
            .host("b", main)
            .source("client", |_| async { io::Result::Ok(()) })
            .sink("sink", |_| std::future::pending::<io::Result<()>>());
    })
}

fn stop(host: &str, at_ms: u64, for_ms: u64) -> HostFault {
    fault(r#"{"process-stop": {"grace": "100ms"}}"#, on(host), at_ms, for_ms)
}

fn run(service: &Service, faults: &[HostFault]) -> RunResult {
    let mut plan = plan(150);
    plan.faults = faults.to_vec();
    service.run(&plan).unwrap()
}

/// The marks after the first start, as "150 a term".
fn marks(seen: &RunResult) -> Vec<String> {
    assert_eq!(seen.impossible, None);
    let later = seen.marks.iter().filter(|mark| mark.at > 0);
    later.map(|mark| format!("{} {} {}", mark.at / MS, mark.host, mark.name)).collect()
}

/// Marks the signal, and its exit after a shutdown of `ms`.
async fn shut_down(host: Host, signal: impl Future, ms: u64) -> io::Result<()> {
    signal.await;
    host.mark("term");
    sleep(Duration::from_millis(ms)).await;
    host.mark("exit");
    Ok(())
}

#[test]
fn a_process_that_exits_in_time_restarts_when_the_fault_heals() {
    let service = two(|host| shut_down(host.clone(), host.terminated(), 20));
    let seen = run(&service, &[stop("a", 150, 300)]);
    assert_eq!(marks(&seen), ["150 a term", "170 a exit", "450 a start"]);
    assert_eq!(seen.ended, []);
    assert_eq!(seen.faults[0].effects, ["sent SIGTERM", "later, `a` returned"]);
}

#[test]
fn sigkill_follows_the_grace_period_even_if_the_fault_is_shorter() {
    let service = two(|host| shut_down(host.clone(), host.terminated(), 101));
    let seen = run(&service, &[stop("a", 150, 10)]);
    assert_eq!(marks(&seen), ["150 a term", "250 a start"]);
    assert!(seen.faults[0].effects.contains(&"sent SIGKILL after the grace period".into()));
    assert_eq!(seen.faults[0].until, 250 * MS);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn tokio_signals_reach_only_their_host_and_each_of_its_incarnations() {
    let service = two(|host| async move {
        shut_down(host, signal(SignalKind::terminate())?.recv(), 20).await
    });
    let seen = run(&service, &[stop("b", 150, 50), stop("b", 300, 50), stop("a", 400, 50)]);
    let expected = [(150, "b"), (300, "b"), (400, "a")].map(|(at, host)| {
        [(at, "term"), (at + 20, "exit"), (at + 50, "start")]
            .map(|(at, what)| format!("{at} {host} {what}"))
    });
    assert_eq!(marks(&seen), expected.as_flattened());
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_process_without_a_handler_dies_at_once_although_another_has_one() {
    let service = two(|host| async move {
        let kind =
            if host.name() == "a" { SignalKind::terminate() } else { SignalKind::interrupt() };
        shut_down(host, signal(kind)?.recv(), 20).await
    });
    let seen = run(&service, &[stop("b", 150, 10)]);
    assert_eq!(marks(&seen), ["160 b start"]);
    assert!(seen.faults[0].effects[0].contains("no handler"), "{:?}", seen.faults);
}

#[test]
fn a_crash_during_the_grace_period_does_not_kill_the_next_process() {
    let service = two(|host| shut_down(host.clone(), host.terminated(), 500));
    let crash = fault(r#"{"process-crash": {}}"#, on("a"), 160, 10);
    let seen = run(&service, &[stop("a", 150, 30), crash]);
    assert_eq!(marks(&seen), ["150 a term", "180 a start"]);
    assert_eq!(seen.faults[0].effects, ["sent SIGTERM"]);
}

#[test]
fn a_shutdown_that_ends_the_test_process_is_not_judged() {
    let service = two(|host| async move {
        host.terminated().await;
        std::process::exit(0)
    });
    let why = run(&service, &[stop("a", 150, 30)]).impossible.expect("it is inconclusive");
    assert!(why.contains("`a`") && why.contains("std::process::exit"), "{why}");
}

#[test]
fn source_and_sink_cannot_be_stopped() {
    let service = two(|_| std::future::pending());
    let mut plan = plan(1);
    plan.faults = vec![stop("sink", 150, 30)];
    assert!(service.run(&plan).unwrap_err().to_string().contains("nothing could be judged"));
}

#[test]
#[cfg(target_os = "linux")]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_pid_file_is_stale_after_a_crash() {
    use rustix::process::{Pid, getpid, test_kill_process};
    let service = two(|host| async move {
        assert_eq!(getpid().as_raw_nonzero().get() as u32, std::process::id());
        assert_eq!(test_kill_process(getpid()), Ok(()));
        if let Ok(old) = std::fs::read_to_string("pid") {
            let found = test_kill_process(Pid::from_raw(old.parse().unwrap()).unwrap());
            assert_eq!(found, Err(rustix::io::Errno::SRCH));
            host.mark(&format!("{old} is stale, now {}", std::process::id()));
        }
        std::fs::write("pid", std::process::id().to_string())?;
        std::future::pending().await
    });
    let seen = run(&service, &[fault(r#"{"process-crash": {}}"#, on("b"), 200, 100)]);
    assert_eq!(seen.ended, []);
    assert_eq!(marks(&seen), ["300 b start", "300 b 5000001 is stale, now 5000004"]);
}

#[test]
fn abort_still_reaches_the_real_process() {
    let service = two(|_| async { std::process::abort() });
    let error = service.run(&plan(1)).unwrap_err().to_string();
    assert!(error.contains("SIGABRT"), "{error}");
}
