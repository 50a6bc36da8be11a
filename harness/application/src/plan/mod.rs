//! Plans the runs of an application: the run with faults, and the reference runs that say what its
//! outputs should be.
//!
//! The inputs do not depend on the seed, and so neither do the reference runs. One set of them serves
//! all runs of a case.

pub(crate) mod references;

use aftermath_core::application::{Application, ApplicationPlan, PlannedSend};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::computing::Charging;
use aftermath_core::load_times::LoadTimes;
use aftermath_core::seed::Seed;
use aftermath_core::workload::{LoadPlan, LongOutage, Traffic};
use aftermath_judge::plan::load_run;
use aftermath_scenario::config::{Kind, ServiceConfig};
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};

/// By default, a run whose outputs are complete waits this long for a late duplicate, ns.
const QUIET_NS: Nanos = 130 * SECOND;

/// The defaults in real time, where waiting is not free, ns.
const REAL_QUIET_NS: Nanos = 10 * SECOND;
const REAL_DRAIN_NS: Nanos = 60 * SECOND;

/// The inputs of the shifted run start this much later, so that times differ even if they are cut to
/// seconds, ns.
const SHIFT_NS: Nanos = 1_700 * MILLISECOND;

/// In virtual time, they also pause for this long in their middle, as they may during a fault. So
/// times differ if they are cut to minutes, and so do windows of processing time, ns.
const PAUSE_NS: Nanos = 67 * SECOND;

/// A reference run, by how it differs from the scenario. None has a fault.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReferenceVariation {
    /// The scenario as it is written.
    Plain,
    /// Another seed, later and slower inputs, and sequences that have jumped ahead. What differs from
    /// the plain run cannot be compared.
    Shifted,
    /// The messages of each input in reverse, which shows what depends on their order.
    Reversed,
    /// All inputs but the probe at once, as a program finds them after an outage. That shows which
    /// rows are batches.
    Backlog,
    /// The inputs come this far apart, ns, which shows the rows of each one.
    Spaced(Nanos),
    /// A run without outputs, which shows the places that the inputs change.
    Discovery,
    /// The same without any input, and at least this long, ns. It shows what changes by itself.
    Idle(Nanos),
    /// Each message is sent so many times, which shows what a missing or resent input leads to.
    Copies(Vec<u32>),
    /// The same, with these messages after all others.
    Late(Vec<u32>, Vec<usize>),
    /// The same copies, with this message last before the probe, as if a crash had put it back into
    /// its queue.
    Requeued(Vec<u32>, usize),
    /// The same copies, with all messages in this order, as if two had not overlapped.
    Serial(Vec<u32>, Vec<usize>),
    /// The run lasts this long, ns, which shows what the passing of time alone changes.
    Longer(Nanos),
    /// Each login is made twice, which shows what a repeated one changes.
    TwoLogins,
    /// The programs restart before the probe, which shows what a start alone changes.
    Restarted,
}

/// The plan of a run, without what only its reference runs know. Returns `None` if the
/// configuration is no application.
pub fn application_run(config: &ServiceConfig, seed: Seed, stratum: u32) -> Option<LoadPlan> {
    let Kind::Application { spec, load, .. } = &config.kind else { return None };
    let own = ApplicationPlan { times: *load, ..ApplicationPlan::default() };
    let mut plan = load_run(config, Traffic::Application(own), seed, stratum);
    add_inputs(&mut plan, spec, spec.application.as_ref()?);
    Some(plan)
}

fn add_inputs(plan: &mut LoadPlan, spec: &ClusterSpec, application: &Application) {
    let mut quiet_ns = plan.drain_ns;
    if plan.default_drain {
        quiet_ns = if spec.deterministic { QUIET_NS } else { REAL_QUIET_NS };
        plan.drain_ns = if spec.deterministic { LongOutage::AMPLE_NS } else { REAL_DRAIN_NS };
    }
    let mut sends = Vec::new();
    for (message, planned) in application.messages.iter().enumerate() {
        sends.push(PlannedSend { message, due_ns: planned.due_ns, copies: 1 });
    }
    let probe = if sends.len() > 1 { sends.pop() } else { None };
    let has_fault_from_start = plan.faults.iter().any(|it| it.settings.effect().starts_with_run());
    let own = plan.application_mut();
    own.probe = probe;
    own.sends = sends;
    own.goals = vec![None; application.outputs.len()];
    own.quiet_ns = quiet_ns;
    own.has_fault_from_start = has_fault_from_start;
}

/// The plan of a reference run, from the [plan](application_run) of any run of its case.
pub fn reference(
    run: &LoadPlan,
    spec: &ClusterSpec,
    application: &Application,
    variation: &ReferenceVariation,
) -> LoadPlan {
    let mut plan = LoadPlan { faults: Vec::new(), ..run.clone() };
    plan.seed = u64::from(*variation == ReferenceVariation::Shifted);
    // The points give the cost of an input, and show which programs it reaches in which protocols.
    plan.follows_steps = spec.deterministic
        && matches!(
            variation,
            ReferenceVariation::Plain | ReferenceVariation::Discovery | ReferenceVariation::Idle(_)
        );
    plan.observes_points = false;
    plan.charging = Charging::Free;
    let own = plan.application_mut();
    // These decide only how long faults can come. A sweep changes them from run to run.
    own.times = LoadTimes::default();
    own.is_reference = true;
    match variation {
        ReferenceVariation::Plain => {
            // Its times say when rows are due.
            own.is_timed = true;
        }
        ReferenceVariation::Spaced(gap_ns) => {
            own.is_timed = true;
            for (place, send) in (0..).zip(&mut own.sends) {
                send.due_ns += place * gap_ns;
            }
        }
        ReferenceVariation::Discovery | ReferenceVariation::Idle(_) => {
            own.is_discovery = true;
            if let ReferenceVariation::Idle(length_ns) = variation {
                own.min_length_ns = *length_ns;
                set_copies(own, &vec![0; application.messages.len()]);
            }
        }
        ReferenceVariation::Shifted => {
            own.skips_sequences = true;
            delay(&mut own.sends, if spec.deterministic { PAUSE_NS } else { SHIFT_NS });
        }
        ReferenceVariation::Reversed => reverse(own, application),
        ReferenceVariation::Backlog => {
            for send in &mut own.sends {
                send.due_ns = 0;
            }
        }
        ReferenceVariation::Copies(copies) => set_copies(own, copies),
        ReferenceVariation::Late(copies, late) => {
            set_copies(own, copies);
            let load = application.load().len();
            for (place, send) in own.sends.iter_mut().chain(&mut own.probe).enumerate() {
                // The probe comes last anyway, unless it must wait for a request of its flow.
                let is_last = place + 1 == application.messages.len();
                let follows_late = own.late.iter().any(|earlier| earlier.message >= load);
                if late.contains(&send.message) && (!is_last || follows_late) {
                    own.late.push(*send);
                    send.copies = 0;
                }
            }
        }
        ReferenceVariation::Requeued(copies, message) => {
            // The later requests of its flow stay behind it, and the last flow stays last.
            let load = &mut own.sends[..application.load().len()];
            for moved in *message..load.len() {
                if moved == *message || application.is_same_flow(moved, *message) {
                    requeue(load, moved);
                }
            }
            set_copies(own, copies);
        }
        ReferenceVariation::Serial(copies, order) => {
            for (send, message) in own.sends.iter_mut().chain(&mut own.probe).zip(order) {
                send.message = *message;
            }
            set_copies(own, copies);
        }
        ReferenceVariation::Longer(length_ns) => own.min_length_ns = *length_ns,
        ReferenceVariation::TwoLogins => own.logs_in_twice = true,
        ReferenceVariation::Restarted => own.restarts_programs = true,
    }
    plan
}

fn set_copies(plan: &mut ApplicationPlan, copies: &[u32]) {
    for send in plan.sends.iter_mut().chain(&mut plan.probe) {
        send.copies = copies[send.message];
    }
}

/// Moves a message to the end. The later ones each take the time of the one before them.
fn requeue(sends: &mut [PlannedSend], message: usize) {
    let Some(start) = sends.iter().position(|send| send.message == message) else { return };
    for place in start..sends.len() - 1 {
        sends[place].message = sends[place + 1].message;
        sends[place + 1].message = message;
    }
}

/// Starts later, and makes each gap up to three times as long. No gap gets shorter, because an input
/// may rely on the work of the one before it.
fn delay(sends: &mut [PlannedSend], pause_ns: Nanos) {
    let mut draw = Seed(1).stream("delays");
    let middle = sends.len() / 2;
    let mut added_ns = SHIFT_NS;
    let mut previous_ns = 0;
    for (place, send) in sends.iter_mut().enumerate() {
        added_ns += draw.below(2 * (send.due_ns - previous_ns) + 1);
        if place == middle {
            added_ns += pause_ns;
        }
        previous_ns = send.due_ns;
        send.due_ns += added_ns;
    }
}

/// Reverses the messages of each input, the probe included: a redelivery may come even after that.
/// The inputs keep their times, so one that starts after another still does.
fn reverse(plan: &mut ApplicationPlan, application: &Application) {
    let input_of = |send: &PlannedSend| application.messages[send.message].input;
    let mut stacks = vec![Vec::new(); application.inputs.len()];
    for send in plan.sends.iter().chain(&plan.probe) {
        stacks[input_of(send)].push(send.message);
    }
    for send in plan.sends.iter_mut().chain(&mut plan.probe) {
        send.message = stacks[input_of(send)].pop().expect("each send has pushed its message");
    }
}
