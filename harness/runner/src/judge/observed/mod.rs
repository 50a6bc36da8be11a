//! Judges outputs of a system that ran elsewhere: two files stand for a run and its reference
//! run. The record has counts and evidence, and neither faults nor costs.

mod differences;
mod file;
mod ids;
mod pairs;
mod spelling;

pub use file::{Columns, FILE_MAX, Output, need, outputs};
pub use ids::{check_spelling, differing};

use crate::hash::TraceHash;
use crate::judge::checkers::WITNESSES_MAX;
use crate::judge::ledger::Ledger;
use crate::judge::outputs::{Names, Outputs};
use crate::judge::record::{Measurements, RunDescription, build};
use crate::judge::signature::broken_respects;
use crate::judge::status::{Evidence, Findings};
use crate::world::machine::Delivery;
use aftermath_record::difference::Difference;
use aftermath_record::record::{Claimed, Guarantee, OBSERVED, Record, ValueClass};
use aftermath_systems::protocol::{Payload, SemanticId};
use std::hash::{Hash, Hasher};
use std::path::Path;

/// So many lines of one output are named.
const LINES_MAX: usize = 3;

/// The outputs of a file or folder.
#[derive(Clone, Copy)]
pub struct Listed<'a> {
    pub name: &'a str,
    /// The names of its files.
    pub parts: &'a [&'a str],
    pub outputs: &'a [Output],
}

impl Listed<'_> {
    fn file(&self, output: &Output) -> String {
        name(self.parts[output.part as usize])
    }

    /// The lines of these outputs. Those in another file than the first have its name.
    fn lines(&self, outputs: &[&Output]) -> Vec<String> {
        let line = |output: &&Output| match output.part == outputs[0].part {
            true => output.line.to_string(),
            false => format!("{}:{}", self.file(output), output.line),
        };
        outputs.iter().map(line).collect()
    }
}

/// Compares the outputs of two files. Without a claimed guarantee, the record reports only what
/// was observed. Also returns all differences; the record names the first few. `warnings` say
/// what was not compared.
pub fn judge(
    expected: Listed,
    observed: Listed,
    promise: Option<Guarantee>,
    mut warnings: Vec<String>,
) -> (Record, Vec<Difference>) {
    let (due, came) = deliveries(expected.outputs, observed.outputs);
    let names = Lines { expected, observed, came: &came };
    let ledger = Ledger::new(Outputs { list: &came, names: &names }, &due);
    let counts = ledger.counts();
    let is_wrong = counts.wrong + counts.unexpected > 0;
    let seen = Guarantee {
        gap: counts.lost > 0,
        duplicates: counts.duplicates > 0,
        value: if is_wrong { ValueClass::Diverges } else { ValueClass::Same },
        state_same: true,
        memory_bounded: None,
        settles: true,
    };
    let mut witnesses = ledger.witnesses(WITNESSES_MAX);
    // Places in a file are no times.
    witnesses.iter_mut().for_each(|witness| witness.at_ns = None);
    let mut broken_promises = Vec::new();
    let mut claimed = Claimed::NotCovered("no guarantee was claimed".to_string());
    if let Some(promise) = promise {
        (broken_promises, witnesses) = broken_respects(&promise, &seen, &counts, witnesses);
        claimed = Claimed::Guarantee(promise);
    }
    witnesses.truncate(10);
    let findings = Findings {
        violations: ledger.broken_identities(),
        broken_promises,
        beyond_claims: false,
        idle: Vec::new(),
        unfinished: None,
        evidence: Evidence::of_stream(&counts),
        claimed,
        observed: seen,
    };
    let wrong = ledger.wrong_copies().iter().take(spelling::LOOKED_AT);
    let mut wrong = wrong.map(|copy| {
        (&expected.outputs[copy.semantic.index as usize], &observed.outputs[copy.at as usize])
    });
    warnings.extend(wrong.find_map(|(due, came)| spelling::warning(&due.value, &came.value)));
    let description = RunDescription {
        scenario: "compare".to_string(),
        case: name(expected.name),
        strategy: name(observed.name),
        world: OBSERVED,
        warnings,
        ..RunDescription::default()
    };
    let measured = Measurements {
        counts,
        witnesses,
        trace_hash: hash(observed.outputs),
        twin_hash: hash(expected.outputs),
        ..Measurements::default()
    };
    let record = build(description, measured, findings);
    (record, differences::differences(expected, observed, &came))
}

/// The outputs of both files as the ledger knows them. An expected output is named by its place; an
/// output that is not expected has a place behind them.
fn deliveries(expected: &[Output], observed: &[Output]) -> (Vec<Delivery>, Vec<Delivery>) {
    let delivery = |at: usize, index: usize, value: i64| Delivery {
        at: at as u64,
        semantic: SemanticId { kind: 0, key: 0, index: index as u64 },
        scheduled: 0,
        lineage: 0,
        payload: Payload::Pair { key: 0, value },
    };
    let due = (0..expected.len()).map(|at| delivery(at, at, at as i64)).collect();
    let pairs = pairs::pairs(expected, observed).into_iter().zip(observed).enumerate();
    let came = pairs.map(|(at, (pair, output))| {
        let index = pair.map_or(expected.len() + at, |place| place as usize);
        let same = expected.get(index).is_some_and(|due| due.value == output.value);
        // Another value is named by the place of its output.
        delivery(at, index, if same { index as i64 } else { -1 - at as i64 })
    });
    (due, came.collect())
}

/// Names outputs by their ids and lines.
struct Lines<'a> {
    expected: Listed<'a>,
    observed: Listed<'a>,
    came: &'a [Delivery],
}

impl Names for Lines<'_> {
    fn output(&self, id: &SemanticId) -> String {
        let copies = self.came.iter().zip(self.observed.outputs);
        let copies = copies.filter(|(copy, _)| copy.semantic == *id).map(|(_, output)| output);
        let copies: Vec<&Output> = copies.take(LINES_MAX + 1).collect();
        let due = self.expected.outputs.get(id.index as usize);
        let mut places: Vec<_> =
            due.iter().map(|due| format!("{}:{}", self.expected.file(due), due.line)).collect();
        if !copies.is_empty() {
            let lines = self.observed.lines(&copies[..copies.len().min(LINES_MAX)]);
            let more = if copies.len() > LINES_MAX { ", …" } else { "" };
            places.push(format!("{}:{}{more}", self.observed.file(copies[0]), lines.join(", ")));
        }
        let name = due
            .or(copies.first().copied())
            .map_or(String::new(), |output| file::shortened(&output.id));
        format!("{name} ({})", places.join("; "))
    }

    fn value(&self, value: &Payload) -> String {
        let Payload::Pair { value, .. } = value else { return String::new() };
        let output = match usize::try_from(*value) {
            Ok(place) => &self.expected.outputs[place],
            Err(_) => &self.observed.outputs[(-1 - value) as usize],
        };
        file::shortened(&output.value)
    }
}

/// A file as records name it: without the folders of this computer.
fn name(file: &str) -> String {
    let path = Path::new(file);
    let last = path.file_name().filter(|_| path.is_absolute());
    last.map_or(file.to_string(), |name| name.to_string_lossy().into_owned())
}

fn hash(outputs: &[Output]) -> String {
    let mut hash = TraceHash::default();
    outputs.iter().for_each(|output| (&output.id, &output.value).hash(&mut hash));
    format!("{:016x}", hash.finish())
}
