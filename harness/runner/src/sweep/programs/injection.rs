//! Turns a trial into the faults of a scenario, which a user could have written too.

use super::fault::{FaultForm, SweptFault, SweptFaultKind};
use super::impact::host_of;
use super::settings::CaseSweepSettings;
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::faults::{self, FaultSettings, Keeps, Rival};
use aftermath_core::servers::Protocol;
use aftermath_judge::plan::swarm::hosts::host;
use aftermath_scenario::config::{FaultAt, FaultConfig, PointNodes};
use aftermath_scenario::values::Time;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};

/// How long a crashed node stays down, unless its role has `restart`, ns.
const DOWN_NS: Nanos = SECOND;

/// How long a pause lasts by default, ns. The usual leases and session timeouts are shorter.
const PAUSE_NS: Nanos = 60 * SECOND;

/// How long an overlap holds an input up, ns. The usual timeouts of locks and requests are longer.
const HOLD_NS: Nanos = SECOND;

/// How long the long faults last, ns. That outlasts the usual locks, timeouts and series of retries, and
/// the 127 s for which Linux tries to connect.
const LONG_NS: Nanos = 180 * SECOND;

/// What the faults of a case depend on.
pub struct Injection<'a> {
    pub spec: &'a ClusterSpec,
    pub settings: &'a CaseSweepSettings,
    /// The end of the load, after which only the last input comes, ns.
    pub load_end_ns: Nanos,
}

impl Injection<'_> {
    /// The faults of a trial, which may be the first or the second of its run.
    pub fn faults(&self, trial: &SweptFault, is_first: bool) -> Vec<FaultConfig> {
        let point = &trial.point;
        let at = match trial.form {
            FaultForm::InWait(at_ns) => FaultAt::Instant(Time(at_ns)),
            _ => FaultAt::Step {
                step: point.name(),
                node: PointNodes::default(),
                nth: Some(point.nth),
                during: None,
            },
        };
        let Some(server) = self.stopped_server(trial) else {
            let for_ns = self.length(trial, is_first);
            let is_stop = trial.kind == SweptFaultKind::Stop;
            let settings = if is_stop { self.stop_of(&point.node) } else { settings_of(trial) };
            return vec![fault(settings, &point.node, at, for_ns)];
        };
        let stop = |at, for_ns| fault(self.stop_of(server), server, at, Some(for_ns));
        if trial.form == FaultForm::Idle {
            let idle_ns = self.load_end_ns - self.load_end_ns % MILLISECOND;
            return vec![stop(FaultAt::Instant(Time(idle_ns)), DOWN_NS)];
        }
        vec![
            fault(default_of(SweptFaultKind::LostRequest), &point.node, at, None),
            stop(FaultAt::After { after: Time(0) }, self.long_ns()),
        ]
    }

    /// A graceful stop, with the `grace` of the node.
    fn stop_of(&self, node: &str) -> FaultSettings {
        let role = self.spec.nodes().find(|(name, _)| name == node).map(|(_, role)| role);
        let grace_ns = role.and_then(|role| role.image.as_ref()?.grace_ns);
        grace_ns.map_or_else(|| default_of(SweptFaultKind::Stop), FaultSettings::stop_within)
    }

    /// The database or broker that an outage stops. A stand-in stays up, and answers with errors.
    fn stopped_server<'t>(&self, trial: &'t SweptFault) -> Option<&'t str> {
        let peer = host_of(&trial.point).filter(|_| trial.kind == SweptFaultKind::Outage)?;
        let protocol = self.spec.server_at(peer).and_then(|server| server.protocol);
        (!protocol.is_some_and(Protocol::is_stand_in)).then_some(peer)
    }

    fn length(&self, trial: &SweptFault, is_first: bool) -> Option<Nanos> {
        let CaseSweepSettings { down_ns, first_down_ns, pause_ns, .. } = *self.settings;
        let chosen_ns = if is_first { first_down_ns.or(down_ns) } else { down_ns };
        let own_role = self.spec.roles.iter().find(|own| own.name == trial.role);
        let restart_ns = own_role.and_then(|role| role.restart_ns).filter(|ns| *ns > 0);
        match trial.kind {
            SweptFaultKind::LostReply
            | SweptFaultKind::LostRequest
            | SweptFaultKind::ErrorReply => None,
            SweptFaultKind::Overlap => Some(HOLD_NS),
            SweptFaultKind::Pause => Some(pause_ns.or(chosen_ns).unwrap_or(PAUSE_NS)),
            SweptFaultKind::Crash
            | SweptFaultKind::PowerLoss
            | SweptFaultKind::Stop
            | SweptFaultKind::MachineLoss
            | SweptFaultKind::RestartError => Some(chosen_ns.or(restart_ns).unwrap_or(DOWN_NS)),
            SweptFaultKind::Outage | SweptFaultKind::SlowCall | SweptFaultKind::LongCrash => {
                Some(self.long_ns())
            }
        }
    }

    /// `--for` can only lengthen a long fault.
    fn long_ns(&self) -> Nanos {
        LONG_NS.max(self.settings.down_ns.unwrap_or(0))
    }
}

fn fault(settings: FaultSettings, node: &str, at: FaultAt, for_ns: Option<Nanos>) -> FaultConfig {
    FaultConfig {
        settings,
        place: host(node),
        at,
        for_ns,
        draws: None,
        is_optional: false,
        per_month: None,
    }
}

fn settings_of(trial: &SweptFault) -> FaultSettings {
    let mut settings = match &trial.form {
        FaultForm::Usual | FaultForm::InWait(_) | FaultForm::Idle | FaultForm::Keeping(_) => {
            default_of(trial.kind.basis())
        }
        FaultForm::AfterEffect => FaultSettings::error_after_effect(),
        FaultForm::With(id) => FaultSettings::overlap_with(Rival::Named(id)),
    };
    settings.set_keeps(if let FaultForm::Keeping(keeps) = trial.form {
        keeps
    } else {
        Keeps::Synced
    });
    settings
}

fn default_of(kind: SweptFaultKind) -> FaultSettings {
    let entry = faults::ALL.iter().find(|entry| entry.name == kind.name());
    (entry.expect("the basis of each kind names a fault").default)()
}
