// Code that uses `Record` and `Quantity`, and keeps compiling when they gain members.

use super::FOLDER;
use aftermath::builder::Quantity;
use aftermath::{Record, Status};

fn stored(folder: &str) -> Vec<Record> {
    let text = std::fs::read_to_string(format!("{FOLDER}/../records/{folder}/records.jsonl")).unwrap();
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// The pattern ends with `..`, which stands for the fields of later versions too.
fn lost_if_broken(record: &Record) -> Option<u64> {
    match record {
        Record { status: Status::Broken, counts, .. } => Some(counts.lost),
        _ => None,
    }
}

/// The last arm stands for the quantities of later versions too.
fn dashboard(quantity: Quantity) -> Option<&'static str> {
    match quantity {
        Quantity::RunningAgain | Quantity::CaughtUp => Some("recovery"),
        Quantity::PeakSourceLag | Quantity::PeakSourceBacklog | Quantity::TuplesNeeded => Some("input"),
        Quantity::Machines | Quantity::OverheadBytesPerS | Quantity::SavedBytesPerS => Some("job"),
        Quantity::CallsPerInput | Quantity::SyncsPerInput | Quantity::BytesPerInput => Some("application"),
        Quantity::FromResends => Some("clients"),
        _ => None,
    }
}

#[test]
fn a_record_is_matched_and_copied_with_two_dots() {
    let [broken, held] = &stored("application")[..] else { panic!("there are two cases") };
    assert_eq!((lost_if_broken(broken), lost_if_broken(held)), (Some(5), None));

    // `#[non_exhaustive]` would forbid this expression.
    let excused = Record { status: Status::NotCovered, ..broken.clone() };
    assert_eq!((lost_if_broken(&excused), excused.counts.lost), (None, 5));
}

#[test]
fn a_quantity_is_matched_with_a_wildcard_and_stored_by_name() {
    let shown = Quantity::ALL.iter().filter(|quantity| dashboard(**quantity).is_some());
    assert_eq!(shown.count(), 12);
    assert_eq!(Quantity::CaughtUp.name(), "output.caught_up");
    assert_eq!(Quantity::named("source.peak_lag").and_then(dashboard), Some("input"));
    assert_eq!(Quantity::named("lost").map(dashboard), Some(None));
}

#[test]
fn the_record_of_an_application_has_each_output_and_the_step_of_its_fault() {
    let record = &stored("application")[0];
    let application = record.application().unwrap();
    assert_eq!((application.offered, application.acknowledged), (6, 6));
    let lost = |name: &str| {
        let output = application.outputs.iter().find(|output| output.name == name).unwrap();
        Quantity::Lost.of_output(record, output).unwrap().exact()
    };
    assert_eq!((lost("charges"), lost("notes")), (Some(1), Some(0)));
    assert_eq!(Quantity::FromResends.read(record).unwrap().exact(), Some(0));

    let history = record.history.as_ref().unwrap();
    let fault = &history.steps.faults[0];
    assert_eq!((fault.step.as_str(), fault.nth), ("answer POST /orders from c1", 2));
    assert!(history.left_out.is_empty() && history.stuck.is_none());
    let charges = history.anomalies.iter().find(|anomaly| anomaly.output.as_deref() == Some("charges"));
    assert_eq!(charges.unwrap().values.len(), 1);
}
