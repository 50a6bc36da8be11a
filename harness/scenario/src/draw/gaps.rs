//! The settings that a scenario leaves open, and the values that were drawn for them.

use crate::errors::Errors;
use crate::pipeline::{self, Dataflow};
use crate::run::Reader;
use crate::settings::{Override, Settings};
use aftermath_systems::options::{format_duration, parse_duration};
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Drawn durations are whole microseconds, so that people can read them.
const GRAIN: Nanos = 1_000;

/// Values with their paths, in the order in which they are laid over the file.
pub type Values = Vec<(String, Value)>;

pub struct Gaps<'a, 'd> {
    pub reader: &'a Reader<'a>,
    pub settings: &'a mut Settings<'d>,
    /// The path of `all` in the document, where an error in a drawn value is shown.
    pub key: &'a str,
    pub drawn: Values,
}

impl Gaps<'_, '_> {
    pub fn has(&self, path: &str) -> bool {
        self.settings.get(path).is_some()
    }

    /// Whether a setting has no value, and nothing but tables is in its way.
    pub fn is_open(&self, path: &str) -> bool {
        let mut above =
            path.match_indices('.').filter_map(|(end, _)| self.settings.get(&path[..end]));
        !self.has(path) && above.all(Value::is_object)
    }

    /// Gives a setting this value, if it is open. An empty table is the same as none.
    pub fn fill(&mut self, path: &str, value: impl Into<Value>) {
        let value = value.into();
        if self.is_open(path) && !value.as_object().is_some_and(|table| table.is_empty()) {
            let key = self.key.to_string();
            let source = self.key.to_string();
            self.settings.replace(Override { path: path.to_string(), key, source }, value.clone());
            self.drawn.push((path.to_string(), value));
        }
    }

    /// The same for a duration. Returns the duration that the setting then has.
    pub fn fill_time(&mut self, path: &str, ns: Nanos) -> Nanos {
        self.fill(path, time(ns));
        self.time(path).unwrap_or(ns)
    }

    pub fn time(&self, path: &str) -> Option<Nanos> {
        parse_duration(self.settings.text(path)?).ok()
    }

    pub fn number(&self, path: &str) -> Option<u64> {
        self.settings.get(path)?.as_u64()
    }

    pub fn tick(&self) -> Nanos {
        self.time("network.tick").unwrap_or(MILLISECOND).max(1)
    }

    /// Rounds a duration up to whole ticks, at least one.
    pub fn ticks(&self, ns: Nanos) -> Nanos {
        ns.div_ceil(self.tick()).max(1).saturating_mul(self.tick())
    }

    /// Reads one section as it would be with more values. `None`: it would have an error.
    pub fn probe<T>(
        &self,
        section: &str,
        more: &[(String, Value)],
        read: impl FnOnce(&mut Settings) -> Option<T>,
    ) -> Option<T> {
        let errors = Errors::default();
        let mut settings =
            Settings::new(self.settings.document, &errors, self.settings.value.clone());
        for (path, value) in more {
            settings.replace(Override { path: path.clone(), ..Override::default() }, value.clone());
        }
        let schema = &self.reader.schema;
        settings.check(schema, &schema.named("Run")["properties"][section], section);
        read(&mut settings).filter(|_| errors.is_empty())
    }

    /// A section with its sizes as numbers, or its defaults if it has an error.
    pub fn section<T: DeserializeOwned + Default>(&self, name: &str) -> T {
        self.probe(name, &[], |checked| checked.read(name)).unwrap_or_default()
    }

    /// The dataflow as it would be with more values, if it is valid.
    pub fn flow_with(&self, more: &[(String, Value)]) -> Option<Dataflow> {
        let Reader { schema, registry, .. } = self.reader;
        let flow =
            self.probe("pipeline", more, |settings| pipeline::read(settings, schema, registry));
        // Stored seeds must keep their dataflows, so no drawn graph relies on an avoided shuffle.
        let draws_graph = more.iter().any(|(path, _)| {
            path.starts_with("pipeline.operators") || path.starts_with("pipeline.parallelism")
        });
        flow.filter(|flow| !(draws_graph && flow.avoids_shuffle))
    }
}

/// A duration as a scenario writes it, at least a microsecond.
pub fn time(ns: Nanos) -> Value {
    format_duration((ns / GRAIN).max(1) * GRAIN).into()
}
