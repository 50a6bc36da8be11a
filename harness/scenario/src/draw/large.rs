//! Draws the settings of large jobs. They are drawn last, so a seed without any of them keeps the job
//! that it has in stored results.

use super::dice::Dice;
use super::gaps::Gaps;
use super::options::{CHANGELOG, OF_TIMEOUTS};
use super::protection;
use super::stream::Stream;
use super::timing::Periods;
use crate::pipeline::Dataflow;
use crate::sections::Sizes;
use aftermath_systems::dataflow::Graph;
use aftermath_systems::protocol::SECOND;
use aftermath_systems::strategy::StrategyEntry;
use serde_json::{Map, Value};

pub fn fill(
    gaps: &mut Gaps,
    dice: &mut Dice,
    entry: Option<&StrategyEntry>,
    (flow, stream, periods): (&Dataflow, &Stream, &Periods),
) {
    checkpoint_cost(gaps, dice, stream, periods);
    if dice.one_in(2) {
        let share = Value::from(dice.pick(&["5%", "50%"]));
        let names = gaps.settings.keys("pipeline.state_bytes").into_iter();
        let changes: Map<_, _> = names.map(|name| (name, share.clone())).collect();
        gaps.fill("pipeline.state_changes", changes);
    }
    if dice.one_in(4) && flow.pipeline.name == Graph::CUSTOM {
        let every = dice.percent(periods.interval, &[25, 50, 150]);
        let every = gaps.fill_time("source.watermark_every", every);
        if dice.one_in(2) && every > 0 {
            gaps.fill_time("source.idle_timeout", every.saturating_mul(3));
        }
    }
    if let Some(entry) = entry {
        checkpoint_timeout(gaps, dice, entry, periods);
        standby_transactions(gaps, dice, entry, flow);
        changelog(gaps, dice, entry);
    }
}

/// A checkpoint that held an entry and a tuple for every input would take a quarter of the interval.
fn checkpoint_cost(gaps: &mut Gaps, dice: &mut Dice, stream: &Stream, periods: &Periods) {
    if dice.one_in(8) {
        let sizes: Sizes = gaps.settings.read("sizes").unwrap_or_default();
        let inputs = stream.length_ns / stream.spacing_ns;
        let bytes = (sizes.entry + sizes.tuple).saturating_mul(inputs);
        let per_s = bytes.saturating_mul(4 * SECOND) / periods.interval.max(1);
        gaps.fill("storage.serialize_bytes_per_s", per_s.clamp(1, 1 << 39));
    }
}

/// A timeout that only a fault makes a checkpoint exceed. If full links did, the backlog of one
/// restart would fail every later checkpoint, and the job would never commit again.
fn checkpoint_timeout(gaps: &mut Gaps, dice: &mut Dice, entry: &StrategyEntry, periods: &Periods) {
    let is_known = |name: &&str| entry.options.iter().any(|doc| doc.name == *name);
    let is_open = |name: &&str| gaps.is_open(&format!("strategy.{name}"));
    if dice.one_in(10) && OF_TIMEOUTS.iter().all(|name| is_known(name) && is_open(name)) {
        let [timeout, tolerated] = OF_TIMEOUTS.map(|key| format!("strategy.{}.{key}", entry.name));
        let usual = dice.percent(periods.commit, &[200, 400]);
        gaps.fill_time(&timeout, usual.saturating_add(periods.queueing));
        gaps.fill(&tolerated, dice.pick(&[0, 1, 3]));
    }
}

fn changelog(gaps: &mut Gaps, dice: &mut Dice, entry: &StrategyEntry) {
    let is_known = entry.options.iter().any(|doc| doc.name == CHANGELOG);
    if is_known && gaps.is_open(&format!("strategy.{CHANGELOG}")) && dice.one_in(10) {
        gaps.fill(&format!("strategy.{}.{CHANGELOG}", entry.name), "yes");
    }
}

/// A transactional sink for a strategy whose commits hold positions.
fn standby_transactions(gaps: &mut Gaps, dice: &mut Dice, entry: &StrategyEntry, flow: &Dataflow) {
    let protects_all = !gaps.has("pipeline.protect") && flow.protect.len() == flow.tasks().count();
    let is_alone = gaps.settings.keys("mixture").is_empty();
    let own = protection::build(gaps, entry);
    let commits = own.commits_outputs() && own.commits_positions();
    if dice.one_in(3) && commits && protects_all && is_alone {
        gaps.fill("sink.kind", "transactional");
    }
}
