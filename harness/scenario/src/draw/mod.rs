//! `[draw]`: settings of which each seed takes one of several values.
//!
//! The settings of a seed are read like those of a file. So a combination that the reader refuses
//! is drawn again, and the drawn values can be pasted into the scenario. With `all = true` a seed
//! also draws what the scenario leaves open.

mod all;
mod claims;
mod dataflow;
mod dice;
mod gaps;
mod graph;
mod large;
mod options;
mod protection;
mod stream;
mod timing;

pub(super) use all::All;

use crate::config::{Draws, RunConfig, ServiceConfig};
use crate::document::{Document, at, join};
use crate::errors::Errors;
use crate::input::Recordings;
use crate::overrides::ALL;
use crate::run::Reader;
use crate::schema::Schema;
use crate::service;
use crate::settings::{Override, Settings};
use crate::write::lines;
use aftermath_core::Registry;
use aftermath_core::seed::{Draw, Seed};
use aftermath_systems::strategy::StrategyEntry;
use aftermath_tables::diagnostic::Source;
use gaps::Values;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Arc, Mutex, OnceLock};

/// After so many refused combinations a seed takes the first value of each setting.
const TRIES: u32 = 50;
/// After so many valid combinations that are of no use, a seed takes the first of them.
const USEFUL_TRIES: usize = 10;

/// The most configurations that a case keeps.
const KNOWN_MAX: usize = 1_024;

/// The tables that list drawn settings.
pub const TABLES: [&str; 2] = ["draw", "case.draw"];

/// Values that are laid over the file at one path, one after the other; a seed takes one of them.
#[derive(Clone, Debug)]
pub struct Layer {
    /// The table of the scenario that lists the values, if seeds draw.
    pub table: &'static str,
    pub path: String,
    /// The path as the file writes it, which may be with a former key.
    pub name: String,
    pub values: Vec<Value>,
}

/// What `all = true` needs to draw the open settings of a case.
#[derive(Debug)]
pub(super) struct Rest {
    pub all: All,
    pub strategy: StrategyEntry,
    /// The table that is laid over the file last, into which the values can be pasted.
    pub table: &'static str,
    /// The settings that are not open.
    pub given: Value,
}

/// A configuration whose settings can be drawn.
pub(super) trait Drawable: Clone + Debug + Send + Sync {
    /// A document that says what kind of scenario the settings belong to.
    const DOCUMENT: &str;

    /// Reads other settings for the same strategy or variant.
    fn reread(&self, reader: &Reader, settings: Settings) -> Option<Self>;

    /// The only strategy whose options the configuration reads, if there is such a one.
    fn only_strategy(&self) -> Option<&str> {
        None
    }
}

impl Drawable for RunConfig {
    const DOCUMENT: &str = "";

    fn reread(&self, reader: &Reader, settings: Settings) -> Option<RunConfig> {
        reader.run(settings, Some(self.strategy))
    }

    fn only_strategy(&self) -> Option<&str> {
        self.mixture.is_empty().then_some(self.strategy.name)
    }
}

impl Drawable for ServiceConfig {
    const DOCUMENT: &str = "[service]";

    fn reread(&self, reader: &Reader, settings: Settings) -> Option<ServiceConfig> {
        service::read(reader, settings).into_iter().find(|config| config.variant == self.variant)
    }
}

/// The settings that seeds draw for a case under a strategy or variant, and all that reading them
/// needs.
#[derive(Debug)]
pub(super) struct DrawnSettings<Config> {
    /// The settings of the file.
    pub run: Value,
    /// What is laid over them, in this order. A layer with one value is fixed.
    pub layers: Vec<Layer>,
    pub rest: Option<Rest>,
    /// The case with the first value of each setting.
    pub first: Config,
    pub registry: Registry,
    pub schema: Arc<Schema>,
    pub recordings: Arc<Recordings>,
    pub setting: OnceLock<BTreeMap<String, Vec<String>>>,
    /// The configurations that were read so far, by the number of the value of each layer; `None`
    /// if the reader refused it. The number is 0 for a layer that makes no difference.
    pub known: Mutex<BTreeMap<Vec<usize>, Option<Config>>>,
}

impl<Config: Drawable> Draws<Config> for DrawnSettings<Config> {
    fn first(&self) -> &Config {
        &self.first
    }

    fn of_seed(&self, seed: u64, useful: &dyn Fn(&Config) -> bool) -> (Config, String) {
        let seed = Seed(seed);
        let valid = (0..TRIES).filter_map(|nth| {
            // Each setting has a draw of its own, so another one more changes none of them.
            let number = |layer: &Layer| {
                let mut draw = seed.stream(&format!("draw/{}/{nth}", layer.name));
                draw.below(layer.values.len() as u64) as usize
            };
            let numbers: Vec<usize> = self.layers.iter().map(number).collect();
            let values = self.layers.iter().zip(&numbers).map(|(layer, nth)| &layer.values[*nth]);
            let values: Vec<&Value> = values.collect();
            let (config, filled) = match self.rest {
                Some(_) => self.read(&values, Some(seed.stream(&format!("draw/{ALL}/{nth}")))),
                None => (self.read_once(numbers, &values), Vec::new()),
            };
            Some((config?, values, filled))
        });
        let mut drawn = None;
        for candidate in valid.take(USEFUL_TRIES) {
            if useful(&candidate.0) {
                drawn = Some(candidate);
                break;
            }
            drawn.get_or_insert(candidate);
        }
        let (config, values, filled) = drawn.unwrap_or_else(|| {
            let first: Vec<_> = self.layers.iter().map(|layer| &layer.values[0]).collect();
            let filled = self.read(&first, None).1;
            (self.first.clone(), first, filled)
        });
        (config, TABLES.map(|table| self.table(table, &values, &filled)).concat())
    }

    fn lines(&self) -> Vec<String> {
        let drawn = self.layers.iter().filter(|layer| layer.is_drawn());
        let table = drawn.map(|layer| (layer.name.clone(), Value::from(layer.values.clone())));
        let all = self.rest.as_ref().map(|_| (ALL.to_string(), Value::Bool(true)));
        lines(&Value::Object(all.into_iter().chain(table).collect()))
    }

    fn setting(&self) -> &OnceLock<BTreeMap<String, Vec<String>>> {
        &self.setting
    }

    fn draws_all(&self) -> bool {
        self.rest.is_some()
    }

    fn is_open(&self, path: &str) -> bool {
        self.rest.as_ref().is_some_and(|rest| at(&rest.given, path).is_none())
    }

    fn keys(&self) -> Vec<&str> {
        let drawn = self.layers.iter().filter(|layer| layer.is_drawn());
        drawn.map(|layer| layer.path.as_str()).collect()
    }
}

impl Layer {
    fn is_drawn(&self) -> bool {
        self.values.len() > 1
    }
}

impl<Config: Drawable> DrawnSettings<Config> {
    /// The configuration with the values of these numbers, which is kept for other seeds.
    fn read_once(&self, mut numbers: Vec<usize>, values: &[&Value]) -> Option<Config> {
        for (layer, number) in self.layers.iter().zip(&mut numbers) {
            if self.is_option_of_another_strategy(layer) {
                *number = 0;
            }
        }
        let known = || self.known.lock().expect("no reader panicked");
        if let Some(config) = known().get(&numbers) {
            return config.clone();
        }
        let config = self.read(values, None).0;
        let mut known = known();
        if known.len() < KNOWN_MAX {
            known.insert(numbers, config.clone());
        }
        config
    }

    /// Whether a layer sets `strategy.NAME.OPTION` for a strategy that never runs in this case. Its
    /// values were checked when the file was read, and they all give the same configuration.
    fn is_option_of_another_strategy(&self, layer: &Layer) -> bool {
        let within = layer.path.strip_prefix("strategy.");
        let Some((name, _option)) = within.and_then(|path| path.split_once('.')) else {
            return false;
        };
        let may_mix = self.layers.iter().any(|other| other.path.starts_with("mixture"));
        !may_mix && self.first.only_strategy().is_some_and(|own| own != name)
    }

    /// The configuration with these values, if the reader takes them, and the values that `all`
    /// has added from `draw`.
    fn read(&self, values: &[&Value], draw: Option<Draw>) -> (Option<Config>, Values) {
        let source = Source { file: "", text: Config::DOCUMENT };
        let Ok(document) = Document::parse(&source) else { return (None, Vec::new()) };
        let errors = Errors::default();
        let mut settings = Settings::new(&document, &errors, self.run.clone());
        for (layer, value) in self.layers.iter().zip(values) {
            let own = Override { path: layer.path.clone(), ..Override::default() };
            settings.replace(own, Value::clone(value));
        }
        let reader = Reader {
            errors: &errors,
            registry: &self.registry,
            schema: Arc::clone(&self.schema),
            recordings: Arc::clone(&self.recordings),
            search: None,
        };
        let fill = |rest: &Rest| rest.all.fill(&reader, &mut settings, Some(&rest.strategy), draw);
        let filled = self.rest.as_ref().map(fill).unwrap_or_default();
        (self.first.reread(&reader, settings).filter(|_| errors.is_empty()), filled)
    }

    /// One of [`TABLES`] with the values of a seed, or nothing if it would be empty.
    fn table(&self, table: &str, values: &[&Value], filled: &Values) -> String {
        let layers = self.layers.iter().zip(values);
        let drawn = layers.filter(|(layer, _)| layer.is_drawn() && layer.table == table);
        let mut values: Map<_, _> =
            drawn.map(|(layer, value)| (layer.path.clone(), json!([value]))).collect();
        let all = match &self.rest {
            Some(rest) if rest.table == table => {
                filled.iter().for_each(|(path, value)| insert(&mut values, path, value));
                format!("{ALL} = false # for strategies = [\"{}\"]\n", rest.strategy.name)
            }
            _ if values.is_empty() => return String::new(),
            // The other cases still need it.
            Some(rest) if rest.all.key == join(table, ALL) => format!("{ALL} = true\n"),
            _ => String::new(),
        };
        let lines = lines(&Value::Object(values)).into_iter().map(|line| line + "\n");
        format!("[{table}]\n{all}{}", lines.collect::<String>())
    }
}

/// Adds a value to a table of draws. If the table has a setting around it, it becomes part of that
/// setting's value: TOML could not have both keys.
fn insert(table: &mut Map<String, Value>, path: &str, value: &Value) {
    let outer = path.match_indices('.').find(|(end, _)| table.contains_key(&path[..*end]));
    match outer {
        Some((end, _)) => {
            let keys = path[end + 1..].split('.');
            *keys.fold(&mut table[&path[..end]][0], |inner, key| &mut inner[key]) = value.clone();
        }
        None => drop(table.insert(path.to_string(), json!([value]))),
    }
}
