//! Which rows share a line, and what stands beside and below the numbers.

use super::*;
use crate::sample;
use aftermath_record::format::record::{
    Disruption, Guarantee, InputCounts, Record, Status, Time, Traffic, ValueClass,
};

/// The results at 80 columns.
fn text(records: &[Record]) -> String {
    let report = Report::of(records, &[]);
    let text = Screen::PIPE.fit(&render(&report, &report.rows, Screen::PIPE));
    assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
    text
}

/// The lines of a text, with single spaces.
fn lines(text: &str) -> Vec<String> {
    text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

#[track_caller]
fn assert_has(records: &[Record], wanted: &[&str]) {
    let text = text(records);
    for line in wanted {
        assert!(lines(&text).iter().any(|found| found == line), "no `{line}` in\n{text}");
    }
}

fn crashed(case: &str, strategy: &str, seed: u64) -> Record {
    let mut record = sample::record("s", case, strategy, seed);
    record.faults.push(sample::crash(300, Some(400)));
    record
}

/// Four strategies at a plain and at a deduplicating sink. Strategy `a` loses outputs.
fn two_sinks() -> Vec<Record> {
    let mut records = Vec::new();
    for (case, reads) in [("log", "every-write"), ("table", "idempotent")] {
        for strategy in ["a", "b", "c", "d"] {
            let mut record = crashed(case, strategy, 0);
            record.setting.insert("sink".to_owned(), vec![format!("reads = \"{reads}\"")]);
            if strategy == "a" {
                record.counts.lost = 7;
            } else if case == "log" {
                record.counts.duplicates = 60;
            }
            records.push(record);
        }
    }
    records
}

#[test]
fn two_sinks_share_the_line_of_a_strategy() {
    assert_eq!(
        lines(&text(&two_sinks())),
        [
            "s: 8 runs with a crashed process at count, 800 outputs each",
            "",
            "lost duplicates wrong downtime recovery overhead",
            "a 7 0 0 310 ms 400 ms 0 %",
            "b 0 60 0 310 ms 400 ms 0 %",
            "c 0 60 0 310 ms 400 ms 0 %",
            "d 0 60 0 310 ms 400 ms 0 %",
            "",
            "All but a: at least once, and exactly once if the sink deduplicates.",
            "a: at most once.",
        ]
    );
}

#[test]
fn cases_that_differ_in_anything_else_keep_their_own_lines() {
    let changes: [fn(&mut Record); 7] = [
        |record| record.counts.lost = 1,
        |record| record.counts.wrong = 1,
        |record| record.counts.duplicates = 1,
        |record| record.status = Status::Broken,
        |record| record.faults[0] = sample::crash(300, Some(404)),
        |record| record.overhead.bytes_per_hop_ppm = 10_000,
        |record| record.setting.get_mut("timing").unwrap().push("redirect = \"1s\"".to_owned()),
    ];
    for change in changes {
        let mut records = two_sinks();
        change(&mut records[7]);
        assert_has(&records, &["log", "table"]);
        assert!(!text(&records).contains("if the sink deduplicates"));
    }
}

#[test]
fn broken_and_inconclusive_rows_have_a_sign_and_no_zeros_without_evidence() {
    let mut records = ["good", "bad", "silent"].map(|strategy| crashed("c", strategy, 0));
    records[1].status = Status::Broken;
    records[1].counts.lost = 2;
    records[2].status = Status::Inconclusive;
    records[2].counts.delivered = 0;
    records[2].faults.clear();
    assert_has(
        &records,
        &[
            "good 0 0 0 310 ms 400 ms 0 %",
            "✕ bad 2 0 0 310 ms 400 ms 0 %",
            "? silent - - - - - -",
            "✕ broken: bad",
            "? inconclusive: silent",
            "silent: no guarantee shown.",
        ],
    );
}

#[test]
fn a_mean_includes_the_runs_with_zero_and_does_not_hide_the_worst() {
    let mut records: Vec<Record> = (0..10).map(|seed| crashed("c", "a", seed)).collect();
    for record in &mut records {
        record.faults[0].recovery.as_mut().unwrap().disruption = Some(Disruption::NONE);
    }
    let time = Time::Ns(300_000_000_000);
    records[6].faults[0].recovery.as_mut().unwrap().disruption =
        Some(Disruption { downtime: time, recovery_time: time, affected: 9, due: 9 });
    records[6].counts.duplicates = 50;
    assert_has(
        &records,
        &[
            "a 0 5 / 50 0 30 s / 300 s 30 s / 300 s 0 %",
            "To replay the worst downtime, 300 s:",
            "aftermath run s.toml --case c -s a --seed 6",
        ],
    );
}

#[test]
fn catching_up_and_wrong_values_are_two_facts() {
    let mut record = crashed("c", "a", 0);
    record.counts.duplicates = 5;
    record.counts.wrong = 9;
    record.observed.value = ValueClass::Diverges;
    assert_has(
        &[record],
        &[
            "a 0 5 9 310 ms never 0 %",
            "At least once, and values stay wrong.",
            "* caught up after 400 ms, but values stay wrong",
        ],
    );
}

#[test]
fn an_overhead_that_depends_on_the_seed_has_its_range() {
    let mut records = [0, 1].map(|seed| crashed("c", "a", seed));
    records[0].overhead.bytes_per_hop_ppm = 200_000;
    records[1].overhead.bytes_per_hop_ppm = 1_200_000;
    assert_has(&records, &["! overhead varies by seed, from 20 % to 120 % (mean 70 %)"]);
}

#[test]
fn the_headline_of_rows_with_one_outcome_says_how_they_differ() {
    let mut records = ["often", "seldom"].map(|case| crashed(case, "a", 0));
    records[0].overhead.bytes_per_hop_ppm = 900_000;
    records[1].overhead.bytes_per_hop_ppm = 100_000;
    records[1].faults[0] = sample::crash(300, Some(2_000));
    let (first, second) = headline::headline(&Report::of(&records, &[]).rows);
    assert_eq!(
        first,
        "With a crashed process at count, the mean recovery time ranges from 400 ms to 2 s."
    );
    assert_eq!(
        second.unwrap(),
        "It is lowest for often and highest for seldom, and the network overhead is between 10 % \
         and 90 %. Both cases delivered every output exactly once."
    );
}

#[test]
fn a_range_in_the_headline_names_the_row_that_it_leaves_out() {
    let mut records = vec![crashed("unprotected", "amnesia", 0)];
    records[0].counts.lost = 7;
    for case in 0..5 {
        for strategy in ["a", "b"] {
            let mut record = crashed(&format!("c{case}"), strategy, 0);
            record.faults[0] = sample::crash(300, Some(500 * (case + 1)));
            records.push(record);
        }
    }
    let (first, second) = headline::headline(&Report::of(&records, &[]).rows);
    assert_eq!(
        first,
        "With a crashed process at count, the mean recovery time ranges from 500 ms to 2.5 s, except for \
         amnesia."
    );
    assert!(second.unwrap().contains("Ten of eleven configurations delivered every output"));
}

#[test]
fn only_a_partial_outage_has_its_share_below_the_downtime() {
    let below_downtime = |affected| {
        let mut record = crashed("c", "a", 0);
        let time = Time::Ns(300_000_000);
        record.faults[0].recovery.as_mut().unwrap().disruption =
            Some(Disruption { downtime: time, recovery_time: time, affected, due: 8 });
        cells::affected(&Report::of(&[record], &[]).rows[0])
    };
    assert_eq!(below_downtime(2).as_deref(), Some("affects 25 % of outputs due meanwhile"));
    assert_eq!(below_downtime(8), None);
}

#[test]
fn checkpoints_that_cost_more_than_a_second_copy_of_the_inputs_have_their_reason() {
    // The inputs have 100 bytes.
    let sending = |strategy: &str, causes: &[(&str, u64)]| {
        let mut record = crashed("c", strategy, 0);
        let traffic = |&(cause, bytes)| (String::from(cause), Traffic { messages: 1, bytes });
        record.overhead.traffic = causes.iter().map(traffic).collect();
        record.overhead.bytes_per_hop_ppm = causes.iter().map(|(_, bytes)| bytes * 10_000).sum();
        record
    };
    let records = [
        sending("active", &[("copy", 100), ("ack", 5)]),
        sending("cheap", &[("state", 30), ("log", 60), ("ack", 20)]),
        sending("large", &[("state", 130)]),
        sending("passive", &[("state", 30), ("log", 100)]),
    ];
    let mut sentences = remarks::all(&Report::of(&records, &[]).rows);
    sentences.retain(|sentence| sentence.contains("more than sending every input twice"));
    let [passive, large] = &sentences[..] else { panic!("{sentences:?}") };
    assert!(passive.starts_with("passive: ") && passive.contains("the outputs"), "{passive}");
    assert!(large.starts_with("large: ") && large.contains("the state in each"), "{large}");
}

/// [`two_sinks`], and as the last run strategy `c` at a transactional sink.
fn three_sinks() -> Vec<Record> {
    let mut records = two_sinks();
    records.iter_mut().for_each(|record| record.overhead.lag_mean_ns = 2_000_000);
    let mut committing = crashed("commits", "c", 0);
    committing.setting.insert("sink".to_owned(), vec!["kind = \"transactional\"".to_owned()]);
    committing.overhead.lag_mean_ns = 250_000_000;
    records.push(committing);
    records
}

#[test]
fn the_three_guarantees_are_compared_under_the_strategy_with_transactions() {
    assert_has(
        &three_sinks(),
        &[
            "at most once a 7 lost 400 ms 0 % 2 ms",
            "at least once c 60 duplicates 400 ms 0 % 2 ms",
            "exactly once c nothing 400 ms 0 % 250 ms",
            "Exactly once with transactions raises the mean latency from 2 ms to 250 ms.",
            "All but a: at least once, and exactly once if the sink deduplicates.",
        ],
    );
}

#[test]
fn a_row_that_failed_or_differs_beyond_its_sink_is_no_price_of_exactly_once() {
    let changes: [fn(&mut Record); 5] = [
        |record| record.status = Status::Broken,
        |record| record.counts.duplicates = 1,
        |record| record.faults[0].met.clear(),
        |record| record.run.strategy = "other".to_owned(),
        |record| record.setting.get_mut("timing").unwrap().push("redirect = \"1s\"".to_owned()),
    ];
    for (nth, change) in changes.iter().enumerate() {
        let mut records = three_sinks();
        change(records.last_mut().unwrap());
        assert!(!text(&records).contains(TITLE), "change {nth}");
        assert_has(&records, &["commits"]);
    }
}

#[test]
fn cases_that_protect_different_operators_are_compared_by_bytes() {
    let cases = [("one", "['a']", 320_000), ("two", "['a', 'b']", 160_000)];
    let records = cases.map(|(case, operators, ppm)| {
        let mut record = crashed(case, "a", 0);
        record.setting.insert("pipeline".to_owned(), vec![format!("protect = {operators}")]);
        record.overhead.bytes_per_hop_ppm = ppm;
        record.overhead.bytes_per_s = Some(7_000);
        record
    });
    assert_has(&records, &["one 0 0 0 310 ms 400 ms 7 kB/s", "two 0 0 0 310 ms 400 ms 7 kB/s"]);
}

/// A run that differs from its reference run in many outputs, and has this account of its inputs.
fn accounted(account: InputCounts) -> Record {
    let mut record = crashed("c", "a", 0);
    let value = if account.unexplained > 0 { ValueClass::Diverges } else { ValueClass::Same };
    let shown = Guarantee {
        gap: account.missing > 0,
        duplicates: account.repeated > 0,
        value,
        ..record.observed
    };
    record.counts.wrong = 700;
    record.observed.value = ValueClass::Diverges;
    record.counts.inputs = Some(InputCounts { guarantee: Some(shown), ..account });
    record
}

#[test]
fn only_values_that_the_inputs_do_not_explain_are_wrong() {
    let account = InputCounts { missing: 500, repeated: 3, ..InputCounts::default() };
    let records = [accounted(account)];
    assert_has(&records, &["a 500 3 0 0 0 310 ms 400 ms 0 %"]);
    assert_eq!(
        headline::sentences(&Report::of(&records, &[]).rows),
        [
            "With a crashed process at count, a lost inputs and counted others twice.",
            "a: 500 inputs missing and 3 inputs counted twice."
        ]
    );
    let partial = InputCounts { unexplained: 9, is_partial: true, ..account };
    assert_has(&[accounted(partial)], &["a ≥ 500 ≥ 3 0 0 9 310 ms never 0 %"]);
}

#[test]
fn windows_that_moved_in_time_are_not_lost() {
    let mut record = accounted(InputCounts { depends_on_time: true, ..InputCounts::default() });
    record.counts.lost = 238;
    record.counts.unexpected = 40;
    let records = [record];
    assert_has(&records, &["a 0 0 0 310 ms 400 ms 0 %", "Exactly once."]);
    assert!(!text(&records).contains("unexpected"));
}
