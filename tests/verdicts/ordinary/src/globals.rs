//! State that must not outlive a crash, or be shared by hosts.

use crate::store::*;

/// The buggy one keeps its numbers only in the `static`.
#[test]
fn static_holds_the_data() {
    static CACHE: OnceLock<Mutex<Vec<i64>>> = OnceLock::new();
    async fn main(buggy: bool) -> R {
        let mut log = Log::open(true)?;
        let cache = CACHE.get_or_init(|| Mutex::new(log.numbers.clone()));
        serve(async |request| {
            if request == LIST {
                return Ok(cache.lock().unwrap().clone());
            }
            if !buggy {
                log.answer(request)?;
            }
            cache.lock().unwrap().push(request);
            Ok(vec![])
        })
        .await
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(60));
}

#[test]
fn static_is_set_at_start() {
    static CONFIG: OnceLock<&str> = OnceLock::new();
    async fn main(buggy: bool) -> R {
        CONFIG.set("production").expect("main runs once in a process");
        plain(buggy).await
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(60));
}

#[test]
fn static_holds_the_file() {
    static LOG: OnceLock<Mutex<Log>> = OnceLock::new();
    async fn main(buggy: bool) -> R {
        let opened = Log::open(!buggy)?;
        let log = LOG.get_or_init(|| Mutex::new(opened));
        serve(async |request| log.lock().unwrap().answer(request)).await
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(60));
}

/// Each node has its own value of one variable.
#[test]
fn environment_of_each_host() {
    async fn main(role: &str, buggy: bool) -> R {
        // SAFETY: one thread of a run executes at a time.
        unsafe { std::env::set_var("ROLE", role) };
        let mut log = Log::open(!buggy)?;
        let is_primary = || std::env::var("ROLE").is_ok_and(|role| role == "primary");
        serve(async |request| if is_primary() { log.answer(request) } else { Ok(vec![]) }).await
    }
    let system = |s: &mut System, buggy| {
        s.host("b", move |_| main("standby", buggy));
        store(s, move || main("primary", buggy));
    };
    right(set(system), runs(60));
}

/// The pool only computes. The thread that called it then writes.
#[test]
fn rayon_computes() {
    use rayon::prelude::*;
    fn main(buggy: bool) -> R {
        let mut log = Log::open(!buggy)?;
        serve_blocking(|request| {
            assert_eq!((0..1000u64).into_par_iter().sum::<u64>(), 499_500);
            log.answer(request)
        })
    }
    right(set(|s, buggy| store(s, move || blocking(move || main(buggy)))), runs(60));
}

#[test]
fn exits_on_a_write_error() {
    async fn main(buggy: bool) -> R {
        plain(buggy).await.or_else(|_| std::process::exit(1))
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(60));
}

/// Threads of two hosts wait for a lock that has one address in both.
#[test]
fn static_lock_of_parking_lot() {
    static LOCK: parking_lot::Mutex<()> = parking_lot::Mutex::new(());
    fn main(buggy: bool) -> R {
        let hold = || (0..40).for_each(|_| drop((LOCK.lock(), std::thread::sleep(ms(5)))));
        let _threads = [hold; 2].map(std::thread::spawn);
        let mut log = Log::open(!buggy)?;
        serve_blocking(|request| {
            let _guard = LOCK.lock();
            log.answer(request)
        })
    }
    let system = |s: &mut System, buggy| {
        s.program("a", move |_| main(buggy)).program("b", |_| main(false));
        s.clients("client", 2, |_| perform);
    };
    right(set(system), runs(20));
}

/// tokio parks the thread in `parking_lot`, and the other host must find it there.
#[test]
fn captured_channel_wakes_a_thread_of_another_host() {
    let system = |s: &mut System, buggy| {
        let start = tokio::sync::broadcast::Sender::new(1);
        let signal = start.clone();
        s.program("b", move |_| -> R {
            loop {
                std::thread::sleep(ms(20));
                let _ = signal.send(());
            }
        });
        store(s, move || {
            let mut start = start.subscribe();
            async move {
                let _ = tokio::task::spawn_blocking(move || start.blocking_recv()).await?;
                plain(buggy).await
            }
        });
    };
    right(set(system), runs(6).only(&["power-loss"]).targets(&["a"]));
}

/// The buggy one names its files by unseeded random numbers, so a restart overwrites them.
#[test]
fn random_numbers_of_libc_repeat_after_a_restart() {
    async fn main(buggy: bool) -> R {
        fs::create_dir_all("/records")?;
        serve(async |request| {
            if request == LIST {
                let files = fs::read_dir("/records")?.map(|file| fs::read(file?.path()));
                return Ok(parse(&files.collect::<io::Result<Vec<_>>>()?.concat()));
            }
            // SAFETY: one thread of a run executes at a time.
            let random = unsafe { i64::from(libc::rand()) + libc::lrand48() };
            fs::write(
                format!("/records/{}", if buggy { random } else { request }),
                record(request),
            )?;
            Ok(vec![])
        })
        .await
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(10).only(&["process-crash"]));
}

/// Both save their numbers in an `atexit` handler, which the buggy one skips with `_exit`.
#[test]
fn saves_in_an_exit_handler() {
    static NUMBERS: Mutex<Vec<u8>> = Mutex::new(Vec::new());
    extern "C" fn save() {
        fs::write("/numbers", &*NUMBERS.lock().unwrap()).unwrap();
    }
    async fn main(host: aftermath::Host, buggy: bool) -> R {
        *NUMBERS.lock().unwrap() = fs::read("/numbers").unwrap_or_default();
        // SAFETY: the handler takes no argument.
        unsafe { libc::atexit(save) };
        tokio::spawn(async move {
            host.terminated().await;
            // SAFETY: it has no preconditions.
            if buggy { unsafe { libc::_exit(0) } } else { std::process::exit(0) }
        });
        serve(async |request| {
            let mut numbers = NUMBERS.lock().unwrap();
            if request != LIST {
                numbers.extend(record(request));
            }
            Ok(parse(&numbers))
        })
        .await
    }
    let system = |s: &mut System, buggy| {
        s.host("a", move |host| main(host, buggy)).clients("client", 2, |_| perform);
    };
    right(set(system), runs(10).only(&["process-stop"]));
}
