//! Writes the values of the builder as a scenario file has them.

use aftermath_systems::options::format_duration;
use std::time::Duration;

pub fn string(text: &str) -> String {
    toml::Value::from(text).to_string()
}

pub fn duration(duration: Duration) -> String {
    string(&format_duration(u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)))
}

pub fn percent(what: &str, share: f64) -> String {
    assert!((0.0..=1.0).contains(&share), "{what} {share} is not from 0.0 to 1.0");
    signed_percent(share)
}

pub fn signed_percent(share: f64) -> String {
    string(&format!("{}%", (share * 1e6).round() / 1e4))
}

pub fn strings(texts: &[&str]) -> String {
    list(texts.iter().copied().map(string))
}

pub fn list(values: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", values.into_iter().collect::<Vec<_>>().join(", "))
}

/// The keys of a table with their values as TOML, in the order in which they were first set.
#[derive(Clone, Debug, Default)]
pub struct Keys(Vec<(String, String)>);

impl Keys {
    pub fn set(&mut self, key: &str, value: impl ToString) {
        match self.0.iter_mut().find(|(known, _)| known == key) {
            Some((_, old)) => *old = value.to_string(),
            None => self.0.push((key.to_string(), value.to_string())),
        }
    }

    pub fn get(&self, key: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == key).map(|(_, value)| value.as_str())
    }

    pub fn with(mut self, key: &str, value: impl ToString) -> Keys {
        self.set(key, value);
        self
    }

    pub fn extend(&mut self, other: Keys) {
        other.0.into_iter().for_each(|(key, value)| self.set(&key, value));
    }

    /// The same as dotted keys of a table.
    pub fn below(self, table: &str) -> Keys {
        Keys(self.0.into_iter().map(|(key, value)| (format!("{table}.{key}"), value)).collect())
    }

    pub fn remove(&mut self, keys: &[&str]) {
        self.0.retain(|(key, _)| !keys.contains(&key.as_str()));
    }

    /// One line for each key.
    pub fn lines(&self) -> String {
        self.0.iter().map(|(key, value)| format!("{key} = {value}\n")).collect()
    }

    /// As an inline table.
    pub fn inline(&self) -> String {
        let pairs: Vec<_> = self.0.iter().map(|(key, value)| format!("{key} = {value}")).collect();
        format!("{{ {} }}", pairs.join(", "))
    }
}
