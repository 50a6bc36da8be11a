//! Draws the options of strategies, pipelines and operators from their declarations, so that a new
//! option is drawn without being listed anywhere.

use super::dice::Dice;
use super::gaps::time;
use aftermath_systems::options::{OptionDoc, OptionKind, parse_duration};
use aftermath_systems::protocol::Nanos;
use serde_json::Value;

/// A drawn duration, in percent of its scale.
const DURATIONS: &[u64] = &[5, 5, 10, 10, 25, 25, 25, 50, 50, 150];
/// A duration that is 0 by default is a cost, which may be paid for each tuple or entry of state.
/// It is drawn in percent of a hundredth of the scale.
const COSTS: &[u64] = &[5, 10, 10, 20, 20, 20, 50, 50, 100, 100];

/// A timeout within the interval would restart most jobs without a fault, so [`super::large`] draws
/// these.
pub const OF_TIMEOUTS: [&str; 2] = ["checkpoint_timeout", "tolerated_failures"];

/// This one selects another protocol. [`super::large`] draws it last, so that seeds keep their other
/// settings.
pub const CHANGELOG: &str = "changelog";

/// These options are newer than `draw.all`. They are never drawn, so that each seed keeps the job
/// that it has in stored results. A scenario can list their values under `[draw]`.
const NOT_DRAWN: [&str; 5] =
    ["failover", "overdue_checkpoint", "min_pause", "replacement", "slot_timeout"];

/// Values for the options, without those that keep their defaults. Durations are relative to
/// `scale_ns`.
pub fn draw(dice: &mut Dice, docs: &[OptionDoc], scale_ns: Nanos) -> Vec<(&'static str, Value)> {
    let docs = docs.iter().filter(|doc| !OF_TIMEOUTS.contains(&doc.name) && doc.name != CHANGELOG);
    let docs = docs.filter(|doc| !NOT_DRAWN.contains(&doc.name));
    docs.filter_map(|doc| Some((doc.name, value(dice, doc, scale_ns)?))).collect()
}

fn value(dice: &mut Dice, doc: &OptionDoc, scale_ns: Nanos) -> Option<Value> {
    if dice.is_plain() {
        return None;
    }
    match doc.kind {
        OptionKind::Choice([]) => None,
        OptionKind::Choice(words) => {
            Some(dice.pick(words)).filter(|word| *word != doc.default).map(Value::from)
        }
        OptionKind::Duration if parse_duration(doc.default) == Ok(0) => {
            dice.one_in(2).then(|| time(dice.percent(scale_ns / 100, COSTS)))
        }
        OptionKind::Duration => {
            // A default that was chosen for streams of minutes would outlast the run.
            let fits = parse_duration(doc.default).ok().is_none_or(|ns| ns <= scale_ns);
            (!fits || dice.one_in(2)).then(|| time(dice.percent(scale_ns, DURATIONS)))
        }
        OptionKind::Number(least, most) => {
            let default = doc.default.parse::<u64>().ok();
            let usual = default.unwrap_or(least);
            let near = [usual, usual / 2, usual.saturating_add(1), usual.saturating_mul(2)];
            let number = match dice.below(6) {
                0 => least,
                // The integers of TOML are signed.
                1 => most.min(i64::MAX.unsigned_abs()),
                _ => dice.pick(&near).max(least).min(most),
            };
            (Some(number) != default).then(|| number.into())
        }
        OptionKind::Percent => {
            let share = dice.pick(&[doc.default, doc.default, "0%", "1%", "10%", "50%", "100%"]);
            (share != doc.default).then(|| share.into())
        }
    }
}
