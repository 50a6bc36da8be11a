//! Faults that find leaks: a request that is aborted while its handler runs, a client that vanishes,
//! and one fault that comes many times.
//!
//! A handler that loses one slot of its pool for each fault passes every run with a few faults. A
//! run here has one entry in its schedule, which hits more often than a usual pool has slots. Such
//! runs are long, so each is made only once, with the first seed.

use super::candidates::Aim;
use super::requests::{Request, requests};
use crate::subject::activity::Activity;
use aftermath_core::faults::{
    Abort, Effect, FaultEntry, FaultSettings, Left, LinkEffect, StorageEffect,
};
use aftermath_core::sorting::sort_by_key;
use aftermath_judge::plan::swarm::hosts::{Topology, end, host};
use aftermath_scenario::config::{FaultAt, FaultConfig, FaultPlace, Swarm};
use aftermath_scenario::values::{OneOrMore, Time};
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// A fault that hits every request lasts for about this many of them: a pool of 100, and a margin.
const REQUESTS: u64 = 150;
/// The longest fault, as in the other aims. A longer outage makes back-offs outlast `drain_within`.
const LONGEST: Nanos = 3 * SECOND;
/// The longest time for which the clients of a workload abort. They have no back-off to outlast.
const LONGEST_FOR_CLIENTS: Nanos = 10 * SECOND;
/// How often a crash or a reset is repeated: a pool of 32, and a margin.
const TIMES: u64 = 40;

/// The length of each repetition of a fault, and the time from one start to the next.
#[derive(Clone, Copy)]
struct Rhythm {
    for_ns: Nanos,
    every_ns: Nanos,
}

const CRASHES: Rhythm = Rhythm { for_ns: 50 * MILLISECOND, every_ns: 250 * MILLISECOND };
const RESETS: Rhythm = Rhythm { for_ns: MILLISECOND, every_ns: 100 * MILLISECOND };

/// The faults for a run without any, in the order in which they are tried. Repetitions alternate
/// with single faults.
pub fn faults(
    run: &Activity,
    swarm: &Swarm,
    latency_ns: Nanos,
    lets_clients_vanish: bool,
) -> VecDeque<(Aim, FaultConfig)> {
    let topology = run.topology().targeted(swarm);
    let requests = requests(run, latency_ns);
    let mut planner =
        Planner { run, swarm, topology: &topology, single: Vec::new(), repeated: Vec::new() };
    let routes = routes(run, &topology, &requests);
    if lets_clients_vanish {
        for route in routes.iter().filter(|route| route.is_from_outside) {
            planner.add_vanishing(route);
        }
    }
    for kind in swarm.kinds() {
        planner.add_kind(kind, &routes, &requests);
    }
    // A user who has lowered `at_most_faults` expects a service to get few faults.
    if swarm.most < Swarm::default().most {
        planner.repeated.clear();
    }
    let mut repeated = by_rank(planner.repeated);
    let mut single = by_rank(planner.single);
    let mut faults = VecDeque::new();
    while !repeated.is_empty() || !single.is_empty() {
        faults.extend(repeated.pop_front().map(|fault| (Aim::Repetition, fault)));
        faults.extend(single.pop_front().map(|fault| (Aim::Request, fault)));
    }
    faults
}

fn by_rank(mut ranked: Vec<(usize, FaultConfig)>) -> VecDeque<FaultConfig> {
    sort_by_key(&mut ranked, |(rank, _)| *rank);
    ranked.into_iter().map(|(_, fault)| fault).collect()
}

/// The requests from one host to another, or from all clients of a workload to one host.
struct Route {
    place: FaultPlace,
    /// Whether the senders belong to the test, and not to the service.
    is_from_outside: bool,
    /// At least one.
    requests: Vec<Request>,
}

/// The routes that faults may hit, those from the outside first.
fn routes(run: &Activity, topology: &Topology, requests: &[Request]) -> Vec<Route> {
    let mut by_ends = BTreeMap::<_, Vec<Request>>::new();
    for request in requests {
        let link = (run.hosts[request.client].clone(), run.hosts[request.server].clone());
        if topology.links.contains_key(&link) {
            let is_of_workload = request.client >= run.nodes && !run.has_source;
            let sender = if is_of_workload { run.nodes } else { request.client };
            by_ends.entry((sender, request.server)).or_default().push(*request);
        }
    }
    let mut routes = Vec::new();
    for ((sender, server), requests) in by_ends {
        let clients: BTreeSet<usize> = requests.iter().map(|request| request.client).collect();
        let mut from: Vec<_> = clients.iter().map(|client| end(&run.hosts[*client])).collect();
        let to = end(&run.hosts[server]);
        let place = if from.len() == 1 {
            FaultPlace::OneWay { from: from.remove(0), to }
        } else {
            FaultPlace::GroupsOneWay { from: OneOrMore::More(from), to: OneOrMore::One(to) }
        };
        routes.push(Route { place, is_from_outside: sender >= run.nodes, requests });
    }
    sort_by_key(&mut routes, |route| !route.is_from_outside);
    routes
}

/// Collects faults, each with its rank: the lowest is tried first.
struct Planner<'a> {
    run: &'a Activity,
    swarm: &'a Swarm,
    topology: &'a Topology,
    single: Vec<(usize, FaultConfig)>,
    repeated: Vec<(usize, FaultConfig)>,
}

impl Planner<'_> {
    /// The rank of the faults that abort nothing. They follow the likeliest aborts.
    const OTHER_RANK: usize = 1;

    fn add_kind(&mut self, kind: &FaultEntry, routes: &[Route], requests: &[Request]) {
        let settings = (kind.default)().with_disk_options();
        let nodes = self.topology.nodes_for(kind);
        let mut faults = Vec::new();
        match settings.effect() {
            Effect::Link(LinkEffect::Reset { .. }) => {
                for route in routes {
                    self.add_aborts(route);
                    faults.extend(self.series(&settings, &route.place, &route.requests, RESETS));
                }
            }
            // Each call of the service to another host runs into its timeout.
            Effect::Link(LinkEffect::Cut) => {
                for route in routes.iter().filter(|route| !route.is_from_outside) {
                    faults.push(self.lasting(&settings, &route.place, &route.requests, LONGEST));
                }
            }
            Effect::Storage(StorageEffect::FailMidway { .. }) => {
                for node in nodes {
                    faults.push(self.lasting(&settings, &host(node), requests, LONGEST));
                }
            }
            // A crash frees all that its own process has leaked, so it takes a second node.
            Effect::Crash { leaves: Left::Written, .. } if self.run.nodes > 1 => {
                for node in nodes {
                    faults.extend(self.series(&settings, &host(node), requests, CRASHES));
                }
            }
            _ => {}
        }
        self.repeated.extend(faults.into_iter().map(|fault| (Self::OTHER_RANK, fault)));
    }

    /// Aborts a typical and the slowest request of a route at each of their steps, and then all
    /// requests at the same steps.
    fn add_aborts(&mut self, route: &Route) {
        let mut by_length = route.requests.clone();
        sort_by_key(&mut by_length, |request| request.handled_in);
        // The exchanges that are answered at once may be handshakes, so they are not typical.
        let instant = by_length.partition_point(|request| request.handled_in == 0);
        let slowest = by_length[by_length.len() - 1];
        let typical = *by_length.get((instant + by_length.len()) / 2).unwrap_or(&slowest);
        let has_recorded = route.is_from_outside && !self.run.has_source;
        let longest = if has_recorded { LONGEST_FOR_CLIENTS } else { LONGEST };
        let mut tried = Vec::new();
        for request in [typical, slowest] {
            for after_ns in request.abort_delays(self.run) {
                if tried.contains(&after_ns) {
                    continue;
                }
                // The likeliest delays come first.
                let rank = tried.len();
                for closes in [false, true] {
                    let settings = FaultSettings::aborting(Abort { after_ns, closes });
                    let all = self.lasting(&settings, &route.place, &route.requests, longest);
                    let at = FaultAt::Instant(Time(request.sent_at.max(self.swarm.span().start)));
                    let one =
                        FaultConfig { at, for_ns: Some(after_ns + MILLISECOND), ..all.clone() };
                    self.repeated.push((rank, all));
                    self.single.push((rank, one));
                }
                tried.push(after_ns);
            }
        }
    }

    /// Lets the client of one request vanish. Many at once could keep a correct server busy with its
    /// timeouts for longer than a run waits. The nodes of a service vanish anyway when they lose power.
    fn add_vanishing(&mut self, route: &Route) {
        let brief =
            self.lasting(&FaultSettings::vanishing(), &route.place, &route.requests, MILLISECOND);
        let start = self.start(&route.requests);
        let later = route.requests.iter().filter(|request| request.sent_at >= start);
        // A server holds something else for a client that has said nothing yet than for one that it
        // has answered.
        for is_first in [true, false] {
            if let Some(request) = later.clone().find(|request| request.is_first == is_first) {
                let at = FaultAt::Instant(Time(request.sent_at));
                self.single.push((0, FaultConfig { at, ..brief.clone() }));
            }
        }
    }

    /// The start of a long fault. It spares the first request, so that the run shows a service
    /// that has worked.
    fn start(&self, requests: &[Request]) -> Nanos {
        let first_done = requests.first().map_or(0, |first| first.arrived_at + first.handled_in);
        let later = requests.iter().map(|request| request.sent_at).find(|at| *at > first_done);
        later.unwrap_or(first_done).max(self.swarm.span().start)
    }

    /// A fault that lasts until [`REQUESTS`] have come at the rate of these, but at most `longest`.
    fn lasting(
        &self,
        settings: &FaultSettings,
        place: &FaultPlace,
        requests: &[Request],
        longest: Nanos,
    ) -> FaultConfig {
        let times = requests.iter().map(|request| request.sent_at);
        let span = times.clone().max().unwrap_or(0) - times.min().unwrap_or(0);
        let needed = match requests.len() as u64 {
            0 | 1 => longest,
            count => (span * REQUESTS / (count - 1)).next_multiple_of(MILLISECOND),
        };
        // The last of the requests must have time to be handled, or aborted.
        let handling = requests.iter().map(|request| request.handled_in).max().unwrap_or(0);
        FaultConfig {
            settings: settings.clone(),
            place: place.clone(),
            at: FaultAt::Instant(Time(self.start(requests))),
            for_ns: Some((needed + handling + MILLISECOND).min(longest)),
            draws: None,
            is_optional: false,
            per_month: None,
        }
    }

    /// A fault that is repeated [`TIMES`], or until the inputs end; `None` if they end too soon.
    fn series(
        &self,
        settings: &FaultSettings,
        place: &FaultPlace,
        requests: &[Request],
        rhythm: Rhythm,
    ) -> Option<FaultConfig> {
        let first = self.start(requests);
        // A workload goes on until its faults are over.
        let busy_until = if self.run.has_source { self.run.active_until } else { Nanos::MAX };
        let times = busy_until.saturating_sub(first).div_ceil(rhythm.every_ns).min(TIMES) as u32;
        (times > 1).then(|| FaultConfig {
            settings: settings.clone(),
            place: place.clone(),
            at: FaultAt::Repeated { first: Time(first), every: Time(rhythm.every_ns), times },
            for_ns: Some(rhythm.for_ns),
            draws: None,
            is_optional: false,
            per_month: None,
        })
    }
}
