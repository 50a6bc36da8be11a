//! Scenarios on a small store with known defects, through the command. Each has its right result.

use crate::linux::Place;
use std::path::Path;

pub const CASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/linux/clusters/cases");

/// A scenario, its exit code, and parts of its output.
type Case = (&'static str, i32, &'static [&'static str]);

/// Runs the cases side by side, in a copy of their folder, which some of them write to.
fn assert_results(name: &str, arguments: &[&str], cases: &[Case]) {
    let run = |(file, code, parts): &Case| {
        let place = Place::new(&format!("{name}-{file}"));
        let copy = |name: &str| {
            let text = std::fs::read_to_string(Path::new(CASES).join(name)).expect("a case");
            place.write(name, &text)
        };
        let [scenario, ..] = [&format!("{file}.toml"), "store.py", "client.py"].map(copy);
        let output = place.command(&scenario, arguments).output().expect("it can be started");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(output.status.code(), Some(*code), "{file}: {text}");
        assert!(parts.iter().all(|part| words.contains(part)), "{file} lacks {parts:?}: {text}");
        assert!(Path::new(&scenario).exists(), "{file} has lost its folder");
        place.is_empty();
    };
    std::thread::scope(|scope| cases.iter().for_each(|case| _ = scope.spawn(move || run(case))));
}

pub fn no_run_holds_without_evidence_from_every_node() {
    assert_results(
        "evidence",
        &[],
        &[
            ("replica-behind", 1, &["have not converged: n3 (read by c3) lacks"]),
            (
                "replicas-differ",
                1,
                &["11, 12, 21, 22, 23", "n2 (read by c2) lacks 2 and n3 (read by c3) lacks 3"],
            ),
            ("replicas-differ-flaky", 1, &["11, 12, 21, 22, 23"]),
            ("unknown-writes-differ", 1, &["writes were read and then lost: 11, 21"]),
            ("discards-later", 1, &["acknowledged writes lost"]),
            ("data-elsewhere", 3, &["n1 writes to $HERE/elsewhere.log, which this fault"]),
            ("old-snapshot", 2, &["the store had values before the load"]),
            ("probe-hangs", 3, &["n1 was not observed from", "while n2 led"]),
            ("probe-missing", 3, &["n1 was not observed from", "while n2 led"]),
            ("stays-unready", 3, &["n3 did not get ready"]),
            ("one-slow-reader", 3, &["c3, the client of n3, could not make the final read"]),
            ("always-ok", 3, &["operations succeeded while no node ran"]),
            ("unjoined", 3, &["no fault had an effect", "n3 never exchanged a packet"]),
            ("long-partition", 0, &["no acknowledged write lost"]),
        ],
    );
}

pub fn no_correct_store_is_accused_and_notes_say_what_is_unclear() {
    assert_results(
        "notes",
        &[],
        &[
            ("slow-restart", 3, &["n2 did not get ready", "writes still pending"]),
            ("replica-pending", 3, &["3 writes still pending"]),
            ("temporary-folder", 0, &["no acknowledged write lost"]),
            ("first-page", 1, &["`final` may be partial or stale"]),
            ("consuming", 0, &["`final` consumes what it reads"]),
            ("leader-only", 0, &["c2 never got an ok; its most frequent error"]),
            ("restless", 0, &["n1 exited by itself"]),
        ],
    );
}

pub fn faults_of_disks_and_of_drawn_targets_have_their_effects() {
    assert_results(
        "faults",
        &["--format", "json"],
        &[
            ("no-fsync", 1, &["n1 lost unsynced changes to log", "\"lost\":"]),
            ("fsync", 0, &["n1 was powered off"]),
            ("slow-and-failing", 0, &["n1 had syncs delayed", "n1 had syncs failed"]),
            ("slow-exit", 0, &["n1 exited"]),
            ("set-up-again", 0, &["n2 lost its disk"]),
            ("linked-folder", 2, &["replaced it with a link"]),
            ("truncated", 1, &["n1 lost the last 10 bytes of log"]),
            (
                "every-target",
                0,
                &["n5 had not started", "killed c2", "paused c3", "c1 <-> n1, n2, n3, n4, n5"],
            ),
        ],
    );
}

pub fn the_self_test_names_what_a_recipe_cannot_see() {
    assert_results(
        "controls",
        &["--self-test"],
        &[
            (
                "fsync",
                0,
                &[
                    "= with all nodes dead",
                    "= with all machines lost",
                    "= with all syncs dropped and the power lost, the writes were missing",
                    "duplicates are not measured",
                ],
            ),
            ("always-ok", 3, &["? with all nodes dead, 2 operations succeeded"]),
            ("data-elsewhere", 0, &["= with all machines lost", "= with all syncs dropped"]),
            (
                "data-passed-through",
                3,
                &["? with all machines lost", "? with all syncs dropped", "$HERE/elsewhere.log"],
            ),
        ],
    );
}
