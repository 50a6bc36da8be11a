//! Builds a scenario for your service in code, without a scenario file.

mod cases;
mod explore;
mod input;
mod progress;

pub use explore::Exploration;

use super::Scenario;
use super::expect::Expect;
use super::fault::{At, Fault};
use super::values::{Keys, duration, string, strings};
use super::workload::Workload;
use crate::checker::with_checker;
use crate::{Guarantee, Results, System};
use aftermath_core::check::{Operation, Verdict};
use aftermath_core::faults::{self, Place};
use aftermath_core::{OptionDoc, OptionKind, Options, ServiceEntry};
use aftermath_service::Service;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

/// Defines a service that scenario files can name, without variants or a summary.
///
/// ```no_run
/// # use aftermath_sim as aftermath;
/// use aftermath::{Registry, ServiceEntry, System, service};
/// # fn system(_: &mut System) {}
///
/// const VARIANTS: &[&str] = &["safe", "fast"];
/// let queue = ServiceEntry { variants: VARIANTS, ..service("queue", system) };
/// let registry = Registry::built_in().with_service(queue);
/// ```
///
/// Pass the entry to [`Scenario::of`], or the registry to `cli::main` of the package
/// `aftermath-test`. Call this function at the start of `main`, because each run re-executes the
/// program in a subprocess.
pub fn service(
    name: &'static str,
    system: impl Fn(&mut System) + Send + Sync + 'static,
) -> ServiceEntry {
    service_with_options(name, &[], system)
}

/// As [`service`], with options that scenarios set under `service.options`, and tests with
/// [`ServiceScenario::option`].
///
/// ```no_run
/// # use aftermath_sim as aftermath;
/// use aftermath::{OptionDoc, OptionKind, System, service_with_options};
///
/// const OPTIONS: &[OptionDoc] = &[OptionDoc {
///     name: "replicas",
///     kind: OptionKind::Number(1, 9),
///     default: "3",
///     doc: "The number of replicas.",
/// }];
/// let store = service_with_options("store", OPTIONS, |system: &mut System| {
///     for replica in 0..system.options().number("replicas") {
///         // system.host(…)
///     }
/// });
/// ```
pub fn service_with_options(
    name: &'static str,
    options: &'static [OptionDoc],
    system: impl Fn(&mut System) + Send + Sync + 'static,
) -> ServiceEntry {
    let hosts = Arc::new(Service::configurable(name, options, system));
    ServiceEntry { name, summary: "", variants: &[], hosts }
}

/// As [`service_with_options`]. `warning` looks at the options of each case, and says if they are
/// valid but probably not intended. That is printed when a scenario file is read.
pub fn service_with_warning(
    name: &'static str,
    options: &'static [OptionDoc],
    warning: fn(&Options) -> Option<String>,
    system: impl Fn(&mut System) + Send + Sync + 'static,
) -> ServiceEntry {
    let hosts = Arc::new(Service::configurable(name, options, system).with_warning(warning));
    ServiceEntry { name, summary: "", variants: &[], hosts }
}

impl Scenario {
    /// Starts building a scenario for your service, without a file. `system` declares the hosts,
    /// the client that sends inputs and the sink that observes outputs.
    ///
    /// Each run re-executes the test in a subprocess, so the test must reach this call before it
    /// runs another service.
    pub fn service(
        name: &'static str,
        system: impl Fn(&mut System) + Send + Sync + 'static,
    ) -> ServiceScenario {
        Scenario::of(service(name, system))
    }

    /// Like [`Scenario::service`], for all variants of a service entry.
    pub fn of(service: ServiceEntry) -> ServiceScenario {
        ServiceScenario::new(service)
    }
}

/// A builder of a scenario for a service. It generates the [text](Self::text) of a scenario file,
/// so settings mean the same as in a file, and errors refer to lines of that text.
#[derive(Clone, Debug)]
pub struct ServiceScenario {
    service: ServiceEntry,
    /// The top-level keys about the whole scenario.
    header: Keys,
    /// The top-level keys that a case can set.
    run: Keys,
    /// The keys of `[service]`.
    settings: Keys,
    input: Keys,
    /// Whether `input` has more than its defaults.
    sets_input: bool,
    workload: Option<Workload>,
    /// The numbers of generated inputs and of their keys.
    generated: (u64, u32),
    /// The keys of each `[[fault]]`.
    faults: Vec<String>,
    expect: Option<Expect>,
    cases: Vec<cases::Case>,
    seeds: Range<u64>,
}

impl ServiceScenario {
    fn new(service: ServiceEntry) -> ServiceScenario {
        let empty = ServiceScenario {
            header: Keys::default(),
            run: Keys::default(),
            settings: Keys::default().with("name", string(service.name)),
            input: Keys::default(),
            sets_input: false,
            workload: None,
            generated: (0, 1),
            faults: Vec::new(),
            expect: None,
            cases: Vec::new(),
            seeds: 0..10,
            service,
        };
        let scenario = empty.claims(Guarantee::default()).inputs(1000, 500);
        ServiceScenario { sets_input: false, ..scenario }
    }

    /// The guarantee that the service claims for each accepted input or acknowledged write; exactly
    /// once by default.
    #[must_use]
    pub fn claims(mut self, claims: Guarantee) -> ServiceScenario {
        self.settings.set("guarantee", string(claims.name()));
        self
    }

    /// Has the system's [clients](System::clients) run a workload instead of sending inputs. Each
    /// run is then judged by its history, and there is no reference run.
    #[must_use]
    pub fn workload(self, workload: impl Into<Workload>) -> ServiceScenario {
        ServiceScenario { workload: Some(workload.into()), ..self }
    }

    /// Judges each history with this function instead of the checker of the workload's model.
    /// Recovery and `single_leader` are still checked.
    ///
    /// ```
    /// # use aftermath_sim as aftermath;
    /// use aftermath::history::{Operation, Verdict};
    ///
    /// fn never_negative(history: &[Operation]) -> Verdict {
    ///     let balance = |operation: &Operation| operation.result()?.as_int();
    ///     match history.iter().position(|operation| balance(operation).is_some_and(|n| n < 0)) {
    ///         Some(index) => Verdict::invalid("a balance was negative", vec![index]),
    ///         None => Verdict::Valid,
    ///     }
    /// }
    /// # let _ = |scenario: aftermath::ServiceScenario| scenario.checker(never_negative);
    /// ```
    #[must_use]
    pub fn checker(
        self,
        checker: impl Fn(&[Operation]) -> Verdict + Send + Sync + 'static,
    ) -> ServiceScenario {
        ServiceScenario { service: with_checker(self.service, checker), ..self }
    }

    /// The scenario's name in tables and records; by default that of the service.
    #[must_use]
    pub fn name(mut self, name: &str) -> ServiceScenario {
        self.header.set("name", string(name));
        self
    }

    /// A description of the scenario.
    #[must_use]
    pub fn about(mut self, about: &str) -> ServiceScenario {
        self.header.set("about", string(about));
        self
    }

    /// Runs only these variants of the service.
    #[must_use]
    pub fn variants(mut self, variants: &[&str]) -> ServiceScenario {
        self.settings.set("variants", strings(variants));
        self
    }

    /// Sets an option that the service has [declared](service_with_options), as a scenario file
    /// writes it: `.option("lease", "2s")`, `.option("replicas", 5)`.
    #[must_use]
    pub fn option(mut self, name: &str, value: impl ToString) -> ServiceScenario {
        let text = value.to_string();
        let options = self.service.hosts.options();
        let is_number = |option: &OptionDoc| {
            option.name == name && matches!(option.kind, OptionKind::Number(..))
        };
        let value = match text.parse::<u64>() {
            Ok(number) if options.iter().any(is_number) => number.to_string(),
            _ => string(&text),
        };
        self.settings.set(&format!("options.{}", string(name)), value);
        self
    }

    /// Declares that the service drops some inputs on purpose. Otherwise each accepted input must
    /// have an output in the reference run.
    #[must_use]
    pub fn filters(mut self) -> ServiceScenario {
        self.settings.set("filters", true);
        self
    }

    /// Declares that the service combines several inputs into one output, which carries the id of
    /// one of them.
    #[must_use]
    pub fn aggregates(mut self) -> ServiceScenario {
        self.settings.set("aggregates", true);
        self
    }

    /// The time from the start of the hosts to the first input or call; 500 ms by default.
    #[must_use]
    pub fn warm_up(mut self, time: Duration) -> ServiceScenario {
        self.settings.set("warm_up", duration(time));
        self
    }

    /// The timeout after which an unanswered input counts as rejected; 10 s by default. In a
    /// workload, the timeout after which the outcome of a call is unknown; 1 s by default.
    #[must_use]
    pub fn patience(mut self, timeout: Duration) -> ServiceScenario {
        self.settings.set("patience", duration(timeout));
        self
    }

    /// Ends a run when no output has arrived for `time`. By default that is 65 s of virtual time,
    /// or 130 s while an accepted input has no output. In a workload, this limits the time for the
    /// final read, which is 130 s by default. A service always gets 130 s to serve a new client.
    #[must_use]
    pub fn drain_within(mut self, time: Duration) -> ServiceScenario {
        self.run.set("drain_within", duration(time));
        self
    }

    /// The one-way latency between hosts; 1 ms by default.
    #[must_use]
    pub fn latency(mut self, latency: Duration) -> ServiceScenario {
        self.run.set("network", Keys::default().with("latency", duration(latency)).inline());
        self
    }

    /// Adds expectations that runs must meet in addition to the claimed guarantee. A new bound of
    /// the same quantity replaces the old one.
    #[must_use]
    pub fn expect(mut self, expect: Expect) -> ServiceScenario {
        self.expect.get_or_insert_default().0.extend(expect.0);
        self
    }

    /// Injects a fault at an instant, in a time range, or as [`At`] says.
    #[must_use]
    pub fn inject(mut self, fault: Fault, at: impl Into<At>) -> ServiceScenario {
        self.faults.push(fault.text(&at.into()));
        self
    }

    /// Injects a fault given as strings: its kind from `aftermath list faults`, its target, its
    /// start and its duration. [`inject`](Self::inject) is the typed form.
    ///
    /// - `place`: a host, a mark (then the host that has set it last), or the links between two
    ///   hosts: `"a <-> b"`, or one way `"a -> b"`. An end can be a group: `"a, b <-> c"`.
    /// - `at`: an instant such as `"1s"`; `"500ms..1500ms"`, a range from which each seed picks an
    ///   instant; a mark, to start when a host sets it; or a table as in a file, such as
    ///   `"{ send = 12 }"`.
    /// - `lasts`: a duration, or empty for a fault that lasts until the last input is due.
    ///
    /// # Panics
    /// If a link fault targets a host, or a host fault targets a link.
    #[must_use]
    #[track_caller]
    pub fn fault(self, kind: &str, place: &str, at: &str, lasts: &str) -> ServiceScenario {
        self.fault_with(kind, place, at, lasts, "")
    }

    /// Like [`fault`](Self::fault), with settings written as in a file:
    /// `"port = 7001, probability = '80%'"`.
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
                panic!("`{kind}` targets the link between two hosts: write \"{place} <-> OTHER\"")
            }
            Some(Place::Node) if is_link => panic!("`{kind}` targets a host: name one, not a link"),
            _ => {}
        }
        let ends = |(from, to)| (link_end(from), link_end(to));
        let place = match (place.split_once("<->").map(ends), place.split_once("->").map(ends)) {
            (Some((a, b)), _) => format!("between = [{a}, {b}]"),
            (None, Some((from, to))) => format!("from = {from}, to = {to}"),
            (None, None) => format!("node = {place:?}"),
        };
        let at = match at.split_once("..") {
            _ if at.starts_with('{') => at.to_string(),
            Some((from, to)) => format!("{{ between = [{from:?}, {to:?}] }}"),
            None if at.starts_with(|c: char| c.is_ascii_digit()) => format!("{at:?}"),
            None => format!("{{ mark = {at:?} }}"),
        };
        let lasts = if lasts.is_empty() { String::new() } else { format!("for = {lasts:?}\n") };
        let table = if settings.is_empty() { place } else { format!("{place}, {settings}") };
        let start = super::fault::start_line(kind, &at);
        self.faults.push(format!("{kind} = {{ {table} }}\n{start}{lasts}"));
        self
    }

    /// Runs these seeds; `0..10` by default.
    ///
    /// # Panics
    /// If the range is empty.
    #[must_use]
    #[track_caller]
    pub fn seeds(self, seeds: Range<u64>) -> ServiceScenario {
        assert!(!seeds.is_empty(), "the seed range {seeds:?} is empty; for 20 seeds, write 0..20");
        ServiceScenario { seeds, ..self }
    }

    /// The scenario as the text of a TOML file.
    pub fn text(&self) -> String {
        let top = self.header.lines() + &self.run.lines() + &self.expect_line();
        let tables = self.tables().map(|(name, keys)| format!("[{name}]\n{}", keys.lines()));
        let tables = tables.collect::<Vec<_>>().join("\n");
        format!("{top}{tables}{}{}", self.fault_tables("fault"), self.case_tables(""))
    }

    /// The tables that a case replaces. An input that was set stays beside a workload, so that it
    /// is rejected instead of ignored.
    fn tables(&self) -> impl Iterator<Item = (&'static str, &Keys)> {
        let input = (self.workload.is_none() || self.sets_input).then_some(("input", &self.input));
        let workload = self.workload.as_ref().map(|workload| ("workload", &workload.0));
        [("service", &self.settings)].into_iter().chain(input).chain(workload)
    }

    fn expect_line(&self) -> String {
        self.expect.iter().map(|expect| format!("expect = {}\n", expect.0.inline())).collect()
    }

    fn fault_tables(&self, name: &str) -> String {
        self.faults.iter().map(|fault| format!("\n[[{name}]]\n{fault}")).collect()
    }

    /// Executes all runs, on all cores, and judges each by its reference run or by its history.
    /// The environment variable `AFTERMATH_SEED` selects a single seed instead.
    ///
    /// # Panics
    /// If a setting is invalid, the reference run has no output, or two runs of the same seed
    /// differ.
    #[track_caller]
    pub fn run(&self) -> Results {
        self.scenario().run()
    }

    /// Like [`run`](Self::run), for a program that is no test.
    ///
    /// # Errors
    /// Where `run` panics. A broken run is a result, and no error: see [`Results::check_held`].
    pub fn try_run(&self) -> Result<Results, crate::Error> {
        self.scenario().try_run()
    }

    fn scenario(&self) -> Scenario {
        let scenario = Scenario { text: Some(self.text()), ..Scenario::load(self.service.name) };
        scenario.with_service(self.service.clone()).seeds(self.seeds.clone())
    }
}

/// One end of a link as TOML: a name, or a list if there are commas.
fn link_end(end: &str) -> String {
    match end.split(',').map(str::trim).collect::<Vec<_>>()[..] {
        [name] => string(name),
        ref names => strings(names),
    }
}
