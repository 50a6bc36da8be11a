//! A run beside the same run without faults, with the facts that several checkers need. They are
//! computed once.

use super::ReferenceFacts;
use crate::judge::account::{AccountScope, InputAccount, NoAccount};
use crate::judge::failovers::{Failover, failovers};
use crate::judge::impact::{FaultFacts, fault_facts};
use crate::judge::metrics::recovery::{FaultRecovery, recoveries};
use crate::judge::outages::{Outage, gave_up, outages, passed_by};
use crate::judge::timeouts::is_out_of_time;
use crate::world::Ended;
use crate::world::run::RunLog;
use aftermath_judge::ledger::{Ledger, show};
use aftermath_judge::outputs::{Delivery, Names, Outputs};
use aftermath_scenario::sections::Reads;
use aftermath_systems::claim::{self, Answer, Claim, FaultKind, Situation, Value};
use aftermath_systems::operator::OperatorClass;
use aftermath_systems::plan::Dedup;
use aftermath_systems::protocol::{Nanos, OperatorId, Payload, SemanticId};
use std::cell::OnceCell;
use std::collections::BTreeMap;

pub struct Comparison<'a> {
    pub run: &'a RunLog,
    /// The same plan without faults.
    pub reference: &'a RunLog,
    pub reference_facts: &'a ReferenceFacts,
    pub ledger: Ledger<'a>,
    /// The faults that were injected, by start.
    pub faults: Vec<FaultFacts<'a>>,
    /// Each loss of a leader, by time.
    pub failovers: Vec<Failover>,
    /// Recovery from each fault that had an effect, by start.
    pub recoveries: Vec<FaultRecovery>,
    /// By start.
    pub outages: Vec<Outage>,
    /// Whether `drain_within` ended the run while it could still have drained.
    pub out_of_time: bool,
    /// The account of inputs, once it has been asked for.
    pub(super) account: OnceCell<Result<InputAccount, NoAccount>>,
    /// The run with only the disorder of the inputs, once it has been asked for.
    pub(super) only_disorder: OnceCell<RunLog>,
    /// What that account covers in this run, if the order of its inputs changes that.
    reordered_scope: OnceCell<Option<AccountScope>>,
    /// Whether the ledger leaves the outputs of operators that depend on time to that account.
    pub(super) ignores_timed_outputs: bool,
}

impl<'a> Comparison<'a> {
    pub fn new(
        run: &'a RunLog,
        reference: &'a RunLog,
        reference_facts: &'a ReferenceFacts,
    ) -> Comparison<'a> {
        // An unfinished reference run does not say which outputs are expected.
        let mut ledger = Ledger::new(Outputs { list: &[], names: run }, &[]);
        if reference.exceeded().is_none() {
            // A run that was ended early, and a fork of a sweep, expect a part of the outputs.
            let expected = expected(run, reference);
            let order = &reference_facts.order;
            ledger = if order.fits(expected) {
                Ledger::in_order(run.into(), expected, order)
            } else {
                Ledger::new(run.into(), expected)
            };
            ledger.check_values(&run.rewrites);
        }
        let faults = fault_facts(run);
        let failovers = failovers(run, &faults);
        let recoveries = recoveries(run, reference, &faults, &reference_facts.normal_lag, &ledger);
        let outages = outages(run, &faults, reference_facts.overloaded);
        let out_of_time = is_out_of_time(run) && gave_up(run, &outages).is_none();
        if run.exceeded().is_some() {
            // A replay may still have brought any output.
            ledger.set_pending(0);
        } else if out_of_time || run.ended == Ended::Panicked {
            // During a replay a table lacks outputs that it has shown before.
            ledger.set_pending(if run.rewrites.is_empty() {
                passed_by(run, Nanos::MAX)
            } else {
                0
            });
        }
        Comparison {
            run,
            reference,
            reference_facts,
            ledger,
            faults,
            failovers,
            recoveries,
            outages,
            out_of_time,
            account: OnceCell::new(),
            only_disorder: OnceCell::new(),
            reordered_scope: OnceCell::new(),
            ignores_timed_outputs: false,
        }
    }

    /// What the account of inputs covers; `None` if the job has no aggregates.
    pub(super) fn account_scope(&self) -> Option<&AccountScope> {
        let plan = &self.run.plan;
        if plan.intake.order_dependent.is_empty() {
            return self.reference_facts.account_scope.as_ref();
        }
        let scope = || AccountScope::of(&plan.systems, &plan.intake.order_dependent);
        self.reordered_scope.get_or_init(scope).as_ref()
    }

    /// Whether the results of an operator are judged by the inputs that they contain, because the
    /// reference run cannot predict them.
    pub fn is_judged_by_inputs(&self, operator: OperatorId) -> bool {
        let scope = self.account_scope();
        self.ignores_timed_outputs && scope.is_some_and(|scope| scope.at(operator).depends_on_time)
    }

    /// What the strategy of an operator claims for a situation in this run.
    pub(super) fn claim(&self, operator: OperatorId, situation: &Situation) -> Answer {
        let plan = &self.run.plan;
        let mut situation = *situation;
        // No reader has seen the outputs that a recovery computes differently.
        if self.ignores_timed_outputs
            && situation.committed
            && plan.strategy(operator).built_in().rolls_back_outputs()
        {
            situation.class = situation.class.min(OperatorClass::Deterministic);
        }
        match plan.claim(operator, &situation) {
            answer @ (Answer::RECOMPUTES | Answer::DIVERGES) if self.ignores_timed_outputs => {
                let gap = answer == Answer::DIVERGES || !shows_whole_replay(self);
                Answer::Claim(Claim {
                    delivery: claim::Delivery { gap, duplicates: true },
                    value: Value::Any,
                    state_same: false,
                    memory_bounded: false,
                    settles: true,
                })
            }
            answer => answer,
        }
    }

    /// The outage that includes this instant.
    pub fn outage(&self, at: Nanos) -> Option<Outage> {
        self.outages.iter().copied().find(|outage| outage.contains(at))
    }

    /// When the windows of a custom dataflow that were open at `at` close in the reference run, ns,
    /// by the semantic kind of their outputs. On a branch with few tuples that can be long after
    /// other branches have moved on.
    pub fn windows_closing_after(&self, at: Nanos) -> BTreeMap<u16, Nanos> {
        let systems = &self.reference.plan.systems;
        let mut closing = BTreeMap::new();
        for Delivery { semantic, scheduled, .. } in &self.reference.deliveries {
            if *scheduled > at && systems.output_paths.is_of_window(systems, semantic) {
                let first = closing.entry(semantic.kind).or_insert(*scheduled);
                *first = (*first).min(*scheduled);
            }
        }
        closing
    }

    /// The fault with this number in the schedule.
    ///
    /// # Panics
    /// If it was never injected.
    pub fn fault(&self, number: usize) -> &FaultFacts<'a> {
        let fault = self.faults.iter().find(|fault| fault.hit.fault == number);
        fault.expect("the fault was injected")
    }

    /// Recovery from the fault with this number, if it had an effect.
    pub fn recovery(&self, number: usize) -> Option<&FaultRecovery> {
        self.recoveries.iter().find(|recovery| recovery.fault == number)
    }
}

/// Whether readers see every output that the operators which depend on time compute again.
///
/// Such outputs reuse the positions of other ones. A receiver that deduplicates drops them, and after
/// a second failure their sender may take them for delivered.
fn shows_whole_replay(case: &Comparison) -> bool {
    let systems = &case.run.plan.systems;
    let mut failures = case.faults.iter().filter(|fault| fault.kind != FaultKind::Redelivery);
    let has_one_crash = failures.next().is_some_and(|fault| fault.kind.kills())
        && failures.next().is_none()
        && case.failovers.len() == 1;
    let mut timed_edges = systems.edges.iter().filter(|edge| case.is_judged_by_inputs(edge.from));
    has_one_crash
        && case.run.plan.sinks.values().all(|sink| sink.reads == Reads::EveryWrite)
        && timed_edges
            .all(|edge| edge.contract.dedup == Dedup::Off && !edge.contract.commits_positions)
}

/// The outputs of the run without faults; if the run was ended early, those until then.
fn expected<'a>(run: &RunLog, reference: &'a RunLog) -> &'a [Delivery] {
    let all = &reference.deliveries[..];
    if run.ended != Ended::Restarts {
        return all;
    }
    let newest = run.deliveries.iter().map(|output| output.scheduled).max();
    let last = all.iter().rposition(|output| Some(output.scheduled) <= newest);
    &all[..last.map_or(0, |last| last + 1)]
}

impl<'a> From<&'a RunLog> for Outputs<'a> {
    fn from(run: &'a RunLog) -> Outputs<'a> {
        Outputs { list: &run.deliveries, names: run }
    }
}

impl Names for RunLog {
    fn output(&self, id: &SemanticId) -> String {
        self.plan.systems.output_name(id)
    }

    fn value(&self, value: &Payload) -> String {
        show(value, &self.plan.systems.workload.symbols)
    }
}
