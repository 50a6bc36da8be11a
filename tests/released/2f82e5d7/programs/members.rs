// The new fields, methods and quantities of a record.

use super::FOLDER;
use aftermath::builder::Quantity;
use aftermath::{Record, Status};

fn stored(folder: &str) -> Record {
    let text = std::fs::read_to_string(format!("{FOLDER}/../records/{folder}/records.jsonl")).unwrap();
    serde_json::from_str(text.lines().next().unwrap()).unwrap()
}

#[test]
fn a_charged_run_has_the_new_costs() {
    let record = stored("charged");
    assert!(record.is_charged() && !stored("flow").is_charged());
    assert_eq!((record.probe_ns(), record.claim_status()), (Some(268_481), Status::Held));
    let read = |quantity: Quantity| quantity.read(&record).map(|number| number.at_least());
    assert_eq!(read(Quantity::SavedBytesPerInput), Some(23));
    assert_eq!(read(Quantity::CpuPerInput).map(|ns| ns / 1000), Some(437));
    assert_eq!(read(Quantity::RowLatency), Some(50_377_152));
    assert_eq!(read(Quantity::UntimedWork), None);
    assert!(Quantity::FURTHER_COSTS.contains(&Quantity::CpuPerInput));
}

#[test]
fn the_new_fields_are_read_by_name() {
    let Record { history, conditions, step, .. } = stored("charged");
    assert!(step.and_then(|step| step.checkpoint_phase_ns).is_none());
    assert!(conditions.notes.is_empty() && conditions.free_checkpoints.is_empty());
    assert!(!conditions.input_too_short && conditions.timeout_in_reach.is_none());
    let history = history.unwrap();
    assert!(history.is_charged && history.probe_ns.is_some() && history.untimed_work_ns.is_none());
    let cost = history.application.unwrap().cost.unwrap();
    assert_eq!((cost.saved_bytes, cost.cpu_ns), (Some(69), Some(1_311_268)));
}
