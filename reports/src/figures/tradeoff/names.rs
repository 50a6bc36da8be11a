//! Sorts the rows of a trade-off figure into panels and curves, and names them.
//!
//! A curve follows one numeric key of a matrix. The other keys and the name of the case make a
//! *group*. Each group has a panel, unless that would compare nothing: if no strategy is in two
//! groups, or if most groups have a single row.

use crate::style;
use aftermath_record::row::Row;
use aftermath_record::summary::design::Design;
use aftermath_record::words::distinct;
use aftermath_record::words::matrix::MatrixCase;
use std::collections::{BTreeMap, BTreeSet};

/// Keys that change the job and not its protection. A curve follows one only if it must.
const CONDITIONS: [&str; 4] = ["fault", "input", "workload", "pipeline.options"];

pub(super) struct Names {
    /// One for each row.
    pub entries: Vec<Entry>,
    /// The parts of the title of each panel.
    pub panels: Vec<Vec<String>>,
    /// The keys that curves follow.
    pub varied: Vec<String>,
}

#[derive(Clone)]
pub(super) struct Entry {
    /// The colour and the marker; see [`style::marker`].
    pub series: usize,
    pub panel: usize,
    /// The name that the rows of one curve share.
    pub curve: String,
    /// The value of the key that the curve follows, and its size.
    pub value: Option<(String, f64)>,
    /// The strategy, or the case if all rows have one strategy.
    pub subject: String,
    /// What else tells the row from the others.
    pub setting: String,
}

/// The place of a case in its matrix.
struct Coordinates<'a> {
    /// The parts of the title of its group.
    group: Vec<String>,
    /// The key that its curve follows, and the value.
    along: Option<(&'a str, &'a str)>,
}

impl Names {
    pub fn of(rows: &[Row]) -> Names {
        // A cluster has the kind of its workload in the place of a strategy.
        let is_cluster = rows.iter().all(|row| row.is_real() && row.history.is_some());
        let coordinates = coordinates(rows);
        let strategies = strategies(rows);
        let mut groups: Vec<&Vec<String>> = Vec::new();
        let mut groups_of: BTreeMap<&str, BTreeSet<&Vec<String>>> = BTreeMap::new();
        for (place, strategy) in coordinates.iter().zip(&strategies) {
            if !groups.contains(&&place.group) {
                groups.push(&place.group);
            }
            groups_of.entry(strategy).or_default().insert(&place.group);
        }
        let repeats = groups_of.values().any(|groups| groups.len() > 1);
        let size = |group: &Vec<String>| coordinates.iter().filter(|it| it.group == *group).count();
        let single = groups.iter().filter(|group| size(group) == 1).count();
        let has_panels = repeats && rows.len() >= 2 * groups.len() && 2 * single <= groups.len();
        let by_case = is_cluster || (groups_of.len() == 1 && repeats && !has_panels);
        let varied = coordinates.iter().filter_map(|place| Some(place.along?.0.to_owned()));
        let varied = distinct(varied);
        let mut entries = Vec::new();
        let mut looks = Vec::new();
        for ((row, place), strategy) in rows.iter().zip(&coordinates).zip(&strategies) {
            let group = place.group.join(", ");
            let curve = if by_case && !group.is_empty() {
                group
            } else if !has_panels && !group.is_empty() && groups_of[strategy.as_str()].len() > 1 {
                format!("{strategy}, {group}")
            } else {
                strategy.clone()
            };
            let is_variant = by_case && row.history.is_some();
            looks.push(if is_variant { curve.clone() } else { strategy.clone() });
            let along = place.along.map(|(key, value)| {
                format!("{} = {value}", key.trim_start_matches("service.options."))
            });
            let group = place.group.iter().filter(|_| !by_case).cloned();
            let value = place.along.map(|(key, value)| {
                let key = key.rsplit('.').next().unwrap_or(key);
                let text = if varied.len() > 1 { format!("{key} {value}") } else { value.into() };
                (text, magnitude(value).unwrap_or(0.0))
            });
            let panel = groups.iter().position(|group| **group == place.group);
            entries.push(Entry {
                series: 0,
                panel: panel.filter(|_| has_panels).unwrap_or(0),
                subject: if by_case { curve.clone() } else { strategy.clone() },
                setting: group.chain(along).collect::<Vec<_>>().join(", "),
                curve,
                value,
            });
        }
        for (entry, series) in entries.iter_mut().zip(style::series_by_name(&looks)) {
            entry.series = series;
        }
        let panels = if has_panels { groups.into_iter().cloned().collect() } else { vec![vec![]] };
        Names { entries, panels, varied }
    }

    /// The names of a design among `rows`, which leave out its faults.
    pub fn of_design(&self, rows: &[Row], design: &Design) -> Entry {
        let at = rows.iter().position(|row| std::ptr::eq(row, design.rows[0]));
        let entry = self.entries[at.expect("the design is of these rows")].clone();
        if design.rows.len() == 1 {
            return entry;
        }
        let setting = Some(design.case()).filter(|case| case != "base").unwrap_or_default();
        Entry { subject: design.rows[0].label(), setting: setting.replace('=', " = "), ..entry }
    }

    /// The number of panels beside each other. With two keys for the panels, a line of panels has
    /// one value of the first key.
    pub fn columns(&self) -> usize {
        let first = self.panels[0].split_last().map_or(&[][..], |(_, rest)| rest);
        match self.panels.iter().take_while(|title| title.starts_with(first)).count() {
            _ if self.panels.len() == 1 => 1,
            count if count.is_multiple_of(3) => 3,
            _ => 2,
        }
    }
}

fn coordinates(rows: &[Row]) -> Vec<Coordinates<'_>> {
    let cases: Vec<MatrixCase<'_>> = rows.iter().map(|row| MatrixCase::of(&row.case)).collect();
    let mut values: BTreeMap<(&str, &str), BTreeSet<&str>> = BTreeMap::new();
    for case in &cases {
        for (key, value) in &case.settings {
            values.entry((case.family, *key)).or_default().insert(*value);
        }
    }
    values.retain(|_, values| values.len() > 1);
    let families: BTreeSet<&str> = cases.iter().map(|case| case.family).collect();
    let matrices: BTreeSet<&str> = values.keys().map(|(family, _)| *family).collect();
    let mut coordinates = Vec::new();
    for case in &cases {
        let varying = case.settings.iter().copied();
        let varying = varying.filter(|(key, _)| values.contains_key(&(case.family, *key)));
        let is_numeric =
            |key| values[&(case.family, key)].iter().all(|value| magnitude(value).is_some());
        let along = varying.clone().filter(|(key, _)| is_numeric(*key)).max_by_key(|(key, _)| {
            let is_condition = CONDITIONS.iter().any(|section| key.starts_with(section));
            (!is_condition, values[&(case.family, *key)].len())
        });
        // The keys say more than the name of the only matrix.
        let is_only_matrix = matrices.len() == 1 && matrices.contains(case.family);
        let family = (families.len() > 1 && !is_only_matrix).then(|| case.family.to_owned());
        let others = varying.filter(|setting| Some(*setting) != along);
        let others = others.map(|(key, value)| format!("{key} = {value}"));
        coordinates.push(Coordinates { group: family.into_iter().chain(others).collect(), along });
    }
    coordinates
}

/// The strategy of each row. It has its options only if one case has it with different ones, because
/// a matrix may vary them along a curve.
fn strategies(rows: &[Row]) -> Vec<String> {
    let mut seen = BTreeSet::new();
    let repeated = rows.iter().filter(|row| !seen.insert((&row.case, &row.strategy, &row.planted)));
    let repeated: BTreeSet<&String> = repeated.map(|row| &row.strategy).collect();
    let name = |row: &Row| match &row.planted {
        _ if repeated.contains(&row.strategy) => row.label(),
        Some(bug) => format!("{} (planted bug: {bug})", row.strategy),
        None => row.strategy.clone(),
    };
    rows.iter().map(name).collect()
}

/// The size of a value such as `3`, `250ms` or `2GB`, for the order of the values of one key.
fn magnitude(value: &str) -> Option<f64> {
    let end = value.find(|c: char| !c.is_ascii_digit() && !"._".contains(c)).unwrap_or(value.len());
    let factor = match value[end..].trim() {
        "ns" => 1e-9,
        "us" | "µs" => 1e-6,
        "ms" => 1e-3,
        "%" => 1e-2,
        "m" | "min" => 60.0,
        "h" => 3600.0,
        "kB" | "KB" | "KiB" => 1e3,
        "MB" | "MiB" => 1e6,
        "GB" | "GiB" => 1e9,
        "TB" | "TiB" => 1e12,
        _ => 1.0,
    };
    Some(value[..end].replace('_', "").parse::<f64>().ok()? * factor)
}
