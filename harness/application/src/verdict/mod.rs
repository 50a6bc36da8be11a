//! Decides whether a run of an application holds, and writes its record.
//!
//! [`record`] gathers two things: the violations in the outputs, and the evidence that the run could
//! have shown one. [`Findings::decide`] turns them into the status, as it does for every kind of run.
//! A violation breaks the run. Without one, the run holds only if a fault had an effect and no
//! evidence is missing.
//!
//! | question | file |
//! |---|---|
//! | In which order are the differences of a run explained and excused? | `procedure` |
//! | In which order did two inputs that overlapped take effect? | `overlaps` |
//! | What did one output show, and does its guarantee allow that? | `output` |
//! | Was an input accepted, did the work end, and did the application serve again? | `evidence` |
//! | Does each input work without faults? | `untested` |
//! | Would the outputs show the loss of each input? | `blind_spots` |
//! | Has a request that is only redirected reached its code? | `redirects` |
//! | Do the jobs of an application without inputs keep their schedules? | `scheduler` |

mod blind_spots;
mod evidence;
mod output;
mod overlaps;
mod procedure;
mod redirects;
mod scheduler;
mod untested;

use crate::compare::comparison::RunComparison;
use crate::compare::given_up;
use crate::compare::replies::forms::with_unknown_form;
use crate::expect::expectation::ExpectedOutputs;
use crate::expect::stores;
use crate::explain::{causes, diagram};
use crate::measure::cost;
use crate::plan::ReferenceVariation;
use crate::plan::references::ReferenceRuns;
use aftermath_core::application::{Application, Sent};
use aftermath_core::claims::Claims;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::workload::Recorded;
use aftermath_judge::history::{self, HistoryRun, longest};
use aftermath_judge::record::{Measurements, RunId, build};
use aftermath_judge::service::unreached;
use aftermath_judge::status::{AfterHealing, Evidence, Findings};
use aftermath_record::application::{self as section, WORKLOAD};
use aftermath_record::history::{Availability, History, kind};
use aftermath_record::record::{Claimed, Counts, Fault, Guarantee, Record, Status, Time};
use aftermath_record::words;
use blind_spots::blind_spot;
use output::OutputVerdict;
use scheduler::SchedulerVerdict;
use std::collections::BTreeMap;

/// A run of an application, with its reference runs.
pub struct ApplicationRun<'a> {
    pub run: HistoryRun<'a>,
    pub spec: &'a ClusterSpec,
    pub application: &'a Application,
    /// What the main reference runs have shown, or why they have no result.
    pub expectation: &'a Result<ExpectedOutputs, String>,
    pub references: ReferenceRuns<'a>,
}

/// Judges a run and writes its record.
pub fn record(judged: &ApplicationRun, id: RunId) -> Record {
    // A job that was given up leaves keys and rows that look like pending work. They are none if the
    // outputs are right without them.
    if let Ok((recorded, _)) = observed_run(judged)
        && let rows @ 1.. = given_up::listed_rows(judged.application, recorded).len()
    {
        let mut tidied = recorded.clone();
        let contents = &mut tidied.application.holdings.contents;
        contents
            .retain(|what, count| !given_up::accounts_for(judged.application, rows, what, *count));
        let result = &Ok(tidied);
        let run = HistoryRun { result, folder: judged.run.folder.clone(), ..judged.run };
        let record = record_as_it_is(&ApplicationRun { run, ..*judged }, id);
        if record.status == Status::Held {
            return record;
        }
    }
    record_as_it_is(judged, id)
}

fn record_as_it_is(judged: &ApplicationRun, id: RunId) -> Record {
    let ApplicationRun { run, spec, application, .. } = judged;
    let nothing = Recorded::default();
    let observed_run = observed_run(judged);
    let recorded = observed_run.as_ref().map_or(&nothing, |(recorded, _)| recorded);
    let faults = history::faults(run.plan, recorded);
    let unreached = unreached(&run.plan.faults, &recorded.faults);
    let mut history = History { workload: WORKLOAD.to_string(), ..history::outline(run, recorded) };
    let mut section = inputs(application, &recorded.application.sent);
    let mut evidence = match observed_run {
        Ok((_, expectation)) if application.is_scheduler() => {
            let SchedulerVerdict { outputs, causes } =
                scheduler::judge(&application.outputs, recorded, expectation, &faults);
            let mut evidence = evidence::of_scheduler(recorded, expectation);
            evidence.undecided.extend(outputs.iter().filter_map(|output| output.doubt.clone()));
            section.causes = causes;
            history.notes.push(format!(
                "a job that did not tick within {} without faults is not tested; raise \
                 `drain_within` to three periods of the slowest job",
                words::time(expectation.plain.application.watched_until_ns as f64)
            ));
            section.quiet_ns = recorded.application.quiet_for_ns.unwrap_or(0);
            add_outputs(&mut history, &mut section, outputs, faults.len());
            evidence
        }
        Ok((_, expectation)) => {
            let mut evidence = evidence::collect(spec, recorded, expectation);
            let carried =
                evidence::carried_state(spec, &application.outputs, recorded, expectation);
            evidence.reference_problem = carried.or(evidence.reference_problem);
            let is_pending = evidence::is_pending(recorded, expectation);
            let references = &|variation: &ReferenceVariation| {
                tracing::debug!(target: "aftermath", "asks for the reference run {variation:?}");
                (judged.references)(variation)
            };
            let has_same_clock =
                spec.deterministic && faults.iter().all(|fault| !fault.kind.starts_with("clock"));
            let comparison = RunComparison {
                application,
                run: recorded,
                expectation,
                references,
                is_pending,
                has_same_clock,
                has_parallel_nodes: spec.roles.iter().any(|role| role.count > 1),
                works_in_background: evidence::works_in_background(spec, &expectation.plain),
                with_unknown_form: &with_unknown_form(
                    application,
                    recorded,
                    expectation,
                    references,
                ),
                late: &[],
                order: &[],
                has_known_order: false,
            };
            let (mut outputs, mut doubts) = judge_outputs(&comparison, &faults, &mut section);
            doubts.retain(|doubt| evidence.reference_problem.as_ref() != Some(doubt));
            evidence.undecided.extend(doubts);
            let discovered = run.plan.application().map(|plan| &plan.discovered);
            let discovered = discovered.filter(|found| !found.outputs.is_empty());
            evidence.undecided.extend(discovered.iter().flat_map(|it| it.unreadable.clone()));
            if evidence.reference_problem.is_none() {
                evidence.reference_problem = blind_spot(&comparison, spec.deterministic);
            }
            if evidence.reference_problem.is_none()
                && let Some(why) = redirects::only_redirected(&comparison)
            {
                evidence.reference_problem = Some(why);
                // Once pasted into the scenario, a session or a counter would count as its work.
                outputs.iter_mut().for_each(|output| output.result.definition.clear());
            }
            section.unwatched = match discovered {
                Some(found) => found.unwatched.clone(),
                None => stores::unwatched(&expectation.shifted.application),
            };
            let (counts, held): (Vec<u64>, _) =
                evidence::held_work(recorded, expectation).into_iter().unzip();
            history.stuck = if evidence.stuck.is_some() { counts.into_iter().max() } else { None };
            section.held = held;
            section.given_up = given_up::suspected(recorded, expectation);
            section.quiet_ns = recorded.application.quiet_for_ns.unwrap_or(0);
            section.cost = cost::of_inputs(spec, expectation);
            add_outputs(&mut history, &mut section, outputs, faults.len());
            history.untimed_work_ns = history::untimed_work_ns(&history, recorded);
            if history.violations().next().is_none() {
                history.notes.extend(overlaps::note(&comparison));
            } else {
                section.causes.extend(causes::refused_key(recorded));
                let lacks_data = history.violations().any(|it| it.kind != kind::DUPLICATED);
                if lacks_data && !section.given_up.is_empty() {
                    let work = words::list(section.given_up.clone());
                    section
                        .causes
                        .push(format!("the program seems to have given work up ({work})"));
                    section.remedies.push(given_up::REMEDY.to_string());
                }
                if let Some([cause, remedy]) =
                    causes::forgetful_server(spec, run.plan, recorded).filter(|_| lacks_data)
                {
                    section.causes.push(cause);
                    section.remedies.push(remedy);
                }
            }
            evidence
        }
        Err(why) => {
            Evidence { harness_failure: Some(why), ..Evidence::of_stream(&Counts::default()) }
        }
    };
    let counts = total(&section.outputs);
    // Losing every row is an outcome like any other here, since the reference run has some.
    evidence.delivered = evidence.delivered.max(counts.expected);
    let claimed = strictest_claim(application);
    let settles = !matches!(evidence.after_healing, AfterHealing::Never(_));
    let mut violations: Vec<_> = history.violations().map(history::finding).collect();
    if let Some(last) = violations.last_mut() {
        last.text.extend(section.causes.iter().map(|cause| format!("; {cause}")));
    }
    let is_broken = !violations.is_empty() || !evidence.system_failures.is_empty() || !settles;
    let idle = run
        .case
        .no_faults()
        .unwrap_or_else(|| history::idle(run.plan, recorded, &faults, &unreached));
    let findings = Findings {
        violations,
        broken_claims: Vec::new(),
        beyond_claims: false,
        idle: if is_broken { Vec::new() } else { idle },
        unfinished: None,
        evidence,
        claimed: Claimed::Guarantee(claimed),
        observed: Guarantee { settles, ..output::observed(&counts, &claimed) },
    };
    history.application = Some(section);
    diagram::annotate(&mut history, application, recorded);
    let measured = Measurements {
        counts,
        faults,
        unreached,
        computer: recorded.computer.clone(),
        witnesses: history.violations().map(history::witness).collect(),
        history: Some(Box::new(history)),
        length_ns: recorded.length_ns,
        trace_hash: history::hash(recorded),
        twin_hash: judged
            .expectation
            .as_ref()
            .map_or(String::new(), |known| history::hash(&known.plain)),
        ..Measurements::default()
    };
    build(history::description(run, recorded, spec.capabilities(), id), measured, findings)
}

/// The run and its expectation, or why one of them has no result.
fn observed_run<'a>(
    judged: &ApplicationRun<'a>,
) -> Result<(&'a Recorded, &'a ExpectedOutputs), String> {
    let expectation = judged.expectation.as_ref().map_err(String::clone)?;
    match judged.run.result {
        Ok(Recorded { impossible: Some(why), .. }) => Err(why.clone()),
        Ok(recorded) => Ok((recorded, expectation)),
        Err(why) => Err(format!("the run has no result: {why}")),
    }
}

fn inputs(application: &Application, sent: &[Sent]) -> section::Application {
    let count = |has: fn(&Sent) -> bool| sent.iter().filter(|message| has(message)).count() as u64;
    section::Application {
        offered: application.messages.len() as u64,
        acknowledged: count(|message| message.acknowledged_ns.is_some()),
        resent: count(|message| message.attempts() > 1),
        redelivered: count(|message| message.redelivered > 0),
        ..section::Application::default()
    }
}

/// Judges each output, and enters the causes and remedies into the record. Also returns the reasons
/// why the run cannot hold.
fn judge_outputs(
    comparison: &RunComparison,
    faults: &[Fault],
    section: &mut section::Application,
) -> (Vec<OutputVerdict>, Vec<String>) {
    let outputs = comparison.outputs();
    let judge = |number, compared| (number, output::judge(comparison, number, compared, faults));
    let mut results = BTreeMap::new();
    let mut together = Vec::new();
    let mut groups = Vec::new();
    for (number, output) in outputs.iter().enumerate() {
        if let Some(judged) = output::wrong_without_faults(comparison, number, faults) {
            let name = &output.name;
            let what = if output.lists_given_up { "has rows" } else { "differs from its `rows`" };
            section.causes.push(format!("{name} {what} even without any fault"));
            results.insert(number, judged);
            continue;
        }
        match output::obstacle(comparison, number) {
            Some(why) => results.extend([judge(number, Err(why))]),
            None if output.must_be_empty() => {
                results.extend([judge(number, Ok(comparison.against_no_rows(number)))]);
            }
            None if output.is_independent => groups.push(vec![number]),
            None => together.push(number),
        }
    }
    groups.extend(Some(together).filter(|group| !group.is_empty()));
    let mut doubts = Vec::new();
    for group in groups {
        match overlaps::explain(comparison, &group) {
            Ok(explained) => {
                let each = group.into_iter().zip(explained.outputs);
                results.extend(each.map(|(number, compared)| judge(number, Ok(compared))));
                section.causes.extend(explained.causes);
                section.remedies.extend(explained.remedies);
                doubts.extend(explained.doubt);
            }
            Err(why) => {
                let why = format!("rows differ, and the run that could explain that failed: {why}");
                results.extend(group.into_iter().map(|number| judge(number, Err(why.clone()))));
            }
        }
    }
    let judged: Vec<OutputVerdict> = results.into_values().collect();
    let of_outputs = judged.iter().filter_map(|output| output.doubt.clone());
    let doubts = words::distinct(of_outputs.chain(doubts));
    (judged, doubts)
}

/// Enters the outputs into the record, whose own numbers are their sums and their longest times.
fn add_outputs(
    history: &mut History,
    section: &mut section::Application,
    outputs: Vec<OutputVerdict>,
    faults: usize,
) {
    let mut downtimes = Vec::new();
    for fault in 0..faults {
        let times: Vec<Time> = outputs.iter().map(|output| output.times[fault].downtime).collect();
        downtimes.push(longest(&times));
    }
    for OutputVerdict { result, anomalies, .. } in outputs {
        history.checked.push(format!("{} {}", result.name, words::guarantee(&result.claimed)));
        history.anomalies.extend(anomalies);
        section.outputs.push(result);
    }
    let results = &section.outputs;
    if results.iter().all(|result| result.observed.is_some()) {
        let kinds = [kind::LOST, kind::DUPLICATED, kind::WRONG, kind::UNEXPECTED];
        history.counted = kinds.map(str::to_string).to_vec();
    }
    let recoveries: Vec<Time> = results.iter().map(|result| result.recovery_time).collect();
    let down = results.iter().filter(|result| result.downtime.at_least_ns() > Some(0));
    let worst = down.max_by_key(|result| result.downtime.at_least_ns());
    history.downtime = longest(&downtimes);
    history.downtimes.clone_from(&downtimes);
    history.availability = Some(Availability {
        downtime: history.downtime,
        downtimes,
        recovery: longest(&recoveries),
        part: worst.map(|result| result.name.clone()),
        ..Availability::default()
    });
}

fn total(outputs: &[section::Output]) -> Counts {
    let mut total = Counts::default();
    for counts in outputs.iter().filter_map(|output| output.counts) {
        total.expected += counts.expected;
        total.delivered += counts.delivered;
        total.unique += counts.unique;
        total.lost += counts.lost;
        total.pending += counts.pending;
        total.duplicates += counts.duplicates;
        total.wrong += counts.wrong;
        total.unexpected += counts.unexpected;
    }
    total
}

/// The record's own claim allows only what every output allows.
fn strictest_claim(application: &Application) -> Guarantee {
    let claims: Vec<Guarantee> =
        application.outputs.iter().map(|output| output.claims.guarantee()).collect();
    let allows = |harm: fn(&Guarantee) -> bool| !claims.is_empty() && claims.iter().all(harm);
    Guarantee {
        gap: allows(|claim| claim.gap),
        duplicates: allows(|claim| claim.duplicates),
        ..Claims::ExactlyOnce.guarantee()
    }
}
