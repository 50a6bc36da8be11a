//! `aftermath list`: everything that can be named in a scenario, from the lists themselves, and
//! what this machine lacks and has cached.

use super::args::{ListArgs, What};
use super::cache;
use super::exit::Exit;
use super::output::{UsageError, harmless, print_all, print_data, wrong};
use crate::baseline;
use aftermath_core::Registry;
use aftermath_core::faults::{self, FaultEntry};
use aftermath_record::measure::{SHORT_NAMES, ShortName, title};
use aftermath_scenario::config::Quantity;
use aftermath_scenario::formulas;
use aftermath_scenario::help::{self, KeyHelp};
use aftermath_scenario::recipes::{self, Recipe};
use aftermath_scenario::schema::Schema;
use aftermath_systems::options::{OptionDoc, OptionKind};
use aftermath_systems::points::{By, Point};
use aftermath_systems::strategies::StrategyEntry;
use aftermath_systems::{pipelines, planted_bugs};
use clap::ValueEnum;
use std::io::IsTerminal;
use std::path::Path;

/// Prints the lists.
pub fn list(args: &ListArgs, registry: &Registry) -> Result<Exit, UsageError> {
    if args.clear {
        if args.what != Some(What::Cache) || args.key.is_some() {
            return Err(wrong(
                "only the whole cache can be cleared: `aftermath list cache --clear`",
            ));
        }
        return Ok(print_all(&cache::clear().map_err(wrong)?));
    }
    if let Some(wanted) = &args.key {
        let found = match args.what {
            Some(What::Keys) => help::find(wanted, &Schema::new(registry))
                .map(|keys| keys.iter().map(|key| format!("{key}\n")).collect()),
            Some(What::Servers) => recipes::built_in(wanted).map(str::to_string),
            _ => {
                return Err(wrong(
                    "only scenario keys and servers can be looked up by name: `aftermath list keys \
                     KEY`, `aftermath list servers NAME`",
                ));
            }
        };
        let found = found.map_err(|problem| {
            wrong(format!("{}; {}", problem.message, problem.help.unwrap_or_default()))
        })?;
        // A recipe is saved as a file, which a wrapped line would break.
        let print = if args.what == Some(What::Servers) { print_data } else { print_all };
        return Ok(print(&found));
    }
    if args.what == Some(What::Machine) {
        return Ok(print_all(&machine(registry)?));
    }
    if args.what == Some(What::Cache) {
        return Ok(print_all(&harmless(&cache::describe())));
    }
    let text = text(args.what, std::io::stdout().is_terminal(), registry);
    Ok(print_all(&format!("{}\n", text.trim_end())))
}

/// Checks this machine for a sweep in the working directory. What it lacks is an error, so that a
/// script can ask.
fn machine(registry: &Registry) -> Result<String, UsageError> {
    let Some(check) = registry.machine_check() else {
        return Err(wrong(
            "this program cannot run applications or clusters; they need Linux, and a build with \
             the default features",
        ));
    };
    check(Path::new(".")).map_err(wrong)
}

/// The list that was asked for. Without a choice, a person at a terminal gets the index, because all
/// lists together are too long to read. A pipe gets all of them, because scripts search it for names.
fn text(what: Option<What>, is_terminal: bool, registry: &Registry) -> String {
    match what {
        None if is_terminal => index(),
        _ => listed(what.unwrap_or(What::All), registry),
    }
}

/// The names of the lists, with one line about each.
fn index() -> String {
    let mut lines = Vec::new();
    for list in What::value_variants().iter().filter_map(What::to_possible_value) {
        let summary = list.get_help().expect("every list has a doc comment");
        lines.push(format!("  {:<12}  {summary}", list.get_name()));
    }
    section("`aftermath list NAME` prints one of these lists:", lines)
        + "`aftermath list keys timing` prints one table of keys, or one key."
}

/// The text of one list: one or more sections.
fn listed(what: What, registry: &Registry) -> String {
    match what {
        What::Strategies => {
            let strategies = registry.iter();
            let lines =
                strategies.flat_map(|entry| described(entry.name, entry.summary, entry.options));
            section("Strategies", lines.collect())
        }
        What::Services => section("Services", services(registry)),
        What::Engines => {
            section("Engines: message queues, as real processes or simulated", engines(registry))
        }
        What::Servers => {
            section("Servers: `aftermath list servers NAME` prints a recipe", servers())
        }
        What::Pipelines => {
            let pipelines = pipelines::ALL.iter();
            let lines =
                pipelines.flat_map(|entry| described(entry.name, entry.summary, entry.options));
            section("Pipelines", lines.collect())
        }
        What::Operators => {
            let kinds = registry.operators().iter();
            let lines = kinds.flat_map(|kind| described(kind.name, kind.summary, kind.options));
            section("Operator kinds for [pipeline.operators]", lines.collect())
        }
        What::Faults => section("Faults", faults::ALL.iter().flat_map(fault).collect()),
        What::Quantities => quantities(),
        What::Formulas => {
            let formulas = formulas::ALL.iter().map(|formula| line(formula.name, formula.doc));
            let symbols = formulas::SYMBOLS.iter().map(|(symbol, doc)| line(symbol, doc));
            section("Formulas that expectations can compare with", formulas.collect())
                + &section("Symbols in formulas", symbols.collect())
        }
        What::PlantedBugs => {
            let bugs = planted_bugs::ALL.iter().map(|bug| line(bug.name, bug.summary));
            section("Planted bugs: deliberately incorrect variants", bugs.collect())
        }
        What::Points => {
            let lines = registry.iter().flat_map(points);
            section("Protocol points at which a fault can be injected", lines.collect())
        }
        What::Keys => {
            let keys = Schema::new(registry).help();
            let lines = keys.iter().map(KeyHelp::to_string);
            section("Keys of a scenario: N is a number, NAME a name", lines.collect())
        }
        // These differ between machines, so they are no part of `all`.
        What::Machine | What::Cache => String::new(),
        What::All => {
            let lists = What::value_variants().iter().filter(|list| **list != What::All);
            lists.map(|list| listed(*list, registry)).collect()
        }
    }
}

/// A title with its lines, and an empty line after them.
fn section(title: &str, lines: Vec<String>) -> String {
    format!("{title}\n{}\n\n", lines.join("\n"))
}

fn services(registry: &Registry) -> Vec<String> {
    let mut lines = Vec::new();
    for service in registry.services() {
        let summary = match service.variants {
            [] => service.summary.to_string(),
            variants => format!("{} (variants: {})", service.summary, variants.join(", ")),
        };
        lines.extend(described(service.name, &summary, service.hosts.options()));
    }
    if lines.is_empty() {
        lines.push(
            "  none: register services in your own program; see docs/service-reference.md".into(),
        );
    }
    lines
}

fn engines(registry: &Registry) -> Vec<String> {
    let mut lines = Vec::new();
    for engine in registry.engines() {
        lines.extend(described(engine.name, engine.summary, engine.options));
    }
    if lines.is_empty() {
        lines.push("  none: this build has no engine support, or is not for Linux".into());
    }
    lines
}

fn servers() -> Vec<String> {
    let mut lines = Vec::new();
    for (name, text) in recipes::BUILT_IN {
        let recipe = Recipe::parse(name, text).expect("the built-in recipes are valid");
        lines.push(line(name, &recipe.about));
    }
    lines
}

/// A kind of fault with its settings.
fn fault(fault: &'static FaultEntry) -> Vec<String> {
    let (summary, settings) = help::described(fault);
    let mut lines = vec![line(fault.name, &summary)];
    for key in &settings {
        lines.push(format!("      {} = {}{}: {}", key.path, key.takes, key.default, key.doc));
    }
    lines
}

fn quantities() -> String {
    let short = SHORT_NAMES.iter().map(short_name);
    let measured = Quantity::ALL.iter().map(|known| line(known.name(), known.meaning()));
    let of_budgets = baseline::of_causes().map(|name| format!("  {name}"));
    section("Short names, accepted wherever a quantity is", short.collect())
        + &section("Quantities that expectations and budgets can use", measured.collect())
        + &section("More quantities that budgets can use", of_budgets.collect())
}

fn short_name(short: &ShortName) -> String {
    let mut meaning = format!("{}: {}", title(short.of_streams), short.of_streams.name());
    if short.of_histories != short.of_streams {
        meaning += &format!("; under a workload, {}", short.of_histories.name());
    }
    line(short.name, &meaning)
}

/// The points of a strategy.
fn points(entry: &StrategyEntry) -> Vec<String> {
    let point = |point: &Point| {
        let by = match point.by {
            By::Replicas => "",
            By::Coordinator => " (coordinator)",
        };
        format!("    {:<25}  {}{by}", point.name, point.summary)
    };
    [format!("  {}", entry.name)].into_iter().chain(entry.points().map(point)).collect()
}

fn line(name: &str, summary: &str) -> String {
    format!("  {name:<27}  {summary}")
}

fn described(name: &str, summary: &str, options: &[OptionDoc]) -> Vec<String> {
    let option = |doc: &OptionDoc| {
        let values = match doc.kind {
            OptionKind::Choice(words) => words.join(" | "),
            OptionKind::Duration => "a duration".into(),
            OptionKind::Number(least, most) => format!("{least} to {most}"),
            OptionKind::Percent => "a percentage such as 2.5%".into(),
        };
        let default = if doc.default.is_empty() { "not set" } else { doc.default };
        format!("      {} = {values} (default {default}): {}", doc.name, doc.doc)
    };
    [line(name, summary)].into_iter().chain(options.iter().map(option)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_terminal_gets_an_index_of_one_screen_unless_it_names_a_list() {
        let registry = Registry::built_in();
        let index = text(None, true, &registry);
        assert!(
            index.lines().count() < 24 && index.lines().all(|line| line.len() <= 80),
            "{index}"
        );
        for name in ["strategies", "planted-bugs", "keys", "all"] {
            assert!(index.contains(&format!("\n  {name} ")), "{index}");
        }
        assert!(text(Some(What::Strategies), true, &registry).contains("passive-standby"));
    }
}
