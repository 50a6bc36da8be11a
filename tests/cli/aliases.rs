//! Options that have a second name behave the same under both.

use crate::support::{Scratch, aftermath};

/// Asserts that a command accepts an alias, and hands its value to the option with the main name.
/// The commands stop at the wrong value, so nothing has to run.
#[track_caller]
fn is_alias(command: &str, alias: &str, option: &str) {
    let ran = aftermath(&[command, alias, "x"]).exits(2);
    ran.complains(&format!("invalid value 'x' for '{option} <"));
}

#[test]
fn an_alias_sets_the_option_with_the_main_name() {
    for command in ["run", "check", "campaign", "search", "pick"] {
        is_alias(command, "--seed", "--seeds");
    }
    is_alias("compare", "--claims", "--guarantee");
    is_alias("history", "--claims", "--guarantee");
    is_alias("history", "--time-limit", "--timeout");
}

#[test]
fn variant_is_accepted_wherever_strategy_is() {
    for command in ["run", "check", "campaign", "search", "pick", "sweep", "replay", "shrink"] {
        let ran = aftermath(&[command, "--variant"]).exits(2);
        ran.complains("a value is required for '--strategy <NAME>'");
    }
}

#[test]
fn compare_and_history_judge_by_the_guarantee_under_either_name() {
    let scratch = Scratch::new("aliases");
    let expected = scratch.write("expected.csv", "id\n1\n2\n");
    let observed = scratch.write("observed.csv", "id\n1\n");
    let lost_add = "0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :add 2\n0 :ok :add 2\n\
                    0 :invoke :read nil\n0 :ok :read #{1}\n";
    let history = scratch.write("history.log", lost_add);
    let out = scratch.at("out");
    for option in ["--guarantee", "--claims"] {
        for (guarantee, code) in [("at-most-once", 0), ("at-least-once", 1)] {
            aftermath(&["compare", &expected, &observed, "--out", &out, option, guarantee])
                .exits(code);
            aftermath(&["history", &history, "--model", "set", option, guarantee]).exits(code);
        }
    }
}
