//! The record of a run of a strategy.

use crate::judge::account::NoAccount;
use crate::judge::checkers::{self, Comparison, ReferenceFacts, Times};
use crate::judge::conditions::conditions;
use crate::judge::coverage::coverage;
use crate::judge::impact::{FaultFacts, rate};
use crate::judge::metrics::back_pressure::back_pressure;
use crate::judge::metrics::checkpoints;
use crate::judge::metrics::overhead::overhead;
use crate::judge::metrics::planned_stop::planned_stop;
use crate::judge::metrics::rescaling::rescaling;
use crate::judge::metrics::source_lag::{Standstill, source_lag};
use crate::judge::metrics::stream_length::tuples_needed;
use crate::judge::real_job;
use crate::judge::sample::{scale_counts, time_error_ppm};
use crate::judge::timeout_in_reach::timeout_in_reach;
use crate::world::run::RunLog;
use aftermath_judge::record::{Measurements, RunDescription, RunId, build, option};
use aftermath_record::record::{Counts, Disruption, Fault, Record, Recovery};
use aftermath_scenario::config::{Case, InputConfig, Scenario, Worlds};
use aftermath_scenario::{case_setting, write_faults};
use aftermath_systems::planted_bugs;
use std::collections::BTreeMap;

/// The case of a run, and the worlds in which it ran.
pub struct Context<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a Case,
    pub worlds: Worlds,
}

/// Judges a run of a strategy against its reference run.
pub fn record(context: &Context, id: RunId, run: &RunLog, reference: &RunLog) -> Record {
    record_with(context, id, run, (reference, &ReferenceFacts::of(reference)))
}

/// The same, if the facts about the reference run are known.
pub fn record_with(
    context: &Context,
    id: RunId,
    run: &RunLog,
    (reference, reference_facts): (&RunLog, &ReferenceFacts),
) -> Record {
    let scenario = context.scenario;
    let case = context.case;
    let comparison = Comparison::new(run, reference, reference_facts);
    let verdict = checkers::judge(&comparison);
    let config = &case.config;
    let planted = planted_bugs::ALL.iter().find(|entry| Some(entry.bug) == config.plant);
    let mut description = RunDescription {
        options: case.fixed_options(),
        planted: planted.map(|entry| entry.name.to_string()),
        world: context.worlds.name(),
        setting: case_setting(case, scenario.folder()),
        warnings: case.warnings.clone(),
        schedule: drawn_of(case, run),
        ..RunDescription::of_case(scenario, case.into(), id)
    };
    if context.worlds != scenario.worlds.of_seed(id.seed) || context.worlds != Worlds::default() {
        description.replay += &option("world", context.worlds.name());
    }
    let Times { recoveries, latency_rise, nuisances } = comparison.times();
    let stop = planned_stop(run, reference, &comparison.ledger);
    description.warnings.extend(verdict.no_account.map(NoAccount::reason));
    let predictable = checkers::without_timed_outputs(&comparison);
    let fault = |facts: &FaultFacts| fault(run, facts, recoveries.get(&facts.hit.fault).copied());
    let standstills = standstills(&comparison, &recoveries);
    let mut measured = Measurements {
        counts: Counts { outdated_ns: run.outdated_ns, ..verdict.counts },
        faults: comparison.faults.iter().map(fault).collect(),
        unreached: verdict.unreached,
        coverage: coverage(config, &comparison).map(Box::new),
        restarts: run.restarts(),
        rescaling: rescaling(run, stop),
        planned_stop: stop.map(|stop| stop.times),
        back_pressure: back_pressure(run),
        dedup_bytes: run.plan.intake.dedup_bytes,
        checkpoint_ns: checkpoints::mean_duration(run),
        source_lag: Some(source_lag(run, reference, &standstills, reference_facts.overloaded)),
        overhead: overhead(reference),
        witnesses: verdict.witnesses,
        excuses: verdict.excuses.iter().map(|excuse| excuse.name().to_string()).collect(),
        conditions: conditions(
            predictable.as_ref().unwrap_or(&comparison),
            &verdict.findings.observed,
        ),
        retained_unpaired: verdict.retained_unpaired,
        handlers: run.handlers(),
        length_ns: run.length_ns,
        trace_hash: format!("{:016x}", run.hash),
        twin_hash: format!("{:016x}", reference.hash),
        ..Measurements::default()
    };
    if measured.conditions.without_fault.is_some() {
        // The outages of the reference run hide a part of those that faults cause.
        let recoveries = measured.faults.iter_mut().filter_map(|fault| fault.recovery.as_mut());
        recoveries.for_each(|it| it.disruption = it.disruption.map(Disruption::as_lower_bound));
    } else if matches!(config.input, InputConfig::Generated { .. }) && !reference_facts.overloaded {
        measured.tuples_needed = tuples_needed(run, reference, &measured);
    }
    measured.conditions.latency_rise_ns = latency_rise.max(stop.and_then(|stop| stop.latency_rise));
    measured.conditions.nuisances = nuisances;
    measured.conditions.time_error_ppm = time_error_ppm(config, reference, &measured.faults);
    measured.conditions.timeout_in_reach = timeout_in_reach(run, reference, &measured.faults);
    scale_counts(&mut measured, config.scale);
    real_job::apply(&mut measured, &config.real_job, &description.strategy);
    build(description, measured, verdict.findings)
}

/// For each fault that had an effect, how long its instance stood still.
fn standstills(comparison: &Comparison, recoveries: &BTreeMap<usize, Recovery>) -> Vec<Standstill> {
    let mut standstills = Vec::new();
    for fault in comparison.faults.iter().filter(|fault| !fault.is_too_late) {
        let recovery = recoveries.get(&fault.hit.fault);
        // Under any other fault the machines live, and log the waits of their inputs themselves.
        if fault.kind.kills()
            && let Some(length) = recovery.and_then(|recovery| recovery.running_again)
        {
            let instance = comparison.run.plan.systems.node(fault.node).instance;
            standstills.push(Standstill { instance, from: fault.hit.at, length });
        }
    }
    standstills
}

/// The settings and faults that the seed drew, as a scenario would write them.
fn drawn_of(case: &Case, run: &RunLog) -> Option<String> {
    let faults = run.plan.drawn.as_ref().map(|drawn| write_faults(&drawn.faults));
    let all = [case.drawn.clone(), faults].into_iter().flatten();
    all.reduce(|settings, faults| format!("{settings}\n{faults}"))
}

fn fault(run: &RunLog, facts: &FaultFacts, recovery: Option<Recovery>) -> Fault {
    let hit = facts.hit;
    let written = run.plan.written_fault(hit.fault);
    let entry = aftermath_core::faults::of(written.outage_of_sink.unwrap_or(written.kind));
    let effects = facts.reported();
    Fault {
        kind: entry.name.into(),
        node: run.place(facts.node, hit).to_string(),
        at_ns: hit.at,
        healed_ns: hit.healed.unwrap_or(run.length_ns),
        met: effects.to_vec(),
        rate: rate(run, hit),
        recovery: if effects.is_empty() { None } else { recovery },
        noun: entry.noun.into(),
        point: run.plan.faults[hit.fault].trigger.as_ref().map(|trigger| trigger.text.clone()),
    }
}
