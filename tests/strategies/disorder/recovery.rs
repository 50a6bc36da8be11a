//! Disorder excuses no error of a recovery beside it.

use super::*;
use crate::support::text_of;
use aftermath_streams::drawn::drawn_case;
use std::collections::BTreeSet;

const WINDOW: &str = r#"kind = "tumbling-window", from = "clicks", window = "50ms""#;

/// The swarm of this folder, with further keys at its top and with another operator.
fn swarm(keys: &str, operator: &str) -> Scenario {
    let text = text_of("tests/strategies/disorder/swarm.toml");
    assert!(text.contains(WINDOW));
    scenario(&format!("{keys}\n{}", text.replace(WINDOW, operator)))
}

#[test]
fn a_window_that_comes_again_with_another_value_breaks_the_run() {
    let record = |keys| {
        let mut scenario = swarm(keys, WINDOW);
        scenario.seeds = 11..12;
        let cases = &mut scenario.cases;
        cases.retain(|case| case.name == "any method" && case.config.uses("passive-standby"));
        campaign(&scenario).records.remove(0)
    };
    let honest = record("");
    assert_eq!((honest.status, miscounted(&honest).1), (Status::Held, 0));
    let buggy = record("plant = 'delta-skipped'");
    assert_eq!((buggy.status, miscounted(&buggy).1), (Status::Broken, 3));
    assert!(buggy.reasons[0].contains("disorder of the inputs does not explain"), "{buggy:?}");
}

#[test]
#[ignore = "gate"]
fn a_buggy_strategy_holds_only_where_its_outputs_are_those_of_the_honest_one() {
    let join = r#"kind = "join", from = ["clicks", "other"], window = "30ms" }
        operators.other = { kind = "source""#;
    for operator in [WINDOW, r#"kind = "sum", from = "clicks""#, join] {
        let honest = swarm("", operator);
        let buggy = swarm("plant = 'resend-one-too-late'", operator);
        let mut broken = 0;
        for seed in seed_range(4) {
            for (honest_case, buggy_case) in honest.cases.iter().zip(&buggy.cases) {
                let [honest_case, buggy_case] =
                    [honest_case, buggy_case].map(|case| drawn_case(case, seed));
                let record = judge(&honest, &honest_case, seed);
                assert_eq!(record.status, Status::Held, "{operator}: {record:?}");
                let [right, found] = [&honest_case, &buggy_case].map(|case| {
                    let mut outputs = run_one(&case.config, seed, false).deliveries;
                    // Upstream backup repeats some windows with a part of their inputs, and its
                    // claim says so. Only the first result of each window is promised.
                    if operator == WINDOW && case.config.uses("upstream-backup") {
                        let mut seen = BTreeSet::new();
                        outputs.retain(|output| seen.insert(output.semantic));
                    }
                    BTreeSet::from_iter(outputs.into_iter().map(|it| (it.semantic, it.payload)))
                });
                if right != found {
                    let record = judge(&buggy, &buggy_case, seed);
                    assert_eq!(record.status, Status::Broken, "{operator}: {record:?}");
                    broken += 1;
                }
            }
        }
        assert!(broken > 0, "{operator}: the bug has changed no output");
    }
}
