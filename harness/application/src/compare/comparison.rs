//! One run with its reference runs, and the results of comparing them.

use crate::expect::expectation::ExpectedOutputs;
use crate::plan::ReferenceVariation;
use crate::plan::references::ReferenceRuns;
use crate::rows::differences::RowDifferences;
use aftermath_core::application::{Application, Output, View};
use aftermath_core::workload::Recorded;
use std::sync::Arc;

/// One run, with all that it is compared with.
#[derive(Clone, Copy)]
pub struct RunComparison<'a> {
    pub application: &'a Application,
    pub run: &'a Recorded,
    pub expectation: &'a ExpectedOutputs,
    pub references: ReferenceRuns<'a>,
    /// Whether rows may still have been on their way when the run ended.
    pub is_pending: bool,
    /// Whether the run has the same clock as the reference runs: a virtual one that no fault has set.
    pub has_same_clock: bool,
    /// Whether a role has several nodes.
    pub has_parallel_nodes: bool,
    /// Whether the programs also work while no request is open, or nothing shows that they do not.
    pub works_in_background: bool,
    /// The messages whose replies have a [form](super::replies::forms) that no reference run has.
    pub with_unknown_form: &'a [usize],
    /// The messages that the reference runs send last.
    pub late: &'a [usize],
    /// The order in which they send all messages; it is empty for the order of the scenario.
    pub order: &'a [usize],
    /// Whether the inputs can have been handled in no other order, which then excuses nothing.
    pub has_known_order: bool,
}

/// The differences of one output that nothing explains.
#[derive(Clone)]
pub struct OutputDiff {
    pub view: View,
    pub differences: RowDifferences,
    /// The differences that a resent input explains.
    pub from_resends: u64,
    /// Why further differences could be neither explained nor counted. It follows the output's name.
    pub doubt: Option<String>,
}

/// The result for some outputs that were explained together.
#[derive(Default)]
pub struct ExplainedOutputs {
    /// For each of those outputs.
    pub outputs: Vec<OutputDiff>,
    /// What the differences mean, in terms of the inputs.
    pub causes: Vec<String>,
    /// What to write if the differences are intended.
    pub remedies: Vec<String>,
    /// Why the run cannot hold, although no output is to blame.
    pub doubt: Option<String>,
}

impl RunComparison<'_> {
    pub fn outputs(&self) -> &[Output] {
        &self.application.outputs
    }

    /// The reference run that sends each message so often.
    pub fn with_copies(&self, copies: &[u32]) -> Result<Arc<Recorded>, String> {
        if !self.order.is_empty() {
            let mut order = self.order.to_vec();
            order.sort_by_key(|message| self.late.contains(message));
            return (self.references)(&ReferenceVariation::Serial(copies.to_vec(), order));
        }
        if !self.late.is_empty() {
            return (self.references)(&ReferenceVariation::Late(
                copies.to_vec(),
                self.late.to_vec(),
            ));
        }
        if copies.iter().all(|count| *count == 1) {
            return Ok(Arc::clone(&self.expectation.plain));
        }
        (self.references)(&ReferenceVariation::Copies(copies.to_vec()))
    }

    /// The reference run that leaves out these messages.
    pub fn run_without(&self, messages: &[usize]) -> Result<Arc<Recorded>, String> {
        let mut copies = vec![1; self.application.messages.len()];
        messages.iter().for_each(|message| copies[*message] = 0);
        self.with_copies(&copies)
    }

    /// Whether what a resend explains counts against an output. The probe is resent even if its input
    /// says not to, and no guarantee covers that.
    pub fn is_end_to_end(&self, output: usize) -> bool {
        let Application { inputs, messages, .. } = self.application;
        let mut messages = messages.iter().zip(&self.run.application.sent);
        self.outputs()[output].is_end_to_end
            && !messages
                .any(|(message, sent)| sent.attempts() > 1 && !inputs[message.input].resends)
    }

    /// The violations in the results of these outputs.
    pub fn violations_in(&self, group: &[usize], explained: &ExplainedOutputs) -> usize {
        let each = group.iter().zip(&explained.outputs);
        each.map(|(output, compared)| compared.differences.violations(&self.outputs()[*output]))
            .sum()
    }

    /// Whether those results have neither a violation nor a doubt.
    pub fn is_right(&self, group: &[usize], explained: &ExplainedOutputs) -> bool {
        self.violations_in(group, explained) == 0
            && explained.outputs.iter().all(|compared| compared.doubt.is_none())
    }

    pub fn violations(&self, group: &[usize], differences: &[RowDifferences]) -> usize {
        let each = group.iter().zip(differences);
        each.map(|(output, found)| found.violations(&self.outputs()[*output])).sum()
    }
}

/// Whether another order of the inputs could make some of these differences.
pub fn may_be_by_order(output: &Output, found: &RowDifferences) -> bool {
    !output.is_ordered && found.count() > found.duplicates.len()
}
