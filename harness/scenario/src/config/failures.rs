//! The failures of a case, each of which is tried in runs of its own.
//!
//! A fault at [`ANY`] machine is one failure for each machine, and any other fault with a rate is one
//! failure. The faults that follow it with `after` belong to it. All other faults are in every run:
//!
//! ```text
//! faults                               runs
//! message-loss                         message-loss, machine-loss of join
//! machine-loss of any machine          message-loss, machine-loss of sum
//! partition, per_month = 1             message-loss, partition
//! ```

use super::{Case, FaultAt, FaultConfig, FaultPlace, InputConfig, MonthlyRate, RunConfig, Target};
use crate::regions::coordinator_name;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::Nanos;

/// The node that stands for each machine, unless an operator has this name.
pub const ANY: &str = "any";

/// With this many evenly drawn keys for each, the instances of an operator are alike.
const KEYS_OF_ALIKE_INSTANCE: u64 = 20;

/// The machines that [`ANY`] stands for.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Reach {
    #[default]
    All,
    /// Those whose failure the job is meant to survive: the protected operators, and a coordinator
    /// that has a spare or comes back.
    Protected,
}

/// The coordinators of a job: one for each region.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Coordinators {
    pub regions: usize,
    /// The machines of each.
    pub replicas: u16,
}

/// One fault of a case, at one place.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// The position of the fault among those of the case.
    pub fault: usize,
    /// The machine that stands for [`ANY`]; `None` if the fault names its place.
    pub target: Option<Target>,
    /// The number of instances that are alike, and for which the target stands.
    pub instances: u16,
    pub per_month: Option<MonthlyRate>,
    /// Whether its run tests something even without an effect, as the loss of an idle standby does.
    /// That is so if the same fault has an effect at another machine.
    pub may_be_idle: bool,
}

impl Failure {
    pub fn is_of_standby(&self) -> bool {
        self.target.as_ref().is_some_and(|target| target.replica.is_some())
    }

    /// How often it happens in a month, to all its instances together.
    pub fn count_per_month(&self) -> Option<f64> {
        Some(f64::from(self.per_month?) * f64::from(self.instances))
    }
}

impl RunConfig {
    /// Whether a fault is tried at each machine.
    pub fn is_at_any_machine(&self, fault: &FaultConfig) -> bool {
        matches!(fault.place.targets(), [target] if target.operator == ANY)
            && self.graph.operators.iter().all(|operator| operator.name != ANY)
    }

    /// Whether a fault is tried in runs of its own.
    pub fn is_failure(&self, fault: &FaultConfig) -> bool {
        fault.per_month.is_some() || self.is_at_any_machine(fault)
    }

    /// The failures in the order of their runs; none if all faults are in every run.
    pub fn failures(&self) -> Vec<Failure> {
        let mut failures = Vec::new();
        if self.failure.is_some() {
            return failures;
        }
        for (number, fault) in self.faults.iter().enumerate() {
            let failure = |target: Option<Target>, instances| Failure {
                fault: number,
                may_be_idle: target.is_some(),
                target,
                instances,
                per_month: fault.per_month,
            };
            if self.is_at_any_machine(fault) {
                let machines = self.machines(fault, self.reach).into_iter();
                failures.extend(machines.map(|(target, count)| failure(Some(target), count)));
            } else if self.is_failure(fault) {
                failures.push(failure(None, 1));
            }
        }
        failures
    }

    /// The configuration of the runs of one failure. Its fault is the only one with a rate, which is
    /// zero if it had none.
    #[must_use]
    pub fn with_failure(&self, failure: Failure) -> RunConfig {
        let mut faults = Vec::new();
        for (number, (fault, owner)) in self.faults.iter().zip(self.owners()).enumerate() {
            let per_month =
                (number == failure.fault).then(|| fault.per_month.unwrap_or(0.0.into()));
            let mut fault = FaultConfig { per_month, ..fault.clone() };
            if number == failure.fault
                && let Some(target) = &failure.target
            {
                fault.place = FaultPlace::nodes(vec![target.clone()]);
                let stops = fault.kind().kills() || fault.kind() == FaultKind::Pause;
                if stops && self.is_source_or_sink(&target.operator) {
                    fault.for_ns = Some(self.failover_of_ends(fault.for_ns));
                }
                if let FaultAt::Stepped { any_instance, .. } = &mut fault.at {
                    *any_instance = Some(failure.instances > 1);
                }
            }
            if owner.is_none_or(|owner| owner == failure.fault) {
                faults.push(fault);
            }
        }
        RunConfig { faults, failure: Some(failure), ..self.clone() }
    }

    fn is_source_or_sink(&self, name: &str) -> bool {
        self.graph.find(name).is_some_and(|spec| !spec.is_task())
    }

    /// For how long a source or sink is down when [`ANY`] machine is for `for_ns`. Brokers and
    /// databases have replicas of their own, which are taken to notice a failure as fast as the job.
    fn failover_of_ends(&self, for_ns: Option<Nanos>) -> Nanos {
        let timing = &self.cluster.timing;
        let detection = timing.heartbeat.ns().saturating_mul(timing.misses);
        for_ns.map_or(detection, |for_ns| for_ns.min(detection))
    }

    /// The same faults as plain ones, if the configuration is that of one failure.
    #[must_use]
    pub fn with_plain_faults(mut self) -> RunConfig {
        self.faults.iter_mut().for_each(|fault| fault.per_month = None);
        RunConfig { failure: None, ..self }
    }

    /// The configuration with only the faults that are in every run.
    #[must_use]
    pub fn without_failures(&self) -> RunConfig {
        let shared = self.faults.iter().zip(self.owners()).filter(|(_, owner)| owner.is_none());
        RunConfig { faults: shared.map(|(fault, _)| fault.clone()).collect(), ..self.clone() }
    }

    /// For each fault, the position of the fault in whose runs it is; `None` if it is in all.
    pub fn owners(&self) -> Vec<Option<usize>> {
        let mut owner = None;
        let next = |(number, fault): (usize, &FaultConfig)| {
            if self.is_failure(fault) {
                owner = Some(number);
            } else if !matches!(fault.at, FaultAt::After { .. }) {
                owner = None;
            }
            owner
        };
        self.faults.iter().enumerate().map(next).collect()
    }

    /// The machines within `reach` of a fault, each with the number of instances that it stands for.
    pub fn machines(&self, fault: &FaultConfig, reach: Reach) -> Vec<(Target, u16)> {
        let mut machines = Vec::new();
        let mut add = |operator: &str, instance: u16, count: u16, has_standby: bool| {
            for replica in [None].into_iter().chain(has_standby.then_some(Some(1))) {
                machines
                    .push((Target { operator: operator.to_string(), instance, replica }, count));
            }
        };
        for spec in &self.graph.operators {
            let name = spec.name;
            let is_protected = self.protect.iter().any(|protected| protected == name);
            if (!spec.is_task() && fault.kind().is_of_storage())
                || (reach == Reach::Protected && !is_protected)
            {
                continue;
            }
            // A strategy that needs no spare keeps nothing on one.
            let (strategy, options) = self.strategy_of(name);
            let has_standby = is_protected && (strategy.build)(options).spares_min() > 0;
            let instances = self.lasting_instances(name);
            if self.are_alike(name, instances) {
                add(name, 0, instances, has_standby);
            } else {
                (0..instances).for_each(|instance| add(name, instance, 1, has_standby));
            }
        }
        let Coordinators { regions, replicas } = self.coordinators;
        if reach == Reach::All || replicas > 1 || fault.for_ns.is_some() {
            (0..regions).for_each(|region| add(&coordinator_name(region), 0, 1, replicas > 1));
        }
        machines
    }

    /// The instances that an operator has both before and after any rescaling.
    fn lasting_instances(&self, operator: &str) -> u16 {
        let first = self.parallelism.get(operator).copied().unwrap_or(1);
        let later = self.rescale.as_ref().filter(|rescale| rescale.operator == operator);
        later.map_or(first, |rescale| rescale.to.min(first))
    }

    /// Whether the instances of an operator get about equal shares of the input, and no other fault
    /// singles one of them out.
    fn are_alike(&self, operator: &str, instances: u16) -> bool {
        let names_one = |fault: &FaultConfig| {
            let mut ends = fault.place.ends().into_iter().flatten();
            fault.place.targets().iter().any(|target| target.operator == operator)
                || ends.any(|end| end.operator == operator && end.instance.is_some())
        };
        let InputConfig::Generated { keys, hot, .. } = self.input else { return false };
        hot == Default::default()
            && self.rescale.is_none()
            && !self.faults.iter().any(names_one)
            && u64::from(keys) >= KEYS_OF_ALIKE_INSTANCE * u64::from(instances)
    }
}

impl Case {
    /// The case of the runs of one failure.
    #[must_use]
    pub fn with_failure(&self, failure: Failure) -> Case {
        Case { config: self.config.with_failure(failure), ..self.clone() }
    }
}
