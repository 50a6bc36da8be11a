//! The settings of a case as a baseline stores them, and which of them have changed.

use super::{Rows, Settings};
use aftermath_record::record::Record;
use aftermath_record::summary::Section;
use aftermath_record::words::plural;
use aftermath_scenario::Secrets;
use std::collections::{BTreeMap, BTreeSet};

/// The settings that all these runs share.
pub fn of(records: &[&Record]) -> Settings {
    let Some((first, others)) = records.split_first() else { return Settings::new() };
    let mut shared = of_run(first);
    let differs = |other: &&&Record| {
        (&other.setting, &other.run.options, &other.run.planted)
            != (&first.setting, &first.run.options, &first.run.planted)
    };
    for other in others.iter().filter(differs) {
        let other = of_run(other);
        shared.retain(|path, value| other.get(path) == Some(value));
    }
    shared
}

fn of_run(record: &Record) -> Settings {
    let mut settings = Settings::new();
    for (section, lines) in &record.setting {
        for (nth, line) in lines.iter().enumerate() {
            let prefix = match section.as_str() {
                "top" => String::new(),
                "fault" => format!("fault.{nth}."),
                _ => format!("{section}."),
            };
            // A line is the inside of an inline table.
            let parsed = format!("line = {{ {line} }}").parse::<toml::Table>().ok();
            match parsed.as_ref().and_then(|table| table.get("line")?.as_table()) {
                Some(keys) => flatten(&prefix, keys, &mut settings),
                None => drop(settings.insert(format!("{section}.{nth}"), line.clone())),
            }
        }
    }
    let options = record.run.options.iter();
    settings.extend(options.map(|(name, value)| (format!("strategy.{name}"), value.clone())));
    settings.extend(record.run.planted.clone().map(|bug| ("plant".to_string(), bug)));
    settings
}

fn flatten(prefix: &str, keys: &toml::Table, settings: &mut Settings) {
    for (key, value) in keys {
        let path = format!("{prefix}{key}");
        match value {
            toml::Value::Table(inner) if !inner.is_empty() => {
                flatten(&format!("{path}."), inner, settings);
            }
            toml::Value::String(text) => drop(settings.insert(path, text.clone())),
            other => drop(settings.insert(path, other.to_string())),
        }
    }
}

/// The settings that differ from the baseline, each once. `None` if the baseline has no settings of
/// some case that ran, and no other case shows a difference.
pub fn changed(before: &Rows, now: &Rows) -> Option<Section> {
    let both: Vec<_> =
        now.iter().filter_map(|(name, row)| Some((name, before.get(name)?, row))).collect();
    let mut cases_of: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (name, old, new) in both.iter().filter(|(_, old, _)| !old.settings.is_empty()) {
        let paths: BTreeSet<&String> = old.settings.keys().chain(new.settings.keys()).collect();
        for path in paths {
            // Earlier releases stored secrets unmasked, and those have not changed by being masked.
            let values = [old, new]
                .map(|row| row.settings.get(path).map(|value| Secrets::mask_setting(path, value)));
            if values[0] != values[1] {
                // Records leave out most settings that have their default.
                let [old, new] = values.map(|value| value.unwrap_or_else(|| "not set".to_string()));
                cases_of.entry(format!("{path} {old} → {new}")).or_default().push(name.to_string());
            }
        }
    }
    let line = |(change, cases): (String, Vec<String>)| match &cases[..] {
        _ if cases.len() == both.len() => change,
        [case] => format!("{change}, in {case}"),
        _ => format!("{change}, in {} of {}", cases.len(), plural(both.len() as u64, "case")),
    };
    let lines: Vec<String> = cases_of.into_iter().map(line).collect();
    let title = match lines.len() {
        0 if both.iter().any(|(_, old, _)| old.settings.is_empty()) => return None,
        0 if both.iter().any(|(_, old, _)| old.settings.contains_key("nodes.count")) => {
            "no setting changed since the baseline; a cluster's scripts are not compared"
                .to_string()
        }
        0 => "no setting changed since the baseline".to_string(),
        count => format!("{} changed since the baseline", plural(count as u64, "setting")),
    };
    Some(Section { title, lines })
}
