//! A fault during a run: when it is on, the hosts and links that it hits, and its effects.

use super::ms;
use aftermath_core::faults::{self, Effect, LinkEffect, Place};
use aftermath_core::hosts::{
    Capabilities, Feature, HostAt, HostFault, HostMark, HostPlace, Struck,
};
use aftermath_systems::protocol::MILLISECOND;

pub(crate) struct Fault {
    pub effect: Effect,
    written: HostFault,
    place: Option<Hit>,
    state: State,
    /// Each effect that it had, and how often if that can be counted.
    effects: Vec<(String, Option<u64>)>,
}

/// Hosts by their number.
enum Hit {
    Host(usize),
    Link { from: Vec<usize>, to: Vec<usize>, both_ways: bool },
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Waiting,
    /// Since this ms, and until that one if its end is known.
    On(u64, Option<u64>),
    Over(u64, u64),
}

impl Fault {
    /// # Errors
    /// When a service cannot have this fault, or its place is not in the system.
    pub fn new(fault: &HostFault, hosts: &[String]) -> Result<Fault, String> {
        let (effect, entry) = (fault.settings.effect(), faults::of(fault.settings.kind()));
        let name = entry.name;
        let feature = Feature::fault(&fault.settings);
        Capabilities::SERVICES.require(feature).map_err(|error| error.to_string())?;
        let is_link = matches!(fault.place, HostPlace::Link { .. });
        if is_link != (entry.place == Place::Link) {
            let place = if is_link { "a host" } else { "the link between hosts" };
            return Err(format!("`{name}` applies to {place}: change its target"));
        }
        let number = |host: &String| {
            let found = hosts.iter().position(|known| known == host);
            let hosts = hosts.join(", ");
            found.ok_or_else(|| format!("`{name}` targets `{host}`, but the hosts are {hosts}"))
        };
        let numbers = |hosts: &[String]| hosts.iter().map(number).collect::<Result<Vec<_>, _>>();
        let place = match &fault.place {
            HostPlace::Host(host) => Some(Hit::Host(number(host)?)),
            HostPlace::Marked(_) => None,
            HostPlace::Link { from, to, both_ways } => {
                Some(Hit::Link { from: numbers(from)?, to: numbers(to)?, both_ways: *both_ways })
            }
        };
        if let (Some(Hit::Host(host)), Effect::Crash { .. }) = (&place, effect)
            && *host + 2 >= hosts.len()
        {
            return Err(format!(
                "`{name}` targets `{}`, which sends the inputs or records the outputs, so nothing \
                 could be judged; target a host of the service",
                hosts[*host]
            ));
        }
        let (written, state, effects) = (fault.clone(), State::Waiting, Vec::new());
        Ok(Fault { effect, written, place, state, effects })
    }

    /// Whether it begins at this ms. `before` is the start of the fault before it.
    pub fn begins(
        &mut self,
        now: u64,
        before: Option<u64>,
        marks: &[HostMark],
        hosts: &[String],
    ) -> bool {
        if self.state != State::Waiting {
            return false;
        }
        let due = match &self.written.at {
            HostAt::Instant(at) => ms(*at) <= now,
            HostAt::After(wait) => before.is_some_and(|before| before + ms(*wait) <= now),
            HostAt::Mark { name, host, nth } => {
                let counts = |mark: &&HostMark| {
                    mark.name == *name && host.as_ref().is_none_or(|host| *host == mark.host)
                };
                marks.iter().filter(counts).count() as u64 >= *nth
            }
        };
        if let (true, HostPlace::Marked(name)) = (due, &self.written.place) {
            let last = marks.iter().rfind(|mark| mark.name == *name);
            let host = last.and_then(|mark| hosts.iter().position(|host| *host == mark.host));
            self.place = host.map(Hit::Host);
        }
        let begins = due && self.place.is_some();
        if begins {
            self.state = State::On(now, self.written.for_ns.map(|length| now + ms(length)));
        }
        begins
    }

    /// Whether it ends at this ms. One without a length ends when everything else is over.
    pub fn ends(&mut self, now: u64, rest_is_over: bool) -> bool {
        let State::On(from, until) = self.state else { return false };
        let ends = until.map_or(rest_is_over, |until| until <= now);
        if ends {
            self.state = State::Over(from, now);
        }
        ends
    }

    pub fn is_on(&self) -> bool {
        matches!(self.state, State::On(..))
    }

    pub fn started(&self) -> Option<u64> {
        match self.state {
            State::Waiting => None,
            State::On(from, _) | State::Over(from, _) => Some(from),
        }
    }

    /// Whether it is sure to begin, if it has not yet. A mark may never come. `before`: whether the
    /// fault before it is.
    pub fn will_begin(&self, before: bool) -> bool {
        let due = match self.written.at {
            HostAt::Instant(_) => true,
            HostAt::After(_) => before,
            HostAt::Mark { .. } => false,
        };
        self.state != State::Waiting || due && self.place.is_some()
    }

    /// Whether it is on and has an end of its own.
    pub fn will_end(&self) -> bool {
        matches!(self.state, State::On(_, Some(_)))
    }

    /// Whether it keeps the process of this host from running in this ms.
    pub fn stops(&self, host: usize, now: u64) -> bool {
        let stops = match self.effect {
            Effect::Pause { .. } => true,
            Effect::SlowServices { times } => !now.is_multiple_of(times),
            _ => false,
        };
        stops && self.is_on() && self.host() == Some(host)
    }

    pub fn host(&self) -> Option<usize> {
        match self.place {
            Some(Hit::Host(host)) => Some(host),
            _ => None,
        }
    }

    /// The hosts whose processes may notice it.
    pub fn hosts(&self) -> Vec<usize> {
        match &self.place {
            Some(Hit::Host(host)) => vec![*host],
            Some(Hit::Link { from, to, .. }) => [&from[..], &to[..]].concat(),
            None => Vec::new(),
        }
    }

    /// Its effect on packets from one host to another, if it is on and about them.
    pub fn on_link(&self, a: usize, b: usize) -> Option<LinkEffect> {
        let (Effect::Link(effect), Some(Hit::Link { from, to, both_ways })) =
            (self.effect, &self.place)
        else {
            return None;
        };
        let about = |a, b| from.contains(&a) && to.contains(&b);
        (self.is_on() && (about(a, b) || *both_ways && about(b, a))).then_some(effect)
    }

    /// It had this effect so many more times.
    pub fn had(&mut self, effect: &str, times: u64) {
        match self.effects.iter_mut().find(|(known, _)| known == effect) {
            Some((_, known)) => *known = known.map(|known| known + times),
            None if times > 0 => self.effects.push((effect.to_string(), Some(times))),
            None => {}
        }
    }

    /// It had this effect, which is not counted.
    pub fn did(&mut self, effect: impl Into<String>) {
        let effect = effect.into();
        if !self.effects.iter().any(|(known, _)| *known == effect) {
            self.effects.push((effect, None));
        }
    }

    pub fn struck(&self, hosts: &[String]) -> Struck {
        let place = match (&self.place, &self.written.place) {
            (Some(Hit::Host(host)), _) => hosts[*host].clone(),
            (_, HostPlace::Link { from, to, both_ways }) => {
                let arrow = if *both_ways { "<->" } else { "->" };
                format!("{} {arrow} {}", from.join(", "), to.join(", "))
            }
            (_, HostPlace::Marked(place) | HostPlace::Host(place)) => place.clone(),
        };
        let told = |(effect, times): &(String, Option<u64>)| match times {
            Some(times) => format!("{effect}: {times}"),
            None => effect.clone(),
        };
        let (at, until) = match self.state {
            State::Waiting => (None, 0),
            State::On(from, until) => (Some(from), until.unwrap_or(from)),
            State::Over(from, until) => (Some(from), until),
        };
        Struck {
            at: at.map(|at| at * MILLISECOND),
            until: until * MILLISECOND,
            place,
            effects: self.effects.iter().map(told).collect(),
        }
    }
}
