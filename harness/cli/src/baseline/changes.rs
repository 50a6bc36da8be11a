//! Lists the changes since a baseline was written, in words.

use super::effect::Effect;
use super::nature::place;
use super::noise::{Machines, has_grown};
use super::tolerance::Tolerance;
use super::value::{HASHES, PROBE, Value, is_held, quantity, shown, title, unit};
use super::verdict::{agree_on_no_findings, guarantee, read_guarantee};
use super::{Definitions, Row, Rows, Run, upgrade};
use aftermath_record::quantity::{Number, Quantity, Unit};
use aftermath_record::record::{CaseName, Guarantee, ValueClass};
use aftermath_record::words::{amount, distinct, in_unit, plural, seed_name, share};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// Runs of a change that are named, if they differ in how they changed.
const NAMED: usize = 3;

/// Runs of a change that are named, if all changed alike.
const LISTED: usize = 8;

const NEEDS_BLESSING: &str = "downtime and recovery time cannot be compared, because an earlier \
    release defined them differently; run once with --bless";

/// One thing that is another than in the baseline.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Change {
    /// `None` for a note about the whole baseline.
    pub case: Option<CaseName>,
    /// With exact values, and the names that the file uses.
    pub text: String,
    /// The worst effect in any run.
    pub effect: Effect,
    /// Set if the values of a quantity changed, and not the case itself.
    pub quantity: Option<Summarised>,
}

/// The change of a quantity for people.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Summarised {
    pub name: String,
    /// With rounded values, and the name that tables use.
    pub text: String,
}

impl Change {
    fn of_case(case: &CaseName, text: String, effect: Effect) -> Change {
        Change { case: Some(case.clone()), text, effect, quantity: None }
    }

    fn note(text: String) -> Change {
        Change { case: None, text, effect: Effect::Note, quantity: None }
    }

    /// The exact text, and for a quantity its effect.
    pub fn detail(&self) -> String {
        match self.quantity {
            Some(_) => format!("{}: {}", self.text, self.effect.words()),
            None => self.text.clone(),
        }
    }
}

impl fmt::Display for Change {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.case {
            Some(case) => write!(f, "{case}: {}", self.detail()),
            None => f.write_str(&self.detail()),
        }
    }
}

/// A baseline and the runs that are compared with it.
pub struct Compared<'a> {
    /// The rows of the baseline.
    pub before: &'a Rows,
    pub now: &'a Rows,
    /// Whether a case of the baseline was asked for; if it is not there now, it is gone.
    pub asked: &'a dyn Fn(&CaseName) -> bool,
    pub tolerances: &'a [Tolerance],
}

/// All changes by name: first the cases that are gone, then the others.
pub fn compare(compared: &Compared) -> Vec<Change> {
    let Compared { before, now, asked, tolerances } = compared;
    let mut changes = Vec::new();
    let gone = before.keys().filter(|name| !now.contains_key(name) && asked(name));
    for name in gone {
        let text = "gone: it is in the baseline and was not run".to_string();
        changes.push(Change::of_case(name, text, Effect::Unclear));
    }
    for (name, row) in *now {
        match before.get(name) {
            None => {
                let text = format!("new: {}", summary(row));
                changes.push(Change::of_case(name, text, Effect::Unclear));
            }
            Some(old) if old.definitions == Definitions::Earlier => {
                let (old, row, has_redefined) = upgrade::comparable(old, row);
                changes.extend(of_row(name, &old, &row, tolerances));
                if has_redefined {
                    changes.push(Change::of_case(name, NEEDS_BLESSING.into(), Effect::Unclear));
                }
            }
            Some(old) => match old.by_seed(old).zip(row.by_seed(old)) {
                Some((old, row)) => changes.extend(of_row(name, &old, &row, tolerances)),
                None => changes.extend(of_row(name, old, row, tolerances)),
            },
        }
    }
    changes.extend(new_quantities(before, now));
    changes.extend(new_steps(before, now));
    changes
}

/// Whether a quantity was added to aftermath after this row was written. There is then no value to
/// compare with.
fn is_new(name: &str, before: &Row) -> bool {
    quantity(name).is_some_and(|quantity| !before.values.contains_key(quantity.name()))
}

/// A note that names the new quantities for which runs have a value.
fn new_quantities(before: &Rows, now: &Rows) -> Option<Change> {
    let mut names = BTreeSet::new();
    for (case, row) in now {
        let Some(old) = before.get(case) else { continue };
        for (name, values) in &row.values {
            if is_held(name) && is_new(name, old) && values.iter().any(|v| *v != Value::Nothing) {
                names.insert(name.as_str());
            }
        }
    }
    let names = Vec::from_iter(names).join(", ");
    let text = format!("not in the baseline, and not compared until --bless: {names}");
    (!names.is_empty()).then(|| Change::note(text))
}

/// A note if a stepped fault has gained steps since the baseline was written.
fn new_steps(before: &Rows, now: &Rows) -> Option<Change> {
    let has_gained = |(case, row): (&CaseName, &Row)| {
        before.get(case).is_some_and(|old| row.extends_steps_of(old).is_some())
    };
    let text = "a stepped fault has more steps than in the baseline; until --bless, they count only \
                if they show that its worst case was wrong";
    now.iter().any(has_gained).then(|| Change::note(text.to_string()))
}

/// A new row in a few words.
fn summary(row: &Row) -> String {
    let texts = |name: &str| {
        row.values.get(name).into_iter().flatten().map(|it| it.shown(name)).collect::<Vec<_>>()
    };
    let observed = texts("observed").into_iter().enumerate();
    let observed = observed.map(|(at, text)| by_account(row, at, &text).unwrap_or(text)).collect();
    let said = [texts("status"), observed].map(|texts| distinct(texts.into_iter()).join(" or "));
    let said: Vec<String> = said.into_iter().filter(|text| !text.is_empty()).collect();
    format!("{}, {}", plural(row.len(), "run"), said.join(", "))
}

/// The guarantee of a run as tables name it, if the account of its inputs explains all values that
/// differ from those of the reference run. A running total of reordered inputs has such values.
fn by_account(row: &Row, at: usize, observed: &str) -> Option<String> {
    let count = |quantity: Quantity| match row.values.get(quantity.name())?[at] {
        Value::Number(number) => number.exact(),
        _ => None,
    };
    if count(Quantity::Unexplained) != Some(0) {
        return None;
    }
    let observed = read_guarantee(observed)?;
    let is_missing = count(Quantity::InputsMissing)? > 0;
    let is_repeated = count(Quantity::InputsRepeated)? > 0;
    Some(guarantee(&Guarantee {
        gap: observed.gap || is_missing,
        duplicates: observed.duplicates || is_repeated,
        value: ValueClass::Same,
        ..observed
    }))
}

/// The changes of a case under a strategy.
fn of_row(name: &CaseName, before: &Row, now: &Row, tolerances: &[Tolerance]) -> Vec<Change> {
    let mut changes = Vec::new();
    let change = |text: String| Change::of_case(name, text, Effect::Unclear);
    if before.seeds != now.seeds {
        let seeds = |row: &Row| format!("{}..{}", row.seeds.start, row.seeds.end);
        changes.push(change(format!("seeds {} → {}", seeds(before), seeds(now))));
    }
    if before.strata != now.strata {
        let strata = |row: &Row| row.strata.map_or("none".to_string(), |n| n.to_string());
        changes.push(change(format!("strata {} → {}", strata(before), strata(now))));
    }
    let places: BTreeMap<Run, usize> =
        before.runs().enumerate().map(|(at, run)| (run, at)).collect();
    let both: Vec<(Run, usize, usize)> = now
        .runs()
        .enumerate()
        .filter_map(|(at, run)| Some((run, *places.get(&run)?, at)))
        .collect();
    let mut traces: Vec<Run> = Vec::new();
    let mut quantities: Vec<&String> = before.values.keys().chain(now.values.keys()).collect();
    quantities.sort_unstable();
    quantities.dedup();
    quantities.retain(|name| is_held(name) && !is_new(name, before) && *name != PROBE);
    // The untimed work comes last, because it counts only after another change.
    let is_untimed = |name: &str| name == Quantity::UntimedWork.name();
    quantities.sort_by_key(|name| (is_untimed(name), place(name)));
    for quantity in quantities {
        if is_untimed(quantity) && changes.is_empty() && traces.is_empty() {
            continue;
        }
        let value = |row: &Row, at: usize| {
            row.values.get(quantity).map_or(Value::Nothing, |values| values[at].clone())
        };
        let differ = both.iter().filter_map(|(run, old, new)| {
            let is_never = never_ends(quantity, before, *old) && never_ends(quantity, now, *new);
            // Before inputs were counted, a job that had miscounted some never recovered. Its bound
            // was the time until it had caught up, which is now its recovery time.
            let had_no_account = never_ends(quantity, before, *old)
                && is_new(Quantity::InputsMissing.name(), before);
            let machines = Machines::of((before, *old), (now, *new));
            let recovery = before.values.get(Quantity::NormalAgain.name()).map(|all| &all[*old]);
            let cpu_per_input = [(before, *old), (now, *new)].map(|(row, at)| {
                row.values.get(Quantity::CpuPerInput.name()).map_or(&Value::Nothing, |all| &all[at])
            });
            let old = value(before, *old);
            let new = value(now, *new);
            if is_untimed(quantity) {
                let has_grown = has_grown(&old, &new, recovery);
                return has_grown.then_some(Differ { run: *run, old, new, effect: Effect::Worse });
            }
            if had_no_account && is_the_bound_of(&old, &new) {
                return None;
            }
            if !differs(&old, &new) || now.noise.hides(quantity, [&old, &new], machines) {
                return None;
            }
            let effect = Effect::of(quantity, &old, &new, tolerances);
            let effect = if is_never || now.noise.is_one_poll(quantity, &old, &new) {
                effect.min(Effect::Derived)
            } else if effect > Effect::Tolerated
                && now.noise.is_amplified(quantity, cpu_per_input, machines)
            {
                Effect::Saturated
            } else {
                effect
            };
            Some(Differ { run: *run, old, new, effect })
        });
        let differ: Vec<Differ> = differ.collect();
        let Some(effect) = differ.iter().map(|differ| differ.effect).max() else { continue };
        if HASHES.contains(&quantity.as_str()) {
            traces.extend(differ.iter().map(|differ| differ.run));
        } else {
            let text = summarised(quantity, &differ, effect, both.len());
            changes.push(Change {
                quantity: Some(Summarised { name: quantity.clone(), text }),
                ..Change::of_case(name, told(quantity, &differ, both.len()), effect)
            });
        }
    }
    let mut machines = both.iter().map(|(_, old, new)| Machines::of((before, *old), (now, *new)));
    if let Some(text) = machines.find_map(Machines::warning) {
        changes.push(Change::of_case(name, text, Effect::Note));
    }
    if changes.is_empty() && !traces.is_empty() {
        traces.sort_unstable();
        traces.dedup();
        let runs = runs(&traces, both.len());
        let text = format!("the trace differs, but no metric changed ({runs})");
        changes.push(Change::of_case(name, text, Effect::Note));
    }
    changes
}

/// Whether a new time is exactly the old lower bound. A run without late outputs has no time.
fn is_the_bound_of(old: &Value, new: &Value) -> bool {
    let Value::Number(Number::MoreThan(bound)) = *old else { return false };
    *new == Value::Number(Number::Exactly(bound)) || (bound == 0 && *new == Value::Nothing)
}

fn differs(old: &Value, new: &Value) -> bool {
    match (old, new) {
        (Value::Text(old), Value::Text(new)) if agree_on_no_findings(old, new) => false,
        _ => old != new,
    }
}

/// Whether this is a recovery time of a run whose values stay wrong. Its number then depends on when
/// the stream ended.
fn never_ends(name: &str, row: &Row, at: usize) -> bool {
    let observed = row.values.get("observed").map(|values| &values[at]);
    let Some(Value::Text(observed)) = observed else { return false };
    let is_bound = |values: &Vec<Value>| matches!(values[at], Value::Number(Number::MoreThan(_)));
    matches!(quantity(name), Some(Quantity::NormalAgain | Quantity::R2))
        && row.values.get(name).is_some_and(is_bound)
        && read_guarantee(observed).is_some_and(|it| it.value == ValueClass::Diverges)
}

/// A run with another value than before.
struct Differ {
    run: Run,
    old: Value,
    new: Value,
    effect: Effect,
}

/// "downtime 271 ms → 371 ms (+37 %, seed 1): worse in all 4 runs". Of the runs that have the
/// effect, it shows the one that changed by the largest share.
fn summarised(quantity: &str, differ: &[Differ], effect: Effect, of: usize) -> String {
    let alike: Vec<&Differ> = differ.iter().filter(|differ| differ.effect == effect).collect();
    let numbers = |differ: &Differ| exact(&differ.old).zip(exact(&differ.new));
    let size = |differ: &Differ| {
        numbers(differ).map_or(f64::INFINITY, |(old, new)| new.abs_diff(old) as f64 / old as f64)
    };
    let larger = |a, b| if size(b) > size(a) { b } else { a };
    let most = alike.iter().copied().reduce(larger).expect("a run has the effect");
    let old_text = most.old.rounded(quantity);
    let new_text = most.new.rounded(quantity);
    let by = numbers(most).filter(|(old, _)| *old > 0).map_or(String::new(), |(old, new)| {
        let sign = if new > old { '+' } else { '-' };
        let by = new.abs_diff(old) as f64;
        let by = match unit(quantity) {
            Unit::Millionths => format!("{} pp", amount(by / 1e4)),
            unit if old_text == new_text => in_unit(unit, by),
            _ => share(size(most) * 1e6),
        };
        format!("{sign}{by}, ")
    });
    let count = match alike.len() {
        _ if of == 1 => String::new(),
        count if count == of => format!(" in all {of} runs"),
        count => format!(" in {count} of {of} runs"),
    };
    let title = title(quantity);
    let seed = seed_name(most.run);
    let words = effect.words();
    format!("{title} {old_text} → {new_text} ({by}{seed}): {words}{count}")
}

/// How a quantity changed, of so many runs that were compared.
fn told(quantity: &str, differ: &[Differ], of: usize) -> String {
    let first = &differ[0];
    let runs_of: Vec<Run> = differ.iter().map(|differ| differ.run).collect();
    if differ.iter().all(|other| (&other.old, &other.new) == (&first.old, &first.new)) {
        let old = first.old.shown(quantity);
        let new = first.new.shown(quantity);
        return format!("{quantity} {old} → {new} ({})", runs(&runs_of, of));
    }
    let mut named: Vec<String> = differ
        .iter()
        .take(NAMED)
        .map(|Differ { run, old, new, .. }| {
            format!("{}: {} → {}", seed_name(*run), old.shown(quantity), new.shown(quantity))
        })
        .collect();
    if differ.len() > NAMED {
        named.push(format!("and {} more", differ.len() - NAMED));
    }
    let counted = match differ.len() {
        count if count == of => format!("all {of} runs"),
        count => format!("{count} of {of} runs"),
    };
    let by = steady(quantity, differ).or_else(|| mean(quantity, differ));
    let by = by.map_or(String::new(), |by| format!("{by} in "));
    format!("{quantity} {by}{counted} ({})", named.join(", "))
}

/// "+1ms", if all runs have changed by as much.
fn steady(quantity: &str, differ: &[Differ]) -> Option<String> {
    let by = |differ: &Differ| {
        let old = exact(&differ.old)?;
        let new = exact(&differ.new)?;
        Some((new > old, new.abs_diff(old)))
    };
    let (more, first) = by(&differ[0])?;
    let same = differ.iter().all(|other| by(other) == Some((more, first)));
    same.then(|| format!("{}{}", if more { '+' } else { '-' }, shown(quantity, first)))
}

/// "mean 301.2ms → 302.4ms", of the runs that have changed, if all have a number before and after.
fn mean(quantity: &str, differ: &[Differ]) -> Option<String> {
    let mean = |value: fn(&Differ) -> &Value| {
        let values = differ.iter().map(|differ| exact(value(differ)).map(u128::from));
        let sum = values.sum::<Option<u128>>()?;
        Some(shown(quantity, (sum / differ.len() as u128) as u64))
    };
    Some(format!("mean {} → {}", mean(|differ| &differ.old)?, mean(|differ| &differ.new)?))
}

fn exact(value: &Value) -> Option<u64> {
    value.number().and_then(Number::exact)
}

/// Some runs of so many.
fn runs(some: &[Run], of: usize) -> String {
    match some {
        [run] => seed_name(*run),
        all if all.len() == of => format!("all {of} runs"),
        some if some.len() <= LISTED && some.iter().all(|(_, stratum)| stratum.is_none()) => {
            let seeds: Vec<String> = some.iter().map(|(seed, _)| seed.to_string()).collect();
            format!("seeds {}", seeds.join(", "))
        }
        some => format!("{} of {of} runs, first {}", some.len(), seed_name(some[0])),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(list: &[(&str, &[u64])]) -> Row {
        let value = |name: &str, n: u64| match name {
            name if name.starts_with("recovery") => Value::Number(Number::Exactly(n * 1_000_000)),
            name if HASHES.contains(&name) => Value::Text(n.to_string()),
            _ => Value::Number(Number::Exactly(n)),
        };
        let values = list.iter().map(|(name, values)| {
            (name.to_string(), values.iter().map(|n| value(name, *n)).collect())
        });
        let seeds = 0..list[0].1.len() as u64;
        let definitions = Definitions::default();
        Row {
            seeds,
            strata: None,
            noise: Default::default(),
            values: values.collect(),
            definitions,
            settings: Default::default(),
        }
    }

    fn name(case: &str) -> CaseName {
        CaseName { scenario: "flights".into(), case: case.into(), strategy: "amnesia".into() }
    }

    fn changes(before: Row, now: Row) -> Vec<(String, bool)> {
        let before = Rows::from([(name("base"), before)]);
        let now = Rows::from([(name("base"), now)]);
        let compared = Compared { before: &before, now: &now, asked: &|_| true, tolerances: &[] };
        let told = |change: &Change| (text(change), change.effect == Effect::Note);
        compare(&compared).iter().map(told).collect()
    }

    fn text(change: &Change) -> String {
        let case = change.case.as_ref().map_or(String::new(), |case| format!("{case}: "));
        case + &change.text
    }

    #[test]
    fn a_change_is_told_by_name_with_its_runs() {
        let before: [(&str, &[u64]); 2] = [("lost", &[0, 0, 0, 4]), ("hash.run", &[1, 2, 3, 4])];
        let same: [(&str, &[u64]); 2] = before;
        assert_eq!(changes(row(&before), row(&same)), []);
        for (now, text) in [
            ([0, 1, 0, 4], "lost 0 → 1 (seed 1)"),
            ([0, 1, 1, 4], "lost 0 → 1 (seeds 1, 2)"),
            (
                [1, 1, 1, 5],
                "lost +1 in all 4 runs (seed 0: 0 → 1, seed 1: 0 → 1, seed 2: 0 → 1, and 1 more)",
            ),
            ([0, 0, 7, 6], "lost mean 2 → 6 in 2 of 4 runs (seed 2: 0 → 7, seed 3: 4 → 6)"),
        ] {
            let now: [(&str, &[u64]); 2] = [("lost", &now), ("hash.run", &[9, 9, 9, 9])];
            let whole = format!("flights / base / amnesia: {text}");
            assert_eq!(changes(row(&before), row(&now)), [(whole, false)]);
        }
    }

    #[test]
    fn a_trace_that_differs_is_told_as_what_it_is() {
        let before: [(&str, &[u64]); 2] = [("lost", &[0, 0]), ("hash.run", &[1, 2])];
        let now: [(&str, &[u64]); 2] = [("lost", &[0, 0]), ("hash.run", &[1, 3])];
        let text = "flights / base / amnesia: the trace differs, but no metric changed (seed 1)";
        assert_eq!(changes(row(&before), row(&now)), [(text.to_string(), true)]);
    }

    #[test]
    fn times_are_told_as_times_and_quantities_may_come_and_go() {
        let before = row(&[("recovery.r2", &[300, 400]), ("saves", &[1, 1])]);
        let now = row(&[("recovery.r2", &[301, 401]), ("loads", &[1, 1])]);
        let texts: Vec<String> = changes(before, now).into_iter().map(|(text, _)| text).collect();
        assert_eq!(
            texts,
            [
                "flights / base / amnesia: loads nothing → 1 (all 2 runs)",
                "flights / base / amnesia: recovery.r2 +1ms in all 2 runs (seed 0: 300ms → 301ms, \
                 seed 1: 400ms → 401ms)",
                "flights / base / amnesia: saves 1 → nothing (all 2 runs)",
            ]
        );
    }

    #[test]
    fn a_new_quantity_is_a_note_and_a_new_value_of_a_known_one_is_a_change() {
        let mut before = row(&[("lost", &[0])]);
        let now = row(&[("lost", &[0]), ("restarts", &[2])]);
        let note = "not in the baseline, and not compared until --bless: restarts";
        assert_eq!(changes(before.clone(), now.clone()), [(note.to_string(), true)]);
        before.values.insert("restarts".to_string(), vec![Value::Nothing]);
        let change = "flights / base / amnesia: restarts nothing → 2 (seed 0)";
        assert_eq!(changes(before, now), [(change.to_string(), false)]);
    }

    #[test]
    fn other_seeds_are_told_and_the_common_ones_compared() {
        let before = row(&[("lost", &[1, 2, 3])]);
        let mut now = row(&[("lost", &[2, 5])]);
        now.seeds = 1..3;
        let texts: Vec<String> = changes(before, now).into_iter().map(|(text, _)| text).collect();
        assert_eq!(
            texts,
            [
                "flights / base / amnesia: seeds 0..3 → 1..3",
                "flights / base / amnesia: lost 3 → 5 (seed 2)"
            ]
        );
    }

    #[test]
    fn cases_that_are_new_or_gone_are_named_and_what_was_not_asked_for_is_not() {
        let old = row(&[("lost", &[0])]);
        let before = Rows::from([(name("a"), old.clone()), (name("b"), old.clone())]);
        let now = Rows::from([(name("c"), old)]);
        let asked = |name: &CaseName| name.case != "b";
        let list =
            compare(&Compared { before: &before, now: &now, asked: &asked, tolerances: &[] });
        let texts: Vec<String> = list.iter().map(text).collect();
        assert_eq!(
            texts,
            [
                "flights / a / amnesia: gone: it is in the baseline and was not run",
                "flights / c / amnesia: new: 1 run, "
            ]
        );
    }
}
