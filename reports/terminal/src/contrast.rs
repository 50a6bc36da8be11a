//! The sentence that says how rows with the same outcome differ, such as "the mean recovery time
//! ranges from 313 ms (active-standby) to 1.69 s (upstream-backup)".

use crate::caveats::names;
use crate::{cells, operations, worst};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_record::summary::measure::{Certainty, Extent};
use aftermath_record::words::title;

/// Values differ if the largest is this many times the smallest.
const DIFFERENT: f64 = 1.1;

/// The value of a quantity in one row.
struct Value<'a> {
    row: &'a Row,
    number: f64,
    text: String,
}

/// How rows differ, by a time if they differ in one, and otherwise by their overhead.
pub(super) struct Contrast {
    /// "the mean recovery time".
    subject: String,
    least: End,
    most: End,
    /// ", and the network overhead is between 10 % and 90 %", or nothing.
    overheads: String,
}

/// One end of a range, with the names of all rows that have its value.
struct End {
    value: String,
    names: String,
}

impl Contrast {
    /// Everything in one clause.
    pub fn in_full(&self) -> String {
        let Contrast { subject, least, most, overheads } = self;
        let [least, most] = [least, most].map(|end| format!("{} ({})", end.value, end.names));
        format!("{subject} ranges from {least} to {most}{overheads}")
    }

    /// The range alone, which is short enough for a headline.
    pub fn range(&self) -> String {
        format!("{} ranges from {} to {}", self.subject, self.least.value, self.most.value)
    }

    /// The sentence with what [`Contrast::range`] leaves out.
    pub fn details(&self) -> String {
        let Contrast { least, most, overheads, .. } = self;
        format!("It is lowest for {} and highest for {}{overheads}.", least.names, most.names)
    }
}

/// Compares the `compared` rows, which are among `all` rows of a scenario. `None` if they are alike.
pub(super) fn of(compared: &[&Row], all: &[Row]) -> Option<Contrast> {
    let by_worst = compared.iter().all(|row| row.stepping.is_some());
    let statistic = if by_worst { worst::name(all) } else { "mean" };
    let overheads = differing(compared, operations::overhead(all), false);
    for quantity in [Quantity::NormalAgain, Quantity::Stopped] {
        let Some(times) = differing(compared, quantity, by_worst) else { continue };
        let [least, most] = ends(&times, all);
        let overheads = overheads.map_or_else(String::new, |overheads| {
            let [least, most] = ends(&overheads, all);
            format!(", and the network overhead is between {} and {}", least.value, most.value)
        });
        let subject = format!("the {statistic} {}", title(quantity));
        return Some(Contrast { subject, least, most, overheads });
    }
    let [least, most] = ends(&overheads?, all);
    let subject = "the network overhead".to_owned();
    Some(Contrast { subject, least, most, overheads: String::new() })
}

/// The values of the rows in ascending order. `None` if they are alike, or if one is not known and
/// may thus lie outside the range of the others.
fn differing<'a>(rows: &[&'a Row], quantity: Quantity, by_worst: bool) -> Option<Vec<Value<'a>>> {
    let mut values = Vec::new();
    for row in rows {
        let extent = Extent::of(row, quantity)?;
        if matches!(extent.certainty, Certainty::LowerBound | Certainty::Never) {
            return None;
        }
        let worst = cells::worst(row, quantity).filter(|_| by_worst);
        values.push(Value {
            row,
            number: if by_worst { extent.worst } else { extent.mean },
            text: worst.unwrap_or_else(|| cells::value(quantity, extent.mean)),
        });
    }
    values.sort_by(|a, b| a.number.total_cmp(&b.number));
    (values.last()?.number > DIFFERENT * values.first()?.number).then_some(values)
}

/// The least and the most of these values, which are in ascending order.
fn ends(values: &[Value<'_>], all: &[Row]) -> [End; 2] {
    [&values[0], &values[values.len() - 1]].map(|value| {
        let equal = values.iter().filter(|other| other.text == value.text);
        let rows: Vec<&Row> = equal.map(|other| other.row).collect();
        End { value: value.text.clone(), names: names(&rows, all) }
    })
}
