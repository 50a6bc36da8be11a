//! Reads `[faults.swarm]` and checks its keys against the backend.

use super::FaultContext;
use crate::settings::Settings;
use crate::swarm::Swarm;
use crate::values::{FaultName, Time};
use aftermath_core::cluster::ClusterSpec;
use aftermath_core::hosts::{Capabilities, Feature};
use aftermath_systems::options::readable_duration;
use aftermath_systems::protocol::{MILLISECOND, Nanos, SECOND};
use aftermath_tables::diagnostic::Problem;

/// Reads the swarm of a strategy, if there is one.
pub fn of_strategy(settings: &Settings, context: &FaultContext) -> Option<Swarm> {
    let swarm = read(settings, Capabilities::STRATEGIES, context.tick_ns, context.stream_ns)?;
    let of_services =
        [("at_most_down", swarm.at_most_down.is_some()), ("targets", swarm.targets.is_some())];
    for (key, _) in of_services.into_iter().filter(|(_, is_set)| *is_set) {
        let error = Problem::new(format!("`{key}` is for services"));
        let help = "the fault model of a strategy limits its faults: remove it";
        settings.key_error(&format!("faults.swarm.{key}"), error.help(help));
    }
    for key in ["overlap", "sources"].into_iter().filter(|_| swarm.aimed) {
        let path = format!("faults.swarm.{key}");
        if settings.get(&path).is_some_and(|value| *value == false) {
            let error = Problem::new(format!("`{key}` cannot be off in an aimed swarm"));
            let help = format!("`aimed` includes `{key}`: remove one of the two keys");
            settings.key_error(&path, error.help(&*help));
        }
    }
    Some(swarm)
}

/// Reads the swarm of a service, if there is one. `end` is the end of its inputs or its load, ns.
pub fn of_service(settings: &Settings, end: Option<Nanos>) -> Option<Swarm> {
    let swarm = read(settings, Capabilities::SERVICES, MILLISECOND, end)?;
    Some(of_hosts(settings, swarm, "a service", Swarm::SERVICE_KINDS))
}

/// Reads the swarm of a cluster, if there is one. `end` is the least length of its load, ns.
pub fn of_cluster(settings: &Settings, spec: &ClusterSpec, end: Nanos) -> Option<Swarm> {
    // Throughput before the first fault is the measure of recovery.
    let from = (end / 5).clamp(MILLISECOND, SECOND) / MILLISECOND * MILLISECOND;
    let is_aimed = settings.get("faults.swarm.aimed").is_some_and(|aimed| *aimed == true);
    let has_virtual_time = spec.deterministic || is_aimed;
    let backend = if has_virtual_time {
        Capabilities::DETERMINISTIC_CLUSTERS
    } else {
        Capabilities::CLUSTERS
    };
    let mut swarm = read(settings, backend, from, Some(end))?;
    check_cluster_kinds(settings, &swarm, spec);
    let nodes: Vec<String> = spec.nodes().map(|(node, _)| node).collect();
    for (nth, target) in swarm.targets.iter().flatten().enumerate() {
        let ends = target.split_once("<->").or(target.split_once("->"));
        let names = ends.map_or(vec![&**target], |(a, b)| {
            [a, b].map(str::trim).into_iter().filter(|end| *end != "*").collect()
        });
        if let Some(unknown) = names.into_iter().find(|name| !nodes.iter().any(|node| node == name))
        {
            let help = format!("name nodes ({}), or links such as \"n1 <-> *\"", nodes.join(", "));
            let error =
                Problem::new(format!("the {} has no node `{unknown}`", spec.noun())).help(help);
            settings.error(&format!("faults.swarm.targets.{nth}"), error);
        }
    }
    let mut kinds = Swarm::CLUSTER_KINDS.to_vec();
    if is_aimed {
        kinds.extend(Swarm::AIMED_CLUSTER_KINDS);
        kinds.extend((!spec.actions.is_empty()).then_some("command"));
        if settings.get("faults.swarm.most").is_none() {
            swarm.most = Swarm::AIMED_CLUSTER_MOST;
        }
    }
    let subject = if spec.application.is_some() { "an application" } else { "a cluster" };
    Some(of_hosts(settings, swarm, subject, &kinds))
}

/// Rejects the kinds that the swarm of a cluster names and cannot draw.
fn check_cluster_kinds(settings: &Settings, swarm: &Swarm, spec: &ClusterSpec) {
    for FaultName(kind) in swarm.kinds.iter().flatten() {
        let help = match kind.as_str() {
            "command" | "lost-reply" if !swarm.aimed => {
                "set `aimed = true`, or remove it from `kinds`"
            }
            "lost-request" | "error-reply" | "overlap" => {
                "remove it from `kinds`; `aftermath sweep` tries it at every step"
            }
            "command" if spec.actions.is_empty() => {
                "list administrative actions in [[action]], or remove it from `kinds`"
            }
            _ => continue,
        };
        let error = Problem::new(format!("this swarm cannot draw `{kind}`")).help(help);
        settings.error("faults.swarm.kinds", error);
    }
}

/// Rejects the keys for strategies, and fills in the defaults.
fn of_hosts(settings: &Settings, mut swarm: Swarm, subject: &str, kinds: &[&str]) -> Swarm {
    let is_service = kinds == Swarm::SERVICE_KINDS;
    for (key, is_set, help) in [
        (
            "aimed",
            swarm.aimed && is_service,
            format!("{subject} has no protocol points; `aftermath sweep` aims at its steps"),
        ),
        (
            "overlap",
            swarm.overlap,
            format!("the faults of {subject} overlap, up to `at_most_down`"),
        ),
        ("sources", swarm.sources, format!("a swarm spares the clients of {subject}")),
        ("beyond_claims", swarm.beyond_claims, format!("`kinds` is the fault model of {subject}")),
    ] {
        if is_set {
            let users = if key == "aimed" { "strategies and clusters" } else { "strategies" };
            let error = Problem::new(format!("`{key}` is for {users}, and this is {subject}"));
            let help = format!("remove it: {help}");
            settings.key_error(&format!("faults.swarm.{key}"), error.help(&*help));
        }
    }
    let default = kinds.iter().map(|name| FaultName(name.to_string()));
    swarm.kinds.get_or_insert_with(|| default.collect());
    swarm.at_most_down.get_or_insert(1);
    swarm
}

fn read(
    settings: &Settings,
    backend: Capabilities,
    tick_ns: Nanos,
    end: Option<Nanos>,
) -> Option<Swarm> {
    if settings.get("fault").is_some_and(|faults| faults.is_array())
        && settings.get("faults").is_some()
    {
        let wrong = Problem::new("`faults` and [[fault]] are mutually exclusive");
        let help = "a swarm generates the whole fault schedule: keep one of the two";
        settings.key_error("faults", wrong.help(help));
    }
    settings.get("faults.swarm").filter(|value| value.is_object())?;
    let said: Swarm = settings.read("faults.swarm")?;
    if said.all_at_once && backend.is_simulated() {
        let error = Problem::new("`all_at_once` is for clusters");
        let help = "remove it, or write a [[fault]] whose `node` is a list";
        settings.key_error("faults.swarm.all_at_once", error.help(help));
    }
    for fault in said.kinds().iter().filter(|_| said.kinds.is_some()) {
        if let Err(error) = backend.require(Feature::fault(&(fault.default)())) {
            let help = format!("a swarm cannot draw `{}` here: remove it from `kinds`", fault.name);
            settings.error("faults.swarm.kinds", Problem::new(error.message).help(&*help));
        }
    }
    let is_wrong =
        |key: &str| settings.get(&format!("faults.swarm.{key}")).is_some_and(|v| v.is_null());
    if is_wrong("from") || is_wrong("until") {
        return None;
    }
    let from_ns = said.from.map_or(tick_ns, |from| from.ns());
    let until_ns = said.until.map(|until| until.ns()).or(end)?;
    if let Some(end) = end.filter(|end| until_ns > *end) {
        let message = format!(
            "`faults.swarm.until` is after the end of the stream ({})",
            readable_duration(end)
        );
        let wrong =
            Problem::new(message).help("remove it to inject faults until the end of the stream");
        settings.error("faults.swarm.until", wrong);
    } else if from_ns >= until_ns {
        let message = format!(
            "no fault can start at or after {} and before {}",
            readable_duration(from_ns),
            readable_duration(until_ns)
        );
        let wrong = Problem::new(message);
        match (said.until, said.from) {
            (None, None) => {
                settings.key_error("faults.swarm", wrong.help("the stream is too short"))
            }
            (until, _) => {
                let key = if until.is_some() { "until" } else { "from" };
                let wrong = wrong.help("`from` must be before `until`");
                settings.error(&format!("faults.swarm.{key}"), wrong);
            }
        }
    }
    Some(Swarm { from: Some(Time(from_ns)), until: Some(Time(until_ns)), ..said })
}
