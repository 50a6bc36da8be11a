//! `[draw]`: settings of which each seed takes one of several values.
//!
//! The settings of a seed are read like those of a file. So a combination that the reader refuses
//! is drawn again, and the drawn values can be pasted into the scenario.

use super::config::{Draws, RunConfig, ServiceConfig};
use super::diagnostic::Source;
use super::document::Document;
use super::errors::Errors;
use super::input::Recordings;
use super::run::Reader;
use super::schema::Schema;
use super::service;
use super::settings::{Override, Settings};
use super::write::lines;
use crate::Registry;
use crate::seed::Seed;
use serde_json::{Map, Value, json};
use std::fmt::Debug;
use std::sync::Arc;

/// After so many refused combinations a seed takes the first value of each setting.
const TRIES: u32 = 50;

/// The tables that list drawn settings.
pub const TABLES: [&str; 2] = ["draw", "case.draw"];

/// Values that are laid over the file at one path, one after the other; a seed takes one of them.
#[derive(Clone, Debug)]
pub struct Layer {
    /// The table of the scenario that lists the values, if seeds draw.
    pub table: &'static str,
    pub path: String,
    pub values: Vec<Value>,
}

/// A configuration whose settings can be drawn.
pub(super) trait Drawable: Clone + Debug + Send + Sync {
    /// A document that says what kind of scenario the settings belong to.
    const DOCUMENT: &str;

    /// Reads other settings for the same strategy or variant.
    fn reread(&self, reader: &Reader, settings: Settings) -> Option<Self>;
}

impl Drawable for RunConfig {
    const DOCUMENT: &str = "";

    fn reread(&self, reader: &Reader, settings: Settings) -> Option<RunConfig> {
        reader.run(settings, Some(self.strategy))
    }
}

impl Drawable for ServiceConfig {
    const DOCUMENT: &str = "[service]";

    fn reread(&self, reader: &Reader, settings: Settings) -> Option<ServiceConfig> {
        service::read(reader, settings).into_iter().find(|own| own.variant == self.variant)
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
    /// The case with the first value of each setting.
    pub first: Config,
    pub registry: Registry,
    pub schema: Arc<Schema>,
    pub recordings: Arc<Recordings>,
}

impl<Config: Drawable> Draws<Config> for DrawnSettings<Config> {
    fn first(&self) -> &Config {
        &self.first
    }

    fn of_seed(&self, seed: u64) -> (Config, String) {
        let seed = Seed(seed);
        let drawn = (0..TRIES).find_map(|nth| {
            // Each setting has a draw of its own, so another one more changes none of them.
            let value = |layer: &Layer| {
                let mut draw = seed.stream(&format!("draw/{}/{nth}", layer.path));
                layer.values[draw.below(layer.values.len() as u64) as usize].clone()
            };
            let values: Vec<Value> = self.layers.iter().map(value).collect();
            Some((self.read(&values)?, values))
        });
        let (config, values) = drawn.unwrap_or_else(|| {
            let first = self.layers.iter().map(|layer| layer.values[0].clone());
            (self.first.clone(), first.collect())
        });
        let text = TABLES.map(|table| {
            let layers = self.layers.iter().zip(&values);
            let drawn = layers.filter(|(layer, _)| layer.is_drawn() && layer.table == table);
            let values: Map<_, _> =
                drawn.map(|(layer, value)| (layer.path.clone(), json!([value]))).collect();
            match values.is_empty() {
                true => String::new(),
                false => format!("[{table}]\n{}\n", lines(&Value::Object(values)).join("\n")),
            }
        });
        (config, text.concat())
    }

    fn lines(&self) -> Vec<String> {
        let drawn = self.layers.iter().filter(|layer| layer.is_drawn());
        let table = drawn.map(|layer| (layer.path.clone(), Value::from(layer.values.clone())));
        lines(&Value::Object(table.collect()))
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
    /// The configuration with these values, if the reader takes them.
    fn read(&self, values: &[Value]) -> Option<Config> {
        let source = Source { file: "", text: Config::DOCUMENT };
        let document = Document::parse(&source).ok()?;
        let errors = Errors::default();
        let mut settings = Settings::new(&document, &errors, self.run.clone());
        for (layer, value) in self.layers.iter().zip(values) {
            let own = Override { path: layer.path.clone(), ..Override::default() };
            settings.replace(own, value.clone());
        }
        let reader = Reader {
            errors: &errors,
            registry: &self.registry,
            schema: Arc::clone(&self.schema),
            recordings: Arc::clone(&self.recordings),
            search: None,
        };
        self.first.reread(&reader, settings).filter(|_| errors.is_empty())
    }
}
