//! The file of a baseline: budgets of people above a line, sorted measured values below it.

use super::budget::Budget;
use super::lines::{key, line, quoted};
use super::value::{Value, is_held};
use super::{BaselineError, Definitions, Row, Rows, Settings, upgrade};
use aftermath_record::files::write_whole;
use aftermath_record::record::CaseName;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::path::Path;

/// Raised whenever the form or meaning of a measured value changes.
const FORMAT: i64 = 3;
/// The last format with [`Definitions::Earlier`]. In a newer file, a row that has not been blessed
/// since names it.
const EARLIER_FORMAT: i64 = 2;

/// The table of a row that has its settings.
const SETTING: &str = "setting";

/// The line between budgets and measured values.
pub const MARKER: &str =
    "# ---- Measured: `aftermath check --bless` writes what follows, and nothing above. ----";

/// The text above that line in a new file.
const HEAD: &str = "\
# A baseline of `aftermath check`. Budgets go here, by \"SCENARIO / CASE / STRATEGY\"; `*` stands for
# anything:
#
# [budget]
# \"* / passive-standby\" = [\"downtime.p99 <= 1s\", \"lost <= 0\"]

";

#[derive(Clone, PartialEq, Debug)]
pub struct Baseline {
    /// The text above the line, which stays as people wrote it.
    head: String,
    /// The limits in that text.
    pub budgets: Vec<Budget>,
    pub rows: Rows,
}

impl Default for Baseline {
    fn default() -> Baseline {
        Baseline { head: HEAD.to_string(), budgets: Vec::new(), rows: Rows::new() }
    }
}

impl Baseline {
    /// Reads a file; `None`: there is none.
    ///
    /// # Errors
    /// A file that cannot be read or is no baseline, with what is the matter.
    pub fn read(path: &Path) -> Result<Option<Baseline>, BaselineError> {
        let told = |what: String| BaselineError(format!("{}: {what}", path.display()));
        match path.metadata() {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            // A device may have no end, and a pipe no beginning.
            Ok(there) if !there.is_file() => {
                return Err(told("cannot be read: not a regular file".to_string()));
            }
            Ok(there) if there.len() > BYTES_MAX => return Err(told(too_large())),
            _ => {}
        }
        let text = std::fs::read_to_string(path);
        let text = text.map_err(|error| told(format!("cannot be read: {error}")))?;
        parse(&text).map(Some).map_err(told)
    }

    /// Reads the text of one.
    pub fn parse(text: &str) -> Result<Baseline, BaselineError> {
        parse(text).map_err(BaselineError)
    }

    /// Writes it, whole or not at all, into a folder that is there.
    ///
    /// # Errors
    /// When it cannot be written; what was there is there still.
    pub fn write(&self, path: &Path) -> io::Result<()> {
        let text = self.text();
        let values = self.rows.values().flat_map(|row| row.values.values()).map(Vec::len);
        if text.len() as u64 > BYTES_MAX || values.sum::<usize>() > VALUES_MAX {
            return Err(io::Error::other(too_large()));
        }
        write_whole(path, &text)
    }

    pub fn text(&self) -> String {
        let is_earlier = |row: &Row| row.definitions == Definitions::Earlier;
        let is_old = !self.rows.is_empty() && self.rows.values().all(is_earlier);
        let format = if is_old { EARLIER_FORMAT } else { FORMAT };
        let mut text = format!("{}{MARKER}\n[baseline]\nformat = {format}\n", self.head);
        for (name, row) in &self.rows {
            let keys = [&name.scenario, &name.case, &name.strategy].map(|name| key(name));
            text += &format!("\n[measured.{}]\n", keys.join("."));
            if is_earlier(row) && !is_old {
                text += &format!("format = {EARLIER_FORMAT}\n");
            }
            text += &format!("seeds = \"{}..{}\"\n", row.seeds.start, row.seeds.end);
            if let Some(strata) = row.strata {
                text += &format!("strata = {strata}\n");
            }
            for (name, values) in row.values.iter().filter(|(name, _)| is_held(name)) {
                text += &line(name, values);
            }
            for (path, value) in &row.settings {
                text += &format!("{SETTING}.{} = {}\n", key(path), quoted(value));
            }
        }
        text
    }
}

fn parse(text: &str) -> Result<Baseline, String> {
    let table: toml::Table = text.parse().map_err(|e| problem(text, &e))?;
    let known = ["budget", "baseline", "measured"];
    if let Some(key) = table.keys().find(|key| !known.contains(&key.as_str())) {
        return Err(format!(
            "unknown key `{key}`; a baseline contains only `[budget]` and the measurements that \
             `--bless` writes below it"
        ));
    }
    let marker = marker(text);
    let measured = table.contains_key("baseline") || table.contains_key("measured");
    if measured != marker.is_some() {
        return Err(format!(
            "this marker line must be present exactly when measurements follow \
             it:\n{MARKER}\nrestore it below your budgets, or delete the marker and the \
             measurements and run with --bless"
        ));
    }
    let mut head = text.to_string();
    let format = table.get("baseline").and_then(|baseline| baseline.get("format"));
    let version = format.and_then(toml::Value::as_integer);
    if let Some(at) = marker {
        head.truncate(at);
        if !matches!(version, Some(1..=FORMAT)) {
            return Err(format!(
                "written by another version of aftermath: its format is {}, and this version \
                 reads 1 to {FORMAT}; upgrade aftermath, or delete the marker line and the \
                 measurements and run with --bless",
                format.map_or("missing".to_string(), ToString::to_string)
            ));
        }
        let above: toml::Table = head.parse().map_err(|e| problem(&head, &e))?;
        let others = above.keys().any(|key| key != "budget");
        if others || above.get("budget") != table.get("budget") {
            return Err(format!(
                "put all budgets, and nothing else, above this line; --bless overwrites \
                 everything below it\n{MARKER}"
            ));
        }
    } else if !head.is_empty() && !head.ends_with("\n\n") {
        head += if head.ends_with('\n') { "\n" } else { "\n\n" };
    }
    let budgets = table.get("budget").map_or(Ok(Vec::new()), budgets)?;
    let mut rows = table.get("measured").map_or(Ok(Rows::new()), rows)?;
    if version == Some(1) {
        rows.values_mut().for_each(upgrade::from_format_1);
    }
    let workloads = rows.values_mut().filter(|row| row.has_history() && !row.is_application());
    workloads.for_each(upgrade::reword_history);
    if version.is_some_and(|version| version <= EARLIER_FORMAT) {
        rows.values_mut().for_each(|row| row.definitions = Definitions::Earlier);
    }
    Ok(Baseline { head, budgets, rows })
}

/// What is no TOML, and where; the line itself may be long, or steer a terminal.
fn problem(text: &str, error: &toml::de::Error) -> String {
    let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or("");
    let line = before.matches('\n').count() + 1;
    let column = before.rsplit('\n').next().unwrap_or("").chars().count() + 1;
    let message = error.message().escape_debug();
    format!("invalid TOML at line {line}, column {column}: {message}")
}

/// Where the line begins above which people write.
fn marker(text: &str) -> Option<usize> {
    let is_line = |at: &usize| {
        let before = &text[..*at];
        let after = &text[at + MARKER.len()..];
        (before.is_empty() || before.ends_with('\n'))
            && (after.is_empty() || after.starts_with(['\n', '\r']))
    };
    text.match_indices(MARKER).map(|(at, _)| at).find(is_line)
}

fn budgets(value: &toml::Value) -> Result<Vec<Budget>, String> {
    let table = value.as_table().ok_or("`budget` is not a table")?;
    let mut list = Vec::new();
    for (pattern, budgets) in table {
        let one = |budget: &toml::Value| match budget {
            toml::Value::String(text) => {
                Budget::parse(pattern, text).map_err(|error| error.to_string())
            }
            other => Err(format!("the budget of \"{pattern}\" is {other}, which is not a string")),
        };
        match budgets {
            toml::Value::Array(several) => {
                several
                    .iter()
                    .try_for_each(|budget| one(budget).map(|budget| list.push(budget)))?;
            }
            single => list.push(one(single)?),
        }
    }
    Ok(list)
}

fn rows(value: &toml::Value) -> Result<Rows, String> {
    let mut rows = Rows::new();
    let mut room = VALUES_MAX;
    for (scenario, cases) in table(value, "measured")? {
        for (case, strategies) in table(cases, scenario)? {
            for (strategy, measured) in table(strategies, case)? {
                let scenario = scenario.clone();
                let case = case.clone();
                let name = CaseName { scenario, case, strategy: strategy.clone() };
                let row = row(table(measured, strategy)?, &mut room)
                    .map_err(|e| format!("{name}: {e}"))?;
                rows.insert(name, row);
            }
        }
    }
    Ok(rows)
}

fn table<'a>(value: &'a toml::Value, name: &str) -> Result<&'a toml::Table, String> {
    value.as_table().ok_or_else(|| format!("`{name}` is not a table"))
}

/// `room` is the number of values that the file may still have.
fn row(measured: &toml::Table, room: &mut usize) -> Result<Row, String> {
    let seeds = measured.get("seeds").and_then(toml::Value::as_str).and_then(range);
    let seeds = seeds.ok_or("`seeds` is missing or not a range such as \"0..4\"")?;
    let strata = match measured.get("strata") {
        None => None,
        Some(strata) => {
            let strata = strata.as_integer().and_then(|n| u32::try_from(n).ok());
            Some(strata.ok_or("`strata` is not a number")?)
        }
    };
    let definitions = match measured.get("format") {
        None => Definitions::default(),
        Some(toml::Value::Integer(EARLIER_FORMAT)) => Definitions::Earlier,
        Some(other) => {
            return Err(format!(
                "`format` is {other}, and in a case it can only be {EARLIER_FORMAT}; restore it, or \
                 delete the case and run with --bless"
            ));
        }
    };
    let settings = measured.get(SETTING).map_or(Ok(Settings::new()), settings)?;
    let mut row = Row {
        seeds,
        strata,
        values: BTreeMap::new(),
        definitions,
        settings,
        noise: Default::default(),
    };
    let is_value = |key: &str| !["format", "seeds", "strata", SETTING].contains(&key);
    let mut flat = Vec::new();
    for (key, value) in measured.iter().filter(|(key, _)| is_value(key)) {
        flatten(key, value, &mut flat);
    }
    // What is written once may be of very many runs, but of no more than can be run.
    let runs = usize::try_from(row.len()).ok().filter(|runs| *runs <= RUNS_MAX);
    let runs = runs.ok_or("there are too many runs")?;
    // A few lines must not ask for more memory than there is.
    *room = room.checked_sub(runs.saturating_mul(flat.len())).ok_or_else(too_large)?;
    for (name, value) in flat {
        let read = |value: &toml::Value| {
            Value::read(&name, value)
                .ok_or_else(|| format!("{value} is not a valid value of `{name}`"))
        };
        let values = match value {
            toml::Value::Array(list) => list.iter().map(read).collect::<Result<Vec<_>, _>>()?,
            single => vec![read(single)?; runs],
        };
        if values.len() != runs {
            return Err(format!("`{name}` has {} values for {runs} runs", values.len()));
        }
        row.values.insert(name, values);
    }
    Ok(row)
}

fn settings(value: &toml::Value) -> Result<Settings, String> {
    let setting = |(path, value): (&String, &toml::Value)| match value.as_str() {
        Some(text) => Ok((path.clone(), text.to_string())),
        None => {
            Err(format!("the setting `{path}` is not a string; restore it, or delete its line"))
        }
    };
    table(value, SETTING)?.iter().map(setting).collect()
}

fn too_large() -> String {
    format!(
        "it exceeds the size limit of {} MiB or {} million values\nUse fewer seeds, or a baseline \
         for each scenario.",
        BYTES_MAX >> 20,
        VALUES_MAX / 1_000_000
    )
}

/// The largest file. Unlike the baseline of a sweep, it has values for each seed.
const BYTES_MAX: u64 = 64 << 20;
/// Most values of a file: one for each quantity and run of each row.
const VALUES_MAX: usize = 20_000_000;
/// Most runs that a baseline holds.
pub const RUNS_MAX: usize = 100_000;

fn range(text: &str) -> Option<Range<u64>> {
    let (from, to) = text.split_once("..")?;
    let from = from.parse().ok()?;
    let to = to.parse().ok()?;
    (from <= to).then_some(from..to)
}

/// Names with dots are tables within tables.
fn flatten<'a>(name: &str, value: &'a toml::Value, list: &mut Vec<(String, &'a toml::Value)>) {
    match value {
        toml::Value::Table(table) => {
            table.iter().for_each(|(key, value)| flatten(&format!("{name}.{key}"), value, list));
        }
        value => list.push((name.to_string(), value)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::baseline::value::rank;
    use aftermath_record::quantity::{Number, Quantity};

    fn name(parts: [&str; 3]) -> CaseName {
        let [scenario, case, strategy] = parts.map(str::to_string);
        CaseName { scenario, case, strategy }
    }

    fn sample() -> Baseline {
        let values = BTreeMap::from([
            ("lost".to_string(), vec![Value::Number(Number::Exactly(0)); 2]),
            (
                "recovery.r2".to_string(),
                vec![
                    Value::Number(Number::Exactly(301_200_000)),
                    Value::Number(Number::MoreThan(5)),
                ],
            ),
            ("hash.run".to_string(), vec![Value::Text("ff".into()), Value::Text("00".into())]),
        ]);
        let settings = Settings::from([("pipeline.protect".into(), "[\"count\"]".into())]);
        let definitions = Definitions::default();
        let row = Row {
            seeds: 3..5,
            strata: None,
            values,
            definitions,
            settings,
            noise: Default::default(),
        };
        let odd = "it's \"one\", of $two\n\u{7f} é";
        let rows = [name(["s", "base", "amnesia"]), name([odd, odd, "a + b"])];
        Baseline {
            head: "# mine\n[budget]\n\"*\" = \"lost <= 0\"  # and why\n\n".into(),
            rows: rows.into_iter().map(|name| (name, row.clone())).collect(),
            budgets: vec![Budget::parse("*", "lost <= 0").expect("a budget")],
        }
    }

    #[test]
    fn a_file_comes_back_as_it_was_with_what_people_wrote() {
        let text = sample().text();
        let again = Baseline::parse(&text).expect("our own file");
        assert_eq!(again, sample());
        assert_eq!(again.text(), text);
        let line = "recovery.r2 = [\"301.2ms\", \"> 5ns\"] # sum 301.200005ms, mean 150.600002ms, \
                    min 5ns, p50 5ns, p99 301.2ms, max 301.2ms\n";
        assert!(text.contains(line), "{text}");
        assert!(
            text.contains("[measured.s.base.amnesia]\nseeds = \"3..5\"\nhash.run = "),
            "{text}"
        );
        assert!(text.contains("\nlost = 0\n"), "the same in all runs: {text}");
    }

    #[test]
    fn the_guarantee_that_was_stored_for_a_history_is_read_as_its_findings() {
        for (stored, of_history) in [
            ("exactly once", "no lost, duplicated or wrong value found"),
            ("at most once; stuck", "lost writes; stuck"),
            ("some lost, some twice, wrong values", "lost writes, duplicates, wrong results"),
            ("duplicates", "duplicates"),
            ("unknown", "unknown"),
        ] {
            let acknowledged = format!("{} = 7", Quantity::Acknowledged.name());
            for (line, expected) in [(acknowledged.as_str(), of_history), ("lost = 0", stored)] {
                let text =
                    sample().text().replace("lost = 0", &format!("{line}\nobserved = '{stored}'"));
                let rows = Baseline::parse(&text).expect("a baseline").rows;
                let observed = &rows[&name(["s", "base", "amnesia"])].values["observed"];
                assert_eq!(observed[0], Value::Text(expected.into()));
            }
        }
    }

    #[test]
    fn budgets_may_be_there_before_anything_is_measured() {
        let mentions = format!("# Not {MARKER}\n");
        for head in [mentions.as_str(), "", "[budget]\n\"*\" = [\"lost <= 0\"]", "# no\n", "\n\n"] {
            let mut baseline = Baseline::parse(head).expect("nothing is measured");
            baseline.rows = sample().rows;
            let text = baseline.text();
            assert!(text.starts_with(head), "{text}");
            assert_eq!(Baseline::parse(&text), Ok(baseline));
        }
    }

    #[test]
    fn what_is_no_baseline_is_said_to_be_none() {
        let text = sample().text();
        let budget = "[budget]\n\"*\" = \"lost <= 0\"  # and why\n";
        for (broken, word) in [
            (text.replace("format = 3", "format = 7"), "another version"),
            (text.replace("\n[baseline]\nformat = 3", ""), "another version"),
            (text.replace("lost = 0", "format = 4"), "in a case it can only be 2"),
            (text.replace(MARKER, ""), "this marker line must be present"),
            (text.replace("lost = 0", "lost = [0]"), "`lost` has 1 values for 2 runs"),
            (text.replace("lost = 0", "lost = -1"), "-1 is not a valid value of `lost`"),
            (text.replace("lost = 0", "setting.a = 1"), "the setting `a` is not a string"),
            (text.replace("3..5", "5..3"), "`seeds`"),
            (text.replace("3..5", "0..99999999999"), "too many runs"),
            (text.replace("[budget]", "[budgets]"), "unknown key `budgets`"),
            (text.replace("\"lost <= 0\"", "7"), "which is not a string"),
            (text.replace("lost <= 0", "lots <= 0"), "did you mean `lost`?"),
            ("pipeline = ".to_string(), "line 1"),
            (
                format!("{}\n{budget}", text.replace(budget, "")),
                "put all budgets, and nothing else, above",
            ),
            (text.replace("# mine", "[measured.a]"), "put all budgets, and nothing else, above"),
        ] {
            let error = Baseline::parse(&broken).expect_err(&broken).to_string();
            assert!(error.contains(word), "`{word}` is missing in: {error}\n{broken}");
        }
    }

    #[test]
    fn the_rows_of_a_file_share_one_limit() {
        let measured: toml::Table = "seeds = '0..4'\nlost = 0".parse().expect("a row");
        let mut room = 7;
        assert!(row(&measured, &mut room).is_ok());
        assert_eq!(row(&measured, &mut room), Err(too_large()));
    }

    #[test]
    fn a_percentile_is_the_smallest_value_that_so_many_do_not_exceed() {
        assert_eq!([1, 2, 4, 100, 101].map(|of| rank(of, 50)), [0, 0, 1, 49, 50]);
        assert_eq!([1, 2, 4, 100, 101].map(|of| rank(of, 99)), [0, 1, 3, 98, 99]);
    }
}
