//! The results of a search over one setting: for each case and strategy the runs at each value, and
//! the two values between which the answer changes. As JSON lines, CSV, a table and curves.

use aftermath_record::files;
pub use aftermath_record::quantity::Unit;
use aftermath_record::words::shown_case;
use aftermath_terminal::fields::{Field, Table};
use aftermath_terminal::screen::Screen;
use aftermath_terminal::table;
use serde::Serialize;

/// A search that was made.
#[derive(Clone, PartialEq, Debug)]
pub struct Search {
    /// The setting that was varied.
    pub parameter: String,
    /// The unit of the setting.
    pub unit: Unit,
    /// Its first value, as people write it.
    pub from: String,
    /// Its last value, as people write it.
    pub to: String,
    pub until: String,
    /// The quantity that this is about, if any, and its unit.
    pub quantity: Option<(String, Unit)>,
    /// One for each case and strategy, in the order of the scenario.
    pub curves: Vec<Curve>,
}

impl Search {
    /// The question in one line.
    fn title(&self) -> String {
        format!("{} from {} to {}, until {}", self.parameter, self.from, self.to, self.until)
    }
}

/// One case under one strategy.
#[derive(Clone, PartialEq, Debug)]
pub struct Curve {
    pub case: String,
    pub strategy: String,
    /// The two values between which the answer first changes.
    pub border: Option<(Value, Value)>,
    /// How often it begins or ends along the grid.
    pub crossings: usize,
    /// The runs at each value.
    pub points: Vec<Point>,
}

impl Curve {
    fn found_at_first(&self) -> bool {
        let first_decided = self.points.iter().find(|point| !point.is_undecided);
        first_decided.is_some_and(|point| point.found > 0)
    }
}

/// A value of the setting. JSON has its text.
#[derive(Clone, PartialEq, Eq, Debug, Serialize)]
#[serde(into = "String")]
pub struct Value {
    /// How many of its unit.
    pub units: u64,
    pub text: String,
}

impl From<Value> for String {
    fn from(value: Value) -> String {
        value.text
    }
}

/// The runs at one value.
#[derive(Clone, PartialEq, Debug, Serialize)]
pub struct Point {
    pub value: Value,
    pub runs: u64,
    /// Runs that have the property.
    pub found: u64,
    /// Whether no run has it, but some failed or lack evidence.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_undecided: bool,
    /// Broken runs that differed when they were made again, if any were made again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unrepeated: Option<u64>,
    /// Runs that have the quantity, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measured: Option<u64>,
    /// Its mean over these runs, in its unit; `None` if it is unknown or a bound in any run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mean: Option<f64>,
}

/// A curve as its JSON line says it.
#[derive(Serialize)]
struct CurveLine<'a> {
    case: &'a str,
    strategy: &'a str,
    parameter: &'a str,
    until: &'a str,
    found_at_first: bool,
    last_before: Option<&'a Value>,
    first_after: Option<&'a Value>,
    crossings: usize,
    points: &'a [Point],
}

impl Curve {
    fn line<'a>(&'a self, search: &'a Search) -> CurveLine<'a> {
        CurveLine {
            case: &self.case,
            strategy: &self.strategy,
            parameter: &search.parameter,
            until: &search.until,
            found_at_first: self.found_at_first(),
            last_before: self.border.as_ref().map(|(before, _)| before),
            first_after: self.border.as_ref().map(|(_, after)| after),
            crossings: self.crossings,
            points: &self.points,
        }
    }
}

/// The curves as JSON, one a line; values are written as people write them.
pub fn jsonl(search: &Search) -> String {
    let lines: Vec<_> = search.curves.iter().map(|curve| curve.line(search)).collect();
    files::versioned_jsonl(&lines)
}

/// Every point of every curve as CSV; means are in the unit that their column names.
pub fn csv(search: &Search) -> String {
    let (mean, unit) = match &search.quantity {
        Some((name, unit)) => (format!("mean_{name}{}", unit.suffix()), *unit),
        None => ("mean".to_owned(), Unit::Count),
    };
    let points = search.curves.iter().flat_map(|curve| {
        let names = [&curve.case, &curve.strategy].map(|name| files::csv_text(name));
        curve.points.iter().map(move |point| {
            let mean = point.mean.map(|mean| unit.shown(mean).to_string());
            let Point { value, runs, found, measured, is_undecided, .. } = point;
            (names.clone(), value, runs, found, measured, mean, is_undecided)
        })
    });
    let setting = search.parameter.as_str();
    files::csv(
        ["case", "strategy", setting, "runs", "found", "measured", &mean, "is_undecided"],
        points,
    )
}

/// For a terminal: up to which value the answer holds, and from which on another. A note says where
/// it changes several times.
pub fn table(search: &Search, screen: Screen) -> String {
    let fields = |curve: &Curve| {
        vec![
            Field::text("case", shown_case(&curve.case).to_owned()),
            Field::text("strategy", curve.strategy.clone()),
            Field::text(&search.until, answer(curve)),
        ]
    };
    let rows: Table = search.curves.iter().map(fields).collect();
    let mut text = format!("{}\n{}", search.title(), table::write(&rows, screen));
    for curve in search.curves.iter().filter(|curve| curve.crossings > 1) {
        let Some((_, after)) = &curve.border else { continue };
        text += &format!(
            "  {} / {}: crosses {} times on the grid; the first crossing is at {}\n",
            shown_case(&curve.case),
            curve.strategy,
            curve.crossings,
            after.text
        );
    }
    text
}

/// "in no run up to 51ms, in some runs from 52ms on".
pub(crate) fn answer(curve: &Curve) -> String {
    let open = curve.points.iter().filter(|it| it.is_undecided).count();
    let all = curve.points.len();
    match open {
        0 => decided(curve, "value tried"),
        _ if open == all => "inconclusive at every value tried".to_owned(),
        _ => format!(
            "inconclusive at {open} of {all} values; seen {}",
            decided(curve, "other value")
        ),
    }
}

fn decided(curve: &Curve, value: &str) -> String {
    let (first, then) = if curve.found_at_first() {
        ("in some runs", "in no run")
    } else {
        ("in no run", "in some runs")
    };
    match &curve.border {
        Some((before, after)) => {
            format!("{first} up to {}, {then} from {} on", before.text, after.text)
        }
        None if curve.found_at_first() => format!("in some runs at every {value}"),
        None => format!("in no run at any {value}"),
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    fn value(units: u64) -> Value {
        Value { units: units * 1_000_000, text: format!("{units}ms") }
    }

    /// A curve over these values, in ms; `border`: between which of them.
    fn curve(case: &str, values: &[u64], border: Option<(u64, u64)>) -> Curve {
        let from = border.map_or(u64::MAX, |(_, after)| after);
        let point = |at: &u64| Point {
            value: value(*at),
            runs: 4,
            found: if *at >= from { 3 } else { 0 },
            is_undecided: false,
            unrepeated: None,
            measured: Some(2),
            mean: Some(1_500_000.0),
        };
        Curve {
            case: case.to_owned(),
            strategy: "amnesia".to_owned(),
            border: border.map(|(before, after)| (value(before), value(after))),
            crossings: usize::from(border.is_some()),
            points: values.iter().map(point).collect(),
        }
    }

    /// A search of two cases: one with a border, one with none.
    pub(crate) fn sample() -> Search {
        let long = "a case with a very long name that says everything";
        let values = [10, 50, 51, 52, 90];
        Search {
            parameter: "fault.0.for".to_owned(),
            unit: Unit::Nanoseconds,
            from: "10ms".to_owned(),
            to: "90ms".to_owned(),
            until: "recovery.r2 > 50ms".to_owned(),
            quantity: Some(("recovery.r2".to_owned(), Unit::Nanoseconds)),
            curves: vec![curve(long, &values, Some((51, 52))), curve("b", &values, None)],
        }
    }

    #[test]
    fn means_are_in_the_unit_that_their_column_names() {
        let csv = csv(&sample());
        let mut lines = csv.lines();
        let head = "case,strategy,fault.0.for,runs,found,measured,mean_recovery.r2_ms,is_undecided";
        assert_eq!(lines.next(), Some(head));
        assert!(
            lines.next().is_some_and(|line| line.ends_with(",amnesia,10ms,4,0,2,1.5,false")),
            "{csv}"
        );
        assert_eq!(lines.count(), 9);
    }

    #[test]
    fn a_border_is_told_and_so_is_that_there_is_none() {
        let text = table(&sample(), Screen { width: 120, colour: false });
        let line = |nth: usize| text.lines().nth(nth).unwrap_or_default().trim_end();
        assert_eq!(line(0), "fault.0.for from 10ms to 90ms, until recovery.r2 > 50ms");
        assert!(line(2).ends_with("in no run up to 51ms, in some runs from 52ms on"), "{text}");
        assert!(line(3).ends_with("in no run at any value tried"), "{text}");
        let mut several = sample();
        several.curves[0].crossings = 3;
        assert!(
            table(&several, Screen::PIPE)
                .contains("crosses 3 times on the grid; the first crossing is at 52ms")
        );
    }

    #[test]
    fn json_lines_say_values_as_people_write_them() {
        let text = jsonl(&sample());
        let lines: Vec<serde_json::Value> =
            text.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
        assert_eq!(lines.len(), 2);
        assert_eq!(
            (&lines[0]["last_before"], &lines[0]["first_after"]),
            (&"51ms".into(), &"52ms".into())
        );
        assert_eq!(lines[1]["last_before"], serde_json::Value::Null);
        assert_eq!(lines[0]["points"][0]["value"], "10ms");
    }
}
