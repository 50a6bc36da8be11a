//! `expect = { … }`: the expected results of the runs of a case.

use crate::settings::{Settings, sound};
use crate::short_names;
use crate::values::{FormulaName, OneOrMore, Span, Tolerance, tolerance};
use aftermath_core::Registry;
use aftermath_record::measure::{SHORT_NAMES, title};
pub use aftermath_record::quantity::Quantity;
use aftermath_record::quantity::Unit;
use aftermath_record::record::{Status, ValueClass};
use aftermath_systems::options::counts_bytes;
use aftermath_tables::diagnostic::Problem;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Map, Value, json};
use std::borrow::Cow;

/// The expected results of a case. If empty: every claimed guarantee that covers the faults holds,
/// and each run settles and is not inconclusive.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Expect {
    /// How the observed guarantee of each run must compare with the claimed guarantee. Default: at
    /// least as strong.
    pub observed: Option<Observed>,
    /// The expected verdict of each run. Default: held or not covered.
    #[schemars(with = "Option<String>", extend("enum" = ["held", "not-covered", "inconclusive", "broken"]))]
    pub status: Option<Status>,
    /// Bounds on the number of broken runs, for a bug that shows in some runs only. The other runs
    /// may hold.
    pub broken_runs: Option<RunCount>,
    /// Whether outputs are lost or duplicated, over all runs of the case.
    pub delivery: Option<DeliveryWord>,
    /// How output values compare with the reference run, in the worst run.
    #[schemars(with = "Option<String>", extend("enum" = ["same", "converges", "diverges"]))]
    pub value: Option<ValueClass>,
    /// Whether the tuples retained for replay stay bounded, in all runs that can judge this.
    pub memory: Option<MemoryWord>,
    /// Bounds on the mean of each quantity over all runs.
    #[serde(deserialize_with = "bounds")]
    #[schemars(with = "Quantities<false>")]
    pub mean: Vec<(Quantity, Bound)>,
    /// Bounds on the minimum of each quantity over all runs.
    #[serde(deserialize_with = "bounds")]
    #[schemars(with = "Quantities<false>")]
    pub min: Vec<(Quantity, Bound)>,
    /// Bounds on the maximum of each quantity over all runs.
    #[serde(deserialize_with = "bounds")]
    #[schemars(with = "Quantities<false>")]
    pub max: Vec<(Quantity, Bound)>,
    /// Bounds that every run must meet.
    #[serde(flatten, deserialize_with = "bounds")]
    #[schemars(with = "Quantities<true>")]
    pub run: Vec<(Quantity, Bound)>,
    /// Additional expectations for one strategy.
    #[serde(skip)]
    pub under: Vec<(&'static str, Expect)>,
}

impl Expect {
    /// The expectations under a strategy. Those of the strategy itself are stronger than those of
    /// all.
    #[must_use]
    pub fn under(&self, strategy: &str) -> Expect {
        let mut all = Expect { under: Vec::new(), ..self.clone() };
        let own = self.under.iter().filter(|(name, _)| *name == strategy);
        for own in own.map(|(_, bound)| bound.clone()) {
            for (list, own) in [
                (&mut all.run, own.run),
                (&mut all.mean, own.mean),
                (&mut all.min, own.min),
                (&mut all.max, own.max),
            ] {
                list.retain(|(quantity, _)| own.iter().all(|(other, _)| other != quantity));
                list.extend(own);
            }
            all.delivery = own.delivery.or(all.delivery);
            all.value = own.value.or(all.value);
            all.memory = own.memory.or(all.memory);
            all.observed = own.observed.or(all.observed);
            if own.status.is_some() || own.broken_runs.is_some() {
                all.status = own.status;
                all.broken_runs = own.broken_runs;
            }
        }
        all
    }

    /// The bounds on single runs, and on the mean, minimum and maximum.
    pub fn bounds(&self) -> impl Iterator<Item = &(Quantity, Bound)> {
        [&self.run, &self.mean, &self.min, &self.max].into_iter().flatten()
    }

    /// The error for a quantity that only a history has, in a case without a workload.
    pub(super) fn needs_history(&self) -> Option<Problem> {
        if let Some((quantity, _)) = self.bounds().find(|(quantity, _)| quantity.is_monthly()) {
            let message =
                format!("`{}` adds up several runs, and `expect` is about each", quantity.name());
            return Some(
                Problem::new(message).help("limit it with `check --budget` or `pick --require`"),
            );
        }
        let (quantity, _) = self.bounds().find(|(quantity, _)| quantity.is_history_only())?;
        let message = format!("`{}` is measured only under a [workload]", quantity.name());
        Some(Problem::new(message).help("remove it from `expect`"))
    }
}

/// Limits on a number of runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct RunCount {
    /// The lower bound, inclusive.
    pub min: u64,
    /// The upper bound, inclusive.
    pub max: Option<u64>,
}

/// How the observed guarantee of a run compares with the claimed one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Observed {
    // This is checked anyway.
    AtLeastAsGood,
    Exactly,
}

/// The limits of a quantity. Times in ns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Bound {
    Exact(u64),
    /// The minimum and the maximum, both optional.
    Range(Option<u64>, Option<u64>),
    Formula {
        /// The formula's name, looked up in [`crate::formulas::ALL`].
        name: String,
        /// The multiplier: the number of failures.
        times: u64,
        /// Relative tolerance, parts per million.
        within_ppm: u64,
        /// Absolute tolerance, thousandths of a tuple: of a count, or of the time between tuples.
        within_milli_tuples: u64,
    },
    /// A formula that the scenario writes out, with tolerances as above.
    Written {
        formula: String,
        within_ppm: u64,
        within_milli_tuples: u64,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum DeliveryWord {
    None,
    Gap,
    Duplicates,
    Both,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MemoryWord {
    Bounded,
    Grows,
}

#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(untagged)]
#[schemars(rename = "BoundOf{T}")]
enum BoundKeys<T> {
    Exact(T),
    Formula {
        /// The formula that predicts the value, see `aftermath list formulas`.
        of: FormulaName,
        /// The allowed deviation. Of several tolerances, the widest applies.
        within: Option<OneOrMore<Tolerance>>,
        /// The number of failures to multiply the prediction by. Default: 1.
        #[schemars(range(min = 1, max = 1000))]
        times: Option<u64>,
    },
    Written {
        /// Arithmetic on the settings of a service or a cluster that predicts the value.
        formula: String,
        /// The allowed deviation. Of several tolerances, the widest applies.
        within: Option<OneOrMore<Tolerance>>,
    },
    Range {
        /// The lower bound, inclusive.
        min: Option<T>,
        /// The upper bound, inclusive.
        max: Option<T>,
    },
}

impl<T> BoundKeys<T> {
    fn bound(self, number: impl Fn(T) -> u64) -> Bound {
        match self {
            BoundKeys::Exact(exact) => Bound::Exact(number(exact)),
            BoundKeys::Range { min, max } => Bound::Range(min.map(&number), max.map(&number)),
            BoundKeys::Formula { of, within, times } => {
                let (within_ppm, within_milli_tuples) = widest(within);
                let times = times.unwrap_or(1);
                Bound::Formula { name: of.0, times, within_ppm, within_milli_tuples }
            }
            BoundKeys::Written { formula, within } => {
                let (within_ppm, within_milli_tuples) = widest(within);
                Bound::Written { formula, within_ppm, within_milli_tuples }
            }
        }
    }
}

/// The widest relative and absolute tolerance.
fn widest(within: Option<OneOrMore<Tolerance>>) -> (u64, u64) {
    let within = within.as_ref().map_or(&[][..], OneOrMore::as_slice);
    let within = within.iter().filter_map(|text| tolerance(&text.0));
    within.fold((0, 0), |(a, b), (c, d)| (a.max(c), b.max(d)))
}

/// Reads bounds by the name of their quantity: `recovery.r2`.
fn bounds<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<(Quantity, Bound)>, D::Error> {
    let mut found = Vec::new();
    for (outer, value) in Map::deserialize(deserializer)? {
        let inner = match &value {
            Value::Object(table) if Quantity::named(&outer).is_none() => table.clone(),
            value => Map::from_iter([(String::new(), value.clone())]),
        };
        for (key, value) in inner {
            let name = format!("{outer}.{key}");
            let quantity = Quantity::named(name.trim_end_matches('.'));
            let bound = quantity.and_then(|quantity| bound(quantity, value));
            found.extend(quantity.zip(bound));
        }
    }
    Ok(found)
}

fn bound(quantity: Quantity, value: Value) -> Option<Bound> {
    if quantity.is_time() {
        let keys: BoundKeys<Span> = serde_json::from_value(value).ok()?;
        return Some(keys.bound(Span::ns));
    }
    let keys: BoundKeys<u64> = serde_json::from_value(value).ok()?;
    Some(keys.bound(|number| quantity.unit().of_whole(number)))
}

/// The schema of a number of bytes.
struct Size;

impl JsonSchema for Size {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Size".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({ "type": "integer", "minimum": 0, "x-unit": "Bytes" })
    }
}

/// The schema of a network overhead, whose unit depends on the scenario.
struct Overhead;

impl JsonSchema for Overhead {
    fn schema_name() -> Cow<'static, str> {
        "Overhead".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        let title = "a percentage such as \"10%\"";
        json_schema!({ "anyOf": [
            { "title": title, "type": "string", "pattern": r"^[0-9]+(\.[0-9]+)?%$" },
            { "title": "bytes per write under a workload", "type": "integer", "minimum": 0 },
        ] })
    }
}

/// The schema of bounds. A name with a dot is a table and a key, or a key in quotes. At the top of
/// `expect`, `memory` is a key of its own and no short name.
struct Quantities<const IS_TOP: bool>;

impl<const IS_TOP: bool> JsonSchema for Quantities<IS_TOP> {
    fn schema_name() -> Cow<'static, str> {
        if IS_TOP { "QuantitiesOfRun".into() } else { "Quantities".into() }
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut properties = Map::new();
        for quantity in Quantity::ALL {
            let name = quantity.name();
            let mut schema = if quantity.is_time() {
                generator.subschema_for::<BoundKeys<Span>>()
            } else if quantity.unit() == Unit::Count && counts_bytes(name) {
                generator.subschema_for::<BoundKeys<Size>>()
            } else {
                generator.subschema_for::<BoundKeys<u64>>()
            };
            schema.insert("description".into(), quantity.meaning().into());
            if let Some((outer, inner)) = name.split_once('.') {
                let table = properties.entry(outer);
                let table = table.or_insert_with(|| json!({ "type": "object", "properties": {} }));
                table["properties"][inner] = schema.clone().to_value();
            }
            properties.insert(name.to_string(), schema.to_value());
        }
        for short in SHORT_NAMES {
            let quantity = short.of_streams;
            let mut schema = match quantity.unit() {
                _ if IS_TOP && quantity == Quantity::RetainedMax => continue,
                Unit::Millionths => generator.subschema_for::<BoundKeys<Overhead>>().to_value(),
                _ => properties[quantity.name()].clone(),
            };
            let doc = format!("Short for `{}`: {}.", quantity.name(), title(quantity));
            if let Some(table) = properties.get(short.name) {
                schema = json!({ "anyOf": [schema, table] });
            }
            schema["description"] = doc.into();
            properties.insert(short.name.to_string(), schema);
        }
        json_schema!({ "type": "object", "properties": properties })
    }
}

/// Reads the expectations at a path, and those of single strategies in them.
pub fn read(settings: &Settings, path: &str, registry: &Registry) -> Expect {
    let under = registry.labels().map(|name| (name, format!("{path}.{name}")));
    let under = under.filter(|(_, path)| settings.get(path).is_some());
    let under = under.map(|(name, path)| (name, one(settings, &path))).collect();
    Expect { under, ..one(settings, path) }
}

fn one(settings: &Settings, path: &str) -> Expect {
    let mut value = sound(settings.get(path).cloned().unwrap_or_else(|| json!({})));
    let mut short = vec![("", short_names::expand(settings, path, &mut value))];
    for key in [".mean", ".min", ".max"] {
        if let Some(bounds) = value.get_mut(&key[1..]) {
            short.push((key, short_names::expand(settings, &format!("{path}{key}"), bounds)));
        }
    }
    let said: Expect = serde_json::from_value(value).unwrap_or_default();
    let wrong = said.broken_runs.and_then(|RunCount { min, max }| match max {
        _ if said.status.is_some() => Some(
            Problem::new("`broken_runs` and `status` exclude each other").help("keep one of them"),
        ),
        None if min == 0 => {
            Some(Problem::new("`broken_runs` has no bound").help("write { min = 1 }"))
        }
        Some(max) if min > max => {
            Some(Problem::new("`min` is greater than `max`, so no value can satisfy both"))
        }
        _ => None,
    });
    wrong.into_iter().for_each(|wrong| settings.error(&format!("{path}.broken_runs"), wrong));
    for (key, own) in
        [("", &said.run), (".mean", &said.mean), (".min", &said.min), (".max", &said.max)]
    {
        for (quantity, bound) in own {
            let mut names = short.iter().filter(|(of, _)| *of == key).flat_map(|(_, names)| names);
            let name = names.find(|(named, _)| named == quantity).map(|(_, name)| *name);
            let path = format!("{path}{key}.{}", name.unwrap_or(quantity.name()));
            match bound {
                Bound::Range(Some(min), Some(max)) if min > max => {
                    let wrong = "`min` is greater than `max`, so no value can satisfy both";
                    settings.error(&path, Problem::new(wrong));
                }
                Bound::Range(None, None) if settings.get(&path) == Some(&json!({})) => {
                    let help = if quantity.is_time() {
                        "a duration, { min = \"1ms\", max = \"2s\" } or { of = FORMULA }"
                    } else {
                        "a number, { min = 1, max = 2 } or { of = FORMULA }"
                    };
                    let wrong = Problem::new(format!("`{path}` has no bound"));
                    settings.error(&path, wrong.help(help));
                }
                _ => {}
            }
        }
    }
    said
}
