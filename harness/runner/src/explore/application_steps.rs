//! Steps a fault of an application through its checkpoints, to find its longest recovery.
//!
//! A run without faults lists the calls of the programs. [`instants`] chooses from them, and each step
//! is an ordinary run with the fault at one instant. [`growth`] then tells whether the input was long
//! enough. Both are in the crate of applications.

use super::real_runs::RealRuns;
use crate::explore::interrupt::INTERRUPTED;
use crate::subject::JudgedRun;
use crate::subject::generated::with_faults;
use crate::subject::recorded::RecordedSubject;
use aftermath_application::targets::growth;
use aftermath_application::targets::instants::{self, FaultPlacement};
use aftermath_core::cluster::{ClusterSpec, FOLLOWER, LEADER};
use aftermath_core::computing::EarlierCharges;
use aftermath_core::points::{Action, FileChange, Point};
use aftermath_core::workload::Recorded;
use aftermath_judge::plan::swarm::hosts::end;
use aftermath_judge::record::RunId;
use aftermath_record::format::step::Step;
use aftermath_record::quantity::Quantity;
use aftermath_record::record::{Record, Status};
use aftermath_record::summary::noise;
use aftermath_scenario::config::{FaultAt, PointNodes, Scenario, ServiceCase};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::Nanos;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Without a `span`, one part in so many of the input after `stepped_from` is left for the recovery.
const RECOVERY_PARTS: u64 = 4;

/// How often a step is made again if the machine was slow.
const REPEATS: usize = 2;

/// A case of an application with a stepped fault.
pub struct SteppedApplication<'a> {
    scenario: &'a Scenario,
    case: &'a ServiceCase,
    spec: &'a ClusterSpec,
    /// The index of the stepped fault.
    fault: usize,
    window: Range<Nanos>,
    input_gap_ns: Nanos,
    last_input_ns: Nanos,
    /// A recovery ends with a row, so its time is no more exact than the inputs and the polls.
    resolution_ns: Nanos,
}

impl<'a> SteppedApplication<'a> {
    /// `None` if the case is no application, or has no stepped fault.
    pub fn of(scenario: &'a Scenario, case: &'a ServiceCase) -> Option<Self> {
        let spec = case.config.cluster()?;
        let application = spec.application.as_ref()?;
        let faults = &case.config.faults;
        let fault = faults.iter().position(|it| matches!(it.at, FaultAt::Stepped { .. }))?;
        let FaultAt::Stepped { stepped_from, span, .. } = faults[fault].at else { return None };
        let from_ns = stepped_from.ns();
        let last_input_ns = application.last_input_ns();
        let room_ns = last_input_ns.saturating_sub(from_ns + faults[fault].for_ns.unwrap_or(0));
        let span_ns = span.map_or(room_ns - room_ns / RECOVERY_PARTS, |span| span.ns());
        let input_gap_ns = last_input_ns / application.messages.len().max(1) as u64;
        let window = from_ns..from_ns + span_ns;
        Some(SteppedApplication {
            scenario,
            case,
            spec,
            fault,
            window,
            input_gap_ns,
            last_input_ns,
            resolution_ns: input_gap_ns + application.shortest_poll_ns(),
        })
    }

    /// Makes the steps of a seed. Returns `None` if the case cannot be set up, or the user has
    /// interrupted.
    pub fn run(&self, seed: u64, count: u32, real: &RealRuns) -> Option<Vec<JudgedRun>> {
        let plain = with_faults(self.scenario, self.case, Vec::new());
        let id = RunId { seed, stratum: None };
        // If this run fails, so will the steps, and they will say why.
        let survey = self.subject(&plain).listing_points().run_with_history(id, None);
        let survey = survey.result.unwrap_or_default();
        let points = Vec::from_iter(survey.points.list.iter().filter(|point| self.is_own(point)));
        let chosen =
            instants::choose(&points, self.window.clone(), self.input_gap_ns, count as usize);
        let charges = Arc::new(EarlierCharges::of_run(&survey.usage));
        let make = |stratum: usize| {
            if INTERRUPTED.load(Ordering::Relaxed) {
                return None;
            }
            let mut case = self.placed(&chosen.instants[stratum]);
            case.config.charges = Arc::clone(&charges);
            let subject = self.subject(&case);
            let id = RunId { seed, stratum: Some(stratum as u32) };
            Some(subject.judged(real.run_of_search(&subject, id)?))
        };
        let mut steps = (0..chosen.instants.len()).map(make).collect::<Option<Vec<_>>>()?;
        // The worst step must be the one at the worst instant, and not the one that had a slow machine.
        for _ in 0..REPEATS {
            for stratum in slowed(&steps) {
                steps[stratum] = make(stratum)?;
            }
        }
        let is_cut_short =
            self.is_cut_short(&steps, chosen.lacks_full_cycle) || self.checkpoints_later(&survey);
        let is_partial = is_cut_short || !chosen.is_whole || self.case.config.faults.len() > 1;
        for (JudgedRun { record, .. }, instant) in steps.iter_mut().zip(&chosen.instants) {
            let weight_ppm = match instant {
                FaultPlacement::At { weight_ppm, .. } => *weight_ppm,
                FaultPlacement::After(_) => 0,
            };
            let at_ns = instant.at_ns();
            record.step = Some(Step {
                at_ns,
                instance_shift: 0,
                heartbeat_phase_ns: 0,
                checkpoint_phase_ns: None,
                weight_ppm,
                is_partial,
            });
            record.conditions.input_too_short = is_cut_short;
            real.rewrite_record(record);
        }
        Some(steps)
    }

    fn subject<'s>(&'s self, case: &'s ServiceCase) -> RecordedSubject<'s> {
        RecordedSubject::of(self.scenario, case).expect("real runs are recorded")
    }

    fn is_own(&self, point: &Point) -> bool {
        self.spec.server_at(&point.node).is_none()
    }

    /// The case with its fault at one instant.
    fn placed(&self, instant: &FaultPlacement) -> ServiceCase {
        let mut faults = self.case.config.faults.clone();
        let is_probed =
            faults[self.fault].place.names().any(|name| [LEADER, FOLLOWER].contains(&name));
        faults[self.fault].at = match instant {
            FaultPlacement::At { at_ns, .. } => FaultAt::Instant(Time(*at_ns)),
            // A node that is halted at a step answers no probe.
            FaultPlacement::After(point) if is_probed => FaultAt::Instant(Time(point.at_ns)),
            FaultPlacement::After(point) => FaultAt::Step {
                step: point.name(),
                node: PointNodes(vec![end(&point.node)]),
                nth: Some(point.nth),
                during: None,
            },
        };
        with_faults(self.scenario, self.case, faults)
    }

    /// Whether a longer input could show a longer recovery: one has outlasted this input, they grow,
    /// or they depend on the instant and the steps have met no full cycle.
    fn is_cut_short(&self, steps: &[JudgedRun], lacks_full_cycle: bool) -> bool {
        let mut times = Vec::new();
        let down_ns = self.case.config.faults[self.fault].for_ns.unwrap_or(0);
        for JudgedRun { record, .. } in steps {
            let Some(time) = Quantity::NormalAgain.read(record) else { continue };
            if started_ns(record) + time.at_least() > self.last_input_ns {
                return true;
            }
            times.push(time.at_least().saturating_sub(down_ns));
        }
        let least_ns = times.iter().min().copied().unwrap_or(0);
        let is_flat = times.iter().all(|ns| *ns <= least_ns + self.resolution_ns);
        lacks_full_cycle && !is_flat
            || growth::may_grow(&times, self.resolution_ns, self.spec.computing.is_some())
    }

    /// Whether a program makes a file durable for the first time only after the inputs.
    fn checkpoints_later(&self, survey: &Recorded) -> bool {
        let mut later = survey.points.after_load.iter().filter(|point| self.is_own(point));
        later.any(|it| matches!(it.action, Action::File(FileChange::Sync | FileChange::Rename, _)))
    }
}

/// The steps that have held, and whose work was measured while the machine was slower than usual.
fn slowed(steps: &[JudgedRun]) -> Vec<usize> {
    let mut probes = Vec::from_iter(steps.iter().filter_map(|step| step.record.probe_ns()));
    probes.sort_unstable();
    let Some(usual_ns) = probes.get(probes.len() / 2) else { return Vec::new() };
    let is_slowed = |record: &Record| {
        record.status == Status::Held
            && record.probe_ns() > Some(usual_ns + noise::of_time(*usual_ns))
    };
    (0..steps.len()).filter(|stratum| is_slowed(&steps[*stratum].record)).collect()
}

fn started_ns(record: &Record) -> Nanos {
    record.faults.first().map_or(0, |fault| fault.at_ns)
}
