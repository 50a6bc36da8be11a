//! Which tasks are rolled back when one of them fails.
//!
//! Source: `jobmanager.execution.failover-strategy` of Apache Flink 2.3. With `region`, only the
//! [pipelined region](Plan::pipelined_region) of the failed task restarts. Checkpoints stay global:
//! none is taken during the recovery, so the other tasks run on but cannot commit their outputs.
//!
//! A failure that belongs to no single task rolls back all of them: too many failed checkpoints,
//! or a restart of the coordinator. Unlike in Flink, pipelined regions whose recoveries overlap
//! resume together.

use crate::prelude::*;
use crate::protocol::InstanceId;
use std::collections::BTreeSet;

pub(super) const OPTION: OptionDoc = OptionDoc {
    name: "failover",
    kind: OptionKind::Choice(&["full", "region"]),
    default: "full",
    doc: "whether a failed task restarts all tasks, or only those that channels connect with it, \
          as in Flink",
};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Failover {
    Full,
    PipelinedRegion,
}

impl Failover {
    pub(super) fn new(options: &Options) -> Failover {
        match options.choice("failover") {
            "region" => Failover::PipelinedRegion,
            _ => Failover::Full,
        }
    }

    /// The instances that are rolled back when the task on `node` fails.
    pub(super) fn reach(self, plan: &Plan, node: NodeId) -> BTreeSet<InstanceId> {
        match self {
            Failover::Full => {
                let region = plan.region_of(node).expect("a task has a region");
                region.instances.iter().copied().collect()
            }
            Failover::PipelinedRegion => plan.pipelined_region(plan.node(node).instance),
        }
    }
}
