//! Collects the inputs that the results of a run contain.
//!
//! The results of a key's windows are added up, as a reader would add them. A running total is read
//! from the final state. After a rollback or a loss of state, readers have also seen totals that
//! the final one does not continue, so the last of each such *branch* is kept too:
//!
//! ```text
//! inputs   a   b   b   c          a branch, in which b counted twice
//!            ╲
//!              b   c   d   e      the final total, after a rollback to a
//! ```
//!
//! An aggregate that reads the results of a window contains the inputs of those results. Where a
//! filter or a join drops some of them, they are added up as that operator has read them.

use super::rerun::{NoAccount, Rerun};
use super::scope::{AccountScope, sink_of};
use crate::plan::intake::Mishap;
use crate::plan::reach::{may_stem_from, time_shift};
use crate::world::run::RunLog;
use aftermath_judge::outputs::Delivery;
use aftermath_scenario::sections::Reads;
use aftermath_systems::operator::{Span, mix};
use aftermath_systems::plan::{OutputPaths, Plan};
use aftermath_systems::protocol::{InstanceId, Nanos, OperatorId, Payload, SemanticId, StreamId};
use aftermath_systems::provenance::{
    Addition, AdditionId, Aggregate, Content, Emission, EmissionId, Reading,
};
use std::collections::{BTreeMap, BTreeSet};

/// Identifies an aggregate in every run of a job.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct AggregateId {
    /// The first field, so that aggregates upstream sort first.
    pub operator: OperatorId,
    pub aggregate: Aggregate,
    /// The index of the instance; 0 for a rescaled operator, whose keys move.
    instance: u16,
    /// For windows, the sink, filter or join that reads them, and the path on which they come there.
    pub reader: Option<(OperatorId, u16)>,
}

/// An input of an aggregate.
#[derive(Clone, Copy)]
pub(super) struct CountedInput {
    pub semantic: SemanticId,
    /// One tuple of a source can reach an operator on several paths, and counts once on each.
    /// Behind a window, this also tells the window and its path.
    path: u64,
    pub stream: StreamId,
    pub scheduled: Nanos,
    /// A hash of the value; 0 if an aggregate upstream has a part in it, so that it may differ.
    pub fingerprint: u64,
}

impl CountedInput {
    /// Identifies the input. The order of these keys is mostly that of the stream.
    pub fn id(&self) -> (u64, u32, u16, u64) {
        (self.semantic.index, self.semantic.key, self.semantic.kind, self.path)
    }
}

/// The results of one aggregate, each as its newest addition.
#[derive(Default)]
pub(super) struct Results {
    /// The windows that a reader adds up, or the one total in the leader's final state.
    pub last: Vec<AdditionId>,
    /// The visible totals that no later one continues.
    pub branches: Vec<AdditionId>,
    /// Whether a visible result is not what its inputs give, so that its content is unknown.
    pub is_corrupt: bool,
}

/// The results of all aggregates of a run.
pub(super) struct Contents<'a> {
    rerun: &'a Rerun<'a>,
    pub scope: &'a AccountScope,
    pub results: BTreeMap<AggregateId, Results>,
    /// Each final total of a leader, with that of a standby which has another state after the same
    /// inputs.
    pub standbys: Vec<(AggregateId, AdditionId, Option<AdditionId>)>,
    /// By addition: whether a total that ends with it has had a part in a visible output.
    pub is_shown: Vec<bool>,
    /// The windows of event time for which a table has shown several values.
    pub revised_windows: BTreeSet<SemanticId>,
    paths: Vec<u16>,
    /// By emission: whether it has had a part in a visible output or in a final state.
    is_used: Vec<bool>,
    /// By addition: whether it is in a result that has been collected.
    is_collected: Vec<bool>,
}

impl<'a> Contents<'a> {
    /// The contents of the final states, and of the outputs that `seen` has.
    pub fn of(
        rerun: &'a Rerun<'a>,
        seen: &RunLog,
        scope: &'a AccountScope,
    ) -> Result<Contents<'a>, NoAccount> {
        let journal = &rerun.journal;
        let mut contents = Contents {
            rerun,
            scope,
            results: BTreeMap::new(),
            standbys: Vec::new(),
            is_shown: vec![false; journal.additions.len()],
            revised_windows: BTreeSet::new(),
            paths: OutputPaths::of(&rerun.log.plan.systems).numbers_of_streams(),
            is_used: vec![false; journal.emissions.len()],
            is_collected: vec![false; journal.additions.len()],
        };
        contents.read_final_states()?;
        contents.read_outputs(seen);
        contents.follow_upstream();
        contents.read_chosen_windows();
        contents.results.retain(|id, _| scope.at(id.operator).is_compared());
        Ok(contents)
    }

    pub fn plan(&self) -> &'a Plan {
        &self.rerun.log.plan.systems
    }

    /// Whether later inputs may have reached an operator before the one with this event time.
    pub fn may_be_overtaken(&self, operator: OperatorId, scheduled: Nanos) -> bool {
        let intake = &self.rerun.log.plan.intake;
        let mut moved = intake.with(Mishap::Overtaken).chain(intake.with(Mishap::Delayed));
        moved.any(|(_, times)| may_stem_from(times, scheduled, time_shift(self.plan(), operator)))
    }

    pub fn addition(&self, id: AdditionId) -> &'a Addition {
        &self.rerun.journal.additions[id as usize]
    }

    /// The additions of a result, from the first to the `newest`.
    pub fn additions(&self, newest: AdditionId) -> Vec<AdditionId> {
        let mut additions: Vec<_> = self.rerun.journal.chain(newest).collect();
        additions.reverse();
        additions
    }

    pub fn input(&self, id: AdditionId) -> CountedInput {
        let &Addition { input, stream, scheduled, fingerprint, source, .. } = self.addition(id);
        let may_differ = source.is_some_and(|source| self.rerun.emission(source).has_aggregate);
        let fingerprint = if may_differ { 0 } else { fingerprint };
        let path = self.paths[usize::from(stream.0)].into();
        CountedInput { semantic: input, path, stream, scheduled, fingerprint }
    }

    /// The inputs of these results together, sorted by id.
    pub fn inputs(&self, results: &[AdditionId]) -> Vec<CountedInput> {
        let mut inputs = Vec::new();
        results.iter().rev().for_each(|newest| self.list_inputs(*newest, &mut inputs));
        inputs.reverse();
        inputs.sort_by_key(CountedInput::id);
        inputs
    }

    /// Appends the inputs of a result, the newest first. Those that came within the result of a window
    /// have the stream and the time of that result, which say in which order they were added.
    fn list_inputs(&self, newest: AdditionId, inputs: &mut Vec<CountedInput>) {
        for id in self.rerun.journal.chain(newest) {
            let outer = self.input(id);
            let Some((window, newest)) = self.window_in(self.addition(id).source) else {
                inputs.push(outer);
                continue;
            };
            let earlier = inputs.len();
            self.list_inputs(newest, inputs);
            for inner in &mut inputs[earlier..] {
                let path = mix(mix(mix(u64::MAX, inner.path), outer.path), window.number());
                *inner = CountedInput {
                    path,
                    stream: outer.stream,
                    scheduled: outer.scheduled,
                    ..*inner
                };
            }
        }
    }

    /// The window whose result an emission is, with its newest addition, unless a filter has chosen it.
    fn window_in(&self, emission: Option<EmissionId>) -> Option<(Aggregate, AdditionId)> {
        let sender = self.plan().instance(self.rerun.emission(emission?).instance).operator;
        if !self.scope.at(sender).passes_windows {
            return None;
        }
        let Content::Aggregate(window, newest) =
            self.rerun.journal.window_behind(emission?)?.content
        else {
            return None;
        };
        Some((window, newest))
    }

    /// For each sliding total, the newest addition of every result that was computed, in order.
    pub fn computed_sliding_totals(&self) -> BTreeMap<AggregateId, Vec<AdditionId>> {
        let mut computed: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for emission in &self.rerun.journal.emissions {
            if let Content::Aggregate(aggregate, newest) = emission.content {
                let id = self.id(emission.instance, aggregate);
                if !aggregate.is_window() && self.span(id.operator).is_some() {
                    computed.entry(id).or_default().push(newest);
                }
            }
        }
        computed
    }

    /// For how long an input stays in a total, ns; `None` if it stays for ever.
    pub fn span(&self, operator: OperatorId) -> Option<Nanos> {
        let span = self.plan().operator(operator).operator()?.span();
        if let Span::Bounded(span) = span { Some(span) } else { None }
    }

    fn id(&self, instance: InstanceId, aggregate: Aggregate) -> AggregateId {
        let planned = self.plan().instance(instance);
        let is_rescaled = self.plan().rescale.is_some_and(|it| it.operator == planned.operator);
        let instance = if is_rescaled { 0 } else { planned.index };
        AggregateId { aggregate, operator: planned.operator, instance, reader: None }
    }

    fn read_final_states(&mut self) -> Result<(), NoAccount> {
        let Rerun { log, final_states, .. } = self.rerun;
        for (instance, planned) in (0..).map(InstanceId).zip(&self.plan().instances) {
            let task = self.plan().operator(planned.operator).operator();
            if !task.is_some_and(|task| task.has_aggregates()) {
                continue;
            }
            let Some(leader) = log.final_leader(planned) else { continue };
            let state = final_states[leader.index()].as_ref().ok_or(NoAccount::StateIsHidden)?;
            let totals = || state.iter().copied().filter(|(aggregate, _)| !aggregate.is_window());
            for (aggregate, newest) in totals() {
                let id = self.id(instance, aggregate);
                // An instance that a rescaling has retired may still have an older total.
                let last = &mut self.results.entry(id).or_default().last;
                *last = vec![last.iter().copied().fold(newest, AdditionId::max)];
                self.collect(newest);
            }
            for standby in &planned.replicas {
                let digests = [leader, *standby].map(|node| &log.nodes[node.index()].digest);
                if let [Some(leading), Some(own)] = digests
                    && own.position == leading.position
                    && own.state != leading.state
                    && let Some(state) = &final_states[standby.index()]
                {
                    let state: BTreeMap<_, _> = state.iter().copied().collect();
                    for (aggregate, newest) in totals() {
                        let id = self.id(instance, aggregate);
                        self.standbys.push((id, newest, state.get(&aggregate).copied()));
                    }
                }
            }
        }
        Ok(())
    }

    /// Marks the emissions of the visible outputs as used, and adds up those of windows.
    fn read_outputs(&mut self, seen: &RunLog) {
        let mut values: BTreeMap<SemanticId, Vec<&Payload>> = BTreeMap::new();
        let mut rows = BTreeMap::new();
        for (index, output) in seen.deliveries.iter().chain(&seen.rewrites).enumerate() {
            let Some(emission) = self.rerun.emission_of(output) else { continue };
            self.is_used[emission as usize] = true;
            let Some(window) = self.rerun.journal.window_behind(emission) else { continue };
            let reach = self.scope.at_sink(output);
            if reach.is_filtered {
                continue;
            }
            if !reach.has_timed_ids {
                // The ledger counts an equal copy as a duplicate, which a reader can tell by its id.
                let known = values.entry(output.semantic).or_default();
                if !known.contains(&&output.payload) {
                    known.push(&output.payload);
                    self.add_window(output, window);
                }
                if known.len() > 1 && seen.plan.reader_of(output) == Reads::Upsert {
                    self.revised_windows.insert(output.semantic);
                }
            } else if seen.plan.reader_of(output) != Reads::Upsert {
                self.add_window(output, window);
            } else if index < seen.deliveries.len() || rows.contains_key(&output.semantic) {
                rows.insert(output.semantic, (output, window));
            }
        }
        for (output, window) in rows.into_values() {
            self.add_window(output, window);
        }
    }

    /// Adds up the results of windows that a filter or a join has read. If it is rolled back together
    /// with the window, only the last version of a result counts, and those that a reader has seen.
    fn read_chosen_windows(&mut self) {
        let journal = &self.rerun.journal;
        let mut versions: BTreeMap<_, Vec<&Emission>> = BTreeMap::new();
        for &Reading { instance, stream, source } in journal.readings.iter().rev() {
            let reader = self.plan().instance(instance);
            if !self.scope.at(reader.operator).chooses_windows
                || self.window_in(Some(source)).is_none()
            {
                continue;
            }
            let Some(window) = journal.window_behind(source) else { continue };
            let path = self.paths[usize::from(stream.0)];
            let known = versions.entry((reader.operator, path, window.semantic)).or_default();
            let is_undone = known.iter().any(|later| !self.has_reopened(later, window))
                && !self.is_used[source as usize]
                && reader.region.is_some()
                && reader.region == self.plan().instance(window.instance).region;
            let is_other = |later: &&Emission| {
                later.payload != window.payload || self.has_reopened(later, window)
            };
            if !is_undone && known.iter().all(is_other) {
                known.push(window);
                self.add_window_at((reader.operator, path), window);
            }
        }
    }

    /// Whether a result is that of a window which was opened again after the `earlier` result. It then
    /// has the same id and other inputs, and is no version of that result.
    fn has_reopened(&self, later: &Emission, earlier: &Emission) -> bool {
        let inputs = |result: &Emission| -> BTreeSet<_> {
            let Content::Aggregate(_, newest) = result.content else { return BTreeSet::new() };
            self.rerun.journal.chain(newest).map(|id| self.input(id).id()).collect()
        };
        self.plan().clocks.get(&later.instance).is_some_and(|clock| clock.blind_ns > 0)
            && inputs(later).is_disjoint(&inputs(earlier))
    }

    fn add_window(&mut self, output: &Delivery, window: &Emission) {
        self.add_window_at((sink_of(self.plan(), output), output.semantic.kind), window);
    }

    fn add_window_at(&mut self, reader: (OperatorId, u16), window: &Emission) {
        let Content::Aggregate(aggregate, newest) = window.content else { return };
        let id = AggregateId { reader: Some(reader), ..self.id(window.instance, aggregate) };
        let results = self.results.entry(id).or_default();
        results.last.push(newest);
        results.is_corrupt |= !window.is_explained;
    }

    /// Finds the totals that have had a part in anything that is used. An emission is newer than
    /// those it is made of, so one pass from the newest is enough.
    fn follow_upstream(&mut self) {
        for (index, emission) in self.rerun.journal.emissions.iter().enumerate().rev() {
            if !self.is_used[index] {
                continue;
            }
            match emission.content {
                Content::Inputs(sources) => {
                    for source in sources.into_iter().flatten() {
                        self.is_used[source as usize] = true;
                    }
                }
                Content::Aggregate(aggregate, newest) => {
                    let is_branch = !self.is_collected[newest as usize];
                    self.collect(newest);
                    self.is_shown[newest as usize] = true;
                    if !aggregate.is_window() && (is_branch || !emission.is_explained) {
                        let id = self.id(emission.instance, aggregate);
                        let results = self.results.entry(id).or_default();
                        results.is_corrupt |= !emission.is_explained;
                        if is_branch {
                            results.branches.push(newest);
                        }
                    }
                }
                Content::Unknown => {}
            }
        }
    }

    /// Marks the additions of a result as collected, and their inputs as used.
    fn collect(&mut self, newest: AdditionId) {
        for id in self.rerun.journal.chain(newest) {
            if std::mem::replace(&mut self.is_collected[id as usize], true) {
                break;
            }
            if let Some(source) = self.addition(id).source {
                self.is_used[source as usize] = true;
            }
        }
    }
}

/// The inputs of each aggregate in the reference run, sorted by id.
pub struct ExpectedInputs(pub(super) BTreeMap<AggregateId, Vec<CountedInput>>);

impl ExpectedInputs {
    /// Repeats a reference run, and reads its results.
    pub fn of(reference: &RunLog, scope: &AccountScope) -> Result<ExpectedInputs, NoAccount> {
        let rerun = Rerun::of(reference)?;
        let systems = &reference.plan.systems;
        for emission in rerun.journal.emissions.iter().filter(|it| !it.is_explained) {
            if scope.at(systems.instance(emission.instance).operator).is_covered() {
                return Err(NoAccount::WrongDeclaration);
            }
        }
        let contents = Contents::of(&rerun, &rerun.log, scope)?;
        let results = contents.results.iter();
        Ok(ExpectedInputs(results.map(|(id, it)| (*id, contents.inputs(&it.last))).collect()))
    }
}
