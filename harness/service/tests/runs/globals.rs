//! With fresh globals, each start of a host is a new process.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "the clock is simulated")]

use super::probe::{marked_at, marks, run, with};
use super::{fault, on};
use aftermath_core::hosts::{Exit, HostAt, HostFault, Hosts, HostsPlan, PointKind};
use aftermath_interpose::REPLACES;
use aftermath_service::{Host, Service, System};
use std::cell::Cell;
use std::future::pending;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, SystemTime};
use tokio::task::{block_in_place, spawn_blocking, spawn_local};
use tokio::time::sleep;

const fn ms(ms: u64) -> Duration {
    Duration::from_millis(ms)
}

fn fresh(describe: impl Fn(&mut System) + Send + Sync + 'static) -> Service {
    Service::new("fresh", move |system| {
        system.source("client", |_| async { io::Result::Ok(()) });
        system.sink("sink", |_| pending::<io::Result<()>>());
        describe(system.fresh_globals());
    })
}

/// Adds hosts that run `main` and then stay up.
fn hosts<F: Future<Output = ()> + 'static>(
    system: &mut System,
    names: &[&str],
    main: fn(Host) -> F,
) {
    for name in names {
        system.host(name, move |host| async move {
            main(host).await;
            pending::<io::Result<()>>().await
        });
    }
}

fn crash() -> HostFault {
    fault(r#"{"process-crash": {}}"#, on("a"), 30, 10)
}

#[track_caller]
fn assert_marks(service: &Service, plan: &HostsPlan, expected: &[&str]) {
    if REPLACES {
        assert_eq!(marks(&run(service, plan)), expected);
    } else {
        assert_unsupported(service, "");
    }
}

#[track_caller]
fn assert_unsupported(service: &Service, text: &str) {
    let error = service.run(&with([crash()])).unwrap_err();
    let text = if REPLACES { text } else { "needs Linux with glibc" };
    assert!(error.is_unsupported() && error.to_string().contains(text), "{error}");
}

#[test]
fn a_process_starts_with_the_values_of_the_test_and_keeps_its_own() {
    static NAMES: Mutex<String> = Mutex::new(String::new());
    static PORT: AtomicU64 = AtomicU64::new(0);
    thread_local!(static STARTS: Cell<u32> = const { Cell::new(0) });
    let service = fresh(|system| {
        PORT.store(70, Relaxed);
        hosts(system, &["a", "b"], |host| async move {
            NAMES.lock().unwrap().push_str(host.name());
            STARTS.set(STARTS.get() + 1);
            sleep(ms(5)).await;
            let port = spawn_blocking(|| PORT.fetch_add(1, Relaxed)).await.unwrap();
            host.mark(&format!("{} {} {port}", NAMES.lock().unwrap(), STARTS.get()));
        });
    });
    assert_marks(&service, &with([crash()]), &["a 1 70", "b 1 70", "a 1 70"]);
}

#[test]
fn a_static_is_shared_by_its_address_or_its_name() {
    static FIRST: AtomicU64 = AtomicU64::new(0);
    static SHARED_BY_NAME: AtomicU64 = AtomicU64::new(0);
    static THIRD: AtomicU64 = AtomicU64::new(0);
    let service = fresh(|system| {
        hosts(system.share(&FIRST).share_named("SHARED_BY_NAME"), &["a"], |host| async move {
            let counts = [&FIRST, &SHARED_BY_NAME, &THIRD].map(|count| count.fetch_add(1, Relaxed));
            host.mark(&format!("{counts:?}"));
        });
    });
    assert_marks(&service, &with([crash()]), &["[0, 0, 0]", "[1, 1, 0]"]);
}

#[test]
fn a_global_that_cannot_be_copied_or_found_is_named() {
    static CACHE: OnceLock<Arc<Mutex<u64>>> = OnceLock::new();
    let in_use = fresh(|_| _ = CACHE.set(Arc::default()));
    let name = fresh(|system| _ = system.share_named("no::such"));
    let address = fresh(|system| _ = system.share(Box::leak(Box::new(1))));
    assert_unsupported(&in_use, "::CACHE` already owned heap memory");
    assert_unsupported(&name, "`share_named(\"no::such\")` matches no mutable global");
    assert_unsupported(&address, "is not a mutable `static`");
}

#[test]
fn a_lock_in_a_static_ends_with_its_process() {
    static LOCK: Mutex<()> = Mutex::new(());
    let service = fresh(|system| {
        hosts(system, &["a", "b"], |host| async move {
            let hold = || drop((LOCK.lock(), std::thread::sleep(ms(20))));
            for thread in [(); 3].map(|()| spawn_blocking(hold)) {
                thread.await.unwrap();
            }
            host.mark(host.name());
        });
    });
    assert_marks(&service, &with([crash()]), &["b", "a"]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn exit_and_abort_end_only_their_host() {
    let service = fresh(|system| {
        hosts(system, &["main", "thread", "abort", "hook", "stays"], |host| async move {
            match host.name() {
                "main" => std::process::exit(0),
                "thread" => _ = spawn_blocking(|| std::process::exit(3)).await,
                "abort" => std::process::abort(),
                "hook" => {
                    std::panic::set_hook(Box::new(|_| std::process::exit(4)));
                    _ = tokio::spawn(async { panic!("fatal") }).await;
                }
                _ => _ = spawn_blocking(|| panic!("under its own hook")).await,
            }
            host.mark(host.name());
        });
    });
    let seen = service.run(&with([])).unwrap();
    let ends = Vec::from_iter(seen.ended.iter().map(|end| (&*end.host, end.exit, &*end.why)));
    let expected = [
        ("main", Exit::Success, "exited with status 0"),
        ("thread", Exit::Error, "exited with status 3"),
        ("abort", Exit::Error, "aborted"),
        ("hook", Exit::Error, "exited with status 4"),
    ];
    assert_eq!((ends, marks(&seen)), (expected.to_vec(), vec!["stays"]));
}

#[test]
fn nothing_changes_a_kept_value_after_a_crash() {
    struct Flush(Arc<AtomicU64>);
    impl Drop for Flush {
        fn drop(&mut self) {
            self.0.fetch_add(100, Relaxed);
        }
    }
    let service = fresh(|system| {
        hosts(system, &["a"], |host| async move {
            let kept = Flush(host.kept());
            let other = host.kept::<Arc<AtomicU64>>();
            host.mark(&kept.0.load(Relaxed).to_string());
            spawn_local(async move { other.fetch_add(10, Relaxed) });
            std::fs::write("/file", "data").unwrap();
            kept.0.fetch_add(1, Relaxed);
            pending().await
        });
    });
    assert_marks(&service, &with([crash()]), &["0", "11"]);
    let at = HostAt::Point { kind: PointKind::File, nth: 1 };
    assert_marks(&service, &with([HostFault { at, ..crash() }]), &["0", "0"]);
}

#[test]
fn a_kept_lock_that_a_crashed_process_holds_is_no_failure_of_the_service() {
    let service = fresh(|system| {
        hosts(system, &["a"], |host| async move {
            let _guard = host.kept::<Arc<tokio::sync::Mutex<()>>>().lock_owned().await;
            sleep(ms(50)).await;
        });
    });
    assert_unsupported(&service, "waits for a lock in `Host::kept`");
}

#[test]
fn other_tasks_go_on_beside_block_in_place() {
    let service = fresh(|system| {
        hosts(system, &["a"], |host| async move {
            let wait = || tokio::runtime::Handle::current().block_on(sleep(ms(20)));
            let blocked = tokio::spawn(async move { block_in_place(wait) });
            spawn_local(sleep(ms(5))).await.unwrap();
            host.mark("beside");
            blocked.await.unwrap();
            host.mark("after");
        });
    });
    assert_marks(&service, &with([crash()]), &["beside", "after", "beside", "after"]);
}

#[tokio::main]
async fn tokio_main(host: Host) -> io::Result<()> {
    tokio::spawn(sleep(ms(5))).await?;
    host.mark("serves");
    sleep(ms(50)).await;
    Err(tokio::spawn(async { panic!("no leader") }).await.unwrap_err().into())
}

#[test]
fn a_tokio_main_function_is_a_host() {
    let service = fresh(|system| _ = system.program("a", tokio_main));
    let nested = fresh(|system| _ = system.host("a", |host| async { tokio_main(host) }));
    assert_unsupported(&nested, "`system.program(name, |_| main())`");
    if REPLACES {
        let seen = service.run(&with([crash()])).unwrap();
        assert_eq!(marks(&seen), ["serves", "serves"]);
        let exits = Vec::from_iter(seen.ended.iter().map(|end| end.exit));
        assert!(matches!(exits[..], [Exit::TaskPanic { .. }, Exit::Error]), "{exits:?}");
        assert_eq!(service.run(&with([crash()])).unwrap(), seen);
    }
}

#[test]
fn a_sleep_of_the_runtime_takes_virtual_time_and_can_crash() {
    let service = fresh(|system| {
        hosts(system, &["a"], |host| async move {
            std::thread::sleep(ms(50));
            sleep(ms(5)).await;
            host.mark("awake");
        });
    });
    assert_marks(&service, &with([crash()]), &["awake"]);
    if REPLACES {
        assert_eq!(marked_at(&run(&service, &with([crash()])), "awake"), 40 + 50 + 5);
    }
}

#[test]
fn a_test_sets_the_date() {
    let leap_day = fresh(|system| {
        hosts(system.start_date(2028, 2, 29), &["a"], |host| async move {
            std::fs::write("/file", "data").unwrap();
            for time in [SystemTime::now(), std::fs::metadata("/file").unwrap().modified().unwrap()]
            {
                let seconds = time.duration_since(SystemTime::UNIX_EPOCH).unwrap().as_secs();
                host.mark(&seconds.to_string());
            }
        });
    });
    let no_day = fresh(|system| _ = system.start_date(2027, 2, 29));
    assert_marks(&leap_day, &with([]), &["1835395200"; 2]);
    let error = no_day.run(&with([])).unwrap_err().to_string();
    assert!(error.contains("`start_date(2027, 2, 29)` is no day"), "{error}");
}

#[test]
#[cfg(target_os = "linux")]
fn a_signalfd_is_refused_only_with_fresh_globals() {
    use nix::sys::signalfd::{SfdFlags, SigSet, SignalFd};
    async fn poll(host: Host) {
        let signals = SignalFd::with_flags(&SigSet::all(), SfdFlags::SFD_NONBLOCK).unwrap();
        host.mark(&format!("{:?}", signals.read_signal()));
    }
    let isolated = fresh(|system| hosts(system, &["a"], poll));
    let shared = fresh(|system| hosts(system.shared_globals(), &["a"], poll));
    assert_unsupported(&isolated, "host `a` used a `signalfd`");
    assert_eq!(marks(&run(&shared, &with([]))), ["Ok(None)"]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_panic_hook_of_the_service_hides_no_panic_and_invents_none() {
    async fn main(host: Host) {
        std::panic::set_hook(Box::new(|_| {}));
        if host.name() == "panics" {
            tokio::spawn(async { panic!("no leader") });
        }
        _ = std::panic::catch_unwind(|| std::panic::resume_unwind(Box::new("cancelled")));
    }
    let isolated = fresh(|system| hosts(system, &["panics", "unwinds"], main));
    let shared = fresh(|system| hosts(system.shared_globals(), &["panics", "unwinds"], main));
    for service in [isolated, shared] {
        let ends = service.run(&with([])).unwrap().ended;
        let ends = Vec::from_iter(ends.iter().map(|end| (&*end.host, end.exit)));
        assert!(matches!(ends[..], [("panics", Exit::TaskPanic { .. })]), "{ends:?}");
    }
}

#[test]
fn a_host_can_block_under_a_panic_hook_that_exits() {
    let service = fresh(|system| {
        hosts(system, &["a"], |host| async move {
            std::panic::set_hook(Box::new(|_| std::process::exit(1)));
            block_in_place(|| host.mark("blocked"));
        });
    });
    assert_marks(&service, &with([]), &["blocked"]);
}

#[test]
fn a_program_that_keeps_a_value_and_never_serves_again_is_not_accused() {
    #[tokio::main]
    async fn serve(host: Host) -> io::Result<()> {
        let _guard = host.kept::<Arc<tokio::sync::Mutex<()>>>().lock_owned().await;
        let _listener = tokio::net::TcpListener::bind("0.0.0.0:1").await?;
        pending().await
    }
    let service = fresh(|system| {
        system.program("a", serve).source("client", |_| tokio::net::TcpStream::connect("a:1"));
    });
    assert_unsupported(&service, "may wait for a lock in `Host::kept`");
}
