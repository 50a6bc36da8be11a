//! The result of an exploration, and the builder code that reproduces a failure.

use crate::Results;
use aftermath_record::record::{Record, Status};
use aftermath_record::success::{Completeness, decide};
use aftermath_record::words::{self, plural};
use aftermath_runner::explore::campaign::Outcome;
use aftermath_runner::explore::fault_search::{Example, Findings, Shrinking};
use aftermath_scenario::config::{self, FaultConfig, FaultPlace, Kept};
use aftermath_scenario::write_faults;
use aftermath_terminal::explain::explain;
use std::fmt;
use toml::{Table, Value};

/// What [`ServiceScenario::explore`](crate::ServiceScenario::explore) found. Printing it shows the
/// failures, or what was covered.
///
/// ```
/// # use aftermath_sim as aftermath;
/// fn print_failures(explored: &aftermath::Explored) {
///     for case in explored.cases().iter().filter(|it| it.status() == aftermath::Status::Broken) {
///         println!("{}", case.reproduction());
///     }
/// }
/// ```
#[derive(Clone, Debug)]
#[must_use = "call `assert_held`, or a failure goes unnoticed"]
pub struct Explored {
    cases: Vec<ExploredCase>,
    scenario: config::Scenario,
}

/// The exploration of one case under one variant.
#[derive(Clone, Debug)]
pub struct ExploredCase(Findings);

impl Explored {
    pub(crate) fn new(scenario: config::Scenario, findings: Vec<Findings>) -> Explored {
        Explored { cases: findings.into_iter().map(ExploredCase).collect(), scenario }
    }

    /// One result for each case and variant.
    pub fn cases(&self) -> &[ExploredCase] {
        &self.cases
    }

    /// Passes if no run broke a guarantee or an expectation, and prints what was covered.
    ///
    /// # Panics
    /// If a run is broken; the message has the shrunk failure, its diagram and the code that
    /// reproduces it. Also if no fault had an effect, if an inconclusive run may hide a violation,
    /// or if a mark was [never reached](ExploredCase::never_reached).
    #[track_caller]
    pub fn assert_held(&self) {
        let standings = self.cases.iter().map(|case| case.status().into());
        assert!(decide(Completeness::Whole, standings).is_ok(), "{self}");
        println!("{self}");
    }

    /// The [example](ExploredCase::example) of each case as ordinary results. With the package
    /// `aftermath-test`, their `write_report` draws the failures.
    pub fn examples(&self) -> Results {
        let services = self.cases.iter().map(|case| case.0.example.case.clone()).collect();
        let outcome = Outcome {
            records: self.cases.iter().map(|case| case.example().clone()).collect(),
            cases: self.cases.iter().map(|case| case.0.verdict.clone()).collect(),
            ..Outcome::default()
        };
        let lines = self.cases.iter().map(ExploredCase::reproduction);
        Results::new(config::Scenario { services, ..self.scenario.clone() }, outcome)
            .with_replays(lines)
    }
}

impl ExploredCase {
    /// Broken if a run was. Inconclusive if no run tested anything, if one may hide a violation, or
    /// if a mark was [never reached](Self::never_reached).
    pub fn status(&self) -> Status {
        self.0.verdict.status
    }

    /// The number of runs with faults, up to and including the failure.
    pub fn runs(&self) -> usize {
        self.0.coverage.runs
    }

    /// The marks of [`System::must_reach`](crate::System::must_reach) and
    /// [`Host::sometimes`](crate::Host::sometimes) that no run with faults has set.
    pub fn never_reached(&self) -> Vec<&str> {
        let marks = self.0.coverage.marks.iter();
        marks.filter(|(_, runs)| **runs == 0).map(|(mark, _)| mark.as_str()).collect()
    }

    /// The shrunk failure; else the first run that may hide one; else the first run that held.
    pub fn example(&self) -> &Record {
        &self.0.example.record
    }

    /// The builder calls that repeat the [example](Self::example), in place of `explore`.
    pub fn reproduction(&self) -> String {
        let Example { case, record, .. } = &self.0.example;
        let config = &case.config;
        let seed = record.run.seed;
        let variant = config.variant.map(|variant| format!(".variants(&[{variant:?}])"));
        let faults: String = config.faults.iter().map(fault_call).collect();
        let variant = variant.unwrap_or_default();
        let inputs = only_call(&config.kept);
        format!("{variant}.seeds({seed}..{}){inputs}{faults}.run()", seed + 1)
    }

    /// A scenario file that repeats the [example](Self::example), for the command line.
    pub fn scenario_file(&self) -> String {
        self.0.example.file()
    }
}

fn only_call(kept: &Kept) -> String {
    let ranges = kept.as_ranges();
    if ranges.is_empty() { String::new() } else { format!(".only({ranges:?})") }
}

/// A call of `fault` or `fault_with`, which need no imports.
fn fault_call(fault: &FaultConfig) -> String {
    let kind = fault.settings.entry().name;
    let file: Table = write_faults(std::slice::from_ref(fault)).parse().expect("it is TOML");
    let keys = &file["fault"][0];
    let text = |key: &str| match keys.get(key) {
        Some(Value::String(text)) => text.clone(),
        other => other.map(Value::to_string).unwrap_or_default(),
    };
    let [from, to] = fault
        .place
        .ends()
        .map(|ends| ends.iter().map(|end| end.operator.as_str()).collect::<Vec<_>>().join(", "));
    let place = match &fault.place {
        FaultPlace::Nodes { node } => node.as_slice()[0].operator.clone(),
        link if link.is_both_ways() => format!("{from} <-> {to}"),
        _ => format!("{from} -> {to}"),
    };
    let settings = keys[kind].as_table().into_iter().flatten();
    let settings =
        settings.filter(|(key, _)| !["node", "between", "from", "to"].contains(&&***key));
    let settings: Vec<_> = settings.map(|(key, value)| format!("{key} = {value}")).collect();
    let at = if fault.settings.effect().starts_with_run() { "0s".to_string() } else { text("at") };
    let arguments = format!("{kind:?}, {place:?}, {at:?}, {:?}", text("for"));
    if settings.is_empty() {
        format!(".fault({arguments})")
    } else {
        format!(".fault_with({arguments}, {:?})", settings.join(", "))
    }
}

impl fmt::Display for Explored {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cases: Vec<String> = self.cases.iter().map(ToString::to_string).collect();
        f.write_str(&cases.join("\n"))?;
        if self.cases.iter().any(|case| case.status() == Status::Held) {
            f.write_str(&self.scenario.note_lines())?;
        }
        Ok(())
    }
}

impl fmt::Display for ExploredCase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Findings { verdict, coverage, example } = &self.0;
        let name = verdict.name();
        let status = words::status(verdict.status);
        write!(f, "{}: case {} under {}: {status}", name.scenario, name.case, name.strategy)?;
        match (coverage.runs, example.record.status) {
            (0, _) => writeln!(f, " without any fault")?,
            (runs, Status::Broken) => writeln!(f, " in run {runs}")?,
            _ => write!(f, "\n{}", indented(&coverage.to_string()))?,
        }
        for check in verdict.checks.iter().filter(|check| !check.held) {
            writeln!(f, "  {}", words::failed_check(check))?;
        }
        if verdict.status == Status::Held || example.record.status == Status::Held {
            return Ok(());
        }
        let explanation = explain(&example.record);
        let lines = [explanation.reasons, explanation.evidence, explanation.faults].concat();
        f.write_str(&indented(&lines.join("\n")))?;
        if let Some(Shrinking { faults_before, runs, is_smallest }) = example.shrinking {
            let config = &example.case.config;
            let all = config.input.tuples();
            let kept = example.record.inputs;
            let inputs = kept.map(|kept| format!(" and {kept} of {}", plural(all, "input")));
            writeln!(
                f,
                "  shrunk to {} of {}{} in {}{}",
                config.faults.len(),
                plural(faults_before as u64, "fault"),
                inputs.unwrap_or_default(),
                plural(runs.into(), "run"),
                if is_smallest { "" } else { "; raise `shrink_runs` to go further" }
            )?;
            if kept.is_some_and(|kept| kept < all) {
                writeln!(f, "  the inputs that `only` keeps are numbered from 0 again")?;
            }
        }
        if !example.diagram.is_empty() {
            write!(f, "\n{}", example.diagram)?;
        }
        writeln!(f, "\nTo reproduce it, replace `.explore(..)` with:\n  {}", self.reproduction())?;
        writeln!(f, "\nOr `replay` this scenario with a program that contains your service")?;
        write!(f, "(see docs/service-reference.md):\n{}", indented(&self.scenario_file()))
    }
}

fn indented(text: &str) -> String {
    text.lines().map(|line| format!("{}\n", format!("  {line}").trim_end())).collect()
}
