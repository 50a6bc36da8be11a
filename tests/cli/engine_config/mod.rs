//! `aftermath init flink` and `init kafka-streams` read an engine's configuration. `samples` has a
//! file of each kind, `runs` runs the scenarios, and `strategies::calibration` compares their
//! predictions with real runs. `application` checks the scenario for the real job.

#[cfg(all(feature = "real", target_os = "linux"))]
mod application;
mod runs;
mod samples;

use crate::support::{Ran, Scratch, aftermath};

/// What `init` printed, and the scenario that it wrote.
fn init(engine: &str, file: &str, text: impl AsRef<[u8]>) -> (Ran, String) {
    let scratch = Scratch::new("engine-config");
    let from = scratch.write(file, text);
    let out = scratch.at("out");
    let ran = aftermath(&["init", engine, "--from", &from, "--out", &out]);
    (ran, std::fs::read_to_string(format!("{out}/{engine}.toml")).unwrap_or_default())
}

#[track_caller]
fn gives(engine: &str, file: &str, text: &str, values: &[(&str, &str)]) {
    let (ran, scenario) = init(engine, file, text);
    ran.exits(0);
    assert_values(&scenario, values, text);
}

/// Asserts that the scenario is valid, and has these values at these dotted paths, as TOML.
#[track_caller]
fn assert_values(scenario: &str, values: &[(&str, &str)], about: &str) {
    let table = toml::Value::Table(scenario.parse().unwrap());
    for (path, value) in values {
        let found = path.split('.').try_fold(&table, |value, key| match key.parse::<usize>() {
            Ok(index) => value.get(index),
            Err(_) => value.get(key),
        });
        let found = found.map(|found| found.to_string().replace('"', ""));
        assert_eq!(found.as_deref(), Some(*value), "{path} of {about}");
    }
    crate::support::parse(scenario, "generated.toml");
}

#[test]
fn flink_s_keys_are_read_in_every_spelling() {
    let values = [
        ("timing.interval", "3m"),
        ("timing.heartbeat", "2500ms"),
        ("strategy.restart", "fixed-delay"),
        ("strategy.restart_delay", "10s"),
        ("strategy.snapshots", "incremental"),
        ("pipeline.parallelism.count", "4"),
    ];
    let old = "execution.checkpointing.interval: 3min # a comment\r\nheartbeat.interval: 1\r\n\
               heartbeat.interval: 2500\r\nrestart-strategy: fixeddelay\r\nenv.java.opts: -Da: *b\r\n\
               restart-strategy.fixed-delay.delay: 10 s\r\nstate.backend.incremental: true\r\n\
               parallelism.default: 4\r\n";
    gives("flink", "flink-conf.yaml", old, &values);
    let new = "# größe\nexecution:\n  checkpointing: {interval: PT3M, incremental: TRUE}\n\
               heartbeat.interval: '2500 ms'\nparallelism:\n  default: 4\nplugins: [a, b]\n\
               restart-strategy:\n  type: fixed-delay\n  fixed-delay:\n    delay: 10 seconds\n";
    gives("flink", "config.yaml", new, &values);
    let operator = "kind: FlinkDeployment\nspec:\n  job: {parallelism: 40}\n  flinkConfiguration:\n    \
                    execution.checkpointing.interval: \"5000\"\n    parallelism.default: \"2\"\n";
    let values = [("timing.interval", "5s"), ("pipeline.parallelism.count", "16")];
    gives("flink", "job.yaml", operator, &values);
}

#[test]
fn missing_keys_have_the_engine_s_defaults() {
    let values = [
        ("timing.heartbeat", "10s"),
        ("timing.misses", "2"),
        ("strategy.restart", "exponential-delay"),
    ];
    gives("flink", "config.yaml", "rest.port: 8081\n", &values);
    let printed = init("flink", "config.yaml", "rest.port: 8081\n").0.unwrapped();
    assert!(printed.contains("the file has no execution.checkpointing.interval"), "{printed}");
    let values =
        [("timing.interval", "30s"), ("timing.misses", "15"), ("strategy.changelog", "yes")];
    gives("kafka-streams", "a.properties", "application.id=a\n", &values);
    let values = [("timing.interval", "100ms"), ("sink.kind", "transactional")];
    gives("kafka-streams", "a.properties", "processing.guarantee=exactly_once\n", &values);
}

#[test]
fn the_keys_of_kafka_streams_are_read_with_their_prefixes() {
    let values =
        [("timing.interval", "2s"), ("timing.misses", "4"), ("strategies", "[passive-standby]")];
    let plain = "! a comment\nprocessing.guarantee : exactly_once_v2\ncommit.interval.ms \\\n  2000\n\
                 consumer.session.timeout.ms=12000\nsession.timeout.ms=9000\nnum.standby.replicas=1";
    gives("kafka-streams", "a.properties", plain, &values);
    let spring = "spring.kafka:\n  consumer.properties.session.timeout.ms: 1\n  streams:\n    properties:\n      \
                  \"[processing.guarantee]\": exactly_once_v2\n      commit.interval.ms: 2000\n      \
                  session.timeout.ms: 12000\n      num.standby.replicas: 2\n";
    gives("kafka-streams", "application.yml", spring, &values);
    let printed =
        init("kafka-streams", "a.properties", "\nours.commit.interval.ms=5\n").0.unwrapped();
    assert!(printed.contains("Line 2 does not set commit.interval.ms"), "{printed}");
}

#[test]
fn of_several_values_the_one_counts_that_the_framework_takes() {
    for (file, text) in [
        ("a.yml", "commit.interval.ms: 7000\n---\nspring.profiles: test\ncommit.interval.ms: 1\n"),
        ("a", "commit.interval.ms=7000\n#---\nspring.profiles=test\ncommit.interval.ms=1\n"),
        ("a", "%prod.kafka-streams.commit.interval.ms=7000\nkafka-streams.commit.interval.ms=1\n"),
        (
            "a",
            "spring.kafka.streams.properties.commit.interval.ms=7000\n\
             spring.kafka.properties.commit.interval.ms=1\n",
        ),
    ] {
        gives("kafka-streams", file, text, &[("timing.interval", "7s")]);
    }
}

#[test]
fn a_timeout_between_two_heartbeats_is_not_rounded() {
    let scenario = init("flink", "config.yaml", "heartbeat.timeout: 19000\n").1;
    assert!(scenario.contains(r#""timing.misses" = 1, "timing.redirect" = "1"#), "{scenario}");
}

#[test]
fn keys_that_are_not_modelled_are_named_and_no_secret_is_copied() {
    let flink = "high-availability.type: hunter2\ns3.secret-key: hunter2\n\"task.cancellation.hunter2\": 1\n";
    let streams = "application.id=hunter2\nsasl.jaas.config=a \\\n password=hunter2\ngroup.instance.id=hunter2";
    for (engine, file, text, named) in [
        ("flink", "config.yaml", flink, "task.cancellation: tasks stop at once"),
        ("kafka-streams", "a.properties", streams, "group.instance.id: the failed instance"),
    ] {
        let (ran, scenario) = init(engine, file, text);
        for text in [ran.exits(0).stdout, scenario] {
            assert!(text.contains(named) && !text.contains("hunter2"), "{text}");
        }
    }
}

#[test]
fn a_bad_file_is_named_with_its_line_and_nothing_is_written() {
    for (engine, file, text, said) in [
        ("flink", "c.yaml", "# é\nheartbeat.interval: 1.5s\n", ["c.yaml:2:21", "`10 s`"]),
        ("flink", "c.yaml", "rest.port: 1\nheartbeat: a: b\n", ["c.yaml:2", "not YAML"]),
        ("flink", "c.yaml", "restart-strategy.type: often\n", ["c.yaml:1", "`fixed-delay`"]),
        ("flink", "c.yaml", "heartbeat.timeout: 5s\n", ["c.yaml:1", "raise the timeout"]),
        ("flink", "c.yaml", "parallelism.default=2\n", ["c.yaml:1", "`key: value`"]),
        ("flink", "c.yaml", "services:\n  a: b\n", ["no key of `flink`", "config.yaml"]),
        (
            "flink",
            "flink-config.yaml",
            "heartbeat:\n  timeout: 9\na: hunter2: b\n",
            ["yaml:3", "not YAML"],
        ),
        ("flink", "c", "{a: hunter2, heartbeat.timeout: soon}", ["c:1:33", "soon"]),
        (
            "kafka-streams",
            "s",
            "processing.guarantee=exactly_once_v2\ncommit.interval.ms=30000",
            ["s:2", "does not start"],
        ),
        ("kafka-streams", "s", "commit.interval.ms=${MS}\n", ["s:1:20", "placeholder"]),
        ("kafka-streams", "s", "\nsession.timeout.ms=1000\n", ["s:2", "raise the timeout"]),
    ] {
        let (ran, scenario) = init(engine, file, text);
        assert!(!ran.stderr.contains("hunter2"), "{}", ran.stderr);
        ran.exits(2).complains(said[0]).complains(said[1]);
        assert_eq!(scenario, "");
    }
    aftermath(&["init", "data", "--from", "config.yaml"]).exits(2).complains("init flink --from");
    aftermath(&["init", "flink", "--from", "none.yaml"]).exits(2).complains("none.yaml");
}

#[test]
fn yaml_that_would_fill_the_memory_or_the_stack_is_refused() {
    let copies = format!("a: &a {}\nb: [{}]\n", "x".repeat(200_000), "*a,".repeat(50_000));
    let mut doubling = "a0: &a0 [x]\n".to_string();
    let mut chain = doubling.clone();
    for level in 1..1_000 {
        doubling += &format!("a{level}: &a{level} [*a{0}, *a{0}]\n", level - 1);
        chain += &format!("a{level}: &a{level} [*a{}]\n", level - 1);
    }
    for text in [copies, doubling, chain, "a: &a [*a]".to_string()] {
        for engine in ["flink", "kafka-streams"] {
            init(engine, "a.yaml", &text).0.exits(2).complains("too large to read");
        }
    }
}

#[test]
fn an_encoding_that_the_engine_does_not_read_gets_a_warning() {
    let utf16 = |text: &str| -> Vec<u8> {
        format!("\u{feff}{text}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect()
    };
    let flink = "execution.checkpointing.interval: 2s";
    let latin1 = [b"# gr\xf6\xdfe\n", flink.as_bytes()].concat();
    for (engine, file, bytes, warning) in [
        ("flink", "config.yaml", utf16(flink), None),
        ("flink", "flink-conf.yaml", utf16(flink), Some("The file is in UTF-16")),
        ("flink", "config.yaml", latin1.clone(), Some("not in UTF-8, which Flink refuses")),
        ("flink", "flink-conf.yaml", latin1, None),
        ("kafka-streams", "a.properties", utf16("commit.interval.ms=2000"), Some("in UTF-16")),
    ] {
        let (ran, scenario) = init(engine, file, bytes);
        assert_values(&scenario, &[("timing.interval", "2s")], file);
        let printed = ran.unwrapped();
        assert_eq!(printed.contains("WARNINGS"), warning.is_some(), "{printed}");
        assert!(warning.is_none_or(|warning| printed.contains(warning)), "{printed}");
    }
}

#[test]
fn a_slow_job_counts_one_input_a_second() {
    let printed = init("flink", "config.yaml", "execution.checkpointing.interval: 10min").0;
    assert!(printed.stdout.contains("The job counts one input a second."), "{printed:?}");
}

#[test]
fn one_of_several_jobs_is_chosen_by_its_name() {
    let scratch = Scratch::new("engine-jobs");
    let job = |name: &str, parallelism: u32| {
        format!(
            "kind: FlinkSessionJob\nmetadata: {{name: {name}}}\n\
             spec: {{job: {{parallelism: {parallelism}}}}}\n"
        )
    };
    let from = scratch.write("jobs.yaml", [job("orders", 2), job("clicks", 8)].join("---\n"));
    let out = scratch.at("out");
    let choose =
        |name| aftermath(&["init", "flink", "--from", &from, "--job", name, "--out", &out]);
    choose("views").exits(2).complains("no job `views`").complains("`orders`, `clicks`");
    assert!(choose("clicks").exits(0).stdout.contains("for the job `clicks`"));
    let scenario = std::fs::read_to_string(scratch.at("out/flink.toml")).unwrap();
    assert_values(&scenario, &[("pipeline.parallelism.count", "8")], "clicks");
}
