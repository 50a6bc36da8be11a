//! The account of inputs: which are missing from the results, and which count twice.

mod decoded;
mod own_operator;
mod planted;

use crate::support::{Scratch, aftermath, case, judge, parse, records_in, text_of};
use aftermath_record::record::{Record, Status};

/// Runs one case, and checks the exit code without a demand and under each of at most once, at least
/// once and exactly once. Returns the record without a demand.
fn run(file: &str, case: &str, code: i32, under_demands: [i32; 3]) -> Record {
    let scratch = Scratch::new(&format!("inputs-{file}-{case}"));
    let path = format!("tests/strategies/inputs/{file}.toml");
    for (demand, code) in
        ["at-most-once", "at-least-once", "exactly-once"].into_iter().zip(under_demands)
    {
        aftermath(&["replay", &path, "--case", case, "--seed", "0", "--guarantee", demand])
            .exits(code);
    }
    aftermath(&["run", &path, "--case", case, "--out", &scratch.at("out")]).exits(code);
    records_in(&scratch.at("out")).remove(0)
}

fn missing_and_repeated(record: &Record) -> (u64, u64) {
    let inputs = record.counts.inputs.expect("the job has aggregates");
    (inputs.missing, inputs.repeated)
}

#[test]
fn three_repeats_do_not_excuse_five_hundred_forgotten_inputs() {
    let record = run("at-least-once", "forgets", 1, [1, 1, 1]);
    assert_eq!(missing_and_repeated(&record), (500, 3));
    let happened = aftermath_record::words::happened(&record);
    assert!(happened.starts_with("500 inputs missing, 3 counted twice"), "{happened}");
}

#[test]
fn a_loss_is_found_behind_a_filter_of_totals() {
    let path = "tests/strategies/inputs/at-least-once.toml";
    let text = text_of(path).replace("from = \"clicks\"", "from = \"small\"").replace(
        "count = { kind",
        "first = { kind = 'count', from = 'clicks' }
        small = { kind = 'filter', from = 'first' }
        count = { kind",
    );
    let scenario = parse(&text, path);
    for (name, status, missing) in [("correct", Status::Held, 0), ("forgets", Status::Broken, 500)]
    {
        let record = judge(&scenario, case(&scenario, name, "passive-standby"), 0);
        let counted = missing_and_repeated(&record);
        assert_eq!((record.status, counted.0), (status, missing), "{name}");
        assert!(counted.1 > 0, "{name}");
    }
}

#[test]
fn inputs_that_count_twice_are_at_least_once() {
    assert_eq!(missing_and_repeated(&run("at-least-once", "correct", 0, [1, 0, 1])), (0, 3));
}

#[test]
fn amnesia_is_at_most_once_and_recovers() {
    let record = run("at-least-once", "amnesia", 0, [0, 1, 1]);
    assert_eq!(missing_and_repeated(&record), (3_000 - 1_195, 0));
    assert!(record.recovery_time().ns().is_some());
}

/// Version 0.1.5 wrote this baseline, in which amnesia never recovers.
#[test]
fn a_baseline_without_an_account_still_passes() {
    let scratch = Scratch::new("inputs-baseline");
    let scenario = "tests/strategies/inputs/at-least-once.toml";
    let baseline = "tests/strategies/inputs/amnesia-baseline.toml";
    aftermath(&[
        "check",
        scenario,
        "--case",
        "amnesia",
        "--baseline",
        baseline,
        "--out",
        &scratch.at("out"),
    ])
    .exits(0);
}

#[test]
fn committed_windows_of_processing_time_are_exactly_once() {
    assert_eq!(missing_and_repeated(&run("processing-time", "correct", 0, [0, 0, 0])), (0, 0));
}

#[test]
fn a_transaction_that_survives_its_rollback_counts_twice() {
    let record = run("processing-time", "counts-twice", 1, [1, 1, 1]);
    assert_eq!(missing_and_repeated(&record), (0, 200));
}

#[test]
fn recomputed_windows_of_processing_time_must_lack_no_input() {
    let path = "tests/strategies/inputs/at-least-once.toml";
    let text = text_of(path).replace("kind = \"count\"", "kind = 'timeout-window', window = '20s'");
    let scenario = parse(&text, path);
    for (name, status, missing) in [("correct", Status::Held, 0), ("forgets", Status::Broken, 500)]
    {
        let record = judge(&scenario, case(&scenario, name, "passive-standby"), 0);
        assert_eq!((record.status, missing_and_repeated(&record).0), (status, missing), "{name}");
    }
}

#[test]
fn a_rollback_without_replay_may_lack_inputs_in_windows_of_processing_time() {
    let path = "tests/strategies/inputs/processing-time.toml";
    let text = text_of(path)
        .replace("sink.kind = \"transactional\"", "strategy.checkpoint-rollback.replay = 'no'")
        .replace("plant = \"open-transaction-kept\"", "");
    let scenario = parse(&text, path);
    let record = judge(&scenario, case(&scenario, "correct", "checkpoint-rollback"), 0);
    assert!(missing_and_repeated(&record).0 > 0);
    assert_eq!(record.status, Status::NotCovered, "{:?}", record.reasons);
}

#[test]
fn a_failover_that_skips_inputs_between_two_windows_has_a_recovery_time() {
    let path = "scenarios/nexmark.toml";
    let scenario = parse(&text_of(path).replace("events = 30000", "events = 15000"), path);
    let record = judge(&scenario, case(&scenario, "q12: bids by the clock", "amnesia"), 20);
    // The spare takes over 270 ms after the fault, and the next window closes on time.
    let recovery_ms = record.recovery_time().ns().map(|ns| ns / 1_000_000);
    assert!(matches!(recovery_ms, Some(269..=272)), "{recovery_ms:?}");
}

/// A job whose broker redelivers some inputs. `operators` begin with `count`.
fn redelivering_job(scratch: &Scratch, input: &str, first_fails: &str, operators: &str) -> String {
    let text = format!(
        "seeds = '0..1'
        strategies = ['checkpoint-rollback']
        input = {{ {input}, rate_per_s = 200 }}
        source = {{ dedup = 'off', watermark_every = '200ms' }}
        [[fault]]
        redelivery = {{ from = 'clicks', to = 'count', probability = '5%', within = '500ms', first_fails = '{first_fails}' }}
        at = '1400ms'
        for = '550ms'
        [pipeline.operators]
        clicks = {{ kind = 'source' }}
        {operators}"
    );
    scratch.write("job.toml", text)
}

/// A count in which two repeated clicks make up for two late ones.
fn job_with_cancelling_inputs(scratch: &Scratch, clicks: usize) -> String {
    scratch.write("clicks.csv", format!("user\n{}", "a\n".repeat(clicks)));
    let operators = "count = { kind = 'tumbling-window', from = 'clicks', window = '1s' }
        out = { kind = 'sink', from = 'count' }";
    redelivering_job(scratch, "recorded = 'clicks.csv', key = 'user'", "50%", operators)
}

#[test]
fn a_repeated_input_does_not_cancel_a_late_one_in_a_count() {
    let scratch = Scratch::new("inputs-cancel");
    let job = job_with_cancelling_inputs(&scratch, 1_000);
    aftermath(&["run", &job, "--guarantee", "exactly-once", "--out", &scratch.at("out")]).exits(1);
    let record = records_in(&scratch.at("out")).remove(0);
    assert_eq!((record.counts.wrong, missing_and_repeated(&record)), (0, (2, 2)));
}

#[test]
#[ignore = "gate"]
fn right_counts_do_not_hold_if_inputs_were_dropped_and_cannot_be_counted() {
    let scratch = Scratch::new("inputs-cancel-uncounted");
    let job = job_with_cancelling_inputs(&scratch, 20_000);
    let text = std::fs::read_to_string(&job).unwrap();
    scratch.write("job.toml", format!("memory_limit_mb = 4\n{text}"));
    aftermath(&["run", &job, "--out", &scratch.at("out")]).exits(3);
    let record = records_in(&scratch.at("out")).remove(0);
    assert_eq!((record.counts.wrong, record.counts.inputs), (0, None));
    assert!(record.reasons[0].contains("memory_limit_mb"), "{:?}", record.reasons);
}

#[test]
fn wrong_values_with_uncounted_inputs_neither_meet_nor_miss_at_least_once() {
    let scratch = Scratch::new("inputs-uncounted");
    let operators = "count = { kind = 'sum', from = 'clicks' }
        keep = { kind = 'filter', from = 'count', keep = 'even-keys' }
        again = { kind = 'sum', from = 'keep' }
        out = { kind = 'sink', from = 'again' }";
    let job =
        redelivering_job(&scratch, "generated = { tuples = 1000, keys = 10 }", "0%", operators);
    for (demand, code) in [("at-least-once", 3), ("exactly-once", 1)] {
        aftermath(&["replay", &job, "--seed", "0", "--guarantee", demand]).exits(code);
    }
}
