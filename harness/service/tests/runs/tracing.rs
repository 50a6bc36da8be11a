//! `tracing` output names its host and the virtual time.

use super::{fault, on, plan};
use aftermath_core::hosts::{Hosts, RunResult};
use aftermath_interpose::REPLACES;
use aftermath_service::{Host, Service, System};
use std::io::{self, Write};
use std::sync::Mutex;
use std::time::Duration;
use tokio::time::sleep;
use tracing::info;

/// Log lines that have not been reported yet.
static LOG: Mutex<Vec<u8>> = Mutex::new(Vec::new());

struct Log;

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        LOG.lock().unwrap().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

fn install_subscriber() {
    tracing_subscriber::fmt().with_ansi(false).with_target(false).with_writer(|| Log).init();
}

/// Logs a line after 120 ms, and reports it as a mark.
async fn log(host: Host) -> io::Result<()> {
    sleep(Duration::from_millis(120)).await;
    if host.name() == "a" || !REPLACES {
        info!("ready");
    } else {
        tokio::task::spawn_blocking(|| info!("ready")).await?;
    }
    let line = std::mem::take(&mut *LOG.lock().unwrap());
    host.mark(String::from_utf8_lossy(&line).trim_end());
    std::future::pending().await
}

fn with_a_crash(describe: fn(&mut System)) -> RunResult {
    let service = Service::new("logs", move |system: &mut System| {
        describe(system);
        system.source("client", |_| async { io::Result::Ok(()) });
        system.sink("sink", |_| std::future::pending::<io::Result<()>>());
    });
    let mut plan = plan(100);
    plan.faults = vec![fault(r#"{"process-crash": {}}"#, on("a"), 200, 100)];
    service.run(&plan).unwrap()
}

#[track_caller]
fn assert_lines(seen: &RunResult) {
    assert_eq!(seen.ended, []);
    assert_eq!(seen.marks.len(), 3, "{:?}", seen.marks);
    for (mark, (ms, host)) in seen.marks.iter().zip([(120, "a"), (120, "b"), (420, "a")]) {
        let (time, rest) = mark.name.split_once("  ").expect("a line");
        assert_eq!(rest, format!("INFO host{{name={host}}}: ready"));
        assert!(!REPLACES || time == format!("2026-01-01T00:00:00.{ms}000Z"), "{time}");
    }
}

#[test]
fn one_subscriber_serves_all_hosts() {
    assert_lines(&with_a_crash(|system| {
        install_subscriber();
        system.host("a", log).host("b", log);
    }));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn each_process_can_install_its_own_subscriber() {
    async fn main(host: Host) -> io::Result<()> {
        install_subscriber();
        log(host).await
    }
    assert_lines(&with_a_crash(|system| _ = system.host("a", main).host("b", main)));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn each_process_can_install_its_own_logger_beside_a_shared_subscriber() {
    struct Marks(Host);
    impl log::Log for Marks {
        fn enabled(&self, _: &log::Metadata) -> bool {
            true
        }
        fn log(&self, record: &log::Record) {
            self.0.mark(&format!("{} logs {}", self.0.name(), record.args()));
        }
        fn flush(&self) {}
    }
    async fn main(host: Host) -> io::Result<()> {
        log::set_logger(Box::leak(Box::new(Marks(host.clone())))).unwrap();
        log::set_max_level(log::LevelFilter::Info);
        sleep(Duration::from_millis(10)).await;
        assert!(tracing::enabled!(tracing::Level::INFO));
        log::info!("{}", host.name());
        std::future::pending().await
    }
    let seen = with_a_crash(|system| {
        let subscriber = tracing_subscriber::fmt().finish();
        tracing::subscriber::set_global_default(subscriber).unwrap();
        system.host("a", main).host("b", main);
    });
    assert_eq!(seen.ended, []);
    assert_eq!(super::probe::marks(&seen), ["a logs a", "b logs b", "a logs a"]);
}
