//! What the scenario of a service or an engine is read and planned as, and its errors.

use crate::support::reader::{count, good, wrong};
use aftermath_core::claims::Claims;
use aftermath_core::faults::{ClockEffect, Effect};
use aftermath_core::hosts::{Capabilities, HostAt, Hosts, PointKind, Request, Response, RunError};
use aftermath_core::seed::Seed;
use aftermath_core::{EngineEntry, OptionDoc, OptionKind, PROMISES, Registry, ServiceEntry};
use aftermath_scenario::config::{Scenario, ServiceCase, ServiceConfig};
use aftermath_scenario::{Heading, parse, service_setting, write_service};
use std::path::Path;
use std::sync::Arc;

struct Nothing(Capabilities);

impl Hosts for Nothing {
    fn execute(&self, _: &Request) -> Result<Response, RunError> {
        Err("a reader runs nothing".into())
    }

    fn capabilities(&self) -> Capabilities {
        self.0
    }
}

fn read(text: &str) -> Result<Scenario, String> {
    let variants = &["safe", "fast"][..];
    let hosts = Arc::new(Nothing(Capabilities::SERVICES));
    let queue = ServiceEntry { name: "queue", summary: "a queue", variants, hosts };
    let broker = EngineEntry {
        name: "broker",
        summary: "real processes",
        options: &[OptionDoc {
            name: "sync",
            kind: OptionKind::Choice(&["always", "never"]),
            default: "always",
            doc: "When messages are on the disk.",
        }],
        has_client: true,
        missing: || None,
        hosts: |_, _| Arc::new(Nothing(Capabilities::REAL_PROCESSES)),
    };
    let registry = Registry::built_in().with_service(queue).with_engine(broker);
    let here = Path::new(".");
    parse(text, "queue.toml", here, &registry).map_err(|wrong| wrong.to_string())
}

const MINIMAL: &str = "\
service = { name = \"queue\" }
input = { rate_per_s = 500, generated = { tuples = 1000, keys = 1 } }
";

fn with(more: &str) -> Result<Scenario, String> {
    read(&format!("{MINIMAL}{more}"))
}

#[test]
fn the_capabilities_of_simulated_and_real_backends_differ() {
    for (own, is_real) in [(Capabilities::SERVICES, false), (Capabilities::REAL_PROCESSES, true)] {
        assert_eq!([own.deterministic, own.virtual_time], [!is_real; 2]);
        assert_eq!([own.supervises, own.custom_consumer], [is_real; 2]);
        assert!(Capabilities::STRATEGIES.faults().all(|fault| own.injects(fault)));
    }
}

#[test]
fn a_service_runs_as_each_of_its_variants() {
    let scenario = good(with(""));
    assert!(scenario.cases.is_empty());
    let labels = |scenario: &Scenario| -> Vec<&str> {
        scenario.services.iter().map(|case| case.config.label()).collect()
    };
    assert_eq!(labels(&scenario), ["safe", "fast"]);
    let config = &scenario.services[0].config;
    assert_eq!((config.claims, config.latency_ns), (Claims::ExactlyOnce, 1_000_000));
    let cases =
        "[[case]]\nset = { \"service.variants\" = [\"fast\"], \"network.latency\" = \"5ms\" }";
    let scenario = good(with(cases));
    assert_eq!(labels(&scenario), ["fast"]);
    assert_eq!(scenario.services[0].config.latency_ns, 5_000_000);
}

#[test]
fn a_service_that_is_written_reads_as_it_was() {
    let more = "\
        drain_within = \"3s\"\nnetwork = { latency = \"2ms\" }\n\
        [[fault]]\npartition = { between = [\"a\", \"b\"] }\nat = { mark = \"leads\", nth = 2 }\n\
        for = \"1s\"\n[[fault]]\npause = { node = \"leads\" }\nat = { after = \"10ms\" }\n";
    let config = good(with(more)).services[1].config.clone();
    let expect = Default::default();
    let heading = Heading { about: "", seeds: 0..1, expect: &expect, directory: Path::new(".") };
    let written = write_service(&heading, &config);
    let again = good(read(&written)).services[0].config.clone();
    let shown = |config: &ServiceConfig| format!("{config:?}");
    assert_eq!(shown(&again), shown(&config), "{written}");
}

#[test]
fn keys_of_strategies_are_refused_with_the_reason() {
    let more = "\
        world = \"both\"\nstrategies = [\"amnesia\"]\npipeline = { name = \"window\" }\n\
        network = { jitter = \"1ms\" }\ntiming = { misses = 2 }\nfaults = { swarm = {} }\n\
        draw = { \"network.latency\" = [\"1ms\"] }\nexpect = { lost = { of = \"passive.r2\" } }\n";
    let told = wrong(
        with(more),
        &[
            "`world` is not supported for services",
            "write variants = [\"NAME\"] in [service]",
            "a file has [pipeline], [service] or [engine]",
            "`network.jitter` is for strategies",
            "`timing` is for strategies",
            "formula `passive.r2` predicts strategies",
        ],
    );
    // The swarm and the draw apply to services too.
    assert_eq!(count(&told), 6, "{told}");
}

#[test]
fn names_that_there_are_not_are_told_with_the_nearest() {
    let unknown = MINIMAL.replace("queue", "quue");
    let phrases =
        ["this program has no service `quue`", "did you mean `queue`?", "your own program"];
    wrong(read(&unknown), &phrases);
    let variant = MINIMAL.replace("\"queue\"", "\"queue\", variants = [\"saef\"]");
    wrong(read(&variant), &["has no variant `saef`", "did you mean `safe`?"]);
}

#[test]
fn faults_name_hosts_and_marks() {
    let fault = |fault: &str| with(&format!("fault = [{{ {fault} }}]\n"));
    good(fault("process-crash = { node = [\"a\", \"b\"] }, at = \"1s\""));
    let replica = fault("process-crash = { node = \"a/0/1\" }, at = \"1s\"");
    wrong(replica, &["hosts have no replicas", "write \"a\""]);
    let itself = fault("partition = { between = [\"a\", \"a\"] }, at = \"1s\"");
    wrong(itself, &["`a` is named twice"]);
    let heartbeats = fault("heartbeat-loss = { between = [\"a\", \"b\"] }, at = \"1s\"");
    wrong(heartbeats, &["a packet does not show whether it is a heartbeat", "`port = 7001`"]);
    good(fault("heartbeat-loss = { between = [\"a\", \"b\"], port = 7001 }, at = \"1s\""));
    let point = fault("pause = { node = \"a\" }, at = { point = \"took-over\" }");
    wrong(point, &["`at.point` is not supported for services", "{ mark = \"NAME\" }"]);
}

const ENGINE: &str = "\
engine = { name = \"broker\" }
input = { rate_per_s = 500, generated = { tuples = 1000, keys = 1 } }
";

#[test]
fn an_engine_runs_under_each_promise() {
    let promises = |text: &str| -> Vec<(&str, Claims)> {
        let services = good(read(text)).services;
        services.iter().map(|case| (case.config.label(), case.config.claims)).collect()
    };
    let all = [
        ("at-most-once", Claims::AtMostOnce),
        ("at-least-once", Claims::AtLeastOnce),
        ("exactly-once", Claims::ExactlyOnce),
    ];
    assert_eq!(promises(ENGINE), all);
    assert_eq!(PROMISES, all.map(|(name, _)| name));
    let one = ENGINE.replace("\"broker\"", "\"broker\", promises = [\"at-least-once\"]");
    assert_eq!(promises(&one), all[1..2]);
}

#[test]
fn a_case_of_a_matrix_keeps_the_name_of_its_key_as_it_is_written() {
    for key in ["guarantee", "promises"] {
        let case = format!("[[case]]\nname = 'a'\nmatrix.'engine.{key}' = [['at-most-once']]");
        let services = good(read(&format!("{ENGINE}{case}"))).services;
        assert_eq!(services[0].name, format!("a, engine.{key}=['at-most-once']"));
        assert_eq!(services[0].config.claims, Claims::AtMostOnce);
    }
}

#[test]
fn a_former_key_is_read_in_lists_of_tables_and_in_draws() {
    let input = "input = { rate_per_s = 500, generated = { tuples = 1000, keys = 1 } }";
    let case_of = |keys: &str| {
        good(read(&format!("service.name = 'queue'\n{input}\n{keys}"))).services.remove(0)
    };
    let tables = "matrix.service = [{ name = 'queue', claims = 'at-most-once' }]";
    assert_eq!(
        case_of(&format!("[[case]]\nname = 'a'\n{tables}")).config.claims,
        Claims::AtMostOnce
    );
    for key in ["service.guarantee", "service.claims"] {
        let case = case_of(&format!("[draw]\n'{key}' = ['at-most-once', 'at-least-once']"));
        assert_eq!(case.config.claims, Claims::AtMostOnce);
        assert!(case.draws.unwrap().lines()[0].contains(key));
    }
}

#[test]
fn an_engine_that_is_written_reads_as_it_was_and_its_setting_names_no_path() {
    let own = "\"broker\", options = { sync = \"never\" }, consumer = [\"/usr/bin/sh\", \"-c\", \"/home/a/own --fast\"]";
    let config = good(read(&ENGINE.replace("\"broker\"", own))).services[2].config.clone();
    let expect = Default::default();
    let heading = Heading { about: "", seeds: 0..1, expect: &expect, directory: Path::new(".") };
    let written = write_service(&heading, &config);
    let again = good(read(&written)).services;
    assert_eq!((again.len(), again[0].config.claims), (1, Claims::ExactlyOnce), "{written}");
    assert_eq!(again[0].config.engine().map(|engine| &engine.consumer), {
        config.engine().map(|engine| &engine.consumer)
    });
    let setting = service_setting(&ServiceCase { config, ..again[0].clone() }, Path::new("."));
    let consumer = "consumer = [\"sh\", \"-c\", \"own --fast\"]";
    let engine = ["name = \"broker\"", "options = { sync = \"never\" }", consumer];
    assert_eq!(setting["engine"], engine);
    assert!(!setting.contains_key("network"), "{setting:?}");
}

#[test]
fn real_processes_have_no_simulated_settings() {
    let more = "network = { latency = \"2ms\" }\nservice = { name = \"queue\" }\n\
                [[fault]]\npause = { node = \"engine\" }\nat = { mark = \"leads\" }\n";
    let told = wrong(
        read(&format!("{ENGINE}{more}")),
        &[
            "`network` is for strategies, and this is an engine",
            "`at.mark` is not supported for engines: no host sets marks",
        ],
    );
    assert_eq!(count(&told), 3, "{told}");
    let unknown = ENGINE.replace("broker", "brker");
    wrong(read(&unknown), &["this program has no engine `brker`", "did you mean `broker`?"]);
}

#[test]
fn cases_compare_options_of_an_engine_and_its_problems_are_told() {
    let sync = "[[case]]\nmatrix = { \"engine.options.sync\" = [\"always\", \"never\"] }\n";
    let services = good(read(&format!("{ENGINE}{sync}"))).services;
    let given = services.iter().map(|case| case.config.options["sync"].as_str());
    assert_eq!(given.collect::<Vec<_>>(), [["always"; 3], ["never"; 3]].concat());
    let with = |options: &str| {
        read(&ENGINE.replace("\"broker\"", &format!("\"broker\", options = {{ {options} }}")))
    };
    wrong(with("sync = \"nevr\""), &["unknown value `nevr`", "did you mean `never`?"]);
    wrong(
        with("synk = \"never\""),
        &["unknown key `synk` in `engine.options`", "did you mean `sync`?"],
    );
}

#[test]
fn clock_faults_and_points_read_as_they_are_written() {
    let more = "\
        [[fault]]\nclock-offset = { node = \"a\", by = \"-1.5s\" }\n\
        [[fault]]\nclock-jump = { node = \"a\", by = \"+2s\" }\nat = { send = 12 }\n\
        [[fault]]\nclock-drift = { node = \"b\", rate = \"-2.5%\" }\nat = { file_operation = 7 }\n";
    let config = good(with(more)).services[0].config.clone();
    let plan = aftermath_judge::plan::service_run(&config, Seed(0), 0, &["a".into(), "b".into()]);
    let faults = plan.faults.iter().map(|fault| (fault.settings.effect(), fault.at.clone()));
    let point = |kind, nth| HostAt::Point { kind, nth };
    let expected = [
        (ClockEffect::Offset { by_ns: -1_500_000_000 }, HostAt::Instant(0)),
        (ClockEffect::Jump { by_ns: 2_000_000_000 }, point(PointKind::Send, 12)),
        (ClockEffect::Drift { ppm: -25_000 }, point(PointKind::File, 7)),
    ];
    assert_eq!(Vec::from_iter(faults), expected.map(|(effect, at)| (Effect::Clock(effect), at)));
    let expect = Default::default();
    let heading = Heading { about: "", seeds: 0..1, expect: &expect, directory: Path::new(".") };
    let written = write_service(&heading, &config);
    assert_eq!(good(read(&written)).services[0].config.faults, config.faults, "{written}");
}

#[test]
fn wrong_clock_faults_and_points_are_rejected_with_a_hint() {
    for (what, at, expected) in [
        ("clock-offset = { node = 'a' }", "'1s'", "starts with the run, so it has no `at`"),
        ("clock-jump = { node = 'a', by = '0s' }", "'1s'", "and not 0"),
        ("clock-jump = { node = 'a', by = '-2000000000s' }", "'1s'", "from -1576800000s to"),
        ("clock-drift = { node = 'a', rate = '-100%' }", "'1s'", "above -100%"),
        ("clock-drift = { node = 'a', rate = 0.1 }", "'1s'", "must be a percentage"),
        ("pause = { node = 'a' }", "{ send = 0 }", "must be at least 1"),
        ("pause = { node = 'leader' }", "{ send = 1 }", "name that host"),
        ("partition = { between = ['a', 'b'] }", "{ file_operation = 1 }", "name that host"),
    ] {
        let text = wrong(with(&format!("[[fault]]\n{what}\nat = {at}\n")), &[expected]);
        assert_eq!(count(&text), 1, "{text}");
    }
    wrong(with("[[fault]]\nclock-jump = { node = 'a' }\n"), &["`fault.0.at` is missing"]);
}
