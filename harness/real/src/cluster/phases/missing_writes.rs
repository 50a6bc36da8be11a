//! Counts the writes that each replica lacks, from the final reads of all of them.

use aftermath_core::check::{
    AnomalyKind, Budget, CheckOptions, DataType, Isolation, Model, Operation, Replicas, Value,
    Verdict, check_with,
};
use std::collections::{BTreeMap, BTreeSet};

/// For each client, the reads with which it has read everything.
type Reads = BTreeMap<usize, Vec<Operation>>;

/// For each client, the number of writes that its reads lack. All are 0 if the clients agree, even on
/// a loss.
pub fn count(model: Model, history: &[Operation], reads: &Reads) -> BTreeMap<usize, u64> {
    if DataType::of(model).replicas == Replicas::CatchUp {
        by_checker(model, history, reads)
    } else if model.stores_values() {
        by_values(model, history, reads)
    } else {
        by_sums(model, history, reads)
    }
}

fn results(reads: &[Operation]) -> impl Iterator<Item = &Value> {
    reads.iter().filter_map(Operation::result)
}

/// Counts the written values that another client has read.
fn by_values(model: Model, history: &[Operation], reads: &Reads) -> BTreeMap<usize, u64> {
    let writes = history.iter().filter(|write| model.is_write(&write.call.f) && !write.is_fail());
    let written: BTreeSet<&Value> = writes.map(|write| &write.call.value).collect();
    let mut shown: BTreeMap<usize, BTreeSet<&Value>> = BTreeMap::new();
    for (client, reads) in reads {
        let values = results(reads).flat_map(|result| model.values(result));
        shown.insert(*client, values.filter(|value| written.contains(value)).collect());
    }
    let all: BTreeSet<&Value> = shown.values().flatten().copied().collect();
    shown.iter().map(|(client, values)| (*client, (all.len() - values.len()) as u64)).collect()
}

/// Counts the distance to the highest sum. What that has beyond all adds is no write that others lack.
fn by_sums(model: Model, history: &[Operation], reads: &Reads) -> BTreeMap<usize, u64> {
    let sum = |reads: &Vec<Operation>| results(reads).find_map(Value::as_int).unwrap_or(0);
    let adds = history.iter().filter(|add| model.is_write(&add.call.f) && !add.is_fail());
    let possible: i64 = adds.filter_map(|add| add.call.value.as_int()).sum();
    let highest = reads.values().map(sum).max().unwrap_or(0).min(possible);
    let lacks = |reads| u64::try_from(highest.saturating_sub(sum(reads))).unwrap_or(0);
    reads.iter().map(|(client, reads)| (*client, lacks(reads))).collect()
}

/// Counts the writes that would be lost if a client had made the only final reads. The value of a
/// register does not show which writes came before it, but the checker knows.
fn by_checker(model: Model, history: &[Operation], reads: &Reads) -> BTreeMap<usize, u64> {
    let distinct: BTreeSet<Vec<&Value>> =
        reads.values().map(|reads| results(reads).collect()).collect();
    let agree = distinct.len() == 1;
    let lacks = |reads: &[Operation]| if agree { 0 } else { lost(model, history, reads) };
    reads.iter().map(|(client, reads)| (*client, lacks(reads))).collect()
}

fn lost(model: Model, history: &[Operation], final_reads: &[Operation]) -> u64 {
    let earlier = history.iter().filter(|operation| operation.call.f != "final");
    let history: Vec<Operation> = earlier.chain(final_reads).cloned().collect();
    // Losses do not depend on the level, and the weakest one needs no search.
    let mut options = CheckOptions::default();
    options.isolation = Isolation::ReadUncommitted;
    match check_with(model, &options, Budget::default(), &history).report.verdict {
        Verdict::Invalid(anomalies) => {
            let losses = anomalies.iter().filter(|anomaly| anomaly.kind == AnomalyKind::Lost);
            losses.map(|loss| loss.count).sum()
        }
        Verdict::Valid | Verdict::Undecided(_) => 0,
    }
}
