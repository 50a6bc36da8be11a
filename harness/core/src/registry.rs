//! The strategies, services and engines that a program knows: the built-in strategies and those of
//! other crates. Scenarios name them.

pub use aftermath_units::options::{OptionDoc, OptionKind, Options};

use crate::cluster::ClusterSpec;
use crate::hosts::Hosts;
use aftermath_systems::kinds::{self, OperatorKind};
#[cfg(feature = "dataflows")]
use aftermath_systems::strategies::{ALL, DEFAULT};
use aftermath_systems::strategy::StrategyEntry;
use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// A build for services alone has no built-in strategies.
#[cfg(not(feature = "dataflows"))]
const ALL: &[StrategyEntry] = &[];
#[cfg(not(feature = "dataflows"))]
const DEFAULT: &[StrategyEntry] = &[];

/// The built-in strategies that this build lacks. A service's `[expect]` may still name them, as it
/// can in a full build.
const LEFT_OUT: &[&str] = if cfg!(feature = "dataflows") {
    &[]
} else {
    &[
        "amnesia",
        "active-standby",
        "passive-standby",
        "upstream-backup",
        "checkpoint-rollback",
        "uncoordinated",
        "communication-induced",
    ]
};

/// The promises under which engines run: their names in tables and on the command line.
pub const PROMISES: &[&str] = &["at-most-once", "at-least-once", "exactly-once"];

/// The strategies, services and engines that a command line knows.
///
/// ```
/// # use aftermath_core::{Registry, ServiceEntry};
/// # use aftermath_systems::strategy::StrategyEntry;
/// fn registry(strategy: StrategyEntry, service: ServiceEntry) -> Registry {
///     Registry::built_in().with(strategy).with_service(service)
/// }
/// ```
#[derive(Clone, Debug)]
pub struct Registry {
    program: &'static str,
    strategies: Vec<StrategyEntry>,
    /// Names of strategies that run by default, although they are not in [`DEFAULT`].
    selected: Vec<String>,
    operators: Vec<OperatorKind>,
    services: Vec<ServiceEntry>,
    engines: Vec<EngineEntry>,
    clusters: Option<ClusterBackend>,
    machine_check: Option<MachineCheck>,
}

/// Makes the backend that runs a cluster.
pub type ClusterBackend = fn(ClusterSpec) -> Arc<dyn Hosts>;

/// Tries whether this machine can sweep the clusters of a folder. It returns what it has found, or
/// as an error all that is missing, with the remedies.
pub type MachineCheck = fn(&Path) -> Result<String, String>;

/// An engine that scenarios can name: a message queue, as real processes or simulated.
#[derive(Clone, Copy, Debug)]
pub struct EngineEntry {
    /// Its name in scenarios.
    pub name: &'static str,
    /// One sentence.
    pub summary: &'static str,
    pub options: &'static [OptionDoc],
    /// Whether this program can speak with it: some clients are built in only if asked for.
    pub has_client: bool,
    /// The package of Debian that has its program, if that is not installed on this computer.
    pub missing: fn() -> Option<&'static str>,
    /// Its runs with these options, and with this consumer or one of our own.
    pub hosts: fn(Options, Option<Program>) -> Arc<dyn Hosts>,
}

/// A program of the user's own.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Program {
    /// Its name and its arguments.
    pub command: Vec<String>,
    /// The folder in which it is started.
    pub folder: PathBuf,
    /// The paths of the machine that it can really change or connect to, as the scenario has them.
    pub pass_through: Vec<String>,
}

/// A service that scenarios can name.
#[derive(Clone)]
pub struct ServiceEntry {
    /// Its name in scenarios.
    pub name: &'static str,
    /// One sentence.
    pub summary: &'static str,
    /// The ways to run it, in the place of strategies; none if there is only one.
    pub variants: &'static [&'static str],
    /// Runs it.
    #[doc(hidden)]
    pub hosts: Arc<dyn Hosts>,
}

impl fmt::Debug for ServiceEntry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name)
    }
}

impl ServiceEntry {
    /// The names by which tables tell its variants apart.
    #[doc(hidden)]
    pub fn labels(&self) -> &[&'static str] {
        if self.variants.is_empty() { std::slice::from_ref(&self.name) } else { self.variants }
    }
}

impl Registry {
    /// The built-in strategies and operator kinds.
    pub fn built_in() -> Registry {
        Registry {
            program: "aftermath",
            strategies: ALL.to_vec(),
            selected: Vec::new(),
            operators: kinds::ALL.to_vec(),
            services: Vec::new(),
            engines: Vec::new(),
            clusters: None,
            machine_check: None,
        }
    }

    /// Adds a strategy of another crate.
    ///
    /// # Panics
    /// When the name is taken.
    #[must_use]
    pub fn with(mut self, entry: StrategyEntry) -> Registry {
        assert!(self.find(entry.name).is_none(), "two strategies are called {}", entry.name);
        self.strategies.push(entry);
        self
    }

    /// Adds a kind of operator, which scenarios can name in `[pipeline.operators]`.
    ///
    /// # Panics
    /// When the name is taken, or an option has the name of a key that every operator has.
    #[must_use]
    pub fn with_operator(mut self, kind: OperatorKind) -> Registry {
        let name = kind.name;
        assert!(self.operator(name).is_none(), "two operator kinds are called {name}");
        for option in kind.options.iter().map(|option| option.name) {
            let is_free = !OperatorKind::RESERVED_KEYS.contains(&option);
            assert!(is_free, "the option `{option}` of {name} has a reserved name; rename it");
        }
        self.operators.push(kind);
        self
    }

    /// The operator kind of that name.
    #[doc(hidden)]
    pub fn operator(&self, name: &str) -> Option<&OperatorKind> {
        self.operators.iter().find(|kind| kind.name == name)
    }

    /// All operator kinds, in order.
    #[doc(hidden)]
    pub fn operators(&self) -> &[OperatorKind] {
        &self.operators
    }

    /// Adds a service.
    ///
    /// # Panics
    /// When the name is taken.
    #[must_use]
    pub fn with_service(mut self, entry: ServiceEntry) -> Registry {
        assert!(self.service(entry.name).is_none(), "two services are called {}", entry.name);
        self.services.push(entry);
        self
    }

    /// Adds an engine.
    #[must_use]
    #[doc(hidden)]
    pub fn with_engine(mut self, entry: EngineEntry) -> Registry {
        self.engines.push(entry);
        self
    }

    /// Adds the backend for scenarios with `[[nodes]]`.
    #[must_use]
    #[doc(hidden)]
    pub fn with_clusters(self, backend: ClusterBackend) -> Registry {
        Registry { clusters: Some(backend), ..self }
    }

    /// The backend for scenarios with `[[nodes]]`, if this program has one.
    #[doc(hidden)]
    pub fn clusters(&self) -> Option<ClusterBackend> {
        self.clusters
    }

    /// Adds the check of what the backend for clusters needs of this machine.
    #[must_use]
    #[doc(hidden)]
    pub fn with_machine_check(self, check: MachineCheck) -> Registry {
        Registry { machine_check: Some(check), ..self }
    }

    /// The check of this machine, if this program has one.
    #[doc(hidden)]
    pub fn machine_check(&self) -> Option<MachineCheck> {
        self.machine_check
    }

    /// Sets the command that starts this program, `aftermath` by default. Reports print it in front
    /// of the arguments that replay a run.
    #[must_use]
    pub fn called(self, program: &'static str) -> Registry {
        Registry { program, ..self }
    }

    /// The command that starts this program.
    #[doc(hidden)]
    pub fn program(&self) -> &'static str {
        self.program
    }

    /// The strategy of that name.
    #[doc(hidden)]
    pub fn find(&self, name: &str) -> Option<&StrategyEntry> {
        self.strategies.iter().find(|entry| entry.name == name)
    }

    /// All strategies, in order.
    #[doc(hidden)]
    pub fn iter(&self) -> impl Iterator<Item = &StrategyEntry> {
        self.strategies.iter()
    }

    /// Adds the strategies with these names to the [defaults](Registry::defaults), so that they
    /// can be selected in a scenario that names none. A name can be that of a mixture, `a + b`.
    #[must_use]
    #[doc(hidden)]
    pub fn selecting(mut self, names: &[String]) -> Registry {
        self.selected.extend(names.iter().flat_map(|name| name.split(" + ")).map(str::to_owned));
        self
    }

    /// The strategies of a scenario that names none: the default built-in ones, the
    /// [selected](Registry::selecting) ones, and those of other crates.
    #[doc(hidden)]
    pub fn defaults(&self) -> impl Iterator<Item = &StrategyEntry> {
        let has = |list: &[StrategyEntry], name| list.iter().any(|entry| entry.name == name);
        self.iter().filter(move |entry| {
            let is_selected = self.selected.iter().any(|name| name == entry.name);
            has(DEFAULT, entry.name) || !has(ALL, entry.name) || is_selected
        })
    }

    /// The service of that name.
    #[doc(hidden)]
    pub fn service(&self, name: &str) -> Option<&ServiceEntry> {
        self.services.iter().find(|entry| entry.name == name)
    }

    /// All services, in order.
    #[doc(hidden)]
    pub fn services(&self) -> &[ServiceEntry] {
        &self.services
    }

    /// All engines, in order.
    #[doc(hidden)]
    pub fn engines(&self) -> &[EngineEntry] {
        &self.engines
    }

    /// The names by which tables tell strategies, variants of services, and promises of engines
    /// apart.
    #[doc(hidden)]
    pub fn labels(&self) -> impl Iterator<Item = &'static str> {
        let strategies = self.strategies.iter().map(|entry| entry.name);
        let services = self.services.iter().flat_map(|entry| entry.labels());
        strategies.chain(services.chain(PROMISES).chain(LEFT_OUT).copied())
    }
}
