//! Recorded input, at its own times: the example, a stream with a long pause, one that
//! is slower than one event a second, and rows that cannot be read.

use crate::support;
use crate::support::{Scratch, aftermath, campaign, judge, load, parse};
use aftermath_record::record::{Record, Status, Time};
use aftermath_scenario::config::Scenario;

const SECOND: u64 = 1_000_000_000;

/// The judged run of seed 0 under a strategy.
fn under(scenario: &Scenario, strategy: &str) -> Record {
    let case = scenario.cases.iter().find(|case| case.config.label() == strategy);
    judge(scenario, case.expect("the strategy runs"), 0)
}

#[test]
fn in_the_example_only_amnesia_loses_orders_and_the_rush_is_there() {
    let mut scenario = load("scenarios/recorded.toml");
    scenario.seeds = 0..3;
    for record in campaign(&scenario).records {
        let strategy = &record.run.strategy;
        let counts = record.counts;
        assert_eq!(record.status, Status::Held, "{strategy}: {:?}", record.reasons);
        assert_eq!(counts.expected, 1_264, "{strategy}: each order has an output");
        assert_eq!(counts.lost > 0, strategy == "amnesia", "{strategy}: {counts:?}");
        assert!((60 * SECOND..62 * SECOND).contains(&record.length_ns), "{}", record.length_ns);
    }
    let input = support::plan(&scenario.cases[0].config, 0, 0);
    let inputs = &input.systems.workload.inputs;
    // Twelve hours pass in a minute, so the hour from noon on is that from 20 s to 25 s.
    let noon = inputs.iter().filter(|input| (20..25).contains(&(input.scheduled / SECOND)));
    assert_eq!(noon.count(), 360);
    assert!(inputs.windows(2).all(|pair| pair[0].scheduled < pair[1].scheduled));
}

/// A scenario over rows `key,at`, with a lost machine.
fn lost_at(scratch: &Scratch, rows: &str, pace: &str, at: &str) -> Scenario {
    scratch.write("rows.csv", format!("key,at\n{rows}"));
    let text = format!(
        "strategies = [\"amnesia\", \"passive-standby\", \"upstream-backup\"]\n\
         pipeline = {{ name = \"keyed-count\", protect = [\"count\"] }}\n\
         [input]\nrecorded = \"rows.csv\"\nkey = \"key\"\ntime = \"at\"\n{pace}\n\
         [[fault]]\nmachine-loss = {{ node = \"count\" }}\nat = \"{at}\"\n"
    );
    parse(&text, &scratch.at("pause.toml"))
}

#[test]
fn waiting_for_the_next_event_is_no_outage() {
    let scratch = Scratch::new("pause");
    // An event each second, none for ten minutes, and then one each second again.
    let instants = (0..20).chain(620..640);
    let rows: String = instants.map(|at| format!("{},{at}\n", at % 3)).collect();
    let in_pause = lost_at(&scratch, &rows, "speed = 1", "100s");
    let before_it = lost_at(&scratch, &rows, "speed = 1", "18.9s");
    for strategy in ["passive-standby", "upstream-backup"] {
        let record = under(&in_pause, strategy);
        assert_eq!((record.status, record.counts.lost), (Status::Held, 0), "{:?}", record.reasons);
        let recovery = record.last_recovery().expect("a machine was lost");
        let Time::Ns(r2) = recovery.r2 else { panic!("{strategy}: {recovery:?}") };
        let Time::Ns(r3) = recovery.r3 else { panic!("{strategy}: {recovery:?}") };
        assert!(r2 < SECOND && r3 < SECOND, "{strategy}: {recovery:?}");
        assert!(recovery.silence_ns < SECOND, "{strategy}: {recovery:?}");
        assert_eq!(record.stopped_ns(), None, "{strategy}: nobody noticed");

        // The last event before the pause is due while nobody leads, and comes late.
        let record = under(&before_it, strategy);
        let stopped = record.stopped_ns().expect("an output was late");
        assert!((SECOND / 10..2 * SECOND).contains(&stopped), "{strategy}: {stopped}");
    }
    let record = under(&before_it, "amnesia");
    assert!(record.counts.lost > 0);
    assert!(record.stopped_ns().is_some_and(|stopped| stopped < 2 * SECOND), "{record:?}");
}

#[test]
fn a_stream_can_be_slower_than_one_event_a_second() {
    let scratch = Scratch::new("slow");
    let rows: String = (0..30).map(|at| format!("{},{at}\n", at % 3)).collect();
    let scenario = lost_at(&scratch, &rows, "every = \"10s\"", "105s");
    for (strategy, lost) in [("amnesia", false), ("passive-standby", false)] {
        let record = under(&scenario, strategy);
        assert_eq!(record.counts.lost > 0, lost, "{strategy}");
        assert_eq!(record.counts.expected, 30);
        assert!((300 * SECOND..311 * SECOND).contains(&record.length_ns), "{}", record.length_ns);
    }
}

#[test]
fn rows_that_are_left_out_are_counted_on_the_screen_and_in_each_record() {
    let scratch = Scratch::new("left-out");
    scratch.write("rows.csv", "key,size\na,1\nb,\nc,3\n,4\nd,5\n");
    let text = "pipeline.name = \"chain\"\nstrategies = [\"amnesia\"]\n[input]\n\
                recorded = \"rows.csv\"\nkey = \"key\"\nvalue = \"size\"\nrate_per_s = 10\n";
    scratch.write("own.toml", text);
    let own = scratch.at("own.toml");
    aftermath(&["run", &own, "--out", &scratch.at("out")]).exits(2).complains("rows.csv:3:3");
    scratch.write("own.toml", format!("{text}malformed = \"skip\"\n"));
    let ran = aftermath(&["run", &own, "--out", &scratch.at("out")]).exits(0);
    assert!(ran.stdout.contains("2 malformed rows of "), "{}", ran.stdout);
    let records = std::fs::read_to_string(scratch.at("out/records.jsonl")).expect("records");
    assert!(records.contains("\"rows_left_out\":2"), "{records}");
}
