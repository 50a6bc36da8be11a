//! Draws who is protected and how: the options of strategies, mixtures, deduplication, and the
//! kinds of source and sink.

use super::dice::Dice;
use super::gaps::Gaps;
use super::timing::Periods;
use super::{claims, options};
use crate::document::plain;
use crate::pipeline::Dataflow;
use crate::strategy;
use aftermath_systems::options::Options;
use aftermath_systems::strategy::{Strategy, StrategyEntry};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// The most candidates for the options of a strategy.
const TRIES: usize = 30;

/// The strategy with the options that the settings have so far.
pub fn build(gaps: &Gaps, entry: &StrategyEntry) -> Box<dyn Strategy> {
    (entry.build)(&strategy::options(gaps.settings, entry).0)
}

pub fn fill(
    gaps: &mut Gaps,
    dice: &mut Dice,
    entry: &StrategyEntry,
    flow: &Dataflow,
    periods: &Periods,
) {
    fill_options(gaps, dice, entry, flow, periods);
    let own = build(gaps, entry);
    if dice.one_in(3) && own.commits_outputs() && !own.commits_positions() {
        let is_alone = gaps.settings.keys("mixture").is_empty();
        if is_alone && flow.protect.len() == flow.tasks().count() {
            gaps.fill("sink.kind", "transactional");
        }
    }
    let commits = gaps.settings.text("sink.kind") == Some("transactional");
    if commits && dice.one_in(3) && !own.commits_positions() {
        gaps.fill_time("sink.transaction_timeout", dice.percent(periods.commit, &[150, 300]));
    }
    if !commits && flow.rescale.is_none() {
        operators(gaps, dice, entry, flow);
    }
    let mixed = gaps.settings.keys("mixture").into_iter();
    let mixed = mixed.filter_map(|name| gaps.settings.text(&format!("mixture.{name}")));
    let mixed = mixed.filter_map(|name| gaps.reader.registry.find(name));
    let others: BTreeMap<_, _> = mixed.map(|other| (other.name, *other)).collect();
    let mut spares = own.spares_min();
    for other in others.values().filter(|other| other.name != entry.name) {
        fill_options(gaps, dice, other, flow, periods);
        spares = spares.max(build(gaps, other).spares_min());
    }
    if dice.one_in(12) && spares == 0 {
        gaps.fill("protection.spares", 0);
    }
    word(gaps, dice, "protection", "dedup", 2);
    word(gaps, dice, "protection", "duplicate_cost", 4);
    // An idempotent reader hides duplicates, so the reader that shows them is drawn most.
    if dice.one_in(2) {
        gaps.fill("sink.reads", "every-write");
    }
    word(gaps, dice, "sink", "reads", 1);
    // Without deduplication, leaving the default out would cause a warning.
    gaps.fill("sink.reads", "idempotent");
    for path in ["protection.fencing", "sink.fencing", "source.replayable"] {
        if dice.one_in(16) {
            gaps.fill(path, false);
        }
    }
}

/// In one of so many draws, takes any of the words that the schema has for a key.
fn word(gaps: &mut Gaps, dice: &mut Dice, section: &str, key: &str, one_in: u64) {
    let schema = &gaps.reader.schema;
    let table = schema.resolve(&schema.named("Run")["properties"][section]).1;
    let words = schema.resolve(&table["properties"][key]).1["enum"].as_array();
    let words = words.expect("the key is a choice of words");
    if !dice.is_plain() && dice.one_in(one_in) {
        gaps.fill(&format!("{section}.{key}"), dice.pick(words));
    }
}

/// Draws the protected operators, and other strategies for some of them.
fn operators(gaps: &mut Gaps, dice: &mut Dice, entry: &StrategyEntry, flow: &Dataflow) {
    let mut protected = flow.protect.clone();
    if protected.len() < 2 || !gaps.settings.keys("mixture").is_empty() {
        return;
    }
    // This one stays under the strategy that is tested.
    let kept = dice.pick(&protected);
    if gaps.is_open("pipeline.protect") && dice.one_in(3) {
        protected.retain(|name| *name == kept || dice.one_in(3));
        gaps.fill("pipeline.protect", protected.clone());
    }
    let others = gaps.reader.registry.iter().filter(|other| other.name != entry.name);
    let others: Vec<&str> = others.map(|other| other.name).collect();
    if dice.one_in(4) && !others.is_empty() {
        protected.retain(|name| *name != kept && !dice.one_in(3));
        let mixture = protected.into_iter().map(|name| (name, Value::from(dice.pick(&others))));
        gaps.fill("mixture", mixture.collect::<Map<_, _>>());
    }
}

/// Draws the open options of a strategy. Those under which it claims less are drawn less often.
fn fill_options(
    gaps: &mut Gaps,
    dice: &mut Dice,
    entry: &StrategyEntry,
    flow: &Dataflow,
    periods: &Periods,
) {
    let (usual, given) = strategy::options(gaps.settings, entry);
    let usual = claims::weakest(&*(entry.build)(&usual), &flow.graph);
    let may_be_weaker = dice.one_in(4);
    let commits = gaps.settings.text("sink.kind") == Some("transactional");
    let drawn = (0..TRIES).find_map(|_| {
        let mut drawn = options::draw(dice, entry.options, periods.interval);
        drawn.retain(|(name, _)| !given.contains_key(*name));
        let mut all = given.clone();
        all.extend(drawn.iter().map(|(name, value)| (name.to_string(), plain(value))));
        let strategy = (entry.build)(&Options::resolve(entry.options, &all));
        let is_able = (flow.rescale.is_none() || strategy.built_in().rescales())
            && (!commits || strategy.commits_outputs());
        let is_strong = claims::is_as_strong(claims::weakest(&*strategy, &flow.graph), usual);
        (is_able && (is_strong || may_be_weaker)).then_some(drawn)
    });
    for (name, value) in drawn.unwrap_or_default() {
        gaps.fill(&format!("strategy.{}.{name}", entry.name), value);
    }
}
