//! Dataflows that a scenario describes: the example, its equivalence with built-in pipelines, the
//! identity of outputs, and the commands that write or vary such a scenario.

mod after_windows;
mod errors;
mod ordinary;
mod own_operator;
mod random;
mod windows;

use crate::support::{Scratch, aftermath, judge, judge_logs, parse, plan, reference_of, text_of};
use aftermath_core::seed::Seed;
use aftermath_record::record::{Checker, Status};
use aftermath_scenario::config::Scenario;
use aftermath_streams::plan::RunPlan;
use aftermath_systems::protocol::Payload;

const PATH: &str = "scenarios/dataflow.toml";

/// 300 tuples, and timeouts of a few milliseconds.
const SETTINGS: &str = r#"
[input]
generated = { tuples = 300, keys = 10 }
rate_per_s = 1000
[timing]
heartbeat = "5ms"
redirect = "3ms"
interval = "20ms"
[storage]
latency = "4ms"
"#;

/// The machine of `x` is lost.
const LOSS: &str = "[[fault]]\nmachine-loss = { node = \"x\" }\nat = \"100ms\"\nfor = \"50ms\"\n";

/// Each tuple reaches `both` along two branches, and `copies` through two instances.
const BRANCHES: &str = r#"
[pipeline]
parallelism = { copy = 2 }
[pipeline.operators]
in = { kind = "source" }
x = { kind = "map", from = "in" }
y = { kind = "map", from = "in" }
union = { kind = "union", from = ["x", "y"] }
copy = { kind = "map", from = "y", partition = "broadcast" }
both = { kind = "sink", from = "union" }
copies = { kind = "sink", from = "copy" }
"#;

fn under(strategy: &str, rest: &str) -> Scenario {
    parse(&format!("strategies = [\"{strategy}\"]\n{rest}{SETTINGS}"), PATH)
}

#[test]
fn the_example_has_six_operators_and_a_join_in_at_most_forty_lines() {
    assert!(text_of(PATH).lines().count() <= 40);
    let scenario = parse(&text_of(PATH).replace("node = \"any\"", "node = 'join'"), PATH);
    for case in &scenario.cases {
        assert_eq!(case.config.graph.tasks().count(), 6);
        let record = judge(&scenario, case, 0);
        assert_eq!(record.status, Status::Held, "{}: {:?}", case.strategy, record.reasons);
        assert_eq!(record.counts.lost > 0, case.strategy == "amnesia");
    }
}

#[test]
fn a_built_in_pipeline_and_its_description_have_the_same_trace() {
    let described = r#"
        [pipeline.operators]
        sink = { kind = "sink", from = "format" }
        format = { kind = "map", from = "join" }
        join = { kind = "join", from = ["left", "right"] }
        right = { kind = "filter", from = "source", keep = "odd-values" }
        left = { kind = "filter", from = "source", keep = "even-values" }
        source = { kind = "source" }
    "#;
    let [built_in, custom] = ["[pipeline]\nname = \"join\"\n", described].map(|pipeline| {
        let scenario =
            under("upstream-backup", &format!("{pipeline}{}", LOSS.replace("\"x", "\"join")));
        judge(&scenario, &scenario.cases[0], 1)
    });
    assert_eq!((built_in.status, custom.status), (Status::Held, Status::Held));
    assert_eq!((built_in.trace_hash, built_in.counts), (custom.trace_hash, custom.counts));
}

#[test]
fn a_loss_on_one_branch_is_not_hidden_by_the_same_tuple_on_another() {
    let scenario = under("amnesia", &format!("{BRANCHES}{LOSS}"));
    let case = &scenario.cases[0];
    let counts = judge(&scenario, case, 0).counts;
    assert_eq!((counts.expected, counts.duplicates), (4 * 300, 0));
    assert!(counts.lost > 5, "{counts:?}");
    let reference = reference_of(&case.config, 0, false);
    let seventh = reference.deliveries.iter().filter(|output| output.semantic.index == 7);
    let mut names: Vec<_> =
        seventh.map(|it| reference.plan.systems.output_name(&it.semantic)).collect();
    names.sort();
    let paths = [
        "x -> union -> both",
        "y -> copy/0 -> copies",
        "y -> copy/1 -> copies",
        "y -> union -> both",
    ];
    assert_eq!(names, paths.map(|path| format!("tuple 7 (in -> {path})")));
}

#[test]
fn a_wrong_reference_run_is_found_by_the_independent_answer() {
    let scenario = under("amnesia", BRANCHES);
    let case = &scenario.cases[0];
    let mut reference = reference_of(&case.config, 0, false);
    assert_eq!(judge_logs(&scenario, case, 0, &reference, &reference).status, Status::Held);
    reference.deliveries[50].payload = Payload::Pair { key: 0, value: -1 };
    let record = judge_logs(&scenario, case, 0, &reference, &reference);
    assert_eq!((record.status, record.witnesses[0].checker), (Status::Broken, Checker::Reference));
}

#[test]
fn a_window_that_closes_late_on_a_sparse_branch_is_not_wrong_for_ever() {
    let sparse = r#"
        [pipeline.operators]
        in = { kind = "source" }
        x = { kind = "map", from = "in" }
        rare = { kind = "filter", from = "x", below = 8 }
        window = { kind = "tumbling-window", from = "rare", window = "60ms" }
        all = { kind = "sink", from = "x" }
        few = { kind = "sink", from = "window" }
    "#;
    let scenario = under("amnesia", &format!("{sparse}{LOSS}"));
    let records: Vec<_> = (0..8).map(|seed| judge(&scenario, &scenario.cases[0], seed)).collect();
    assert!(records.iter().any(|record| record.counts.wrong > 0));
    for record in records {
        assert_eq!(record.status, Status::Held, "{:?}", record.reasons);
    }
}

#[test]
fn sources_take_turns_and_keep_their_tuples_when_others_are_left_out() {
    let owners = |text: &str| {
        let config = &parse(text, PATH).cases[0].config;
        let systems = RunPlan::reference(config, Seed(0)).systems;
        let sources = systems.workload.sources.iter().take(3);
        sources.map(|source| systems.operator(*source).name.clone()).collect::<Vec<_>>()
    };
    assert_eq!(owners(&text_of(PATH)), ["orders", "payments", "orders"]);
    let odd = text_of(PATH).replace("[input]", "[input]\nonly = [\"1\", \"3..3000\"]");
    assert_eq!(owners(&odd), ["payments", "payments", "orders"]);
}

#[test]
fn fixed_state_is_in_full_checkpoints() {
    let largest = |bytes: u64| {
        let text = BRANCHES.replace("[pipeline]", &format!("[pipeline]\nstate_bytes.x = {bytes}"));
        let reference =
            reference_of(&under("checkpoint-rollback", &text).cases[0].config, 0, false);
        reference.nodes.iter().map(|node| node.log.largest_bytes).max().unwrap()
    };
    assert!(largest(0) < 64_000);
    assert!((640_000..704_000).contains(&largest(640_000)));
}

#[test]
fn cases_vary_operators_and_replace_the_pipeline() {
    let cases = r#"
        [[case]]
        name = "kinds"
        matrix = { "pipeline.operators.y.kind" = ["count", "sum"] }
        [[case]]
        name = "built in"
        set = { "pipeline.name" = "chain", "pipeline.parallelism" = {} }
    "#;
    let scenario = under("amnesia", &format!("{BRANCHES}{cases}"));
    let kinds = scenario.cases.iter().map(|case| {
        let systems = &plan(&case.config, 0, 0).systems;
        (systems.pipeline, systems.graph.find("y").map(|spec| spec.kind.name))
    });
    let expected = [("custom", Some("count")), ("custom", Some("sum")), ("chain", None)];
    assert_eq!(kinds.collect::<Vec<_>>(), expected);
}

#[test]
fn shrinking_removes_the_operators_that_a_failure_does_not_need() {
    let scratch = Scratch::new("dataflow-shrink");
    let header = "strategies = [\"amnesia\"]\nexpect = { lost = 0 }\n";
    let path = scratch.write("big.toml", format!("{header}{BRANCHES}{SETTINGS}{LOSS}"));
    let small = scratch.at("small.toml");
    aftermath(&["shrink", &path, "--out", &small]).exits(0);
    let text = std::fs::read_to_string(&small).unwrap();
    let scenario = parse(&text, PATH);
    assert_eq!(scenario.cases[0].config.graph.tasks().collect::<Vec<_>>(), ["x"], "{text}");
    assert_eq!(judge(&scenario, &scenario.cases[0], 0).status, Status::Broken);
}

#[test]
fn an_idle_branch_is_not_blamed_on_the_strategy_and_a_silent_sink_proves_nothing() {
    let idle = "[pipeline.operators]\nin = { kind = 'source' }\nx = { kind = 'map', from = 'in' }\n\
                none = { kind = 'filter', from = 'in', below = 1 }\n";
    let record = |rest: &str| {
        let settings = SETTINGS.replace("tuples = 300", "tuples = 900");
        let text = format!("strategies = ['upstream-backup']\n{idle}{rest}{LOSS}{settings}");
        let scenario = parse(&text, PATH);
        judge(&scenario, &scenario.cases[0], 0)
    };
    let merged = record(
        "both = { kind = 'union', from = ['none', 'x'] }\nout = { kind = 'sink', from = 'both' }\n",
    );
    assert_ne!(merged.status, Status::Broken, "{:?}", merged.reasons);
    assert_eq!(merged.observed.memory_bounded, None);
    let silent =
        record("out = { kind = 'sink', from = 'x' }\nquiet = { kind = 'sink', from = 'none' }\n");
    assert_eq!(silent.status, Status::Inconclusive);
    assert!(silent.reasons[0].contains("the sink `quiet` gets no output"), "{:?}", silent.reasons);
}
