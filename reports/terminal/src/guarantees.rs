//! What each guarantee costs in one stream job, as the terminal, the page, Markdown and the figure
//! `guarantees` show it.

use crate::fields::{Field, Role, Table};
use crate::gauges::{Gauge, gauge};
use crate::grid::{Cell, DIM};
use crate::{cells, operations};
use aftermath_record::format::quantity::Quantity;
use aftermath_record::summary::Row;
use aftermath_record::summary::design::Design;
use aftermath_record::summary::guarantees::{RAISED, ThreeGuarantees};
use aftermath_record::summary::harm::Harm;
use aftermath_record::words::outcome::Badge;
use serde::Serialize;

pub const TITLE: &str = "What each guarantee costs";

const TRANSACTIONS: &str = "A transactional sink holds each output back until the next commit. \
    More frequent checkpoints shorten that wait, and cost more traffic.";
const DEDUPLICATION: &str = "A deduplicating sink needs output ids that stay the same in a replay, \
    and must store and look up every id.";
const FREE: &str = "That work is free here; set `sink.lookup_time` and `sink.retention`.";
const WORST: &str = "Losses, repeats and recovery times are those of the worst failure.";
const DELAY: &str = "The last row needs no help from the sink. Its strategy delays outputs itself, \
    for example to log them first.";

#[derive(Serialize)]
pub struct GuaranteeCosts {
    /// "Exactly once with transactions raises the mean latency from 2 ms to 290 ms." `None` without
    /// transactions, or if they do not raise it.
    pub price: Option<String>,
    pub lines: Vec<GuaranteeLine>,
    /// One note for each way to exactly once, on what it costs.
    pub notes: Vec<String>,
    /// The sentence that says whether the numbers are means or worst cases.
    pub numbers: &'static str,
}

#[derive(Serialize)]
pub struct GuaranteeLine {
    pub guarantee: Badge,
    pub strategy: String,
    pub case: String,
    pub harms: Vec<Harm>,
    /// The recovery time, the network overhead and the mean latency.
    pub gauges: [Gauge; 3],
    /// "12 µs per output; 1.1 GB of ids". `None` if the sinks have no costs.
    pub sink_work: Option<String>,
}

impl GuaranteeCosts {
    /// `None` unless these rows of one scenario have [all three guarantees](ThreeGuarantees).
    pub fn of(rows: &[Row]) -> Option<GuaranteeCosts> {
        let designs = Design::all(rows);
        let compared = ThreeGuarantees::of(rows)?;
        let shown = compared.rows();
        let is_worst = designs.iter().any(Design::has_several_failures);
        let design_of = |row: &Row| {
            let design =
                designs.iter().find(|it| it.rows.iter().any(|own| std::ptr::eq(*own, row)));
            design.expect("each row has a design")
        };
        let recovery =
            |row: &Row| design_of(row).extent(Quantity::NormalAgain).filter(|_| is_worst);
        let largest = |quantity| {
            shown.iter().filter_map(|row| cells::mean(row, quantity)).fold(0.0, f64::max)
        };
        let longest = shown.iter().filter_map(|row| Some(recovery(row)?.worst)).fold(1.0, f64::max);
        let quantities = [Quantity::NormalAgain, operations::overhead(rows), Quantity::LagMean];
        let line = |row: &&Row| {
            let mut gauges = quantities.map(|quantity| gauge(row, quantity, largest(quantity)));
            if let Some(worst) = recovery(row) {
                let slowest = design_of(row).worst_row(worst.quantity).worst_faults(worst.quantity);
                let details = slowest.map(|faults| faults.words()).into_iter().collect();
                let bar = Some(worst.worst / longest);
                gauges[0] = Gauge { value: worst.worst_text(), bar, details, ..gauges[0] };
            }
            GuaranteeLine {
                guarantee: row.outcome().delivery.badge(),
                strategy: row.label(),
                case: design_of(row).case(),
                harms: if is_worst { worst_harms(design_of(row)) } else { row.harms() },
                gauges,
                sink_work: sink_work(row),
            }
        };
        let mut notes = Vec::new();
        let priced = |note: &str, row| match sink_work(row) {
            Some(work) => format!("{note} The sink needs {}.", work.replace(';', " and")),
            None if note == DEDUPLICATION => format!("{note} {FREE}"),
            None => note.to_owned(),
        };
        notes.extend(compared.transactional.map(|row| priced(TRANSACTIONS, row)));
        notes.extend(compared.deduplicating.map(|row| priced(DEDUPLICATION, row)));
        notes.extend(compared.delaying.map(|_| DELAY.to_owned()));
        let numbers = if is_worst { WORST } else { "Numbers are means." };
        let lines = shown.iter().map(line).collect();
        Some(GuaranteeCosts { price: price(&compared), lines, notes, numbers })
    }

    /// The lines as a table of means. A terminal has no room for the work of the sinks, which the
    /// notes have too.
    pub fn narrow_table(&self) -> Table {
        self.lines.iter().map(|line| line.fields(false)).collect()
    }

    /// The same with the work of the sinks, if they have any.
    pub fn table(&self) -> Table {
        let has_sink_work = self.lines.iter().any(|line| line.sink_work.is_some());
        self.lines.iter().map(|line| line.fields(has_sink_work)).collect()
    }
}

impl GuaranteeLine {
    /// "760 duplicates", or "nothing".
    pub fn harm_text(&self) -> String {
        let harms = self.harms.iter().map(|harm| format!("{} {}", harm.number, harm.words));
        harms.reduce(|all, next| format!("{all}; {next}")).unwrap_or_else(|| "nothing".to_owned())
    }

    fn fields(&self, has_sink_work: bool) -> Vec<Field> {
        let guarantee = Cell::of_class(self.guarantee.words.to_owned(), self.guarantee.class);
        let case = Cell { text: self.case.clone(), style: DIM };
        let mut fields = vec![
            Field::text("guarantee", guarantee),
            Field::new("with", Role::Text, vec![self.strategy.clone().into(), case]),
            Field::text("lost or repeated", self.harm_text()),
        ];
        for (title, gauge) in ["recovery", "overhead", "mean latency"].iter().zip(&self.gauges) {
            fields.push(Field::number(title, gauge.value.clone()));
        }
        if has_sink_work {
            fields
                .push(Field::text("work of the sink", self.sink_work.clone().unwrap_or_default()));
        }
        fields
    }
}

fn sink_work(row: &Row) -> Option<String> {
    let cpu = cells::mean(row, Quantity::SinkCpu);
    let cpu = cpu.map(|ns| format!("{} µs per output", aftermath_record::words::digits(ns / 1e3)));
    let ids = cells::mean(row, Quantity::SinkIdsBytes);
    let ids = ids.map(|bytes| format!("{} of ids", cells::value(Quantity::SinkIdsBytes, bytes)));
    cpu.into_iter().chain(ids).reduce(|all, next| format!("{all}; {next}"))
}

/// The most of each harm in any run of a design.
fn worst_harms(design: &Design) -> Vec<Harm> {
    let harms = [
        (Quantity::InputsMissing, "inputs missing", "fewer"),
        (Quantity::Lost, "outputs lost", "fewer"),
        (Quantity::InputsRepeated, "inputs counted twice", "more"),
        (Quantity::Duplicates, "duplicates", "more"),
    ];
    let harm = |(quantity, words, class): (Quantity, &str, _)| {
        let most = design.rows.iter().map(|row| row.reported(quantity).max).max()?;
        let number = cells::value(quantity, most as f64);
        (most > 0).then(|| Harm { number, words: words.to_owned(), class })
    };
    harms.into_iter().filter_map(harm).collect()
}

fn price(compared: &ThreeGuarantees) -> Option<String> {
    let plain = cells::mean(compared.at_least_once, Quantity::LagMean)?;
    let committed = cells::mean(compared.transactional?, Quantity::LagMean)?;
    let [from, to] = [plain, committed].map(|mean| cells::value(Quantity::LagMean, mean));
    (committed > RAISED * plain).then(|| {
        format!("Exactly once with transactions raises the mean latency from {from} to {to}.")
    })
}
