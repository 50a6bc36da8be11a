//! Agreement with porcupine-rs, and with the known verdicts of its public histories.

use crate::random::{Random, Shape, history};
use crate::{reference, verdict};
use aftermath_check::{Model, Operation, Outcome, Verdict, read_history, write_json_lines};
use std::path::{Path, PathBuf};

fn is_linearizable(model: Model, history: &[Operation]) -> bool {
    match model {
        Model::Kv => reference::kv(history).is_linearizable(),
        _ => reference::register(history).is_linearizable(),
    }
}

/// The history without the reads that are not in the witness.
fn with_reads_of(model: Model, witness: &[usize], history: &[Operation]) -> Vec<Operation> {
    let mut history = history.to_vec();
    for (index, operation) in history.iter_mut().enumerate() {
        if !model.is_acknowledged_write(operation) && operation.is_ok() && !witness.contains(&index)
        {
            operation.outcome = Outcome::Fail("not in the witness".into());
        }
    }
    history
}

fn agree(model: Model) {
    let mut random = Random(1);
    let mut valid = 0;
    let mut invalid = 0;
    let mut with_unknown = 0;
    let mut witnesses = 0;
    let mut longest = 0;
    for _ in 0..10_000 {
        let history = history(Shape::small(model, &mut random), &mut random);
        with_unknown += usize::from(history.iter().any(Operation::is_unknown));
        match (verdict(model, &history), is_linearizable(model, &history)) {
            (Verdict::Valid, true) => valid += 1,
            (Verdict::Invalid(anomalies), false) => {
                let witness = &anomalies[0].witness;
                let reduced = with_reads_of(model, witness, &history);
                assert!(!is_linearizable(model, &reduced), "{witness:?} proves nothing");
                invalid += 1;
                witnesses += witness.len();
                longest = witness.len().max(longest);
            }
            (ours, theirs) => panic!("{ours:?}, {theirs}:\n{}", write_json_lines(&history)),
        }
    }
    println!(
        "{}: {valid} valid, {invalid} invalid, {with_unknown} with unknown operations; witnesses \
         have {:.1} operations on average and at most {longest}",
        model.name(),
        witnesses as f64 / f64::from(invalid)
    );
    assert!(valid > 2_500 && invalid > 2_500 && with_unknown > 2_500);
}

#[test]
fn agrees_with_porcupine_on_10_000_register_histories() {
    agree(Model::CasRegister);
}

#[test]
fn agrees_with_porcupine_on_10_000_kv_histories() {
    agree(Model::Kv);
}

fn text_of(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

#[test]
#[ignore = "needs the test data of Porcupine in AFTERMATH_HISTORIES"]
fn gives_the_known_verdicts_of_108_public_histories() {
    let folder = std::env::var_os("AFTERMATH_HISTORIES").map(PathBuf::from);
    let folder = folder.expect("set AFTERMATH_HISTORIES to a folder with verdicts.csv and kv/");
    let mut known = Vec::new();
    for row in text_of(&folder.join("verdicts.csv")).lines().skip(1) {
        let (file, is_valid) = row.split_once(',').expect("the columns are file,linearizable");
        known.push((Model::CasRegister, file.to_owned(), is_valid.parse().expect("a boolean")));
    }
    for clients in ["c01", "c10", "c50"] {
        known.push((Model::Kv, format!("kv/{clients}-ok.txt"), true));
        known.push((Model::Kv, format!("kv/{clients}-bad.txt"), false));
    }
    assert_eq!(known.len(), 108);
    let mut longest = 0;
    for (model, file, is_valid) in known {
        let read = read_history(&text_of(&folder.join(&file)), model).expect(&file);
        match (verdict(model, &read.operations), is_valid) {
            (Verdict::Valid, true) => {}
            (Verdict::Invalid(found), false) => longest = found[0].witness.len().max(longest),
            (verdict, _) => panic!("{file}: {verdict:?}"),
        }
    }
    println!("108 verdicts; the longest witness has {longest} operations");
}
