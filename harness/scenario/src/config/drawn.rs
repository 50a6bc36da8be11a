//! A case whose seeds draw some of its settings.

use super::{Case, RunConfig};
use std::sync::OnceLock;

use std::collections::BTreeMap;
use std::fmt::Debug;

/// The settings that each seed draws.
pub trait Draws<Config = RunConfig>: Debug + Send + Sync {
    /// The case with the first value of each setting.
    fn first(&self) -> &Config;

    /// The configuration of a seed, and its settings as tables `[draw]` and `[case.draw]` with
    /// one value each. One that is not `useful` is drawn again, a few times.
    fn of_seed(&self, seed: u64, useful: &dyn Fn(&Config) -> bool) -> (Config, String);

    /// The settings with all their values: the lines of a table `[draw]`.
    fn lines(&self) -> Vec<String>;

    /// Where [`case_setting`](crate::case_setting) keeps its result, which every record repeats.
    fn setting(&self) -> &OnceLock<BTreeMap<String, Vec<String>>>;

    /// The keys of the settings.
    fn keys(&self) -> Vec<&str>;

    /// Whether the scenario has `all = true`.
    fn draws_all(&self) -> bool {
        false
    }

    /// Whether the scenario leaves the setting at this path to `all = true`. Then its value in
    /// [`Draws::first`] says nothing about a run.
    fn is_open(&self, _path: &str) -> bool {
        false
    }
}

impl Case {
    /// The options that the scenario gave its strategies and that no seed draws.
    pub fn fixed_options(&self) -> BTreeMap<String, String> {
        let Some(draws) = &self.draws else { return self.config.all_given() };
        let first = draws.first();
        let mut given = first.all_given();
        given.retain(|option, _| {
            // In a mixture the operator stands before the name.
            let (operator, name) = option.split_once('.').unwrap_or(("", option));
            let strategy = first.strategy_of(operator).0.name;
            let is_drawn = |key: &str| match key.split('.').collect::<Vec<_>>()[..] {
                ["mixture", ..] => !operator.is_empty(),
                ["strategy"] => true,
                ["strategy", .., last] => last == name || last == strategy,
                _ => false,
            };
            !draws.keys().into_iter().any(is_drawn)
        });
        given
    }
}
