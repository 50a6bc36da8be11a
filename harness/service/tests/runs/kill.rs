//! A crash is `kill -9`, while an exit runs destructors.

#![expect(clippy::disallowed_methods, reason = "hosts sleep on their threads")]

use super::probe::{marks, probe, run, with};
use super::{fault, on};
use aftermath_core::hosts::{HostFault, Hosts};
use aftermath_service::net::{TcpListener, TcpStream};
use aftermath_service::{Host, Service, Sink, System};
use std::future::pending;
use std::io::{self, BufWriter, Write};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::Duration;
use std::{fs, thread};
use tokio::io::AsyncReadExt;
use tokio::time::sleep;

const MS: Duration = Duration::from_millis(1);

fn crash(at_ms: u64) -> HostFault {
    fault(r#"{"process-crash": {}}"#, on("a"), at_ms, 10)
}

struct OnDrop<F: FnMut()>(F);

impl<F: FnMut()> Drop for OnDrop<F> {
    fn drop(&mut self) {
        self.0();
    }
}

/// Writes through a buffer. Its next process reports what the file holds.
async fn buffered(host: Host, flushes: bool, exits: bool) -> io::Result<()> {
    if let Ok(text) = fs::read_to_string("journal") {
        host.mark(&format!("found {text:?}"));
        return Ok(());
    }
    let mut journal = BufWriter::new(fs::File::create("journal")?);
    journal.write_all(b"entry")?;
    if flushes {
        journal.flush()?;
    }
    sleep(50 * MS).await;
    if exits { Err(io::Error::other("gives up")) } else { pending().await }
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_buffer_is_flushed_by_an_exit_but_not_by_a_crash() {
    let buggy = probe(&["a"], |host| buffered(host, false, false));
    let correct = probe(&["a"], |host| buffered(host, true, false));
    let exiting = probe(&["a"], |host| buffered(host, false, true));
    assert_eq!(marks(&run(&buggy, &with([crash(20)]))), [r#"found """#]);
    assert_eq!(marks(&run(&correct, &with([crash(20)]))), [r#"found "entry""#]);
    // The pause excuses the exit, so the host is restarted.
    let pause = fault(r#"{"pause": {}}"#, on("a"), 10, 5);
    assert_eq!(marks(&run(&exiting, &with([pause]))), [r#"found "entry""#]);
}

#[test]
fn a_destructor_reaches_network_marks_and_sink_only_on_exit() {
    static SINK: OnceLock<Sink> = OnceLock::new();
    static STARTED: AtomicBool = AtomicBool::new(false);
    let service = Service::new("farewell", |system: &mut System| {
        system.host("a", |host| async move {
            if STARTED.swap(true, Relaxed) {
                return pending().await;
            }
            sleep(MS).await;
            let stream = TcpStream::connect("sink:1").await?;
            tokio::spawn(async move {
                let _farewell = OnDrop(|| {
                    let _ = stream.try_write(b"sent");
                    host.mark("dropped");
                    host.set_leader(true);
                    SINK.get().unwrap().output(0, "direct");
                });
                pending::<()>().await;
            });
            sleep(50 * MS).await;
            io::Result::Ok(())
        });
        system.source("client", |_| async { io::Result::Ok(()) });
        system.sink("sink", |sink: Sink| async move {
            SINK.get_or_init(|| sink.clone());
            let (mut stream, _) = TcpListener::bind("0.0.0.0:1").await?.accept().await?;
            let mut text = String::new();
            stream.read_to_string(&mut text).await?;
            sink.output(0, format!("read {text:?}"));
            pending::<io::Result<()>>().await
        });
    });
    let crashed = run(&service, &with([crash(20)]));
    let exited = run(&service, &with([fault(r#"{"pause": {}}"#, on("a"), 10, 5)]));
    let [after_crash, after_exit] = [&crashed, &exited]
        .map(|seen| seen.outputs.iter().map(|output| &*output.value).collect::<Vec<_>>());
    assert_eq!((after_crash, marks(&crashed)), (vec![r#"read """#], vec![]));
    assert_eq!(after_exit, ["direct", r#"read "sent""#]);
    assert_eq!(marks(&exited), ["dropped", "leader"]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn an_exit_waits_for_blocking_tasks() {
    let service = probe(&["a"], |host| async move {
        if fs::exists("started")? {
            host.mark(&fs::read_to_string("late")?);
            return Ok(());
        }
        fs::write("started", "")?;
        tokio::task::spawn_blocking(|| {
            thread::sleep(60 * MS);
            fs::write("late", "written")
        });
        sleep(30 * MS).await;
        Err(io::Error::other("gives up"))
    });
    let pause = fault(r#"{"pause": {}}"#, on("a"), 10, 5);
    assert_eq!(marks(&run(&service, &with([pause]))), ["written"]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn the_threads_of_a_crashed_process_stop() {
    static TICKS: AtomicU64 = AtomicU64::new(0);
    let service = probe(&["a"], |host| async move {
        if TICKS.load(Relaxed) > 0 {
            sleep(100 * MS).await;
            host.mark(&TICKS.load(Relaxed).to_string());
            return Ok(());
        }
        thread::spawn(|| {
            loop {
                TICKS.fetch_add(1, Relaxed);
                thread::sleep(10 * MS);
            }
        });
        Ok(())
    });
    assert_eq!(marks(&run(&service, &with([crash(25)]))), ["3"]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_destructor_may_join_a_thread_whose_last_write_is_lost() {
    let service = probe(&["a"], |host| async move {
        if fs::exists("started")? {
            host.mark(&format!("flushed: {}", fs::exists("flushed")?));
            return Ok(());
        }
        fs::write("started", "")?;
        let (stop, stopped) = std::sync::mpsc::channel();
        let mut writer = Some(thread::spawn(move || {
            stopped.recv().unwrap();
            fs::write("flushed", "").unwrap();
        }));
        let _shutdown = OnDrop(move || {
            stop.send(()).unwrap();
            writer.take().unwrap().join().unwrap();
        });
        pending().await
    });
    assert_eq!(marks(&run(&service, &with([crash(20)]))), ["flushed: false"]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_global_lock_held_across_a_system_call_is_released_by_a_crash() {
    static LOGGER: Mutex<()> = Mutex::new(());
    let service = probe(&["a", "b"], |host| async move {
        if host.name() == "b" {
            sleep(10 * MS).await;
        }
        drop(LOGGER.lock());
        host.mark(host.name());
        if host.name() == "a" {
            thread::spawn(|| {
                let log = fs::File::create("log").unwrap();
                for _ in 0..50 {
                    let _held = LOGGER.lock();
                    log.sync_all().unwrap();
                }
            });
        }
        Ok(())
    });
    assert_eq!(marks(&run(&service, &with([crash(20)]))), ["a", "b", "a"]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_kept_lock_that_a_dead_thread_holds_is_named() {
    let service = probe(&["a"], |host| async move {
        let store: Arc<Mutex<()>> = host.kept();
        drop(store.lock());
        thread::spawn(move || {
            // The result of the run has to get past this lock.
            let _held = (store.lock(), io::stdout().lock());
            thread::sleep(100 * MS);
        });
        Ok(())
    });
    let error = service.run(&with([crash(20)])).unwrap_err();
    assert!(error.is_unsupported());
    let error = error.to_string();
    assert!(error.starts_with("host `a` deadlocked at 30 ms"), "{error}");
    assert!(error.contains("a crashed process may hold it"), "{error}");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_kept_value_cannot_record_an_fsync_that_a_crash_has_cut_short() {
    let service = probe(&["a"], |host| async move {
        let synced: Arc<AtomicU64> = host.kept();
        let log = fs::File::create("log")?;
        for _ in 0..50 {
            log.sync_all()?;
            synced.fetch_add(1, Relaxed);
        }
        pending().await
    });
    let error = service.run(&with([crash(5)])).unwrap_err();
    assert!(error.is_unsupported(), "{error}");
    assert!(error.to_string().starts_with("host `a` used both `Host::kept` and"), "{error}");
    assert_eq!(run(&service, &with([crash(400)])).impossible, None);
}
