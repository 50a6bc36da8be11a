//! The times of a run as its record has them. No verdict needs downtime, recovery time and the time
//! until the job runs again, so they are measured only here.

use super::{Comparison, inputs};
use crate::judge::background::{self, Background, NuisanceEffects};
use crate::judge::impact::{FaultFacts, fault_facts};
use crate::judge::metrics::disruption::disruptions;
use crate::judge::metrics::recovery::{FaultRecovery, recoveries};
use crate::judge::metrics::running_again::running_again;
use crate::judge::metrics::settling::Noise;
use crate::plan::{Control, PlannedFault, RunPlan};
use crate::world::Ended;
use crate::world::run::run;
use aftermath_judge::ledger::Ledger;
use aftermath_judge::recovery::since;
use aftermath_judge::settling::Settled;
use aftermath_record::conditions::NuisanceCost;
use aftermath_record::record::{Recovery, Time};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;
use std::rc::Rc;
use tracing::subscriber::{NoSubscriber, with_default};

/// What the faults of a run cost.
pub struct Times {
    /// By the number of the fault.
    pub recoveries: BTreeMap<usize, Recovery>,
    /// The lasting rise of the lag, ns.
    pub latency_rise: Option<Nanos>,
    /// What the lasting nuisances cost on their own, if there are other faults too.
    pub nuisances: Option<NuisanceCost>,
}

/// A control run, for the next run with the same reference run and nuisances.
pub(super) struct KnownBackground {
    reference: Rc<RunPlan>,
    nuisances: Vec<PlannedFault>,
    /// `None` if the nuisances are no background.
    background: Option<Rc<Background>>,
}

impl Comparison<'_> {
    pub fn times(&self) -> Times {
        let plan = &self.run.plan;
        for Control { plan, numbers } in &plan.controls {
            if let Some(background) = self.background(plan) {
                return self.against(&background, numbers);
            }
        }
        let is_all_day = |fault: &PlannedFault| fault.is_endless_nuisance(plan.last_due_at());
        let has_only_background = !plan.faults.is_empty() && plan.faults.iter().all(is_all_day);
        match has_only_background.then(|| self.nuisance_effects()).flatten() {
            Some(NuisanceEffects { recoveries, latency_rise, .. }) => {
                Times { recoveries, latency_rise, nuisances: None }
            }
            None => self.against_reference(),
        }
    }

    fn against_reference(&self) -> Times {
        let limits = (&self.reference_facts.normal_lag, &Noise::default());
        let Comparison { run, reference, ledger, recoveries, failovers, .. } = self;
        self.joined(recoveries, disruptions(run, reference, ledger, limits, recoveries, failovers))
    }

    /// Measures the other faults against the control run, which has those with these numbers.
    fn against(&self, background: &Background, numbers: &[usize]) -> Times {
        let Background { control, effects } = background;
        let run = self.run;
        let noise = background.noise(run, &self.faults, numbers);
        let normal = background.normal_lag(&noise);
        let mut ledger = Ledger::new(run.into(), &control.deliveries);
        if let Some(from) = self.ledger.pending_from() {
            ledger.set_pending(from);
        }
        let mut failures: Vec<FaultFacts> = fault_facts(run);
        failures.retain(|fault| !noise.nuisances.contains(&fault.hit.fault));
        let seen = recoveries(run, control, &failures, &normal, &ledger);
        let settled = disruptions(run, control, &ledger, (&normal, &noise), &seen, &self.failovers);
        let mut times = self.joined(&seen, settled);
        if noise.passing > 0 {
            times.recoveries.values_mut().for_each(end_r3_with_the_recovery);
        }
        for (nth, recovery) in &effects.recoveries {
            times.recoveries.insert(noise.nuisances[*nth], *recovery);
        }
        let latency_rise = times.latency_rise.max(effects.latency_rise);
        Times { latency_rise, nuisances: Some(effects.cost), ..times }
    }

    fn joined(&self, recoveries: &[FaultRecovery], settled: Settled) -> Times {
        let mut disruptions = settled.disruptions.into_iter();
        let mut measured = BTreeMap::new();
        for of_fault in recoveries {
            let fault = self.fault(of_fault.fault);
            let recovery = Recovery {
                disruption: disruptions.next(),
                running_again: Some(running_again(self.run, fault, &self.failovers, &self.outages)),
                ..of_fault.recovery
            };
            measured.insert(of_fault.fault, recovery);
        }
        Times { recoveries: measured, latency_rise: settled.latency_rise, nuisances: None }
    }

    /// Runs the plan with only the lasting nuisances, unless the previous run has done so.
    fn background(&self, plan: &Rc<RunPlan>) -> Option<Rc<Background>> {
        let mut known = self.reference_facts.background.borrow_mut();
        known.retain(|known| {
            let is_wanted = |control: &Control| control.plan.faults == known.nuisances;
            Rc::ptr_eq(&known.reference, &self.reference.plan)
                && self.run.plan.controls.iter().any(is_wanted)
        });
        let at =
            known.iter().position(|known| known.nuisances == plan.faults).unwrap_or(known.len());
        if at == known.len() {
            // `replay` prints the debug messages of the run itself, and not those of this one.
            let control = with_default(NoSubscriber::new(), || run(plan, false));
            let effects =
                Comparison::new(&control, self.reference, self.reference_facts).nuisance_effects();
            known.push(KnownBackground {
                reference: Rc::clone(&self.reference.plan),
                nuisances: plan.faults.clone(),
                background: effects.map(|effects| Rc::new(Background::new(control, effects))),
            });
        }
        // A run that was ended early expects only a part of the outputs.
        known[at].background.clone().filter(|_| self.run.ended != Ended::Restarts)
    }

    /// What the faults of a run did, all of which are lasting nuisances. `None` if they are no
    /// background.
    fn nuisance_effects(&self) -> Option<NuisanceEffects> {
        if [self.run, self.reference].iter().any(|run| run.ended != Ended::Drained)
            || !self.failovers.is_empty()
            || background::builds_a_backlog(self.run, &self.ledger)
        {
            return None;
        }
        let Times { mut recoveries, latency_rise, .. } = self.against_reference();
        let plan = &self.run.plan;
        for (fault, recovery) in &mut recoveries {
            *recovery = background::without_backlog(plan, &plan.faults[*fault], *recovery)?;
        }
        let predictable = inputs::without_timed_outputs(self);
        let counts = predictable.as_ref().unwrap_or(self).ledger.counts();
        let (inputs_missing, inputs_repeated) = inputs::miscounted(self);
        let cost = NuisanceCost {
            lost: counts.lost,
            duplicates: counts.duplicates,
            inputs_missing,
            inputs_repeated,
            delay_ns: background::longest_delay(&self.ledger),
        };
        Some(NuisanceEffects { recoveries, latency_rise, cost })
    }
}

/// R3 ends with the last output that lags more than any of the control run, which can be one that
/// was unlucky long after the recovery.
fn end_r3_with_the_recovery(recovery: &mut Recovery) {
    let recovered = match recovery.disruption.map(|it| it.recovery_time) {
        Some(Time::Ns(ns)) => ns,
        Some(Time::None) => 0,
        Some(Time::MoreThanNs(_)) | None => return,
    };
    let r3 = recovered.max(recovery.r2.ns().unwrap_or(0));
    recovery.r3 = Time::Ns(r3);
    recovery.catch_up = since(recovery.r2.ns(), Some(r3));
}
