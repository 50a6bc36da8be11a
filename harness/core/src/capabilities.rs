//! What each backend can do. Rejections of faults, commands and scenario keys follow from these
//! declarations, and so do the support tables in docs/faults.md.
//!
//! A backend that accepted a fault and then ignored it would test nothing. So the `*_limit`
//! functions list every effect that they accept, and a new effect does not compile until each
//! backend has accepted or rejected it.

use crate::faults::{
    self, ClockEffect, ClusterEffect, Effect, FaultEntry, FaultSettings, Left, LinkEffect,
    StorageEffect,
};

/// What a backend can do. To declare your own, copy one of the constants and change its fields.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Capabilities {
    /// The backend's name in messages, after "not supported for".
    pub name: &'static str,
    /// Whether the same plan always gives the same run.
    pub deterministic: bool,
    /// Whether the clock is simulated, so that times are exact and waiting costs nothing.
    pub virtual_time: bool,
    /// Whether the backend outlives the system under test and reports its exits. If so, a run
    /// without a result is a failure of the harness; if not, of the system.
    pub supervises: bool,
    /// Whether hosts set marks that faults can wait for.
    pub marks: bool,
    /// Whether the harness sees the sends and file operations of hosts, so that a fault can start
    /// right after one.
    pub points: bool,
    /// Whether the harness traces real programs call by call, so that a fault can start right after
    /// a step that it names.
    pub steps: bool,
    /// Whether the seed can draw the fault schedule of a run. If runs are simulated, it can
    /// draw the settings too.
    pub random_schedules: bool,
    /// Whether a scenario can supply the consumer program.
    pub custom_consumer: bool,
    /// Whether the harness steps the system's state machines itself. Then it sees protocol points,
    /// can fork a run, knows the fault model and can choose the simulator.
    pub state_machines: bool,
    /// Why the backend cannot inject a fault with this effect; `None` if it can.
    pub fault_limit: fn(Effect) -> Option<FaultLimit>,
}

/// Why a backend cannot inject a fault.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FaultLimit {
    /// No setting of this kind of fault works.
    Kind {
        /// The reason, as a clause.
        why: &'static str,
    },
    /// The kind works with other settings.
    Setting {
        /// The key of the setting.
        key: &'static str,
        /// The offending use of it, to follow the name of the fault: "without `port`".
        usage: &'static str,
        /// The reason, as a clause.
        why: &'static str,
        /// What to write instead.
        hint: &'static str,
    },
}

/// Something that a command line or a scenario asks of a backend.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Feature {
    Run,
    Replay,
    Search,
    Campaign,
    Check,
    Shrink,
    Sweep,
    /// `[faults.swarm]`.
    Swarm,
    /// `[draw]`.
    Draw,
    /// `world`, the choice of simulator.
    World,
    /// A fault that starts at a protocol point.
    AtPoint,
    /// A fault that starts just before one effect of one handler.
    AtAddress,
    /// A fault that starts at a mark.
    AtMark,
    /// A fault that starts after a host's nth send.
    AtSend,
    /// A fault that starts after a host's nth file operation.
    AtFileOperation,
    /// A fault that starts after a named step of a real program.
    AtStep,
    /// `engine.consumer`.
    Consumer,
    /// A fault, by its name.
    Fault(&'static str, Effect),
}

impl Feature {
    /// The commands that run scenarios.
    pub const COMMANDS: &[Feature] = &[
        Feature::Run,
        Feature::Replay,
        Feature::Search,
        Feature::Campaign,
        Feature::Check,
        Feature::Shrink,
        Feature::Sweep,
    ];

    /// A fault with these settings.
    pub fn fault(settings: &FaultSettings) -> Feature {
        Feature::Fault(settings.entry().name, settings.effect())
    }

    /// Its name on the command line or in a scenario.
    pub fn name(self) -> &'static str {
        match self {
            Feature::Run => "run",
            Feature::Replay => "replay",
            Feature::Search => "search",
            Feature::Campaign => "campaign",
            Feature::Check => "check",
            Feature::Shrink => "shrink",
            Feature::Sweep => "sweep",
            Feature::Swarm => "faults.swarm",
            Feature::Draw => "draw",
            Feature::World => "world",
            Feature::AtPoint => "at.point",
            Feature::AtAddress => "at.incarnation",
            Feature::AtMark => "at.mark",
            Feature::AtSend => "at.send",
            Feature::AtFileOperation => "at.file_operation",
            Feature::AtStep => "at.step",
            Feature::Consumer => "engine.consumer",
            Feature::Fault(name, _) => name,
        }
    }
}

/// The error for a feature that a backend lacks.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{message}; {hint}")]
pub struct Unsupported {
    /// "`check` is not supported for real engines: it needs deterministic runs".
    pub message: String,
    /// What to do instead, and what is supported.
    pub hint: String,
}

impl Capabilities {
    /// Strategies in the dataflow simulator.
    pub const STRATEGIES: Capabilities = Capabilities {
        name: "strategies",
        deterministic: true,
        virtual_time: true,
        supervises: false,
        marks: false,
        points: false,
        steps: false,
        random_schedules: true,
        custom_consumer: false,
        state_machines: true,
        fault_limit: strategy_limit,
    };

    /// Tokio services on the simulated network.
    pub const SERVICES: Capabilities = Capabilities {
        name: "services",
        marks: true,
        points: true,
        state_machines: false,
        fault_limit: service_limit,
        ..Capabilities::STRATEGIES
    };

    /// The engine `simulated`.
    pub const SIMULATED_QUEUE: Capabilities = Capabilities {
        name: "the simulated queue",
        marks: false,
        points: false,
        random_schedules: false,
        fault_limit: engine_limit,
        ..Capabilities::SERVICES
    };

    /// Message queues as real processes.
    pub const REAL_ENGINES: Capabilities = Capabilities {
        name: "real engines",
        marks: false,
        fault_limit: real_engine_limit,
        ..Capabilities::REAL_PROCESSES
    };

    /// Clusters of real processes, each node in its own namespaces.
    pub const CLUSTERS: Capabilities = Capabilities {
        name: "clusters",
        marks: false,
        random_schedules: true,
        custom_consumer: false,
        fault_limit: cluster_limit,
        ..Capabilities::REAL_PROCESSES
    };

    /// The same clusters in virtual time.
    pub const DETERMINISTIC_CLUSTERS: Capabilities = Capabilities {
        name: "deterministic clusters",
        deterministic: true,
        virtual_time: true,
        steps: true,
        ..Capabilities::CLUSTERS
    };

    /// Clusters whose inputs aftermath sends, so that it can also send one twice.
    pub const APPLICATIONS: Capabilities = Capabilities {
        name: "applications in real time",
        fault_limit: application_limit,
        ..Capabilities::CLUSTERS
    };

    /// The same applications in virtual time.
    pub const DETERMINISTIC_APPLICATIONS: Capabilities = Capabilities {
        name: "applications",
        fault_limit: application_limit,
        ..Capabilities::DETERMINISTIC_CLUSTERS
    };

    /// The built-in backends.
    pub const BUILT_IN: [Capabilities; 5] = [
        Capabilities::STRATEGIES,
        Capabilities::SERVICES,
        Capabilities::SIMULATED_QUEUE,
        Capabilities::REAL_ENGINES,
        Capabilities::CLUSTERS,
    ];

    /// What all backends of real processes share. Their `Hosts::check` rejects the faults that they
    /// cannot inject.
    pub const REAL_PROCESSES: Capabilities = Capabilities {
        name: "real processes",
        deterministic: false,
        virtual_time: false,
        supervises: true,
        points: false,
        random_schedules: false,
        custom_consumer: true,
        fault_limit: process_limit,
        ..Capabilities::SERVICES
    };

    /// The most that a scenario with `[engine]` can ask for, whichever engine it names.
    pub const ANY_ENGINE: Capabilities =
        Capabilities { name: "engines", custom_consumer: true, ..Capabilities::SIMULATED_QUEUE };

    /// Whether the system runs inside the harness, where a run is cheap and must repeat. The real
    /// processes of a deterministic cluster are slow, and may depend on something that is not
    /// simulated.
    pub fn is_simulated(&self) -> bool {
        self.deterministic && !self.supervises
    }

    /// Whether the backend has a feature.
    pub fn supports(&self, feature: Feature) -> bool {
        self.obstacle(feature).is_none()
    }

    /// Whether the backend can inject this kind of fault, at least with some settings.
    pub fn injects(&self, fault: &FaultEntry) -> bool {
        let effect = (fault.default)().effect();
        !matches!((self.fault_limit)(effect), Some(FaultLimit::Kind { .. }))
    }

    /// The kinds of fault that the backend can inject, in the order of [`faults::ALL`].
    pub fn faults(self) -> impl Iterator<Item = &'static FaultEntry> + Clone {
        faults::ALL.iter().filter(move |entry| self.injects(entry))
    }

    /// Rejects a feature that the backend lacks.
    ///
    /// # Errors
    /// Returns the reason, what to do instead, and what is supported.
    pub fn require(&self, feature: Feature) -> Result<(), Unsupported> {
        let Some(Obstacle { usage, why, hint }) = self.obstacle(feature) else { return Ok(()) };
        // If only a setting is wrong, the hint already names the supported form.
        let (usage, hint) = match usage {
            Some(usage) => (format!(" {usage}"), hint.to_string()),
            None => (String::new(), format!("{hint}; {}", self.alternatives(feature))),
        };
        let name = feature.name();
        let message = format!("`{name}`{usage} is not supported for {}: {why}", self.name);
        Err(Unsupported { message, hint })
    }

    fn obstacle(&self, feature: Feature) -> Option<Obstacle> {
        let use_an_instant = if self.marks {
            "write an instant, or { mark = \"NAME\" } for a mark that a host sets"
        } else {
            "write an instant, such as { between = [\"1s\", \"2s\"] }"
        };
        let is_real_time_cluster =
            [Capabilities::CLUSTERS.name, Capabilities::APPLICATIONS.name].contains(&self.name);
        let use_virtual_time = "add `--deterministic` to run the cluster in virtual time";
        let (is_supported, why, hint) = match feature {
            Feature::Run | Feature::Replay | Feature::Search | Feature::Campaign => return None,
            Feature::Fault(_, effect) => return (self.fault_limit)(effect).map(Obstacle::from),
            Feature::Check | Feature::Shrink => (
                self.deterministic,
                "it needs deterministic runs",
                if is_real_time_cluster {
                    use_virtual_time
                } else {
                    "use `aftermath run`, and write limits as `expect`"
                },
            ),
            Feature::Sweep | Feature::AtStep if is_real_time_cluster => {
                (false, "in real time, the harness does not see their steps", use_virtual_time)
            }
            Feature::AtStep => {
                (self.steps, "only the programs of a cluster have named steps", use_an_instant)
            }
            Feature::Sweep => (
                self.state_machines || self.points || self.steps,
                "it needs protocol points, or the sends and file operations of hosts",
                "spread a fault with `strata` instead",
            ),
            Feature::Swarm => (
                self.random_schedules,
                "it has no fault model to draw schedules from",
                "write the faults as [[fault]]",
            ),
            Feature::Draw => (
                self.random_schedules && self.is_simulated(),
                "its settings cannot change from seed to seed",
                "write `matrix`, which runs a case for each value",
            ),
            Feature::World => {
                (self.state_machines, "there is no simulator to choose", "remove the key")
            }
            Feature::AtPoint | Feature::AtAddress => {
                (self.state_machines, "the harness sees no protocol points", use_an_instant)
            }
            Feature::AtMark => (self.marks, "no host sets marks", use_an_instant),
            Feature::AtSend | Feature::AtFileOperation if self.steps || is_real_time_cluster => {
                let hint = "write { step = \"NAME\" } for a step that `aftermath sweep` lists";
                (false, "only the hosts of a service count these steps", hint)
            }
            Feature::AtSend | Feature::AtFileOperation => {
                (self.points, "only the hosts of a service count these steps", use_an_instant)
            }
            Feature::Consumer => (
                self.custom_consumer,
                "the consumer is built in",
                "remove `consumer`, or choose an engine that runs as real processes",
            ),
        };
        (!is_supported).then_some(Obstacle { usage: None, why, hint })
    }

    /// The backend's other faults or commands; for a scenario key, the backends that have it.
    fn alternatives(&self, feature: Feature) -> String {
        let (label, names): (_, Vec<String>) = if let Feature::Fault(..) = feature {
            ("faults", self.faults().map(|entry| format!("`{}`", entry.name)).collect())
        } else if Feature::COMMANDS.contains(&feature) {
            let commands = Feature::COMMANDS.iter().filter(|command| self.supports(**command));
            ("commands", commands.map(|command| format!("`{}`", command.name())).collect())
        } else {
            // Deterministic clusters have all that those in real time have.
            let is_their_own = !Capabilities::CLUSTERS.supports(feature);
            let deterministic = Some(Capabilities::DETERMINISTIC_CLUSTERS).filter(|_| is_their_own);
            let all = Capabilities::BUILT_IN.into_iter().chain(deterministic);
            let backends = all.filter(|backend| backend.supports(feature));
            ("backends", backends.map(|backend| backend.name.to_string()).collect())
        };
        format!("supported {label}: {}", names.join(", "))
    }
}

/// The parts of an [`Unsupported`] that differ from feature to feature.
struct Obstacle {
    usage: Option<&'static str>,
    why: &'static str,
    hint: &'static str,
}

impl From<FaultLimit> for Obstacle {
    fn from(limit: FaultLimit) -> Obstacle {
        match limit {
            FaultLimit::Kind { why } => Obstacle { usage: None, why, hint: "choose another fault" },
            FaultLimit::Setting { usage, why, hint, .. } => {
                Obstacle { usage: Some(usage), why, hint }
            }
        }
    }
}

const HEARTBEATS_ARE_OPAQUE: &str = "a packet does not show whether it is a heartbeat";

const NO_SIGTERM: FaultLimit =
    FaultLimit::Kind { why: "only services and the nodes of a cluster get SIGTERM" };
const NO_CLOCKS: FaultLimit =
    FaultLimit::Kind { why: "only services and the nodes of a cluster have clocks of their own" };
const NO_SCRIPTS: FaultLimit = FaultLimit::Kind { why: "only the nodes of a cluster run scripts" };
const NO_THREADS: FaultLimit =
    FaultLimit::Kind { why: "only the threads of a service can be preempted" };
const NO_CLUSTER: FaultLimit = FaultLimit::Kind { why: "only real clusters have this fault" };
const NO_ABORTS: FaultLimit = FaultLimit::Setting {
    key: "abort",
    usage: "with `abort` or `after`",
    why: "it needs the simulated sockets of a service",
    hint: "remove `abort` and `after`",
};

/// Rejects the options that only the disk of a service has.
fn needs_page_cache(effect: Effect) -> Option<FaultLimit> {
    let (key, usage, hint) = match effect {
        Effect::Crash { leaves: Left::SizeOrData, .. } => {
            ("independent_size", "with `independent_size`", "remove `independent_size`")
        }
        Effect::Storage(StorageEffect::FailMidway { partial_writes: true, .. }) => {
            ("partial_writes", "with `partial_writes`", "remove `partial_writes`")
        }
        Effect::Storage(StorageEffect::FailMidway { .. }) => {
            ("drops_pages", "with `drops_pages`", "remove `drops_pages`")
        }
        _ => return None,
    };
    let why = "it needs the simulated page cache of a service";
    Some(FaultLimit::Setting { key, usage, why, hint })
}

fn strategy_limit(effect: Effect) -> Option<FaultLimit> {
    match effect {
        Effect::Link(LinkEffect::LoseHeartbeats { port: Some(_), .. }) => {
            Some(FaultLimit::Setting {
                key: "port",
                usage: "with `port`",
                why: "the machines of a strategy have no ports",
                hint: "remove `port`: it applies only to services",
            })
        }
        Effect::Link(LinkEffect::Reset { abort: Some(_), .. }) => Some(NO_ABORTS),
        Effect::Terminate { .. } => Some(NO_SIGTERM),
        Effect::Clock(_) => Some(NO_CLOCKS),
        Effect::Command => Some(NO_SCRIPTS),
        Effect::Preempt { .. } => Some(NO_THREADS),
        Effect::Cluster(_) => Some(NO_CLUSTER),
        Effect::Crash { .. } | Effect::Storage(StorageEffect::FailMidway { .. }) => {
            needs_page_cache(effect)
        }
        Effect::Pause { .. }
        | Effect::SlowServices { .. }
        | Effect::Link(
            LinkEffect::Cut
            | LinkEffect::Hold
            | LinkEffect::Slow { .. }
            | LinkEffect::Lose { .. }
            | LinkEffect::LoseHeartbeats { port: None, .. }
            | LinkEffect::Copy { .. }
            | LinkEffect::Delay { .. }
            | LinkEffect::Again { .. }
            | LinkEffect::Reset { .. },
        )
        | Effect::Storage(
            StorageEffect::Slow { .. }
            | StorageEffect::Refuse { .. }
            | StorageEffect::Lose { .. }
            | StorageEffect::Tear,
        ) => None,
    }
}

fn service_limit(effect: Effect) -> Option<FaultLimit> {
    match effect {
        Effect::Link(LinkEffect::Reset { told: false, abort: Some(_) }) => {
            Some(FaultLimit::Setting {
                key: "told",
                usage: "with both `told = \"nobody\"` and an abort",
                why: "a client that aborts a request tells its server",
                hint: "remove `told`, or remove `abort` and `after`",
            })
        }
        Effect::Command => Some(NO_SCRIPTS),
        Effect::Preempt { .. } => None,
        Effect::Cluster(_) => Some(NO_CLUSTER),
        Effect::Pause { .. } | Effect::Link(LinkEffect::LoseHeartbeats { .. }) => {
            process_limit(effect)
        }
        Effect::Crash { .. }
        | Effect::Terminate { .. }
        | Effect::SlowServices { .. }
        | Effect::Link(
            LinkEffect::Cut
            | LinkEffect::Hold
            | LinkEffect::Slow { .. }
            | LinkEffect::Lose { .. }
            | LinkEffect::Copy { .. }
            | LinkEffect::Delay { .. }
            | LinkEffect::Again { .. }
            | LinkEffect::Reset { .. },
        )
        | Effect::Storage(
            StorageEffect::Slow { .. }
            | StorageEffect::Refuse { .. }
            | StorageEffect::Lose { .. }
            | StorageEffect::Tear
            | StorageEffect::FailMidway { .. },
        )
        | Effect::Clock(
            ClockEffect::Offset { .. } | ClockEffect::Jump { .. } | ClockEffect::Drift { .. },
        ) => None,
    }
}

/// The limits of every backend whose processes the harness cannot look into. The simulated queue
/// and the backends of users get what this accepts.
fn process_limit(effect: Effect) -> Option<FaultLimit> {
    match effect {
        Effect::Link(LinkEffect::LoseHeartbeats { port: None, .. }) => Some(FaultLimit::Setting {
            key: "port",
            usage: "without `port`",
            why: HEARTBEATS_ARE_OPAQUE,
            hint: "name the port that carries the heartbeats, such as `port = 7001`, or use \
                   `message-loss`, which affects all packets of a link",
        }),
        Effect::Pause { reads_late_ns: 1.. } => Some(FaultLimit::Setting {
            key: "reads_late",
            usage: "with `reads_late`",
            why: "a process decides for itself when it reads its connections",
            hint: "remove `reads_late`",
        }),
        Effect::Link(LinkEffect::Reset { abort: Some(_), .. }) => Some(NO_ABORTS),
        Effect::Terminate { .. } => Some(NO_SIGTERM),
        Effect::Clock(_) => Some(NO_CLOCKS),
        Effect::Command => Some(NO_SCRIPTS),
        Effect::Preempt { .. } => Some(NO_THREADS),
        Effect::Cluster(_) => Some(NO_CLUSTER),
        Effect::Crash { .. } | Effect::Storage(StorageEffect::FailMidway { .. }) => {
            needs_page_cache(effect)
        }
        Effect::Pause { reads_late_ns: 0 }
        | Effect::SlowServices { .. }
        | Effect::Link(
            LinkEffect::Cut
            | LinkEffect::Hold
            | LinkEffect::Slow { .. }
            | LinkEffect::Lose { .. }
            | LinkEffect::LoseHeartbeats { port: Some(_), .. }
            | LinkEffect::Copy { .. }
            | LinkEffect::Delay { .. }
            | LinkEffect::Again { .. }
            | LinkEffect::Reset { .. },
        )
        | Effect::Storage(
            StorageEffect::Slow { .. }
            | StorageEffect::Refuse { .. }
            | StorageEffect::Lose { .. }
            | StorageEffect::Tear,
        ) => None,
    }
}

fn engine_limit(effect: Effect) -> Option<FaultLimit> {
    match effect {
        Effect::Link(LinkEffect::LoseHeartbeats { .. }) => {
            Some(FaultLimit::Kind { why: HEARTBEATS_ARE_OPAQUE })
        }
        _ => process_limit(effect),
    }
}

fn real_engine_limit(effect: Effect) -> Option<FaultLimit> {
    let why = match effect {
        Effect::Crash { leaves: Left::Written | Left::Synced | Left::SizeOrData, .. }
        | Effect::Pause { .. }
        | Effect::Terminate { .. }
        | Effect::Command
        | Effect::Preempt { .. }
        | Effect::Clock(_)
        | Effect::Cluster(_)
        | Effect::Link(
            LinkEffect::Cut
            | LinkEffect::Hold
            | LinkEffect::Reset { told: true, .. }
            | LinkEffect::LoseHeartbeats { .. },
        ) => return engine_limit(effect),
        Effect::Link(LinkEffect::Reset { told: false, .. }) => {
            return Some(FaultLimit::Setting {
                key: "told",
                usage: "with `told = \"nobody\"`",
                why: "both ends of a real connection see the reset",
                hint: "remove `told`",
            });
        }
        Effect::Crash { leaves: Left::Nothing, .. } => "all processes run on this one machine",
        Effect::Link(_) => "the proxy sees byte streams, not packets",
        Effect::Storage(_) => "the disk of an engine can only lose power",
        Effect::SlowServices { .. } => "the speed of a real process cannot be set",
    };
    Some(FaultLimit::Kind { why })
}

fn application_limit(effect: Effect) -> Option<FaultLimit> {
    if matches!(effect, Effect::Link(LinkEffect::Again { .. })) {
        None
    } else {
        cluster_limit(effect)
    }
}

fn cluster_limit(effect: Effect) -> Option<FaultLimit> {
    let why = match effect {
        Effect::Storage(StorageEffect::Lose { .. }) => {
            "a later fsync would make the lost write durable; use `file-truncate`"
        }
        Effect::Crash { wire_dies: true, .. } => {
            return Some(FaultLimit::Setting {
                key: "wire",
                usage: "with `wire = \"die\"`",
                why: "packets that have left a node are delivered",
                hint: "remove `wire`",
            });
        }
        Effect::Link(LinkEffect::Hold) => {
            return Some(FaultLimit::Setting {
                key: "in_flight",
                usage: "with `in_flight = \"held\"`",
                why: "the switch drops packets, and TCP retransmits them",
                hint: "remove `in_flight`",
            });
        }
        Effect::Pause { .. } | Effect::Preempt { .. } => return process_limit(effect),
        Effect::Crash { .. }
        | Effect::Terminate { .. }
        | Effect::Command
        | Effect::Storage(
            StorageEffect::Slow { .. }
            | StorageEffect::Refuse { .. }
            | StorageEffect::FailMidway { .. }
            | StorageEffect::Tear,
        )
        | Effect::Clock(
            ClockEffect::Offset { .. } | ClockEffect::Jump { .. } | ClockEffect::Drift { .. },
        )
        | Effect::Cluster(
            ClusterEffect::Full
            | ClusterEffect::Corrupt { .. }
            | ClusterEffect::Truncate { .. }
            | ClusterEffect::Bridge
            | ClusterEffect::Ring
            | ClusterEffect::LateStart
            | ClusterEffect::LoseReply,
        )
        | Effect::Link(LinkEffect::Cut | LinkEffect::Slow { .. } | LinkEffect::Lose { .. }) => {
            return needs_page_cache(effect);
        }
        Effect::Link(LinkEffect::LoseHeartbeats { .. }) => HEARTBEATS_ARE_OPAQUE,
        Effect::Link(_) => "the switch only drops and delays packets",
        Effect::SlowServices { .. } => return real_engine_limit(effect),
    };
    Some(FaultLimit::Kind { why })
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_units::FaultKind;

    fn error(backend: Capabilities, feature: Feature) -> String {
        backend.require(feature).expect_err("it is not supported").to_string()
    }

    #[test]
    fn a_rejection_gives_the_reason_and_names_what_is_supported() {
        assert_eq!(
            error(Capabilities::REAL_ENGINES, Feature::Check),
            "`check` is not supported for real engines: it needs deterministic runs; use \
             `aftermath run`, and write limits as `expect`; supported commands: `run`, `replay`, \
             `search`, `campaign`"
        );
        let tear = (faults::of(FaultKind::StorageTear).default)();
        assert_eq!(
            error(Capabilities::REAL_ENGINES, Feature::fault(&tear)),
            "`storage-tear` is not supported for real engines: the disk of an engine can only \
             lose power; choose another fault; supported faults: `process-crash`, `power-loss`, \
             `pause`, `partition`, `connection-reset`"
        );
        assert_eq!(
            error(Capabilities::REAL_ENGINES, Feature::Swarm),
            "`faults.swarm` is not supported for real engines: it has no fault model to draw \
             schedules from; write the faults as [[fault]]; supported backends: strategies, \
             services, clusters"
        );
    }

    #[test]
    fn only_services_have_the_disk_options() {
        let [loss, refuse] = [FaultKind::PowerLoss, FaultKind::StorageRefuse]
            .map(|kind| Feature::fault(&(faults::of(kind).default)().with_disk_options()));
        for backend in Capabilities::BUILT_IN {
            let supported = [loss, refuse].map(|fault| backend.supports(fault));
            assert_eq!(supported, [backend.name == "services"; 2], "{}", backend.name);
        }
        assert_eq!(
            error(Capabilities::CLUSTERS, loss),
            "`power-loss` with `independent_size` is not supported for clusters: it needs the \
             simulated page cache of a service; remove `independent_size`"
        );
    }

    #[test]
    fn a_kind_that_needs_a_setting_counts_as_supported() {
        let without_port = Feature::fault(&(faults::of(FaultKind::HeartbeatLoss).default)());
        assert!(Capabilities::SERVICES.injects(faults::of(FaultKind::HeartbeatLoss)));
        let message = error(Capabilities::SERVICES, without_port);
        assert!(message.starts_with("`heartbeat-loss` without `port` is not"), "{message}");
        assert!(!Capabilities::SIMULATED_QUEUE.injects(faults::of(FaultKind::HeartbeatLoss)));
    }
}
