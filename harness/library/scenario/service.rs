//! A service of one's own under faults, without a scenario file.

use super::Scenario;
use crate::{Guarantee, Results, System};
use aftermath_harness::ServiceEntry;
use aftermath_harness::faults::{self, Place};
use aftermath_service::Service;
use std::fmt::Write;
use std::ops::Range;
use std::sync::Arc;

/// A service that scenario files can name, without variants and without a summary:
///
/// ```ignore
/// const VARIANTS: &[&str] = &["safe", "fast"];
/// let queue = ServiceEntry { variants: VARIANTS, ..service("queue", system) };
/// cli::main(&Registry::built_in().with_service(queue))
/// ```
///
/// Call it at the beginning of `main`: each run is made in a new process, which is this program,
/// started again.
pub fn service(
    name: &'static str,
    system: impl Fn(&mut System) + Send + Sync + 'static,
) -> ServiceEntry {
    let hosts = Arc::new(Service::new(name, system));
    ServiceEntry { name, summary: "", variants: &[], hosts }
}

impl Scenario {
    /// A scenario about a service of your own, in the place of a file. `system` names its hosts,
    /// the client that hands inputs over and the sink that sees the outputs.
    ///
    /// Each run is made in a new process, which is this test, started again: it must come to this
    /// call before it runs another service.
    pub fn service(
        name: &'static str,
        system: impl Fn(&mut System) + Send + Sync + 'static,
    ) -> ServiceScenario {
        Scenario::of(service(name, system))
    }

    /// The same with all variants of a service.
    pub fn of(service: ServiceEntry) -> ServiceScenario {
        ServiceScenario::new(service)
    }
}

/// A scenario about a service. It becomes the text of a scenario file, so its settings mean the
/// same as there, and mistakes are told with their line.
#[derive(Clone, Debug)]
pub struct ServiceScenario {
    service: ServiceEntry,
    claims: Guarantee,
    /// How many, and how many a second.
    inputs: (u64, u64),
    faults: String,
    seeds: Range<u64>,
}

impl ServiceScenario {
    fn new(service: ServiceEntry) -> ServiceScenario {
        ServiceScenario {
            service,
            claims: Guarantee::default(),
            inputs: (1000, 500),
            faults: String::new(),
            seeds: 0..10,
        }
    }

    /// What the service promises about each input that it has accepted; exactly once, if this is
    /// left out.
    #[must_use]
    pub fn claims(self, claims: Guarantee) -> ServiceScenario {
        ServiceScenario { claims, ..self }
    }

    /// Hands over so many inputs, so many a second; 1000 and 500, if this is left out. The first
    /// one comes half a second after the hosts have been started.
    #[must_use]
    pub fn inputs(self, number: u64, per_s: u64) -> ServiceScenario {
        ServiceScenario { inputs: (number, per_s), ..self }
    }

    /// Adds a fault: one of `aftermath list faults`, where it strikes, when it begins and how long
    /// it lasts.
    ///
    /// - `place`: a host, a mark (then the host that has set it last), or the links between two
    ///   hosts: `"a <-> b"`, or one way `"a -> b"`.
    /// - `at`: an instant such as `"1s"`; `"500ms..1500ms"`, of which each seed draws one; or a
    ///   mark, when a host sets it.
    ///
    /// # Panics
    /// When a fault of links names a host, or a fault of hosts a link.
    #[must_use]
    #[track_caller]
    pub fn fault(self, kind: &str, place: &str, at: &str, lasts: &str) -> ServiceScenario {
        self.fault_with(kind, place, at, lasts, "")
    }

    /// Adds a fault with settings, written as in a file: `"port = 7001, probability = '80%'"`.
    ///
    /// # Panics
    /// As [`fault`](Self::fault).
    #[must_use]
    #[track_caller]
    pub fn fault_with(
        mut self,
        kind: &str,
        place: &str,
        at: &str,
        lasts: &str,
        settings: &str,
    ) -> ServiceScenario {
        let entry = faults::ALL.iter().find(|entry| entry.name == kind);
        let is_link = place.contains("->");
        match entry.map(|entry| entry.place) {
            Some(Place::Link) if !is_link => {
                panic!("`{kind}` hits the link between two hosts: write \"{place} <-> OTHER\"")
            }
            Some(Place::Node) if is_link => panic!("`{kind}` hits a host: name one, not a link"),
            _ => {}
        }
        let ends = |(from, to): (&str, &str)| (from.trim().to_string(), to.trim().to_string());
        let place = match (place.split_once("<->").map(ends), place.split_once("->").map(ends)) {
            (Some((a, b)), _) => format!("between = [{a:?}, {b:?}]"),
            (None, Some((from, to))) => format!("from = {from:?}, to = {to:?}"),
            (None, None) => format!("node = {place:?}"),
        };
        let at = match at.split_once("..") {
            Some((from, to)) => format!("{{ between = [{from:?}, {to:?}] }}"),
            None if at.starts_with(|c: char| c.is_ascii_digit()) => format!("{at:?}"),
            None => format!("{{ mark = {at:?} }}"),
        };
        let table = if settings.is_empty() { place } else { format!("{place}, {settings}") };
        let _ = write!(
            self.faults,
            "\n[[fault]]\n{kind} = {{ {table} }}\nat = {at}\nfor = {lasts:?}\n"
        );
        self
    }

    /// Runs these seeds; the first ten, if this is left out.
    ///
    /// # Panics
    /// When there is no seed in them.
    #[must_use]
    #[track_caller]
    pub fn seeds(self, seeds: Range<u64>) -> ServiceScenario {
        assert!(!seeds.is_empty(), "no seed is in {seeds:?}; the first 20 are 0..20");
        ServiceScenario { seeds, ..self }
    }

    /// The scenario as a file would have it.
    pub fn text(&self) -> String {
        let (name, claims, (tuples, rate)) = (self.service.name, self.claims.name(), self.inputs);
        let input = format!("generated = {{ tuples = {tuples}, keys = 1 }}\nrate_per_s = {rate}");
        let service = format!("name = {name:?}\nclaims = \"{claims}\"");
        format!("[service]\n{service}\n\n[input]\n{input}\n{}", self.faults)
    }

    /// Makes all runs, on all cores, and compares each with the same run without faults. The
    /// variable `AFTERMATH_SEED` replaces the seeds by one.
    ///
    /// # Panics
    /// When a setting is wrong; when nothing comes out although nothing fails; when two runs of the
    /// same seed differ.
    #[track_caller]
    pub fn run(&self) -> Results {
        let scenario = Scenario { text: Some(self.text()), ..Scenario::load(self.service.name) };
        scenario.with_service(self.service.clone()).seeds(self.seeds.clone()).run()
    }
}
