//! Writes the keys and measured values of a baseline as TOML, one line per quantity.

use super::value::{Value, rank, shown};
use aftermath_record::quantity::Number;

/// The line of a quantity: one value if it is the same in all runs, else all of them and, for
/// people, what they come to.
pub fn line(name: &str, values: &[Value]) -> String {
    // The name of an output may need quotes.
    let path = name.split('.').map(key).collect::<Vec<_>>().join(".");
    match values {
        [first, rest @ ..] if rest.iter().all(|value| value == first) => {
            format!("{path} = {}\n", written(name, first))
        }
        _ => {
            let list: Vec<String> = values.iter().map(|value| written(name, value)).collect();
            let about = about(name, values).map_or(String::new(), |about| format!(" # {about}"));
            format!("{path} = [{}]{about}\n", list.join(", "))
        }
    }
}

fn written(name: &str, value: &Value) -> String {
    match value.toml(name) {
        toml::Value::String(text) => quoted(&text),
        other => other.to_string(),
    }
}

fn about(name: &str, values: &[Value]) -> Option<String> {
    if values.contains(&Value::Unknown) {
        return None;
    }
    let numbers = values.iter().filter_map(Value::number);
    let mut sorted: Vec<u64> = numbers.map(Number::at_least).collect();
    sorted.sort_unstable();
    let first = *sorted.first()?;
    let last = *sorted.last()?;
    let sum: u128 = sorted.iter().map(|value| u128::from(*value)).sum();
    let mean = (sum / sorted.len() as u128) as u64;
    let at = |percent| sorted[rank(sorted.len(), percent)];
    let [mean, first, half, most, last] =
        [mean, first, at(50), at(99), last].map(|number| shown(name, number));
    Some(format!("sum {}, mean {mean}, min {first}, p50 {half}, p99 {most}, max {last}", {
        u64::try_from(sum).map_or("more".to_string(), |sum| shown(name, sum))
    }))
}

pub fn key(name: &str) -> String {
    let bare = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    if !name.is_empty() && name.chars().all(bare) { name.to_string() } else { quoted(name) }
}

/// A string of TOML in one line.
pub fn quoted(text: &str) -> String {
    let mut quoted = "\"".to_string();
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            c if c.is_control() => quoted += &format!("\\u{:04x}", u32::from(c)),
            c => quoted.push(c),
        }
    }
    quoted + "\""
}
