//! The trade-off figure names every curve, and recommends only what `pick` would.

use super::*;
use crate::sample::point as run;
use crate::scene::Shape;
use crate::{sample, style};
use aftermath_record::record::{Record, Status, Time, ValueClass};
use aftermath_record::summary::Report;

const AXES: [Quantity; 2] = [Quantity::NormalAgain, Quantity::BytesPerHopPpm];

fn rows(records: &[Record]) -> Vec<Row> {
    Report::of(records, &[]).rows
}

/// The texts of the wide figure, each after a bar. Both layouts must be legible.
#[track_caller]
fn texts(records: &[Record]) -> String {
    let [wide, narrow] = [Layout::WIDE, Layout::NARROW].map(|own| draw(&rows(records), AXES, own));
    assert_eq!([wide.scene.flaws(), narrow.scene.flaws()], [[""; 0]; 2]);
    let text = |shape| if let Shape::Text { text, .. } = shape { Some(text) } else { None };
    wide.scene.shapes.into_iter().filter_map(text).map(|text| format!("|{text}")).collect()
}

/// The strategies in the table of picks, each with its cost, setting and limit.
fn picks(texts: &str) -> &str {
    let table = texts.split_once("|none|").expect("a table").1.split_once('|').expect("a pick").1;
    table.split("|A hollow").next().unwrap_or(table)
}

#[test]
fn every_doubt_is_in_words_and_only_sound_points_are_picked() {
    let names = ["lossy", "failed", "doubtful", "growing", "unfinished", "sound"];
    let case = "interval, timing.interval=1s";
    let runs = (0..).zip(names).map(|(nth, name)| run(case, name, 400 + 100 * nth, 15 * nth));
    let mut records: Vec<Record> = runs.collect();
    records.push(run("interval, timing.interval=2s", "sound", 1200, 50));
    records[0].counts.lost = 5;
    records[0].counts.wrong = 7;
    records[0].observed.value = ValueClass::Diverges;
    records[1].status = Status::Broken;
    records[2].status = Status::Inconclusive;
    records[3].conditions.unbounded_memory = true;
    records[4].faults[0].recovery.as_mut().unwrap().r3 = Time::MoreThanNs(800_000_000);
    let texts = texts(&records);
    for wanted in [
        "|Exactly once, unless noted|",
        "|never|",
        "|lossy|loses data|wrong values|",
        "|failed|broken|",
        "|doubtful|inconclusive|",
        "|growing|recovery time grows with",
        "|unfinished|recovery time > 800 ms|",
    ] {
        assert!(texts.contains(wanted), "{wanted}: {texts}");
    }
    assert_eq!(
        picks(&texts),
        "sound|75.0 %|timing.interval = 1s|from 900 ms|sound|50.0 %|timing.interval = 2s|from 1.2 s"
    );
}

#[test]
fn each_sink_has_a_panel_with_its_guarantee() {
    let both = |case| [run(case, "fast", 400, 90), run(case, "cheap", 900, 10)];
    let mut records = [both("log"), both("table")].concat();
    records[..2].iter_mut().for_each(|record| record.counts.duplicates = 3);
    let texts = texts(&records);
    assert!(texts.contains("|log|At least once|table|Exactly once|"), "{texts}");
    assert_eq!(picks(&texts), "fast|90.0 %|table|from 400 ms|cheap|10.0 %|table|from 900 ms");
}

#[test]
fn three_keys_give_curves_in_a_grid_of_panels() {
    let mut records = Vec::new();
    for (interval, ms) in [("1s", 1000), ("250ms", 250), ("2m", 4000)] {
        for options in ["{ a = 1, b = 2 }", "{ a = 3, b = 4 }"] {
            for misses in [2, 5] {
                let case = format!("base, t.interval={interval}, o={options}, t.misses={misses}");
                records.push(run(&case, "a", ms + 200 * misses, 20_000 / ms));
                records.push(run(&case, "b", 400 + ms / 10, 100));
            }
        }
    }
    let names = Names::of(&rows(&records));
    assert_eq!((names.panels.len(), names.columns()), (4, 2));
    assert_eq!(names.panels[1], ["o = { a = 1, b = 2 }", "t.misses = 5"]);
    assert_eq!(names.varied, ["t.interval"]);
    let spots = draw(&rows(&records), AXES, Layout::WIDE).spots;
    assert_eq!(spots[..3].iter().map(|(_, row)| *row).collect::<Vec<_>>(), [8, 0, 16]);
    let texts = texts(&records);
    assert!(texts.matches("|a|").count() >= 4 && !texts.contains('#'), "{texts}");
}

#[test]
fn a_case_of_another_strategy_shares_the_panel_of_a_matrix() {
    let records =
        [run("m, k=1", "a", 400, 9), run("m, k=2", "a", 500, 5), run("plain", "b", 600, 0)];
    assert_eq!(Names::of(&rows(&records)).panels.len(), 1);
    assert!(picks(&texts(&records)).ends_with("k = 2|from 500 ms|b|0 %|plain|from 600 ms"));
}

#[test]
fn a_strategy_keeps_its_look_in_any_company() {
    let looks = |names: &[&str]| -> Vec<usize> {
        let records: Vec<_> = names.iter().map(|name| run("c", name, 400, 1)).collect();
        Names::of(&rows(&records)).entries.iter().map(|entry| entry.series).collect()
    };
    let alone = ["mine", "amnesia", "active-standby"].map(|name| looks(&[name])[0]);
    assert_eq!(looks(&["mine", "amnesia", "active-standby"]), alone);
    assert_eq!(looks(&["active-standby", "uncoordinated", "mine"])[2], alone[0]);
    assert!(alone[1..].iter().all(|own| style::colour(*own) != style::colour(alone[0])));
}

#[test]
fn crowds_are_legible_in_both_layouts() {
    for records in [sample::twelve_cases(), sample::long_names(), sample::crowded()] {
        texts(&records);
    }
    let at_one_place = (0..40).map(|nth| run("c", &format!("strategy number {nth}"), 400, 0));
    let texts = texts(&at_one_place.collect::<Vec<_>>());
    assert!(texts.contains(", at 400 ms and 0 %|") && texts.contains("more points"), "{texts}");
}

#[test]
fn a_case_with_missing_runs_is_not_picked() {
    let mut rows = rows(&[run("c", "whole", 900, 50), run("c", "part", 400, 10)]);
    rows.iter_mut().for_each(|row| row.lacks_runs = row.strategy == "part");
    let text = |shape| if let Shape::Text { text, .. } = shape { Some(text) } else { None };
    let shapes = draw(&rows, AXES, Layout::WIDE).scene.shapes.into_iter();
    let texts: String = shapes.filter_map(text).map(|text| format!("|{text}")).collect();
    assert!(texts.contains("|part|incomplete|") && !picks(&texts).contains("part"), "{texts}");
}

#[test]
fn the_worst_of_several_lower_bounds_is_the_largest() {
    let mut records = [run("c", "a", 400, 10), run("c", "a", 900, 10), run("c", "b", 350, 50)];
    for (record, bound_ms) in records.iter_mut().zip([500, 3_000]) {
        record.faults[0].recovery.as_mut().unwrap().r3 = Time::MoreThanNs(bound_ms * 1_000_000);
    }
    assert!(texts(&records).contains("|recovery time > 3 s|"), "{}", texts(&records));
}
