//! Plans a run: a configuration and a seed become everything that the run depends on, as plain
//! values.
//!
//! | file | part |
//! |---|---|
//! | `topology`, `contracts` | operators, instances, machines, channels; edge contracts |
//! | `added_state` | state that is modelled only by its size |
//! | `windows` | how long sessions last, and where partial windows get past deduplication |
//! | `workload`, `sample` | the inputs and their instants; a balanced sample of the keys |
//! | `schedule`, `swarm` | the faults: written in the scenario, or drawn as a whole from the seed |
//! | `intake` | the faults that change what sources deliver, and the watermarks that follow |
//! | `link_faults` | the effect of a fault on each frame of a link |
//! | `hops` | the channels on which the network overhead is measured |
//! | `limits` | how large the run may get |
//! | `reach` | the operators that a fault concerns, for the claims of their strategies |

pub(crate) mod added_state;
mod contracts;
mod hops;
pub(crate) mod intake;
mod limits;
mod link_faults;
pub mod reach;
pub(super) mod sample;
mod schedule;
pub mod swarm;
mod topology;
pub mod windows;
pub(crate) mod workload;

pub use limits::Limits;
pub use link_faults::{Fate, LinkFault, LinkImpact, Transmission};
pub use schedule::{Awaited, PlannedFault, PlannedPlace, Trigger};
pub(crate) use schedule::{at_instant, still_bound};

use aftermath_core::faults::{Effect, LinkEffect, StorageEffect};
use aftermath_core::seed::Seed;
use aftermath_core::sorting::sort;
use aftermath_judge::outputs::Delivery;
use aftermath_judge::plan::swarm::Drawn;
use aftermath_scenario::config::RunConfig;
use aftermath_scenario::sections::{Reads, Sink as SinkSettings, Storage};
use aftermath_systems::claim::{Answer, Situation};
use aftermath_systems::context::Cx;
use aftermath_systems::endpoints::{Sink, SourceLog, Transactional};
use aftermath_systems::node::Node;
use aftermath_systems::operator::mix;
use aftermath_systems::options::Options;
use aftermath_systems::plan::{OperatorPlan, OperatorRole, Plan, Workload};
use aftermath_systems::planted_nodes::plant_in_any_node;
use aftermath_systems::protocol::{ChannelId, InstanceId, Nanos, NodeId, OperatorId};
use aftermath_systems::strategies::{self, Strategy, amnesia};
use intake::{Intake, Mishap};
use std::collections::BTreeMap;
use std::rc::Rc;

pub struct RunPlan {
    /// The part that strategies may see.
    pub systems: Plan,
    /// By operator; `None` for sinks, but a sink that commits has that of its writers.
    strategies: Vec<Option<Rc<dyn Strategy>>>,
    /// Whether no operator has another strategy than amnesia.
    pub(crate) has_only_amnesia: bool,
    /// By channel: see [`hops::protected`].
    protected_hops: Vec<bool>,
    /// Nothing between two machines is faster than this, ns; whole milliseconds.
    pub tick_ns: Nanos,
    /// By sender and receiver, ns.
    latency_ns: Vec<Nanos>,
    /// The largest jitter by sender and receiver, ns.
    jitter_ns: Vec<Nanos>,
    jitter_seed: u64,
    /// Of each link; 0: unlimited.
    pub bandwidth_bytes_per_s: u64,
    /// The tuples that a channel holds before its sender is blocked; 0: unbounded.
    pub credits: u64,
    pub storage: Storage,
    /// The settings of each sink.
    pub sinks: BTreeMap<OperatorId, SinkSettings>,
    /// By start; a reference run has none.
    pub faults: Vec<PlannedFault>,
    /// What the faults do to the inputs before they enter the job.
    pub(crate) intake: Intake,
    /// If the faults change the inputs and do more than that: the plan in which the sources deliver
    /// these same inputs, and nothing else goes wrong.
    pub(crate) only_disorder: Option<Rc<RunPlan>>,
    /// The plans that may serve as the background of the other faults, the preferred one first: that
    /// with all lasting nuisances, and that with those which never end.
    pub(crate) controls: Vec<Control>,
    /// See [`Failure::may_be_idle`](aftermath_scenario::config::Failure::may_be_idle).
    pub(crate) may_be_idle: bool,
    /// Whether some fault leaves processes alive. Then a leader may live on after its replacement.
    pub has_survivable_fault: bool,
    /// The faults on links that have an instant.
    link_faults: Vec<LinkFault>,
    /// Whether some fault lets frames overtake each other on the wire.
    pub(crate) reorders: bool,
    /// Whether some fault delivers messages again.
    pub redelivers: bool,
    /// Whether some fault delivers old messages to a process that has restarted.
    pub(crate) redelivers_at_restart: bool,
    /// The seed for everything that faults on links leave to chance.
    loss_seed: u64,
    /// The seed for refused and lost saves.
    storage_seed: u64,
    /// Whether the operating system of a dead process answers messages between replicas.
    pub(crate) hears_refusals: bool,
    /// The longest time that a strategy waits before it restarts operators, ns.
    pub(crate) restart_delay_ns: Nanos,
    /// For how long an operator may keep outputs for another machine, to send several at once, ns.
    buffer_ns: Vec<Nanos>,
    /// A session repeats a lost transmission after this time, ns.
    pub retransmit_ns: Nanos,
    /// Retained memory is sampled at this interval, ns.
    pub sample_every_ns: Nanos,
    /// A run that stands still for so long after everything has healed is stuck, ns.
    pub drain_within_ns: Nanos,
    pub limits: Limits,
    /// A trace begins at this instant, ns.
    pub trace_from: Nanos,
    /// Whether inputs come at times of their own, with bursts and pauses.
    pub is_uneven: bool,
    /// Whether the scenario says of any operator how much of its `state_bytes` changes.
    pub(crate) has_state_changes: bool,
    /// The faults as a scenario would write them, if a swarm has drawn them.
    pub drawn: Option<Drawn>,
    #[doc(hidden)]
    pub mutation: Option<Mutation>,
    /// Lets a test of the judge put a bug into any node, sources and sinks included.
    #[doc(hidden)]
    pub wrap_node: Option<Box<NodeWrapper>>,
}

/// The plan with only some of the faults of another.
pub(crate) struct Control {
    pub plan: Rc<RunPlan>,
    /// For each of its faults, the number in the schedule of the other plan.
    pub numbers: Vec<usize>,
}

/// Selects the faults of a plan.
type Filter<'a> = dyn Fn(&PlannedFault) -> bool + 'a;

type NodeWrapper = dyn Fn(&Cx, Box<dyn Node>) -> Box<dyn Node>;

/// A rule of the simulation that a test breaks on purpose. The comparison of the two worlds must
/// notice each one.
#[doc(hidden)]
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mutation {
    /// A machine collects the due work once a tick; work that joins the tick waits for the next.
    SortedBatch,
    /// Frames of one instant are handled in the order of their arrival.
    ArrivalOrder,
    /// Requests to other machines are carried out while the tick is still running.
    ActsAtOnce,
    /// Frames of a lost machine are lost from the instant of its loss on, not a tick later.
    WireCutAtOnce,
    /// The event world stops in the middle of the tick in which the run has drained.
    StopsAtDrained,
    /// The shared store's answer reaches a later process than the one that asked.
    AnswersAnybody,
    /// Turmoil's links take a tick longer than the fastest frame may take.
    LinkTooLong,
}

/// Later than the end of any run, yet small enough for sums of a few such times, ns.
pub(crate) const FOREVER: Nanos = Nanos::MAX / 64;

/// The time that `bytes` take at `per_s` bytes a second (0: none), ns.
#[inline]
pub(crate) fn transfer(bytes: u64, per_s: u64) -> Nanos {
    if per_s == 0 {
        return 0;
    }
    (u128::from(bytes) * 1_000_000_000).div_ceil(u128::from(per_s)).min(FOREVER.into()) as Nanos
}

impl RunPlan {
    /// Plans one run. If the case spreads a fault over strata, `stratum` is the run's number. Of
    /// several [failures](RunConfig::failures), the run has the first.
    ///
    /// # Panics
    /// When the case has an aimed swarm, which needs runs: `aim::plan` plans any case.
    pub fn build(config: &RunConfig, seed: Seed, stratum: u32) -> RunPlan {
        RunPlan::with_workload(config, seed, stratum, None, workload::build(config, seed))
    }

    /// The same with the workload of the reference run, whose records both plans then share, and
    /// with the schedule of the swarm, if that is drawn already.
    pub(crate) fn with_workload(
        config: &RunConfig,
        seed: Seed,
        stratum: u32,
        drawn: Option<Drawn>,
        workload: Workload,
    ) -> RunPlan {
        if let Some(first) = config.failures().into_iter().next() {
            let config = config.with_failure(first);
            return RunPlan::with_workload(&config, seed, stratum, drawn, workload);
        }
        let run = (seed, stratum);
        let (mut plan, faults) = RunPlan::before_faults(config, run, drawn, workload, &|_| true);
        let with = |drawn, is_kept: &Filter| {
            RunPlan::before_faults(config, run, drawn, workload::build(config, seed), is_kept)
        };
        plan.add_faults(faults);
        let does_more = plan.faults.len() > plan.intake.faults.len()
            || plan.link_faults.iter().any(|fault| !fault.pairs.is_empty());
        if does_more && !plan.intake.mishaps.is_empty() {
            plan.only_disorder = Some(Rc::new(with(plan.drawn.clone(), &|_| true).0));
        }
        let end = plan.last_due_at();
        let is_endless = |fault: &PlannedFault| fault.is_endless_nuisance(end);
        for is_kept in [&PlannedFault::is_lasting_nuisance as &Filter, &is_endless] {
            let numbers =
                Vec::from_iter((0..plan.faults.len()).filter(|it| is_kept(&plan.faults[*it])));
            let is_new = plan.controls.iter().all(|known| known.numbers != numbers);
            if is_new && (1..plan.faults.len()).contains(&numbers.len()) {
                let (mut control, faults) = with(plan.drawn.clone(), is_kept);
                control.add_faults(faults);
                plan.controls.push(Control { plan: Rc::new(control), numbers });
            }
        }
        plan
    }

    /// Returns a plan whose inputs are as the faults leave them, and the faults, which it lacks.
    fn before_faults(
        config: &RunConfig,
        (seed, stratum): (Seed, u32),
        drawn: Option<Drawn>,
        workload: Workload,
        is_kept: &Filter,
    ) -> (RunPlan, Vec<PlannedFault>) {
        let assigned = Assignment::new(config);
        let systems = topology::build(config, &assigned, seed, workload);
        let commits = |operator: &OperatorPlan| {
            operator.inputs.iter().any(|edge| systems.edge(*edge).contract.commits)
        };
        let replayable = systems.workload.replayable;
        let paced = config.cluster.network.credits > 0;
        let strategies = systems.operators.iter().map(|operator| match operator.role {
            OperatorRole::Task(_) => Some(assigned.of(&operator.name)),
            OperatorRole::Coordinator => assigned.coordinated(),
            OperatorRole::Sink if commits(operator) => assigned.coordinated(),
            OperatorRole::Source => {
                Some(Rc::new(SourceLog { replayable, paced }) as Rc<dyn Strategy>)
            }
            OperatorRole::Sink => None,
        });
        let strategies = strategies.collect();
        let operators = (0..).map(OperatorId).zip(&systems.operators);
        let sinks = operators.filter(|(_, it)| matches!(it.role, OperatorRole::Sink));
        let sinks = sinks.map(|(id, it)| (id, config.cluster.sink_named(&it.name).clone()));
        let sinks = sinks.collect();
        let network = &config.cluster.network;
        let mut plan = RunPlan {
            strategies,
            has_only_amnesia: has_only_amnesia(config),
            protected_hops: hops::protected(&systems),
            tick_ns: network.tick.ns(),
            latency_ns: topology::by_pair(&systems, network.latency.ns(), &network.latencies()),
            jitter_ns: topology::by_pair(&systems, network.jitter.ns(), &network.jitters()),
            jitter_seed: seed.stream("jitter").below(u64::MAX),
            bandwidth_bytes_per_s: network.bandwidth_bytes_per_s,
            credits: network.credits,
            storage: config.cluster.storage.clone(),
            sinks,
            drain_within_ns: 0,
            limits: Limits::of(config),
            trace_from: 0,
            is_uneven: config.pace.spacing().is_none(),
            has_state_changes: !config.state_changes.is_empty(),
            has_survivable_fault: false,
            link_faults: Vec::new(),
            reorders: false,
            redelivers: false,
            redelivers_at_restart: false,
            loss_seed: seed.stream("loss").below(u64::MAX),
            storage_seed: seed.stream("storage-faults").below(u64::MAX),
            restart_delay_ns: assigned
                .coordinated()
                .map_or(0, |s| s.built_in().restart_delay_max()),
            hears_refusals: assigned
                .coordinated()
                .is_some_and(|strategy| strategy.built_in().hears_refusals()),
            buffer_ns: topology::by_pair(&systems, network.buffer.ns(), &network.buffers()),
            retransmit_ns: network.retransmit.ns(),
            faults: Vec::new(),
            intake: Intake::default(),
            only_disorder: None,
            controls: Vec::new(),
            may_be_idle: config.failure.as_ref().is_some_and(|failure| failure.may_be_idle),
            drawn: None,
            mutation: None,
            wrap_node: None,
            sample_every_ns: config.sample_every_ns(),
            systems,
        };
        let still = || still_bound(&plan.systems, plan.longest_latency_ns());
        plan.drain_within_ns = config.drain_within_ns.unwrap_or_else(still);
        plan.drawn = drawn.or_else(|| Some(swarm::draw(config.swarm.as_ref()?, &plan, seed)));
        let written = plan.drawn.as_ref().map_or(&config.faults, |drawn| &drawn.faults);
        let mut faults = schedule::faults(written, config, &plan.systems, seed, stratum);
        if !faults.iter().all(is_kept) {
            // The faults that remain keep their luck.
            for (number, fault) in (0..).zip(&mut faults) {
                fault.draws.get_or_insert(number);
            }
            faults.retain(is_kept);
        }
        plan.intake = Intake::plan(config, &mut plan.systems, &mut faults, plan.loss_seed);
        if config.drain_within_ns.is_none() {
            // A frame that a fault delays is under way although nothing moves.
            let delay = faults.iter().map(PlannedFault::late_ns).max().unwrap_or(0);
            let delay = delay.saturating_add(plan.restart_delay_ns);
            plan.drain_within_ns = plan.drain_within_ns.saturating_add(delay);
        }
        (plan, faults)
    }

    /// The same plan without faults. The judge compares each run with this *reference run*.
    pub fn reference(config: &RunConfig, seed: Seed) -> RunPlan {
        RunPlan::reference_with(config, seed, workload::build(config, seed))
    }

    /// The same with a workload that is drawn already.
    pub(crate) fn reference_with(config: &RunConfig, seed: Seed, workload: Workload) -> RunPlan {
        RunPlan::with_workload(&config.without_faults(), seed, 0, None, workload)
    }

    /// Adds faults that begin no earlier than those of the plan.
    pub fn add_faults(&mut self, faults: Vec<PlannedFault>) {
        self.faults.extend(faults);
        let any = |is: fn(&Effect) -> bool| self.faults.iter().any(|fault| is(&fault.effect));
        self.reorders = any(|effect| matches!(effect, Effect::Link(LinkEffect::Delay { .. })));
        self.redelivers = any(|effect| matches!(effect, Effect::Link(LinkEffect::Again { .. })));
        self.redelivers_at_restart = any(|effect| {
            matches!(effect, Effect::Link(LinkEffect::Again { at_restart: true, .. }))
        });
        self.has_survivable_fault = self.faults.iter().any(|fault| !fault.kind.kills());
        self.link_faults = link_faults::with_instant(&self.faults);
        for fault in &mut self.link_faults {
            if self.intake.faults.contains_key(&fault.fault) {
                let systems = &self.systems;
                fault.pairs.retain(|(from, _)| !systems.is_source(systems.node(*from).instance));
            }
        }
    }

    /// The number of inputs, without watermarks, and before a source has dropped or repeated any.
    pub fn input_count(&self) -> u64 {
        let count = |mishap| self.intake.with(mishap).map(|(_, times)| times.len()).sum::<usize>();
        let delivered = self.systems.workload.tuples().count();
        (delivered + count(Mishap::Skipped) - count(Mishap::Repeated)) as u64
    }

    /// Whether some sink is read in this way.
    pub fn has_reader(&self, reads: Reads) -> bool {
        self.sinks.values().any(|sink| sink.reads == reads)
    }

    /// How the sink of an output is read.
    pub(crate) fn reader_of(&self, output: &Delivery) -> Reads {
        self.sinks[&self.systems.instance(InstanceId(output.route.sink)).operator].reads
    }

    /// Whether the sinks differ in what they do with the outputs of a recovery.
    pub(crate) fn has_unlike_sinks(&self) -> bool {
        let mut manners = self.sinks.values().map(|sink| (sink.kind, sink.flush, sink.reads));
        manners.next().is_some_and(|first| manners.any(|other| other != first))
    }

    /// Whether a channel leads from a region to a sink for which its checkpoints do not wait.
    pub(crate) fn may_lose_writes(&self, channel: ChannelId) -> bool {
        let systems = &self.systems;
        let planned = systems.channel(channel);
        let edge = systems.edge(planned.edge);
        systems.instance(planned.from).region.is_some()
            && self.sinks.contains_key(&edge.to)
            && !(edge.contract.flushes || edge.contract.commits)
    }

    /// The shortest timeout of the transactions of any sink, ns.
    pub(crate) fn transaction_timeout(&self) -> Option<Nanos> {
        let timeouts = self.sinks.keys().map(|id| self.systems.operator(*id).transactions.timeout);
        timeouts.filter(|timeout| *timeout > 0).min()
    }

    /// When the stream ends without faults, ns. Redelivered inputs may come after that.
    #[inline]
    pub(crate) fn last_due_at(&self) -> Nanos {
        self.systems.workload.end_at - self.intake.extension_ns
    }

    /// A fault as the scenario has it. The [`Intake`] may carry it out as another kind.
    pub(crate) fn written_fault(&self, fault: usize) -> &PlannedFault {
        self.intake.faults.get(&fault).map_or(&self.faults[fault], |taken| &taken.written)
    }

    /// The number from which a fault's chances are drawn. It does not change when a fault is left
    /// out of a drawn schedule, so the other faults keep their luck.
    fn draws_of(&self, fault: usize) -> u64 {
        self.faults[fault].draws.unwrap_or(fault as u64)
    }

    /// Whether a test breaks this rule.
    pub(crate) fn breaks(&self, rule: Mutation) -> bool {
        self.mutation == Some(rule)
    }

    /// Builds the state machine of a node, without memory.
    pub fn process(&self, me: NodeId) -> Box<dyn Node> {
        let cx = Cx { now: 0, me, plan: &self.systems };
        let operator = self.systems.instance(cx.instance()).operator;
        let node: Box<dyn Node> = match &self.systems.operator(operator).role {
            OperatorRole::Sink if self.systems.commits(me) => Transactional::node(&cx),
            OperatorRole::Sink => Sink::node(&cx),
            OperatorRole::Source | OperatorRole::Task(_) => {
                self.strategy(operator).node(&self.systems, me)
            }
            OperatorRole::Coordinator => self
                .strategy(operator)
                .built_in()
                .coordinator(&self.systems, me)
                .expect("a coordinated strategy has a coordinator"),
        };
        let node = plant_in_any_node(&self.systems, node);
        if let Some(wrap) = &self.wrap_node { wrap(&cx, node) } else { node }
    }

    /// # Panics
    /// When the operator is a sink that does not commit.
    pub fn strategy(&self, operator: OperatorId) -> &dyn Strategy {
        self.strategies[operator.index()].as_deref().expect("every operator has a strategy")
    }

    /// What the strategy of an operator claims in a situation.
    pub fn claim(&self, operator: OperatorId, situation: &Situation) -> Answer {
        let strategy = self.strategy(operator);
        let planned = self.systems.operator(operator);
        let spec = &self.systems.graph.operators[operator.index()];
        match planned.operator() {
            _ if windows::leaks_partial_results(&self.systems, operator) => {
                strategy.claim_with_merged_windows(situation)
            }
            Some(task) if spec.holds_outputs(task) => strategy.claim_with_held_outputs(situation),
            _ => strategy.claim(situation),
        }
    }

    fn pair(&self, from: NodeId, to: NodeId) -> usize {
        from.index() * self.systems.nodes.len() + to.index()
    }

    /// One-way latency, ns.
    pub fn latency_ns(&self, from: NodeId, to: NodeId) -> Nanos {
        self.latency_ns[self.pair(from, to)]
    }

    /// The jitter of one transmission, ns, uniformly distributed. A function of seed, machines and
    /// number, so no draw depends on an earlier one.
    pub fn jitter_ns(&self, from: NodeId, to: NodeId, number: u64) -> Nanos {
        let pair = self.pair(from, to);
        match self.jitter_ns[pair] {
            0 => 0,
            largest => {
                link_faults::uniform(mix(mix(self.jitter_seed, pair as u64), number), largest)
            }
        }
    }

    /// For how long `from` may keep an output for `to`, ns.
    pub fn buffer_ns(&self, from: NodeId, to: NodeId) -> Nanos {
        self.buffer_ns[self.pair(from, to)]
    }

    /// The latency of the fastest link without jitter, ns.
    pub fn shortest_latency_ns(&self) -> Nanos {
        self.latency_ns.iter().min().copied().unwrap_or(0)
    }

    /// The latency of the slowest link with its largest jitter, ns.
    pub fn longest_latency_ns(&self) -> Nanos {
        let longest = self.latency_ns.iter().zip(&self.jitter_ns).map(|(a, b)| a + b);
        longest.max().unwrap_or(0)
    }

    /// The largest jitter of a way from a source to a sink, or more, ns.
    pub fn longest_jitter_ns(&self) -> Nanos {
        let largest = self.jitter_ns.iter().max().copied().unwrap_or(0);
        largest.saturating_mul(self.systems.edges.len() as Nanos)
    }

    /// Whether a machine's replicas or coordinator may hear from it before its outputs reach the
    /// next operator. A checkpoint may then count although outputs that it covers are still on the
    /// wire, where they are lost with the machine.
    pub fn talks_faster_than_it_sends(&self, node: NodeId) -> bool {
        let systems = &self.systems;
        let instance = systems.node(node).instance;
        let replicas = |of: InstanceId| systems.instance(of).replicas.iter().copied();
        let peers = replicas(instance).chain(systems.coordinators(instance).iter().copied());
        let talk = peers.filter(|peer| *peer != node).map(|peer| self.latency_ns(node, peer));
        let behind = systems.channels.iter().filter(|c| c.from == instance);
        let longest = |to| self.latency_ns(node, to) + self.jitter_ns[self.pair(node, to)];
        let send = behind.flat_map(|channel| replicas(channel.to)).map(longest);
        talk.min().is_some_and(|talk| send.max().is_some_and(|send| send > talk))
    }

    /// Whether a channel leads into a protected operator, and so counts for the network overhead.
    pub fn into_protected(&self, channel: ChannelId) -> bool {
        self.protected_hops[channel.index()]
    }

    /// The machines with which `node` exchanges messages: other replicas, all replicas of
    /// neighbouring instances, and its coordinator or the members of its region.
    pub fn contacts(&self, node: NodeId) -> Vec<NodeId> {
        let systems = &self.systems;
        let instance = systems.node(node).instance;
        let mut instances = systems.neighbours(instance);
        instances.push(instance);
        if let Some(region) = systems.region_of(node) {
            instances.push(region.coordinator);
            if region.coordinator == instance {
                instances.extend(&region.instances);
            }
        }
        let replicas = instances.iter().flat_map(|i| systems.instance(*i).replicas.iter().copied());
        let mut nodes: Vec<_> = replicas.filter(|other| *other != node).collect();
        sort(&mut nodes);
        nodes.dedup();
        nodes
    }

    /// Draws whether a fault of storage changes a save. A function of seed, machine and the number
    /// of the save, so no draw depends on an earlier one.
    pub fn draws_save(&self, node: NodeId, save: u64, fault: usize, millionths: u32) -> bool {
        let word = mix(mix(self.storage_seed, u64::from(node.0)), save);
        link_faults::is_drawn(mix(word, self.draws_of(fault)), millionths)
    }

    /// The latency of a save while all faults that slow storage last, ns.
    pub fn longest_save_ns(&self) -> Nanos {
        let by = self.faults.iter().map(|fault| match fault.effect {
            Effect::Storage(StorageEffect::Slow { by_ns }) => by_ns,
            _ => 0,
        });
        by.fold(self.storage.latency.ns(), Nanos::saturating_add)
    }
}

/// A user's strategy may have the same name, so the constructor is compared too.
fn has_only_amnesia(config: &RunConfig) -> bool {
    let ours = strategies::ALL.iter().find(|entry| entry.name == amnesia::ENTRY.name);
    config.mixture.is_empty()
        && ours.is_some_and(|ours| std::ptr::fn_addr_eq(ours.build, config.strategy.build))
}

/// The strategies of a run by operator.
struct Assignment {
    protected: BTreeMap<String, Rc<dyn Strategy>>,
    /// The strategy of unprotected operators.
    amnesia: Rc<dyn Strategy>,
}

impl Assignment {
    fn new(config: &RunConfig) -> Assignment {
        let protected = config.protect.iter().map(|operator| {
            let (entry, options) = config.strategy_of(operator);
            (operator.clone(), (entry.build)(options).into())
        });
        let protected = protected.collect();
        Assignment { protected, amnesia: (amnesia::ENTRY.build)(&Options::default()).into() }
    }

    fn of(&self, operator: &str) -> Rc<dyn Strategy> {
        Rc::clone(self.protected.get(operator).unwrap_or(&self.amnesia))
    }

    fn coordinated(&self) -> Option<Rc<dyn Strategy>> {
        self.protected.values().find(|strategy| strategy.built_in().is_coordinated()).cloned()
    }
}
