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

/// Compares the `compared` rows, which are among `all` rows of a scenario. `None` if they are alike.
pub(super) fn of(compared: &[&Row], all: &[Row]) -> Option<String> {
    let by_worst = compared.iter().all(|row| row.stepping.is_some());
    let statistic = if by_worst { worst::name(all) } else { "mean" };
    let times = [Quantity::NormalAgain, Quantity::Stopped].into_iter().find_map(|quantity| {
        let values = differing(compared, quantity, by_worst)?;
        Some(format!("the {statistic} {} ranges {}", title(quantity), named_range(&values, all)))
    });
    let Some(overheads) = differing(compared, operations::overhead(all), false) else {
        return times;
    };
    Some(match times {
        Some(times) => {
            let least = &overheads[0].text;
            let most = &overheads[overheads.len() - 1].text;
            format!("{times}, and the network overhead is between {least} and {most}")
        }
        None => format!("the network overhead ranges {}", named_range(&overheads, all)),
    })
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

/// "from 313 ms (active-standby) to 1.69 s (upstream-backup)".
fn named_range(values: &[Value<'_>], all: &[Row]) -> String {
    format!(
        "from {} to {}",
        named(&values[0], values, all),
        named(&values[values.len() - 1], values, all)
    )
}

/// A value with the names of all rows that have it.
fn named(value: &Value<'_>, values: &[Value<'_>], all: &[Row]) -> String {
    let equal = values.iter().filter(|other| other.text == value.text);
    let rows: Vec<&Row> = equal.map(|other| other.row).collect();
    format!("{} ({})", value.text, names(&rows, all))
}
