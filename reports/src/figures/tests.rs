//! Figures of records of all kinds are whole, legible and always the same.

use super::*;
use crate::sample;
use crate::scene::Shape;
use crate::sweep::Tally;
use aftermath_record::measure::{Axes, Measure};
use aftermath_record::record::{Record, Time};

/// Asserts that every figure of these records is legible; returns the names of the figures.
#[track_caller]
fn legible(records: &[Record]) -> Vec<String> {
    let report = sample::told(Report::of(records, &[]));
    let figures = figures(&report);
    figures.iter().for_each(|figure| assert_eq!(figure.flaws(), [""; 0], "{}", figure.name));
    figures.into_iter().map(|figure| figure.name).collect()
}

/// The texts of a scene that has no flaws.
#[track_caller]
pub(super) fn texts(scene: &Scene) -> Vec<String> {
    assert_eq!(scene.flaws(), [""; 0]);
    let text = |shape: &Shape| {
        if let Shape::Text { text, .. } = shape { Some(text.clone()) } else { None }
    };
    scene.shapes.iter().filter_map(text).collect()
}

#[test]
fn a_scenario_has_three_figures_and_one_for_each_run_that_is_shown() {
    assert_eq!(
        legible(&sample::three_strategies()),
        ["outcome", "tradeoff", "phases", "run-diagram", "run-diagram-2"]
    );
    assert_eq!(
        legible(&sample::three_strategies()[..1]),
        ["outcome", "tradeoff", "phases", "run-diagram"]
    );
    assert!(legible(&[]).is_empty());
}

#[test]
fn the_phases_of_a_row_add_up_to_its_recovery_time() {
    let rows = Report::of(&sample::three_strategies(), &[]).rows;
    let texts = texts(&phases::phases(&rows[1..2]).expect("it has failovers"));
    let bar = ["passive-standby", "200 ms", "339 ms", "221 ms", "860 ms"];
    assert!(texts.ends_with(&bar.map(String::from)), "{texts:?}");
    assert!(!texts.contains(&"machine down".to_owned()), "{texts:?}");
    let without_faults = Report::of(&[sample::record("s", "c", "a", 1)], &[]).rows;
    assert_eq!(phases::phases(&without_faults), None);
}

#[test]
fn the_outcome_has_every_row_of_a_matrix_and_its_recovery_time() {
    let records: Vec<Record> = (0..17)
        .map(|nth| {
            let mut record = sample::record("s", &format!("case {nth}"), "a", 1);
            record.faults.push(sample::crash(300, Some(400 + nth)));
            record
        })
        .collect();
    let report = Report::of(&records, &[]);
    let texts = texts(&outcome::outcome(&report, &report.rows));
    for nth in 0..17 {
        assert!(texts.contains(&format!("case {nth}")), "{texts:?}");
        assert!(texts.contains(&format!("{} ms", 400 + nth)), "{texts:?}");
    }
}

#[test]
fn many_rows_and_long_names_are_legible() {
    legible(&sample::twelve_cases());
    legible(&sample::long_names());
    legible(&sample::crowded());
    let mut records = Vec::new();
    for case in 0..14 {
        for strategy in 0..5 {
            for mut record in sample::three_strategies().into_iter().take(1) {
                record.run.case =
                    format!("a-very-long-name-of-a-case-that-says-everything-{case:02}");
                record.run.strategy = format!("strategy-with-a-long-name-{strategy}");
                record.run.options.insert("option".into(), "a-value-of-it-that-is-long".into());
                records.push(record);
            }
        }
    }
    legible(&records);
}

#[test]
fn runs_without_faults_or_timelines_have_figures() {
    let mut records = sample::three_strategies();
    records.iter_mut().for_each(|record| record.faults.clear());
    legible(&records);
    for figure in figures(&Report::of(&records, &[])) {
        assert_eq!(figure.flaws(), [""; 0], "{}", figure.name);
    }
}

#[test]
fn bounds_are_shown_as_bounds() {
    let mut records = sample::three_strategies();
    let faults = records.iter_mut().flat_map(|record| &mut record.faults);
    for recovery in faults.filter_map(|fault| fault.recovery.as_mut()) {
        recovery.r3 = Time::MoreThanNs(7_000_000_000);
        recovery.catch_up = Time::None;
    }
    legible(&records);
}

/// The texts of the trade-off figure of these records.
fn tradeoff_texts(records: &[Record], axes: Axes) -> Vec<String> {
    let scene = tradeoff::tradeoff(&Report::of(records, &[]).rows, axes);
    assert_eq!(scene.flaws(), [""; 0]);
    let text = |shape| if let Shape::Text { text, .. } = shape { Some(text) } else { None };
    scene.shapes.into_iter().filter_map(text).collect()
}

#[test]
fn any_two_quantities_are_legible_axes() {
    let streams = sample::three_strategies();
    let histories = sample::clusters().0;
    for name in Measure::names() {
        let measure = Measure::named(name);
        for axes in [Axes { x: measure, y: None }, Axes { x: None, y: measure }] {
            tradeoff_texts(&streams, axes);
            tradeoff_texts(&histories, axes);
        }
    }
    let unmeasured = tradeoff_texts(&streams, Axes { x: Measure::named("stale"), y: None });
    assert_eq!(unmeasured[1], "Nothing to compare: no run measured stale.");
}

#[test]
fn names_cannot_break_a_picture() {
    let mut records = sample::three_strategies();
    records.iter_mut().for_each(|r| r.run.scenario = "<a & \"b\">\u{1b}".to_owned());
    legible(&records);
    let figures = figures(&Report::of(&records, &[]));
    let svg = figures[0].svg().unwrap();
    assert!(svg.contains("aria-label=\"&lt;a &amp; &quot;b&quot;>"), "{svg}");
    assert!(!svg.contains("<a &") && !svg.contains('\u{1b}'), "{svg}");
}

#[test]
fn a_png_can_be_read_and_is_twice_as_large_as_the_svg() {
    let report = sample::told(Report::of(&sample::three_strategies(), &[]));
    for figure in figures(&report) {
        let bytes = figure.png().unwrap();
        let mut reader = png::Decoder::new(std::io::Cursor::new(&bytes)).read_info().unwrap();
        let mut pixels = vec![0; reader.output_buffer_size().unwrap()];
        let info = reader.next_frame(&mut pixels).unwrap();
        let size = [figure.scene.width, figure.scene.height].map(|side| side as u32 * 2);
        assert_eq!([info.width, info.height], size, "{}", figure.name);
        assert!(figure.svg().unwrap().contains(&format!("width=\"{}\"", size[0] / 2)));
        let white = pixels.iter().filter(|byte| **byte == 255).count();
        assert!(white > pixels.len() / 2 && white < pixels.len() * 99 / 100, "{}", figure.name);
        assert_eq!(bytes, figure.png().unwrap());
    }
}

#[test]
fn a_picture_for_the_page_has_its_colours_only() {
    let report = sample::told(Report::of(&sample::three_strategies(), &[]));
    for figure in figures(&report) {
        let svg = figure.svg_for_page().unwrap();
        assert!(svg.contains("var(--ink)") && !svg.contains("=\"#"), "{}", figure.name);
    }
}

#[test]
fn a_heat_map_is_legible_and_shows_broken_and_uncovered_cells() {
    for cells in
        [crate::sweep::tests::sample(), Vec::new(), crate::sweep::tests::sample()[..1].to_vec()]
    {
        let figure = heat_map("sweep", &cells);
        assert_eq!(figure.flaws(), [""; 0], "{}", figure.name);
        assert!(figure.svg().unwrap().contains("guarantee broken"));
    }
}

#[test]
fn a_heat_map_leads_with_its_finding_and_calls_nothing_held_without_a_run() {
    let first = crate::sweep::tests::sample().remove(0);
    let held = first.tally;
    let cells = [
        ("message", "before checkpoint-confirmed", Tally { lost: 3, broken: 2, kept: 8, ..held }),
        ("tuple", "after the last", held),
        ("timer", "before emit", held),
        ("end of stream", "after the last", Tally::default()),
    ];
    let cells = cells.map(|(event, place, tally)| SweepCell {
        event: event.to_owned(),
        place: place.to_owned(),
        tally,
        ..first.clone()
    });
    let texts = texts(&heat_map("sweep", &cells).scene);
    assert_eq!(texts[0], "A claimed guarantee broke in 2 of 24 runs. Runs with harm: 3 lost");
    let rows = [
        "count, leader",
        "on a message, before the step “checkpoint-confirmed”",
        "2 of 10 broken",
        "2 kinds of points without harm",
        "14 held",
        "after handling the end of the stream",
        "not tested",
    ];
    assert!(texts.windows(rows.len()).any(|window| window == rows), "{texts:?}");
}

#[test]
fn a_diagram_has_whole_names_and_the_unit_of_its_times() {
    let report = sample::told(Report::of(&sample::three_strategies(), &[]));
    let mut timeline = report.timelines[0].timeline.clone();
    timeline.lanes[0].name = "enrich_with_the_customer_profile/12".to_owned();
    for (end, tick) in [(600_000, "+200 ms"), (300_000_000, "+100 s")] {
        timeline.stretch = (-end / 3, end);
        let texts = texts(&diagram::diagram(&timeline, "a run").unwrap());
        assert!(texts.contains(&tick.to_owned()), "{texts:?}");
        assert!(texts.concat().contains(&timeline.lanes[0].name), "{texts:?}");
    }
}
