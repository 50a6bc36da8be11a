//! Adds the user's source lines to the runs that stand for the findings of a case.

use super::case::CaseSweep;
use super::fault::SweptFault;
use super::plan::CaseSweepPlan;
use aftermath_core::source_lines::WantedCall;
use aftermath_record::program_steps::CallSource;
use aftermath_record::record::Record;
use aftermath_record::summary::symptom::Symptom;
use aftermath_record::summary::{Report, Row};

/// The terminal shows no more findings of a case.
const FINDINGS_MAX: usize = 20;

/// Takes the records of a case, and returns those that have got lines. An accepted finding gets none,
/// so a sweep that passes makes no further run.
pub fn annotated(case: &CaseSweep, plan: &CaseSweepPlan, records: &[Record]) -> Vec<Record> {
    let report = Report::of(records, &[]);
    let findings = report.rows.iter().filter_map(Row::step_table).flat_map(|it| it.findings());
    let mut examples: Vec<(Record, &SweptFault)> = Vec::new();
    for example in findings.take(FINDINGS_MAX).map(|finding| finding.example) {
        // The strata of a pair and of its first fault differ by a multiple of the plan's length.
        let index = example.record.run.stratum.unwrap_or(1) as usize - 1;
        let Some(index) = index.checked_rem(plan.trials.len()) else { continue };
        let fault = &plan.trials[index];
        let trial = example.record.history.as_ref().map_or(&[][..], |it| &it.steps.trial);
        if trial.first() == Some(&fault.cell())
            && !example.is_accepted()
            && Symptom::is_evidence(&example.record)
            && !case.is_server(&fault.point.node)
        {
            examples.push((example.record.clone(), fault));
        }
    }
    examples.sort_by_key(|(_, fault)| (fault.timing.delay_ns, fault.timing.length_ns));
    for group in examples.chunk_by_mut(|(_, one), (_, other)| one.timing == other.timing) {
        annotate(case, group);
    }
    examples.into_iter().map(|(record, _)| record).collect()
}

/// All of these faults were planned from one run.
fn annotate(case: &CaseSweep, examples: &mut [(Record, &SweptFault)]) {
    let mut calls: Vec<WantedCall> = Vec::new();
    for call in examples.iter().flat_map(|(_, fault)| fault.calls.iter().flatten()) {
        if !calls.contains(call) {
            calls.push(call.clone());
        }
    }
    let stacks = case.source_lines(examples[0].1.timing, &calls);
    for (record, fault) in examples {
        let Some(history) = &mut record.history else { continue };
        let relations = [if fault.kind.interrupts() { "after" } else { "at" }, "before"];
        let source = &mut history.steps.source;
        for (relation, call) in relations.into_iter().zip(&fault.calls) {
            let found = calls.iter().zip(&stacks).find(|(known, _)| Some(*known) == call.as_ref());
            let Some((_, lines)) = found.filter(|(_, lines)| !lines.is_empty()) else { continue };
            match source.last_mut() {
                // One line makes both calls.
                Some(first) if first.lines == *lines => first.relation = "at".to_string(),
                _ => source.push(CallSource { relation: relation.into(), lines: lines.clone() }),
            }
        }
    }
}
