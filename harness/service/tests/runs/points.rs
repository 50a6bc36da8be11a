//! Crashes in the middle of a turn: during a blocking call, and at a send or a file operation.

use super::probe::{marks, probe, run, with};
use super::{MS, accepted, between, fault, on};
use aftermath_core::hosts::{HostAt, HostFault, Hosts, PointKind, Request, RunResult, Sent};
use aftermath_service::net::{TcpListener, TcpStream};
use aftermath_service::{Host, Service, System};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Write};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, sleep};

const CRASH: &str = r#"{"process-crash": {}}"#;
const POWER_LOSS: &str = r#"{"power-loss": {}}"#;

fn after(settings: &str, kind: PointKind, nth: u64) -> HostFault {
    HostFault { at: HostAt::Point { kind, nth }, ..fault(settings, on("a"), 0, 10) }
}

/// Replaces a file ten times in one turn. Its next process reports what the file holds.
async fn save(host: Host, is_atomic: bool) -> io::Result<()> {
    if let Ok(text) = fs::read_to_string("state") {
        host.mark(&text);
        return Ok(());
    }
    fs::write("state", "whole")?;
    sleep(Duration::from_millis(10)).await;
    for _ in 0..10 {
        let mut file = File::create(if is_atomic { "new" } else { "state" })?;
        file.write_all(b"whole")?;
        file.set_len(5)?;
        file.sync_all()?;
        if is_atomic {
            fs::rename("new", "state")?;
        }
    }
    Ok(())
}

fn recovered(service: &Service, crashes: impl Iterator<Item = HostFault>) -> Vec<String> {
    let found = crashes.map(|crash| {
        let seen = run(service, &with([crash]));
        assert_eq!(seen.marks.len(), 1, "{:?}", seen.faults);
        seen.marks[0].name.clone()
    });
    found.collect::<BTreeSet<_>>().into_iter().collect()
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_crash_falls_between_two_calls_of_one_turn() {
    let buggy = probe(&["a"], |host| save(host, false));
    let correct = probe(&["a"], |host| save(host, true));
    let timed = || (12..17).map(|ms| fault(CRASH, on("a"), ms, 10));
    assert_eq!(recovered(&buggy, timed()), ["", "whole"]);
    assert_eq!(recovered(&correct, timed()), ["whole"]);
    let counted = || (3..8).map(|nth| after(CRASH, PointKind::File, nth));
    assert_eq!(recovered(&buggy, counted()), ["", "whole"]);
    assert_eq!(recovered(&correct, counted()), ["whole"]);
}

/// Stores one request. Its next process reports whether it was stored.
async fn store(host: Host, answers_first: bool) -> io::Result<()> {
    if let Ok(journal) = fs::read("journal") {
        host.mark(if journal == [7] { "stored" } else { "lost" });
        return std::future::pending().await;
    }
    let mut journal = File::create("journal")?;
    File::open(".")?.sync_all()?;
    let (mut client, _) = TcpListener::bind("0.0.0.0:1").await?.accept().await?;
    let request = client.read_u8().await?;
    host.mark("request");
    if answers_first {
        client.write_u8(1).await?;
        File::open(".")?.sync_all()?;
    }
    journal.write_all(&[request])?;
    journal.sync_all()?;
    if !answers_first {
        client.write_u8(1).await?;
    }
    std::future::pending().await
}

fn stores(answers_first: bool) -> Service {
    Service::new("store", move |system: &mut System| {
        system.host("a", move |host| store(host, answers_first));
        system.source("client", |_| async {
            let mut store = TcpStream::connect("a:1").await?;
            store.write_u8(7).await?;
            store.read_u8().await
        });
        system.sink("sink", |_| std::future::pending::<io::Result<()>>());
    })
}

/// Whether the client got its answer, and what the restarted store found.
fn outcome(seen: &RunResult) -> (bool, &str) {
    (accepted(seen) == [0], marks(seen).last().unwrap())
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn an_answer_leaves_although_its_fsync_never_happens() {
    let buggy = stores(true);
    let correct = stores(false);
    let request_ms = run(&buggy, &with([])).marks[0].at / MS;
    for settings in [CRASH, POWER_LOSS] {
        let at_send = with([after(settings, PointKind::Send, 1)]);
        assert_eq!(outcome(&run(&buggy, &at_send)), (true, "lost"), "{settings}");
        assert_eq!(outcome(&run(&correct, &at_send)), (true, "stored"), "{settings}");
        let timed = with([fault(settings, on("a"), request_ms + 1, 10)]);
        assert_eq!(outcome(&run(&buggy, &timed)), (true, "lost"), "{settings}");
        assert!(!outcome(&run(&correct, &timed)).0, "{settings}");
    }
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_slow_fsync_delays_only_the_answer_that_follows_it() {
    let early = stores(true);
    let late = stores(false);
    let slow = with([fault(r#"{"storage-slow": {"by": "40ms"}}"#, on("a"), 50, 300)]);
    let [early, late] = [early, late].map(|service| match run(&service, &slow).sent[0] {
        Sent::Accepted { at } => at / MS,
        ref other => panic!("{other:?}"),
    });
    assert_eq!(late - early, 41);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn clocks_show_the_time_of_a_blocking_call() {
    let service = probe(&["a"], |host| async move {
        let file = File::create("file")?;
        let start = Instant::now();
        (0..5).try_for_each(|_| file.sync_all())?;
        host.mark(&format!("{:?}", start.elapsed()));
        sleep(Duration::from_millis(10)).await;
        host.mark(&format!("{:?}", start.elapsed()));
        Ok(())
    });
    let seen = run(&service, &with([]));
    assert_eq!((marks(&seen), seen.marks[1].at / MS), (vec!["5ms", "15ms"], 15));
}

/// Sends three datagrams in one turn, with a mark after each.
async fn announce(host: Host) -> io::Result<()> {
    let socket = aftermath_service::net::UdpSocket::bind("0.0.0.0:1").await?;
    for name in ["one", "two", "three"] {
        socket.send_to(name.as_bytes(), "sink:1").await?;
        host.mark(name);
    }
    Ok(())
}

#[test]
fn points_are_counted_over_restarts_and_surveyed() {
    let service = probe(&["a"], announce);
    let plan = with([2, 3].map(|nth| after(CRASH, PointKind::Send, nth)));
    let seen = run(&service, &plan);
    assert_eq!(marks(&seen), ["one", "one", "two", "three"]);
    let starts: Vec<_> = seen.faults.iter().map(|fault| fault.at).collect();
    assert_eq!(starts, [Some(0), Some(10 * MS)]);
    assert_eq!(seen.packets.len(), 6, "the send at which it dies still leaves");
    let survey = service.survey(&Request::Inputs(plan.clone())).unwrap();
    let points = survey.points.iter().map(|point| (point.at / MS, point.nth, &*point.description));
    let send = "send 3 bytes to sink:1";
    assert_eq!(
        points.take(4).collect::<Vec<_>>(),
        [(0, 1, send), (0, 1, "one"), (0, 2, send), (10, 3, send)]
    );
    assert_eq!(survey.packets, seen.packets);
}

#[test]
fn other_faults_at_a_point_begin_after_the_turn_and_need_one_host() {
    let service = probe(&["a"], announce);
    let pauses = [1, 9].map(|nth| after(r#"{"pause": {}}"#, PointKind::Send, nth));
    let seen = run(&service, &with(pauses));
    assert_eq!(marks(&seen), ["one", "two", "three"]);
    assert_eq!((seen.faults[0].at, seen.faults[1].at), (Some(MS), None));
    let cut = after(r#"{"partition": {}}"#, PointKind::Send, 1);
    let error = service.run(&with([HostFault { place: between("a", "sink"), ..cut }])).unwrap_err();
    assert!(error.to_string().contains("target one host by its name"), "{error}");
}
