//! The JSON schema of scenarios (draft 2020-12), made from the structs of [`super::sections`] and
//! from the lists of strategies, pipelines, planted bugs, points and formulas. The reader checks
//! files by it, and editors get it as `scenarios/schema.json`.

use crate::sections::{Header, Run};
use crate::{formulas, sizes};
use aftermath_core::Registry;
use aftermath_systems::endpoints::Transactional;
use aftermath_systems::kinds::{OperatorKind, Role};
use aftermath_systems::options::{OptionDoc, OptionKind, counts_bytes};
use aftermath_systems::pipelines;
use aftermath_systems::strategy::StrategyEntry;
use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;
use std::sync::{Arc, LazyLock};

/// The definitions that do not depend on the strategies.
static FIXED: LazyLock<Value> = LazyLock::new(|| {
    let mut generator = SchemaSettings::draft2020_12().into_generator();
    generator.subschema_for::<Header>();
    generator.subschema_for::<Run>();
    let mut all = Value::Object(generator.take_definitions(true));
    tidy(&mut all);
    for (name, _) in sizes::UNITS {
        all[name] = sizes::text_schema();
    }
    all
});

/// The schema of the settings of a fault.
pub fn of_fault(fault: &aftermath_core::faults::FaultEntry) -> Value {
    let mut schema = (fault.schema)(&mut Default::default()).to_value();
    tidy(&mut schema);
    schema
}

/// Turns a schema of `schemars`, which is for JSON, into one for TOML: there is no `null`, and an
/// option that must not be `null` must be there. Tables have no other keys than those of their
/// struct.
fn tidy(schema: &mut Value) {
    let is_null = |schema: &Value| schema["type"] == "null";
    match schema {
        Value::Array(all) => all.iter_mut().for_each(tidy),
        Value::Object(all) => {
            if let Some(Value::Object(keys)) = all.get("properties") {
                let may_be_null = |schema: &Value| {
                    let mut forms = schema["anyOf"].as_array().into_iter().flatten();
                    schema["type"].is_array() || forms.any(is_null)
                };
                let must = |schema: &&Value| {
                    schema.get("default").is_some_and(Value::is_null) && !may_be_null(schema)
                };
                let required: Vec<_> = keys.iter().filter(|(_, key)| must(key)).collect();
                let required: Vec<Value> =
                    required.into_iter().map(|(name, _)| Value::from(name.as_str())).collect();
                if !required.is_empty() {
                    all.insert("required".into(), Value::Array(required));
                }
                all.entry("additionalProperties").or_insert(Value::Bool(false));
            }
            all.shift_remove("format");
            let is_nothing = |value: &Value| {
                value.is_null() || value.is_object() || value.is_array() || value == ""
            };
            if all.get("default").is_some_and(is_nothing) {
                all.shift_remove("default");
            }
            if let Some(Value::Array(types)) = all.get("type") {
                all["type"] = types[0].clone();
            }
            if let Some(Value::Array(forms)) = all.get_mut("anyOf") {
                forms.retain(|form| !is_null(form));
                if let [Value::Object(_)] = &forms[..] {
                    let Some(Value::Array(mut forms)) = all.shift_remove("anyOf") else { return };
                    for (key, value) in forms.remove(0).as_object().cloned().unwrap_or_default() {
                        // The description of a field is stronger than that of its type.
                        all.entry(key).or_insert(value);
                    }
                }
            }
            sizes::allow_text(all);
            if let Some(Value::Array(words)) = all.get("oneOf") {
                let words = words.iter().flat_map(|word| match &word["enum"] {
                    Value::Array(words) => words.clone(),
                    _ => vec![word["const"].clone()],
                });
                let words = Value::Array(words.collect());
                all.shift_remove("oneOf");
                all.insert("type".into(), "string".into());
                all.insert("enum".into(), words);
            }
            all.iter_mut()
                .filter(|(name, _)| *name != "examples")
                .for_each(|(_, value)| tidy(value));
        }
        _ => {}
    }
}

/// The schema with the strategies of a registry.
#[derive(Debug)]
pub struct Schema {
    own: BTreeMap<&'static str, Value>,
}

impl Schema {
    /// The schema of a registry, which is kept for the next call on this thread. Shrinking reads a
    /// scenario for each trial, and building the schema takes longer than a small run.
    pub fn shared(registry: &Registry) -> Arc<Schema> {
        thread_local! {
            static LAST: RefCell<Option<(String, Arc<Schema>)>> = const { RefCell::new(None) };
        }
        // The key has every part of the registry that `new` reads.
        let describe =
            |entry: &StrategyEntry| (entry.name, entry.options, entry.points.as_ptr_range());
        let strategies = Vec::from_iter(registry.iter().map(describe));
        let labels = Vec::from_iter(registry.labels());
        let key = format!("{:?}", (strategies, labels, registry.engines(), registry.operators()));
        LAST.with_borrow_mut(|last| match last {
            Some((known, schema)) if *known == key => Arc::clone(schema),
            _ => Arc::clone(&last.insert((key, Arc::new(Schema::new(registry)))).1),
        })
    }

    pub fn new(registry: &Registry) -> Schema {
        let names: Vec<&str> = registry.iter().map(|entry| entry.name).collect();
        let points = registry.iter().flat_map(|entry| entry.points().map(|point| point.name));
        let of_sinks = Transactional::POINTS.iter().map(|point| point.name);
        let points: BTreeSet<&str> = points.chain(of_sinks).collect();
        let mut options = Map::new();
        for entry in registry.iter() {
            for (name, option) in properties(entry.options, "Span", entry.name) {
                match options.get_mut(&name) {
                    // Options of two strategies that share a name.
                    Some(other) => *other = json!({ "anyOf": [other.take(), option] }),
                    None => drop(options.insert(name, option)),
                }
            }
        }
        for entry in registry.iter() {
            let mut own = table(entry.options, "Span");
            own["description"] = "Options for this strategy only.".into();
            options.insert(entry.name.to_string(), own);
        }
        let mut expect = FIXED["Expect"].clone();
        for name in registry.labels() {
            let doc = "Additional expectations for this strategy.";
            expect["properties"][name] =
                json!({ "description": doc, "$ref": "#/$defs/ExpectOfStrategy" });
        }
        let options =
            json!({ "type": "object", "properties": options, "additionalProperties": false });
        let mut of_pipelines = FIXED["PipelineOptions"].clone();
        of_pipelines["properties"] =
            pipelines::ALL.iter().flat_map(|p| properties(p.options, "Positive", p.name)).collect();
        let mut of_engines = FIXED["EngineOptions"].clone();
        let engines = registry.engines().iter();
        of_engines["properties"] =
            engines.flat_map(|engine| properties(engine.options, "Span", engine.name)).collect();
        let operators =
            json!({ "type": "object", "additionalProperties": { "$ref": "#/$defs/Operator" } });
        let formulas: Vec<&str> = formulas::ALL.iter().map(|formula| formula.name).collect();
        let own = [
            ("FormulaName", json!({ "title": "a formula", "type": "string", "enum": formulas })),
            ("StrategyName", json!({ "title": "a strategy", "type": "string", "enum": names })),
            ("PointName", json!({ "title": "a protocol point", "type": "string", "enum": points })),
            ("StrategyOptions", options),
            ("PipelineOptions", of_pipelines),
            ("Operators", operators),
            ("Operator", any_operator(registry.operators())),
            ("EngineOptions", of_engines),
            ("Expect", expect),
            ("ExpectOfStrategy", FIXED["Expect"].clone()),
        ];
        Schema { own: own.into() }
    }

    /// The schema of this name.
    pub fn named(&self, name: &str) -> &Value {
        self.own.get(name).unwrap_or(&FIXED[name])
    }

    /// The schema behind a reference, with its name.
    pub fn resolve<'s>(&'s self, schema: &'s Value) -> (&'s str, &'s Value) {
        match schema["$ref"].as_str().and_then(|path| path.strip_prefix("#/$defs/")) {
            Some(name) => (name, self.named(name)),
            None => ("", schema),
        }
    }

    /// The forms that a value may have, with their names.
    pub fn forms<'s>(&'s self, name: &'s str, schema: &'s Value) -> Vec<(&'s str, &'s Value)> {
        let Some(forms) = schema["anyOf"].as_array() else { return vec![(name, schema)] };
        let inner = |form| {
            let (name, form) = self.resolve(form);
            self.forms(name, form)
        };
        forms.iter().flat_map(inner).collect()
    }

    /// The keys of a run, which cases can set.
    pub fn run_keys(&self) -> Vec<&str> {
        keys(self.named("Run"))
    }

    /// The keys at the top that are about the file as a whole.
    pub fn header_keys(&self) -> Vec<&str> {
        keys(self.named("Header"))
    }

    pub fn is_in_section(&self, section: &str, key: &str) -> bool {
        let (_, section) = self.resolve(&self.named("Run")["properties"][section]);
        section["properties"].get(key).is_some()
    }

    /// The whole schema, for editors. It must accept every file that the reader accepts. A case or a
    /// draw may set required keys instead of the file, so they are required only of other files.
    pub fn whole(&self) -> Value {
        let mut all = FIXED.clone();
        for (name, schema) in &self.own {
            all[*name] = schema.clone();
        }
        // Only the program that has a service knows its options.
        all["ServiceOptions"]["additionalProperties"] =
            json!({ "anyOf": [{ "type": "string" }, { "type": "integer" }] });
        let known = pipelines::ALL.iter().map(|pipeline| {
            let names: Vec<&str> = pipeline.options.iter().map(|option| option.name).collect();
            // An empty enumeration is not allowed.
            let none = json!({ "maxProperties": 0 });
            let names = json!({ "propertyNames": { "enum": names } });
            let names = if pipeline.options.is_empty() { none } else { names };
            json!({
                "if": { "properties": { "name": { "const": pipeline.name } }, "required": ["name"] },
                "then": { "properties": { "options": names } },
            })
        });
        all["Run"]["properties"]["pipeline"]["allOf"] = known.collect();
        for key in ["pipeline", "input"] {
            if let Some(table) = all["Run"]["properties"][key].as_object_mut() {
                table.shift_remove("x-instead");
            }
        }
        let subjects: [&[&str]; 7] = [
            &["pipeline", "input"],
            &["service", "input"],
            &["service", "workload"],
            &["engine", "input"],
            &["nodes", "client", "workload"],
            &["servers", "client", "workload"],
            &["nodes", "inputs"],
        ];
        let subjects = subjects.map(|keys| json!({ "required": keys }));
        let mut required = json!({ "anyOf": subjects, "properties": {} });
        for key in ["pipeline", "input"] {
            let own = all["Run"]["properties"][key]["required"].take();
            required["properties"][key] = json!({ "required": own });
        }
        let name = &mut all["Run"]["properties"]["pipeline"]["properties"]["name"];
        name.as_object_mut().and_then(|name| name.shift_remove("x-instead"));
        required["properties"]["pipeline"] =
            json!({ "anyOf": [{ "required": ["name"] }, { "required": ["operators"] }] });
        let of_operator = json!({ "required": all["Operator"]["required"].take() });
        required["properties"]["pipeline"]["properties"]["operators"] =
            json!({ "additionalProperties": of_operator });
        let rate = &mut all["Run"]["properties"]["input"]["properties"]["rate_per_s"];
        let instead = rate.as_object_mut().and_then(|rate| rate.shift_remove("x-instead"));
        let ways = instead.iter().filter_map(Value::as_array).flatten();
        let ways = ways.map(|other| json!({ "required": [other] }));
        let rate = json!({ "required": required["properties"]["input"]["required"] });
        required["properties"]["input"] =
            json!({ "anyOf": Value::from_iter(once(rate).chain(ways)) });
        let tables = [
            ("system", "System"),
            ("service", "Service"),
            ("engine", "Engine"),
            ("client", "Client"),
            ("workload", "Workload"),
        ];
        for (key, name) in tables {
            required["properties"][key] = json!({ "required": all[name]["required"].take() });
        }
        // The workload of an application has no `kind`.
        required["if"] = json!({ "not": { "required": ["inputs"] } });
        let of_workload =
            required["properties"].as_object_mut().and_then(|keys| keys.shift_remove("workload"));
        required["then"] = json!({ "properties": { "workload": of_workload } });
        let start = &mut all["Nodes"]["properties"]["start"];
        start.as_object_mut().and_then(|start| start.shift_remove("x-instead"));
        let ways =
            json!([{ "required": all["Nodes"]["required"].take() }, { "required": ["image"] }]);
        required["properties"]["nodes"] = json!({ "items": { "anyOf": ways } });
        for (key, name) in [("generated", "Generated"), ("nexmark", "Nexmark")] {
            let own = json!({ "required": all[name]["required"].take() });
            required["properties"]["input"]["properties"][key] = own;
        }
        let faults = aftermath_core::faults::ALL.iter();
        let without_at = faults.filter(|fault| (fault.default)().effect().starts_with_run());
        let with_start = once("at").chain(without_at.map(|fault| fault.name));
        let with_start = Value::from_iter(with_start.map(|key| json!({ "required": [key] })));
        required["properties"]["fault"] = json!({ "items": { "anyOf": with_start } });
        for form in all["Fault"]["anyOf"].as_array_mut().into_iter().flatten() {
            form["required"] = json!([form["required"][0]]);
            if let Some(Value::Array(places)) = form.pointer_mut("/properties/redelivery/anyOf") {
                places.push(without_place(&places[0]));
            }
        }
        let mut properties = all["Header"]["properties"].as_object().cloned().unwrap_or_default();
        let run = all["Run"]["properties"].as_object().cloned().unwrap_or_default();
        all["Set"] = settings(&all, &run, false);
        all["Matrix"] = settings(&all, &run, true);
        all["Draw"] = all["Matrix"].clone();
        all["Draw"]["properties"]["all"] = json!({
            "description": "Whether each seed also draws every setting that is not set: strategy \
                            options, the dataflow, its input and its timings.",
            "type": "boolean",
            "default": false,
        });
        properties.extend(run);
        if let Some(all) = all.as_object_mut() {
            all.retain(|name, _| !["Header", "Run"].contains(&name.as_str()));
            all.values_mut().for_each(drop_null);
            properties.values_mut().for_each(drop_null);
        }
        json!({
            "$schema": "https://json-schema.org/draft/2020-12/schema",
            "title": "An aftermath scenario",
            "description": "The system under test, the faults to inject and the expected results.",
            "type": "object",
            "properties": properties,
            "additionalProperties": false,
            "if": { "not": { "anyOf": [{ "required": ["case"] }, { "required": ["draw"] }] } },
            "then": required,
            "$defs": all,
        })
    }
}

/// The form of a link fault without its ends, as an application writes `redelivery`.
fn without_place(both_ways: &Value) -> Value {
    let mut keys = both_ways["properties"].as_object().cloned().unwrap_or_default();
    keys.shift_remove("between");
    json!({ "type": "object", "properties": keys, "additionalProperties": false })
}

fn drop_null(schema: &mut Value) {
    if let Value::Object(table) = schema {
        table.retain(|_, value| !value.is_null());
    }
}

fn keys(schema: &Value) -> Vec<&str> {
    let keys = schema["properties"].as_object().into_iter().flatten();
    keys.map(|(key, _)| key.as_str()).collect()
}

/// The schema of an operator of any of these kinds.
fn any_operator(kinds: &[OperatorKind]) -> Value {
    let names: Vec<&str> = kinds.iter().map(|kind| kind.name).collect();
    let one_or_more = |doc: &str, one: Value| {
        let more = json!({ "type": "array", "items": one, "minItems": 1 });
        json!({ "description": doc, "anyOf": [one, more] })
    };
    let mut keys = json!({
        "kind": {
            "description": "What the operator computes, see `aftermath list operators`.",
            "title": "a kind of operator",
            "type": "string",
            "enum": names,
            "examples": ["map"],
        },
        "from": one_or_more("The operators that it reads.", json!({ "type": "string" })),
        "partition": one_or_more(
            "How its inputs are distributed over its instances: one value, or one for each input. \
             Default: `key` if it has keyed state, otherwise `forward`. Also `forward` where a \
             shuffle of tuples that are already partitioned by key could not be judged.",
            json!({ "type": "string", "enum": ["forward", "key", "broadcast"] }),
        ),
    });
    for (name, option) in kinds.iter().flat_map(|kind| properties(kind.options, "Positive", "")) {
        let key = &mut keys[name];
        if key.is_null() {
            *key = option;
        } else if *key != option {
            *key = json!({ "anyOf": [key.take(), option] });
        }
    }
    json!({
        "type": "object",
        "properties": keys,
        "required": ["kind"],
        "additionalProperties": false,
    })
}

/// The schema of an operator of this kind, or of any kind if that is not known.
pub fn operator_table(schema: &Schema, kind: Option<&OperatorKind>) -> Value {
    let any = schema.named("Operator");
    let Some(kind) = kind else { return any.clone() };
    let mut own = table(kind.options, "Positive");
    let partition = matches!(kind.role, Role::Task(_)).then_some("partition");
    for key in ["kind", "from"].into_iter().chain(partition) {
        own["properties"][key] = any["properties"][key].clone();
    }
    own
}

/// The schema of a table with these options; `time` is the name of their spans of time.
pub fn table(options: &[OptionDoc], time: &str) -> Value {
    let properties: Map<String, Value> = properties(options, time, "").collect();
    json!({ "type": "object", "properties": properties, "additionalProperties": false })
}

fn properties(
    options: &[OptionDoc],
    time: &str,
    owner: &str,
) -> impl Iterator<Item = (String, Value)> {
    options.iter().map(move |option| {
        let mut schema = match option.kind {
            OptionKind::Choice(words) => json!({ "type": "string", "enum": words }),
            OptionKind::Duration => json!({ "$ref": format!("#/$defs/{time}") }),
            OptionKind::Number(least, most) => {
                json!({ "type": "integer", "minimum": least, "maximum": most })
            }
            OptionKind::Percent => json!({ "$ref": "#/$defs/Share" }),
        };
        if schema["type"] == "integer" && counts_bytes(option.name) {
            schema[sizes::UNIT] = "Bytes".into();
            tidy(&mut schema);
        }
        let owner = if owner.is_empty() { String::new() } else { format!("Of `{owner}`: ") };
        schema["description"] = format!("{owner}{}", option.doc).into();
        if !option.default.is_empty() {
            let number = option.default.parse::<u64>().map(Value::from);
            schema["default"] = number.unwrap_or_else(|_| option.default.into());
        }
        (option.name.to_string(), schema)
    })
}

/// The settings of a case: with their tables before dots, or tables in tables. With `lists` each
/// has a list of values.
fn settings(all: &Value, run: &Map<String, Value>, lists: bool) -> Value {
    let mut patterns = Map::new();
    let mut properties = Map::new();
    for (key, schema) in run {
        enter(all, &format!("^{key}"), &format!("#/properties/{key}"), schema, &mut patterns);
        // The list of faults cannot be set as a whole.
        let is_faults = key == "fault";
        let below =
            if is_faults { json!({}) } else { json!({ "$ref": format!("#/properties/{key}") }) };
        let tables = json!({ "type": "object" });
        properties.insert(
            key.clone(),
            match lists {
                true => {
                    json!({ "anyOf": [tables, { "type": "array", "items": below, "minItems": 1 }] })
                }
                false if is_faults => tables,
                false if schema["type"] == "array" => json!({ "anyOf": [tables, below] }),
                false => below,
            },
        );
    }
    if lists {
        for schema in patterns.values_mut() {
            *schema = json!({ "type": "array", "items": schema.take(), "minItems": 1 });
        }
    }
    json!({
        "type": "object",
        "properties": properties,
        "patternProperties": patterns,
        "additionalProperties": false,
    })
}

/// Notes every setting below a path, with a reference to its schema.
fn enter(all: &Value, path: &str, at: &str, schema: &Value, patterns: &mut Map<String, Value>) {
    let name = schema["$ref"].as_str().and_then(|name| name.strip_prefix("#/$defs/"));
    if let Some(name) = name {
        return enter(all, path, &format!("#/$defs/{name}"), &all[name], patterns);
    }
    let mut note = |path: &str, at: String, schema: &Value| {
        patterns.insert(format!("{path}$"), json!({ "$ref": at }));
        enter(all, path, &at, schema, patterns);
    };
    for (key, schema) in schema["properties"].as_object().into_iter().flatten() {
        note(&format!("{path}\\.{key}"), format!("{at}/properties/{key}"), schema);
    }
    if schema["additionalProperties"].is_object() {
        let at = format!("{at}/additionalProperties");
        // These names have no dots, so that the pattern of an entry does not match the keys in it.
        let name = if ["^servers", "^inputs", "^outputs"].contains(&path) { "[^.]+" } else { ".+" };
        note(&format!("{path}\\.{name}"), at, &schema["additionalProperties"]);
    }
    if schema["items"].is_object() {
        enter(all, &format!("{path}\\.[0-9]+"), &format!("{at}/items"), &schema["items"], patterns);
    }
    for (number, form) in schema["anyOf"].as_array().into_iter().flatten().enumerate() {
        enter(all, path, &format!("{at}/anyOf/{number}"), form, patterns);
    }
}
