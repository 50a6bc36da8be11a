//! `all = true` in `[draw]`: each seed also draws the settings that the scenario leaves open.
//!
//! Nothing is drawn from a list of names. Options, pipelines, kinds of operators and strategies
//! come from the registry, and the words of other keys from the schema. Planted bugs play no part.

use super::dice::Dice;
use super::gaps::{Gaps, Values};
use super::{dataflow, large, protection, timing};
use crate::document::{at, join};
use crate::overrides::ALL;
use crate::run::Reader;
use crate::settings::Settings;
use aftermath_core::seed::Draw;
use aftermath_systems::strategy::StrategyEntry;
use aftermath_tables::diagnostic::Problem;

/// The key `all` of a table, if the table has it.
#[derive(Clone, Debug)]
pub struct All {
    /// Its path in the document.
    pub key: String,
    pub is_on: bool,
}

impl All {
    /// Reads the key in `draw` or in the `draw` of a case.
    pub fn read(header: &Settings, table: &str) -> Option<All> {
        let key = join(table, ALL);
        let value = at(&header.document.value, &key)?.as_bool();
        if value.is_none() {
            let wrong = Problem::new(format!("`{ALL}` must be true or false"));
            header
                .error(&key, wrong.help("write all = true to draw every setting that is not set"));
        }
        Some(All { key, is_on: value.unwrap_or(true) })
    }

    /// Fills the open settings, and returns their values. Without a random stream they get plain
    /// values, with which the file is checked. Errors are left to the reader.
    pub fn fill(
        &self,
        reader: &Reader,
        settings: &mut Settings,
        entry: Option<&StrategyEntry>,
        draw: Option<Draw>,
    ) -> Values {
        let mut gaps = Gaps { reader, settings, key: &self.key, drawn: Vec::new() };
        let dice = &mut Dice(draw);
        let strategy = entry.map(|entry| protection::build(&gaps, entry));
        if let Some((flow, stream)) = dataflow::fill(&mut gaps, dice, strategy.as_deref()) {
            let periods = timing::fill(&mut gaps, dice, &flow, &stream);
            if let Some(entry) = entry {
                protection::fill(&mut gaps, dice, entry, &flow, &periods);
            }
            large::fill(&mut gaps, dice, entry, (&flow, &stream, &periods));
        }
        gaps.drawn
    }
}
