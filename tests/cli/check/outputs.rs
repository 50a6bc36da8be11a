//! A baseline of an application holds each of its outputs.

use crate::support::{SMALL, parse};
use aftermath_harness::baseline::{Baseline, Budget, Compared, Effect, Rows, compare, rows};
use aftermath_record::application::{Application, Cost, Output};
use aftermath_record::history::History;
use aftermath_record::record::{Counts, Guarantee, Time};
use aftermath_runner::explore::campaign::Campaign;

/// The rows of one run whose two outputs have these duplicates, and as many seconds of downtime.
fn measured(duplicates: [u64; 2]) -> Rows {
    let text = format!("seeds = \"0..1\"\nstrategies = [\"amnesia\"]\n{SMALL}");
    let scenarios = [parse(&text, "shop.toml")];
    let campaign = Campaign::of(&scenarios);
    let mut records = campaign.run(&|_| ()).records;
    let mut outputs = Vec::new();
    for (name, duplicates) in ["mails", "paid orders.v2"].into_iter().zip(duplicates) {
        outputs.push(Output {
            name: name.to_owned(),
            claimed: Guarantee { duplicates: true, ..records[0].observed },
            end_to_end: false,
            observed: Some(Guarantee { duplicates: duplicates > 0, ..records[0].observed }),
            counts: Some(Counts { duplicates, ..Counts::default() }),
            from_resends: 0,
            left_out: Vec::new(),
            wrong_columns: Vec::new(),
            downtime: Time::Ns(duplicates * 1_000_000_000),
            recovery_time: Time::None,
            period_ns: 1,
            definition: Vec::new(),
        });
    }
    let cost = Some(Cost { inputs: 10, calls: 42, syncs: 20, bytes: 9_000, ..Cost::default() });
    records[0].history = Some(Box::new(History {
        application: Some(Application { outputs, cost, ..Application::default() }),
        ..History::default()
    }));
    rows(&campaign.blocks(), &records)
}

#[test]
fn one_output_cannot_make_up_for_another() {
    let mut baseline = Baseline::default();
    baseline.rows = measured([2, 0]);
    let before = Baseline::parse(&baseline.text()).expect("a baseline").rows;
    let changes =
        |now| compare(&Compared { before: &before, now, asked: &|_| true, tolerances: &[] });
    assert_eq!(changes(&baseline.rows), []);
    let swapped = measured([0, 2]);
    let worse = changes(&swapped).into_iter().filter(|change| change.effect == Effect::Worse);
    let names: Vec<String> = worse.filter_map(|change| Some(change.quantity?.name)).collect();
    let expected = ["observed", "duplicates", "output.stopped"];
    assert_eq!(names, expected.map(|value| format!("outputs.paid orders.v2.{value}")));
}

#[test]
fn a_budget_for_the_network_limits_the_bytes_of_an_input() {
    let rows = measured([0, 0]);
    let (name, row) = rows.first_key_value().expect("a row");
    let exceeded = |text| Budget::parse("*", text).expect("a budget").exceeded(name, row);
    assert_eq!(exceeded("network <= 900"), None);
    assert!(exceeded("network <= 899").expect("exceeded").contains("bytes per input"));
}
