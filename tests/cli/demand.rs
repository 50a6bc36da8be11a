//! `--guarantee`: a run that is weaker than demanded fails, and one without evidence does not pass.

use super::conditions::{SLOW_STORE, TRANSACTIONS};
use super::{LOSS, run_text};
use crate::support::{SMALL, Scratch, aftermath, campaign, parse};
use aftermath_core::claims::Claims;
use aftermath_record::record::Status;

/// The verdicts on the first case without a demand, and under at most, at least and exactly once.
fn verdicts(text: &str) -> [Status; 4] {
    let [at_most, at_least, exactly] = Claims::ALL.map(Some);
    [None, at_most, at_least, exactly].map(|demanded| {
        let mut scenario = parse(text, "job.toml");
        scenario.demanded = demanded;
        campaign(&scenario).cases[0].status
    })
}

#[test]
fn an_excused_loss_fails_and_the_replay_command_repeats_that() {
    let scratch = Scratch::new("demand");
    let path = scratch.write("job.toml", format!("{TRANSACTIONS}{SLOW_STORE}"));
    let out = scratch.at("out");
    let ran = aftermath(&["run", &path, "--guarantee", "exactly-once", "--out", &out]).exits(1);
    for part in ["WEAKER THAN DEMANDED", "are missing; exactly once was demanded", "timed out"] {
        assert!(ran.stdout.contains(part), "{part}\n{}", ran.stdout);
    }
    let read = |name: &str| std::fs::read_to_string(scratch.at(name)).expect("it was written");
    let junit = read("out/junit.xml");
    assert!(junit.contains("failures=\"1\"") && junit.contains("timed out"), "{junit}");
    assert!(read("out/summary.md").contains("exactly once was demanded: missed in 1 of 1 run"));
    let replay = ran.stdout.lines().find(|line| line.contains(" replay ")).expect("a command");
    let words = Vec::from_iter(replay.split_whitespace().skip(1));
    aftermath(&words).exits(1);
    let plain = aftermath(&words[..words.len() - 2]).exits(1);
    assert!(!plain.complains("not accepted").stdout.contains("demanded"), "{}", plain.stdout);
}

#[test]
fn each_guarantee_allows_only_its_own_error() {
    use Status::{Broken, Held};
    let job = |strategy: &str, rest: &str| format!("strategies = ['{strategy}']\n{SMALL}{rest}");
    assert_eq!(verdicts(&job("passive-standby", LOSS)), [Held; 4]);
    // Only at most once accepts a loss behind a transactional sink.
    assert_eq!(verdicts(&format!("{TRANSACTIONS}{SLOW_STORE}")), [Broken, Held, Broken, Broken]);
    let log = format!("[protection]\ndedup = 'off'\n[sink]\nreads = 'every-write'\n{LOSS}");
    assert_eq!(verdicts(&job("checkpoint-rollback", &log)), [Held, Broken, Held, Broken]);
    // Its counts lack inputs, which only at most once allows.
    assert_eq!(verdicts(&job("amnesia", LOSS)), [Held, Held, Broken, Broken]);
}

#[test]
fn no_expected_status_excuses_a_run() {
    let planted = format!(
        "strategies = ['passive-standby']\nplant = 'resend-one-too-late'\n{SMALL}{LOSS}\
         [expect]\nstatus = 'broken'\n"
    );
    let [plain, .., exactly] = verdicts(&planted);
    assert_eq!([plain, exactly], [Status::Held, Status::Broken]);
    let [plain, .., exactly] = verdicts(&untested("[expect]\nstatus = 'inconclusive'\n"));
    assert_eq!([plain, exactly], [Status::Held, Status::Inconclusive]);
}

/// A scenario whose fault hits an idle spare.
fn untested(rest: &str) -> String {
    let idle = LOSS.replace("\"count\"", "\"count/0/1\"");
    format!("strategies = ['upstream-backup']\n{SMALL}{idle}for = '20ms'\n{rest}")
}

#[test]
fn a_loss_outside_the_fault_model_fails() {
    let both = "[[fault]]\nmachine-loss = { node = ['count/0/0', 'count/0/1'] }\nat = '120ms'\n\
                for = '20ms'\n";
    let text = format!("strategies = ['passive-standby']\n{SMALL}{both}");
    assert_eq!(verdicts(&text)[0], Status::Broken);
    // Inputs are missing from the totals, and a bound on lost outputs says nothing about those.
    assert_eq!(verdicts(&format!("expect.lost = {{ max = 300 }}\n{text}"))[0], Status::Broken);
    let bound = "expect.inputs_missing = { max = 300 }";
    let [accepted, .., exactly] = verdicts(&format!("{bound}\n{text}"));
    assert_eq!([accepted, exactly], [Status::NotCovered, Status::Broken]);
    run_text("unknown-demand", &text, &["--guarantee", "once"]).exits(2).complains("exactly-once");
}

#[test]
fn no_baseline_excuses_a_run() {
    let scratch = Scratch::new("demand-check");
    let lossy = format!("strategies = ['amnesia']\n{SMALL}{LOSS}");
    for (name, text, blessed, code) in [("lossy", lossy, 0, 1), ("untested", untested(""), 3, 3)] {
        let path = scratch.write(&format!("{name}.toml"), text);
        let check = ["check", &path, "--baseline", &scratch.at(&format!("{name}.baseline"))];
        aftermath(&[&check[..], &["--bless"]].concat()).exits(blessed);
        let ran = aftermath(&[&check[..], &["--guarantee", "at-least-once"]].concat()).exits(code);
        assert!(ran.unwrapped().contains("was demanded"), "{}", ran.stdout);
    }
}

#[cfg(all(unix, feature = "real"))]
#[test]
fn a_consumer_that_keeps_its_weaker_claim_fails() {
    let text = "engine = { name = 'simulated' }\n\
                input = { rate_per_s = 450, generated = { tuples = 200, keys = 2 } }\n\
                [[fault]]\nprocess-crash = { node = 'consumer' }\n\
                at = { between = ['200ms', '300ms'] }\nfor = '50ms'\n";
    let registry = aftermath_queue::with_simulated_queue(aftermath_core::Registry::built_in());
    let scenario = aftermath_scenario::parse(text, "queue.toml", crate::support::root(), &registry);
    let mut scenario = scenario.expect("valid");
    scenario.services.retain(|case| case.config.label() == "at-least-once");
    let verdicts = [Claims::AtLeastOnce, Claims::ExactlyOnce].map(|demanded| {
        scenario.demanded = Some(demanded);
        campaign(&scenario).cases[0].status
    });
    assert_eq!(verdicts, [Status::Held, Status::Broken]);
}

#[test]
fn replay_gives_the_claim_the_demand_and_the_expectations_a_verdict_each() {
    let scratch = Scratch::new("demand-verdicts");
    let log = format!(
        "strategies = ['checkpoint-rollback']\n{SMALL}[protection]\ndedup = 'off'\n\
         [sink]\nreads = 'every-write'\n{LOSS}"
    );
    let verdicts = |text: &str, options: &[&str], code: i32| -> Vec<String> {
        let path = scratch.write("job.toml", text);
        let ran = aftermath(&[&["replay", &path, "--seed", "0"], options].concat()).exits(code);
        let starts = ["  claimed: ", "  demanded: ", "  expectations "];
        let is_verdict = |line: &&str| starts.iter().any(|start| line.starts_with(start));
        ran.stdout.lines().filter(is_verdict).map(|line| line.trim().to_owned()).collect()
    };
    let held = "claimed: at least once; held";
    let missed = "demanded: exactly once; broken";
    let unmet = "expectations of the scenario: broken";
    let exactly = ["--guarantee", "exactly-once"];
    assert_eq!(verdicts(&log, &[], 0), [held]);
    assert_eq!(verdicts(&log, &exactly, 1), [held, missed]);
    let met = verdicts(&log, &["--guarantee", "at-least-once"], 0);
    assert_eq!(met, [held, "demanded: at least once; held"]);

    let expecting = format!("{log}[expect]\nduplicates = 0\n");
    assert_eq!(verdicts(&expecting, &[], 1), [held, unmet]);
    assert_eq!(verdicts(&expecting, &exactly, 1), [held, missed, unmet]);

    // A run that tested nothing has not kept its claim, and has not broken it either.
    let idle = verdicts(&untested("[expect]\nlost = 1\n"), &[], 1);
    assert!(!idle[0].ends_with("held") && !idle[0].ends_with("broken"), "{idle:?}");

    let planted =
        format!("strategies = ['passive-standby']\nplant = 'resend-one-too-late'\n{SMALL}{LOSS}");
    assert_eq!(verdicts(&planted, &exactly, 1), ["claimed: exactly once; broken", missed]);
}
