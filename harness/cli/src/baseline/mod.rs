//! A baseline: the values of a scenario's runs in a file, for comparison with later runs; and
//! budgets, which are limits that people set.
//!
//! A run is a function of scenario and seed, so a different value is a change of the program or of
//! the scenario, and never chance, except for the measured values in `noise`. The file holds the values of every run, not means, so each
//! change is reported for its seed. Hashes are in the file for information and decide nothing.

mod budget;
mod changes;
mod digest;
mod effect;
mod file;
mod lines;
mod nature;
mod noise;
mod outputs;
mod settings;
mod steps;
mod tolerance;
mod upgrade;
mod value;
mod verdict;

pub use budget::{Budget, RunValue};
pub use changes::{Change, Compared, compare};
pub use digest::Digest;
pub use effect::{Effect, FailOn};
pub use file::{Baseline, MARKER, RUNS_MAX};
pub use noise::Noise;
pub use tolerance::Tolerance;
pub use value::{Value, of_causes};

use aftermath_record::quantity::Quantity;
use aftermath_record::record::{CaseName, Record};
use aftermath_runner::explore::campaign::Block;
use std::collections::BTreeMap;
use std::ops::Range;

/// Which run of a case: its seed, and its stratum if the case is stratified.
pub type Run = (u64, Option<u32>);

/// A file that is no baseline, or cannot be read; the text says why.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct BaselineError(String);

/// All runs of a case under a strategy.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Row {
    /// From the first seed up to but not including the last.
    pub seeds: Range<u64>,
    /// The strata of each seed, if there are any.
    pub strata: Option<u32>,
    /// By the name of the quantity: the value of each run, by seed and then by stratum.
    pub values: Values,
    pub definitions: Definitions,
    /// Empty in a row that an earlier release wrote. They explain changes, and decide nothing.
    pub settings: Settings,
    /// How exact the values are, in a row that was just measured.
    pub noise: Noise,
}

/// The values of settings by their paths, such as `timing.interval`.
pub type Settings = BTreeMap<String, String>;

pub type Values = BTreeMap<String, Vec<Value>>;

/// The definitions of downtime and recovery time that the values of a row follow.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Definitions {
    /// Those of formats 1 and 2. A row keeps them until its case is run with `--bless`.
    Earlier,
    #[default]
    Current,
}

pub type Rows = BTreeMap<CaseName, Row>;

impl Row {
    /// That of a block, of all its runs in their order.
    pub fn of(block: &Block, records: &[&Record]) -> Row {
        let values = by_name(records);
        let settings = settings::of(records);
        let noise = Noise::of(block.case, records);
        Row {
            seeds: block.seeds.clone(),
            strata: block.strata,
            values,
            definitions: Definitions::Current,
            settings,
            noise,
        }
    }

    /// The most CPU time that the times of one of its runs leave out, if that is much.
    pub fn untimed_work_ns(&self) -> Option<u64> {
        let values = self.values.get(Quantity::UntimedWork.name())?;
        values.iter().filter_map(|value| value.number()?.exact()).max()
    }

    /// Whether its runs are judged by their histories.
    fn has_history(&self) -> bool {
        self.values.contains_key(Quantity::Acknowledged.name())
    }

    /// Whether its runs are those of an application.
    fn is_application(&self) -> bool {
        self.values.contains_key(Quantity::FromResends.name())
    }

    /// Its runs, in the order of the values.
    pub fn runs(&self) -> impl Iterator<Item = Run> {
        let strata = self.strata;
        self.seeds.clone().flat_map(move |seed| {
            (0..strata.unwrap_or(1)).map(move |stratum| (seed, strata.map(|_| stratum)))
        })
    }

    /// How many runs it has.
    pub fn len(&self) -> u64 {
        let seeds = self.seeds.end.saturating_sub(self.seeds.start);
        seeds.saturating_mul(u64::from(self.strata.unwrap_or(1)))
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

fn by_name(records: &[&Record]) -> Values {
    let mut values = Values::new();
    for (nth, record) in records.iter().enumerate() {
        for (name, value) in value::values(record) {
            // Earlier runs may lack a quantity.
            values.entry(name).or_insert_with(|| vec![Value::Nothing; nth]).push(value);
        }
        for list in values.values_mut() {
            list.resize(nth + 1, Value::Nothing);
        }
    }
    values
}

/// The rows of these runs; every block has all of its.
pub fn rows(blocks: &[Block], records: &[Record]) -> Rows {
    let mut of: BTreeMap<CaseName, Vec<&Record>> = BTreeMap::new();
    for record in records {
        of.entry(record.run.case_name()).or_default().push(record);
    }
    let row = |block: &Block| {
        let name = block.name();
        let row = Row::of(block, of.get(&name).map_or(&[], |runs| runs));
        (name, row)
    };
    blocks.iter().filter(|block| block.runs() > 0).map(row).collect()
}
