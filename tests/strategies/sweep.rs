//! A sweep lets a machine fail at every protocol point. It leaves out no point. A run that it ends
//! early has the verdict of the whole run. Honest strategies break no claim, and a planted bug is
//! found.

use crate::support::{SMALL, Scratch, aftermath, case, load, parse, run_one, text_of};
use aftermath_harness::sweep::cells;
use aftermath_record::record::Status;
use aftermath_scenario::config::Case;
use aftermath_streams::sweep::{KILLS, Lengths, Sweep, SweepContext, Swept, SweptRun, victims};
use aftermath_streams::world::run::RunLog;
use std::sync::atomic::AtomicBool;

/// Durations of the failures.
const LENGTHS: Lengths = Lengths { first_ns: 40_000_000, last_ns: 40_000_000 };

fn sweep_of<'a>(case: &'a Case) -> Sweep<'a> {
    Sweep {
        case,
        seed: 1,
        lengths: LENGTHS,
        audit_millionths: 0,
        limit: None,
        pairs: None,
        jobs: 2,
        has_demand: true,
    }
}

fn swept(sweep: &Sweep) -> Swept {
    sweep.run(&AtomicBool::new(false), &|| {})
}

/// Asserts that every failure has a verdict, and that repeating audited runs in full gave the same
/// verdicts. Returns the number of broken claims.
#[track_caller]
fn sound(label: &str, swept: &Swept) -> usize {
    let points = &swept.points;
    let name = |point: usize| points.kinds[points.list[point].kind].to_string();
    for found in &swept.found {
        assert!(
            found.verdict.is_some() || found.late,
            "{label}: {:?} never struck",
            found.failures
        );
        if let Some(Some(how)) = &found.audit {
            panic!("{label}: {:?}, {}\n{how}", found.failures, name(found.point));
        }
    }
    let verdicts = swept.found.iter().filter_map(|found| found.verdict.as_ref());
    verdicts.filter(|verdict| verdict.status == Status::Broken).count()
}

/// The number of places between two effects, counted in a trace.
fn places(log: &RunLog) -> usize {
    let victims = victims(&log.plan.systems);
    let traces = victims.iter().filter_map(|node| log.nodes[node.index()].log.trace.as_ref());
    traces.flatten().map(|event| event.effects.len() + 1).sum()
}

#[test]
#[ignore = "gate"]
fn every_place_of_the_fault_free_run_is_swept_once_in_each_way() {
    let scenario = load("scenarios/sweep.toml");
    for case in &scenario.cases {
        let config = &case.config;
        let context = SweepContext::new(config, 0, LENGTHS);
        let predicted = places(&run_one(config, 0, true));
        assert_eq!(context.points.list.len(), predicted, "{}", config.label());
        assert!(predicted > 4_000, "{}: {predicted}", config.label());
    }
    let scenario = parse(SMALL, "scenarios/small.toml");
    for case in &scenario.cases {
        let swept = swept(&sweep_of(case));
        assert_eq!(swept.points.list.len(), places(&run_one(&case.config, 1, true)));
        let own = swept.points.list.len() - swept.merged;
        assert_eq!(swept.found.len(), KILLS * own, "{}", case.config.label());
        // Places with the same result as the one before are counted too.
        let gathered = cells(&swept, ("small", "base", "any"));
        let runs: u64 = gathered.iter().map(|gathered| gathered.cell.tally.runs()).sum();
        let late = swept.found.iter().filter(|found| found.late).count();
        assert!(late < 100, "{late}");
        assert!(runs as usize <= KILLS * swept.points.list.len());
        assert!(runs as usize + 2 * late >= KILLS * swept.points.list.len());
        assert_eq!(sound(&case.config.label(), &swept), 0, "{}", case.config.label());
    }
}

/// A stream that is long enough for the memory check after early failures, and short enough to try
/// all places.
fn lasting() -> String {
    let longer = SMALL.replace("tuples = 300", "tuples = 600").replace("\"50ms\"", "\"20ms\"");
    longer.replace("rate_per_s = 1000", "rate_per_s = 500")
}

#[test]
fn wrong_outputs_still_on_the_wire_count_when_a_run_is_ended_early() {
    let window = "strategies = [\"amnesia\"]\n[protection]\ndedup = \"off\"\n[sink]\nreads = \"every-write\"\n";
    let text = format!("{window}{}", lasting().replace("count\"]", "window\"]"));
    let text = text.replace("keyed-count\"", "window\"\noptions = { span = \"20ms\" }");
    let scenario = parse(&text.replace("{ count = ", "{ window = "), "scenarios/window.toml");
    let sweep = sweep_of(&scenario.cases[0]);
    let swept = swept(&Sweep { audit_millionths: 1_000_000, limit: Some(40), ..sweep });
    assert_eq!(sound("window", &swept), 0);
    let wrong =
        |found: &&SweptRun| found.early && found.verdict.as_ref().is_some_and(|v| v.wrong > 0);
    assert!(swept.found.iter().filter(wrong).count() > 20);
}

/// After the recovery, one commit of the buggy sink ends with an older output than it began with.
#[test]
fn duplicates_of_a_later_commit_count_when_a_run_is_ended_early() {
    let text = format!("plant = \"open-transaction-kept\"\n{}", text_of("scenarios/sweep.toml"));
    let scenario = parse(&text, "scenarios/sweep.toml");
    let sweep = sweep_of(case(&scenario, "two coordinators", "checkpoint-rollback"));
    let swept = swept(&Sweep { seed: 0, audit_millionths: 1_000_000, limit: Some(100), ..sweep });
    assert!(sound("kept", &swept) > 0);
}

#[test]
fn a_place_that_is_the_same_as_the_one_before_has_its_verdict() {
    let scenario = parse(SMALL, "scenarios/small.toml");
    for case in &scenario.cases {
        let mut context = SweepContext::new(&case.config, 1, LENGTHS);
        let same = |nth: &usize| context.points.list[*nth].same_as_before;
        let merged: Vec<usize> = (0..context.points.list.len()).filter(same).collect();
        assert!(!merged.is_empty(), "{}", case.config.label());
        for nth in merged.into_iter().step_by(5) {
            let [before, here] = [nth - 1, nth].map(|nth| {
                let point = context.points.list[nth];
                let mut base_run = context.base_run();
                base_run.advance_to(&context.plan, &point);
                let failure = aftermath_streams::sweep::Failure { address: point.address, kind: 1 };
                context.arm(&mut base_run.world, failure, false);
                context.run(base_run, 1).verdict
            });
            assert!(here.is_some() && before == here, "{}, {nth}", case.config.label());
        }
    }
}

#[test]
fn a_planted_bug_is_found_and_shown_alone() {
    let scratch = Scratch::new("planted");
    let text =
        format!("plant = \"resend-one-too-late\"\nstrategies = [\"passive-standby\"]\n{SMALL}");
    let path = scratch.at("planted.toml");
    std::fs::write(&path, text).expect("the file can be written");
    let out = scratch.at("out");
    let ran = aftermath(&["sweep", &path, "--limit", "60", "--out", &out]).exits(1);
    assert!(ran.stdout.starts_with("passive-standby is broken in case"), "{}", ran.stdout);
    assert!(ran.stdout.contains("✕ #1 the primary of count crashed at"), "{}", ran.stdout);
    let command = ran.stdout.lines().find_map(|line| line.trim().strip_prefix("aftermath run "));
    let shown = command.expect("the output has a replay command");
    let alone = aftermath(&["run", shown, "--out", &scratch.at("alone")]).exits(1);
    assert!(alone.stdout.contains("GUARANTEE BROKEN"), "{}", alone.stdout);
}

#[test]
fn runs_that_break_in_one_way_are_one_finding_with_one_command() {
    let scratch = Scratch::new("one-finding");
    let job = "strategies = ['checkpoint-rollback']
        sink.reads = 'every-write'
        pipeline.name = 'keyed-count'
        input = { generated = { tuples = 100, keys = 5 }, rate_per_s = 100 }
        fault = [{ machine-loss = { node = 'count' }, at = '530ms' }]";
    let path = scratch.write("job.toml", job);
    let out = scratch.at("out");
    let sweep = ["sweep", &path, "--guarantee", "exactly-once", "--limit", "10", "--out", &out];
    let printed = aftermath(&sweep).exits(1).stdout;
    assert!(printed.contains("✕ #1 the scenario as it is written"), "{printed}");
    assert!(
        printed.matches("aftermath run").count() == 1 && printed.lines().count() < 16,
        "{printed}"
    );
    assert!(aftermath(&[&sweep[..], &["--all"]].concat()).exits(1).stdout.contains("BROKEN"));
}

#[test]
fn the_replay_command_of_a_mixture_works_in_a_shell_and_the_limit_of_pairs_holds() {
    let scratch = Scratch::new("pasted");
    let two = SMALL.replace("[\"count\"]", "[\"count\", \"format\"]");
    let mixture = "[mixture]\ncount = \"passive-standby\"\nformat = \"upstream-backup\"\n";
    let text =
        format!("plant = \"resend-one-too-late\"\nstrategies = [\"amnesia\"]\n{two}{mixture}");
    let path = scratch.at("mixed.toml");
    std::fs::write(&path, text).expect("the file can be written");
    let args = ["sweep", &path, "--second", "--pairs", "30", "--out", &scratch.at("out")];
    let ran = aftermath(&args).exits(1);
    let mut words = ran.stdout.lines().filter_map(|line| line.split_once(" pairs of failures"));
    let pairs = words.next().and_then(|(pairs, _)| pairs.trim().parse::<usize>().ok());
    assert!(pairs.is_some_and(|pairs| (20..=30).contains(&pairs)), "{}", ran.stdout);
    let command = ran.stdout.lines().find_map(|line| line.trim().strip_prefix("aftermath run "));
    let shown = command.and_then(|word| word.strip_prefix('\'')?.strip_suffix('\''));
    let shown = shown.expect("a replay line with a word in quotes");
    aftermath(&["run", shown, "--out", &scratch.at("alone")]).exits(1);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn any_number_of_threads_writes_the_same_bytes() {
        let scratch = Scratch::new("jobs");
        let path = scratch.at("small.toml");
        std::fs::write(&path, SMALL).expect("the file can be written");
        let written = |jobs: &str, second: &[&str]| {
            let out = scratch.at(&format!("out-{jobs}-{}", second.len()));
            let mut args = vec!["sweep", &path, "--jobs", jobs, "--out", &out];
            args.extend(["--strategy", "passive-standby", "--audit", "2%"]);
            args.extend(second);
            let ran = aftermath(&args).exits(0);
            let files = ["sweep.jsonl", "sweep.csv", "sweep.svg", "sweep.png"];
            let read =
                |name: &&str| std::fs::read(format!("{out}/{name}")).expect("the file was written");
            let bytes: Vec<_> = files.iter().map(read).collect();
            (ran.stdout.replace(&out, ""), bytes)
        };
        assert!(written("1", &[]) == written("3", &[]));
        let pairs = ["--second", "--pairs", "100"];
        assert!(written("1", &pairs) == written("3", &pairs));
    }

    #[test]
    #[ignore = "wide"]
    fn honest_strategies_break_no_claim_when_two_machines_fail() {
        let scenario = parse(SMALL, "scenarios/small.toml");
        let mut covered = 0;
        for case in &scenario.cases {
            let sweep = Sweep { audit_millionths: 100_000, ..sweep_of(case) };
            let swept = swept(&Sweep { pairs: Some(400), ..sweep });
            let label = case.config.label();
            assert_eq!(sound(&label, &swept), 0, "{label}");
            assert!((101..=400).contains(&swept.found.len()), "{label}: {}", swept.found.len());
            assert!(swept.found.iter().all(|found| found.failures.len() == 2));
            let verdicts = swept.found.iter().filter_map(|found| found.verdict.as_ref());
            covered += verdicts.filter(|verdict| verdict.covered).count();
        }
        assert!(covered > 100, "{covered}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_run_that_is_ended_early_has_the_verdict_of_the_whole_run() {
        let scenario = parse(&lasting(), "scenarios/lasting.toml");
        for case in &scenario.cases {
            let all = Sweep { audit_millionths: 1_000_000, ..sweep_of(case) };
            let swept = swept(&Sweep { limit: Some(70), ..all });
            let label = case.config.label();
            assert_eq!(sound(&label, &swept), 0, "{label}");
            // Some kinds of points come only after the run has healed, and get no fault.
            assert!(swept.found.iter().all(|found| found.audit.is_some() != found.late));
            let early = swept.found.iter().filter(|found| found.early).count();
            // Amnesia loses counts for ever, so its runs never agree with the run without faults again.
            let never = label == "amnesia";
            assert!(
                never || early * 2 > swept.found.len(),
                "{label}: {early} of {}",
                swept.found.len()
            );
        }
    }
}
