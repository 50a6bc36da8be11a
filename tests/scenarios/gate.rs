//! The scenarios of the repository through the command, at the sizes of the gate. Each scenario
//! states what it expects, so exit code 0 is the check.

use crate::support::{Ran, Scratch, aftermath, root, text_of};

/// Runs a command line, whose words contain no spaces. Its results are in the folder `out`.
fn run_into(out: &str, line: &str) -> Ran {
    aftermath(&Vec::from_iter(line.split_whitespace().chain(["--out", out])))
}

/// Asserts that a command line ends with exit code 0, and writes these files.
#[track_caller]
fn passes(line: &str, files: &[&str]) {
    let scratch = Scratch::new("gate");
    let out = scratch.at("out");
    run_into(&out, line).exits(0);
    for file in files {
        assert!(!text_of(&format!("{out}/{file}")).is_empty(), "{file}");
    }
}

/// The paths of the scenarios directly in a folder, for a command line.
fn all_in(folder: &str) -> String {
    let entries = std::fs::read_dir(root().join(folder)).expect("the folder can be read");
    let names = entries.map(|entry| entry.expect("an entry").file_name().into_string());
    let paths = names.map(|name| format!("{folder}/{}", name.expect("the name is UTF-8")));
    let mut paths = Vec::from_iter(paths.filter(|path| path.ends_with(".toml")));
    paths.sort();
    paths.join(" ")
}

/// Tests that consist of one command line, and the layer of checks that runs them.
macro_rules! commands_pass {
    ($layer:literal; $($name:ident: $line:literal,)*) => {$(
        #[test]
        #[ignore = $layer]
        fn $name() {
            passes($line, &[]);
        }
    )*};
}

commands_pass! {
    "gate";
    the_main_example_equals_its_baseline:
        "check scenarios/flights.toml --seeds 0..2 --baseline scenarios/baselines/flights.toml",
    two_failures_break_no_claim:
        "sweep scenarios/sweep.toml --second --pairs 1500",
    other_faults_break_no_claim:
        "sweep scenarios/faults-sweep.toml --sources --limit 100 --audit 10% \
         --faults process-crash,pause,storage-refuse,redelivery",
    the_simulation_agrees_with_a_real_flink:
        "run scenarios/flink.toml",
    a_custom_dataflow_back_pressure_and_the_other_protocols_hold:
        "run scenarios/dataflow.toml scenarios/back-pressure.toml scenarios/protocols.toml",
    sources_coordinators_and_rescaling_hold:
        "run scenarios/source.toml scenarios/coordinators.toml scenarios/rescale.toml",
    the_graphs_of_nexmark_are_exactly_once:
        "run scenarios/nexmark-graphs.toml --world both",
}

#[test]
#[ignore = "gate"]
fn a_failure_at_any_kind_of_protocol_point_breaks_no_claim() {
    let scratch = Scratch::new("gate");
    let said = run_into(&scratch.at("out"), "sweep scenarios/sweep.toml --limit 300").exits(0);
    assert!(!said.stdout.contains("--limit 300 left out"), "{}", said.stdout);
}

#[test]
#[ignore = "gate"]
fn the_parts_of_a_campaign_have_a_joint_report() {
    let scratch = Scratch::new("gate-shards");
    let [first, second] = [1, 2].map(|part| {
        let out = scratch.at(&format!("part-{part}"));
        let line = format!("campaign scenarios/campaign.toml --seeds 0..100 --shard {part}/2");
        run_into(&out, &line).exits(0);
        format!("{out}/records.jsonl")
    });
    aftermath(&["report", &first, &second, "--out", &scratch.at("joined")]).exits(0);
}

#[test]
#[ignore = "gate"]
fn a_planted_bug_fails_the_command_which_prints_how_to_run_it_again() {
    let scratch = Scratch::new("gate-planted");
    let ran = run_into(&scratch.at("out"), "run scenarios/planted/static-role.toml").exits(1);
    assert!(ran.stdout.contains("aftermath replay "), "{}", ran.stdout);
}

mod wide {
    use super::*;

    commands_pass! {
        "wide";
        both_worlds_agree_on_the_main_example:
            "run scenarios/flights.toml --world both --seeds 0..2",
        both_worlds_agree_on_random_schedules:
            "run scenarios/swarm.toml --world both --seeds 0..8",
        both_worlds_agree_on_nexmark:
            "run scenarios/nexmark.toml --world both --seeds 0..1",
        random_schedules_break_no_claim:
            "run scenarios/swarm.toml --seeds 8..70",
        a_long_failure_and_a_second_one_break_no_claim:
            "sweep scenarios/sweep.toml --second --first-for 1s --pairs 1000",
        pairs_of_other_faults_break_no_claim:
            "sweep scenarios/faults-sweep.toml --sources --second --pairs 1500 \
             --faults process-crash,pause,storage-refuse,redelivery",
        a_job_at_its_real_size_holds:
            "run scenarios/clickstream.toml --seeds 0..1",
    }

    #[cfg(all(feature = "models", target_os = "linux"))]
    #[test]
    #[ignore = "wide"]
    fn the_models_meet_their_formulas() {
        passes(&format!("run {} --seeds 0..5", all_in("scenarios/ha")), &["systems.svg"]);
    }

    #[test]
    #[ignore = "wide"]
    fn every_fault_has_its_effect_in_both_worlds() {
        passes(&format!("run {} --world both --seeds 0..2", all_in("scenarios/faults")), &[]);
    }

    #[test]
    #[ignore = "wide"]
    fn random_settings_with_aimed_faults_break_no_claim() {
        passes("campaign scenarios/explore.toml --seeds 100..130", &["coverage.csv"]);
    }
}
