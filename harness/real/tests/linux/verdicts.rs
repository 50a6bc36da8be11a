//! The verdict suite for real consumers. `consumers.rs` has their code.

use super::consumers::INPUTS;
use super::{Place, consumers};
use aftermath_core::Registry;
use aftermath_runner::explore::campaign::Campaign;
use aftermath_scenario::load_file;
use serde_json::Value;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::thread;
use std::time::Duration;

const CRASH: &str = "process-crash = { node = 'consumer' }\nfor = '100ms'";
const ENGINE_CRASH: &str = "process-crash = { node = 'engine' }\nfor = '3s'";
const PAUSE: &str = "pause = { node = 'consumer' }\nfor = '3s'";
const RESET: &str = "connection-reset = { between = ['engine', 'consumer'] }\nfor = '100ms'";

#[derive(Clone, Copy, Debug)]
enum Verdict {
    Held,
    /// Broken, and this count of the record is not zero.
    Broken(&'static str),
    /// Broken with this reason, and queued messages do not count as lost.
    CannotRestart(&'static str),
    /// Inconclusive with this reason.
    Inconclusive(&'static str),
}

use Verdict::{Broken, CannotRestart, Held, Inconclusive};

#[derive(Clone)]
struct Case {
    /// The arguments of the consumer.
    consumer: String,
    guarantee: &'static str,
    fault: &'static str,
    /// More top-level lines of the scenario.
    settings: &'static str,
    verdict: Verdict,
}

fn case(consumer: &str, guarantee: &'static str, verdict: Verdict) -> Case {
    let settings = "drain_within = '1s'";
    Case { consumer: consumer.to_string(), guarantee, fault: CRASH, settings, verdict }
}

/// The buggy versions. A link names the public report on which a bug is modelled.
fn bugs() -> Vec<Case> {
    let lost = Broken("lost");
    let repeated = Broken("duplicates");
    let settings = "drain_within = '5s'";
    vec![
        // https://github.com/RedHatInsights/yggdrasil/issues/96
        case("stale-pid-file", "at-least-once", CannotRestart("the pid file exists")),
        // https://github.com/elastic/logstash/issues/8218
        case("empty-checkpoint", "at-least-once", CannotRestart("invalid checkpoint")),
        // https://github.com/celery/celery/issues/10205
        Case {
            fault: RESET,
            ..case("no-resubscribe", "at-most-once", Inconclusive("drain_within"))
        },
        // https://github.com/confluentinc/librdkafka/issues/1122
        case("auto-commit", "at-least-once", lost),
        // https://github.com/jet/FsKafka/pull/10
        Case { settings, ..case("handler-not-awaited", "at-least-once", lost) },
        // https://github.com/apache/storm/pull/1487
        case("resume-off-by-one", "at-least-once", lost),
        Case { settings, ..case("late-retry", "exactly-once", repeated) },
        Case { fault: ENGINE_CRASH, ..case("exit-on-disconnect", "at-least-once", lost) },
        Case { fault: PAUSE, ..case("check-then-insert", "exactly-once", repeated) },
        case("dedup-in-memory", "exactly-once", repeated),
        case("marked-before-done", "exactly-once", lost),
        case("counter-in-memory", "exactly-once", Broken("wrong")),
        case("probe-row", "exactly-once", Broken("unexpected")),
        case("bytes", "at-least-once", lost),
    ]
}

impl Case {
    fn run(&self, number: usize) -> Result<(), String> {
        let Case { consumer, guarantee, fault, settings, verdict } = self;
        let place = Place::new(&format!("verdict-{number}-{}", consumer.replace(' ', "-")));
        let program = std::env::current_exe().expect("it runs").display().to_string();
        let mut command = vec![program.as_str(), consumers::COMMAND];
        command.extend(consumer.split(' '));
        // A paused consumer is replaced, so only later inputs show service after healing.
        let rate = if *fault == PAUSE { 4 } else { 12 };
        let scenario = format!(
            "seeds = '0..1'\n{settings}\nengine.name = 'embedded'\n\
             engine.guarantee = ['{guarantee}']\nengine.consumer = {command:?}\n\
             input = {{ rate_per_s = {rate}, generated = {{ tuples = {INPUTS}, keys = 3 }} }}\n\
             [[fault]]\nat = '2s'\n{fault}\n"
        );
        // Through the library: the command would spend most of its time on the report.
        let registry = aftermath_real::with_engines(Registry::built_in());
        let path = place.write("case.toml", &scenario);
        let scenarios = [load_file(path.as_ref(), &registry).expect("the scenario is valid")];
        let campaign = Campaign::of(&scenarios);
        campaign.check().map_err(|why| format!("{consumer}: {why}"))?;
        let record = &serde_json::to_value(&campaign.run(&|_| ()).records[0]).expect("it is JSON");
        if verdict.matches(record) {
            return Ok(());
        }
        let [status, reasons, counts] = ["status", "reasons", "counts"].map(|key| &record[key]);
        Err(format!("{consumer}: expected {verdict:?}, got {status} {reasons} {counts}"))
    }
}

impl Verdict {
    fn matches(self, record: &Value) -> bool {
        let status = &record["status"];
        let counts = &record["counts"];
        let reasons = record["reasons"].to_string();
        match self {
            Held => status == "held" && counts["lost"] == 0,
            Broken(count) => status == "broken" && counts[count].as_u64() > Some(0),
            CannotRestart(why) => {
                status == "broken" && reasons.contains(why) && counts["lost"] == 0
            }
            Inconclusive(why) => {
                status == "inconclusive" && reasons.contains(why) && counts["lost"] == 0
            }
        }
    }
}

/// Runs the cases concurrently, since they mostly sleep.
fn check(cases: &[Case]) {
    let failures: Vec<String> = thread::scope(|scope| {
        let mut runs = Vec::new();
        for (number, case) in cases.iter().enumerate() {
            runs.push(scope.spawn(move || case.run(number)));
            thread::sleep(Duration::from_millis(300));
        }
        runs.into_iter().filter_map(|run| run.join().expect("the case ran").err()).collect()
    });
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

pub fn no_buggy_consumer_holds_and_every_corrected_one_does() {
    let declared = "drain_within = '1s'\nengine.filters = true";
    let mut cases = vec![
        case("burst corrected", "exactly-once", Held),
        case("slow-restart corrected", "exactly-once", Held),
        Case { settings: "", ..case("job-spool corrected", "at-least-once", Held) },
        Case { settings: declared, ..case("filter corrected", "exactly-once", Held) },
        case("filter corrected", "exactly-once", Inconclusive("filters")),
        case("pid-in-value buggy", "at-least-once", Broken("lost")),
        case("pid-in-value corrected", "at-least-once", Inconclusive("not compared")),
        Case { settings: "", ..case("late-retry buggy", "exactly-once", Broken("duplicates")) },
        // The reference run has the invented rows too, which must not excuse them.
        case("shadow-row buggy", "at-least-once", Broken("unexpected")),
    ];
    for bug in bugs() {
        let name = &bug.consumer;
        cases.push(Case { consumer: format!("{name} buggy"), ..bug.clone() });
        cases.push(Case { consumer: format!("{name} corrected"), verdict: Held, ..bug.clone() });
    }
    check(&cases);
}

/// The seed picks the output, among those that the restarted consumer writes.
pub fn one_changed_output_breaks_exactly_once() {
    let mutations =
        [("drop", "lost"), ("repeat", "duplicates"), ("alter", "wrong"), ("invent", "unexpected")];
    let mut cases = vec![case("unchanged corrected", "exactly-once", Held)];
    for seed in 0..2_u64 {
        for (mutation, count) in mutations {
            let mut hasher = DefaultHasher::new();
            (seed, mutation).hash(&mut hasher);
            let id = 2 + hasher.finish() % (INPUTS - 2);
            cases.push(case(&format!("{mutation} buggy {id}"), "exactly-once", Broken(count)));
        }
    }
    check(&cases);
}
