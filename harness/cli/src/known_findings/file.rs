//! Reads and updates the TOML of known findings. An update keeps what people have written.

use super::entry::KnownFinding;
use aftermath_record::summary::symptom::Symptom;
use aftermath_runner::sweep::programs::is_swept_fault;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use toml_edit::{Array, ArrayOfTables, DocumentMut, InlineTable, Item, Table, Value, value};

const FORMAT_VERSION: i64 = 1;

/// The largest file. It has room for over 10,000 findings.
pub const BYTES_MAX: u64 = 4 << 20;

/// The keys that together tell one finding from all others.
const IDENTITY: [&str; 3] = ["name", "scenario", "case"];

/// The text of a file without findings.
pub const EMPTY: &str = "\
# The findings that `aftermath sweep --baseline` accepts. Write a `reason` for each. Delete a finding
# to make it fail again. `--bless` rewrites the symptoms, and removes the findings that are fixed.
format_version = 1
";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Content {
    #[serde(rename = "format_version")]
    _version: i64,
    #[serde(default)]
    finding: Vec<KnownFinding>,
}

pub fn parse(text: &str) -> Result<(DocumentMut, Vec<KnownFinding>), String> {
    let document: DocumentMut = text.parse().map_err(|error| format!("{error}"))?;
    match document.get("format_version").and_then(Item::as_integer) {
        Some(FORMAT_VERSION) => {}
        Some(other) => {
            return Err(format!("it has format {other}, which needs another version of aftermath"));
        }
        None => {
            return Err("the baseline of a sweep starts with `format_version = 1`; that of \
                        `aftermath check` is another file"
                .to_string());
        }
    }
    let findings = toml::from_str::<Content>(text).map_err(|error| error.to_string())?.finding;
    let mut names = BTreeSet::new();
    if let Some(second) =
        findings.iter().find(|it| !names.insert((&it.scenario, &it.case, &it.name)))
    {
        return Err(format!("two findings of one case are named `{}`; rename one", second.name));
    }
    for finding in &findings {
        let mut named = finding.symptoms.iter().flat_map(|it| it.fault.split(", then "));
        if let Some(unknown) = named.find(|name| !is_swept_fault(name)) {
            return Err(format!(
                "the finding `{}` has the unknown fault `{unknown}`; write it as in --faults, such as \
                 `process-crash`",
                finding.name
            ));
        }
    }
    Ok((document, findings))
}

/// Makes the document list these findings.
pub fn update(document: &mut DocumentMut, findings: &[KnownFinding]) {
    let earlier = document.remove("finding").and_then(|item| item.into_array_of_tables().ok());
    let mut by_identity = BTreeMap::new();
    for table in earlier.iter().flatten() {
        by_identity.insert(IDENTITY.map(|key| table.get(key).and_then(Item::as_str)), table);
    }
    let mut tables = ArrayOfTables::new();
    for finding in findings {
        let identity = [&finding.name, &finding.scenario, &finding.case];
        let same = by_identity.get(&identity.map(|text| Some(text.as_str())));
        let mut table: Table = same.copied().cloned().unwrap_or_default();
        let others = [("options", &finding.options), ("reason", &finding.reason)];
        for (key, text) in IDENTITY.into_iter().zip(identity).chain(others) {
            table.entry(key).or_insert(value(text));
        }
        table["symptoms"] = value(one_per_line(&finding.symptoms));
        tables.push(table);
    }
    document.insert("finding", Item::ArrayOfTables(tables));
}

fn one_per_line(symptoms: &[Symptom]) -> Array {
    let mut lines = Array::new();
    for Symptom { fault, place, harm } in symptoms {
        let sizes =
            harm.iter().map(|(kind, size)| (kind, i64::try_from(*size).unwrap_or(i64::MAX)));
        let mut line = InlineTable::from_iter([("fault", fault), ("place", place)]);
        line.insert("harm", InlineTable::from_iter(sizes).into());
        lines.push_formatted(Value::from(line).decorated("\n    ", ""));
    }
    lines.set_trailing_comma(true);
    lines.set_trailing("\n");
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    const STORED: &str = r#"format_version = 1

# See the ticket.
[[finding]]
name = "double-charge"
scenario = "shop"
case = "base"
options = "--seed 0"
reason = 'the bank has no "keys"' # yet
symptoms = [
    { fault = "process-crash", place = "web: after POST /charges", harm = { "duplicated in charges" = 1 } },
]
"#;

    #[test]
    fn a_finding_of_a_long_fault_can_be_read() {
        for fault in ["outage", "slow-call", "long-crash", "restart-error, then lost-request"] {
            let (_, findings) = parse(&STORED.replace("process-crash", fault)).unwrap();
            assert_eq!(findings[0].symptoms[0].fault, fault);
        }
    }

    #[test]
    fn an_update_keeps_comments_and_reasons() {
        let (mut document, mut findings) = parse(STORED).unwrap();
        findings.push(KnownFinding { name: "a\"\nb".into(), ..findings[0].clone() });
        update(&mut document, &findings);
        let text = document.to_string();
        assert!(text.starts_with(STORED), "{text}");
        assert_eq!(parse(&text).unwrap().1, findings);
    }

    #[test]
    fn other_files_are_refused_with_the_reason() {
        for (text, why) in [
            ("[baseline]\nformat = 3".to_string(), "aftermath check"),
            (STORED.replace("version = 1", "version = 2"), "format 2"),
            (STORED.replace("reason =", "raeson ="), "line 9"),
            (STORED.replace("process-crash", "crash"), "unknown fault `crash`"),
            (STORED.to_string() + STORED.split_once('\n').unwrap().1, "two findings"),
        ] {
            let error = parse(&text).unwrap_err();
            assert!(error.contains(why), "{error}");
        }
    }
}
