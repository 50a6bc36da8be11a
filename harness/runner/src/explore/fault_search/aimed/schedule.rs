//! Turns a candidate into a schedule within the fault model.

use super::candidates::{Aim, Candidate};
use aftermath_core::faults::{Effect, FaultEntry, Left, LinkEffect};
use aftermath_core::seed::Draw;
use aftermath_judge::plan::swarm::hosts::{end, host, may_hit, most_down};
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, Swarm};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos};

/// A run that has been made. A schedule with one more fault repeats it until that fault starts.
pub struct Base {
    pub seed: u64,
    pub faults: Vec<FaultConfig>,
    /// Whether the service has several nodes, so that one may take over from another.
    pub has_peers: bool,
    /// The time of its first message.
    pub busy_from: Nanos,
    /// No fault starts later.
    pub latest: Nanos,
}

impl Base {
    /// Its faults with that of a candidate, and sometimes one that brings out the damage. `None`
    /// if the fault model allows no more.
    pub fn extend(
        &self,
        (aim, candidate): (Aim, &Candidate),
        swarm: &Swarm,
        draw: &mut Draw,
    ) -> Option<Vec<FaultConfig>> {
        let at = candidate.at.max(swarm.span().start);
        let timed = self.fault(aim, candidate, at, swarm, draw);
        // `at_most_down` counts a crash at a trigger for the whole run. One at a time lets a later
        // fault take another node down.
        let is_timed = self.has_peers && aim == Aim::Send && draw.below(3) == 0;
        let trigger = if is_timed { None } else { candidate.trigger.clone() };
        let exact = trigger.map(|at| FaultConfig { at, ..timed.clone() });
        let sequel = self.sequel(aim, &timed, at, swarm, draw);
        let faults =
            exact.into_iter().chain([timed]).find_map(|fault| with(&self.faults, fault, swarm))?;
        Some(sequel.and_then(|sequel| with(&faults, sequel, swarm)).unwrap_or(faults))
    }

    /// Whether the fault model allows the candidate, however long its fault lasts.
    pub fn admits(&self, candidate: &Candidate, swarm: &Swarm) -> bool {
        let settings = (candidate.kind.default)();
        let place = host(&candidate.host);
        let at = FaultAt::Instant(Time(candidate.at));
        let endless = FaultConfig {
            settings,
            place,
            at,
            for_ns: None,
            draws: None,
            is_optional: false,
            per_month: None,
        };
        candidate.at <= self.latest && with(&self.faults, endless, swarm).is_some()
    }

    fn fault(
        &self,
        aim: Aim,
        candidate: &Candidate,
        at: Nanos,
        swarm: &Swarm,
        draw: &mut Draw,
    ) -> FaultConfig {
        let kind = candidate.kind;
        let from = &candidate.host;
        // The defaults of the kinds with an aim of their own hit for certain.
        let settings = if aim == Aim::Other { (kind.draw)(draw) } else { (kind.default)() };
        // A delay matters once it exceeds a timeout.
        let settings = match settings.effect() {
            Effect::Link(LinkEffect::Slow { .. }) => {
                settings.delaying_all(pick(draw, &[50, 300, 1_500]) * MILLISECOND)
            }
            _ => settings,
        };
        let lengths_ms: &[u64] = match settings.effect() {
            _ if aim == Aim::Other => &[100, 300, 1_000, 3_000],
            Effect::Crash { .. } if self.has_peers => &[10, 300, 300, 2_000],
            Effect::Crash { .. } => &[10, 50, 300],
            Effect::Storage(_) => &[1, 2, 2, 50],
            Effect::Link(LinkEffect::Reset { .. }) => &[1, 1, 20, 300],
            _ => &[100, 300, 300, 2_000],
        };
        let place = match &candidate.peer {
            None => host(from),
            Some(to) if may_hit(swarm, to, from) && draw.below(2) == 0 => {
                FaultPlace::BothWays { between: [end(from), end(to)] }
            }
            Some(to) => FaultPlace::OneWay { from: end(from), to: end(to) },
        };
        let for_ns = Some(pick(draw, lengths_ms) * MILLISECOND);
        let settings = settings.with_disk_options();
        let at = FaultAt::Instant(Time(at));
        FaultConfig {
            settings,
            place,
            at,
            for_ns,
            draws: None,
            is_optional: false,
            per_month: None,
        }
    }

    /// A second fault at the same place. A reset ends a partition, so that its backlog must be sent
    /// again. A restart follows damage to files, since a node serves from memory until then. Some
    /// runs go without, because either can also free a node that is stuck.
    fn sequel(
        &self,
        aim: Aim,
        first: &FaultConfig,
        at: Nanos,
        swarm: &Swarm,
        draw: &mut Draw,
    ) -> Option<FaultConfig> {
        let healed = at + first.for_ns?;
        let (at, follows): (_, fn(Effect) -> bool) = match (aim, first.settings.effect()) {
            _ if draw.below(3) == 0 => return None,
            (_, Effect::Link(LinkEffect::Cut)) => (healed - MILLISECOND, |effect| {
                matches!(effect, Effect::Link(LinkEffect::Reset { .. }))
            }),
            (Aim::File | Aim::DiskError, _) => {
                // A node whose disk fails at its start needs the warm-up to get requests.
                let at = healed.max(self.busy_from) + pick(draw, &[80, 200, 400]) * MILLISECOND;
                (at, |effect| {
                    matches!(effect, Effect::Crash { leaves: Left::Written | Left::Synced, .. })
                })
            }
            _ => return None,
        };
        let mut kinds: Vec<&FaultEntry> = swarm.kinds();
        kinds.retain(|kind| follows((kind.default)().effect()));
        (!kinds.is_empty() && at <= self.latest).then(|| FaultConfig {
            settings: (pick(draw, &kinds).default)().with_disk_options(),
            at: FaultAt::Instant(Time(at)),
            for_ns: Some(10 * MILLISECOND),
            ..first.clone()
        })
    }
}

/// The faults and one more, if the fault model allows that.
fn with(faults: &[FaultConfig], fault: FaultConfig, swarm: &Swarm) -> Option<Vec<FaultConfig>> {
    let all = [faults, &[fault]].concat();
    let may_be_down = swarm.at_most_down.is_none_or(|limit| most_down(&all) <= limit as usize);
    (all.len() <= swarm.most as usize && may_be_down).then_some(all)
}

fn pick<T: Copy>(draw: &mut Draw, values: &[T]) -> T {
    values[draw.below(values.len() as u64) as usize]
}
