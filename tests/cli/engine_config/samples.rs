//! Runs `init` on the sample files in flink.toml and kafka-streams.toml.

use super::{assert_values, init};
use crate::support::text_of;
use serde::Deserialize;
use std::collections::BTreeMap;

/// The value of every password in the samples.
const SECRET: &str = "hunter2";

#[derive(Deserialize)]
struct Samples {
    sample: Vec<Sample>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Sample {
    about: String,
    /// The name and the text of the file.
    file: String,
    text: String,
    /// Values of the scenario by their dotted paths, without quotes.
    #[serde(default)]
    gives: BTreeMap<String, String>,
    /// Parts of what `init` prints.
    #[serde(default)]
    says: Vec<String>,
    /// Parts of its warnings. Without any, there must be no warning.
    #[serde(default)]
    warns: Vec<String>,
    /// Parts of the error, if the file must be refused.
    #[serde(default)]
    error: Vec<String>,
}

fn check(engine: &str, sample: &Sample) {
    let about = &sample.about;
    let (ran, scenario) = init(engine, &sample.file, format!("{}\n", sample.text));
    for text in [&ran.stdout, &ran.stderr, &scenario] {
        assert!(!text.contains(SECRET), "{about}: {text}");
    }
    if !sample.error.is_empty() {
        assert_eq!((ran.code, scenario.as_str()), (Some(2), ""), "{about}: {ran:?}");
        for part in &sample.error {
            assert!(ran.stderr.contains(part), "{about}: {part}\n{}", ran.stderr);
        }
        return;
    }
    assert_eq!(ran.code, Some(0), "{about}: {ran:?}");
    let values: Vec<(&str, &str)> =
        sample.gives.iter().map(|(path, value)| (path.as_str(), value.as_str())).collect();
    assert_values(&scenario, &values, about);
    let printed = ran.unwrapped();
    for part in &sample.says {
        assert!(printed.contains(part), "{about}: {part}\n{}", ran.stdout);
    }
    let warnings = warnings(&ran.stdout);
    assert_eq!(warnings.is_empty(), sample.warns.is_empty(), "{about}: {}", ran.stdout);
    for part in &sample.warns {
        assert!(warnings.contains(part), "{about}: {part}\n{}", ran.stdout);
    }
}

/// The text under the heading of the warnings, on one line.
fn warnings(printed: &str) -> String {
    let lines = printed.lines().skip_while(|line| *line != "WARNINGS:").skip(1);
    let lines: Vec<&str> = lines.take_while(|line| line.starts_with(' ')).map(str::trim).collect();
    lines.join(" ")
}

fn check_all(engine: &str) {
    let text = text_of(&format!("tests/cli/engine_config/{engine}.toml"));
    for sample in toml::from_str::<Samples>(&text).unwrap().sample {
        check(engine, &sample);
    }
}

#[test]
#[ignore = "gate"]
fn the_samples_of_flink_give_their_settings() {
    check_all("flink");
}

#[test]
fn the_samples_of_kafka_streams_give_their_settings() {
    check_all("kafka-streams");
}
