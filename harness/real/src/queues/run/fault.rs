//! Faults of real processes: the action and the target of each.

use crate::error::{Error, Result};
use crate::os::identity::Identity;
use crate::queues::proxy::{ANSWERS, REQUESTS};
use aftermath_core::faults::{Effect, Left, LinkEffect};
use aftermath_core::hosts::{Capabilities, Feature, HostAt, HostFault, HostPlace, InjectedFault};

/// A process that faults can hit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Part {
    Engine,
    Consumer,
}

impl Part {
    pub fn name(self) -> &'static str {
        match self {
            Part::Engine => "engine",
            Part::Consumer => "consumer",
        }
    }
}

/// The client of a connection to the engine.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Link {
    Source,
    Consumer,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Action {
    Kill(Part),
    /// Kills the engine, and takes what it has not synced.
    CutPower,
    Pause(Part),
    /// Breaks connections, and refuses new ones.
    Reset(Link),
    /// Holds back requests, answers or both.
    Hold(Link, [bool; 2]),
}

impl Action {
    /// The process that it targets.
    pub fn part(self) -> Option<Part> {
        match self {
            Action::Kill(part) | Action::Pause(part) => Some(part),
            Action::CutPower => Some(Part::Engine),
            Action::Reset(_) | Action::Hold(..) => None,
        }
    }

    /// The connection that it targets.
    pub fn link(self) -> Option<Link> {
        match self {
            Action::Reset(link) | Action::Hold(link, _) => Some(link),
            Action::Kill(_) | Action::CutPower | Action::Pause(_) => None,
        }
    }

    /// The process that must not run while the fault is on.
    pub fn kills(self) -> Option<Part> {
        match self {
            Action::Kill(_) | Action::CutPower => self.part(),
            Action::Pause(_) | Action::Reset(_) | Action::Hold(..) => None,
        }
    }
}

/// The action that implements a fault.
///
/// # Errors
/// Returns an error if real engines do not support the fault or its target.
pub fn action(fault: &HostFault) -> Result<Action> {
    let feature = Feature::fault(&fault.settings);
    Capabilities::REAL_ENGINES.require(feature).map_err(|error| Error::Setup(error.to_string()))?;
    match fault.settings.effect() {
        Effect::Crash { leaves: Left::Written, .. } => part(&fault.place).map(Action::Kill),
        Effect::Crash { leaves: Left::Synced, .. } => match part(&fault.place)? {
            Part::Engine => Ok(Action::CutPower),
            Part::Consumer => Err(Error::Setup(format!(
                "`{}` targets the engine only, because the consumer keeps nothing on a disk; use \
                 `process-crash` for the consumer",
                feature.name()
            ))),
        },
        Effect::Pause { .. } => part(&fault.place).map(Action::Pause),
        Effect::Link(LinkEffect::Reset { told: true, .. }) => {
            link(&fault.place).map(|(link, _)| Action::Reset(link))
        }
        Effect::Link(LinkEffect::Cut | LinkEffect::Hold) => {
            link(&fault.place).map(|(link, ways)| Action::Hold(link, ways))
        }
        effect @ (Effect::Crash {
            leaves: Left::SizeOrData | Left::Chosen | Left::Nothing, ..
        }
        | Effect::Link(
            LinkEffect::Reset { told: false, .. }
            | LinkEffect::Slow { .. }
            | LinkEffect::Lose { .. }
            | LinkEffect::LoseHeartbeats { .. }
            | LinkEffect::Copy { .. }
            | LinkEffect::Delay { .. }
            | LinkEffect::Again { .. }
            | LinkEffect::Vanish,
        )
        | Effect::SlowServices { .. }
        | Effect::Storage(_)
        | Effect::Terminate { .. }
        | Effect::Command
        | Effect::Preempt { .. }
        | Effect::Clock(_)
        | Effect::Cluster(_)) => {
            unreachable!("{effect:?} is declared for real engines and has no action")
        }
    }
}

fn part(place: &HostPlace) -> Result<Part> {
    match place {
        HostPlace::Host(host) if host == "engine" => Ok(Part::Engine),
        HostPlace::Host(host) if host == "consumer" => Ok(Part::Consumer),
        _ => Err(Error::Setup(
            "only the engine and the consumer are separate processes: write \
                  node = \"engine\" or \"consumer\""
                .to_string(),
        )),
    }
}

/// The connection of a fault, and the ways of it that are hit.
fn link(place: &HostPlace) -> Result<(Link, [bool; 2])> {
    let wrong = "the only links are those of the source and of the consumer to the engine: \
                 write between = [\"engine\", \"consumer\"]";
    let HostPlace::Link { from, to, both_ways } = place else {
        return Err(Error::Setup(wrong.to_string()));
    };
    let ends = (from.first().map(String::as_str), to.first().map(String::as_str));
    let (client, way) = match ends {
        (Some("engine"), client) => (client, ANSWERS),
        (client, Some("engine")) => (client, REQUESTS),
        _ => (None, REQUESTS),
    };
    let mut ways = [*both_ways; 2];
    ways[way] = true;
    match client {
        Some("source") => Ok((Link::Source, ways)),
        Some("consumer") => Ok((Link::Consumer, ways)),
        _ => Err(Error::Setup(wrong.to_string())),
    }
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum State {
    Waiting,
    /// Until this instant, ns.
    On(u64),
    /// The engine was started again and does not answer yet.
    Returning,
    Over,
}

/// A fault during a run. Instants are ns since its start.
pub struct Fault {
    pub action: Action,
    pub state: State,
    pub injected: InjectedFault,
    /// Messages that were sent and never confirmed, when it began.
    pub unconfirmed: u64,
    /// Connections broken, or requests and answers held back, when it began.
    pub hits: u64,
    /// The process that it targets.
    pub process: Option<Identity>,
    /// Whether another consumer has been started in the place of the one that is paused.
    pub is_replaced: bool,
    /// How often the consumer exited between this fault and the next.
    pub consumer_exits: u32,
    at: HostAt,
    length: Option<u64>,
}

impl Fault {
    pub fn new(fault: &HostFault) -> Result<Fault> {
        let place = match &fault.place {
            HostPlace::Host(name) | HostPlace::Marked(name) => name.clone(),
            HostPlace::Link { from, to, both_ways } => {
                let arrow = if *both_ways { "<->" } else { "->" };
                format!("{} {arrow} {}", from.join(", "), to.join(", "))
            }
        };
        Ok(Fault {
            action: action(fault)?,
            state: State::Waiting,
            injected: InjectedFault { place, ..InjectedFault::default() },
            unconfirmed: 0,
            hits: 0,
            process: None,
            is_replaced: false,
            consumer_exits: 0,
            at: fault.at.clone(),
            length: fault.for_ns,
        })
    }

    /// Whether it begins now; `before` is the start of the fault before it.
    pub fn begins(&self, now: u64, before: Option<u64>) -> bool {
        let due = match self.at {
            HostAt::Instant(at) => at <= now,
            HostAt::After(wait) => before.is_some_and(|before| before + wait <= now),
            // Real processes set none.
            HostAt::Mark { .. } | HostAt::Point { .. } | HostAt::Step { .. } => false,
        };
        self.state == State::Waiting && due
    }

    /// Begins; one without a length lasts until the last input is due.
    pub fn begin(&mut self, now: u64, last_due: u64) {
        let until = self.length.map_or(last_due.max(now), |length| now + length);
        self.state = State::On(until);
        self.injected.at = Some(now);
    }

    pub fn is_on(&self) -> bool {
        matches!(self.state, State::On(_))
    }

    /// Whether a consumer has been paused for so long that it is replaced now.
    pub fn replaces(&self, now: u64, after: u64) -> bool {
        let is_late = self.injected.at.is_some_and(|at| at + after <= now);
        self.action == Action::Pause(Part::Consumer) && is_late && !self.is_replaced
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_core::faults::{self, ALL};

    #[test]
    fn each_fault_has_an_action_or_is_rejected_with_the_reason() {
        let host = HostPlace::Host("engine".into());
        let link = |from: &str, to: &str, both_ways| HostPlace::Link {
            from: vec![from.into()],
            to: vec![to.into()],
            both_ways,
        };
        let mut refused = 0;
        for entry in ALL {
            let place = match entry.place {
                faults::Place::Node => host.clone(),
                faults::Place::Link => link("consumer", "engine", true),
            };
            let settings = (entry.default)();
            let at = HostAt::Instant(0);
            let done = action(&HostFault {
                settings,
                place,
                at,
                for_ns: None,
                is_optional: false,
                draws: None,
            });
            refused += usize::from(done.is_err());
            if let Err(error) = done {
                let why = error.to_string();
                let start = format!("`{}` is not supported for real engines: ", entry.name);
                assert!(why.starts_with(&start), "{why}");
            }
        }
        assert_eq!(refused, ALL.len() - 5);
        assert_eq!(
            super::link(&link("engine", "source", false)),
            Ok((Link::Source, [false, true]))
        );
        let wrong = super::link(&link("source", "sink", true)).expect_err("there is no such link");
        let Error::Setup(wrong) = wrong else { panic!("the scenario is at fault: {wrong:?}") };
        assert!(wrong.contains("between = [\"engine\", \"consumer\"]"), "{wrong}");
    }
}
