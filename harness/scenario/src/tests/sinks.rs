use super::*;

/// The minimal scenario under one strategy, with a transactional sink.
fn transactional(strategy: &str, more: &str) -> Result<Scenario, String> {
    let sink = "[sink]\nkind = \"transactional\"\n";
    read(&format!("strategies = [\"{strategy}\"]\n{MINIMAL}{sink}{more}"))
}

#[test]
fn a_sink_cannot_commit_for_a_strategy_without_such_checkpoints() {
    let expected = ["those of strategy `upstream-backup` cannot commit what `format` writes"];
    wrong(transactional("upstream-backup", ""), &expected);
    good(transactional("passive-standby", ""));
    let mixture = "[mixture]\nformat = \"amnesia\"\n";
    wrong(transactional("checkpoint-rollback", mixture), &["those of strategy `amnesia`"]);
    let mixture = "[mixture]\ncount = \"passive-standby\"\n";
    good(transactional("checkpoint-rollback", mixture));
}

#[test]
fn a_sink_cannot_commit_behind_an_operator_without_protection() {
    let text = format!(
        "strategies = [\"checkpoint-rollback\"]\n{}[sink]\nkind = \"transactional\"\n",
        MINIMAL.replace("\n\n", "\nprotect = [\"count\"]\n\n")
    );
    wrong(read(&text), &["`format`, which writes to it, takes none", "`pipeline.protect`"]);
}

#[test]
fn transactions_last_longer_than_a_checkpoint_takes() {
    let timeout = |time: &str| {
        transactional("checkpoint-rollback", &format!("transaction_timeout = \"{time}\"\n"))
    };
    // An interval of 1 s, two saves of 100 ms and four messages of 1 ms.
    wrong(timeout("1203ms"), &["takes up to 1.204s", "`timing.interval` (1s)", "100ms"]);
    good(timeout("1204ms"));
    good(timeout("0s"));
}

#[test]
fn a_sink_that_commits_can_fail_at_its_points() {
    let crash = "[[fault]]\nprocess-crash = { node = \"sink\" }\n\
                 at = { point = \"output-prepared\" }\n";
    let scenario = good(transactional("checkpoint-rollback", crash));
    assert_eq!(target(&scenario.cases[0].config.faults[0]).operator, "sink");
    let appends = format!("strategies = [\"checkpoint-rollback\"]\n{MINIMAL}{crash}");
    wrong(read(&appends), &["unknown point `output-prepared`"]);
}
