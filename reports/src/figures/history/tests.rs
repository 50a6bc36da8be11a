//! Figures of histories are legible whatever the record holds, and show what it says.

use crate::figures::{Figure, figures, is_file_name};
use crate::sample;
use crate::scene::{Colour, Rect, Shape};
use crate::style::{FAULT, GONE, IMPOSSIBLE, POSSIBLE};
use aftermath_record::history::{Event, History, Interval, Operation, Tenure};
use aftermath_record::record::{Record, Status, Time};
use aftermath_record::summary::{LINES_MAX, Report};

const MS: u64 = 1_000_000;

/// The figures of these records, none of which may have a flaw.
#[track_caller]
fn legible(records: &[Record]) -> Vec<Figure> {
    let figures = figures(&Report::of(records, &[]));
    for figure in &figures {
        assert_eq!(figure.flaws(), [""; 0], "{}", figure.name);
        assert!(is_file_name(&format!("{}.png", figure.name)), "{}", figure.name);
    }
    figures
}

fn names(figures: &[Figure]) -> Vec<&str> {
    figures.iter().map(|figure| &*figure.name).collect()
}

fn history(record: &mut Record) -> &mut History {
    record.history.as_mut().expect("a history")
}

fn texts(figure: &Figure) -> Vec<&str> {
    let shapes = figure.scene.shapes.iter();
    shapes
        .filter_map(|shape| if let Shape::Text { text, .. } = shape { Some(&**text) } else { None })
        .collect()
}

/// The rectangles of one colour, in the order in which they are drawn.
fn rects(figure: &Figure, wanted: Colour) -> Vec<Rect> {
    let rect = |shape: &Shape| match shape {
        Shape::Area { corners, colour } if *colour == wanted && corners.len() == 4 => {
            Some(Rect(corners[0].0, corners[0].1, corners[2].0, corners[2].1))
        }
        _ => None,
    };
    figure.scene.shapes.iter().filter_map(rect).collect()
}

#[test]
fn a_case_has_a_timeline_and_a_broken_one_a_witness() {
    let figures = legible(&sample::clusters().0);
    let expected = ["downtime", "history", "history-2", "history-3", "witness", "witness-2"];
    assert_eq!(names(&figures), [&["tradeoff"], &expected[..]].concat());
    let has = |words: &str| texts(&figures[0]).iter().any(|text| text.contains(words));
    assert!(has("broken") && has("loses data") && has("What to pick"));
    assert_eq!(texts(&figures[4])[0], "store: asynchronous, seed 2", "the run that lost most");
    assert_eq!(texts(&figures[2])[0], "store: linearizable reads, seed 1", "the median downtime");
    assert!(legible(&[0, 1].map(|seed| sample::never_ready("s", "c", seed))).is_empty());
}

#[test]
fn overlapping_leaders_are_split_brain_only_if_one_leader_is_claimed() {
    let mut record = sample::lost_writes("s", "c", 0);
    history(&mut record).intervals.iter_mut().for_each(|interval| interval.errors = 0);
    let allowed = &legible(std::slice::from_ref(&record))[0];
    assert!(rects(allowed, GONE).is_empty());
    assert!(!texts(allowed).iter().any(|text| text.contains("split brain")));
    assert!(texts(allowed).contains(&"was fenced"));

    history(&mut record).anomalies[1].allowed = false;
    let claimed = &legible(&[record])[0];
    assert!(texts(claimed).contains(&"split brain for 5 s"));
    // The fault lasts from 2 s to 7 s, the overlap from 3.1 s to 8.1 s.
    let fault = rects(claimed, FAULT)[0];
    let overlaps = rects(claimed, GONE);
    let shift = (fault.2 - fault.0) * 11 / 50;
    for lane in &overlaps[..2] {
        assert!((lane.0 - fault.0 - shift).abs() <= 1 && (lane.2 - fault.2 - shift).abs() <= 1);
    }
    assert!(overlaps[0].3 < overlaps[1].1);
}

#[test]
fn short_operations_far_apart_are_wide_and_keep_their_order() {
    let witness = &legible(&[sample::lost_writes("s", "c", 0)])[1];
    let write = rects(witness, POSSIBLE)[0];
    let read = rects(witness, IMPOSSIBLE)[0];
    assert!(write.2 - write.0 > 200 && read.2 - read.0 > 200 && write.2 < read.0);
    for text in ["add(61) → ok", "× final → [0, 1, 2, …]", "8.25 s later", "2.054", "10.300"]
    {
        assert!(texts(witness).contains(&text), "{text} in {:?}", texts(witness));
    }
}

#[test]
fn witnesses_of_any_size_and_shape_are_legible() {
    for count in [1, 2, 3, 7, 24, 300] {
        for (step, length) in [(0, 0), (1, 1), (MS, 5 * MS), (900 * MS, 2 * MS)] {
            let operation = |nth: u64| Operation {
                client: format!("c{}", nth % 3),
                text: "cas(0, [1, 2]) → ok ".repeat(1 + (nth % 4 * 7) as usize),
                invoked_ns: nth * step,
                completed_ns: (nth % 5 != 1).then_some(nth * step + length),
            };
            let mut record = sample::stale_reads("s", "c", 0);
            history(&mut record).anomalies[0].witness = (0..count).map(operation).collect();
            let witness = &legible(&[record])[1];
            assert_eq!(rects(witness, IMPOSSIBLE).len(), 1);
            assert_eq!(rects(witness, POSSIBLE).len() as u64, count.min(24) - 1);
        }
    }
}

#[test]
fn many_faults_nodes_and_events_with_long_names_are_legible() {
    let long = "a long name ".repeat(40);
    let mut record = sample::lost_writes(&long, &long, 0);
    let fault = record.faults[0].clone();
    record.faults = (0..40).map(|_| fault.clone()).collect();
    for (nth, fault) in (0..).zip(&mut record.faults) {
        fault.at_ns = nth * 260 * MS;
        fault.healed_ns = u64::MAX;
        fault.node = long.clone();
    }
    let own = history(&mut record);
    own.anomalies[1].allowed = false;
    own.nodes = (0..30).map(|nth| format!("{long}{nth}")).collect();
    for (nth, node) in (0..).zip(own.nodes.iter().cycle().take(90)) {
        let at_ns = nth * 300 * MS;
        own.events.push(Event { at_ns, node: node.clone(), what: long.clone() });
        let tenure = Tenure { node: node.clone(), from_ns: at_ns, until_ns: at_ns + 400 * MS };
        own.leaders.get_or_insert_default().push(tenure);
    }
    let timeline = &legible(&[record])[0];
    assert!(texts(timeline).contains(&"Leader (18 nodes not shown)"));
    assert!(texts(timeline).iter().any(|text| text.ends_with("more faults")));
}

#[test]
fn unusual_records_are_legible() {
    let changes: [fn(&mut History); 6] = [
        |history| history.leaders = None,
        |history| history.leaders = Some(Vec::new()),
        |history| history.nodes.clear(),
        |history| history.interval_ns = 0,
        |history| history.intervals = vec![Interval { errors: 3, ..Interval::default() }; 50],
        |history| {
            history.intervals[7] =
                Interval { ok: u32::MAX, errors: 1, p50_ns: 0, max_ns: 3_600_000 * MS, lost: 1 }
        },
    ];
    for change in changes {
        let mut record = sample::cluster("s", "c", 0);
        change(history(&mut record));
        assert_eq!(names(&legible(&[record])), ["history"]);
    }
}

#[test]
fn each_run_is_a_point_and_a_bound_is_marked() {
    let mut records: Vec<Record> = (0..4).map(|seed| sample::cluster("s", "c", seed)).collect();
    history(&mut records[3]).downtime = Time::MoreThanNs(8_000 * MS);
    let figure = &legible(&records)[0];
    let centres = figure.scene.shapes.iter().filter_map(|shape| match shape {
        Shape::Circle { centre, .. } => Some(centre.0),
        _ => None,
    });
    let centres: Vec<i32> = centres.collect();
    assert_eq!(centres.len(), 5, "four runs and the legend");
    assert!(centres[..4].is_sorted_by(|a, b| a < b));
    assert!(texts(figure).contains(&"still down when the load ended"));
}

#[test]
fn a_large_campaign_has_figures_of_its_worst_cases_only() {
    let mut records: Vec<Record> =
        (0..100).map(|case| sample::cluster("s", &format!("case {case}"), 0)).collect();
    records[99].status = Status::Broken;
    let figures = legible(&records);
    assert_eq!(names(&figures)[..2], ["tradeoff", "downtime"]);
    assert_eq!(figures.len(), 2 + LINES_MAX);
    assert_eq!(texts(&figures[1 + LINES_MAX])[0], "s: case 99, seed 0");
    assert!(texts(&figures[1]).contains(&"case 99"));
}

#[test]
fn an_operation_from_before_time_0_does_not_stretch_the_latency_scale() {
    let mut record = sample::cluster("s", "c", 0);
    history(&mut record).intervals[0].p50_ns = 1;
    assert!(texts(&legible(&[record])[0]).contains(&"Latency of successful operations, ms"));
}

#[test]
fn figures_say_when_the_machine_was_busy() {
    let mut records = [0, 1].map(|seed| sample::cluster("s", "c", seed));
    let warned = |records: &[Record]| -> Vec<bool> {
        legible(records).iter().map(|figure| figure.scene.about.contains("was busy")).collect()
    };
    assert_eq!(warned(&records), [false, false]);
    records
        .iter_mut()
        .flat_map(|record| &mut record.computer)
        .for_each(|computer| computer.late_ns = 50 * MS);
    assert_eq!(warned(&records), [true, true]);
}
