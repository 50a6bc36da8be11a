//! Services that hand out ids on several threads. The buggy ones release a lock between reading the
//! last id and writing the next, with no system call in the gap.

#![cfg(target_arch = "x86_64")]

use crate::store::*;
use aftermath::builder::Fault;
use std::alloc::{GlobalAlloc, Layout};
use std::collections::BTreeSet;

/// Answers each connection in a task of its own, on four workers.
#[tokio::main(worker_threads = 4)]
async fn serve_ids<F>(next: impl Fn() -> F + Copy + Send + 'static) -> R
where
    F: Future<Output = i64> + Send,
{
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let mut peer = listener.accept().await?.0;
        tokio::spawn(async move {
            peer.read_i64().await?;
            let id = next().await;
            peer.write_all(&response(vec![id])).await
        });
    }
}

fn add_clients(system: &mut System) {
    system.clients("client", 6, |_| {
        async |_: Call| Ok(exchange(connect().await?, &[0; 8]).await?[0].into())
    });
}

fn program<F>(system: &mut System, next: impl Fn() -> F + Copy + Send + 'static)
where
    F: Future<Output = i64> + Send,
{
    add_clients(system.program("a", move |_| serve_ids(next)));
}

fn ids(describe: fn(&mut System, bool)) -> ServiceScenario {
    let workload = Workload::of(Model::UniqueIds).rate_per_s(500).length(ms(100)).after(ms(20));
    pair(describe).workload(workload).warm_up(ms(50)).drain_within(ms(500))
}

fn only_preemption() -> Exploration {
    runs(2).only(&["preemption"])
}

async fn next_under_mutex(buggy: bool) -> i64 {
    static LAST: Mutex<i64> = Mutex::new(0);
    if buggy {
        let id = *LAST.lock().unwrap() + 1;
        *LAST.lock().unwrap() = id;
        return id;
    }
    let mut last = LAST.lock().unwrap();
    *last += 1;
    *last
}

fn under_mutex() -> ServiceScenario {
    ids(|system, buggy| program(system, move || next_under_mutex(buggy)))
}

#[test]
fn the_aimed_order_finds_a_race_between_two_locks() {
    // The ids are in memory, so a restart would repeat them.
    right(under_mutex(), runs(8).without(&["process-crash", "power-loss", "process-stop"]));
}

#[test]
fn a_race_shrinks_and_repeats_from_the_printed_calls() {
    let buggy = under_mutex().variants(&["buggy"]);
    let explored = buggy.explore(only_preemption().shrink_runs(20));
    let case = &explored.cases()[0];
    let calls = case.reproduction();
    let (_, arguments) = calls.split_once(".fault(").expect("it has the default settings");
    let texts: Vec<&str> = arguments.split('"').skip(1).step_by(2).collect();
    let [kind, host, at, length] = texts[..] else { panic!("{calls}") };
    assert!(length.trim_end_matches("ms").parse::<u32>().unwrap() < 100, "{calls}");
    let seed = case.example().run.seed;
    let results = buggy.seeds(seed..seed + 1).fault(kind, host, at, length).run();
    assert_eq!(results.records()[0].status, Status::Broken, "{calls}");
    assert_eq!(results.records()[0].reasons, case.example().reasons);
}

#[test]
fn a_written_fault_breaks_only_the_buggy_service() {
    let fault = Fault::preemption("a", 0.5, ms(5)).lasting(ms(100));
    let results = under_mutex().seeds(0..1).inject(fault, ms(50)).run();
    let statuses: Vec<Status> = results.records().iter().map(|record| record.status).collect();
    assert_eq!(statuses, [Status::Broken, Status::Held]);
}

#[test]
fn a_check_and_an_insert_under_locks_of_parking_lot() {
    async fn next(buggy: bool) -> i64 {
        static TAKEN: parking_lot::RwLock<BTreeSet<i64>> =
            parking_lot::RwLock::new(BTreeSet::new());
        loop {
            let free = TAKEN.read().last().map_or(1, |last| last + 1);
            if TAKEN.write().insert(free) || buggy {
                return free;
            }
        }
    }
    right(ids(|system, buggy| program(system, move || next(buggy))), only_preemption());
}

#[test]
fn a_read_and_a_write_under_async_locks() {
    async fn next(buggy: bool) -> i64 {
        static LAST: tokio::sync::RwLock<i64> = tokio::sync::RwLock::const_new(0);
        let seen = *LAST.read().await;
        let mut last = LAST.write().await;
        *last = 1 + if buggy { seen } else { *last };
        *last
    }
    right(ids(|system, buggy| program(system, move || next(buggy))), only_preemption());
}

#[test]
fn a_task_races_with_a_background_thread() {
    /// Writes back what it has read, as a careless compaction does.
    fn compact(last: &Mutex<i64>, buggy: bool) {
        loop {
            std::thread::sleep(ms(3));
            let seen = *last.lock().unwrap();
            let mut last = last.lock().unwrap();
            *last = if buggy { seen } else { seen.max(*last) };
        }
    }
    async fn main(buggy: bool) -> R {
        static LAST: Mutex<i64> = Mutex::new(0);
        std::thread::spawn(move || compact(&LAST, buggy));
        serve(async |_| {
            let mut last = LAST.lock().unwrap();
            *last += 1;
            Ok(vec![*last])
        })
        .await
    }
    right(
        ids(|system, buggy| add_clients(system.host("a", move |_| main(buggy)))),
        only_preemption(),
    );
}

#[test]
fn no_thread_is_preempted_inside_an_allocator() {
    /// Has the race of the buggy service, and panics if it shows.
    struct Counting(Mutex<u64>);
    // SAFETY: all memory comes from the system's allocator.
    unsafe impl GlobalAlloc for Counting {
        #[inline(never)]
        unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
            let before = *self.0.lock().unwrap();
            assert_eq!(std::mem::replace(&mut *self.0.lock().unwrap(), before + 1), before);
            // SAFETY: the caller gives a layout that is not empty.
            unsafe { std::alloc::System.alloc(layout) }
        }

        unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
            // SAFETY: `alloc` has taken the memory from there.
            unsafe { std::alloc::System.dealloc(memory, layout) }
        }
    }
    async fn next() -> i64 {
        static ALLOCATOR: Counting = Counting(Mutex::new(0));
        let layout = Layout::new::<u64>();
        // SAFETY: the layout is not empty, and the memory is freed with it.
        unsafe { ALLOCATOR.dealloc(ALLOCATOR.alloc(layout), layout) };
        next_under_mutex(false).await
    }
    let scenario = ids(|system, _| program(system, next));
    scenario.variants(&["correct"]).explore(only_preemption()).assert_held();
}

#[test]
fn a_host_without_threads_is_reported_as_not_tested() {
    let store = set(|system, buggy| store(system, move || plain(buggy))).variants(&["correct"]);
    let explored = store.explore(runs(2));
    explored.assert_held();
    let text = explored.to_string();
    let not_tested = text.lines().find(|line| line.contains("not tested:")).unwrap();
    assert!(not_tested.ends_with("preemption, client-vanish"), "{text}");
    assert_eq!(store.explore(only_preemption()).cases()[0].status(), Status::Inconclusive);
}
