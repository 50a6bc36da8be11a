//! What `aftermath check` found: its text for the terminal, its part of the report, and whether
//! it passes.

use crate::baseline::{Baseline, Budget, Change, Compared, Digest, Effect, FailOn, Rows, compare};
use crate::cli::args::CheckArgs;
use crate::cli::output::harmless;
use aftermath_record::frontier::is_of_outage;
use aftermath_record::record::{CaseName, CaseResult, Record, Status};
use aftermath_record::success::{Completeness, NoPass, PassDecision, Standing, decide};
use aftermath_record::summary::{BaselineChanges, BaselineCheck, Section};
use aftermath_record::words::{failed_check, plural, run_name, status, untimed_work};
use aftermath_runner::explore::campaign::Outcome;
use aftermath_terminal::untimed::INPUT_TOO_SHORT;
use std::collections::BTreeSet;

pub struct Findings {
    /// Empty if the check passed and nothing has changed.
    pub text: String,
    pub check: BaselineCheck,
    pub decision: PassDecision,
}

impl Findings {
    /// `asked` says whether a case of the baseline should have run.
    pub fn of(
        args: &CheckArgs,
        outcome: &Outcome,
        baseline: &Baseline,
        now: &Rows,
        asked: &dyn Fn(&CaseName) -> bool,
    ) -> Findings {
        let mut findings = Findings {
            text: String::new(),
            check: BaselineCheck { failure: None, wrong: Vec::new(), changes: None },
            decision: Err(NoPass::Untested),
        };
        let mut failures = Vec::from_iter(findings.add_broken(outcome));
        failures.extend(findings.add_budgets(args, baseline, now));
        let mut advice = Vec::new();
        let mut saturated = None;
        if args.fail_on == FailOn::Budget && !args.bless {
            failures.extend(findings.add_unbudgeted(baseline, now, asked));
        } else {
            // Blessing accepts tolerated changes too, so it shows them for what they are.
            let tolerances = if args.bless { &[][..] } else { &args.tolerance[..] };
            let before = &baseline.rows;
            let changes = compare(&Compared { before, now, asked, tolerances });
            let fail_on = if args.bless { FailOn::Budget } else { args.fail_on };
            let digest = Digest { before, now, changes: &changes, fail_on };
            findings.add_changes(&digest, args);
            failures.extend(digest.failures());
            if !args.bless {
                saturated = findings.add_saturated(&changes);
            }
            if digest.has_quantities() && !args.details && !args.bless {
                advice.push("--details lists every change");
            }
            if changes.iter().any(|change| change.effect > Effect::Note) && !args.bless {
                advice.push("--bless accepts the new values");
            }
        }
        let inconclusive = findings.add_inconclusive(args, outcome).or(saturated);
        findings.conclude(&outcome.cases, &failures, inconclusive, &advice);
        findings
    }

    /// Adds the broken cases. Returns their count in words, if there are any.
    fn add_broken(&mut self, outcome: &Outcome) -> Option<String> {
        let mut count = 0;
        for case in outcome.cases.iter().filter(|case| case.status == Status::Broken) {
            count += 1;
            let (reason, replay) = why_broken(case, &outcome.records);
            let mut line = format!("{}: broken: {reason}", case.name());
            self.print(&line, 0);
            if let Some(replay) = replay {
                // A command to copy stays in one line.
                let replay = format!("  replay: {replay}");
                self.text += &harmless(&format!("{replay}\n"));
                line += &format!("\n{replay}");
            }
            self.check.wrong.push(line);
        }
        counted(count, "broken")
    }

    /// The same for exceeded budgets.
    fn add_budgets(&mut self, args: &CheckArgs, baseline: &Baseline, now: &Rows) -> Option<String> {
        let mut count = 0;
        for (name, row) in now {
            let about = baseline.budgets.iter().filter(|budget| budget.is_about(name));
            let limits_outage = about.clone().filter_map(Budget::quantity).any(is_of_outage);
            // Blessing makes all steps count from now on.
            let stored = if args.bless { None } else { baseline.rows.get(name) };
            let mut exceeded: Vec<_> =
                about.filter_map(|budget| budget.exceeded_since(name, row, stored)).collect();
            if limits_outage && row.noise.is_cut_short {
                exceeded.push(format!("{name}: no budget of a time is met: {INPUT_TOO_SHORT}"));
            }
            count += usize::from(!exceeded.is_empty());
            exceeded.into_iter().for_each(|line| self.add_wrong(line));
            if let (Some(ns), true) = (row.untimed_work_ns(), limits_outage) {
                self.print(&format!("{name}: {}", untimed_work(ns, true)), 0);
            }
        }
        counted(count, "over budget")
    }

    /// The same for cases that have a budget and are gone, which only a comparison would notice
    /// otherwise. Cases without a budget get a note.
    fn add_unbudgeted(
        &mut self,
        baseline: &Baseline,
        now: &Rows,
        asked: &dyn Fn(&CaseName) -> bool,
    ) -> Option<String> {
        let has_budget = |name: &CaseName| baseline.budgets.iter().any(|it| it.is_about(name));
        let is_gone = |name: &&CaseName| !now.contains_key(name) && asked(name) && has_budget(name);
        let gone: Vec<&CaseName> = baseline.rows.keys().filter(is_gone).collect();
        for name in &gone {
            self.add_wrong(format!("{name}: gone: it has a budget and was not run"));
        }
        let free = now.keys().filter(|name| !has_budget(name)).count();
        if free > 0 {
            let all = plural(now.len() as u64, "case");
            self.print(&format!("no budget applies to {free} of {all}"), 0);
        }
        counted(gone.len(), "gone")
    }

    fn add_wrong(&mut self, line: String) {
        self.print(&line, 0);
        self.check.wrong.push(line);
    }

    fn add_changes(&mut self, digest: &Digest, args: &CheckArgs) {
        let brief = digest.brief();
        let printed = if args.details { digest.detailed() } else { brief.clone() };
        let mut is_apart = false;
        for Section { title, lines } in &printed {
            if is_apart || !lines.is_empty() {
                self.skip_line();
            }
            is_apart = !lines.is_empty();
            self.print(title, 0);
            lines.iter().for_each(|line| self.print(line, 2));
        }
        let failing = digest.changes.iter().filter(|change| digest.fail_on.fails(change.effect));
        let is_exact = args.fail_on != FailOn::Regression;
        self.check.changes = Some(BaselineChanges {
            condition: if is_exact { "nothing has changed" } else { "nothing is worse" },
            digest: brief,
            all: digest.lines(),
            failing: failing.map(Change::to_string).collect(),
        });
    }

    /// Adds the cases whose times cannot be compared. Returns their count in words.
    fn add_saturated(&mut self, changes: &[Change]) -> Option<String> {
        let saturated = changes.iter().filter(|change| change.effect == Effect::Saturated);
        let cases: BTreeSet<&CaseName> = saturated.filter_map(|it| it.case.as_ref()).collect();
        for case in &cases {
            self.add_wrong(format!(
                "{case}: inconclusive: the inputs keep the job's cores almost fully busy, so noise \
                 in its CPU time can change its times by any factor; send the inputs more slowly, \
                 or use a faster machine, and bless again"
            ));
        }
        counted(cases.len(), "inconclusive")
    }

    /// Adds the inconclusive cases that no baseline makes up for: a demanded guarantee must be
    /// shown, and a run that tested nothing keeps any budget. Returns their count in words.
    fn add_inconclusive(&mut self, args: &CheckArgs, outcome: &Outcome) -> Option<String> {
        let why = match args.demand.guarantee {
            Some(demanded) => format!("{} was demanded and not shown", demanded.name()),
            None if args.fail_on == FailOn::Budget => "`aftermath run` says why".to_string(),
            None => return self.add_unobserved(outcome),
        };
        for case in outcome.cases.iter().filter(|case| case.status == Status::Held) {
            if let Some(idle) =
                case.runs.get(status(Status::Inconclusive)).filter(|runs| **runs > 0)
            {
                let runs = plural(case.runs.values().sum(), "run");
                self.print(&format!("{}: {idle} of {runs} tested nothing", case.name()), 0);
            }
        }
        let mut count = 0;
        for case in outcome.cases.iter().filter(|case| case.status == Status::Inconclusive) {
            count += 1;
            self.add_wrong(format!("{}: inconclusive: {why}", case.name()));
        }
        counted(count, "inconclusive")
    }

    /// Adds the inconclusive cases of clusters. Nothing tries a cluster before its runs, so one that
    /// cannot start would otherwise match its baseline and pass.
    fn add_unobserved(&mut self, outcome: &Outcome) -> Option<String> {
        let mut count = 0;
        for case in outcome.cases.iter().filter(|case| case.status == Status::Inconclusive) {
            let mut runs = outcome
                .records
                .iter()
                .filter(|record| record.run.is_real() && record.run.case_name() == case.name());
            if let Some(run) = runs.find(|record| record.status == Status::Inconclusive) {
                count += 1;
                self.add_wrong(format!(
                    "{}: inconclusive: {}",
                    case.name(),
                    run.reasons.join("; ")
                ));
            }
        }
        counted(count, "inconclusive")
    }

    /// Decides whether the check passes, and adds the last lines.
    fn conclude(
        &mut self,
        cases: &[CaseResult],
        failures: &[String],
        mut inconclusive: Option<String>,
        advice: &[&str],
    ) {
        // The baseline is an expectation, which a case without a claim can meet too. An inconclusive
        // case that no line above has objected to was blessed as such, and shows nothing.
        let of_cases = cases.iter().map(|case| match case.status {
            Status::Held | Status::NotCovered => Standing::Held,
            Status::Inconclusive => Standing::Neutral,
            Status::Broken => Standing::Broken,
        });
        let failed = failures.iter().map(|_| Standing::Broken);
        let open = inconclusive.iter().map(|_| Standing::Inconclusive);
        self.decision = decide(Completeness::Whole, of_cases.chain(failed).chain(open));
        if self.decision == Err(NoPass::NothingHeld) {
            inconclusive = Some("every case is inconclusive; `aftermath run` says why".to_string());
        }
        let reasons = failures.iter().cloned().chain(inconclusive);
        self.check.failure = reasons.reduce(|a, b| format!("{a}, {b}"));
        let verdict = match &self.check.failure {
            Some(failure) => format!("check failed: {failure}"),
            None if advice.is_empty() => return,
            None => "check passed".to_string(),
        };
        self.skip_line();
        self.print(&verdict, 0);
        if !advice.is_empty() {
            self.print(&advice.join("; "), 0);
        }
    }

    fn skip_line(&mut self) {
        if !self.text.is_empty() {
            self.text.push('\n');
        }
    }

    fn print(&mut self, line: &str, indent: usize) {
        self.text += &format!("{:indent$}{}\n", "", harmless(line).replace('\n', " "));
    }
}

/// "2 cases broken"; `None` for none.
fn counted(count: usize, state: &str) -> Option<String> {
    (count > 0).then(|| format!("{} {state}", plural(count as u64, "case")))
}

/// Why a case is broken, and the command that repeats its first broken run.
fn why_broken<'a>(case: &CaseResult, records: &'a [Record]) -> (String, Option<&'a str>) {
    if let Some(check) = case.checks.iter().find(|check| !check.held) {
        return (failed_check(check), None);
    }
    let name = case.name();
    let own = |record: &&Record| record.run.case_name() == name && !record.reasons.is_empty();
    // Where a broken run is expected, one that is not is what breaks the case.
    let runs = || records.iter().filter(own);
    match runs().find(|record| record.status == Status::Broken).or(runs().next()) {
        Some(run) => (format!("{} ({})", run.reasons[0], run_name(&run.run)), Some(&run.replay)),
        None => ("not as the case expects".to_string(), None),
    }
}
