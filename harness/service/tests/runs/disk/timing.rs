//! File operations take time, so a crash can fall between any two.

use crate::{Service, System, fault, on, plan};
use aftermath_core::hosts::Hosts;
use aftermath_service::fs::{self, File};
use std::future::pending;
use std::io::Result;
use std::time::Duration;
use tokio::io::AsyncWriteExt;
use tokio::time::{sleep, timeout};

/// A host has the durable file `f` with the content `old`, and does `work` at about 100 ms. Crashes
/// it in each millisecond around then. Returns the distinct results in order: `done, ` if `work`
/// had returned, and the content after the restart.
fn results<T, F>(crash: &str, work: fn() -> F) -> Vec<String>
where
    T: 'static,
    F: Future<Output = Result<T>> + 'static,
{
    let service = Service::new("store", move |system: &mut System| {
        system.host("a", move |host| async move {
            if fs::try_exists("f").await? {
                host.mark(&fs::read_to_string("f").await?);
                return pending::<Result<()>>().await;
            }
            let start = sleep(Duration::from_millis(100));
            fs::write("f", "old").await?;
            File::open("f").await?.sync_all().await?;
            File::open(".").await?.sync_all().await?;
            start.await;
            let _still_open = work().await?;
            host.mark("done");
            pending().await
        });
        system.source("client", |_| async { Result::Ok(()) });
        system.sink("sink", |_| pending::<Result<()>>());
    });
    let results = (98..108).map(|at_ms| {
        let mut plan = plan(1);
        plan.faults = vec![fault(&format!(r#"{{"{crash}": {{}}}}"#), on("a"), at_ms, 10)];
        let marks = service.run(&plan).unwrap().marks;
        marks.iter().map(|mark| mark.name.as_str()).collect::<Vec<_>>().join(", ")
    });
    let mut results: Vec<String> = results.collect();
    results.dedup();
    results
}

#[test]
fn a_crash_can_fall_between_the_truncation_and_the_write() {
    let found = results("process-crash", || fs::write("f", "new"));
    assert_eq!(found, ["old", "", "new", "done, new"]);
}

#[test]
fn a_write_that_is_not_flushed_dies_with_the_process_or_lands_soon() {
    let found = results("process-crash", || async {
        let mut file = File::options().append(true).open("f").await?;
        file.write_all(b"+").await.map(|()| file)
    });
    assert_eq!(found, ["old", "done, old", "done, old+"]);
}

#[test]
fn a_flushed_write_survives_the_process() {
    let found = results("process-crash", || async {
        let mut file = File::options().append(true).open("f").await?;
        file.write_all(b"+").await?;
        file.flush().await.map(|()| file)
    });
    assert_eq!(found, ["old", "old+", "done, old+"]);
}

#[test]
fn a_cancelled_write_and_a_cancelled_fsync_complete() {
    let found = results("power-loss", || async {
        timeout(Duration::ZERO, fs::write("f", "new")).await.unwrap_err();
        timeout(Duration::ZERO, File::open("f").await?.sync_all()).await.unwrap_err();
        Ok(())
    });
    assert_eq!(found.last().unwrap(), "done, new");
}
