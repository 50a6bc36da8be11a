//! Faults of a service, an engine or a cluster.

use super::{Subject, application, delays, nodes, step, targets};
use crate::config::{FaultAt, FaultConfig, FaultPlace};
use crate::faults::{far_away, instant, reject_groups, reject_optional, reject_repetition};
use crate::settings::Settings;
use aftermath_core::cluster::{ClusterSpec, FOLLOWER, LEADER};
use aftermath_core::faults::{ALL, Effect};
use aftermath_core::hosts::{Capabilities, FaultLimit, Feature};
use aftermath_systems::options::format_duration;
use aftermath_systems::protocol::Nanos;
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;

/// Reads the faults. `backend`, `cluster` and `ends`, the end of the inputs in ns, are `None` if the
/// file has none or has an error in them.
pub fn read(
    settings: &Settings,
    backend: Option<Capabilities>,
    cluster: Option<&ClusterSpec>,
    ends: Option<Nanos>,
) -> Vec<FaultConfig> {
    let written = settings.get("fault").and_then(Value::as_array).map_or(0, Vec::len);
    let mut faults = Vec::new();
    for number in 0..written {
        let Some(fault) = fault(settings, backend, cluster, number) else { continue };
        if let Some(wrong) = far_away(&fault, number, ends) {
            settings.key_error("fault", wrong);
        }
        faults.push(fault);
    }
    faults
}

fn fault(
    settings: &Settings,
    backend: Option<Capabilities>,
    cluster: Option<&ClusterSpec>,
    number: usize,
) -> Option<FaultConfig> {
    let path = format!("fault.{number}");
    let mut tables = ALL.iter().map(|fault| (format!("{path}.{}", fault.name), fault));
    let (names, kind) = tables.find(|(table, _)| settings.get(table).is_some()).unzip();
    let are_hosts =
        names.as_ref().zip(kind).is_none_or(|(table, kind)| match Subject::of(settings) {
            Subject::Cluster | Subject::Application => {
                cluster.is_some_and(|spec| targets::are_nodes(settings, table, kind, spec))
            }
            Subject::Service | Subject::Engine => targets::are_hosts(settings, table),
        });
    nodes::check_script(settings, &format!("{path}.command.run"));
    let said: FaultConfig = settings.read(&path)?;
    if said.per_month.is_some() {
        let wrong = Problem::new("only the faults of a dataflow can have a rate");
        settings.key_error(&format!("{path}.per_month"), wrong.help("remove `per_month`"));
    }
    if let Some(error) = rejection(settings, backend, Feature::fault(&said.settings)) {
        let table = names?;
        let limit = Subject::of(settings).capabilities().fault_limit;
        let setting = match limit(said.settings.effect()) {
            Some(FaultLimit::Setting { key, .. }) => Some(format!("{table}.{key}")),
            _ => None,
        };
        let written = setting.filter(|setting| settings.get(setting).is_some());
        settings.key_error(&written.unwrap_or(table), error);
        return None;
    }
    if Subject::of(settings) == Subject::Engine
        && let FaultPlace::GroupsBothWays { .. } | FaultPlace::GroupsOneWay { .. } = said.place
    {
        reject_groups(settings, &names?, "engines");
        return None;
    }
    if said.settings.effect().starts_with_run() && settings.get(&format!("{path}.at")).is_some() {
        let name = said.settings.entry().name;
        let wrong = Problem::new(format!("`{name}` starts with the run, so it has no `at`"));
        let help = match said.settings.effect() {
            Effect::Clock(_) => "remove `at`, or use `clock-jump` for a later step",
            _ => "remove `at`; `for` says when the node starts",
        };
        settings.key_error(&format!("{path}.at"), wrong.help(help));
        return None;
    }
    if let Some(feature) = said.at.feature()
        && let Some(error) = rejection(settings, backend, feature)
    {
        settings.key_error(&format!("{path}.{}", feature.name()), error);
        return None;
    }
    if let Some(feature @ (Feature::AtSend | Feature::AtFileOperation)) = said.at.feature()
        && !names_hosts(&said.place)
    {
        let key = feature.name();
        let wrong = Problem::new(format!("`{key}` counts the steps of the host that is targeted"));
        let help = "name that host with node = \"NAME\"; for a link, `leader` or `follower`, write \
                    at = { mark = \"NAME\" } or a time";
        settings.key_error(&format!("{path}.{key}"), wrong.help(help));
        return None;
    }
    let has_steps = cluster.is_some_and(|spec| spec.application.is_some() && spec.deterministic);
    if matches!(said.at, FaultAt::Stepped { .. }) && !has_steps {
        let wrong = Problem::new(
            "only the faults of a dataflow, or of an application in virtual time, can be stepped",
        );
        let help = "spread the fault with at = { strata = 20, start = \"1s\", span = \"1s\" }";
        settings.key_error(&format!("{path}.at.stepped_from"), wrong.help(help));
        return None;
    }
    if let Some(application) = cluster.and_then(|spec| spec.application.as_ref()) {
        check_steps(settings, number, &said, application.last_input_ns())?;
    }
    if let FaultAt::Repeated { every, .. } = said.at {
        if Subject::of(settings) != Subject::Service {
            reject_repetition(settings, &format!("{path}.at"));
            return None;
        }
        if said.for_ns.is_none_or(|length| length >= every.ns()) {
            let wrong = Problem::new("a repeated fault must end before it starts again");
            let help = "give it a `for` that is shorter than `every`";
            settings.key_error(&format!("{path}.at.every"), wrong.help(help));
            return None;
        }
    }
    if matches!(Subject::of(settings), Subject::Service | Subject::Engine) {
        reject_optional(settings, number)?;
    }
    if let Some(spec) = cluster.filter(|_| are_hosts) {
        step::check(settings, number, &said, spec)?;
        delays::check(settings, &path, &said, spec)?;
        if let Some(error) = application::redelivery::misplaced(&said, spec) {
            settings.key_error(&names?, error);
            return None;
        }
    }
    let at = instant(settings, number, said.at.clone(), true)?;
    are_hosts.then_some(FaultConfig { at, ..said })
}

/// Whether a fault targets hosts that are known before the run. The first of them triggers it.
fn names_hosts(place: &FaultPlace) -> bool {
    place.targets().first().is_some_and(|host| ![LEADER, FOLLOWER].contains(&&*host.operator))
}

/// The error for a feature that no file of this kind can use. It is worded for the backend if that
/// lacks the feature too, so that it lists what this backend supports.
fn rejection(
    settings: &Settings,
    backend: Option<Capabilities>,
    feature: Feature,
) -> Option<Problem> {
    let general = Subject::of(settings).rejects(feature)?;
    Some(
        backend
            .and_then(|backend| backend.require(feature).err())
            .map_or(general, super::unsupported),
    )
}

/// Checks the stepped fault of an application, if this is one. Returns `None` after an error.
fn check_steps(
    settings: &Settings,
    number: usize,
    fault: &FaultConfig,
    last_input_ns: Nanos,
) -> Option<()> {
    let FaultAt::Stepped { stepped_from, span, .. } = fault.at else { return Some(()) };
    let written = settings.get("fault").and_then(Value::as_array).map_or(0, Vec::len);
    let is_spread = |other: usize| {
        let has = |key| settings.get(&format!("fault.{other}.at.{key}")).is_some();
        other != number && (has("stepped_from") || has("strata"))
    };
    let last_ns = stepped_from.ns().saturating_add(span.map_or(0, |span| span.ns()));
    let problem = if (0..written).any(is_spread) {
        Problem::new("a case can have only one fault with `strata` or `stepped_from`")
            .help("let the others follow it, with at = { after = \"1s\" }")
    } else if last_ns.saturating_add(fault.for_ns.unwrap_or(0)) >= last_input_ns {
        let last = format_duration(last_input_ns);
        Problem::new(format!("the inputs end at {last}, before the steps have healed"))
            .help("raise `count` of the input, so that it lasts for two checkpoints and a recovery")
    } else {
        return Some(());
    };
    settings.key_error(&format!("fault.{number}.at.stepped_from"), problem);
    None
}
