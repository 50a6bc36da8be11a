//! No verdict depends on the wording of a message. The texts here imitate those of aftermath itself.
//! `services/wording.rs` does the same for simulated hosts, clients and custom checkers.

use crate::support::{SMALL, judge, parse};
use aftermath_judge::judgement::Expected;
use aftermath_judge::signature::Signature;
use aftermath_judge::status::mark_different;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::Report;
use aftermath_terminal::cells::failure_title;
use std::fmt::Debug;

/// Reasons that aftermath writes, after one that it does not.
pub(super) const REASONS: &[&str] = &[
    "something else",
    "the two worlds differ",
    "the run was stopped at 1 s",
    "pair: count/0",
    "unexplained gap: 3 outputs",
];

/// Everything that is decided about a run, or from its record.
pub(super) fn verdict(record: &Record) -> impl PartialEq + Debug + use<> {
    let expects_a_break = Expected { status: Some(Status::Broken), ..Expected::default() };
    let report = Report::of(std::slice::from_ref(record), &[]);
    (
        (record.status, record.unproven, record.counts, record.was_stopped()),
        (Signature::of(record), failure_title(record), expects_a_break.fails(record)),
        report.rows[0].differ.is_some(),
    )
}

fn record(text: &str) -> Record {
    let scenario = parse(text, "scenarios/wording.toml");
    judge(&scenario, &scenario.cases[0], 0)
}

#[test]
fn the_reasons_of_checkers_and_expectations_decide_nothing() {
    let small = |head: &str| format!("strategies = [\"passive-standby\"]\n{head}\n{SMALL}");
    let crash = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"150ms\"\n";
    let planted = |bug: &str| record(&(small(&format!("plant = \"{bug}\"")) + crash));
    let mut differing = record(&small(""));
    mark_different(&mut differing);
    let cut = record(&format!("memory_limit_mb = 1\n{LARGE}"));
    assert!(cut.was_stopped(), "{:?}", cut.reasons);
    let records = [
        (planted("resend-one-too-late"), Some("value + state")),
        (differing, Some("worlds")),
        (record(&small("expect.lost = 1")), Some("expectation:lost")),
        (record(&small("expect.recovery.r2 = \"1ms\"")), Some("expectation:recovery.r2:nothing")),
        (cut, None),
    ];
    for (record, signature) in records {
        let found = Signature::of(&record).map(|found| found.to_string());
        assert_eq!(found.as_deref(), signature, "{:?}", record.reasons);
        let of_earlier_release = Record { grounds: None, ..record.clone() };
        assert_eq!(verdict(&of_earlier_release), verdict(&record));
        for text in REASONS.iter().chain(&["nothing"]) {
            let mut reworded = record.clone();
            reworded.reasons.fill(text.to_string());
            reworded.checks.iter_mut().for_each(|check| check.measured = text.to_string());
            assert_eq!(verdict(&reworded), verdict(&record), "{text}");
        }
    }
}

/// Every even value meets every odd one.
const LARGE: &str = r#"
strategies = ["amnesia"]
pipeline = { name = "join", options = { window = "100s" }, protect = ["join"] }
input = { generated = { tuples = 500, keys = 1 }, rate_per_s = 1000 }
"#;

#[cfg(target_os = "linux")]
#[test]
#[ignore = "gate"]
fn the_last_output_of_a_real_consumer_is_not_its_exit_status() {
    /// Processes the only input, prints its argument and fails.
    const CONSUMER: &str = r#"
import json, os, socket, sqlite3, sys
assert os.environ["AFTERMATH_GUARANTEE"].endswith("-once")
engine = socket.create_connection(os.environ["AFTERMATH_ENGINE"].split(":")).makefile("rw")
def ask(request):
    print(json.dumps(request), file=engine, flush=True)
    return json.loads(engine.readline())
batch = []
while not batch:
    batch = ask({"take": 1})
sink = sqlite3.connect(os.environ["AFTERMATH_SINK"], timeout=60, isolation_level=None)
sink.execute("insert into outputs (id, value) values (:id, :value)", batch[0])
ask({"acknowledge": [batch[0]["place"]]})
sys.exit(sys.argv[1])
"#;
    let scratch = crate::support::Scratch::new("wording");
    scratch.write("consumer.py", CONSUMER);
    let scenario = r#"
seeds = "0..1"
drain_within = "20s"
input = { rate_per_s = 100, generated = { tuples = 1, keys = 1 } }
[engine]
name = "embedded"
guarantee = ["at-least-once"]
consumer = ["python3", "consumer.py", "the upload ended with exit status: 0"]
"#;
    let file = scratch.write("consumer.toml", scenario);
    let out = scratch.at("out");
    let ran = crate::support::aftermath(&["run", &file, "--format=json", "--out", &out]).exits(1);
    let record = aftermath_record::load::record(ran.stdout.trim()).expect("one record");
    assert_eq!((record.status, record.counts.unique), (Status::Broken, 1));
    assert!(record.reasons[0].contains("exit status: 1; last output"), "{:?}", record.reasons);
}
