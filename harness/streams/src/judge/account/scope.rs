//! Which operators and sinks of a dataflow the account of inputs covers.

use aftermath_judge::outputs::Delivery;
use aftermath_systems::operator::{OperatorClass, Span, is_pure};
use aftermath_systems::plan::{OperatorRole, Plan};
use aftermath_systems::protocol::{InstanceId, OperatorId};
use std::collections::BTreeSet;

/// What the tuples that leave an operator have passed, that operator included.
#[derive(Clone, Copy, Default)]
pub struct Reach {
    /// An operator with aggregates.
    has_aggregate: bool,
    /// An operator with state that does not say which inputs its outputs contain.
    is_opaque: bool,
    /// An operator behind the last aggregate that can drop a result for its value. Which tuples
    /// exist then depends on earlier miscounts, in either direction.
    pub is_filtered: bool,
    /// An operator with aggregates behind such a filter. Its inputs are those of the reference run
    /// only if nothing upstream has miscounted.
    pub reads_filtered: bool,
    /// An operator with aggregates that makes its own ids, as a window does.
    has_window: bool,
    /// Such a window, whose results have neither been chosen nor added up since. The next aggregate
    /// counts the inputs of these results.
    pub passes_windows: bool,
    /// Whether this very operator is the first to drop some of those results.
    pub chooses_windows: bool,
    /// A sliding total behind a window. Its inputs cannot be compared with those of the reference run.
    is_behind_uncompared: bool,
    /// An operator that depends on time or arrival order.
    pub depends_on_time: bool,
    /// Such an operator that makes its own ids.
    pub has_timed_ids: bool,
}

impl Reach {
    /// Whether the journal says what the tuples are made of.
    pub fn is_covered(self) -> bool {
        self.has_aggregate && !self.is_opaque
    }

    /// Whether the inputs of all aggregates up to here are compared with the reference run.
    pub fn is_compared(self) -> bool {
        self.is_covered() && !self.is_behind_uncompared
    }

    /// Whether the inputs of an aggregate on the way here are never compared.
    pub fn skips_an_aggregate(self) -> bool {
        self.is_behind_uncompared
    }

    fn join(self, other: Reach) -> Reach {
        Reach {
            has_aggregate: self.has_aggregate || other.has_aggregate,
            is_opaque: self.is_opaque || other.is_opaque,
            is_filtered: self.is_filtered || other.is_filtered,
            reads_filtered: self.reads_filtered || other.reads_filtered,
            has_window: self.has_window || other.has_window,
            passes_windows: self.passes_windows || other.passes_windows,
            chooses_windows: false,
            is_behind_uncompared: self.is_behind_uncompared || other.is_behind_uncompared,
            depends_on_time: self.depends_on_time || other.depends_on_time,
            has_timed_ids: self.has_timed_ids || other.has_timed_ids,
        }
    }
}

/// The reach of every operator of a dataflow.
pub struct AccountScope {
    by_operator: Vec<Reach>,
    by_instance: Vec<Reach>,
    /// Whether the account can stand in for the ledger behind all operators that depend on time.
    pub judges_timed_outputs: bool,
}

impl AccountScope {
    /// Returns `None` if the account would cover no operator. The operators in `order_dependent` get
    /// their inputs in another order than in the reference run.
    pub fn of(plan: &Plan, order_dependent: &BTreeSet<OperatorId>) -> Option<AccountScope> {
        let mut by_operator: Vec<Reach> = Vec::new();
        let mut mixes_timed_tuples = false;
        for (index, operator) in plan.operators.iter().enumerate() {
            let senders =
                || operator.inputs.iter().map(|it| by_operator[plan.edge(*it).from.index()]);
            let mut reach = senders().fold(Reach::default(), Reach::join);
            // The other tuples of such a sink would be judged by neither the ledger nor the account.
            mixes_timed_tuples |= reach.depends_on_time
                && senders()
                    .any(|it| !it.depends_on_time || it.has_timed_ids != reach.has_timed_ids);
            if let OperatorRole::Task(task) = &operator.role {
                let keeps_every_tuple = plan.graph.operators[index].keeps_every_tuple();
                if task.has_aggregates() {
                    let slides = !task.fans_out() && task.span() != Span::Unbounded;
                    reach.is_behind_uncompared |= reach.has_window && slides;
                    // Which totals of windows exist depends on the inputs of those windows.
                    let reads_totals = senders().any(|it| it.has_window && !it.passes_windows);
                    reach.reads_filtered |= std::mem::take(&mut reach.is_filtered) || reads_totals;
                    reach.passes_windows = task.fans_out();
                    // Which of its overlapping windows get an input would depend on time.
                    let overlaps = plan.graph.operators[index].kind.name == "hopping-window";
                    reach.is_opaque |= overlaps && reach.has_timed_ids;
                    reach.has_aggregate = true;
                    reach.has_window |= task.fans_out();
                } else {
                    reach.is_opaque |= !task.derives_outputs() && !is_pure(&**task);
                    // A join drops the results of windows that find no partner.
                    reach.is_filtered |= reach.has_window && task.fans_out();
                }
                reach.is_filtered |= reach.has_aggregate && !keeps_every_tuple && !task.fans_out();
                if reach.is_filtered {
                    reach.chooses_windows = std::mem::take(&mut reach.passes_windows);
                }
                let is_reordered = order_dependent.contains(&OperatorId(index as u16));
                // Only a total of all inputs has a right answer in every order.
                reach.is_opaque |= is_reordered
                    && task.class() != OperatorClass::Arbitrary
                    && (task.span() != Span::Unbounded || task.fans_out());
                if is_reordered || task.class() == OperatorClass::Arbitrary {
                    reach.depends_on_time = true;
                    reach.has_timed_ids |= task.fans_out();
                }
            }
            by_operator.push(reach);
        }
        let timed = || by_operator.iter().filter(|reach| reach.depends_on_time);
        let judges_timed_outputs = timed().next().is_some()
            && !mixes_timed_tuples
            && timed()
                .all(|reach| reach.is_compared() && !reach.is_filtered && !reach.reads_filtered);
        if !judges_timed_outputs {
            for reach in by_operator.iter_mut().filter(|reach| reach.depends_on_time) {
                *reach = Reach { is_opaque: true, ..Reach::default() };
            }
        }
        let by_instance =
            plan.instances.iter().map(|it| by_operator[it.operator.index()]).collect();
        let is_useful = by_operator.iter().any(|reach| reach.is_covered());
        is_useful.then_some(AccountScope { by_operator, by_instance, judges_timed_outputs })
    }

    pub fn at(&self, operator: OperatorId) -> Reach {
        self.by_operator[operator.index()]
    }

    /// The reach of the sink that has received an output.
    pub fn at_sink(&self, output: &Delivery) -> Reach {
        self.by_instance[usize::from(output.route.sink)]
    }

    /// Whether some state of the job is left out, so that more inputs may be miscounted.
    pub fn is_partial(&self) -> bool {
        self.by_operator.iter().any(|reach| reach.is_opaque || reach.skips_an_aggregate())
    }
}

/// The sink that has received an output.
pub(super) fn sink_of(plan: &Plan, output: &Delivery) -> OperatorId {
    plan.instance(InstanceId(output.route.sink)).operator
}
