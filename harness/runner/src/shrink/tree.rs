//! Shrinks a TOML document that shows something: fewer elements of lists, smaller numbers, fewer
//! keys. The document's reader decides which of the candidates are valid.

use aftermath_systems::options::parse_duration;
use aftermath_systems::protocol::MILLISECOND;
use toml::{Table, Value};

/// Tables with the numbers that make a run large; those with few numbers first. Smaller numbers
/// elsewhere, such as heartbeats, would make it no simpler.
const WITH_SIZES: [&str; 4] = ["protection", "pipeline", "fault", "input"];
/// A lower rate makes a run longer.
const RATES: [&str; 3] = ["rate_per_s", "every", "speed"];
/// Keys that set the pace of a run. With their defaults it would last longer, and a fault would
/// need more tuples before it. And what a service is, and promises.
const KEPT: [[&str; 2]; 14] = [
    ["system", "name"],
    ["system", "model"],
    ["service", "options"],
    ["service", "name"],
    ["service", "variants"],
    ["service", "guarantee"],
    ["workload", "kind"],
    ["workload", "guarantee"],
    ["workload", "ordered"],
    ["timing", "heartbeat"],
    ["timing", "misses"],
    ["timing", "redirect"],
    ["timing", "interval"],
    ["storage", "latency"],
];
/// Settings of faults that a correct service depends on. Another value, or the default, could be
/// beyond what it has to survive.
const ASSUMED: [[&str; 2]; 4] = [
    ["clock-drift", "rate"],
    ["clock-jump", "by"],
    ["clock-offset", "by"],
    ["process-stop", "grace"],
];
/// Smaller numbers than this are tried one by one: halving may miss them, since fewer keys, for
/// example, collide differently.
const FEW: u64 = 4;

/// The tree of a scenario that aftermath wrote.
pub fn document(text: &str) -> Table {
    text.parse().expect("a scenario that was written is TOML")
}

pub struct TreeShrinker<'a> {
    pub tree: Table,
    /// Whether a candidate is valid and still shows it. `None` ends the search at once.
    pub shows: &'a mut dyn FnMut(&Table) -> Option<bool>,
}

/// The names of keys and the places in lists that lead to a value.
type Path = Vec<String>;

impl TreeShrinker<'_> {
    /// Tries everything once.
    pub fn round(&mut self) -> Option<()> {
        let assumed =
            |path: &Path| ASSUMED.iter().any(|end| path.ends_with(&end.map(String::from)));
        for section in WITH_SIZES {
            let wanted = |path: &&Path| {
                path[0] == section && !RATES.contains(&&*path[path.len() - 1]) && !assumed(path)
            };
            paths(&self.tree).iter().filter(wanted).try_for_each(|path| self.reduce(path))?;
        }
        // A section with such a key stays as well.
        let kept = |path: &Path| KEPT.iter().any(|kept| kept.iter().zip(path).all(|(a, b)| a == b));
        let mut free = paths(&self.tree);
        free.retain(|path| !kept(path) && !assumed(path));
        free.iter().try_for_each(|path| self.remove(path))
    }

    /// Keeps a change of a value if the document still shows it.
    fn try_change(&mut self, path: &[String], change: impl FnOnce(&mut Value)) -> Option<bool> {
        let mut candidate = self.tree.clone();
        let Some(value) = find(&mut candidate, path) else { return Some(false) };
        change(value);
        self.try_tree(candidate)
    }

    fn try_tree(&mut self, candidate: Table) -> Option<bool> {
        let shows = candidate != self.tree && (self.shows)(&candidate)?;
        if shows {
            self.tree = candidate;
        }
        Some(shows)
    }

    fn remove(&mut self, path: &[String]) -> Option<()> {
        let [parents @ .., key] = path else { return Some(()) };
        let mut candidate = self.tree.clone();
        let removed = match parents {
            [] => candidate.remove(key),
            _ => match find(&mut candidate, parents) {
                Some(Value::Table(table)) => table.remove(key),
                _ => None,
            },
        };
        if removed.is_some() {
            self.try_tree(candidate)?;
        }
        Some(())
    }

    fn reduce(&mut self, path: &[String]) -> Option<()> {
        match find(&mut self.tree, path).cloned() {
            Some(Value::Integer(number)) => {
                self.reduce_number(path, number as u64, |number| Value::Integer(number as i64))?;
            }
            Some(Value::String(text)) if text.ends_with('%') => {
                // Certainty is simpler than chance.
                self.try_change(path, |value| *value = "100%".into())?;
            }
            Some(Value::String(text)) => {
                if let Ok(ns) = parse_duration(&text) {
                    let text = |ms| Value::String(format!("{ms}ms"));
                    self.reduce_number(path, ns / MILLISECOND, text)?;
                }
            }
            Some(Value::Array(list)) => reduce_list(list, |rest| {
                self.try_change(path, |value| *value = Value::Array(rest.to_vec()))
            })?,
            Some(Value::Table(table)) => self.reduce_links(path, &table)?,
            _ => {}
        }
        Some(())
    }

    fn reduce_number(
        &mut self,
        path: &[String],
        most: u64,
        value: impl Fn(u64) -> Value,
    ) -> Option<()> {
        let mut shows = |number| self.try_change(path, |there| *there = value(number));
        for few in 0..most.min(FEW) {
            if shows(few)? {
                return Some(());
            }
        }
        let mut low = FEW;
        let mut high = most;
        while low < high {
            let middle = low + (high - low) / 2;
            if shows(middle)? { high = middle } else { low = middle + 1 }
        }
        Some(())
    }

    /// One direction of links in place of both.
    fn reduce_links(&mut self, path: &[String], table: &Table) -> Option<()> {
        if let Some(Value::Array(ends)) = table.get("between")
            && let [a, b] = &ends[..]
        {
            for (from, to) in [(a, b), (b, a)] {
                let mut table = table.clone();
                table.remove("between");
                table.extend([("from".into(), from.clone()), ("to".into(), to.clone())]);
                if self.try_change(path, |value| *value = Value::Table(table))? {
                    break;
                }
            }
        }
        Some(())
    }
}

/// Leaves out large pieces of a list, then smaller ones, then single elements, and begins again
/// until no element can be spared (Zeller and Hildebrandt, "Simplifying and isolating
/// failure-inducing input", TSE 2002, without the complements). `shows` says whether the rest is
/// enough, and keeps it then; `None` ends the search at once.
pub fn reduce_list<T: Clone>(
    mut list: Vec<T>,
    mut shows: impl FnMut(&[T]) -> Option<bool>,
) -> Option<()> {
    let mut piece = list.len();
    let mut shorter = false;
    while piece > 0 {
        let mut next = 0;
        while next < list.len() {
            let end = (next + piece).min(list.len());
            let rest = [&list[..next], &list[end..]].concat();
            if shows(&rest)? {
                list = rest;
                shorter = true;
            } else {
                next = end;
            }
        }
        (piece, shorter) = match piece {
            1 if shorter => (list.len(), false),
            1 => (0, false),
            _ => (piece.div_ceil(2), shorter),
        };
    }
    Some(())
}

fn find<'v>(tree: &'v mut Table, path: &[String]) -> Option<&'v mut Value> {
    let (first, rest) = path.split_first()?;
    rest.iter().try_fold(tree.get_mut(first)?, |value, step| match value {
        Value::Table(table) => table.get_mut(step),
        Value::Array(list) => list.get_mut(step.parse::<usize>().ok()?),
        _ => None,
    })
}

/// The paths of all values, outer ones first.
fn paths(tree: &Table) -> Vec<Path> {
    fn visit(value: &Value, path: Path, found: &mut Vec<Path>) {
        let inner = |step: String| [&path[..], &[step]].concat();
        found.push(path.clone());
        match value {
            Value::Table(table) => {
                table.iter().for_each(|(key, value)| visit(value, inner(key.clone()), found));
            }
            Value::Array(list) => {
                let items = list.iter().enumerate();
                items.for_each(|(place, value)| visit(value, inner(place.to_string()), found));
            }
            _ => {}
        }
    }
    let mut found = Vec::new();
    tree.iter().for_each(|(key, value)| visit(value, vec![key.clone()], &mut found));
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Shrinks a document for one round, and counts the trials.
    fn shrunk(text: &str, needed: impl Fn(&Table) -> bool) -> (String, u32) {
        let mut trials = 0;
        let mut shows = |tree: &Table| {
            trials += 1;
            Some(needed(tree))
        };
        let tree = text.parse().expect("it is TOML");
        let mut shrinker = TreeShrinker { tree, shows: &mut shows };
        shrinker.round();
        (shrinker.tree.to_string(), trials)
    }

    #[test]
    fn lists_keep_the_needed_elements_only() {
        let list = |length: u32| format!("fault = {:?}", (0..length).collect::<Vec<_>>());
        let has = |tree: &Table, number: i64| {
            let list = tree.get("fault").and_then(Value::as_array);
            list.is_some_and(|list| list.contains(&Value::Integer(number)))
        };
        let (left, trials) = shrunk(&list(200), |tree| has(tree, 17) && has(tree, 141));
        assert_eq!(left, "fault = [17, 141]\n");
        assert!(trials <= 100, "{trials} trials");
        let all = |tree: &Table| (0..5).all(|number| has(tree, number));
        assert_eq!(shrunk(&list(5), all).0, "fault = [0, 1, 2, 3, 4]\n");
        assert_eq!(shrunk(&list(7), |_| true).0, "");
    }

    #[test]
    fn a_search_that_is_over_asks_for_no_other_candidate() {
        let tree: Table = "fault = [1, 2, 3]\n[input]\ntake = 700".parse().expect("it is TOML");
        let mut answers = [Some(true), None].into_iter();
        let mut shows = |_: &Table| answers.next().expect("the search goes on");
        let mut shrinker = TreeShrinker { tree, shows: &mut shows };
        assert_eq!(shrinker.round(), None);
        assert_eq!(shrinker.tree.to_string(), "fault = []\n\n[input]\ntake = 700\n");
    }

    #[test]
    fn a_drift_and_a_grace_period_stay_as_they_are() {
        let text = "fault = [{ clock-drift.rate = '-1%' }, { process-stop.grace = '1s' }]";
        let has_both = |tree: &Table| {
            ["clock-drift", "process-stop"].iter().all(|kind| tree.to_string().contains(kind))
        };
        assert_eq!(shrunk(text, has_both).0, text.parse::<Table>().unwrap().to_string());
    }

    #[test]
    fn numbers_get_small_and_keys_without_effect_go() {
        let text = "input = { rate_per_s = 9, take = 700 }\nsizes = { tuple = 40 }\n\
                    fault = [{ for = \"99ms\", loss = { between = [\"a\", \"b\"], share = \"3%\" } }]";
        let needed = |tree: &Table| {
            let fault = || tree.get("fault")?.get(0)?.get("for")?.as_str();
            let take = || tree.get("input")?.get("take")?.as_integer();
            let ms = fault().and_then(|text| text.strip_suffix("ms")?.parse().ok());
            take().is_some_and(|take| take >= 45) && ms.is_some_and(|ms: u32| ms >= 3)
        };
        let (left, _) = shrunk(text, needed);
        assert_eq!(left, "[[fault]]\nfor = \"3ms\"\n\n[input]\ntake = 45\n");
        let one_way = |tree: &Table| tree.to_string().contains("to = \"a\"");
        let (left, _) = shrunk(text, one_way);
        assert!(left.contains("to = \"a\"") && !left.contains("between"), "{left}");
    }
}
