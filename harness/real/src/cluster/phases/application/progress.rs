//! What the threads of a run of an application share.

use crate::cluster::builtin::requests::Delivery;
use crate::cluster::node::Node;
use crate::cluster::run::Run;
use crate::cluster::sandbox::trust;
use crate::cluster::threads::Lock;
use aftermath_connectors::{Reply, tls};
use aftermath_core::application::cells::graphql_error;
use aftermath_core::application::{
    Application, ApplicationPlan, OutputLog, PlannedSend, Row, Sent,
};
use aftermath_core::servers::Protocol;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

pub struct Progress {
    pub run: &'static Run,
    pub application: &'static Application,
    pub plan: &'static ApplicationPlan,
    /// When something last happened that may lead to further outputs.
    last_activity: Lock<Instant>,
    /// When the load had ended and all faults had healed.
    healed: OnceLock<Instant>,
    /// Set before the final reads, to end the polling.
    pub is_over: AtomicBool,
    pub turns: Lock<Turns>,
    pub sessions: Lock<Sessions>,
    /// The outputs whose readers hide their seeds.
    pub seeded: Lock<BTreeSet<usize>>,
}

/// What the application has answered to logins and to the requests of flows.
#[derive(Default)]
pub struct Sessions {
    /// For each login that has been made, all its replies as one.
    pub logins: BTreeMap<usize, Reply>,
    /// For each message that was acknowledged, the replies to all its copies as one.
    pub replies: BTreeMap<usize, Reply>,
}

/// How far the inputs have got, as an overlap must know.
#[derive(Default)]
pub struct Turns {
    /// The messages that were sent or are being sent.
    pub begun: BTreeSet<usize>,
    /// The last one that was sent in its turn.
    pub current: Option<usize>,
    /// Whether the sender still waits for the outcome of that one.
    pub is_in_flight: bool,
    /// Whether two messages overlap, for which all others wait.
    pub is_overlapping: bool,
    /// A request that times out before this instant is held up by an overlap, and is not sent again yet.
    pub no_resend_before: Option<Instant>,
    /// When the last overlap ended, until the next message has taken that into account.
    pub overlap_end: Option<Instant>,
}

impl Progress {
    /// # Panics
    /// If the run is not one of an application.
    pub fn new(run: &'static Run) -> Progress {
        let application = run.spec.application.as_ref().expect("the cluster is an application");
        let observation = &mut run.recorded.lock().application;
        observation.sent = vec![Sent::default(); application.messages.len()];
        observation.outputs = vec![OutputLog::default(); application.outputs.len()];
        Progress {
            run,
            application,
            plan: run.plan.application().expect("the plan has been validated"),
            last_activity: Lock::new(Instant::now()),
            healed: OnceLock::new(),
            is_over: AtomicBool::new(false),
            turns: Lock::default(),
            sessions: Lock::default(),
            seeded: Lock::default(),
        }
    }

    /// The messages that are sent beside the faults.
    pub fn load(&self) -> &'static [PlannedSend] {
        let sends = &self.plan.sends;
        &sends[..sends.len().saturating_sub(self.application.probe_length() - 1)]
    }

    /// The probe, after the requests of its flow that are held back with it.
    pub fn held_back(&self) -> impl Iterator<Item = &'static PlannedSend> + use<> {
        self.plan.sends[self.load().len()..].iter().chain(&self.plan.probe)
    }

    /// What an attempt means, given its reply. Errors of GraphQL may pass, or may mean "already done",
    /// as the status 409 does.
    pub fn interpret(&self, message: usize, delivery: Delivery, reply: &Row) -> Delivery {
        let is_usual = self.plan.is_reference || self.plan.with_errors.contains(&message);
        match graphql_error(reply) {
            Some(error) if delivery == Delivery::Acknowledged && !is_usual => {
                Delivery::Conflict(format!("a reply with `errors`: {error}"))
            }
            _ => delivery,
        }
    }

    pub fn note_activity(&self) {
        *self.last_activity.lock() = Instant::now();
    }

    pub fn last_activity(&self) -> Instant {
        *self.last_activity.lock()
    }

    /// For how long nothing has happened.
    pub fn quiet_for(&self) -> Duration {
        self.last_activity().elapsed()
    }

    /// From now on, no fault gives a node a reason to fail.
    pub fn note_healing(&self) {
        self.healed.get_or_init(Instant::now);
        self.note_activity();
        for node in &self.run.nodes {
            node.back_off_from_now();
        }
    }

    /// The part of the time since `begun` in which no fault was left.
    pub fn healed_for(&self, begun: Instant) -> Duration {
        self.healed.get().map_or(Duration::ZERO, |healed| begun.max(*healed).elapsed())
    }

    /// The nodes that run the user's own programs.
    pub fn own_nodes(&self) -> impl Iterator<Item = &'static Node> + use<> {
        self.run.nodes.iter().filter(|node| node.role.server.is_none())
    }

    /// The ends of the logs of some nodes for an error, or of the user's own if none is named.
    pub fn log_endings(&self, names: &[String]) -> String {
        let named =
            self.run.nodes.iter().filter(|node| names.iter().any(|name| name == node.name()));
        let nodes: Vec<&Node> =
            if names.is_empty() { self.own_nodes().collect() } else { named.collect() };
        let endings = nodes.iter().map(|node| node.host.log_ending());
        endings.chain(self.hint_about_tls()).map(|text| format!("\n  {text}")).collect()
    }

    /// What may have kept a program from talking to a stand-in.
    fn hint_about_tls(&self) -> Option<String> {
        let spec = &self.run.spec;
        let mut servers = spec.roles.iter().filter_map(|role| role.server.as_ref());
        if !tls::IS_BUILT_IN && servers.any(|server| server.protocol == Some(Protocol::Smtp)) {
            return Some(format!("Mail with STARTTLS or on port 465 fails: {}.", tls::HOW_TO_GET));
        }
        trust::refusal(spec, false).map(|why| format!("Note that {why}."))
    }
}
