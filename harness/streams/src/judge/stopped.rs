//! Says at which limit a run was ended, and what to do about it.

use super::failed_checkpoints;
use crate::world::machine::{Exceeded, Part};
use crate::world::run::RunLog;
use aftermath_record::words::seconds;
use aftermath_systems::kinds::Inputs;
use aftermath_systems::operator::TooManyOutputs;

const FEWER_OUTPUTS: &str = "use fewer tuples, or give a join more keys or a shorter window";

/// Why a run or its reference run was ended early; `None` if neither exceeded a limit.
pub fn reason(run: &RunLog, reference: &RunLog) -> Option<String> {
    of("the reference run", reference).or_else(|| explain("the run", run, reference))
}

/// The same of one run, which the sentence calls `name`.
pub fn of(name: &str, run: &RunLog) -> Option<String> {
    explain(name, run, run)
}

fn explain(name: &str, run: &RunLog, reference: &RunLog) -> Option<String> {
    let systems = &run.plan.systems;
    let limits = &run.plan.limits;
    let stopped = format!("{name} was stopped at {}", seconds(run.length_ns));
    let exceeded = run.exceeded()?;
    let (cause, hint) = match exceeded {
        Exceeded::Memory(part) => {
            let (what, hint) = describe(part);
            let mut specs = systems.graph.operators.iter();
            let joins =
                run.plan.faults.is_empty() && specs.any(|spec| spec.kind.inputs == Inputs::Joined);
            let hint = if joins { FEWER_OUTPUTS } else { hint };
            (
                format!("it needs more than {} MB, mostly for {what}", limits.memory_bytes >> 20),
                hint,
            )
        }
        Exceeded::Results(part) => {
            let (what, hint) = describe(part);
            let megabytes = limits.results_bytes.div_ceil(1 << 20);
            (format!("its results need more than {megabytes} MB, mostly for {what}"), hint)
        }
        Exceeded::Resent => {
            let marks = run.nodes.iter().flat_map(|node| &node.log.marks);
            let failovers = marks.filter(|mark| mark.name == "took-over").count();
            let cause = format!(
                "more than {} tuples were replayed, after {failovers} take-overs",
                limits.resent
            );
            (cause, "give the faults a shorter `for`, or use fewer tuples")
        }
        Exceeded::TuplesOfEdge(operator) => {
            let name = &systems.operator(operator).name;
            let limit = limits.tuples_of_edge;
            (format!("`{name}` sent more than {limit} tuples down one edge"), FEWER_OUTPUTS)
        }
        Exceeded::Outputs(node, TooManyOutputs::AtOnce) => {
            let name = &systems.operator_of(node).name;
            let limit = limits.outputs_at_once;
            let cause = format!("`{name}` has more than {limit} outputs at once");
            (cause, "use fewer tuples or a shorter window")
        }
        Exceeded::Outputs(node, TooManyOutputs::ToNumber) => {
            return Some(format!(
                "{stopped}: `{}` follows another join or window, and the outputs of one input \
                 exceed the 65536 that each of them can number; use a shorter window or more \
                 instances",
                systems.operator_of(node).name
            ));
        }
    };
    // A restart loop fills any memory, so a higher limit or a shorter stream would not help.
    let grows_with_restarts = !matches!(exceeded, Exceeded::Outputs(..));
    if grows_with_restarts && let Some(restart_loop) = restart_loop(run, reference) {
        return Some(format!("{stopped}: {cause}, as {restart_loop}"));
    }
    Some(format!("{stopped}: {cause}; {hint}, or raise `memory_limit_mb`"))
}

/// Why a job restarts again and again, and what to do about it; `None` if it does not.
fn restart_loop(run: &RunLog, reference: &RunLog) -> Option<String> {
    if failed_checkpoints::rollbacks(run).nth(1).is_some() {
        let advice = failed_checkpoints::advice(run, reference);
        return Some(format!("checkpoints keep failing; {advice}"));
    }
    // Each fault may cause one restart, and a transaction may time out during it.
    let faults = run.hits().len() as u64;
    let timeouts = run.nodes.iter().map(|node| node.log.timeouts.len() as u64).sum::<u64>();
    (timeouts > faults && run.restarts()? > faults + 1).then(|| {
        "transactions keep timing out, and each timeout restarts the job; raise \
         `sink.transaction_timeout`"
            .to_string()
    })
}

/// The name of a part, and how to make it smaller.
fn describe(part: Part) -> (&'static str, &'static str) {
    match part {
        Part::Inputs => ("inputs", "use fewer tuples"),
        Part::Outputs => ("outputs", FEWER_OUTPUTS),
        Part::Logs => (
            "samples and protocol points",
            "shorten the run, use fewer instances, increase `timing.heartbeat` and `timing.interval`",
        ),
        Part::Messages => (
            "messages that are in flight or queued",
            "inject the faults earlier or for less time, use fewer tuples",
        ),
        Part::Retained => (
            "tuples that are retained for a replay or a commit",
            "use fewer tuples, a lower rate or a shorter `timing.interval`",
        ),
        Part::State => ("operator state and its checkpoints", "use fewer keys or a shorter window"),
    }
}
