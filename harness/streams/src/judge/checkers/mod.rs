//! The checkers: pure functions of a run and the same run without faults. Each has a file, which
//! begins with the violations that it reports. A new checker is such a file and its line in
//! [`judge_without`].

mod claims;
mod comparison;
mod disorder;
mod durability;
mod evidence;
mod inputs;
mod leader;
mod memory;
mod pair;
mod reference;
mod state;
mod times;
mod unplanned;
mod value;

pub use claims::{Excuse, losses};
pub use comparison::Comparison;
pub(super) use inputs::without_timed_outputs;
pub use memory::shortest_stretch;
pub use times::Times;

use crate::judge::account::{AccountScope, ExpectedInputs, NoAccount};
use crate::judge::failed_checkpoints;
use crate::judge::impact::{FaultFacts, idle, unreached};
use crate::judge::metrics::idle;
use crate::judge::metrics::load::is_overloaded;
use crate::judge::metrics::normal::normal_lag;
use crate::judge::outages::gave_up;
use crate::judge::timeouts::{is_out_of_time, lost_to_timeouts};
use crate::world::Ended;
use crate::world::run::RunLog;
use aftermath_judge::finding::Finding;
use aftermath_judge::lag::{NormalLag, worst_lag};
use aftermath_judge::ledger::WITNESSES_MAX;
use aftermath_judge::order::Order;
use aftermath_judge::signature::{broken_claims, broken_properties};
use aftermath_judge::status::{AfterHealing, Findings};
use aftermath_record::record::{
    Checker, Claimed, Counts, Guarantee, LAG_MARGIN, Unreached, ValueClass, Witness,
};
use aftermath_record::words;
use aftermath_systems::protocol::Nanos;
use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

/// Facts about a run without faults. They are the same for all runs that are compared with it.
pub struct ReferenceFacts {
    /// Lag up to which a run is back to normal, ns.
    pub lag_normal_ns: Nanos,
    /// Up to which lag an output is on time, by when its input was due.
    pub normal_lag: NormalLag,
    /// Whether the input is faster than the system.
    pub overloaded: bool,
    /// The number of outputs.
    outputs: u64,
    order: Order,
    /// See [`value::last_tests`].
    last_tests: BTreeMap<u16, Nanos>,
    /// Whether `drain_within` ended the reference run early.
    out_of_time: bool,
    /// The outputs that it loses to `sink.transaction_timeout`.
    lost_to_timeouts: u64,
    /// Whether restarts after failed checkpoints have changed its outputs.
    spoilt_by_restarts: bool,
    /// The first output that differs from the answer computed from the input.
    wrong: Option<Witness>,
    /// Its memory over the whole stream, if that is long enough.
    memory: Option<memory::Stretch>,
    /// Why it is no reference for one of the sinks.
    silent_sink: Option<String>,
    /// Whether the dataflow itself may keep ever more tuples.
    has_idle_branch: bool,
    /// What the account of inputs covers; `None` if the job has no aggregates.
    account_scope: Option<AccountScope>,
    /// The inputs of its aggregates, once a run has needed them.
    expected_inputs: OnceCell<Result<ExpectedInputs, NoAccount>>,
    background: RefCell<Vec<times::KnownBackground>>,
}

impl ReferenceFacts {
    pub fn of(reference: &RunLog) -> ReferenceFacts {
        let lag = worst_lag(&reference.deliveries);
        let silent_sink = idle::silent_sink(reference);
        let out_of_time = is_out_of_time(reference);
        // The answer to the whole input may be far larger than a run that was ended early.
        let is_whole =
            !out_of_time && !matches!(reference.ended, Ended::Panicked | Ended::Limit(_));
        let order = Order::of(&reference.deliveries);
        let wrong = if is_whole { reference::check(reference, &order) } else { None };
        ReferenceFacts {
            spoilt_by_restarts: failed_checkpoints::spoil(reference, wrong.is_some()),
            has_idle_branch: silent_sink.is_some() || idle::stalls(reference, lag),
            silent_sink,
            account_scope: AccountScope::of(&reference.plan.systems, &BTreeSet::new()),
            expected_inputs: OnceCell::new(),
            background: RefCell::default(),
            lag_normal_ns: lag + LAG_MARGIN,
            normal_lag: normal_lag(reference),
            overloaded: is_overloaded(reference),
            outputs: reference.deliveries.len() as u64,
            order,
            last_tests: value::last_tests(reference),
            out_of_time,
            lost_to_timeouts: lost_to_timeouts(reference),
            wrong,
            memory: memory::stretch(
                reference,
                reference,
                0,
                reference.plan.systems.workload.end_at,
            ),
        }
    }

    /// Keeps the account of inputs only if the job has outputs that the ledger cannot judge.
    pub(crate) fn prefer_the_ledger(&mut self) {
        self.account_scope.take_if(|scope| !scope.judges_timed_outputs);
    }
}

/// All that the checkers found in a run.
pub struct RunVerdict {
    pub findings: Findings,
    pub counts: Counts,
    pub witnesses: Vec<Witness>,
    /// Faults that were never injected, because no machine reached their point.
    pub unreached: Vec<Unreached>,
    /// Largest retained memory while a pair was incomplete.
    pub retained_unpaired: u64,
    /// The excuses that applied.
    pub excuses: BTreeSet<Excuse>,
    /// Why the inputs were not counted, although the job has aggregates.
    pub no_account: Option<NoAccount>,
}

pub fn judge(case: &Comparison) -> RunVerdict {
    judge_without(case, None)
}

/// What the ledger and the final states of a run show.
struct Observation {
    guarantee: Guarantee,
    counts: Counts,
    values: value::Values,
    wrong_states: Vec<Witness>,
}

fn observe(
    case: &Comparison,
    memory_bounded: Option<bool>,
    mut wrong_states: Vec<Witness>,
) -> Observation {
    let run = case.run;
    let counts = case.ledger.counts();
    // A run that was ended early has no final state.
    let is_cut_short = unfinished(case).is_some()
        || run.exceeded().or(case.reference.exceeded()).is_some()
        || case.out_of_time
        || run.ended == Ended::Panicked;
    if is_cut_short {
        wrong_states.clear();
    }
    let values = value::classify(case);
    let guarantee = Guarantee {
        gap: counts.lost > 0,
        duplicates: counts.duplicates > 0,
        value: values.class(),
        state_same: wrong_states.is_empty(),
        memory_bounded,
        settles: run.ended == Ended::Drained || is_cut_short,
    };
    Observation { guarantee, counts, values, wrong_states }
}

/// Judges as if one excuse did not exist. That shows whether a run needs it.
pub fn judge_without(whole: &Comparison, excuse: Option<Excuse>) -> RunVerdict {
    let run = whole.run;
    let memory = memory::check(whole);
    let unfinished = unfinished(whole);
    // The record always has the plain comparison with the reference run. The verdict leaves out what
    // that run cannot predict, if the account of inputs stands in for it.
    let mut observation = observe(whole, memory.bounded, state::check(whole));
    let recorded = observation.guarantee;
    let mut counts = observation.counts;
    let predictable = without_timed_outputs(whole);
    if let Some(case) = &predictable {
        observation = observe(case, memory.bounded, state::check(case));
    }
    let case = predictable.as_ref().unwrap_or(whole);
    let Observation { guarantee: observed, values, .. } = observation;
    let account = inputs::account(whole);
    if let (Some(Ok(account)), Some(scope)) = (account, case.account_scope()) {
        let mut of_inputs = inputs::counts(case, scope, account, observed);
        of_inputs.guarantee.take_if(|shown| *shown == recorded);
        counts.inputs = Some(of_inputs);
    }
    let excuses = claims::excuses(case, excuse);
    let claimed = claims::claimed(case, &excuses);
    // The end of the stream empties some windows, so the right state alone shows nothing.
    let ends_wrong = values == value::Values::Untested
        && (!observed.state_same || value::are_wrong_to_the_end(case))
        && !disorder::explains_the_end(whole);
    // Only the whole ledger shows whether outputs came again after a loss.
    let lacks_inputs = counts.inputs.is_some_and(|inputs| inputs.missing > 0);
    let mut evidence =
        evidence::collect(if lacks_inputs { whole } else { case }, &counts, ends_wrong, &claimed);

    unplanned::add_doubts(case, &mut evidence);
    if claims::has_unjudged_order(&excuses) {
        evidence.reference_problem.get_or_insert_with(|| claims::DEPENDS_ON_ORDER.to_string());
    }

    let said = |w: &Witness| Finding::new(w.checker, format!("{}: {}", w.checker, w.subject));
    // No claim excuses these: they are bugs of aftermath.
    let mut violations = whole.ledger.broken_identities();
    let mut witnesses = Vec::from_iter(case.reference_facts.wrong.clone());
    violations.extend(witnesses.iter().map(said));
    // Every strategy promises these.
    let mut unkept = durability::check(case);
    let mut unprotected = [pair::check(case), leader::check(case)].concat();
    if let Some((gave_up, _)) = gave_up(run, &case.outages) {
        unprotected.retain(|witness| witness.at_ns.is_some_and(|at| at < gave_up));
    }
    unkept.extend(unprotected);
    let mut broken: Vec<Finding> = unkept.iter().map(said).collect();
    witnesses.extend(unkept);

    if let Claimed::Guarantee(claim) = &claimed {
        let mut evidence = case.ledger.witnesses(WITNESSES_MAX);
        evidence.extend(observation.wrong_states.into_iter().take(WITNESSES_MAX));
        evidence.extend(memory.witness);
        evidence.extend((!observed.settles).then(|| stuck(run)));
        let (sentences, evidence) =
            broken_properties(claim, &observed, &observation.counts, evidence);
        witnesses.extend(evidence);
        broken.extend(sentences);
    }
    let (mut unexplained, mut examples, mut applied) = claims::apply(case, &excuses, &observed);
    // A claim that allows wrong values does not allow them in both directions.
    let has_excused_values = (observed.value != ValueClass::Same || !observed.state_same)
        && !matches!(&claimed, Claimed::Guarantee(claim) if !broken_claims(claim, &observed).is_empty());
    let no_account = match account {
        Some(Ok(account)) => {
            let found = claims::miscounted::check(case, &excuses, account, has_excused_values);
            unexplained.extend(found.findings);
            examples.extend(found.witnesses);
            applied.extend(found.applied);
            account.has_uncompared.then_some(NoAccount::Uncompared)
        }
        Some(Err(why)) => Some(*why),
        None => None,
    };
    // A further finding would only repeat the ones so far, at the cost of a further run.
    if broken.is_empty() && unexplained.is_empty() {
        match disorder::check(whole, excuse) {
            Ok(found) => (unexplained, examples) = found,
            Err(why) => evidence.undecided.push(why.to_string()),
        }
    }
    if has_excused_values {
        evidence.uncounted_inputs = no_account.map(NoAccount::reason);
        if claims::miscounted::needs_account(&excuses, &claimed) {
            evidence.undecided.extend(evidence.uncounted_inputs.clone());
        }
    } else if run.plan.intake.drops_inputs() && !observed.gap {
        // Repeated inputs may have made up for the dropped ones, which only an account would show.
        evidence.undecided.extend(no_account.map(NoAccount::reason));
    }
    if let (Some(first), Some(at)) = (unexplained.first(), claims::late_timeout(case, &excuses)) {
        evidence.after_healing = AfterHealing::NotSeen(format!(
            "transactions still timed out at {}, from a backlog or a bug; raise \
             `sink.transaction_timeout` ({})",
            words::seconds(at),
            first.text
        ));
    } else {
        broken.extend(unexplained);
        witnesses.extend(examples);
    }
    if evidence.reference_is_partial {
        witnesses.clear();
    }
    witnesses.truncate(10);

    let drawn = run.plan.drawn.as_ref();
    let beyond_claims = drawn.is_some_and(|drawn| drawn.beyond_claims);
    let unreached = unreached(run);
    let planned = drawn.is_some() || !run.plan.faults.is_empty();
    let idle = planned.then(|| idle(run, &case.faults)).flatten();
    let idle = idle.map_or(Vec::new(), |why| {
        std::iter::once(why).chain(unreached.iter().map(words::unreached)).collect()
    });
    let findings = Findings {
        violations,
        broken_claims: broken,
        beyond_claims,
        idle,
        unfinished,
        evidence,
        claimed,
        observed: recorded,
    };
    let retained_unpaired = memory.unpaired_max;
    RunVerdict {
        findings,
        counts,
        witnesses,
        unreached,
        retained_unpaired,
        excuses: applied,
        no_account,
    }
}

/// Why nothing can be said about a run that was ended before its stream: a fault that still lasts
/// makes replicas depose each other. Without such a fault the strategy itself is the cause.
fn unfinished(case: &Comparison) -> Option<String> {
    let run = case.run;
    let lasts = |fault: &FaultFacts| {
        let over = fault.hit.healed.is_some_and(|healed| healed <= run.length_ns);
        !fault.kind.kills() && fault.counts() && !over
    };
    let blamed = case.faults.iter().find(|fault| lasts(fault))?;
    (run.ended == Ended::Restarts).then(|| {
        format!(
            "the run was stopped at {}: replicas keep deposing each other while {} lasts; give \
             the fault a shorter `for`",
            words::seconds(run.length_ns),
            aftermath_core::faults::of(blamed.kind).name
        )
    })
}

fn stuck(run: &RunLog) -> Witness {
    let observed = match run.ended {
        Ended::Livelock => "livelock: a node keeps handling events without time advancing",
        Ended::Restarts => "a machine is in a restart loop",
        Ended::Stuck | Ended::Drained | Ended::Panicked | Ended::Limit(_) => {
            "output is still in flight, or a node has not settled"
        }
    };
    Witness {
        checker: Checker::Stuck,
        subject: "the stream".into(),
        expected: "drained after all faults ended".into(),
        observed: observed.into(),
        at_ns: Some(run.length_ns),
    }
}
