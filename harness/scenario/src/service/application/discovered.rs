//! The table `[discovered]`. Only a run shows which places there are, so its names are checked then.

use crate::application_sections::{DiscoveredEntry, DiscoveredTable};
use crate::config::ClusterSource;
use crate::settings::Settings;
use aftermath_core::application::Adjustment;
use aftermath_core::claims::Claims;
use aftermath_tables::diagnostic::Problem;
use serde_json::Value;
use std::collections::BTreeMap;

/// Reads the entries, and keeps them in `source`; `None` after an error.
pub fn read(
    settings: &Settings,
    has_outputs: bool,
    source: &mut ClusterSource,
) -> Option<BTreeMap<String, Option<Adjustment>>> {
    let entries = settings.get("discovered").and_then(Value::as_object);
    source.discovered = entries.cloned().unwrap_or_default();
    let mut adjustments = BTreeMap::new();
    for (name, value) in &source.discovered {
        let path = format!("discovered.{name}");
        // The schema has reported an entry of another form.
        let adjustment = match serde_json::from_value(value.clone()).ok()? {
            DiscoveredEntry::IsWatched(false) => None,
            _ if has_outputs => {
                let problem = Problem::new("a scenario with [outputs] has no discovered outputs");
                let help = "write these keys in [outputs]; here a place can only be `false`";
                settings.key_error(&path, problem.help(help));
                return None;
            }
            DiscoveredEntry::IsWatched(true) => Some(Adjustment::default()),
            DiscoveredEntry::Table(table) => Some(adjustment(settings, &path, table)?),
        };
        adjustments.insert(name.clone(), adjustment);
    }
    Some(adjustments)
}

fn adjustment(settings: &Settings, path: &str, table: DiscoveredTable) -> Option<Adjustment> {
    if let Some(column) = table.key.iter().find(|column| table.ignore.contains(column)) {
        let problem = Problem::new(format!("`{column}` is part of the key, and also ignored"));
        settings.error(&format!("{path}.key"), problem.help("remove it from one of them"));
        return None;
    }
    Some(Adjustment {
        key: table.key,
        ignore: table.ignore,
        // A written output has this default too.
        claims: table.guarantee.or(table.end_to_end.then_some(Claims::ExactlyOnce)),
        is_end_to_end: table.end_to_end,
        is_ordered: table.ordered,
        is_independent: table.independent,
    })
}
