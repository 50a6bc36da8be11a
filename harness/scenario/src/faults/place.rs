//! The machines or links of a fault.

use super::FaultContext;
use crate::config::{FaultPlace, LinkEnd, Target};
use crate::regions::coordinator_name;
use crate::settings::Settings;
use crate::values::{Machine, OneOrMore};
use aftermath_core::faults::Place;
use aftermath_systems::pipelines::VertexRole;
use aftermath_tables::diagnostic::{Problem, suggest};

/// Reads the place of the fault whose table is at this path.
pub fn read(
    settings: &Settings,
    path: &str,
    kind: Place,
    context: &FaultContext,
) -> Option<FaultPlace> {
    let at = |key: &str| format!("{path}.{key}");
    let end = |key: &str| machine(settings, &at(key), context, kind == Place::Node);
    let place: FaultPlace = settings.read(path)?;
    let is_right = match &place {
        _ if settings.text(&at("node")).is_some_and(|name| context.is_any(name)) => true,
        FaultPlace::Nodes { node: OneOrMore::One(_) } => end("node").is_some(),
        FaultPlace::Nodes { node: OneOrMore::More(targets) } => {
            let ends = (0..targets.len()).map(|number| end(&format!("node.{number}")));
            let ends: Vec<_> = ends.collect();
            ends.iter().all(Option::is_some) && nodes(settings, &at("node"), targets, context)
        }
        FaultPlace::BothWays { .. } => {
            let ends = (end("between.0"), end("between.1"));
            links(settings, &at("between.1"), ends, context)
        }
        FaultPlace::OneWay { .. } => {
            let ends = (end("from"), end("to"));
            links(settings, &at("to"), ends, context)
        }
        FaultPlace::GroupsBothWays { .. } | FaultPlace::GroupsOneWay { .. } => {
            reject_groups(settings, path, "strategies");
            false
        }
    };
    is_right.then(|| match place {
        // A list of one is one.
        FaultPlace::Nodes { node } => FaultPlace::nodes(node.as_slice().to_vec()),
        place => place,
    })
}

/// Rejects the lists at the ends of the link fault whose table is at this path.
pub fn reject_groups(settings: &Settings, path: &str, backend: &str) {
    for key in ["between.0", "between.1", "from", "to"] {
        let path = format!("{path}.{key}");
        if settings.get(&path).is_some_and(|end| end.is_array()) {
            let message = format!("a list as the end of a link is not supported for {backend}");
            let help = "write one name here, and a separate fault for each other link";
            settings.error(&path, Problem::new(message).help(help));
        }
    }
}

/// Whether several machines can fail at once: each is named once.
fn nodes(settings: &Settings, path: &str, targets: &[Target], context: &FaultContext) -> bool {
    let machines = |name| usize::from(context.flow.instances(name) * context.replicas(name));
    let vertices = context.flow.topology.vertices.iter();
    let coordinators = context.coordinators * usize::from(context.coordinator_replicas);
    let there_are = vertices.map(|vertex| machines(vertex.name)).sum::<usize>() + coordinators;
    if there_are < targets.len() {
        let message =
            format!("{} machines are targeted, but only {there_are} can fail", targets.len());
        settings.error(path, Problem::new(message));
        return false;
    }
    for (number, target) in targets.iter().enumerate() {
        let may_be_same = |other: &&Target| {
            let replicas = (other.replica, target.replica);
            other.operator == target.operator
                && other.instance == target.instance
                && (replicas.0 == replicas.1 || replicas.0.is_none() || replicas.1.is_none())
        };
        let Some(other) = targets[..number].iter().find(may_be_same) else { continue };
        let wrong = if other.replica == target.replica {
            let help = "name one, or several: node = [\"count/0/0\", \"format/0/0\"]";
            Problem::new(format!("`{target}` is listed twice")).help(help)
        } else {
            Problem::new(format!("`{other}` and `{target}` may be the same machine"))
                .help("a name without a replica means the leader: name the replicas explicitly")
        };
        settings.error(&format!("{path}.{number}"), wrong);
        return false;
    }
    true
}

/// Whether there are links between two ends; `path`: that of the second.
fn links(
    settings: &Settings,
    path: &str,
    ends: (Option<LinkEnd>, Option<LinkEnd>),
    context: &FaultContext,
) -> bool {
    let (Some(from), Some(to)) = ends else { return false };
    let a = machines(&from, context);
    let b = machines(&to, context);
    if a.len() == 1 && from.operator == to.operator && a == b {
        let message =
            format!("there is no link from `{from}` to `{to}`: they are the same machine");
        let help = "name two machines, such as `count/0/0` and `count/0/1`";
        settings.error(path, Problem::new(message).help(help));
        return false;
    }
    true
}

/// The machines of an operator that a name means: instance and replica.
pub fn machines(end: &LinkEnd, context: &FaultContext) -> Vec<(u16, u16)> {
    let replicas = context.replicas(&end.operator);
    let all = (0..context.flow.instances(&end.operator))
        .flat_map(|instance| (0..replicas).map(move |replica| (instance, replica)));
    all.filter(|(instance, replica)| {
        end.instance.is_none_or(|i| i == *instance) && end.replica.is_none_or(|r| r == *replica)
    })
    .collect()
}

/// The machines that the text at a path names. `fails`: the fault is in the machine itself.
pub fn machine(
    settings: &Settings,
    path: &str,
    context: &FaultContext,
    fails: bool,
) -> Option<LinkEnd> {
    let text = settings.text(path)?;
    let mut parts = text.split('/');
    let operator = parts.next().unwrap_or_default();
    let numbers: Vec<Option<u16>> = parts.map(|part| part.parse().ok()).collect();
    let end = LinkEnd::from(Machine(text.to_string()));
    let is_coordinator = operator.to_lowercase().starts_with("coord");
    let wrong = match context.flow.role(operator) {
        None if context.is_any(operator) => {
            let wrong = Problem::new(format!("`{text}` cannot be used here"));
            Some(wrong.help("only a fault of one machine can be tried at each: node = \"any\""))
        }
        None if is_coordinator => no_coordinator(&end, &numbers, context),
        role => no_machine(text, &end, &numbers, role, (context, fails)),
    };
    match wrong {
        None => Some(end),
        Some(wrong) => {
            settings.error(path, wrong);
            None
        }
    }
}

fn no_machine(
    text: &str,
    end: &LinkEnd,
    numbers: &[Option<u16>],
    role: Option<&VertexRole>,
    (context, fails): (&FaultContext, bool),
) -> Option<Problem> {
    let flow = context.flow;
    let operator = end.operator.as_str();
    if role.is_none() {
        let message = format!("pipeline `{}` has no operator `{operator}`", flow.pipeline.name);
        let names = flow.topology.vertices.iter().map(|vertex| vertex.name);
        return Some(Problem { message, help: suggest(operator, names, "operators") });
    }
    if numbers.len() > 2 || numbers.iter().any(Option::is_none) {
        let help = if fails {
            "`count` (the leader), `count/1` (of instance 1) or `count/0/1` (instance 0, replica \
             1)"
        } else {
            "`count` (all machines), `count/1` (all of instance 1) or `count/0/1` (instance 0, \
             replica 1)"
        };
        return Some(Problem::new(format!("`{text}` is not a valid node name")).help(help));
    }
    let instances = flow.instances(operator);
    if let Some(instance) = end.instance.filter(|instance| *instance >= instances) {
        let help = match instances {
            1 => "it has one instance, 0".to_string(),
            n => format!("its instances are 0 to {}", n - 1),
        };
        return Some(Problem::new(format!("`{operator}` has no instance {instance}")).help(help));
    }
    let replica = end.replica.filter(|replica| *replica >= context.replicas(operator))?;
    let why = if replica > 1 {
        "there is at most one spare: replicas are 0 and 1"
    } else if context.spares == 0 {
        "there are no spares: `protection.spares` is 0"
    } else {
        "it is not protected and has no spare: see `pipeline.protect`"
    };
    Some(Problem::new(format!("`{operator}` has no replica {replica}")).help(why))
}

/// A coordinator has one instance, and exists only where a strategy is coordinated.
fn no_coordinator(
    end: &LinkEnd,
    numbers: &[Option<u16>],
    context: &FaultContext,
) -> Option<Problem> {
    let names: Vec<String> = (0..context.coordinators).map(coordinator_name).collect();
    if names.is_empty() {
        let help = "only strategies such as `checkpoint-rollback` have coordinators: restrict the \
                    case with strategies = [\"checkpoint-rollback\"], or name such a strategy in `mixture`";
        return Some(Problem::new("no operator here has a coordinator").help(help));
    }
    if !names.contains(&end.operator) {
        let help = suggest(&end.operator, names.iter().map(String::as_str), "coordinators");
        return Some(Problem { message: format!("there is no `{}`", end.operator), help });
    }
    let replicas = context.coordinator_replicas;
    let is_there = match numbers {
        [] | [Some(0)] => true,
        [Some(0), Some(replica)] => *replica < replicas,
        _ => false,
    };
    let wrong = Problem::new(format!("`{}` has no other replica", end.operator));
    let help = "set `strategy.coordinators` = 2 for a second machine";
    (!is_there).then(|| if replicas == 1 { wrong.help(help) } else { wrong })
}
