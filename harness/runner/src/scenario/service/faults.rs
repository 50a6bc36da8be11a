//! Faults of a service. The names of its hosts and marks are known when it has run; they are
//! checked then.

use super::super::config::{FaultAt, FaultConfig};
use super::super::diagnostic::Mistake;
use super::super::faults::{far_away, instant};
use super::super::settings::Settings;
use super::Subject;
use crate::faults::{ALL, Effect, LinkEffect};
use aftermath_systems::protocol::Nanos;
use serde_json::Value;

/// `ends`: the end of the inputs, if that is known, ns.
pub fn read(settings: &Settings, ends: Option<Nanos>) -> Vec<FaultConfig> {
    let written = settings.get("fault").and_then(Value::as_array).map_or(0, Vec::len);
    let mut faults = Vec::new();
    for number in 0..written {
        let Some(fault) = fault(settings, number) else { continue };
        if let Some(wrong) = far_away(&fault, number, ends) {
            settings.key_error("fault", wrong);
        }
        faults.push(fault);
    }
    faults
}

fn fault(settings: &Settings, number: usize) -> Option<FaultConfig> {
    let path = format!("fault.{number}");
    let mut tables = ALL.iter().map(|fault| format!("{path}.{}", fault.name));
    let names = tables.find(|table| settings.get(table).is_some());
    let are_hosts = names.as_ref().is_none_or(|table| check_names(settings, table));
    let said: FaultConfig = settings.read(&path)?;
    let subject = Subject::of(settings);
    if let Effect::Link(LinkEffect::LoseHeartbeats { port, .. }) = said.settings.effect()
        && (port.is_none() || subject == Subject::Engine)
    {
        let wrong = "a packet does not tell whether it is a heartbeat";
        let help = match subject {
            Subject::Engine => "take `partition`, which hits all packets of a link",
            Subject::Service => {
                "name the port that carries the heartbeats, such as `port = 7001`; or take \
                 `message-loss`, which hits all packets of a link"
            }
        };
        settings.key_error(&names?, Mistake::new(wrong).help(help));
        return None;
    }
    if let Effect::Pause { reads_late_ns: 1.. } = said.settings.effect() {
        let wrong = "a process of a service reads its connections itself";
        let help = "leave `reads_late` out: it is for strategies";
        settings.key_error(&format!("{}.reads_late", names?), Mistake::new(wrong).help(help));
        return None;
    }
    let refused = match &said.at {
        FaultAt::Point { .. } => Some("point"),
        FaultAt::Address { .. } => Some("incarnation"),
        FaultAt::Mark { .. } if subject == Subject::Engine => Some("mark"),
        _ => None,
    };
    if let Some(key) = refused {
        let wrong = match key {
            "mark" => "real processes set no marks".to_string(),
            _ => format!("`{key}` is for strategies, and this is {subject}"),
        };
        let help = match subject {
            Subject::Engine => "write an instant, such as { between = [\"1s\", \"2s\"] }",
            Subject::Service => {
                "write an instant, or { mark = \"NAME\" } for a mark that a host sets"
            }
        };
        settings.key_error(&format!("{path}.at.{key}"), Mistake::new(wrong).help(help));
        return None;
    }
    let at = instant(settings, number, said.at.clone(), true)?;
    are_hosts.then_some(FaultConfig { at, ..said })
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
