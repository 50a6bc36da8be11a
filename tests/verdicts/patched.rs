//! Runs a small dataflow in which the nodes of one operator have a patched event handler.

use crate::support::{judge_logs, parse};
use aftermath_core::seed::Seed;
use aftermath_record::record::Record;
use aftermath_scenario::config::Scenario;
use aftermath_streams::plan::RunPlan;
use aftermath_streams::world::run::run;
use aftermath_systems::context::Cx;
use aftermath_systems::node::Node;
use aftermath_systems::operator::Digest;
use aftermath_systems::protocol::{
    ChannelId, Effect, Effects, Event, Item, Nanos, SenderStamp, Transaction, Tuple,
};
use std::rc::Rc;

/// Replaces [`Node::on`].
pub type Patch = Rc<dyn Fn(&mut Process, &Cx, Event, &mut Effects)>;

/// A correct node, and the memory of its patch. A restart clears both.
#[derive(Clone)]
pub struct Process {
    pub node: Box<dyn Node>,
    /// Whether the process has restarted or taken over.
    pub recovered: bool,
    pub counter: u64,
    pub buffer: Vec<Effect>,
    patch: Patch,
}

impl Process {
    pub fn wrap(node: Box<dyn Node>, patch: Patch) -> Box<dyn Node> {
        Box::new(Process { node, recovered: false, counter: 0, buffer: Vec::new(), patch })
    }
}

impl Node for Process {
    fn on(&mut self, cx: &Cx, event: Event, fx: &mut Effects) {
        self.recovered |=
            matches!(event, Event::Activated | Event::Started { incarnation: 2.., .. });
        Rc::clone(&self.patch)(self, cx, event, fx);
    }

    fn admits(&self, cx: &Cx, stamp: SenderStamp, channel: ChannelId) -> bool {
        self.node.admits(cx, stamp, channel)
    }

    fn lets_barriers_pass(&self) -> bool {
        self.node.lets_barriers_pass()
    }

    fn waits_behind_inputs(&self, cx: &Cx, message: &[u8]) -> bool {
        self.node.waits_behind_inputs(cx, message)
    }

    fn cost(&self, cx: &Cx, channel: ChannelId, item: &Item) -> Nanos {
        self.node.cost(cx, channel, item)
    }

    fn is_primary(&self) -> bool {
        self.node.is_primary()
    }

    fn digest(&self) -> Option<Digest> {
        self.node.digest()
    }

    fn retained(&self) -> u64 {
        self.node.retained()
    }

    fn settled(&self) -> bool {
        self.node.settled()
    }
}

/// The tuple that an effect emits, delivers or writes. End markers do not count.
pub fn output(effect: &mut Effect) -> Option<&mut Tuple> {
    match effect {
        Effect::Emit { item: Item::Tuple(tuple), .. }
        | Effect::Deliver(tuple)
        | Effect::Transact { step: Transaction::Write(tuple), .. } => {
            Some(tuple).filter(|tuple| !tuple.is_end())
        }
        _ => None,
    }
}

/// 600 inputs in 1.2 s, with a checkpoint every 40 ms. `rest` adds dotted keys and faults.
pub fn scenario_text(strategy: &str, pipeline: &str, rest: &[&str]) -> String {
    format!(
        r#"strategies = ["{strategy}"]
pipeline.name = "{pipeline}"
input = {{ generated = {{ tuples = 600, keys = 20 }}, rate_per_s = 500 }}
timing = {{ heartbeat = "10ms", misses = 3, redirect = "5ms", interval = "40ms" }}
storage.latency = "5ms"
{}"#,
        rest.join("\n")
    )
}

pub fn scenario(strategy: &str, pipeline: &str, rest: &[&str]) -> Scenario {
    parse(&scenario_text(strategy, pipeline, rest), "patched.toml")
}

/// A fault of 60 ms.
pub fn fault(kind: &str, node: &str, at: &str) -> String {
    format!("[[fault]]\n{kind} = {{ node = \"{node}\" }}\nat = \"{at}\"\nfor = \"60ms\"")
}

/// Judges one seed. The reference run has the same patch.
pub fn judge_patched(scenario: &Scenario, seed: u64, operator: &str, patch: &Patch) -> Record {
    let case = &scenario.cases[0];
    let plans =
        [RunPlan::build(&case.config, Seed(seed), 0), RunPlan::reference(&case.config, Seed(seed))];
    let [faulty, reference] = plans.map(|mut plan| {
        let patch = Rc::clone(patch);
        let operator = operator.to_string();
        plan.wrap_node = Some(Box::new(move |cx, node| {
            let is_target = cx.plan.operator_of(cx.me).name == operator;
            if is_target { Process::wrap(node, Rc::clone(&patch)) } else { node }
        }));
        run(&Rc::new(plan), false)
    });
    judge_logs(scenario, case, seed, &faulty, &reference)
}
