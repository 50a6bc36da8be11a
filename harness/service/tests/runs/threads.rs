//! The threads of a host take turns, in virtual time.

#![expect(clippy::disallowed_types, clippy::disallowed_methods, reason = "hosts use std's time")]

use super::probe::{marked_at, marks, probe, run, with};
use super::{fault, on};
use aftermath_core::hosts::{Hosts, HostsPlan};
use aftermath_service::Service;
use std::collections::BTreeSet;
use std::io::Read;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, LazyLock, Mutex, mpsc};
use std::thread;
use std::time::{Duration, Instant};
use tokio::sync::oneshot;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

const MS: Duration = Duration::from_millis(1);

fn error(service: &Service, plan: &HostsPlan) -> String {
    service.run(plan).unwrap_err().to_string()
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_sleeping_thread_takes_virtual_time_while_tasks_go_on() {
    let service = probe(&["a"], |host| async move {
        let start = Instant::now();
        let slept = spawn_blocking(move || {
            thread::sleep(300 * MS);
            start.elapsed().as_millis()
        });
        sleep(100 * MS).await;
        host.mark("task");
        host.mark(&format!("slept {}", slept.await?));
        Ok(())
    });
    let seen = run(&service, &with([]));
    assert_eq!((marked_at(&seen, "task"), marked_at(&seen, "slept 300")), (100, 300));
    let paused = run(&service, &with([fault(r#"{"pause": {}}"#, on("a"), 200, 150)]));
    assert_eq!(marked_at(&paused, "slept 350"), 350);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn the_seed_decides_the_order_and_the_random_numbers_of_threads() {
    let service = probe(&["a", "b"], |host| async move {
        let workers = (0..4).map(|number| {
            let host = host.clone();
            tokio::spawn(async move {
                tokio::fs::write(format!("file{number}"), "text").await?;
                let drawn = spawn_blocking(|| {
                    thread::spawn(|| (rand_09::random::<u64>(), Instant::now())).join().unwrap()
                });
                host.mark(&format!("{number} {:?}", drawn.await?));
                std::io::Result::Ok(())
            })
        });
        for worker in workers.collect::<Vec<_>>() {
            worker.await??;
        }
        Ok(())
    });
    let mut orders = BTreeSet::new();
    for seed in 0..5 {
        let plan = HostsPlan { seed, ..with([]) };
        let seen = run(&service, &plan);
        assert_eq!(seen, run(&service, &plan));
        let drawn: BTreeSet<_> = marks(&seen).iter().map(|mark| &mark[2..14]).collect();
        assert_eq!(drawn.len(), 8, "each thread has its own random numbers");
        orders.insert(marks(&seen).iter().map(|mark| &mark[..1]).collect::<String>());
    }
    assert!(orders.len() > 1, "{orders:?}");
}

/// Two threads add 1 to a counter, with a system call between reading and writing it.
async fn count(host: aftermath_service::Host, locks: bool) -> std::io::Result<()> {
    let counter = AtomicU64::new(0);
    let lock = Mutex::new(());
    let add = || {
        let _held = locks.then(|| lock.lock());
        let count = counter.load(Relaxed);
        std::fs::write("count", count.to_string()).unwrap();
        counter.store(count + 1, Relaxed);
    };
    thread::scope(|scope| _ = [scope.spawn(add), scope.spawn(add)]);
    host.mark(&counter.load(Relaxed).to_string());
    Ok(())
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn threads_interleave_at_system_calls_unless_they_lock() {
    let racy = probe(&["a"], |host| count(host, false));
    let correct = probe(&["a"], |host| count(host, true));
    assert_eq!(marks(&run(&racy, &with([]))), ["1"]);
    assert_eq!(marks(&run(&correct, &with([]))), ["2"]);
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn the_runtime_may_block_on_a_thread_and_then_misses_turns() {
    let service = probe(&["a"], |host| async move {
        let (send, receive) = mpsc::channel();
        let done = Arc::new(AtomicBool::new(false));
        let is_done = Arc::clone(&done);
        let worker = thread::spawn(move || {
            thread::sleep(40 * MS);
            send.send(()).unwrap();
            thread::sleep(10 * MS);
            done.store(true, Relaxed);
        });
        let start = Instant::now();
        assert!(receive.recv_timeout(10 * MS).is_err());
        receive.recv().unwrap();
        assert_eq!(start.elapsed().as_millis(), 40);
        while !is_done.load(Relaxed) {
            thread::yield_now();
        }
        worker.join().unwrap();
        sleep(5 * MS).await;
        host.mark("done");
        Ok(())
    });
    let done = marked_at(&run(&service, &with([])), "done");
    assert!((55..=56).contains(&done), "{done}");
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_multi_thread_runtime_runs_on_a_thread_of_the_host() {
    let service = probe(&["a"], |host| async move {
        thread::spawn(move || {
            use tokio::io::{AsyncReadExt, AsyncWriteExt};
            let mut builder = tokio::runtime::Builder::new_multi_thread();
            builder.worker_threads(2).enable_all().build()?.block_on(async {
                let listener = tokio::net::TcpListener::bind("0.0.0.0:1").await?;
                tokio::spawn(async {
                    sleep(20 * MS).await;
                    tokio::net::TcpStream::connect("a:1").await?.write_u8(7).await
                });
                host.mark(&format!("got {}", listener.accept().await?.0.read_u8().await?));
                std::io::Result::Ok(())
            })
        });
        Ok(())
    });
    let seen = run(&service, &with([]));
    assert!((20..30).contains(&marked_at(&seen, "got 7")), "{:?}", seen.marks);
    assert_eq!(seen, run(&service, &with([])));
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_wait_that_cannot_end_names_the_host() {
    let deadlock = probe(&["a"], |_| async {
        let lock = Arc::new(Mutex::new(()));
        let other = Arc::clone(&lock);
        let _held = lock.lock();
        thread::spawn(move || drop(other.lock())).join().unwrap();
        Ok(())
    });
    let network = probe(&["a"], |_| async {
        let listener = std::net::TcpListener::bind("0.0.0.0:1")?;
        thread::spawn(move || listener.accept()?.0.read(&mut [0])).join().unwrap().map(drop)
    });
    let deadlock = error(&deadlock, &with([]));
    let network = error(&network, &with([]));
    assert!(deadlock.starts_with("host `a` deadlocked at 0 ms"), "{deadlock}");
    let start = "host `a` blocked its runtime on a thread that waits for the network";
    assert!(network.starts_with(start), "{network}");
}

/// Runs a job on a global thread that is started on first use.
async fn on_pool(job: fn() -> String) -> String {
    type Job = (fn() -> String, oneshot::Sender<String>);
    static POOL: LazyLock<mpsc::Sender<Job>> = LazyLock::new(|| {
        let (jobs, queue) = mpsc::channel::<Job>();
        thread::spawn(move || queue.iter().for_each(|(job, result)| _ = result.send(job())));
        jobs
    });
    let (send, result) = oneshot::channel();
    POOL.send((job, send)).unwrap();
    result.await.unwrap()
}

#[test]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn a_global_pool_computes_for_every_process_but_cannot_use_files() {
    let computes = probe(&["a", "b"], |host| async move {
        sleep(if host.name() == "a" { MS } else { 10 * MS }).await;
        host.mark(&on_pool(|| "sum".to_string()).await);
        Ok(())
    });
    let writes = probe(&["a"], |host| async move {
        host.mark(&on_pool(|| format!("{:?}", std::fs::write("file", ""))).await);
        Ok(())
    });
    let crash = with([fault(r#"{"process-crash": {}}"#, on("a"), 30, 10)]);
    assert_eq!(marks(&run(&computes, &crash)), ["sum"; 3]);
    assert_eq!(marks(&run(&writes, &with([]))), ["Ok(())"]);
    let error = error(&writes, &crash);
    assert!(error.contains("a thread that several processes share"), "{error}");
}
