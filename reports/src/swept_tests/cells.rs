//! What the cells of a table of steps count and say.

use super::records::{CRASH, add_run, held_sweep, stand_for, violate};
use super::{assert_says, junit_results, terminal, verdict};
use aftermath_record::history::kind;
use aftermath_record::record::{Record, Status};

/// The first crash after XACK also stands for one more crash there, and for two power losses.
fn sweep_with_shared_run() -> Vec<Record> {
    let mut records = held_sweep("c");
    for fault in [CRASH, "power-loss", "power-loss"] {
        stand_for(&mut records, 3, fault, 1);
    }
    records
}

#[test]
fn a_run_fills_the_cells_that_it_stands_for_and_counts_once() {
    let mut records = sweep_with_shared_run();
    assert_eq!(verdict(&records), Status::Held);
    let text = terminal(&records);
    assert_says(&text, "8 runs at 3 steps of worker: all held.");
    assert_says(&text, "XACK orders to queue1 10 = held = held = held");
    assert_says(&text, "the cells also count 3 more places");

    violate(&mut records[3], kind::LOST, 1, &["7"]);
    let text = terminal(&records);
    assert_says(&text, "8 runs at 3 steps of worker: 1 broken and 7 held.");
    assert_says(&text, "(2 of 3 runs)");
    assert_eq!(text.matches("aftermath replay").count(), 1, "{text}");
    let mut failed = junit_results(&records);
    failed.retain(|line| line.ends_with("failed"));
    let names = ["process-crash", "power-loss"];
    let expected = names.map(|name| format!("c / worker: XACK orders to queue1 / {name}: failed"));
    assert_eq!(failed, expected);
}

#[test]
fn a_missing_run_leaves_all_of_its_places_open() {
    let mut records = sweep_with_shared_run();
    records.remove(3);
    assert_eq!(verdict(&records), Status::Inconclusive);
    records[0].history.as_mut().unwrap().steps.sweep.as_mut().unwrap().shared = 3;
    assert_says(&terminal(&records), "8 runs at 3 steps of worker: 1 not run and 7 held.");
    let skipped = "c / worker: XACK orders to queue1 / power-loss: skipped".to_owned();
    assert!(junit_results(&records).contains(&skipped));
}

#[test]
fn a_cell_with_missing_runs_says_that_the_others_held() {
    let mut records = held_sweep("c");
    records.remove(6);
    let text = crate::markdown::render(&super::report(&records));
    assert_says(&text, "| = held (1 of 2 runs); ○ not run (1 of 2 runs) |");
}

#[test]
fn seven_faults_are_one_table_of_signs_that_refer_to_the_findings() {
    let mut records = held_sweep("c");
    for fault in ["process-stop", "overlap", "error-reply", "lost-request", "power-loss"] {
        for request in 1..3 {
            add_run(&mut records, fault, request);
        }
    }
    violate(&mut records[3], kind::LOST, 1, &["7"]);
    violate(&mut records[12], kind::DUPLICATED, 1, &["7"]);
    records.remove(6);
    let table = "
  step of worker          crash  lost   power  lost     error  overlap  stop
                                 reply  loss   request  reply
  XREADGROUP orders to    =      =      -      -        -      -        -
    queue1
  XACK orders to queue1   ✕ #1   =      =      =        =      =        =
  INSERT payments to db1  = 1/2  -      =      =        =      ✕ #2     =
                          ○ 1/2
";
    let text = terminal(&records);
    assert!(text.contains(table), "{text}");
    assert_says(&text, "* crash is process-crash, stop is process-stop and 1/3 is one of three");
}
