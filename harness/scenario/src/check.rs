//! Finds problems in settings by their schema: unknown and missing keys, wrong types, values beyond
//! their limits, keys that exclude each other. [`super::run`]
//! checks values that depend on others.

use crate::document::join;
use crate::schema::Schema;
use crate::service::capabilities;
use crate::settings::Settings;
use crate::write::inline;
use crate::{sizes, values};
use aftermath_core::check::Isolation;
use aftermath_core::faults;
use aftermath_systems::protocol::{MILLISECOND, Nanos};
use aftermath_tables::diagnostic::{Problem, list, nearest, suggest};
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::mem;

impl Settings<'_> {
    /// Checks the value at a path, and puts `null` in place of each wrong value.
    pub fn check(&mut self, schema: &Schema, at: &Value, path: &str) {
        let tick = self.read::<values::Milliseconds>("network.tick").map(values::Milliseconds::ns);
        let tick = tick.filter(|tick| tick % MILLISECOND == 0).unwrap_or(MILLISECOND);
        let mut tree = mem::take(&mut self.value);
        let mut keys = path.split('.').filter(|_| !path.is_empty());
        let value = keys.try_fold(&mut tree, |value, key| value.get_mut(key));
        if let Some(value) = value {
            Checker { schema, settings: self, tick }.value(at, value, path);
        }
        self.value = tree;
    }
}

/// A message shows an example of each form of a value if there are no more forms.
const FORMS_MAX: usize = 11;

/// The tables that their own readers check.
const OWN_READERS: [&str; 6] =
    ["PipelineOptions", "EngineOptions", "ServiceOptions", "Vars", "Operator", "Fields"];

struct Checker<'a> {
    schema: &'a Schema,
    /// Their tree is with the checker; places are asked of them.
    settings: &'a Settings<'a>,
    tick: Nanos,
}

impl<'a> Checker<'a> {
    fn value(&self, schema: &'a Value, value: &mut Value, path: &str) {
        let example = &schema["examples"][0];
        let (name, schema) = self.schema.resolve(schema);
        let mut forms = self.schema.forms(name, schema);
        let size = |text| forms.iter().find_map(|(name, _)| sizes::read(name, text));
        match value.as_str().and_then(size) {
            Some(Ok(number)) => *value = number.into(),
            Some(Err(wrong)) => {
                self.settings.error(path, wrong);
                *value = Value::Null;
                return;
            }
            None => {}
        }
        // Of several forms, those that a value of this type can have, or else the first.
        if forms.iter().any(|(_, form)| fits(form, value)) {
            forms.retain(|(_, form)| fits(form, value));
        }
        let (name, form) = forms[0];
        let is_right_type = fits(form, value);
        let wrong = match value {
            _ if !is_right_type => Some(wrong_type(form, value, path)),
            Value::String(text) => self.text(name, form, text, path),
            Value::Number(number) => {
                // A fraction is within whole limits if it is so when it is rounded away from zero.
                let fraction = number.as_f64().filter(|it| *it >= 0.0).map(|it| it.ceil() as u64);
                limits(form, number.as_u64().or(fraction), path)
            }
            Value::Array(values) => self.list(form, values, path, !example.is_null()),
            Value::Object(_) if OWN_READERS.contains(&name) => None,
            Value::Object(table) => {
                let forms: Vec<_> = forms.iter().map(|(_, form)| *form).collect();
                self.table(&forms, table, path);
                None
            }
            _ => None,
        };
        if let Some(mut wrong) = wrong {
            let is_shape = value.is_array() || !is_right_type;
            let forms = forms.iter().map(|(_, form)| *form);
            if let Some(help) = write_forms(path, example, forms).filter(|_| !is_right_type) {
                wrong.help = Some(help);
            } else if wrong.help.is_none() && is_shape && !example.is_null() {
                wrong = wrong.help(write_example(path, example));
            }
            self.settings.error(path, wrong);
            *value = Value::Null;
        }
    }

    fn text(&self, name: &str, schema: &Value, text: &str, path: &str) -> Option<Problem> {
        let words = schema["enum"].as_array().filter(|_| name != "PointName");
        let Some(words) = words else { return values::problem(name, text, path, self.tick) };
        let words: Vec<&str> = words.iter().filter_map(Value::as_str).collect();
        let wrong = Problem::new(match schema["title"].as_str() {
            Some(title) => format!("unknown {} `{text}`", title.trim_start_matches("a ")),
            None => format!("unknown value `{text}` of `{path}`"),
        });
        if name == "IsolationLevel" {
            return Isolation::named(text).err().map(|help| wrong.help(help));
        }
        (!words.contains(&text))
            .then(|| Problem { help: suggest(text, words, "known values"), ..wrong })
    }

    fn list(
        &self,
        schema: &'a Value,
        values: &mut [Value],
        path: &str,
        is_required: bool,
    ) -> Option<Problem> {
        let limit = |key: &str| schema[key].as_u64().and_then(|n| usize::try_from(n).ok());
        let least = limit("minItems");
        let most = limit("maxItems");
        let length = values.len();
        if least.is_some() && least == most && least != Some(length) {
            let number = least.unwrap_or_default();
            return Some(Problem::new(format!("`{path}` takes {number} elements, not {length}")));
        }
        if least.is_some_and(|least| length < least) {
            let wrong = Problem::new(format!("`{path}` needs at least one element"));
            let is_element = path.ends_with(|c: char| c.is_ascii_digit());
            return Some(if is_required || is_element {
                wrong
            } else {
                wrong.help("omit the key to use its default")
            });
        }
        if let Some(most) = most.filter(|most| length > *most) {
            let message = format!("`{path}` has {length} elements, but the maximum is {most}");
            self.settings.error(&join(path, &most.to_string()), Problem::new(message));
            values.fill(Value::Null);
            return None;
        }
        let mut names = BTreeSet::new();
        for (number, value) in values.iter_mut().enumerate() {
            let inner = join(path, &number.to_string());
            if let Some(twice) = value.as_str().filter(|name| names.contains(*name)) {
                self.settings.error(&inner, Problem::new(format!("`{twice}` is listed twice")));
            }
            self.value(&schema["items"], value, &inner);
            if schema["uniqueItems"] == true {
                names.extend(value.as_str().map(str::to_string));
            }
        }
        None
    }

    /// Checks a table that may have one of several forms.
    fn table(&self, forms: &[&'a Value], table: &mut Map<String, Value>, path: &str) {
        let has = |form: &Value, key: &str| form["properties"].get(key).is_some();
        let required = |form: &'a Value| {
            let keys = form["required"].as_array().into_iter().flatten();
            keys.filter_map(Value::as_str)
        };
        let known = |key: &str| forms.iter().any(|form| has(form, key));
        let mut all: Vec<&str> = Vec::new();
        for key in forms.iter().flat_map(|form| keys(form)) {
            if !all.contains(&key) {
                all.push(key);
            }
        }
        let misspelt = |wanted: &str| {
            let mut unknown = table.keys().filter(|key| !known(key));
            unknown.any(|key| nearest(key, [wanted].into_iter()).is_some())
        };
        // The form that most of the keys belong to, and of these the one that lacks least.
        let rank = |form: &&&'a Value| {
            let lacks = required(form).filter(|key| !table.contains_key(*key)).count();
            (table.len() - table.keys().filter(|key| has(form, key)).count(), lacks)
        };
        let form = *forms.iter().min_by_key(rank).expect("a value has a form");
        let tells = |key: &String| known(key) && !forms.iter().all(|form| has(form, key));
        if forms.len() > 1 && required(form).next().is_some() && !table.keys().any(tells) {
            let mut first: Vec<&str> =
                forms.iter().filter_map(|form| required(form).next()).collect();
            first.dedup();
            first.retain(|key| self.is_supported(key, path));
            if !all.iter().any(|key| misspelt(key)) {
                let message = format!("`{path}` needs one of {}", list(&first));
                let help = write_forms(path, &Value::Null, forms.iter().copied());
                let help = help.unwrap_or_else(|| {
                    let example = &form["properties"][first[0]]["examples"][0];
                    write_example(&join(path, first[0]), example)
                });
                self.settings.key_error(path, Problem::new(message).help(help));
            }
        } else {
            let instead = |key: &str| {
                let others = form["properties"][key]["x-instead"].as_array().into_iter().flatten();
                others.filter_map(Value::as_str).any(|other| table.contains_key(other))
            };
            let is_there = |key: &str| table.contains_key(key) || instead(key);
            for key in required(form).filter(|key| !is_there(key) && !misspelt(key)) {
                self.missing(&form["properties"][key], &join(path, key));
            }
        }
        let present: Vec<String> = table.keys().cloned().collect();
        for (key, value) in table.iter_mut() {
            let inner = join(path, key);
            if has(form, key) {
                self.value(&form["properties"][key], value, &inner);
            } else if known(key) {
                let both = |other: &&String| {
                    has(form, other) && !forms.iter().any(|form| has(form, key) && has(form, other))
                };
                let other = present.iter().find(both).map_or("", String::as_str);
                // An optional key of another form needs the key that tells this form from the
                // others.
                let mut own = forms.iter().filter(|form| has(form, key));
                let is_optional = own.clone().all(|form| required(form).all(|other| other != key));
                let first = own.find_map(|form| required(form).next());
                let is_there = |first: &&str| present.iter().any(|key| key == first);
                let wrong = match first.filter(|first| is_optional && !is_there(first)) {
                    Some(first) => Problem::new(format!("`{key}` needs `{first}`"))
                        .help(format!("write `{first}` instead of `{other}`, or remove `{key}`")),
                    None => Problem::new(format!("`{other}` and `{key}` are mutually exclusive"))
                        .help("keep one of them"),
                };
                self.settings.key_error(&inner, wrong);
                *value = Value::Null;
            } else if form["additionalProperties"].is_object() {
                self.value(&form["additionalProperties"], value, &inner);
            } else {
                self.settings.key_error(&inner, self.unknown(&all, key, path));
                *value = Value::Null;
            }
        }
    }

    fn missing(&self, schema: &Value, path: &str) {
        let (_, form) = self.schema.resolve(schema);
        let inner = form["required"].as_array().filter(|_| schema["examples"].is_null());
        if let Some(keys) = inner {
            for key in keys.iter().filter_map(Value::as_str) {
                self.missing(&form["properties"][key], &join(path, key));
            }
            return;
        }
        let mut missing = Problem::new(format!("`{path}` is missing"));
        missing.help = command(schema).map(str::to_string);
        if let Some(example) = schema["examples"].get(0) {
            let table = path.rsplit_once('.').map_or("", |(table, _)| table);
            // Of a table that is not there its header is told too.
            let is_there = self.settings.place(table) != Default::default();
            let header = if is_there { String::new() } else { format!("below [{table}]: ") };
            let example = write_example(path, example);
            let example = example.replacen("example ", &format!("example {header}"), 1);
            let command = command(schema).map(|command| format!("; {command}")).unwrap_or_default();
            missing = missing.help(example + &command);
        }
        self.settings.key_error(path, missing);
    }

    /// Whether a key is anything but a fault that the subject of the file cannot have.
    fn is_supported(&self, key: &str, path: &str) -> bool {
        let fault = faults::ALL.iter().find(|fault| is_fault(path) && fault.name == key);
        fault.is_none_or(|fault| capabilities(self.settings).injects(fault))
    }

    fn unknown(&self, known: &[&str], key: &str, path: &str) -> Problem {
        let whole = join(path, key);
        let sections = self.schema.run_keys();
        let of_file = self.schema.header_keys();
        let is_set = self.settings.is_set(&whole);
        if is_set && path.is_empty() && of_file.contains(&key) {
            let help = if ["strategies", "name", "expect"].contains(&key) {
                format!("write `{key}` directly in the case, next to `set`")
            } else {
                "it applies to the whole file: write it at the top level".to_string()
            };
            return Problem::new(format!("`{key}` is not a setting of a run")).help(help);
        }
        let message = match path {
            _ if is_set => format!("no such setting: `{whole}`"),
            "" => format!("unknown key `{key}` at the top of a scenario"),
            path => format!("unknown key `{key}` in `{path}`"),
        };
        let top = sections.iter().chain(&of_file);
        let help = if path.is_empty() {
            // A key may have slipped out of its table.
            let section = sections.iter().find(|section| self.schema.is_in_section(section, key));
            match section {
                Some(section) => Some(format!("did you mean `{section}.{key}`?")),
                None => suggest(key, top.copied(), "known keys"),
            }
        } else if is_fault(path) && ["duration", "length", "lasts"].contains(&key) {
            Some("did you mean `for`?".to_string())
        } else if nearest(key, known.iter().copied()).is_none()
            && top.clone().any(|top| *top == key)
        {
            // A key after a [table] belongs to that table.
            Some("it is a top-level key: move it before the first [table]".to_string())
        } else if let (true, Some(near)) = (is_set, nearest(key, known.iter().copied())) {
            Some(format!("did you mean `{}`?", join(path, near)))
        } else if known.contains(&"options") && nearest(key, known.iter().copied()).is_none() {
            let all = suggest(key, known.iter().copied(), "known keys").unwrap_or_default();
            Some(format!("{all}; other settings go in `options = {{ ... }}`"))
        } else {
            let supported = known.iter().copied().filter(|key| self.is_supported(key, path));
            suggest(key, supported, "known keys")
        };
        Problem { message, help }
    }
}

/// Whether a path is that of a table `[[fault]]`.
fn is_fault(path: &str) -> bool {
    path.strip_prefix("fault.").is_some_and(|number| !number.contains('.'))
}

fn write_example(path: &str, example: &Value) -> String {
    let key = path.rsplit('.').next().unwrap_or_default();
    format!("write for example {key} = {}", inline(example))
}

/// An example of each form that a value may have, if they are several and few.
fn write_forms<'a>(
    path: &str,
    example: &Value,
    forms: impl Iterator<Item = &'a Value>,
) -> Option<String> {
    let table = |form: &Value| {
        let required = form["required"].as_array()?.iter().filter_map(Value::as_str);
        let key = |key: &str| {
            let example = form["properties"][key]["examples"].get(0)?;
            Some((key.to_string(), example.clone()))
        };
        required.map(key).collect::<Option<Map<_, _>>>().map(Value::Object)
    };
    let plain = Some(example.clone()).filter(|example| !example.is_null());
    let mut all: Vec<String> =
        plain.into_iter().chain(forms.filter_map(table)).map(|form| inline(&form)).collect();
    all.dedup();
    let (last, others) =
        all.split_last().filter(|(_, others)| (1..FORMS_MAX).contains(&others.len()))?;
    let key = path.rsplit('.').next().unwrap_or_default();
    Some(format!("write for example {key} = {} or {last}", others.join(", ")))
}

/// The command that a description refers to.
fn command(schema: &Value) -> Option<&str> {
    let doc = schema["description"].as_str()?;
    doc.split([',', ';', '.']).find(|part| part.contains("`aftermath ")).map(str::trim)
}

fn keys(form: &Value) -> impl Iterator<Item = &str> {
    form["properties"].as_object().into_iter().flatten().map(|(key, _)| key.as_str())
}

/// Whether a value has the type that a schema wants.
fn fits(schema: &Value, value: &Value) -> bool {
    match schema["type"].as_str() {
        Some("string") => value.is_string(),
        Some("integer") => value.is_u64() || value.is_i64(),
        Some("number") => value.is_number(),
        Some("boolean") => value.is_boolean(),
        Some("array") => value.is_array(),
        Some("object") => value.is_object(),
        _ => true,
    }
}

fn wrong_type(schema: &Value, value: &Value, path: &str) -> Problem {
    let found = match value {
        Value::Null => "a date",
        Value::Bool(_) => "a boolean",
        Value::Number(number) if number.is_f64() => "a float",
        Value::Number(_) => "an integer",
        Value::String(_) => "a string",
        Value::Array(_) => "an array",
        Value::Object(_) => "a table",
    };
    let title = schema["title"].as_str().unwrap_or_default();
    let key = path.rsplit('.').next().unwrap_or_default();
    let (wanted, help) = match schema["type"].as_str().unwrap_or_default() {
        "string" if title.starts_with("a duration") => {
            let number = value.as_u64().map_or("250".to_string(), |number| number.to_string());
            ("a duration", format!("write it as a string with its unit: \"{number}ms\""))
        }
        "string" if title.starts_with("a percentage such") => {
            ("a percentage", "write it as a string: \"2.5%\"".to_string())
        }
        "integer" => ("an integer", String::new()),
        "number" => ("a number", String::new()),
        "boolean" => ("`true` or `false`", String::new()),
        "object" if path == "faults" => {
            let help = "write each fault in a separate [[fault]] table; for random faults, write \
                        faults = { swarm = { most = 4 } }";
            ("a table", help.to_string())
        }
        "object" => ("a table", String::new()),
        "array" if value.is_object() => {
            ("an array of tables", format!("write each entry as a separate [[{key}]] table"))
        }
        "array" => ("an array", "write it in brackets: [\"a\", \"b\"]".to_string()),
        _ if title.contains("such as") => ("a string", format!("write {title}")),
        _ => ("a string", String::new()),
    };
    let wrong = Problem::new(format!("`{path}` must be {wanted}, not {found}"));
    if help.is_empty() { wrong } else { wrong.help(help) }
}

fn limits(schema: &Value, number: Option<u64>, path: &str) -> Option<Problem> {
    let least = schema["minimum"].as_u64().unwrap_or(0);
    let most = schema["maximum"].as_u64();
    let limit = most.unwrap_or(i64::MAX as u64);
    let is_within = number.is_some_and(|number| (least..=limit).contains(&number));
    (!is_within).then(|| {
        Problem::new(match most {
            Some(most) => format!("`{path}` must be from {least} to {most}"),
            None => format!("`{path}` must be at least {least}"),
        })
    })
}
