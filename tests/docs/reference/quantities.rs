//! Generates `docs/reference/quantities.md` from the table of quantities.

use super::{code_list, item, page};
use crate::support::aftermath;
use aftermath_record::measure::SHORT_NAMES;
use aftermath_record::quantity::{Quantity, Unit};

const INTRODUCTION: &str = "\
# Quantities

A quantity is a number that aftermath measures in a run. You can limit it in the `expect` of a \
[scenario](../scenarios.md) or in a [budget](../ci.md), search for its threshold, or put it on an \
axis of a [trade-off](../tradeoffs.md). [Verdicts](../verdicts.md) explains downtime and recovery \
time. The quantities `recovery.*` describe the last fault that had an effect.

";

const OF_BOTH: &str = "Runs with a reference run or a history";
const OF_REFERENCE_RUNS: &str = "Runs with a reference run";
const OF_BACK_PRESSURE: &str = "Stream jobs with back-pressure";
const OF_MONTHS: &str = "Stream jobs whose failures have rates";
const OF_HISTORIES: &str = "Runs that are judged by their history";
const OF_APPLICATIONS: &str = "Applications";

/// The heading of the runs that have a quantity.
fn heading_of(quantity: Quantity) -> &'static str {
    if quantity.is_application_only() {
        OF_APPLICATIONS
    } else if quantity.is_history_only() {
        OF_HISTORIES
    } else if quantity.needs_credits() {
        OF_BACK_PRESSURE
    } else if quantity.is_monthly() {
        OF_MONTHS
    } else if quantity.fits_histories() {
        OF_BOTH
    } else {
        OF_REFERENCE_RUNS
    }
}

fn entry(quantity: Quantity) -> String {
    let unit = match quantity.unit() {
        Unit::Count => "an integer",
        Unit::Nanoseconds => "a duration",
        Unit::Millionths => "a share, in parts per million",
        Unit::Thousandths => "a number with three decimals",
    };
    let direction = if quantity.is_benefit() { ", where more is better" } else { "" };
    item(quantity.name(), &format!("{unit}{direction}"), quantity.meaning())
}

fn short_names() -> String {
    let mut text = "## Short names\n\nThese are accepted wherever a quantity is.\n\n".to_owned();
    for short in SHORT_NAMES {
        text += &format!("- **`{}`** stands for `{}`", short.name, short.of_streams.name());
        if short.of_histories != short.of_streams {
            text += &format!(", and under a workload for `{}`", short.of_histories.name());
        }
        let of_applications = short.of_histories.for_applications();
        if of_applications != short.of_histories {
            text += &format!(". In an application it stands for `{}`", of_applications.name());
        }
        text += ".\n";
    }
    text
}

/// The last section of `aftermath list quantities`.
fn of_budgets() -> String {
    let list = aftermath(&["list", "quantities"]).exits(0).stdout;
    let (_, last) = list.trim_end().rsplit_once("\n\n").expect("the list has sections");
    let names: Vec<&str> = last.lines().skip(1).map(str::trim).collect();
    assert!(names.contains(&"overhead.bytes.tuple"), "{last}");
    format!(
        "## Budgets only\n\nA budget can also limit the messages and bytes of each cause of \
         traffic: {}.\n",
        code_list(names)
    )
}

#[test]
fn the_page_has_every_quantity() {
    let mut text = format!("{INTRODUCTION}{}", short_names());
    for heading in
        [OF_BOTH, OF_REFERENCE_RUNS, OF_BACK_PRESSURE, OF_MONTHS, OF_HISTORIES, OF_APPLICATIONS]
    {
        text += &format!("\n## {heading}\n\n");
        for &quantity in Quantity::ALL {
            if heading_of(quantity) == heading {
                text += &entry(quantity);
            }
        }
    }
    let shared = Quantity::ALL
        .iter()
        .filter(|quantity| quantity.fits_applications() && !quantity.is_application_only());
    let shared = code_list(shared.map(|quantity| quantity.name()));
    text += &format!("\nOf the quantities in the other sections, an application has {shared}.\n\n");
    page("quantities", "reports/record/src/format/quantity.rs", &(text + &of_budgets()));
}
