//! Decides whether a fault had an effect.
//!
//! A fault without effect excuses no failure: the judge ignores a fault that killed no process and
//! touched no message, machine or save. If no fault of a run had an effect, the run is
//! inconclusive.

use crate::plan::{PlannedFault, PlannedPlace};
use crate::world::machine::FaultHit;
use crate::world::run::RunLog;
use aftermath_core::faults::{Effect, LinkEffect, StorageEffect};
use aftermath_record::record::{Rate, Unreached};
use aftermath_record::words;
use aftermath_systems::claim::FaultKind;
use aftermath_systems::protocol::{Nanos, NodeId};

/// Stands for the effects of a failure that [may be idle](aftermath_scenario::config::Failure), and was.
pub const IDLE_MACHINE: &str = "nothing to disturb on this machine";

/// A fault that was injected.
pub struct FaultFacts<'a> {
    /// The machine that it hit. For a fault on links, one machine stands for their ends.
    pub node: NodeId,
    pub hit: &'a FaultHit,
    pub kind: FaultKind,
    /// Its effects, for people.
    pub effects: Vec<String>,
    /// Whether it began after the last output and touched no item of the dataflow.
    pub is_too_late: bool,
}

impl FaultFacts<'_> {
    /// Whether the judge takes it into account: it killed a process, delayed its work or had
    /// another effect.
    pub fn counts(&self) -> bool {
        self.kind.kills() || self.hit.delayed_work || !self.effects.is_empty()
    }

    /// Its effects as records list them: none if the stream was over.
    pub fn reported(&self) -> &[String] {
        if self.is_too_late { &[] } else { &self.effects }
    }
}

/// The facts of all faults that were injected, by start.
pub fn fault_facts(run: &RunLog) -> Vec<FaultFacts<'_>> {
    let mut facts = Vec::new();
    for (node, hit) in run.hits() {
        let kind = run.kind(hit.fault);
        let is_too_late = is_too_late(run, hit);
        let mut effects = effects(run, hit, kind);
        if effects.is_empty() && run.plan.may_be_idle && run.plan.faults[hit.fault].is_tried {
            effects.push(IDLE_MACHINE.to_string());
        }
        facts.push(FaultFacts { node, hit, kind, effects, is_too_late });
    }
    facts
}

/// What a fault did, for people; nothing if it had no effect.
///
/// This goes by the fault's effect, because a new fault borrows the `FaultKind` of an older one.
fn effects(run: &RunLog, hit: &FaultHit, kind: FaultKind) -> Vec<String> {
    // A storage device also fails while its process is down, and a process that comes back during
    // the fault is slow, too.
    if hit.already_down && !kind.is_of_storage() && kind != FaultKind::SlowNode {
        return Vec::new();
    }
    let words = match run.plan.faults[hit.fault].effect {
        Effect::Crash { .. } if kind == FaultKind::ProcessCrash => killed(hit),
        Effect::Crash { .. } => {
            let unsent = hit.unsent.then(|| "unsent tuples lost".to_string());
            killed(hit).into_iter().chain([unsent]).collect()
        }
        Effect::Pause { .. } => vec![
            hit.was_primary.then(|| "paused the active replica".to_string()),
            hit.delayed_start.then(|| "delayed the start of the process".to_string()),
            some(hit.waited, "event", "waited"),
        ],
        Effect::SlowServices { .. } => vec![some(hit.stretched, "processing step", "slowed")],
        Effect::Storage(effect) => vec![on_saves(hit, effect)],
        Effect::Link(_) if kind != run.plan.written_fault(hit.fault).kind => {
            let fate = "delayed in an unavailable partition, whose source kept running";
            vec![some(hit.touched.items, "input", fate)]
        }
        Effect::Link(_) if run.plan.faults[hit.fault].outage_of_sink.is_some() => {
            vec![some(hit.touched.items, "write", "waited for the sink")]
        }
        Effect::Link(effect) => vec![over_links(run, hit, effect)],
        Effect::Terminate { .. }
        | Effect::Command
        | Effect::Preempt { .. }
        | Effect::Clock(_)
        | Effect::Cluster(_) => {
            unreachable!("the reader rejects these faults for strategies")
        }
    };
    words.into_iter().flatten().collect()
}

/// "28 tuples dropped".
fn some(count: u64, noun: &str, fate: &str) -> Option<String> {
    (count > 0).then(|| format!("{} {fate}", words::plural(count, noun)))
}

fn killed(hit: &FaultHit) -> Vec<Option<String>> {
    vec![
        hit.was_primary.then(|| "stopped the active replica".to_string()),
        some(hit.queued, "queued tuple", "lost"),
        hit.unsaved.then(|| "an unsaved write lost".to_string()),
        some(hit.items_lost, "tuple", "dropped"),
        some(hit.messages_lost, "protocol message", "dropped"),
    ]
}

/// The effect of a fault on storage.
fn on_saves(hit: &FaultHit, effect: StorageEffect) -> Option<String> {
    match effect {
        StorageEffect::Slow { .. } => some(hit.saves.delayed, "save", "slowed"),
        StorageEffect::Refuse { .. } | StorageEffect::FailMidway { .. } => {
            some(hit.saves.refused, "save", "rejected")
        }
        StorageEffect::Lose { .. } => some(hit.saves.lost, "save", "acknowledged but lost"),
        StorageEffect::Tear => some(hit.saves.torn, "stored version", "torn"),
    }
}

/// The effect of a fault on links. Detectors tolerate lost heartbeats, so these count only if the
/// fault is about them or a machine was suspected.
fn over_links(run: &RunLog, hit: &FaultHit, effect: LinkEffect) -> Option<String> {
    let touched = hit.touched;
    let heartbeats = touched.heartbeats > 0
        && (matches!(effect, LinkEffect::LoseHeartbeats { .. }) || suspected_during(run, hit))
        || matches!(effect, LinkEffect::Reset { .. }) && suspected_during(run, hit);
    let has_effect = touched.items + touched.messages > 0 || heartbeats;
    let how = match effect {
        LinkEffect::Copy { .. } => "duplicated",
        LinkEffect::Delay { .. } => "delayed",
        LinkEffect::Again { .. } => "redelivered",
        LinkEffect::Cut
        | LinkEffect::Hold
        | LinkEffect::Slow { .. }
        | LinkEffect::Lose { .. }
        | LinkEffect::LoseHeartbeats { .. }
        | LinkEffect::Reset { .. }
        | LinkEffect::Vanish => "lost or delayed",
    };
    has_effect.then(|| {
        format!(
            "{}, {} and {} {how}{}",
            words::plural(touched.items, "tuple"),
            words::plural(touched.messages, "protocol message"),
            words::plural(touched.heartbeats, "heartbeat"),
            rate(run, hit).map_or(String::new(), |rate| format!(", {}", words::rate(&rate)))
        )
    })
}

/// How often a random fault on links changed a transmission; `None` for other faults.
pub fn rate(run: &RunLog, hit: &FaultHit) -> Option<Rate> {
    let Effect::Link(link_effects) = run.plan.faults[hit.fault].effect else { return None };
    let touched = hit.touched;
    Some(Rate {
        configured_ppm: link_effects.millionths()?,
        of: touched.exposed,
        changed: touched.changed(),
        overtaken: touched.overtaken,
    })
}

/// Whether a machine was suspected during a fault, or so soon after it that the fault is the cause.
fn suspected_during(run: &RunLog, hit: &FaultHit) -> bool {
    let patience = run.plan.systems.settings.suspect_after() + run.plan.longest_latency_ns();
    let until = hit.healed.unwrap_or(run.length_ns).saturating_add(patience);
    let marks = run.nodes.iter().flat_map(|node| &node.log.marks);
    let mut suspected = marks.filter(|mark| mark.name == "suspected");
    suspected.any(|mark| mark.at > hit.at && mark.at <= until)
}

/// When the sources had ended and the last output had arrived, ns.
fn delivered_at(run: &RunLog) -> Nanos {
    let last = run.plan.systems.workload.end_at;
    run.deliveries.last().map_or(last, |delivery| delivery.at.max(last))
}

fn is_too_late(run: &RunLog, hit: &FaultHit) -> bool {
    let items = hit.queued + hit.items_lost + hit.touched.items + hit.stretched;
    hit.at > delivered_at(run) && items == 0 && !hit.unsent
}

/// The reason why no fault of a run had an effect, or not the failure that it tries; `None` if one had.
pub fn idle(run: &RunLog, faults: &[FaultFacts]) -> Option<String> {
    // The effect of a nuisance does not show that the failure beside it was tested.
    let tries_a_failure = run.plan.faults.iter().any(|fault| fault.is_tried);
    let counts =
        |fault: &&FaultFacts| !tries_a_failure || run.plan.faults[fault.hit.fault].is_tried;
    if faults.iter().filter(counts).any(|fault| !fault.reported().is_empty()) {
        return None;
    }
    let late = faults.iter().find(|fault| fault.is_too_late);
    Some(late.map_or("no fault had an effect".to_string(), |fault| {
        format!(
            "no fault had an effect: the stream ended at {}, and {} was injected at {}",
            words::seconds(delivered_at(run)),
            aftermath_core::faults::of(fault.kind).name,
            words::seconds(fault.hit.at)
        )
    }))
}

/// The faults that were never injected, because no machine reached the point that they waited for.
pub fn unreached(run: &RunLog) -> Vec<Unreached> {
    let systems = &run.plan.systems;
    let place = |place: &PlannedPlace| match place {
        PlannedPlace::Links { name, .. } => name.clone(),
        PlannedPlace::Node { instance, replica } => {
            let instance = systems.instance(*instance);
            match replica {
                Some(replica) => {
                    systems.node(instance.replicas[usize::from(*replica)]).name.clone()
                }
                None => systems.operator(instance.operator).name.clone(),
            }
        }
    };
    let one = |fault: &PlannedFault| {
        Some(Unreached {
            kind: aftermath_core::faults::of(fault.kind).name.into(),
            node: place(&fault.place),
            point: fault.trigger.as_ref()?.text.clone(),
        })
    };
    run.unreached().into_iter().filter_map(|number| one(&run.plan.faults[number])).collect()
}
