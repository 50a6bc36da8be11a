//! Stores of numbers that lose acknowledged writes in a crash, beside their corrected versions.

use super::pair::{Check, assert_found, assert_not_accused, written_and_explored};
use super::{call, ms, serve};
use aftermath::Status::{Broken, Held};
use aftermath::builder::{At, Fault, Workload};
use aftermath::history::{Call, ClientError, Model, Value};
use aftermath::{Results, Scenario, ServiceEntry, ServiceScenario, System, fs, service};
use std::io::{self, Write};
use std::sync::Mutex;
use tokio::io::AsyncWriteExt;

/// Serves the lines of `all`. `save` gets each new line and the new content before the response.
async fn store(
    mut all: String,
    mut save: impl AsyncFnMut(&str, &str) -> io::Result<()>,
) -> io::Result<()> {
    serve(async move |request| {
        if request == "list" {
            return Ok(all.clone());
        }
        let line = format!("{request}\n");
        save(&line, &format!("{all}{line}")).await.expect("the disk works");
        all += &line;
        Ok(String::new())
    })
    .await
}

async fn perform(operation: Call) -> Result<Value, ClientError> {
    if let Some(number) = operation.value.as_int() {
        call("a", number).await?;
        return Ok(Value::Null);
    }
    let list = call("a", "list").await?;
    Ok(Vec::from_iter(list.lines().flat_map(str::parse::<i64>)).into())
}

/// A buggy and a corrected store on host `a`, under a set workload and without a fault.
pub(super) fn stores(describe: fn(&mut System, bool)) -> ServiceScenario {
    let entry = service("store", move |system| {
        describe(system, system.variant() == "buggy");
        system.clients("client", 2, |_| perform);
    });
    let workload = Workload::of(Model::Set).rate_per_s(20).length(ms(1_000)).after(ms(300));
    let scenario = Scenario::of(ServiceEntry { variants: &["buggy", "corrected"], ..entry });
    scenario.workload(workload).drain_within(ms(1_000)).seeds(0..1)
}

/// Checks that every run of the corrected variant holds. Returns how many runs lost writes.
#[track_caller]
fn runs_with_losses(results: &Results) -> usize {
    for run in results.records().iter().filter(|run| run.run.strategy == "corrected") {
        assert_eq!(run.status, Held, "corrected: {:?}", run.reasons);
    }
    results.records().iter().filter(|run| run.status == Broken && run.counts.lost > 0).count()
}

/// Explores both variants without a written fault.
#[track_caller]
fn explore(stores: &ServiceScenario) {
    assert_found(stores, &[], Broken);
    assert_not_accused(stores, &[]);
}

async fn sync(path: &str) -> io::Result<()> {
    fs::File::open(path).await?.sync_all().await
}

/// A log on `std::fs`. The bug: it is never synced.
pub(super) fn blocking_log(system: &mut System, buggy: bool) {
    system.host("a", move |_| async move {
        let mut log = std::fs::File::options().create(true).append(true).open("log")?;
        std::fs::File::open(".")?.sync_all()?;
        let mut old = std::fs::read_to_string("log")?;
        old.truncate(old.find('\0').unwrap_or(old.len()));
        old.truncate(old.rfind('\n').map_or(0, |last| last + 1));
        log.set_len(old.len() as u64)?;
        if !buggy {
            log.sync_data()?;
        }
        store(old, async move |line, _| {
            log.write_all(line.as_bytes())?;
            if buggy { Ok(()) } else { log.sync_data() }
        })
        .await
    });
}

fn a_log_on_std_fs_is_never_synced(check: Check) {
    let stores = stores(blocking_log);
    match check {
        Check::Written => {
            let outage = Fault::power_loss("a").lasting(ms(300));
            let results = stores.seeds(0..4).inject(outage, ms(1_010)).run();
            assert!(runs_with_losses(&results) > 0);
        }
        Check::Explored => explore(&stores),
    }
}
written_and_explored!(
    #[cfg_attr(not(all(target_os = "linux", target_env = "gnu")), ignore = "needs interposition")]
    a_log_on_std_fs_is_never_synced,
    gate
);

/// Each save writes the whole file. The bug: in place, so the file is empty for a moment.
pub(super) fn rewritten_file(system: &mut System, buggy: bool) {
    system.host("a", move |_| async move {
        let old = fs::read_to_string("db").await.unwrap_or_default();
        store(old, async |_, all| {
            let mut file = fs::File::create(if buggy { "db" } else { "db.new" }).await?;
            file.write_all(all.as_bytes()).await?;
            // Only `flush` reports a failed write; `sync_all` does not.
            file.flush().await?;
            file.sync_all().await?;
            if !buggy {
                fs::rename("db.new", "db").await?;
            }
            sync(".").await
        })
        .await
    });
}

fn a_file_is_truncated_and_then_rewritten(check: Check) {
    let stores = stores(rewritten_file);
    match check {
        Check::Written => {
            let crash = Fault::process_crash("a").lasting(ms(300));
            // Twenty operations are four saves of the corrected store and five of the buggy one, in which
            // only the truncation is followed by an empty file.
            let after = |nth| stores.clone().inject(crash.clone(), At::file_operation(nth)).run();
            assert_eq!((21..=40).map(|nth| runs_with_losses(&after(nth))).sum::<usize>(), 5);
        }
        Check::Explored => explore(&stores),
    }
}
written_and_explored!(a_file_is_truncated_and_then_rewritten, gate);

const RECORD_BYTES: usize = 10_000;

fn record(line: &str) -> String {
    format!("{line:>RECORD_BYTES$}")
}

/// A log of records that span several blocks. The bug: recovery discards all if one is partial.
pub(super) fn large_records(system: &mut System, buggy: bool) {
    system.host("a", move |_| async move {
        let mut log = fs::OpenOptions::new().create(true).append(true).open("log").await?;
        sync(".").await?;
        let bytes = fs::read("log").await?;
        let is_whole = |bytes: &[u8; RECORD_BYTES]| bytes.ends_with(b"\n") && !bytes.contains(&0);
        let (records, _) = bytes.as_chunks();
        let mut records = Vec::from_iter(records.iter().copied().take_while(is_whole));
        if buggy && records.len() * RECORD_BYTES != bytes.len() {
            records.clear();
        }
        log.set_len((records.len() * RECORD_BYTES) as u64).await?;
        log.sync_all().await?;
        let old = String::from_utf8_lossy(&records.concat()).replace(' ', "");
        store(old, async move |line, _| {
            log.write_all(record(line).as_bytes()).await?;
            log.flush().await?;
            log.sync_all().await
        })
        .await
    });
}

fn recovery_discards_the_log_because_of_a_torn_record(check: Check) {
    let stores = stores(large_records);
    match check {
        Check::Written => {
            let outage = Fault::power_loss("a").lasting(ms(300));
            // One of two consecutive operations is the write before an fsync.
            let after =
                |nth| stores.clone().seeds(0..6).inject(outage.clone(), At::file_operation(nth));
            assert!((20..=21).map(|nth| runs_with_losses(&after(nth).run())).sum::<usize>() > 0);
        }
        Check::Explored => explore(&stores),
    }
}
written_and_explored!(recovery_discards_the_log_because_of_a_torn_record, gate);

/// All hosts of a run share one address space, so a `static` survives every fault. The quick start
/// states this limit. The same data in the process's own memory is found to be lost.
#[test]
fn data_in_a_static_survives_with_shared_globals_and_the_result_says_so() {
    static MEMORY: Mutex<String> = Mutex::new(String::new());
    let stores = stores(|system, is_local| {
        system.host("a", move |_| {
            let old = if is_local { String::new() } else { MEMORY.lock().unwrap().clone() };
            store(old, async |_, all| {
                *MEMORY.lock().unwrap() = all.to_string();
                Ok(())
            })
        });
    });
    let results = stores.inject(Fault::machine_loss("a").lasting(ms(300)), ms(1_010)).run();
    assert_eq!(runs_with_losses(&results), 1);
    let [note] = &results.notes()[..] else { panic!("not one note: {:?}", results.notes()) };
    assert!(note.contains("a `static` survives every fault"), "{note}");
}
