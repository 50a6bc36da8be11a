//! Formulas that a scenario writes out: arithmetic on the settings of a service or a cluster.
//! Times are in seconds, and shares are fractions.

use crate::config::ServiceConfig;
use aftermath_core::{OptionKind, Options};
use aftermath_systems::options::parse_duration;
use aftermath_systems::protocol::{Nanos, SECOND};
use aftermath_tables::diagnostic::{Problem, suggest};
use std::collections::BTreeMap;

/// The deepest nesting of parentheses, signs and powers.
const DEPTH_MAX: u32 = 50;

/// No quantity comes near this.
const VALUE_MAX: f64 = 1e15;

const SYNTAX: &str = "a formula has numbers, names, + - * / ^, parentheses, and the functions \
                      min, max, floor, ceil and exp; times are in seconds";

/// The value of a formula for a configuration.
///
/// # Errors
/// If the text is no formula, has an unknown name, or has no finite value.
pub fn predict(formula: &str, config: &ServiceConfig) -> Result<f64, Problem> {
    evaluate(formula, &names(config))
}

fn names(config: &ServiceConfig) -> BTreeMap<String, f64> {
    let seconds = |ns: Nanos| ns as f64 / SECOND as f64;
    let mut names = BTreeMap::new();
    let mut add = |name: &str, value: Option<f64>| {
        names.extend(value.map(|value| (name.to_string(), value)));
    };
    add("rate", Some(config.pace.rate_per_s()));
    add("inputs", (!config.has_history()).then(|| config.input.tuples() as f64));
    add("latency", config.cluster().is_none().then(|| seconds(config.latency_ns)));
    add("patience", Some(seconds(config.patience_ns)));
    add("fault_for", config.faults.first().and_then(|fault| fault.for_ns).map(seconds));
    let docs = config.service.hosts.options();
    let options = Options::resolve(docs, &config.options);
    for doc in docs.iter().filter(|doc| !options.choice(doc.name).is_empty()) {
        let value = match doc.kind {
            OptionKind::Choice(_) => None,
            OptionKind::Duration => options.duration(doc.name).map(seconds),
            OptionKind::Number(..) => Some(options.number(doc.name) as f64),
            OptionKind::Percent => Some(f64::from(options.millionths(doc.name)) / 1e6),
        };
        add(doc.name, value);
    }
    for (name, text) in config.cluster().into_iter().flat_map(|cluster| &cluster.vars) {
        add(name, text.parse().ok().or_else(|| parse_duration(text).ok().map(seconds)));
    }
    names
}

pub fn evaluate(formula: &str, names: &BTreeMap<String, f64>) -> Result<f64, Problem> {
    let mut parser = Parser { rest: formula.trim_start(), names, depth: 0 };
    let value = parser.sum()?;
    if !parser.rest.is_empty() {
        return Err(parser.unexpected("an operator"));
    }
    if value.abs() <= VALUE_MAX {
        Ok(value)
    } else {
        Err(Problem::new(format!("its value is beyond ±{VALUE_MAX}")))
    }
}

fn finite(value: f64) -> Result<f64, Problem> {
    let error = || Problem::new("it has no finite value").help("check for a division by 0");
    Some(value).filter(|value| value.is_finite()).ok_or_else(error)
}

/// Evaluates by recursive descent.
struct Parser<'a> {
    /// Starts with no space.
    rest: &'a str,
    names: &'a BTreeMap<String, f64>,
    depth: u32,
}

impl<'a> Parser<'a> {
    fn eat(&mut self, sign: char) -> bool {
        self.rest.strip_prefix(sign).map(|rest| self.rest = rest.trim_start()).is_some()
    }

    fn take(&mut self, belongs: impl Fn(char) -> bool) -> &'a str {
        let end = self.rest.find(|c| !belongs(c)).unwrap_or(self.rest.len());
        let (token, rest) = self.rest.split_at(end);
        self.rest = rest.trim_start();
        token
    }

    fn unexpected(&self, wanted: &str) -> Problem {
        let message = match self.rest {
            "" => format!("expected {wanted} at its end"),
            rest => format!("expected {wanted} at {rest:?}"),
        };
        Problem::new(message).help(SYNTAX)
    }

    fn sum(&mut self) -> Result<f64, Problem> {
        let mut value = self.product()?;
        loop {
            if self.eat('+') {
                value += self.product()?;
            } else if self.eat('-') {
                value -= self.product()?;
            } else {
                return finite(value);
            }
        }
    }

    fn product(&mut self) -> Result<f64, Problem> {
        let mut value = self.power()?;
        loop {
            if self.eat('*') {
                value *= self.power()?;
            } else if self.eat('/') {
                value /= self.power()?;
            } else {
                return Ok(value);
            }
        }
    }

    fn power(&mut self) -> Result<f64, Problem> {
        self.depth += 1;
        if self.depth > DEPTH_MAX {
            return Err(Problem::new(format!("it is nested more than {DEPTH_MAX} deep")));
        }
        let value = if self.eat('-') {
            -self.power()?
        } else {
            let base = self.operand()?;
            if self.eat('^') { base.powf(self.power()?) } else { base }
        };
        self.depth -= 1;
        Ok(value)
    }

    fn operand(&mut self) -> Result<f64, Problem> {
        if self.eat('(') {
            let value = self.sum()?;
            return if self.eat(')') { Ok(value) } else { Err(self.unexpected("`)`")) };
        }
        // An error quotes all the rest, so it is made only when it is needed.
        let start = Parser { ..*self };
        let error = || start.unexpected("a number or a name");
        if self.rest.starts_with(|c: char| c.is_ascii_digit()) {
            return self.take(|c| c.is_ascii_digit() || c == '.').parse().map_err(|_| error());
        }
        match self.take(|c| c.is_ascii_alphanumeric() || c == '_') {
            "" => Err(error()),
            function if self.eat('(') => self.call(function),
            name => self.names.get(name).copied().ok_or_else(|| Problem {
                message: format!("`{name}` is no number in this case"),
                help: suggest(name, self.names.keys().map(String::as_str), "it has"),
            }),
        }
    }

    fn call(&mut self, function: &str) -> Result<f64, Problem> {
        let mut arguments = vec![self.sum()?];
        while self.eat(',') {
            arguments.push(self.sum()?);
        }
        if !self.eat(')') {
            return Err(self.unexpected("`)`"));
        }
        match (function, &arguments[..]) {
            ("min", [first, rest @ ..]) => Ok(rest.iter().copied().fold(*first, f64::min)),
            ("max", [first, rest @ ..]) => Ok(rest.iter().copied().fold(*first, f64::max)),
            ("floor", [value]) => Ok(rounded(*value).floor()),
            ("ceil", [value]) => Ok(rounded(*value).ceil()),
            ("exp", [value]) => Ok(value.exp()),
            ("floor" | "ceil" | "exp", _) => {
                Err(Problem::new(format!("`{function}` takes one argument")))
            }
            _ => Err(Problem::new(format!("there is no function `{function}`")).help(SYNTAX)),
        }
    }
}

/// Removes the error of binary fractions, so that 0.3 / 0.1 is 3.
pub fn rounded(value: f64) -> f64 {
    (value * 1e6).round() / 1e6
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(formula: &str) -> Result<f64, String> {
        let names = BTreeMap::from([("tick".to_string(), 0.1), ("queue".to_string(), 4.0)]);
        evaluate(formula, &names).map_err(|error| error.message)
    }

    #[test]
    fn operators_have_their_usual_precedence() {
        for (formula, expected) in [
            ("1 + 2 * 3", 7.0),
            (" 8 - 2 - 1 ", 5.0),
            ("8 / 2 / 2", 2.0),
            ("-2 ^ 2", -4.0),
            ("2 ^ 3 ^ 2", 512.0),
            ("2 ^ -1", 0.5),
            ("max(0, 1 - queue) + min(3, 2, queue)", 2.0),
            ("floor(0.3 / tick) * ceil(1.5) * exp(0)", 6.0),
        ] {
            assert_eq!(value(formula), Ok(expected), "{formula}");
        }
    }

    /// With quadratic time, this takes minutes.
    #[test]
    fn a_long_formula_is_evaluated() {
        assert_eq!(value(&("1 + ".repeat(100_000) + "0")), Ok(100_000.0));
    }

    #[test]
    fn errors_name_their_cause() {
        for (formula, cause) in [
            ("", "at its end"),
            ("(1", "`)`"),
            ("250ms", "an operator at \"ms\""),
            ("1.2.3", "a number or a name"),
            ("tik", "`tik` is no number"),
            ("λ", "a number or a name"),
            ("max(0, 0 / 0)", "no finite value"),
            ("10 ^ 305", "beyond"),
            ("log(2)", "no function `log`"),
            (&"(".repeat(10_000), "nested"),
        ] {
            assert!(value(formula).is_err_and(|error| error.contains(cause)), "{formula}");
        }
    }
}
