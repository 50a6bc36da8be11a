use super::*;

/// The minimal scenario, in which `count` gets another parallelism.
fn rescaled(strategy: &str, rescale: &str, more: &str) -> Result<Scenario, String> {
    let more = format!("{more}[timing]\ninterval = \"100ms\"\n");
    let table = format!("[pipeline.rescale]\noperator = \"count\"\nat = \"10ms\"\n{rescale}\n");
    read(&format!("strategies = [\"{strategy}\"]\n{MINIMAL}{table}{more}"))
}

#[test]
fn an_operator_gets_more_instances_only_if_all_parts_of_the_run_can() {
    let strategy = "checkpoint-rollback";
    let to = "to = 2";
    let scenario = good(rescaled(strategy, to, ""));
    let rescale = scenario.cases[0].config.rescale.as_ref().expect("it is read");
    assert_eq!((rescale.operator.as_str(), rescale.to, rescale.at_ns), ("count", 2, 10_000_000));
    wrong(rescaled("passive-standby", to, ""), &["`passive-standby` cannot change", "`count`"]);
    wrong(rescaled(strategy, "to = 1", ""), &["`count` already has 1 instance\n"]);
    wrong(rescaled(strategy, "to = 9\ngroups = 8", ""), &["9 instances cannot share 8 key groups"]);
    wrong(
        rescaled(strategy, to, "[source]\nreplayable = false\n"),
        &["the sources are not replayable"],
    );
    wrong(rescaled(strategy, to, "[strategy]\nbarriers = \"unaligned\"\n"), &["cannot change"]);
    let unprotected = MINIMAL.replace("\n\n", "\nprotect = []\n\n");
    let table = "[pipeline.rescale]\noperator = \"count\"\nat = \"10ms\"\nto = 2\n";
    let text = format!("strategies = [\"{strategy}\"]\n{unprotected}{table}");
    wrong(read(&text), &["`count` takes no savepoints: it is not protected"]);
}

#[test]
fn a_savepoint_comes_before_the_stream_is_over() {
    let at = |at: &str| {
        let table = format!("[pipeline.rescale]\noperator = \"count\"\nto = 2\nat = \"{at}\"\n");
        let timing = "[timing]\ninterval = \"100ms\"\n";
        read(&format!("strategies = [\"checkpoint-rollback\"]\n{MINIMAL}{table}{timing}"))
    };
    good(at("890ms"));
    wrong(
        at("900ms"),
        &["the stream may end before the savepoint: it ends at 1s", "`timing.interval`"],
    );
}

#[test]
fn a_mixture_takes_no_savepoint_together() {
    let mixture = "[mixture]\nformat = \"amnesia\"\n";
    wrong(rescaled("checkpoint-rollback", "to = 2", mixture), &["`mixture`"]);
}

#[test]
fn only_an_operator_whose_state_is_a_table_of_keys_can_be_split() {
    let of = |pipeline: &str, operator: &str| {
        let pipeline = MINIMAL.replace("keyed-count", pipeline);
        let table =
            format!("[pipeline.rescale]\noperator = \"{operator}\"\nat = \"10ms\"\nto = 2\n");
        read(&format!("strategies = [\"checkpoint-rollback\"]\n{pipeline}{table}"))
    };
    wrong(of("keyed-count", "format"), &["the state of `format` cannot be split by key"]);
    wrong(of("window", "window"), &["the state of `window` cannot be split by key"]);
    wrong(of("keyed-count", "source"), &["`source` is the source or the sink"]);
}
