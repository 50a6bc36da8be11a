//! The quantities by which rows are compared: their short names, and their range over the runs of
//! a row.

use crate::format::quantity::{Quantity, Unit};
use crate::format::record::ValueClass;
use crate::summary::cost;
use crate::summary::row::Row;
use crate::summary::spread::Spread;
use crate::words::{amount, availability, in_unit, percent, time};

/// A short name for the quantity that runs with a reference run and runs with a history each have.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct ShortName {
    pub name: &'static str,
    pub of_streams: Quantity,
    pub of_histories: Quantity,
}

const fn short(name: &'static str, of_streams: Quantity, of_histories: Quantity) -> ShortName {
    ShortName { name, of_streams, of_histories }
}

/// From `overhead` on, the names are the headings of columns, with underscores for their spaces.
pub const SHORT_NAMES: [ShortName; 16] = [
    short("recovery", Quantity::NormalAgain, Quantity::NormalAgain),
    short("downtime", Quantity::Stopped, Quantity::Stopped),
    short("network", Quantity::BytesPerHopPpm, Quantity::BytesPerWrite),
    short("storage", Quantity::SavedBytes, Quantity::SavedBytes),
    short("memory", Quantity::RetainedMax, Quantity::RetainedMax),
    short("latency", Quantity::LagP99, Quantity::LatencyP99),
    short("overhead", Quantity::BytesPerHopPpm, Quantity::BytesPerWrite),
    short("overhead_per_s", Quantity::OverheadBytesPerS, Quantity::OverheadBytesPerS),
    short("storage_per_s", Quantity::SavedBytesPerS, Quantity::SavedBytesPerS),
    short("mean_latency", Quantity::LagMean, Quantity::LagMean),
    short("runs_again", Quantity::RunningAgain, Quantity::RunningAgain),
    short("peak_source_lag", Quantity::PeakSourceLag, Quantity::PeakSourceLag),
    short("machines", Quantity::Machines, Quantity::Machines),
    short("inputs_missing", Quantity::InputsMissing, Quantity::InputsMissing),
    short("counted_twice", Quantity::InputsRepeated, Quantity::InputsRepeated),
    short("dedup_memory", Quantity::DedupBytes, Quantity::DedupBytes),
];

/// A quantity, by its own name or by a short one.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Measure {
    Short(ShortName),
    Quantity(Quantity),
}

impl Measure {
    pub fn named(name: &str) -> Option<Measure> {
        let short = SHORT_NAMES.into_iter().find(|short| short.name == name);
        short.map(Measure::Short).or_else(|| Quantity::named(name).map(Measure::Quantity))
    }

    /// Every name that [`Measure::named`] accepts.
    pub fn names() -> impl Iterator<Item = &'static str> {
        let short = SHORT_NAMES.into_iter().map(|short| short.name);
        short.chain(Quantity::ALL.iter().map(|quantity| quantity.name()))
    }

    pub fn quantity(self, has_history: bool) -> Quantity {
        match self {
            Measure::Short(short) if has_history => short.of_histories,
            Measure::Short(short) => short.of_streams,
            Measure::Quantity(quantity) => quantity,
        }
    }

    /// The quantity that the name stands for in the rows of one scenario.
    pub fn quantity_in(self, rows: &[Row]) -> Quantity {
        let quantity = self.quantity(rows.iter().any(|row| row.history.is_some()));
        if is_application(rows) { quantity.for_applications() } else { quantity }
    }
}

fn is_application(rows: &[Row]) -> bool {
    rows.iter().any(|row| row.application().is_some())
}

/// The axes that the user chose for trade-off figures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Axes {
    pub x: Option<Measure>,
    pub y: Option<Measure>,
}

impl Axes {
    /// The quantities for the rows of one scenario. The defaults are the recovery time, or the
    /// downtime if no row has one, and the overhead. Those of an application are the downtime and
    /// the calls per input, unless it steps its fault or charges computing. It is then compared as a
    /// stream job is, by its recovery time and the bytes that it writes.
    pub fn quantities(self, rows: &[Row]) -> [Quantity; 2] {
        let has_history = rows.iter().any(|row| row.history.is_some());
        let overhead = if has_history { Quantity::BytesPerWrite } else { cost::for_ranking(rows) };
        let recovery = Quantity::NormalAgain;
        let is_measured = rows.iter().any(|row| Extent::of(row, recovery).is_some());
        let time = if is_measured { recovery } else { Quantity::Stopped };
        let [x, y] = if !is_application(rows) {
            [time, overhead]
        } else if rows.iter().any(|row| row.is_charged || row.stepping.is_some()) {
            [time, Quantity::SavedBytesPerInput]
        } else {
            [Quantity::Stopped, Quantity::CallsPerInput]
        };
        [(self.x, x), (self.y, y)]
            .map(|(chosen, default)| chosen.map_or(default, |measure| measure.quantity_in(rows)))
    }
}

/// How much is known about the worst value of an [`Extent`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Certainty {
    /// Every run measured the quantity.
    Exact,
    /// Some runs did not measure it, or only for the last of their faults, or the machine was too
    /// busy to measure times.
    Partial,
    /// A run ended before its value was known, or did not measure a time that it should have, so
    /// the worst value is a lower bound.
    LowerBound,
    /// The recovery time of a row whose values stay wrong.
    Never,
}

/// The range of a quantity over the runs of a row, in the quantity's unit.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Extent {
    pub quantity: Quantity,
    pub best: f64,
    pub mean: f64,
    pub worst: f64,
    pub certainty: Certainty,
}

/// Records of services have zeros in the place of these, unless their hosts report CPU time.
pub const OF_STRATEGIES_ONLY: [Quantity; 5] = [
    Quantity::Saves,
    Quantity::Checkpoints,
    Quantity::Cpu,
    Quantity::RetainedMax,
    Quantity::RetainedUnpaired,
];

impl Extent {
    /// `None` if no run measured the quantity. A run that recovered without a lost or late output
    /// has a downtime and a recovery time of zero. A lower bound of zero says nothing, and gives
    /// `None` too.
    pub fn of(row: &Row, quantity: Quantity) -> Option<Extent> {
        Extent::of_spread(row, quantity, &row[quantity])
    }

    /// The range of a number [as results show it](Row::reported).
    pub fn reported(row: &Row, quantity: Quantity) -> Option<Extent> {
        Extent::of_spread(row, quantity, row.reported(quantity))
    }

    fn of_spread(row: &Row, quantity: Quantity, spread: &Spread) -> Option<Extent> {
        if row.is_of_service() && OF_STRATEGIES_ONLY.contains(&quantity) && spread.total == 0 {
            return None;
        }
        let unnoticed = if row.is_unproven() { 0 } else { spread.undisturbed };
        let exact = spread.n + unnoticed;
        if exact + spread.beyond == 0 {
            return None;
        }
        let stays_wrong = row.shown.value == ValueClass::Diverges && !row.is_of_service();
        let certainty = if quantity == Quantity::NormalAgain && stays_wrong {
            Certainty::Never
        } else if spread.is_incomplete() {
            Certainty::LowerBound
        } else if exact < row.trials()
            || (quantity.is_time() && row.untimed > 0)
            || row.misses_earlier_faults(quantity)
        {
            Certainty::Partial
        } else {
            Certainty::Exact
        };
        let max = spread.max.max(spread.beyond_bound_max) as f64;
        if certainty == Certainty::LowerBound && max == 0.0 {
            return None;
        }
        let (min, mean) = match exact {
            0 => (max, max),
            _ => (spread.min as f64, spread.mean().unwrap_or(0.0)),
        };
        let (best, worst) = if quantity.is_benefit() { (max, min) } else { (min, max) };
        Some(Extent { quantity, best, mean, worst, certainty })
    }

    /// The worst value, negated if larger is better, so that less is always better.
    pub fn cost(&self) -> f64 {
        if self.quantity.is_benefit() { -self.worst } else { self.worst }
    }
}

/// A warning about a limit such as `network < 10`, whose number is read as ppm. Only for runs
/// without a history: the others count bytes.
pub fn bare_share_warning(limit: &str) -> Option<String> {
    let (name, number) = limit.split_at(limit.find(['<', '>', '='])?);
    let ppm: u64 = number.trim_start_matches(['<', '>', '=']).trim().parse().ok()?;
    // `overhead.mean` is a mean over runs, whereas `overhead.saves` is a quantity of its own.
    let name = name.trim();
    let short = name.rsplit_once('.').map_or(name, |(short, _)| short);
    let is_share = matches!(short, "network" | "overhead") && Quantity::named(name).is_none();
    (is_share && ppm > 0).then(|| {
        let share = ppm as f64 / 1e4;
        format!("warning: in \"{limit}\", {ppm} means {ppm} ppm, or {share} %; write {ppm}% for percent\n")
    })
}

/// "21.1 kB/s", "122 MB/s".
pub fn byte_rate(bytes_per_s: f64) -> String {
    if bytes_per_s < 1e6 {
        format!("{} kB/s", amount(bytes_per_s / 1e3))
    } else {
        format!("{} MB/s", amount(bytes_per_s / 1e6))
    }
}

/// A number of bytes with its unit: "16 B" or "2.4 MB".
pub fn byte_size(bytes: f64) -> String {
    let units = [(1e9, "GB"), (1e6, "MB"), (1e3, "kB")];
    let (size, unit) = units.into_iter().find(|(size, _)| bytes >= *size).unwrap_or((1.0, "B"));
    format!("{} {unit}", amount(bytes / size))
}

/// A value with three digits. A time is rounded up, so that it never seems to meet a limit that it
/// misses.
pub fn rounded_up(quantity: Quantity, value: f64) -> String {
    match quantity.unit() {
        Unit::Nanoseconds => {
            let ns = value.ceil() as u64;
            let step = 10_u64.pow(ns.checked_ilog10().unwrap_or(0).saturating_sub(2));
            time(ns.div_ceil(step).saturating_mul(step) as f64)
        }
        _ if quantity == Quantity::Availability => availability(value),
        Unit::Millionths => percent(value),
        unit => in_unit(unit, value),
    }
}

impl Extent {
    /// The worst value as text: "540 ms", "> 9 s", "never".
    pub fn worst_text(&self) -> String {
        let value = match self.certainty {
            Certainty::LowerBound => in_unit(self.quantity.unit(), self.worst),
            _ => rounded_up(self.quantity, self.worst),
        };
        match self.certainty {
            Certainty::Exact | Certainty::Partial => value,
            Certainty::LowerBound => format!("> {value}"),
            Certainty::Never => "never".to_owned(),
        }
    }
}
