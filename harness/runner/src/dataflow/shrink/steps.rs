//! Everything that is tried to make the scenario of a strategy smaller.

use super::operators;
use crate::shrink::tree::{TreeShrinker, document, reduce_list};
use crate::shrink::trials::Trials;
use aftermath_core::sorting::sort_by_key;
use aftermath_scenario::config::{FaultAt, Kept, RunConfig};
use aftermath_scenario::write;
use aftermath_systems::dataflow::Graph;
use aftermath_systems::options::Options;
use aftermath_systems::pipelines::{self, InputSchema, Pipeline};
use aftermath_systems::protocol::Nanos;
use std::collections::BTreeMap;
use toml::{Table, Value};

/// Tries each step once. `None`: the search is over.
pub fn round(trials: &mut Trials) -> Option<()> {
    settings(trials)?;
    smaller_pipelines(trials)?;
    fewer_operators(trials)?;
    tuples(trials)
}

fn best<'a>(trials: &'a Trials) -> &'a RunConfig {
    &trials.best.cases[0].config
}

/// Tries a candidate in the form that aftermath would write it in.
fn shows(trials: &mut Trials, tree: &Table) -> Option<bool> {
    if trials.is_over() {
        return None;
    }
    match trials.admitted(&tree.to_string()) {
        Some(mut scenario) => shows_config(trials, scenario.cases.remove(0).config),
        None => Some(false),
    }
}

fn shows_config(trials: &mut Trials, mut config: RunConfig) -> Option<bool> {
    let tuples = config.input.tuples();
    let kept = config.kept.of(tuples);
    config.kept = if kept.len() as u64 == tuples { Kept::default() } else { Kept::numbers(&kept) };
    // As they happen, for readers.
    sort_by_key(&mut config.faults, |fault| match fault.at {
        FaultAt::Instant(at) => at.ns(),
        _ => Nanos::MAX,
    });
    trials.shows(&write(&trials.heading(""), &config))
}

fn settings(trials: &mut Trials) -> Option<()> {
    let tree = best_tree(trials);
    TreeShrinker { tree, shows: &mut |tree| shows(trials, tree) }.round()
}

fn smaller_pipelines(trials: &mut Trials) -> Option<()> {
    let config = best(trials).clone();
    let mut tree = best_tree(trials);
    for pipeline in pipelines::ALL {
        if let Some(candidate) = moved(&tree, &config, pipeline)
            && shows(trials, &candidate)?
        {
            tree = candidate;
        }
    }
    Some(())
}

fn fewer_operators(trials: &mut Trials) -> Option<()> {
    if best(trials).pipeline != Graph::CUSTOM {
        return Some(());
    }
    for spec in best(trials).graph.operators.clone().iter().rev() {
        for candidate in operators::without(best(trials), spec.name) {
            if shows(trials, &document(&write(&trials.heading(""), &candidate)))? {
                break;
            }
        }
    }
    Some(())
}

/// Leaves out single tuples. The others keep their times, keys and values.
fn tuples(trials: &mut Trials) -> Option<()> {
    let config = best(trials).clone();
    let kept = config.kept.of(config.input.tuples());
    reduce_list(kept, |kept| match kept {
        // No numbers would mean all tuples.
        [] => Some(false),
        _ => shows_config(trials, RunConfig { kept: Kept::numbers(kept), ..config.clone() }),
    })
}

/// The smallest scenario so far, with the defaults that can shrink as well: a file leaves them out.
fn best_tree(trials: &Trials) -> Table {
    let mut tree = document(&trials.best_text(""));
    let protected = best(trials).protect.iter().map(|name| Value::from(name.as_str()));
    insert(&mut tree, "pipeline", "protect", Value::Array(protected.collect()));
    let spares = i64::from(best(trials).cluster.protection.spares);
    insert(&mut tree, "protection", "spares", spares.into());
    tree
}

fn insert(tree: &mut Table, section: &str, key: &str, value: Value) {
    let section = tree.entry(section).or_insert_with(|| Table::new().into());
    section.as_table_mut().expect("a section is a table").insert(key.to_string(), value);
}

/// The same scenario in a pipeline with fewer operators: the first takes the place of the first,
/// and so on. There is none if the pipeline has no fewer operators or reads another kind of input.
fn moved(tree: &Table, config: &RunConfig, pipeline: &'static Pipeline) -> Option<Table> {
    let old = pipelines::find(config.pipeline)?;
    let generated = matches!(pipeline.input, InputSchema::Generated | InputSchema::Nexmark);
    let options = Options::resolve(pipeline.options, &BTreeMap::new());
    let from: Vec<_> = config.graph.tasks().collect();
    let to: Vec<_> = (pipeline.build)(&options).tasks().collect();
    if !generated || pipeline.input != old.input || to.len() >= from.len() {
        return None;
    }
    let names: BTreeMap<&str, &str> = from.into_iter().zip(to).collect();
    let mut tree = tree.clone();
    tree.remove("mixture");
    if let Some(Value::Table(network)) = tree.get_mut("network") {
        network.remove("edges");
    }
    if let Some(faults) = tree.get_mut("fault") {
        rename(faults, &names);
    }
    let section = tree.get_mut("pipeline")?;
    if let Some(protected) = section.get_mut("protect").and_then(Value::as_array_mut) {
        protected.retain(|name| name.as_str().is_some_and(|name| names.contains_key(name)));
    }
    for key in ["service", "state_bytes", "state_changes"] {
        if let Some(values) = section.get_mut(key).and_then(Value::as_table_mut) {
            values.retain(|name, _| names.contains_key(name));
        }
    }
    rename(section, &names);
    let section = section.as_table_mut()?;
    section.remove("options");
    section.remove("parallelism");
    section.insert("name".to_string(), pipeline.name.into());
    Some(tree)
}

/// Renames operators, also in names of machines such as `count/0/1`.
fn rename(value: &mut Value, names: &BTreeMap<&str, &str>) {
    let new = |name: &str| {
        let operator = name.split('/').next().unwrap_or(name);
        Some(format!("{}{}", names.get(operator)?, &name[operator.len()..]))
    };
    match value {
        Value::String(name) => *name = new(name).unwrap_or_else(|| name.clone()),
        Value::Array(list) => list.iter_mut().for_each(|value| rename(value, names)),
        Value::Table(table) => {
            for (key, mut value) in std::mem::take(table) {
                rename(&mut value, names);
                table.insert(new(&key).unwrap_or(key), value);
            }
        }
        _ => {}
    }
}
