//! Help for keys and faults: `aftermath list`, the pages in `docs/reference`, and the tables of
//! Markdown that the library has offered since its first release.

use crate::document::join;
use crate::schema::Schema;
use crate::write::inline;
use aftermath_core::Registry;
use aftermath_core::faults::FaultEntry;
use aftermath_tables::diagnostic::{Problem, nearest};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// A key of a scenario, as `aftermath list keys` prints it.
pub struct KeyHelp {
    /// The setting, dotted: `N` stands for a number, `NAME` for a name.
    pub path: String,
    pub takes: String,
    /// Whether the key is required, its default, or nothing.
    pub default: String,
    pub doc: String,
    /// Whether a table like this one has been listed before.
    again: bool,
}

impl std::fmt::Display for KeyHelp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let KeyHelp { path, takes, default, doc, .. } = self;
        write!(f, "  {path} = {takes}{default}\n      {doc}")
    }
}

impl Schema {
    /// Every key, in the order in which a file is written.
    pub fn help(&self) -> Vec<KeyHelp> {
        let all = self.everything();
        all.into_iter().filter(|key| !key.again).collect()
    }

    /// The same with the keys of tables that stand in several places.
    fn everything(&self) -> Vec<KeyHelp> {
        let mut list = Vec::new();
        // Expectations of one strategy are as those of all.
        let mut seen = BTreeSet::from(["ExpectOfStrategy".to_string()]);
        for table in ["Header", "Run"] {
            self.describe("", self.named(table), (false, &mut seen), &mut list);
        }
        list
    }

    fn describe(
        &self,
        path: &str,
        schema: &Value,
        (again, seen): (bool, &mut BTreeSet<String>),
        list: &mut Vec<KeyHelp>,
    ) {
        let (name, own) = self.resolve(schema);
        let again = again || !name.is_empty() && !seen.insert(name.to_string());
        let mut told = BTreeSet::new();
        let forms = self.forms(name, own).into_iter().map(|(_, form)| self.resolve(form).1);
        let forms: Vec<&Value> = forms.collect();
        for &form in &forms {
            for (key, schema) in form["properties"].as_object().into_iter().flatten() {
                if !told.insert(key) {
                    continue;
                }
                let path = join(path, key);
                let required = requires(form, key);
                let default = match &schema["default"] {
                    _ if required && !is_always_required(&forms, key) => {
                        alternative(name, &forms, form, key)
                    }
                    _ if required => {
                        let others = schema["x-instead"].as_array().into_iter().flatten();
                        let others = others.filter_map(Value::as_str);
                        let others: String = others.map(|key| format!(" or `{key}`")).collect();
                        if others.is_empty() {
                            " (required)".to_string()
                        } else {
                            format!(" (required,{others})")
                        }
                    }
                    Value::Null => String::new(),
                    value => format!(" (default {})", inline(value)),
                };
                let doc = schema["description"].as_str().unwrap_or_default().replace('\n', " ");
                let takes = self.takes(schema);
                list.push(KeyHelp { path: path.clone(), takes, default, doc, again });
                // A case's own faults and expectations are as those of the file.
                if !["case.N.fault", "case.N.faults", "case.N.expect"].contains(&path.as_str()) {
                    self.describe(&path, schema, (again, seen), list);
                }
            }
            for (key, inner) in [("NAME", "additionalProperties"), ("N", "items")] {
                if form[inner].is_object() {
                    self.describe(&join(path, key), &form[inner], (again, seen), list);
                }
            }
        }
    }

    /// The values of a key, in words.
    pub fn takes(&self, schema: &Value) -> String {
        let (name, own) = self.resolve(schema);
        let mut all: Vec<String> = Vec::new();
        for (_, form) in self.forms(name, own) {
            let one =
                match (form["type"].as_str().unwrap_or_default(), &form["title"], &form["enum"]) {
                    (_, Value::String(title), _) => title.clone(),
                    (_, _, Value::Array(words)) => {
                        words.iter().map(Value::to_string).collect::<Vec<_>>().join(" | ")
                    }
                    ("integer", ..) => match (&form["minimum"], &form["maximum"]) {
                        (least, Value::Null) => format!("an integer, at least {least}"),
                        (least, most) => format!("an integer, {least} to {most}"),
                    },
                    ("number", ..) => {
                        format!("a number, {} to {}", form["minimum"], form["maximum"])
                    }
                    ("boolean", ..) => "true or false".to_string(),
                    ("array", ..) => format!("a list, each {}", self.takes(&form["items"])),
                    ("object", ..) if form["additionalProperties"].is_object() => {
                        format!("a table, NAME = {}", self.takes(&form["additionalProperties"]))
                    }
                    ("object", ..) => "a table".to_string(),
                    _ => "text".to_string(),
                };
            if !all.contains(&one) {
                all.push(one);
            }
        }
        all.join("; or ")
    }
}

fn requires(form: &Value, key: &str) -> bool {
    form["required"].as_array().is_some_and(|keys| keys.contains(&json!(key)))
}

fn is_table(form: &Value) -> bool {
    form["properties"].is_object()
}

/// Whether every table among the alternative `forms` of a value requires `key`.
fn is_always_required(forms: &[&Value], key: &str) -> bool {
    forms.iter().filter(|form| is_table(form)).all(|form| requires(form, key))
}

/// The required key that distinguishes `form` from the other `forms`.
fn selector<'a>(forms: &[&Value], form: &'a Value) -> Option<&'a str> {
    let mut required = form["required"].as_array()?.iter().filter_map(Value::as_str);
    required.find(|key| !is_always_required(forms, key))
}

/// The note for a key that `form` requires, but other `forms` of the definition `name` do not.
fn alternative(name: &str, forms: &[&Value], form: &Value, key: &str) -> String {
    if name == "Fault" && key == "at" {
        // Its description names the one fault without it.
        return " (required)".to_string();
    }
    if name == "Fault" {
        return format!(" (exactly one of the {} faults is needed)", forms.len());
    }
    if let Some(first) = selector(forms, form).filter(|first| *first != key) {
        return format!(" (required with `{first}`)");
    }
    let tables = forms.iter().filter(|form| is_table(form));
    let selectors: Option<Vec<&str>> = tables.map(|form| selector(forms, form)).collect();
    // A form without a selector makes all the others optional.
    selectors.map_or(String::new(), |keys| format!(" (one of `{}` is needed)", keys.join("`, `")))
}

/// The keys at a path as in a case's `set`, or in the table there, or else all of that name.
///
/// # Errors
/// An unknown key, with the nearest one.
pub fn find(wanted: &str, schema: &Schema) -> Result<Vec<KeyHelp>, Problem> {
    let (found, others): (Vec<_>, Vec<_>) =
        schema.everything().into_iter().partition(|key| is_at(&key.path, wanted));
    if !found.is_empty() {
        // Of a table that stands elsewhere too, only a key that was asked for by its name.
        let length = wanted.split('.').count();
        let is_deep = |key: &KeyHelp| key.path.split('.').count() > length;
        return Ok(found.into_iter().filter(|key| !(key.again && is_deep(key))).collect());
    }
    let near = nearest(wanted, others.iter().map(|key| key.path.as_str()));
    let help = match near {
        Some(near) => format!("did you mean `{near}`?"),
        None => "write a key as TABLE.KEY, such as `timing.interval`".to_string(),
    };
    let is_named = |key: &KeyHelp| key.path.rsplit('.').next() == Some(wanted) && !key.again;
    let named = others.into_iter().filter(is_named);
    let named: Vec<_> = named.collect();
    if named.is_empty() {
        Err(Problem::new(format!("no such key: `{wanted}`")).help(help))
    } else {
        Ok(named)
    }
}

/// Whether a path is this one, or below it. Capitals stand for anything.
fn is_at(path: &str, wanted: &str) -> bool {
    let mut parts = path.split('.');
    let is_any = |part: &str| part.bytes().all(|b| b.is_ascii_uppercase());
    wanted.split('.').all(|wanted| {
        parts.next().is_some_and(|part| part == wanted || (is_any(part) && !wanted.is_empty()))
    })
}

/// The description of a fault, and its settings.
pub fn described(fault: &FaultEntry) -> (String, Vec<KeyHelp>) {
    let schema = Schema::new(&Registry::built_in());
    let settings = super::schema::of_fault(fault);
    let mut keys = Vec::new();
    schema.describe("", &settings, (false, &mut BTreeSet::new()), &mut keys);
    (settings["description"].as_str().unwrap_or_default().replace('\n', " "), keys)
}
