// A set in a file, under the new faults of disks and in an aimed exploration.

use super::{ms, server};
use aftermath::builder::{Delivery, Expect, Fault, Quantity};
use aftermath::history::{Model, Value};
use aftermath::{Exploration, Host, Scenario, ServiceEntry, ServiceScenario, Status, System, service};
use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::os::unix::fs::FileExt;

/// A record repeats its number so often that it crosses a boundary of 4,096 bytes.
const RECORD_BYTES: usize = 4200;

/// Appends a record and makes it durable. Each variant but `careful` has one bug.
fn append(file: &mut File, variant: &str, number: i64) -> io::Result<()> {
    let mut end = file.metadata()?.len();
    if variant != "keeps-torn-records" {
        end -= end % RECORD_BYTES as u64;
    }
    file.seek(SeekFrom::Start(end))?;
    // The zeros of an unwritten block are no number.
    file.write_all(&(number + 1).to_be_bytes().repeat(RECORD_BYTES / 8))?;
    match variant {
        "no-fsync" => Ok(()),
        "retries-fsync" => file.sync_data().or_else(|_| file.sync_data()),
        _ => file.sync_data(),
    }
}

fn read_all() -> io::Result<Value> {
    let bytes = fs::read("journal")?;
    let whole = bytes.chunks_exact(RECORD_BYTES).filter(|record| record[8..] == record[..RECORD_BYTES - 8]);
    let stored = whole.map(|record| i64::from_be_bytes(record[..8].try_into().unwrap()));
    Ok(stored.filter(|stored| *stored != 0).map(|stored| stored - 1).collect())
}

fn create(path: &str) -> io::Result<File> {
    let file = File::options().create(true).write(true).truncate(false).open(path)?;
    File::open(".")?.sync_all()?;
    Ok(file)
}

fn keep_a_journal(host: Host, variant: &str) -> io::Result<()> {
    let mut file = create("journal")?;
    server::serve(&mut |f, value| match f {
        "add" => {
            append(&mut file, variant, value.as_int().unwrap())?;
            host.mark("appended");
            Ok(Value::Null)
        }
        _ => read_all(),
    })
}

fn journal(must_reach: &'static str) -> ServiceScenario {
    let system = move |system: &mut System| {
        server::add(system.fresh_globals().must_reach(must_reach), keep_a_journal);
    };
    let variants = &["careful", "keeps-torn-records", "no-fsync", "retries-fsync"];
    let service = ServiceEntry { variants, ..service("journal", system) };
    Scenario::of(service).workload(server::short(Model::Set)).seeds(0..1)
}

fn loses_writes(journal: &ServiceScenario, variant: &str, fault: Fault) -> bool {
    let scenario = journal.clone().variants(&[variant]).seeds(0..2);
    let results = scenario.inject(fault.lasting(ms(2000)), ms(700)).run();
    if results.records().iter().any(|record| record.counts.lost > 0) {
        return true;
    }
    results.assert_held();
    false
}

fn refuse() -> Fault {
    Fault::storage_refuse("server", 0.4)
}

#[test]
#[ignore = "gate"]
fn a_partial_write_hides_the_records_behind_it() {
    let journal = journal("appended");
    assert!(loses_writes(&journal, "keeps-torn-records", refuse().partial_writes()));
    assert!(!loses_writes(&journal, "keeps-torn-records", refuse()));
}

#[test]
#[ignore = "gate"]
fn a_retried_fsync_succeeds_without_the_dropped_pages() {
    let journal = journal("appended");
    assert!(loses_writes(&journal, "retries-fsync", refuse().drops_pages()));
    assert!(!loses_writes(&journal, "retries-fsync", refuse()));
    assert!(!loses_writes(&journal, "careful", refuse().drops_pages().partial_writes()));
}

/// Grows some files, and then says so in their headers, with no fsync in between.
fn grow_files(host: Host, _variant: &str) -> io::Result<()> {
    let paths: Vec<_> = (0..100).map(|number| format!("index-{number}")).collect();
    if fs::exists(&paths[0])? {
        for path in &paths {
            let bytes = fs::read(path)?;
            host.sometimes("a header is ahead of its size", bytes[0] == 2 && bytes.len() < 1024);
        }
    } else {
        for path in &paths {
            let file = create(path)?;
            file.write_all_at(&[1; 512], 0)?;
            file.sync_all()?;
            file.set_len(1024)?;
            file.write_all_at(&[2], 0)?;
        }
    }
    server::serve(&mut |_, _| Ok(Value::Null))
}

fn a_header_can_be_ahead(index: &ServiceScenario, power_loss: Fault) -> bool {
    let results = index.clone().inject(power_loss.lasting(ms(100)), ms(1400)).run();
    results.records().iter().any(|record| record.must_reach["a header is ahead of its size"])
}

#[test]
#[ignore = "gate"]
fn a_size_and_the_data_behind_it_survive_independently() {
    let system = |system: &mut System| server::add(system.fresh_globals(), grow_files);
    let index = Scenario::service("index", system).workload(server::short(Model::Ping)).seeds(0..2);
    assert!(a_header_can_be_ahead(&index, Fault::power_loss("server").independent_size()));
    assert!(!a_header_can_be_ahead(&index, Fault::power_loss("server")));
}

#[test]
#[ignore = "gate"]
fn a_pause_shows_in_the_availability_of_the_record() {
    let results = journal("appended")
        .variants(&["careful"])
        .inject(Fault::pause("server").lasting(ms(600)), ms(1200))
        .expect(Expect::default().each(Quantity::ClientDowntime, ms(400)..=ms(1000)))
        .run();
    results.assert_held();
    let history = results.records()[0].history.as_ref().unwrap();
    let times = history.availability.as_ref().unwrap();
    assert_eq!(*history.times(), *times);
    for time in [times.downtime, times.downtimes[0], times.worst_client, times.recovery] {
        assert!(time.at_least_ns() >= Some(400_000_000), "{times:?}");
    }
    assert!(times.downtime_after_healing.ns().unwrap() < 400_000_000, "{times:?}");
    assert!(times.part.is_none() && times.affected_ppm > Some(0), "{times:?}");
    assert!(history.intervals.iter().all(|interval| interval.lost == 0) && !history.lost_after_healing);
    // Only clusters have these.
    assert!(history.clients.is_empty() && history.exits.is_empty());
    assert!(history.failover.is_none() && history.repeated.is_none());
}

fn aimed(runs: usize) -> Exploration {
    Exploration::runs(runs).aimed().only(&["power-loss"]).targets(&["server"]).shrink_runs(2)
}

#[test]
#[ignore = "gate"]
fn an_aimed_exploration_finds_the_missing_fsync() {
    let explored = journal("appended").variants(&["no-fsync"]).explore(aimed(100));
    let case = &explored.cases()[0];
    assert!(case.status() == Status::Broken && case.example().counts.lost > 0, "{explored}");
}

#[test]
#[ignore = "gate"]
fn an_aimed_exploration_holds_only_if_every_mark_was_reached() {
    let [appends, compacts] = ["appended", "compacted"].map(|mark| journal(mark).variants(&["careful"]));
    let explored = appends.explore(aimed(4));
    explored.assert_held();
    assert!(explored.cases()[0].never_reached().is_empty());

    let explored = compacts.explore(aimed(4));
    assert_eq!(explored.cases()[0].never_reached(), ["compacted"]);
    assert_eq!(explored.cases()[0].status(), Status::Inconclusive);
}

#[test]
fn the_builder_writes_the_keys_of_a_scenario_file() {
    let deliveries = [
        (Delivery::None, "none"),
        (Delivery::Gap, "gap"),
        (Delivery::Duplicates, "duplicates"),
        (Delivery::Both, "both"),
    ];
    for (delivery, word) in deliveries {
        let scenario = Scenario::service("empty", |_: &mut System| ());
        let text = scenario.expect(Expect::default().delivery(delivery)).text();
        assert!(text.contains(&format!("delivery = \"{word}\"")), "{text}");
    }
}
