//! The changes since a baseline as people read them: the settings that changed, then for each case
//! the few quantities that tables show, with the others as a count.

use super::changes::Change;
use super::effect::{Effect, FailOn};
use super::nature::is_leading;
use super::{Rows, settings};
use aftermath_record::summary::Section;
use aftermath_record::words::plural;
use std::cmp::Reverse;

/// The most cases with changed quantities in a brief digest.
const CASES_MAX: usize = 10;
/// The most settings in a brief digest.
const SETTINGS_MAX: usize = 10;
/// The most other quantities that are named for a case, if they are worse than its leading ones.
const OTHERS_MAX: usize = 3;

pub struct Digest<'a> {
    pub before: &'a Rows,
    pub now: &'a Rows,
    /// In the order of [`super::compare`].
    pub changes: &'a [Change],
    pub fail_on: FailOn,
}

impl Digest<'_> {
    /// Rounded, and with the worst cases first.
    pub fn brief(&self) -> Vec<Section> {
        let mut cases: Vec<&[Change]> = self.cases().collect();
        cases.sort_by_key(|changes| Reverse(worst(changes.iter())));
        let (long, short): (Vec<&[Change]>, Vec<&[Change]>) =
            cases.into_iter().partition(|it| has_quantity(it));
        let mut sections = Vec::from_iter(self.settings());
        for Section { lines, .. } in sections.iter_mut().filter(|it| it.lines.len() > SETTINGS_MAX)
        {
            let more = lines.split_off(SETTINGS_MAX).len();
            lines.push(format!("and {more} more"));
        }
        sections.extend(long.iter().take(CASES_MAX).map(|changes| brief(changes)));
        if long.len() > CASES_MAX {
            let count = plural((long.len() - CASES_MAX) as u64, "more case");
            sections.push(line(format!("and {count} with changes")));
        }
        sections.extend(short.into_iter().flatten().map(|change| line(change.to_string())));
        sections
    }

    /// Every change with its exact values.
    pub fn detailed(&self) -> Vec<Section> {
        let mut sections = Vec::from_iter(self.settings());
        for changes in self.cases() {
            if has_quantity(changes) {
                let lines = changes.iter().map(Change::detail).collect();
                sections.push(Section { title: name(changes), lines });
            } else {
                sections.extend(changes.iter().map(|change| line(change.to_string())));
            }
        }
        sections
    }

    /// Every changed setting and every change, one line each.
    pub fn lines(&self) -> Vec<String> {
        let settings = self.settings().into_iter().flat_map(|section| section.lines);
        let settings = settings.map(|setting| format!("setting {setting}"));
        settings.chain(self.changes.iter().map(Change::to_string)).collect()
    }

    /// How many cases fail, and why: "2 cases changed", or "1 case worse" and "1 case not
    /// comparable".
    pub fn failures(&self) -> Vec<String> {
        let kinds = match self.fail_on {
            FailOn::Change => vec![(Effect::Derived..=Effect::Worse, "changed")],
            FailOn::Regression => [Effect::Worse, Effect::Unclear]
                .map(|effect| (effect..=effect, effect.words()))
                .into(),
            FailOn::Budget => Vec::new(),
        };
        let fails = |change: &&Change| self.fail_on.fails(change.effect);
        let counted = kinds.into_iter().filter_map(|(effects, words)| {
            let count = self
                .cases()
                .filter(|case| effects.contains(&worst(case.iter().filter(fails))))
                .count();
            (count > 0).then(|| format!("{} {words}", plural(count as u64, "case")))
        });
        counted.collect()
    }

    /// Whether the values of any quantity changed.
    pub fn has_quantities(&self) -> bool {
        has_quantity(self.changes)
    }

    fn cases(&self) -> impl Iterator<Item = &[Change]> {
        self.changes.chunk_by(|a, b| a.case == b.case)
    }

    /// That no setting changed is said only if there is a change to explain.
    fn settings(&self) -> Option<Section> {
        let changed = settings::changed(self.before, self.now);
        changed.filter(|section| !section.lines.is_empty() || self.has_quantities())
    }
}

fn line(title: String) -> Section {
    Section { title, lines: Vec::new() }
}

fn name(changes: &[Change]) -> String {
    changes[0].case.as_ref().map(ToString::to_string).unwrap_or_default()
}

fn has_quantity(changes: &[Change]) -> bool {
    changes.iter().any(|change| change.quantity.is_some())
}

fn worst<'a>(changes: impl Iterator<Item = &'a Change>) -> Effect {
    changes.map(|change| change.effect).max().unwrap_or(Effect::Note)
}

/// The changes of one case. The worst of them is always among those that are named.
fn brief(changes: &[Change]) -> Section {
    let leads = |change: &&Change| change.quantity.as_ref().is_none_or(|it| is_leading(&it.name));
    let (mut named, mut others): (Vec<&Change>, Vec<&Change>) = changes.iter().partition(leads);
    others.sort_by_key(|change| Reverse(change.effect));
    let worst_named = worst(named.iter().copied());
    let worse = others.iter().take(OTHERS_MAX).filter(|other| other.effect > worst_named).count();
    named.extend(others.drain(..worse));
    let text =
        |change: &&Change| change.quantity.as_ref().map_or(&change.text, |it| &it.text).clone();
    let mut lines: Vec<String> = named.iter().map(text).collect();
    if !others.is_empty() {
        let alike = others.chunk_by(|a, b| a.effect == b.effect);
        let counts: Vec<String> =
            alike.map(|alike| format!("{} {}", alike.len(), alike[0].effect.words())).collect();
        let noun = if others.len() == 1 { "quantity" } else { "quantities" };
        lines.push(format!("and {} more {noun}: {}", others.len(), counts.join(", ")));
    }
    Section { title: name(changes), lines }
}
