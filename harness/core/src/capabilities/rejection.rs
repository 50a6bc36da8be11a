//! Decides whether a backend has a feature, and words the error if it does not.

use super::Capabilities;
use super::fault_limits::FaultLimit;
use super::feature::Feature;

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
    /// Whether the backend has a feature.
    pub fn supports(&self, feature: Feature) -> bool {
        self.obstacle(feature).is_none()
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
        let use_virtual_time = "add `--deterministic` to run its programs in virtual time";
        let (is_supported, why, hint) = match feature {
            Feature::Run | Feature::Replay | Feature::Search | Feature::Campaign => return None,
            Feature::Fault(_, effect) => {
                let mut obstacle = Obstacle::from((self.fault_limit)(effect)?);
                if is_real_time_cluster && effect.needs_virtual_time() {
                    obstacle.hint = use_virtual_time;
                }
                return Some(obstacle);
            }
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
            let deterministic = is_their_own.then_some(Capabilities::DETERMINISTIC_CLUSTERS);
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::faults;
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
