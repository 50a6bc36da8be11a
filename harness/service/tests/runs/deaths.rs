//! What a process can and cannot do around the moment of its death.

use super::probe::{marks, probe, run, with};
use super::{fault, on};
use aftermath_core::hosts::{HostAt, HostFault, HostPlace, Hosts, PointKind};
use aftermath_service::Host;
use aftermath_service::net::UdpSocket;
use std::fs::{self, File};
use std::future::pending;
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;
use tokio::time::sleep;

const MS: Duration = Duration::from_millis(1);
const CRASH: &str = r#"{"process-crash": {}}"#;

fn crash_at_first_send() -> HostFault {
    let at = HostAt::Point { kind: PointKind::Send, nth: 1 };
    HostFault { at, ..fault(CRASH, on("a"), 0, 10) }
}

async fn send() -> io::Result<usize> {
    UdpSocket::bind("0.0.0.0:1").await?.send_to(b"ack", "sink:1").await
}

/// Creates a durable journal. A later process reports what it holds, and gets `None`.
fn journal(host: &Host) -> io::Result<Option<File>> {
    if let Ok(text) = fs::read_to_string("journal") {
        host.mark(if text == "entry" { "stored" } else { "lost" });
        return Ok(None);
    }
    let journal = File::create("journal")?;
    File::open(".")?.sync_all()?;
    Ok(Some(journal))
}

/// Acknowledges two entries, of which only the second is written.
async fn acknowledge(host: Host, syncs_first: bool) -> io::Result<()> {
    let Some(mut journal) = journal(&host)? else { return Ok(()) };
    host.mark("acked");
    sleep(10 * MS).await;
    if !syncs_first {
        host.mark("acked");
    }
    journal.write_all(b"entry")?;
    journal.sync_all()?;
    if syncs_first {
        host.mark("acked");
    }
    Ok(())
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_power_loss_at_a_mark_precedes_the_next_fsync() {
    let buggy = probe(&["a"], |host| acknowledge(host, false));
    let correct = probe(&["a"], |host| acknowledge(host, true));
    for place in [on("a"), HostPlace::Marked("acked".into())] {
        let at = HostAt::Mark { name: "acked".into(), host: None, nth: 2 };
        let plan = with([HostFault { at, ..fault(r#"{"power-loss": {}}"#, place, 0, 10) }]);
        assert_eq!(marks(&run(&buggy, &plan)), ["acked", "acked", "lost"]);
        assert_eq!(marks(&run(&correct, &plan)), ["acked", "acked", "stored"]);
    }
}

#[derive(Clone, Copy)]
enum Flush {
    InHandler,
    InBlockingTask,
    BeforeSignal,
}

/// Writes its entry after so many fsyncs of 1 ms.
async fn shut_down(host: Host, flush: Flush, fsyncs: u32) -> io::Result<()> {
    let Some(mut journal) = journal(&host)? else { return pending().await };
    let mut write = move || {
        (0..fsyncs).try_for_each(|_| journal.sync_all())?;
        journal.write_all(b"entry")
    };
    let signal = host.terminated();
    match flush {
        Flush::BeforeSignal => sleep(15 * MS).await,
        Flush::InHandler | Flush::InBlockingTask => signal.await,
    }
    match flush {
        Flush::InBlockingTask => drop(tokio::task::spawn_blocking(write)),
        Flush::InHandler | Flush::BeforeSignal => write()?,
    }
    Err(io::Error::other("stopped"))
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn sigkill_interrupts_blocking_calls() {
    let services = [
        (probe(&["a"], |host| shut_down(host, Flush::InHandler, 200)), "lost"),
        (probe(&["a"], |host| shut_down(host, Flush::InBlockingTask, 200)), "lost"),
        (probe(&["a"], |host| shut_down(host, Flush::BeforeSignal, 200)), "lost"),
        (probe(&["a"], |host| shut_down(host, Flush::InHandler, 20)), "stored"),
        (probe(&["a"], |host| shut_down(host, Flush::InBlockingTask, 20)), "stored"),
    ];
    let plan = with([fault(r#"{"process-stop": {"grace": "50ms"}}"#, on("a"), 20, 100)]);
    for (service, found) in services {
        let seen = run(&service, &plan);
        assert_eq!(marks(&seen), [found]);
        let is_killed = seen.faults[0].effects.iter().any(|effect| effect.contains("SIGKILL"));
        assert_eq!(is_killed, found == "lost", "{:?}", seen.faults);
    }
}

/// Makes an unsupported call when it is dropped.
struct Unsupported;

impl Drop for Unsupported {
    fn drop(&mut self) {
        let _ = std::process::Command::new("true").status();
    }
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn an_unsupported_call_fails_the_run_unless_the_process_is_dead() {
    let on_exit = probe(&["a"], |_| async {
        let unsupported = Unsupported;
        tokio::spawn(async move {
            let _held = unsupported;
            pending::<()>().await;
        });
        Err(io::Error::other("gives up"))
    });
    let before_crash = probe(&["a"], |host| async move {
        if !host.kept::<Arc<AtomicBool>>().swap(true, Relaxed) {
            drop(Unsupported);
            send().await?;
        }
        Ok(())
    });
    let after_crash = probe(&["a"], |_| async {
        let _held = Unsupported;
        pending().await
    });
    for result in [on_exit.run(&with([])), before_crash.run(&with([crash_at_first_send()]))] {
        let error = result.unwrap_err().to_string();
        assert!(error.starts_with("host `a` used"), "{error}");
    }
    run(&after_crash, &with([fault(CRASH, on("a"), 20, 10)]));
}

/// Hands an item to a task that keeps it, and acknowledges it.
async fn queue(host: Host, waits: bool) -> io::Result<()> {
    let [started, stored] = host.kept::<[Arc<AtomicBool>; 2]>();
    if started.swap(true, Relaxed) {
        host.mark(if stored.load(Relaxed) { "stored" } else { "lost" });
        return Ok(());
    }
    let socket = UdpSocket::bind("0.0.0.0:1").await?;
    let persist = tokio::spawn(async move { stored.store(true, Relaxed) });
    if waits {
        persist.await?;
    }
    socket.send_to(b"ack", "sink:1").await.map(drop)
}

#[test]
fn spawned_tasks_do_not_run_after_main_has_died() {
    let buggy = probe(&["a"], |host| queue(host, false));
    let correct = probe(&["a"], |host| queue(host, true));
    let plan = with([crash_at_first_send()]);
    assert_eq!(marks(&run(&buggy, &plan)), ["lost"]);
    assert_eq!(marks(&run(&correct, &plan)), ["stored"]);
}
