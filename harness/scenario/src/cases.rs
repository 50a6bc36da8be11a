//! Cases: their settings are laid over the file and their matrices multiplied out. Each strategy of
//! a case gets a configuration of its own, or the settings from which its seeds draw.

use crate::config::{Bound, Case, Draws, Expect, RunConfig, ServiceCase};
use crate::document::{Document, at, join};
use crate::draw::{All, Drawable, DrawnSettings, Layer, Rest, TABLES};
use crate::former_keys;
use crate::overrides::{ValueList, lists, overrides};
use crate::run::Reader;
use crate::sections::Header;
use crate::selected::Selected;
use crate::settings::{Override, Settings};
use crate::{expect, formulas, service, sink};
use aftermath_systems::strategy::StrategyEntry;
use aftermath_tables::diagnostic::Problem;
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::sync::Arc;

/// Most cases of a scenario, matrices multiplied out, for all strategies together.
const CASES_MAX: usize = 10_000;

/// A case as it is written.
struct Draft {
    /// Empty if it is wrong.
    name: String,
    /// Where the case is named, or begins.
    path: String,
    strategies: Vec<StrategyEntry>,
    set: Vec<Override>,
    matrix: Vec<ValueList>,
    draw: Vec<ValueList>,
    /// The key `all` of its `draw`, or else of the file's.
    all: Option<All>,
    expect: Expect,
}

impl Draft {
    /// The key that makes its seeds draw all open settings.
    fn all(&self) -> Option<&All> {
        self.all.as_ref().filter(|all| all.is_on)
    }

    /// Gives the open settings plain values, if seeds draw them.
    fn fill(&self, reader: &Reader, settings: &mut Settings, entry: Option<&StrategyEntry>) {
        if let Some(all) = self.all() {
            all.fill(reader, settings, entry, None);
        }
    }

    /// Refuses an option that the case sets and none of its strategies has. Otherwise the option
    /// applies to those that have it, as it does in `[strategy]`.
    fn check_options(&self, reader: &Reader, settings: &Settings) {
        let registry = reader.registry;
        let mut used: Vec<&StrategyEntry> = self.strategies.iter().collect();
        for operator in settings.keys("mixture") {
            let name = settings.text(&format!("mixture.{operator}"));
            used.extend(name.and_then(|name| registry.find(name)));
        }
        for option in settings.keys("strategy") {
            let path = format!("strategy.{option}");
            let has_it = |entry: &StrategyEntry| entry.options.iter().any(|doc| doc.name == option);
            let owners = registry.iter().filter(|entry| has_it(entry));
            let owners: Vec<String> = owners.map(|entry| format!("`{}`", entry.name)).collect();
            // The schema reports an option that no strategy has.
            if owners.is_empty() || !settings.is_set(&path) || used.iter().copied().any(has_it) {
                continue;
            }
            let message = format!("no strategy of this case has the option `{option}`");
            let owners = owners.join(" or ");
            let help = format!("it is an option of {owners}: add that to the case's `strategies`");
            settings.key_error(&path, Problem::new(message).help(help));
        }
    }
}

/// A scenario file as far as it is read.
#[derive(Default)]
pub struct Contents {
    pub header: Header,
    pub cases: Vec<Case>,
    /// The cases of a file that is about a service, an engine or a cluster.
    pub services: Vec<ServiceCase>,
}

/// Reads the keys that are about the file as a whole, and the selected cases.
pub fn read(reader: &Reader, document: &Document, selected: Selected) -> Contents {
    let Value::Object(table) = &document.value else { return Contents::default() };
    let is_service = service::is_subject(document);
    // Only a build without the feature `dataflows` of `aftermath-core` knows no strategy.
    if !is_service && reader.registry.iter().next().is_none() {
        let wrong = Problem::new(
            "this scenario runs recovery strategies, and `aftermath-sim` runs services only",
        );
        let help = "add a `[service]` section, or depend on the package `aftermath-test`";
        reader.errors.note(&(0..0), wrong.help(help));
        return Contents::default();
    }
    let of_file = reader.schema.header_keys();
    let mut header = Map::new();
    let mut run = Map::new();
    for (key, value) in table {
        let part = if of_file.contains(&key.as_str()) { &mut header } else { &mut run };
        part.insert(key.clone(), value.clone());
    }
    for case in header.get_mut("case").and_then(Value::as_array_mut).into_iter().flatten() {
        let Value::Object(case) = case else { continue };
        // They are checked after they are laid over the file.
        ["plant", "fault", "faults"].iter().for_each(|key| drop(case.shift_remove(*key)));
        for key in ["set", "matrix", "draw"] {
            case.get_mut(key).and_then(Value::as_object_mut).into_iter().for_each(Map::clear);
        }
    }
    header.get_mut("draw").and_then(Value::as_object_mut).into_iter().for_each(Map::clear);
    let mut header = Settings::new(document, reader.errors, Value::Object(header));
    header.check(&reader.schema, reader.schema.named("Header"), "");
    let said: Header = header.read("").unwrap_or_default();
    if is_service {
        service::refuse_header(&header);
    }
    let strategies = strategies(reader, &header, "strategies")
        .unwrap_or_else(|| reader.registry.defaults().copied().collect());
    let shared = expect::read(&header, "expect", reader.registry);
    let base = Draft {
        name: "base".to_string(),
        path: String::new(),
        strategies,
        set: Vec::new(),
        matrix: Vec::new(),
        draw: Vec::new(),
        all: All::read(&header, "draw"),
        expect: shared,
    };
    let draw = lists(&header, "draw", &[]);
    let mut drafts: Vec<Draft> =
        (0..said.case.len()).map(|number| draft(reader, &header, number, &said, &base)).collect();
    if drafts.is_empty() {
        // Even if the cases are unreadable, the file's own settings are checked.
        drafts.push(base);
    }
    let all = Multiplier { reader, document, draw, run: Value::Object(run) };
    let points = all.points(&drafts, selected);
    let mut cases = Vec::new();
    let mut services = Vec::new();
    for Point { draft, name, layers } in &points {
        if is_service {
            services.extend(all.of_service(draft, name, layers))
        } else {
            cases.extend(all.under_each(draft, name, layers))
        }
    }
    Contents { header: said, cases, services }
}

/// The strategies at a path, if there is such a key; none if it is wrong.
fn strategies(reader: &Reader, header: &Settings, path: &str) -> Option<Vec<StrategyEntry>> {
    let names = header.get(path)?.as_array().into_iter().flatten().filter_map(Value::as_str);
    Some(names.filter_map(|name| reader.registry.find(name)).copied().collect())
}

fn draft(reader: &Reader, header: &Settings, number: usize, said: &Header, base: &Draft) -> Draft {
    let document = header.document;
    let path = format!("case.{number}");
    let key = |key: &str| format!("{path}.{key}");
    let mut name = said.case[number].name.as_ref().map(|name| name.0.clone());
    let is_named = header.get(&key("name")).is_some();
    if !is_named {
        name = Some(base.name.clone());
        if said.case.len() > 1 {
            let wrong = Problem::new("each case needs a name when there are several");
            header.key_error(&path, wrong.help("write name = \"passive, secondary stores\""));
        }
    }
    let own = ["fault", "faults", "plant"].into_iter();
    let own = own.filter(|name| at(&document.value, &key(name)).is_some());
    let mut set: Vec<Override> = own
        .map(|name| Override { path: name.to_string(), key: key(name), source: key(name) })
        .collect();
    overrides(header, &key("set"), "", &mut set);
    let matrix = lists(header, &key("matrix"), &set);
    let known: Vec<_> = set.iter().chain(matrix.iter().map(|(list, _)| list)).cloned().collect();
    let draw = lists(header, &key("draw"), &known);
    let expect =
        header.get(&key("expect")).map(|_| expect::read(header, &key("expect"), reader.registry));
    Draft {
        name: name.unwrap_or_default(),
        path: if is_named { key("name") } else { path.clone() },
        strategies: strategies(reader, header, &key("strategies"))
            .unwrap_or_else(|| base.strategies.clone()),
        set,
        matrix,
        draw,
        all: All::read(header, &key("draw")).or_else(|| base.all.clone()),
        expect: expect.unwrap_or_else(|| base.expect.clone()),
    }
}

/// The values that are laid over the file at one path; more than one if seeds draw.
type Alternatives = Vec<Override>;

/// One case of a matrix, or a case without one.
struct Point<'d> {
    draft: &'d Draft,
    name: String,
    layers: Vec<Alternatives>,
}

struct Multiplier<'a> {
    reader: &'a Reader<'a>,
    document: &'a Document<'a>,
    /// The settings of the file that seeds draw.
    draw: Vec<ValueList>,
    /// The other settings of the file.
    run: Value,
}

impl<'a> Multiplier<'a> {
    /// Every selected point of every matrix.
    fn points<'d>(&self, drafts: &'d [Draft], selected: Selected) -> Vec<Point<'d>> {
        let reader = self.reader;
        let document = self.document;
        let mut names = BTreeSet::new();
        let mut all = Vec::new();
        let mut total = 0usize;
        for draft in drafts {
            let lengths = draft.matrix.iter().map(|(_, length)| *length);
            let points = lengths.fold(1usize, usize::saturating_mul);
            total = total.saturating_add(points.saturating_mul(draft.strategies.len().max(1)));
            if total > CASES_MAX {
                let path = draft.matrix.first().map_or(&draft.path, |(list, _)| &list.source);
                let wrong = Problem::new(format!(
                    "more than {CASES_MAX} cases, counted over all strategies"
                ));
                reader.errors.note(&document.place(path).key, wrong);
                break;
            }
            for point in 0..points {
                let (name, chosen) = at_point(document, draft, point);
                if !selected.has(&name) {
                    continue;
                }
                // One that could not be read has been reported.
                if !draft.name.is_empty() && !names.insert(name.clone()) {
                    let wrong = Problem::new(format!("two cases are called \"{name}\""));
                    reader.errors.note(&document.place(&draft.path).value, wrong);
                }
                all.push(Point { draft, name, layers: self.layers(draft, chosen) });
            }
        }
        all
    }

    /// All that is laid over the file at one point of a matrix, in this order.
    fn layers(&self, draft: &Draft, chosen: Vec<Override>) -> Vec<Alternatives> {
        let drawn = |(list, length): &ValueList| -> Alternatives {
            let source = |nth: usize| join(&list.source, &nth.to_string());
            (0..*length).map(|nth| Override { source: source(nth), ..list.clone() }).collect()
        };
        let fixed: Vec<_> = draft.set.iter().cloned().chain(chosen).collect();
        let replaces = |setting: &Override, path: &str| {
            path.strip_prefix(&setting.path)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        let of_case = draft.draw.iter().map(|(list, _)| list).chain(&fixed);
        let of_case: Vec<_> = of_case.collect();
        let kept = self.draw.iter();
        let kept =
            kept.filter(|(list, _)| !of_case.iter().any(|setting| replaces(setting, &list.path)));
        let layers = kept.map(drawn).chain(fixed.iter().map(|setting| vec![setting.clone()]));
        layers.chain(draft.draw.iter().map(drawn)).collect()
    }

    /// The settings of a case with one of the values of each layer.
    fn settings(
        &self,
        draft: &Draft,
        layers: &[Alternatives],
        value: impl Fn(usize) -> usize,
    ) -> Settings<'a> {
        let mut settings = Settings::new(self.document, self.reader.errors, self.run.clone());
        for (number, layer) in layers.iter().enumerate() {
            settings.lay_over(layer[value(number)].clone());
        }
        if let Some(search) = self.reader.search.filter(|search| search.is_of(&draft.name)) {
            let own = Override { path: search.path.clone(), ..Override::default() };
            settings.replace(own, search.value.clone());
        }
        settings
    }

    fn of_service(&self, draft: &Draft, name: &str, layers: &[Alternatives]) -> Vec<ServiceCase> {
        let path = if draft.path.is_empty() { "expect" } else { &draft.path };
        let place = &self.document.place(path).key;
        let settings = self.settings(draft, layers, |_| 0);
        let mut cases = service::cases(self.reader, settings, name, (&draft.expect, place));
        // The file of an engine or a cluster has been rejected for its `draw`.
        if self.document.value.get("service").is_none() {
            return cases;
        }
        if let Some(all) = draft.all() {
            let wrong = Problem::new("`all` draws dataflows and strategies, and this is a service");
            let help = "list the values of each setting: \"network.latency\" = [\"1ms\", \"5ms\"]";
            self.reader.errors.note(&self.document.place(&all.key).key, wrong.help(help));
        }
        let drawn: Vec<_> = layers.iter().filter(|layer| layer.len() > 1).collect();
        if drawn.is_empty() {
            return cases;
        }
        for Override { path, key, .. } in drawn.iter().map(|layer| &layer[0]) {
            if ["service", "service.name", "service.variants"].contains(&path.as_str()) {
                let wrong = Problem::new(format!("`{path}` cannot be drawn"));
                let wrong = wrong.help("it decides which cases there are: use `matrix`");
                self.reader.errors.note(&self.document.place(key).key, wrong);
            }
        }
        let expects = cases.iter().map(|case| &case.expect);
        if expects.flat_map(Expect::bounds).any(|(_, bound)| matches!(bound, Bound::Written { .. }))
        {
            let wrong = Problem::new("a `formula` cannot be combined with `draw`");
            let wrong = wrong.help("it predicts one value for each case: use `matrix`");
            self.reader.errors.note(&self.document.place(&drawn[0][0].key).key, wrong);
        }
        self.check_drawn(draft, name, layers, |settings| {
            drop(service::read(self.reader, settings))
        });
        for case in &mut cases {
            case.draws = Some(self.draws(draft, layers, &case.config, None));
        }
        cases
    }

    fn under_each(&self, draft: &Draft, name: &str, layers: &[Alternatives]) -> Vec<Case> {
        let reader = self.reader;
        // Without any valid strategy the settings are checked all the same.
        let mut entries: Vec<Option<StrategyEntry>> =
            draft.strategies.iter().copied().map(Some).collect();
        if entries.is_empty() {
            entries.push(None);
        }
        let mut cases: Vec<Case> = Vec::new();
        let mut warnings = BTreeSet::new();
        for entry in &entries {
            let strategy = entry.map_or("", |entry| entry.name);
            let under = if strategy.is_empty() { "" } else { " under " };
            let reading = format!("case \"{name}\"{under}{strategy}");
            reader.errors.begin_under(reading, entry.map(|entry| entry.name));
            let mut settings = self.settings(draft, layers, |_| 0);
            if entry.is_some() {
                draft.check_options(reader, &settings);
            }
            let rest = draft.all().zip(*entry).map(|(all, strategy)| Rest {
                all: all.clone(),
                strategy,
                table: TABLES[usize::from(!draft.path.is_empty())],
                given: settings.value.clone(),
            });
            draft.fill(reader, &mut settings, entry.as_ref());
            warnings.extend(sink::warning(&settings));
            let Some(config) = reader.run(settings, *entry) else { continue };
            let expect = draft.expect.under(strategy);
            if let Some(wrong) = formulas::problem(&expect, &config).or(expect.needs_history()) {
                let path = if draft.path.is_empty() { "expect" } else { &draft.path };
                reader.errors.note(&self.document.place(path).key, wrong);
            }
            let is_drawn = rest.is_some() || layers.iter().any(|layer| layer.len() > 1);
            if is_drawn {
                self.reject_failures(draft, &config);
            }
            // A drawn mixture is another one for each seed, and one value of it has the same name.
            let mut drawn = self.draw.iter().chain(&draft.draw);
            let mixes = drawn.any(|(list, _)| list.path.starts_with("mixture"));
            let label = if mixes { strategy.to_string() } else { config.label() };
            // Where a mixture names the strategy of every operator, it is one case and not several.
            if cases.iter().all(|other| other.strategy != label) {
                let draws = is_drawn.then(|| self.draws(draft, layers, &config, rest));
                cases.push(Case {
                    name: name.to_string(),
                    strategy: label,
                    config,
                    expect,
                    draws,
                    drawn: None,
                    warnings: Vec::new(),
                });
            }
        }
        self.check_drawn(draft, name, layers, |mut settings| {
            draft.fill(reader, &mut settings, entries[0].as_ref());
            warnings.extend(sink::warning(&settings));
            if let Some(config) = reader.run(settings, entries[0]) {
                self.reject_failures(draft, &config);
            }
        });
        for case in &mut cases {
            case.warnings.extend(warnings.iter().map(ToString::to_string));
            case.warnings.extend_from_slice(case.config.input.warnings());
        }
        cases
    }

    /// All seeds of a case have the same number of runs, which drawn settings could change.
    fn reject_failures(&self, draft: &Draft, config: &RunConfig) {
        if config.faults.iter().any(|fault| config.is_failure(fault)) {
            let wrong =
                "a fault at `any` machine or with `per_month` cannot be combined with `draw`";
            let path = if draft.draw.is_empty() { "draw" } else { &draft.path };
            let wrong = Problem::new(wrong).help("list the values in a `matrix`");
            self.reader.errors.note(&self.document.place(path).key, wrong);
        }
    }

    /// Seeds draw later, so every value is read now, beside the first ones of the others.
    fn check_drawn(
        &self,
        draft: &Draft,
        name: &str,
        layers: &[Alternatives],
        mut read: impl FnMut(Settings),
    ) {
        let errors = self.reader.errors;
        for (drawn, layer) in layers.iter().enumerate().filter(|(_, layer)| layer.len() > 1) {
            for (nth, Override { source, path, .. }) in layer.iter().enumerate() {
                let text = at(&self.document.value, source).map(Value::to_string);
                // All seeds of a case have the same number of runs.
                let text = text.unwrap_or_default();
                let is_set = |key: &&str| {
                    text.contains(&format!("\"{key}\":")) || path.ends_with(&format!(".at.{key}"))
                };
                let mut spreading = ["strata", "stepped_from", "steps"].into_iter();
                if path.starts_with("fault")
                    && let Some(key) = spreading.find(is_set)
                {
                    let wrong = format!("a fault with `{key}` cannot be used in `draw`");
                    let wrong = Problem::new(wrong);
                    let wrong = wrong.help("write it in the file or in a case");
                    errors.note(&self.document.place(source).value, wrong);
                }
                let value = self.document.written(source);
                errors.begin(format!("case \"{name}\" with {path} = {value}"));
                read(self.settings(draft, layers, |number| if number == drawn { nth } else { 0 }));
            }
        }
    }

    fn draws<Config: Drawable + 'static>(
        &self,
        draft: &Draft,
        layers: &[Alternatives],
        first: &Config,
        rest: Option<Rest>,
    ) -> Arc<dyn Draws<Config>> {
        let value = |setting: &Override| at(&self.document.value, &setting.source).cloned();
        let of_file = layers.len() - draft.draw.len();
        let layer = |(number, layer): (usize, &Alternatives)| Layer {
            table: TABLES[usize::from(number >= of_file)],
            path: layer[0].path.clone(),
            name: path_as_written(self.document, &layer[0]).to_string(),
            values: layer.iter().map(|setting| value(setting).unwrap_or_default()).collect(),
        };
        let search = self.reader.search.filter(|search| search.is_of(&draft.name));
        let search = search.map(|setting| Layer {
            table: TABLES[0],
            path: setting.path.clone(),
            name: setting.path.clone(),
            values: vec![setting.value.clone()],
        });
        Arc::new(DrawnSettings {
            run: self.run.clone(),
            layers: layers.iter().enumerate().map(layer).chain(search).collect(),
            rest,
            first: first.clone(),
            registry: self.reader.registry.clone(),
            schema: Arc::clone(&self.reader.schema),
            recordings: Arc::clone(&self.reader.recordings),
            setting: Default::default(),
            known: Default::default(),
        })
    }
}

/// The path of one value of a matrix or a draw, with the key that the file has. The names of cases
/// and the draws of seeds follow from it, and baselines depend on both.
fn path_as_written<'o>(document: &Document, value: &'o Override) -> &'o str {
    let list = value.source.rsplit_once('.').map_or("", |(list, _)| list);
    let is_written =
        |_: &&str| !document.source.text[document.place(list).key].contains("guarantee");
    former_keys::former(&value.path).filter(is_written).unwrap_or(&value.path)
}

/// Name and values of one point; the first key of a matrix changes slowest.
fn at_point(document: &Document, draft: &Draft, mut point: usize) -> (String, Vec<Override>) {
    let mut chosen = Vec::new();
    for (list, length) in draft.matrix.iter().rev() {
        let source = join(&list.source, &(point % length).to_string());
        chosen.push(Override { source, ..list.clone() });
        point /= length;
    }
    chosen.reverse();
    let mut name = draft.name.clone();
    for value in &chosen {
        let words: Vec<&str> = document.written(&value.source).split_whitespace().collect();
        let text: String = words.join(" ").chars().filter(|c| !c.is_control()).collect();
        name += &format!(", {}={text}", path_as_written(document, value));
    }
    (name, chosen)
}
