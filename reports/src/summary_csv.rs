//! `summary.csv`: one line a [`Row`], numbers in plain units, named in the header.

use crate::sections::only_histories;
use aftermath_record::files::{csv, csv_text as text};
use aftermath_record::quantity::{Columns, Quantity, Unit};
use aftermath_record::record::Status;
use aftermath_record::summary::{Row, Spread, causes};
use aftermath_record::words::{decimals, status};
use aftermath_terminal::cells::{claimed, outcome};
use aftermath_terminal::outputs;
use aftermath_terminal::worst::{self, WorstRun};
use std::collections::BTreeSet;

/// The rows as CSV. An empty field means that there was no such value. Columns that only one kind of
/// run has, with or without a history, are there if the report has such runs.
pub fn render(rows: &[Row]) -> String {
    let causes = causes(rows);
    let has_histories = rows.iter().any(|row| row.history.is_some());
    let has_systems = rows.iter().any(|row| row.system.is_some());
    let has_steps = rows.iter().any(|row| row.stepping.is_some());
    let has_accounts = rows.iter().any(|row| row[Quantity::Unexplained].n > 0);
    let has_streams = !only_histories(rows);
    let has_applications = rows.iter().any(|row| row.application().is_some());
    let only_applications = rows.iter().all(|row| row.application().is_some());
    let output_names: BTreeSet<&str> =
        outputs::lines(rows).iter().map(|line| line.output).collect();
    let is_shown = |quantity: &Quantity| {
        if has_applications && quantity.fits_applications() {
            true
        } else if only_applications || quantity.is_application_only() {
            false
        } else if quantity.is_monthly() {
            rows.iter().any(Row::has_month)
        } else if quantity.is_history_only() {
            has_histories
        } else {
            // The released files about histories alone have no column for the share affected.
            has_streams || (quantity.fits_histories() && *quantity != Quantity::Affected)
        }
    };
    let quantities: Vec<Quantity> = Quantity::ALL.iter().copied().filter(is_shown).collect();
    let lines = rows.iter().map(|row| {
        let mut fields = fields(row, &quantities, &causes, has_histories);
        fields.extend(system(row).into_iter().filter(|_| has_systems));
        if has_accounts {
            fields.extend(account(row));
        }
        fields.extend(stepping(row).into_iter().filter(|_| has_steps));
        fields.extend(output_names.iter().flat_map(|name| output(row, name)));
        fields
    });
    let lines: Vec<_> = lines.collect();
    let Some(first) = lines.first() else { return String::new() };
    let values = |line: &Vec<(String, String)>| -> Vec<String> {
        line.iter().map(|(_, value)| value.clone()).collect()
    };
    csv(first.iter().map(|(name, _)| name), lines.iter().map(values))
}

fn fields(
    row: &Row,
    quantities: &[Quantity],
    causes: &[&str],
    has_histories: bool,
) -> Vec<(String, String)> {
    let mut list: Vec<(String, String)> = Vec::new();
    let mut put = |name: &str, value: String| list.push((name.to_owned(), value));
    put("scenario", text(&row.scenario));
    put("case", text(&row.case));
    put("strategy", text(&row.strategy));
    put("options", text(&row.options));
    put("planted", text(row.planted.as_deref().unwrap_or_default()));
    // Runs that held are no pass if the case expects something else, or lacks evidence for it.
    let of_case = row.history.as_ref().and_then(|runs| runs.verdict);
    put("status", status(row.verdict().max(of_case.unwrap_or(Status::Held))).to_owned());
    if has_histories {
        put("case_verdict", of_case.map(status).unwrap_or_default().to_owned());
    }
    put("runs", row.runs.to_string());
    for (name, status) in [
        ("runs_held", Status::Held),
        ("runs_broken", Status::Broken),
        ("runs_inconclusive", Status::Inconclusive),
        ("runs_not_covered", Status::NotCovered),
    ] {
        put(name, row.count(status).to_string());
    }
    put("checks_broken", row.checks_broken.to_string());
    put("claimed", text(&claimed(row)));
    // Scripts compare these two columns, so they keep the words that they were released with.
    let mut released = row.clone();
    released.omit_account();
    if let Some(runs) = &mut released.history {
        runs.omit_duplicates_of_a_set();
    }
    put("observed", text(&released.observed_words()));
    put("outcome", text(&outcome(&released)));
    for quantity in quantities {
        let spread = &row[*quantity];
        // A total of 0 would say that something was counted.
        let may_be_unknown =
            row.history.is_some() || quantity.is_history_only() || quantity.is_application_only();
        let is_unknown = may_be_unknown && spread.n + spread.beyond == 0;
        let mut put_known =
            |name: &str, value| put(name, if is_unknown { String::new() } else { value });
        numbers(&mut put_known, *quantity, spread);
        // The causes of this sum follow it.
        if *quantity == Quantity::BytesPpm {
            for cause in causes {
                let none =
                    (!row.traffic.contains_key(*cause) && row.history.is_none()).then_some(0.0);
                let share = row.cause_ppm(cause).or(none).map(|ppm| Unit::Millionths.shown(ppm));
                put(&format!("overhead_{cause}_percent"), number(share));
            }
        }
    }
    list
}

/// The columns of one output of an application, such as `outputs.payments.lost_total`. They are empty
/// in a row that has no such output.
fn output(row: &Row, name: &str) -> Vec<(String, String)> {
    let lines = outputs::lines(std::slice::from_ref(row));
    let line = lines.iter().find(|line| line.output == name);
    let mut list = Vec::new();
    let mut put = |column: &str, value| list.push((format!("outputs.{name}.{column}"), value));
    put("claimed", line.map(|line| text(&line.claimed())).unwrap_or_default());
    put("observed", line.map(|line| text(&line.observed())).unwrap_or_default());
    for quantity in Quantity::OF_OUTPUTS {
        let spread = line.map(|line| line.runs[quantity]).unwrap_or_default();
        let is_unknown = spread.n + spread.beyond == 0;
        let mut put_known =
            |column: &str, value| put(column, if is_unknown { String::new() } else { value });
        numbers(&mut put_known, quantity, &spread);
    }
    list
}

/// The account of inputs. Its numbers are empty in a row that has none.
fn account(row: &Row) -> Vec<(String, String)> {
    let mut list = vec![("guarantee".to_owned(), text(&outcome(row)))];
    for quantity in [Quantity::InputsMissing, Quantity::InputsRepeated, Quantity::Unexplained] {
        let name = quantity.name().replace('.', "_");
        let spread = &row[quantity];
        list.push((format!("{name}_mean"), number(spread.mean())));
        list.push((format!("{name}_max"), number((spread.n > 0).then_some(spread.max as f64))));
    }
    list
}

/// The name of the system, and whether the numbers are those of a model.
fn system(row: &Row) -> [(String, String); 2] {
    let system = row.system.as_ref().map(|runs| (text(&runs.name()), runs.is_model.to_string()));
    let (name, model) = system.unwrap_or_default();
    [("system".to_owned(), name), ("model".to_owned(), model)]
}

/// What the largest values of a stepped row are, and the command that repeats its longest downtime.
fn stepping(row: &Row) -> [(String, String); 2] {
    let meaning = row.stepping.map(|_| worst::name(std::slice::from_ref(row)));
    let replay = WorstRun::of(row).map(|run| text(run.replay));
    [
        ("stepped".to_owned(), meaning.unwrap_or_default().to_owned()),
        ("worst_downtime_replay".to_owned(), replay.unwrap_or_default()),
    ]
}

/// The columns of one quantity.
fn numbers(put: &mut impl FnMut(&str, String), quantity: Quantity, s: &Spread) {
    let unit = quantity.unit();
    let known = |value: u64| (s.n > 0).then_some(value as f64);
    let shown = |value: Option<f64>| number(value.map(|value| unit.shown(value)));
    let suffix = unit.suffix();
    match quantity.columns() {
        Columns::No => {}
        Columns::Mean(name) => put(name, shown(s.mean())),
        Columns::Max(name) => put(name, shown(known(s.max))),
        Columns::All(name) => {
            if quantity.is_time() {
                put(&format!("{name}_runs"), s.n.to_string());
                put(&format!("{name}_not_reached_runs"), s.beyond.to_string());
            } else {
                put(&format!("{name}_total"), s.total.to_string());
            }
            put(&format!("{name}_mean{suffix}"), shown(s.measured_mean()));
            put(&format!("{name}_min{suffix}"), shown(known(s.measured_min)));
            put(&format!("{name}_max{suffix}"), shown(known(s.max)));
            // The released columns are about the runs in `_runs`, which had late or lost outputs.
            if matches!(quantity, Quantity::Stopped | Quantity::NormalAgain) {
                let mean = s.mean().or((s.undisturbed > 0).then_some(0.0));
                put(&format!("{name}_overall_mean{suffix}"), shown(mean));
                put(&format!("{name}_overall_min{suffix}"), shown(mean.and(Some(s.min as f64))));
            }
        }
    }
}

fn number(value: Option<f64>) -> String {
    value.map_or_else(String::new, |value| decimals(value, 6))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sample;
    use aftermath_record::summary::Report;

    #[test]
    fn one_line_a_row_and_units_in_the_header() {
        let mut records = sample::three_strategies();
        records[0].run.planted = Some("say \"no\", twice".to_owned());
        let text = render(&Report::of(&records, &[]).rows);
        let mut reader = csv::Reader::from_reader(text.as_bytes());
        let header = reader.headers().unwrap().clone();
        let lines: Vec<csv::StringRecord> = reader.records().map(Result::unwrap).collect();
        let field = |line: usize, name: &str| {
            lines[line][header.iter().position(|h| h == name).unwrap()].to_owned()
        };
        assert_eq!(lines.len(), 4);
        assert_eq!(field(0, "planted"), "say \"no\", twice");
        assert_eq!(field(2, "strategy"), "passive-standby");
        assert_eq!(field(2, "r2_mean_ms"), "639");
        assert_eq!(field(2, "overhead_bytes_per_hop_percent"), "40");
        assert_eq!(field(2, "duplicates_total"), "36");
        assert_eq!(field(3, "runs_broken"), "1");
        assert_eq!(field(3, "r3_not_reached_runs"), "1");
        assert_eq!(field(3, "overhead_state_percent"), "0");
        assert_eq!(field(3, "claimed"), "exactly once");
        assert_eq!(field(3, "observed"), "at most once");
        assert_eq!(field(3, "outcome"), "at most once");
    }

    #[test]
    fn a_name_is_no_formula() {
        assert_eq!(text("=cmd|' /C calc'!A0"), "'=cmd|' /C calc'!A0");
        assert_eq!(text("amnesia"), "amnesia");
    }

    #[test]
    fn no_rows_no_bytes() {
        assert_eq!(render(&[]), "");
    }
}
