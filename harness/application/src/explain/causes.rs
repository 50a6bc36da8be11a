//! Says what the differences of a run mean for its inputs, and what to write if they are intended.

use crate::compare::comparison::{ExplainedOutputs, OutputDiff, RunComparison};
use crate::compare::explanation::{CandidateReference, CandidateReferences};
use crate::compare::flows;
use crate::expect::discovery::placed;
use crate::plan::references::final_rows;
use crate::rows::differences::{RowDifferences, differing_columns};
use crate::rows::mentions::InputMentions;
use crate::rows::wording;
use aftermath_core::application::cells::BESIDE;
use aftermath_core::application::lists::is_within;
use aftermath_core::application::{Output, RefusedKey, Sent};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::Effect;
use aftermath_core::hosts::HostPlace;
use aftermath_core::servers::Protocol;
use aftermath_core::workload::{LoadPlan, Recorded};
use aftermath_record::words::list;
use std::collections::{BTreeMap, BTreeSet};

/// Completes the result for a group of outputs, which were compared with the `chosen` trial.
pub fn explained(
    comparison: &RunComparison,
    group: &[usize],
    outputs: Vec<OutputDiff>,
    trials: &CandidateReferences,
    chosen: &CandidateReference,
) -> ExplainedOutputs {
    let mut explained = ExplainedOutputs::default();
    let is_broken = |(number, compared): &(&usize, &OutputDiff)| {
        compared.differences.violations(&comparison.outputs()[**number]) > 0
    };
    let broken: Vec<(&usize, &OutputDiff)> = group.iter().zip(&outputs).filter(is_broken).collect();
    if !broken.is_empty() && !comparison.is_pending {
        match Disagreement::find(comparison, group, trials, RowDifferences::violations) {
            Some(disagreement) => {
                explained.causes.push(disagreement.sentence());
                explained.remedies.push(disagreement.remedy());
            }
            None => explained.causes.extend(missing_beside_others(comparison, &broken)),
        }
        explained.causes.extend(lasting_refusal(comparison));
        for (number, compared) in &broken {
            let output = &comparison.outputs()[**number];
            explained.remedies.extend(remedy(output, compared).map(|it| placed(output, it)));
        }
    }
    // Without a guarantee, a part of an input's effect looks like a mere further row.
    let is_open = |(number, compared): (&usize, &OutputDiff)| {
        comparison.outputs()[*number].lacks_guarantee && compared.doubt.is_some()
    };
    let mut partial_effect = None;
    if broken.is_empty() && !comparison.is_pending && group.iter().zip(&outputs).any(is_open) {
        partial_effect = Disagreement::find(comparison, group, trials, |found, _| found.count());
    }
    explained.doubt = flows::unfinished(comparison, &chosen.copies);
    match partial_effect {
        Some(disagreement) => explained.causes.push(disagreement.sentence()),
        None if explained.doubt.is_some() => {}
        None => explained.doubt = refusal_without_effect(comparison, group, trials, chosen),
    }
    ExplainedOutputs { outputs, ..explained }
}

/// An input that has taken effect more often in some outputs than in others.
struct Disagreement<'a> {
    id: &'a str,
    /// The names of the outputs, by the copies that explain them. It has at least two entries.
    outputs: BTreeMap<u32, Vec<String>>,
}

impl<'a> Disagreement<'a> {
    /// Finds one if each output has a trial that explains it alone, so that `harm` is 0.
    fn find(
        comparison: &RunComparison<'a>,
        group: &[usize],
        trials: &CandidateReferences,
        harm: fn(&RowDifferences, &Output) -> usize,
    ) -> Option<Self> {
        let mut explaining: Vec<(&Output, &CandidateReference)> = Vec::new();
        for (place, number) in group.iter().enumerate() {
            let output = &comparison.application.outputs[*number];
            let fits = |trial: &&CandidateReference| harm(&trial.differences[place], output) == 0;
            let fitting = trials.list.iter().filter(fits);
            let nearest = fitting.clone().min_by_key(|trial| trial.differences[place].count())?;
            if fitting.count() < trials.list.len() {
                explaining.push((output, nearest));
            }
        }
        comparison.application.messages.iter().enumerate().find_map(|(number, message)| {
            let mut outputs: BTreeMap<u32, Vec<String>> = BTreeMap::new();
            for (output, trial) in &explaining {
                outputs.entry(trial.copies[number]).or_default().push(output.name.clone());
            }
            (outputs.len() > 1).then_some(Disagreement { id: &message.id, outputs })
        })
    }

    /// "orders-3 took effect twice in orders, but once in invoices".
    fn sentence(&self) -> String {
        let clauses = self.outputs.iter().rev().map(|(copies, names)| {
            let often = match copies {
                0 => "not".to_string(),
                1 => "once".to_string(),
                2 => "twice".to_string(),
                _ => format!("{copies} times"),
            };
            format!("{often} in {}", list(names.clone()))
        });
        format!("{} took effect {}", self.id, clauses.collect::<Vec<_>>().join(", but "))
    }

    fn remedy(&self) -> String {
        let (_, most) = self.outputs.last_key_value().expect("there are several");
        let has_no_effect = self.outputs.contains_key(&0);
        let line =
            if has_no_effect { "independent = true" } else { "guarantee = \"at-least-once\"" };
        format!("if {} is meant to record each attempt, write `{line}` there", list(most.clone()))
    }
}

/// "orders-3 is in charges, but has no row in orders".
fn missing_beside_others(
    comparison: &RunComparison,
    broken: &[(&usize, &OutputDiff)],
) -> Option<String> {
    let mentions = InputMentions::of(comparison.application);
    let outputs = comparison.outputs();
    let mentioned: Vec<BTreeSet<usize>> = (0..outputs.len())
        .map(|number| mentions.in_rows(final_rows(comparison.run, number)))
        .collect();
    for (number, compared) in broken {
        for message in mentions.in_rows(&compared.differences.lost).difference(&mentioned[**number])
        {
            let having = outputs.iter().zip(&mentioned).filter(|(_, own)| own.contains(message));
            let names: Vec<String> = having.map(|(output, _)| output.name.clone()).collect();
            if !names.is_empty() {
                let id = &comparison.application.messages[*message].id;
                let name = &outputs[**number].name;
                return Some(format!("{id} is in {}, but has no row in {name}", list(names)));
            }
        }
    }
    None
}

fn lasting_refusal(comparison: &RunComparison) -> Option<String> {
    let mut messages = comparison.application.messages.iter().zip(&comparison.run.application.sent);
    let (message, sent) = messages.find(|(_, sent)| sent.stays_refused)?;
    Some(format!("{} was still refused long after the fault ({})", message.id, error_of(sent)))
}

fn error_of(sent: &Sent) -> &str {
    sent.error.as_deref().unwrap_or("no answer")
}

/// Says so if an input that is normally accepted was refused, and has left no rows. Its client knows
/// that, so nothing is lost, but the application may refuse it for good.
fn refusal_without_effect(
    comparison: &RunComparison,
    group: &[usize],
    trials: &CandidateReferences,
    chosen: &CandidateReference,
) -> Option<String> {
    if comparison.violations(group, &trials.list[0].differences) == 0 {
        return None;
    }
    let application = comparison.application;
    let normal = &comparison.expectation.plain.application.sent;
    application.messages.iter().enumerate().find_map(|(number, message)| {
        if chosen.copies[number] == 0 && comparison.with_unknown_form.contains(&number) {
            let reply = &comparison.run.application.replies[&number][0];
            return Some(format!(
                "{} left no rows, and got a reply of a form that no run without faults has ({}); if \
                 that reports a failure, give it a status of 5xx, and if it reports a success, list \
                 its new fields in `ignore_reply`",
                message.id,
                wording::row(reply)
            ));
        }
        let is_refused = chosen.copies[number] == 0
            && application.inputs[message.input].resends
            && normal[number].acknowledged_ns.is_some();
        is_refused.then(|| {
            format!(
                "{} was refused after a fault and left no rows, although a run without faults \
                 accepts it ({}); if a client may give up then, write `resend = false`",
                message.id,
                error_of(&comparison.run.application.sent[number])
            )
        })
    })
}

/// The line that accepts a missing generated value, a broken link or a leftover row.
fn remedy(output: &Output, compared: &OutputDiff) -> Option<String> {
    let found = &compared.differences;
    let name = &output.name;
    let view = &compared.view;
    if let Some(misplaced) = &found.misplaced {
        return Some(misplaced.remedy.clone());
    }
    let unset = found.wrong.iter().find_map(|wrong| wrong.unset_column(view));
    let mut differing =
        found.wrong.iter().flat_map(|it| differing_columns(&it.observed, &it.expected));
    let changed =
        differing.find(|column| view.masks.contains_key(*column) || is_within(column, BESIDE));
    let (column, condition) = match (unset, changed, found.links.first()) {
        (Some(column), ..) => (column, "may stay empty"),
        (_, Some(column), _) => (column, "may change"),
        (.., Some(link)) if output.key.contains(&link.slot.column) => {
            return Some(format!(
                "if {} in {name} may differ like this after a fault, write a `key` that comes from \
                 the inputs",
                link.slot.column
            ));
        }
        (.., Some(link)) => (&link.slot.column, "may differ like this"),
        _ => {
            return (found.unexpected.len() > found.lost.len()).then(|| {
                format!(
                    "if the unexpected rows of {name} are harmless, let it read only the others"
                )
            });
        }
    };
    let column = wording::column(column);
    Some(format!(
        "if {column} in {name} {condition} after a fault, write `ignore = [\"{column}\"]`"
    ))
}

/// Says so if a fault has restarted a server that had saved nothing since the load began. The second text
/// is the remedy.
pub fn forgetful_server(
    spec: &ClusterSpec,
    plan: &LoadPlan,
    run: &Recorded,
) -> Option<[String; 2]> {
    let mut faults = plan.faults.iter().zip(&run.faults).filter(|(_, it)| it.at.is_some());
    faults.find_map(|(fault, injected)| {
        let HostPlace::Host(name) = &fault.place else { return None };
        let (_, role) = spec.nodes().find(|(node, _)| node == name)?;
        let is_stand_in = role.server.as_ref()?.protocol.is_some_and(Protocol::is_stand_in);
        let restarts =
            matches!(fault.settings.effect(), Effect::Crash { .. } | Effect::Terminate { .. });
        let node = run.nodes.iter().position(|node| node == name)?;
        let mut samples = run.usage.during(0..injected.until).iter();
        let has_saved = samples.any(|sample| sample.node == node && sample.written_bytes > 0);
        (spec.deterministic && restarts && !is_stand_in && !has_saved).then(|| {
            [
                format!(
                    "{name} had saved nothing to its disk since the first input, so its restart \
                     dropped whatever it had been given"
                ),
                format!(
                    "if it must keep data, turn on persistence in the settings of `{}`",
                    role.name
                ),
            ]
        })
    })
}

/// "bank answered 409 to POST /charges, …", if a stand-in has refused a call because of its key.
pub fn refused_key(run: &Recorded) -> Option<String> {
    let RefusedKey { server, call, was_in_flight } = run.application.refused_keys.first()?;
    Some(if *was_in_flight {
        format!(
            "{server} answered 409 to {call}, since a call with its idempotency key was in flight"
        )
    } else {
        format!(
            "{server} answered 422 to {call}, since another request had used its idempotency key"
        )
    })
}
