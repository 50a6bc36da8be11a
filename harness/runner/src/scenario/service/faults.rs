//! Faults of a service. The names of its hosts and marks are known when it has run; they are
//! checked then.

use super::super::config::{FaultAt, FaultConfig};
use super::super::diagnostic::Mistake;
use super::super::faults::{far_away, instant};
use super::super::settings::Settings;
use super::Subject;
use crate::faults::ALL;
use crate::hosts::{Capabilities, FaultLimit, Feature};
use aftermath_systems::protocol::Nanos;
use serde_json::Value;

/// Reads the faults. `backend` and `ends`, the end of the inputs in ns, are `None` if the file has
/// an error in them.
pub fn read(
    settings: &Settings,
    backend: Option<Capabilities>,
    ends: Option<Nanos>,
) -> Vec<FaultConfig> {
    let written = settings.get("fault").and_then(Value::as_array).map_or(0, Vec::len);
    let mut faults = Vec::new();
    for number in 0..written {
        let Some(fault) = fault(settings, backend, number) else { continue };
        if let Some(wrong) = far_away(&fault, number, ends) {
            settings.key_error("fault", wrong);
        }
        faults.push(fault);
    }
    faults
}

fn fault(settings: &Settings, backend: Option<Capabilities>, number: usize) -> Option<FaultConfig> {
    let path = format!("fault.{number}");
    let mut tables = ALL.iter().map(|fault| format!("{path}.{}", fault.name));
    let names = tables.find(|table| settings.get(table).is_some());
    let are_hosts = names.as_ref().is_none_or(|table| check_names(settings, table));
    let said: FaultConfig = settings.read(&path)?;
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
    let trigger = match &said.at {
        FaultAt::Point { .. } => Some(Feature::AtPoint),
        FaultAt::Address { .. } => Some(Feature::AtAddress),
        FaultAt::Mark { .. } => Some(Feature::AtMark),
        _ => None,
    };
    if let Some(feature) = trigger
        && let Some(error) = rejection(settings, backend, feature)
    {
        settings.key_error(&format!("{path}.{}", feature.name()), error);
        return None;
    }
    let at = instant(settings, number, said.at.clone(), true)?;
    are_hosts.then_some(FaultConfig { at, ..said })
}

/// The error for a feature that no file of this kind can use. It is worded for the backend if that
/// lacks the feature too, so that it lists what this backend supports.
fn rejection(
    settings: &Settings,
    backend: Option<Capabilities>,
    feature: Feature,
) -> Option<Mistake> {
    let general = Subject::of(settings).rejects(feature)?;
    Some(backend.and_then(|backend| backend.require(feature).err()).map_or(general, Mistake::from))
}

/// Whether the place of a fault names hosts, and two for links.
fn check_names(settings: &Settings, table: &str) -> bool {
    let mut names: Vec<(String, &str)> = Vec::new();
    for key in ["node", "between", "from", "to"] {
        let path = format!("{table}.{key}");
        names.extend(settings.text(&path).map(|name| (path.clone(), name)));
        let list = settings.get(&path).and_then(Value::as_array).into_iter().flatten().enumerate();
        names
            .extend(list.filter_map(|(nth, name)| Some((format!("{path}.{nth}"), name.as_str()?))));
    }
    for (place, (path, name)) in names.iter().enumerate() {
        let wrong = if let Some((host, _)) = name.split_once('/') {
            let wrong = Mistake::new(format!("`{name}` names no host: hosts have no replicas"));
            wrong.help(format!("write \"{host}\""))
        } else if names[..place].iter().any(|(_, other)| other == name) {
            Mistake::new(format!("`{name}` is named twice")).help("name another host")
        } else {
            continue;
        };
        settings.error(path, wrong);
        return false;
    }
    true
}
