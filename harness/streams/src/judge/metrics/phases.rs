//! Divides a failover into phases, from the fault to the first input that is processed again.
//!
//! ```text
//! fault            suspected            redirected           took over
//!   |---- detect ----|----- redirect -----|----- restore -----|
//! ```
//!
//! If the machine itself is back before a spare suspects it, `down` takes the place of `detect`.
//! Redirecting the streams, with the start of a new machine if one is needed, takes as long as the
//! scenario says. Any further time is restoring:
//! asking for state, reading and loading it, and waiting for the other members of a region. A
//! standby that already has its state has no such phase.

use crate::judge::engines::replacement_time;
use crate::world::machine::FaultHit;
use crate::world::run::RunLog;
use aftermath_judge::recovery::since;
use aftermath_record::record::Time;
use aftermath_systems::protocol::{InstanceId, Nanos};

/// The lengths of the phases of one failover.
pub struct Phases {
    /// The time until the machine itself was back.
    pub down: Time,
    /// The time until a spare suspected the failure.
    pub detect: Time,
    pub redirect: Time,
    pub restore: Time,
    /// When the last phase ended, ns.
    pub over: Option<Nanos>,
}

/// Measures the phases after a fault has hit `instance`.
///
/// `until` is the start of the next fault, `activation` the instance's first activation after the
/// fault, and `first_new` the arrival of the first new output that descends from it.
pub fn phases(
    run: &RunLog,
    instance: InstanceId,
    hit: &FaultHit,
    until: Nanos,
    activation: Option<Nanos>,
    first_new: Option<Nanos>,
) -> Phases {
    let suspected = run
        .mark_after(instance, "suspected", hit.at)
        .filter(|at| *at < until && activation.is_none_or(|activation| *at <= activation));
    let detect = since(Some(hit.at), suspected);
    let Some(activation) = activation else {
        let none = Time::None;
        return Phases { down: none, detect, redirect: none, restore: none, over: None };
    };
    // Only a killed machine comes back.
    let came_back_first = hit
        .healed
        .filter(|at| run.kind(hit.fault).kills() && suspected.is_none() && *at <= activation);
    let noticed = suspected.or(came_back_first);
    let redirect =
        run.plan.systems.settings.redirect + replacement_time(run, instance, hit, activation);
    let redirected = noticed.map(|at| activation.min(at + redirect));
    let took_over = run
        .first_mark(instance, "took-over", activation)
        .filter(|at| first_new.is_some_and(|first_new| *at <= first_new));
    let over = Some(took_over.unwrap_or(activation));
    let restore = match since(redirected, over) {
        Time::Ns(0) => Time::None,
        time => time,
    };
    Phases {
        down: since(Some(hit.at), came_back_first),
        detect,
        redirect: since(noticed, redirected),
        restore,
        over,
    }
}
