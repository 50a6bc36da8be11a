//! The review of a stream job: one line for each [`Design`], with its weakest guarantee and its worst
//! numbers over all the failures that were tried.

use crate::fields::{Field, Role, Table};
use crate::grid::Cell;
use crate::{cells, operations};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_record::summary::design::{self, Design};
use aftermath_record::summary::frontier::{Objection, Observed};
use aftermath_record::summary::measure::{Certainty, Extent};
use aftermath_record::words::{distinct, list};
use serde::Serialize;

pub const TITLE: &str = "Each design in its worst failure";
pub const MONTH_TITLE: &str = "Expected in a month";

/// The quantities for lost and for repeated data: outputs, and the inputs of results.
const HARMS: [[Quantity; 2]; 2] =
    [[Quantity::Lost, Quantity::InputsMissing], [Quantity::Duplicates, Quantity::InputsRepeated]];
const MONTHLY_HARMS: [[Quantity; 2]; 2] = [
    [Quantity::MonthlyLost, Quantity::MonthlyInputsMissing],
    [Quantity::MonthlyDuplicates, Quantity::MonthlyInputsRepeated],
];

pub struct Review<'a> {
    pub lines: Vec<ReviewLine<'a>>,
    /// The costs of a month, with one line for each row whose failures have rates.
    pub months: Vec<ReviewLine<'a>>,
    /// What was tried, and how to read the numbers.
    pub notes: Vec<String>,
}

pub struct ReviewLine<'a> {
    pub design: Design<'a>,
    /// The name of its cases; `None` if all designs have the same.
    pub case: Option<String>,
    /// Its guarantee and its numbers.
    pub fields: Vec<Field>,
    /// The failures behind those numbers: "repeats: revenue; slowest: match".
    pub causes: String,
}

/// The review for the page and for Markdown.
#[derive(Serialize)]
pub struct ReviewTables {
    pub worst: Table,
    pub month: Table,
    pub notes: Vec<String>,
}

impl<'a> Review<'a> {
    /// `None` unless these rows of one scenario try failures one by one, or have several designs of
    /// which one has several cases.
    pub fn of(rows: &'a [Row]) -> Option<Review<'a>> {
        let mut designs = Design::all(rows);
        let compares = designs.len() > 1 && designs.len() < rows.len();
        if !compares && !rows.iter().any(Row::has_several_failures) {
            return None;
        }
        let cases = distinct(designs.iter().map(Design::case));
        designs.sort_by_cached_key(|design| cases.iter().position(|case| *case == design.case()));
        let is_one_kind = design::tried(rows).failures.len() == 1;
        let line = |design: Design<'a>| ReviewLine {
            case: (cases.len() > 1).then(|| short_name(&design, &cases)),
            fields: vec![
                Field::text("guarantee", guarantee(&design)),
                Field::number("lost\u{a0}/\nrepeated", harms(&design, HARMS)),
                Field::number("recovery", worst(&design, Quantity::NormalAgain)),
                Field::number("overhead", mean(&design, operations::overhead(rows))),
                Field::number("mean\nlatency", mean(&design, Quantity::LagMean)),
            ],
            causes: causes(&design, is_one_kind),
            design,
        };
        let rated = rows.iter().filter(|row| row.has_rates()).map(|row| Design { rows: vec![row] });
        let month = |design: Design<'a>| ReviewLine {
            case: rows.iter().any(|row| row.case != rows[0].case).then(|| design.case()),
            fields: month(&design, rows),
            causes: String::new(),
            design,
        };
        let lines = designs.into_iter().map(line).collect();
        Some(Review { lines, months: rated.map(month).collect(), notes: notes(rows) })
    }

    /// Whether each line is one row, so that a table of the rows would add nothing.
    pub fn has_every_row(&self) -> bool {
        self.lines.iter().all(|line| line.design.rows.len() == 1)
    }

    pub fn tables(self) -> ReviewTables {
        let named = |line: &ReviewLine, fields: Vec<Field>| -> Vec<Field> {
            let case = line.case.clone().map(|case| Field::text("case", case));
            let label = vec![line.design.rows[0].label().into()];
            let all = case.into_iter().chain([Field::new("strategy", Role::Name, label)]);
            let flat = |field: Field| Field { title: field.title.replace('\n', " "), ..field };
            all.chain(fields.into_iter().map(flat)).collect()
        };
        let worst = self.lines.iter().map(|line| {
            let causes = Field::text("worst failure", line.causes.clone());
            named(line, [line.fields.clone(), vec![causes]].concat())
        });
        let month = self.months.iter().map(|line| named(line, line.fields.clone())).collect();
        ReviewTables { worst: worst.collect(), month, notes: self.notes }
    }
}

/// "exactly once" for the cases "exactly once, killed" and "exactly once, paused", unless another of
/// the `names` of designs begins with it too.
fn short_name(design: &Design, names: &[String]) -> String {
    let name = design.case();
    let Some((start, _)) = name.split_once(", ") else { return name };
    let start_of_all = format!("{start}, ");
    let is_common =
        name.contains(" + ") && design.rows.iter().all(|row| row.case.starts_with(&start_of_all));
    let is_unique = names.iter().filter(|other| other.starts_with(start)).count() == 1;
    if is_common && is_unique { start.to_owned() } else { name }
}

fn guarantee(design: &Design) -> Cell {
    let (words, class) = match design.observed() {
        Ok(Observed::Delivery(delivery)) => (delivery.badge().words, delivery.badge().class),
        Ok(Observed::History(_)) => unreachable!("a review is of stream jobs"),
        Err(objection @ (Objection::Broken | Objection::NoGuarantee)) => {
            (objection.words(), "fewer")
        }
        Err(Objection::Untested) => ("not tested", "none"),
        Err(objection) => (objection.words(), "none"),
    };
    Cell::of_class(words.to_owned(), class)
}

/// The worst value of any run.
fn worst(design: &Design, quantity: Quantity) -> String {
    let row = design.worst_row(quantity);
    cells::worst(row, quantity).unwrap_or_else(|| cells::cell(row, quantity))
}

/// The mean over the runs of the worst row.
fn mean(design: &Design, quantity: Quantity) -> String {
    cells::cell(design.worst_row(quantity), quantity)
}

/// Of the outputs and the inputs that were harmed in one way, the quantity with more; `None` if both
/// are zero.
fn larger(design: &Design, quantities: [Quantity; 2]) -> Option<Quantity> {
    let most =
        |quantity: &Quantity| design.rows.iter().map(|row| row.reported(*quantity).max).max();
    quantities.into_iter().rev().max_by_key(most).filter(|quantity| most(quantity) > Some(0))
}

/// "0 / 141".
fn harms(design: &Design, harms: [[Quantity; 2]; 2]) -> String {
    let count = |quantities: [Quantity; 2]| match larger(design, quantities) {
        Some(quantity) => {
            let rows = design.rows.iter().copied();
            let rows = rows.filter(|row| row.reported(quantity).max > 0).collect();
            let value = if quantity.is_monthly() { mean } else { worst };
            value(&Design { rows }, quantity)
        }
        None if design.rows.iter().any(|row| row.is_unproven()) => "-".to_owned(),
        None => worst(design, quantities[0]),
    };
    harms.map(count).join("\u{a0}/\u{a0}")
}

/// Names the failures with the most loss, the most repeats and the longest recovery. If there `is_one_kind`
/// of fault, their places say all.
fn causes(design: &Design, is_one_kind: bool) -> String {
    let recovery = Some(Quantity::NormalAgain)
        .filter(|it| design.extent(*it).is_some_and(|extent| extent.worst > 0.0));
    let worst = [
        ("most lost", larger(design, HARMS[0])),
        ("most repeated", larger(design, HARMS[1])),
        ("slowest", recovery),
    ];
    let mut causes: Vec<(Vec<String>, String)> = Vec::new();
    for (what, quantity) in worst {
        let Some(quantity) = quantity else { continue };
        let rows = design.rows.iter().copied();
        let rows = rows.filter(|row| Extent::reported(row, quantity).is_some()).collect();
        let Some(tried) = (Design { rows }).worst_row(quantity).worst_faults(quantity) else {
            continue;
        };
        let cause = if is_one_kind && !tried.places.is_empty() {
            format!("at {}", list(tried.places.clone()))
        } else {
            format!("with {}", tried.words())
        };
        match causes.iter_mut().find(|(_, known)| *known == cause) {
            Some((whats, _)) => whats.push(what.to_owned()),
            None => causes.push((vec![what.to_owned()], cause)),
        }
    }
    let clauses = causes.into_iter().map(|(whats, cause)| format!("{} {cause}", list(whats)));
    clauses.collect::<Vec<_>>().join("; ")
}

fn month(design: &Design, rows: &[Row]) -> Vec<Field> {
    let mut fields = vec![
        Field::number("downtime", mean(design, Quantity::MonthlyDowntime)),
        Field::number("availability", mean(design, Quantity::Availability)),
        Field::number("lost\u{a0}/\nrepeated", harms(design, MONTHLY_HARMS)),
    ];
    if rows.iter().any(|row| row[Quantity::MonthlyLostTime] != row[Quantity::MonthlyDowntime]) {
        fields.push(Field::number("with\npauses", mean(design, Quantity::MonthlyLostTime)));
        fields[1..].rotate_right(1);
    }
    fields.push(Field::number("overhead", mean(design, operations::overhead(rows))));
    fields
}

fn notes(rows: &[Row]) -> Vec<String> {
    let tried = design::tried(rows);
    let mut notes = Vec::new();
    if tried.is_at_any_machine {
        let (standbys, mut places): (Vec<_>, Vec<_>) =
            tried.places.iter().partition(|place| place.starts_with("the standby of "));
        places.dedup_by_key(|place| place.split('/').next());
        let operators = places.iter().filter_map(|place| place.split('/').next());
        let mut places = distinct(operators.map(str::to_owned));
        places.extend((!standbys.is_empty()).then(|| "standbys".to_owned()));
        notes.push(format!("One machine failed at a time: {}.", list(places)));
    }
    if rows.iter().any(Observed::is_lucky) {
        let why =
            "A guarantee is no stronger than its strategy claims, even if these runs were lucky.";
        notes.push(why.to_owned());
    }
    let waits_for_coordinator = |row: &Row| {
        let slowest = row.worst_faults(Quantity::NormalAgain);
        slowest.is_some_and(|tried| tried.is_at_any_machine && tried.places == ["coordinator"])
            && !row.tried.places.iter().any(|place| place == "the standby of coordinator")
    };
    if rows.iter().any(waits_for_coordinator) {
        notes.push(
            "The coordinator has no spare; strategy.coordinators = 2 gives it one.".to_owned(),
        );
    }
    if rows.iter().any(|row| row.has_rates() && !row.has_month()) {
        let why =
            "A month is unknown if a run is inconclusive, or a lasting fault builds a backlog.";
        notes.push(why.to_owned());
    }
    if rows.iter().any(Row::miscounts_inputs) {
        notes.push("Lost and repeated count outputs, or the inputs of results if more.".to_owned());
    }
    let is_open = |row: &Row| {
        let stops = Extent::of(row, Quantity::Stopped);
        row.tried.is_at_any_machine && stops.is_some_and(|it| it.certainty == Certainty::LowerBound)
    };
    if rows.iter().any(is_open) {
        notes.push(
            "A machine without a spare stays down until its fault ends; give that a `for`."
                .to_owned(),
        );
    }
    if rows.iter().any(|row| row.has_several_failures() && row.stepping.is_none()) {
        notes.push(
            "These times and counts are for the instants that were tried. `at = { stepped_from = TIME }` \
             finds the worst and the mean."
                .to_owned(),
        );
    }
    notes
}
