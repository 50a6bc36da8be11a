//! When a fault begins.

use super::{FaultContext, awaits, place};
use crate::config::{FaultAt, FaultPlace, LinkEnd, PointNodes};
use crate::settings::Settings;
use aftermath_core::hosts::Capabilities;
use aftermath_systems::points::Point;
use aftermath_tables::diagnostic::{Problem, list, suggest};
use serde_json::Value;
use std::collections::BTreeSet;

/// Reads the instant of a fault; `place`: that of the fault, if it is known.
pub fn read(
    settings: &Settings,
    number: usize,
    place: Option<&FaultPlace>,
    context: &FaultContext,
) -> Option<FaultAt> {
    let path = format!("fault.{number}.at");
    let at = |key: &str| format!("{path}.{key}");
    // The machine is checked even if the rest is wrong.
    let node = place::machine(settings, &at("node"), context, false);
    let is_address =
        ["incarnation", "handler", "effect"].iter().any(|key| settings.get(&at(key)).is_some());
    if let Some(node) =
        node.as_ref().filter(|node| place::machines(node, context).len() > 1 && is_address)
    {
        let help = format!("name one, such as `{}/0/0`", node.operator);
        settings.error(
            &at("node"),
            Problem::new(format!("`{node}` is more than one machine")).help(help),
        );
    }
    let said: Option<FaultAt> = settings.read(&path);
    let point =
        settings.text(&at("point")).and_then(|name| point(settings, &at("point"), name, context));
    reject_optional(settings, number)?;
    let said = said?;
    match &said {
        // It is rejected with the other rules for failures.
        _ if said.is_awaited() && place.is_some_and(|it| it.names().any(|n| context.is_any(n))) => {
        }
        FaultAt::Point { point: name, node: named, nth } => {
            let nodes = if named.0.is_empty() { operators(place?) } else { vec![node?] };
            let node = PointNodes(reaching(settings, &path, point?, nodes, context)?);
            return Some(FaultAt::Point { point: name.clone(), node, nth: nth.or(Some(1)) });
        }
        FaultAt::Address { .. } => drop(node?),
        FaultAt::Mark { .. }
        | FaultAt::Step { .. }
        | FaultAt::Send { .. }
        | FaultAt::FileOperation { .. } => {
            let feature = said.feature()?;
            if let Err(error) = Capabilities::STRATEGIES.require(feature) {
                let point = "use a protocol point, such as { point = \"took-over\" }";
                let help = format!("{point}, or {}", error.hint);
                let key = format!("fault.{number}.{}", feature.name());
                settings.key_error(&key, Problem::new(error.message).help(help));
                return None;
            }
        }
        FaultAt::Repeated { .. } => {
            reject_repetition(settings, &path);
            return None;
        }
        _ => return instant(settings, number, said, false),
    }
    Some(said)
}

/// Reports a repeated fault in a file that is not about a service. `path` is that of its `at`.
pub fn reject_repetition(settings: &Settings, path: &str) {
    let wrong = Problem::new("only the faults of a service can be repeated");
    let help = "write one [[fault]] for each time, with at = { after = \"1s\" }";
    settings.key_error(&format!("{path}.first"), wrong.help(help));
}

/// Reports an optional fault in a file that is not about a cluster, and then returns `None`.
pub fn reject_optional(settings: &Settings, number: usize) -> Option<()> {
    let path = format!("fault.{number}.optional");
    if settings.get(&path).and_then(Value::as_bool) != Some(true) {
        return Some(());
    }
    let wrong = Problem::new("only the faults of a cluster can be optional");
    settings.key_error(&path, wrong.help("remove `optional`"));
    None
}

/// Checks an instant that waits for no machine. `may_wait`: the fault before may wait for one.
pub fn instant(
    settings: &Settings,
    number: usize,
    said: FaultAt,
    may_wait: bool,
) -> Option<FaultAt> {
    let at = |key: &str| format!("fault.{number}.at.{key}");
    match &said {
        FaultAt::Between { between: [from, to] } if to <= from => {
            let wrong = "the second time must be later than the first";
            settings.error(&at("between.1"), Problem::new(wrong));
        }
        FaultAt::Step { during: Some([from, to]), .. } if to <= from => {
            let wrong = "the second time must be later than the first";
            settings.error(&at("during.1"), Problem::new(wrong));
        }
        FaultAt::After { .. } if number == 0 => {
            let wrong =
                Problem::new("the first fault cannot use `after`: there is no previous fault");
            let wrong = wrong.help("write a time, such as at = \"2s\"");
            settings.key_error(&at("after"), wrong);
            return None;
        }
        FaultAt::After { .. } if !may_wait && awaits(settings, number - 1) => {
            let wrong = "the previous fault waits for a trigger, so `after` has no start time to \
                         count from";
            let help = "give this fault a trigger too, such as { point = \"took-over\" }, or put a \
                 fault with a fixed time before it";
            settings.key_error(&at("after"), Problem::new(wrong).help(help));
            return None;
        }
        FaultAt::Strata { strata, span, .. } if span.ns() < u64::from(*strata) => {
            let message =
                format!("`{}` must be at least 1ns for each stratum ({strata}ns)", at("span"));
            settings.error(&at("span"), Problem::new(message));
        }
        _ => {}
    }
    Some(said)
}

/// The operators of a fault.
fn operators(place: &FaultPlace) -> Vec<LinkEnd> {
    let names: Vec<&String> = match place {
        FaultPlace::Nodes { .. } => {
            let names: BTreeSet<_> = place.targets().iter().map(|t| &t.operator).collect();
            names.into_iter().collect()
        }
        link => {
            let ends = link.ends().into_iter().flatten();
            let mut names: Vec<_> = ends.map(|end| &end.operator).collect();
            names.dedup();
            names
        }
    };
    let whole = |name: &String| LinkEnd { operator: name.clone(), instance: None, replica: None };
    names.into_iter().map(whole).collect()
}

/// The point of this name, if a strategy of the case can reach it.
fn point(
    settings: &Settings,
    path: &str,
    name: &str,
    context: &FaultContext,
) -> Option<&'static Point> {
    if let Some((_, point)) = context.points.iter().find(|(_, point)| point.name == name) {
        return Some(point);
    }
    let strategies = context.registry.iter();
    let strategies = strategies.filter(|entry| entry.points().any(|point| point.name == name));
    let strategies: Vec<&str> = strategies.map(|entry| entry.name).collect();
    let wrong = if strategies.is_empty() {
        let reached: BTreeSet<&str> = context.points.iter().map(|(_, point)| point.name).collect();
        let help = suggest(name, reached, "points that can be reached here");
        Problem { message: format!("unknown point `{name}`"), help }
    } else {
        let help = format!("{} can reach it: add that to `strategies`", strategies.join(" or "));
        Problem::new(format!("no operator here can reach `{name}`")).help(help)
    };
    settings.error(path, wrong);
    None
}

/// Those machines that can reach a point. Of the ends of links one is enough.
fn reaching(
    settings: &Settings,
    path: &str,
    point: &Point,
    nodes: Vec<LinkEnd>,
    context: &FaultContext,
) -> Option<Vec<LinkEnd>> {
    let can = context.points.iter().filter(|(_, other)| other.name == point.name);
    let can: BTreeSet<&str> = can.map(|(operator, _)| operator.as_str()).collect();
    let (reaching, others): (Vec<_>, Vec<_>) =
        nodes.into_iter().partition(|end| can.contains(end.operator.as_str()));
    if !reaching.is_empty() {
        return Some(reaching);
    }
    let can: Vec<&str> = can.into_iter().collect();
    let node = format!("{path}.node");
    let (path, help) = match settings.text(&node) {
        Some(_) => (node, format!("it is reached by {}", list(&can))),
        None => {
            let help = format!("name the machine, with node = \"{}\"", can.join("\" or \""));
            (format!("{path}.point"), help)
        }
    };
    let cannot: Vec<String> = others.iter().map(|end| format!("`{}`", end.operator)).collect();
    let message = format!("{} cannot reach `{}`", cannot.join(" and "), point.name);
    settings.error(&path, Problem::new(message).help(help));
    None
}
