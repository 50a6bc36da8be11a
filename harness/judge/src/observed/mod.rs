//! Judges outputs of a system that ran elsewhere: two files stand for a run and its reference
//! run. The record has counts and evidence, and neither faults nor costs.
//!
//! The ids and values of the expected file are held in memory. The observed file is streamed: of a
//! row that equals an expected one, only the number of that row is kept. Texts are compared whole,
//! so no verdict rests on a hash.

mod budget;
mod columns;
mod differences;
mod ids;
mod index;
mod listing;
mod others;
mod pairs;
mod read;
mod spelling;
mod texts;
mod unions;
mod wording;

pub use budget::MEMORY_MIB;
pub use columns::Request;

use crate::ledger::{WITNESSES_MAX, broken_sums};
use crate::record::{Measurements, RunDescription, build};
use crate::signature::broken_properties;
use crate::status::{Evidence, Findings};
use aftermath_record::difference::{Difference, ONLY_IDS};
use aftermath_record::evidence::Unproven;
use aftermath_record::record::{
    Claimed, Counts, Guarantee, OBSERVED, Record, Status, ValueClass, Witness,
};
use aftermath_record::success::Standing;
use aftermath_record::words::capital;
use aftermath_tables::diagnostic::{Diagnostic, whole};
use aftermath_tables::files;
use budget::Budget;
use differences::{Differences, Found};
use others::Others;
use pairs::Pairing;
use read::Input;
use std::io;
use texts::Texts;

pub struct Comparison {
    pub record: Record,
    /// How many expected outputs have duplicates.
    pub duplicated: u64,
    differences: Differences,
}

impl Comparison {
    /// How the comparison stands. Without a guarantee that allows a difference, none is accepted.
    pub fn standing(&self) -> Standing {
        let Record { status, observed, .. } = &self.record;
        match status {
            Status::NotCovered if shows_a_difference(observed) => Standing::Broken,
            Status::NotCovered => Standing::Held,
            status => (*status).into(),
        }
    }

    /// Visits all differences; the record names the first few.
    ///
    /// # Errors
    /// The first error of the visitor.
    pub fn differences(
        &self,
        visit: &mut dyn FnMut(&Difference) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut difference = Difference::default();
        self.differences.each(|found| {
            wording::describe(&self.differences, found, &mut difference);
            visit(&difference)
        })
    }
}

/// Compares two files. Without a claimed guarantee, the record reports only what was observed.
///
/// # Errors
/// The first mistake in a file, or a lack of memory.
pub fn compare(request: &Request, claim: Option<Guarantee>) -> Result<Comparison, Diagnostic> {
    let asked = [0, 1].map(|side| request.asked(side));
    let expected = Input::open(request.expected, request.layout(0, &asked[0]))?;
    let open_observed = || Input::open(request.observed, request.layout(1, &asked[1]));
    // One process may fill two pipes, one after the other.
    let are_pipes = [request.expected, request.observed].iter().all(|path| files::is_pipe(path));
    let observed = (!are_pipes).then(open_observed).transpose()?;
    let first = observed.as_ref().and_then(|side| side.first.as_ref());
    let [due, mut came] = request.columns(expected.first.as_ref(), first)?;
    let mut budget = Budget::new(request.memory_mib);
    let mut texts = Texts::default();
    let mut others = Others::new(&due.others, &budget);
    let expected = expected.read(&due, &mut budget, &mut |batch| {
        texts.extend(&batch.texts);
        budget::EXPECTED_ROW * batch.texts.len() + batch.texts.bytes() + others.keep(&batch.others)
    })?;
    if texts.len() == 0 {
        let help = Some("the first file must contain the expected outputs".to_string());
        let file = request.expected.display().to_string();
        return Err(Diagnostic { help, ..whole(&file, "the file has no outputs") });
    }
    let only_ids = !expected.has_values;
    let mut pairing = Pairing::new(texts);
    let observed = observed.map_or_else(open_observed, Ok)?;
    if only_ids {
        came.value.clear();
    }
    others.index(&pairing.classes);
    let observed = observed.read(&came, &mut budget, &mut |batch| {
        let bytes = pairing.add(&batch.texts);
        others.compare(&batch.others, pairing.last(batch.texts.len()));
        bytes
    })?;
    let all_others = expected.all_columns.iter().filter(|name| request.is_other(name));
    let doubts =
        others.doubts(all_others.map(String::as_str), [&expected.unclear, &observed.unclear]);
    drop(others);
    let mut warnings = Vec::new();
    if only_ids {
        let why = if request.has_default_value() { "there is no column" } else { "you ignore" };
        warnings.push(format!("{ONLY_IDS}, since {why} `value`; name others with --value."));
    }
    warnings.extend(expected.titles.or(observed.titles));
    warnings.extend(expected.notes.into_iter().chain(observed.notes));
    let pairs = pairing.finish(&expected.listing, &observed.listing);
    let differences = Differences::new(expected.listing, observed.listing, pairs);
    let summary = Summary::of(&differences);
    if summary.counts.unexpected > 0 {
        ids::check_spelling(&differences)?;
    }
    warnings.extend(unions::warnings(&differences, &summary.counts, [&due, &came]));
    warnings.extend(spelling::warnings(&differences, &summary.counts));
    let Summary { counts, duplicated, witnesses } = summary;
    let (mut findings, witnesses) = findings(&counts, witnesses, claim);
    findings.evidence.undecided.clone_from(&doubts);
    let description = RunDescription {
        scenario: "compare".to_string(),
        case: listing::name(&request.expected.display().to_string()),
        strategy: listing::name(&request.observed.display().to_string()),
        world: OBSERVED,
        warnings,
        ..RunDescription::default()
    };
    let measured = Measurements {
        counts,
        witnesses,
        trace_hash: observed.hash,
        twin_hash: expected.hash,
        ..Measurements::default()
    };
    let mut record = build(description, measured, findings);
    if record.status == Status::Broken || claim.is_none() && shows_a_difference(&record.observed) {
        record.warnings.extend(doubts.iter().map(|doubt| format!("{}.", capital(doubt))));
    } else if claim.is_none() && !doubts.is_empty() {
        // No claim is in doubt, but the result would say that the outputs are the same.
        (record.status, record.reasons) = (Status::Inconclusive, doubts);
        record.unproven = Some(Unproven::Undecided);
    }
    Ok(Comparison { record, duplicated, differences })
}

fn shows_a_difference(observed: &Guarantee) -> bool {
    observed.gap || observed.duplicates || observed.value != ValueClass::Same
}

struct Summary {
    counts: Counts,
    duplicated: u64,
    /// The first few differences of each kind.
    witnesses: Vec<Witness>,
}

impl Summary {
    fn of(all: &Differences) -> Summary {
        let mut kinds = [0_u64; 5];
        let mut duplicates = 0;
        let mut witnesses: [Vec<Witness>; 5] = Default::default();
        all.for_each(|found| {
            let kind = match found {
                Found::Lost(_) => 0,
                Found::Duplicate(_, copies) => {
                    duplicates += copies.len() as u64 - 1;
                    1
                }
                Found::Wrong { .. } => 2,
                Found::Unexpected(_) => 3,
                Found::Reordered { .. } => 4,
            };
            kinds[kind] += 1;
            if kinds[kind] <= WITNESSES_MAX as u64 {
                witnesses[kind].extend(wording::witness(all, found));
            }
        });
        let [lost, duplicated, wrong, unexpected, reordered] = kinds;
        let counts = Counts {
            expected: all.expected.len() as u64,
            delivered: all.observed.len() as u64,
            unique: all.unique,
            lost,
            duplicates,
            wrong,
            unexpected,
            reordered,
            ..Counts::default()
        };
        Summary { counts, duplicated, witnesses: witnesses.concat() }
    }
}

/// The findings, and the witnesses that speak for them.
fn findings(
    counts: &Counts,
    mut witnesses: Vec<Witness>,
    claim: Option<Guarantee>,
) -> (Findings, Vec<Witness>) {
    let is_wrong = counts.wrong + counts.unexpected > 0;
    let observed = Guarantee {
        gap: counts.lost > 0,
        duplicates: counts.duplicates > 0,
        value: if is_wrong { ValueClass::Diverges } else { ValueClass::Same },
        state_same: true,
        memory_bounded: None,
        settles: true,
    };
    let mut broken_claims = Vec::new();
    let mut claimed = Claimed::NotCovered("no guarantee was claimed".to_string());
    if let Some(claim) = claim {
        (broken_claims, witnesses) = broken_properties(&claim, &observed, counts, witnesses);
        claimed = Claimed::Guarantee(claim);
    }
    witnesses.truncate(10);
    let findings = Findings {
        violations: broken_sums(counts),
        broken_claims,
        beyond_claims: false,
        idle: Vec::new(),
        unfinished: None,
        evidence: Evidence::of_stream(counts),
        claimed,
        observed,
    };
    (findings, witnesses)
}
