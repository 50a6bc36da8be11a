//! No text may make the reader of scenarios panic. The quick cases are unit tests of the reader.

use crate::support::reader::{good, read};

const FULL: &str = include_str!("../../harness/scenario/src/tests/full.toml");

/// The least that a scenario says.
const MINIMAL: &str = "\
[pipeline]
name = \"keyed-count\"

[input]
rate_per_s = 1000
generated = { tuples = 1000, keys = 10 }
";

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_scenario_changed_anywhere_is_an_answer() {
        let bytes = FULL.as_bytes();
        for at in 0..bytes.len() {
            for new in *b"\"{9.\nz" {
                let mut changed = bytes.to_vec();
                changed[at] = new;
                let _ = read(&String::from_utf8_lossy(&changed));
            }
            let without = [&bytes[..at], &bytes[at + 1..]].concat();
            let _ = read(&String::from_utf8_lossy(&without));
        }
    }
}

#[test]
#[ignore = "gate"]
fn every_value_of_another_type_is_an_answer() {
    let lines: Vec<&str> = FULL.lines().collect();
    for (number, line) in lines.iter().enumerate() {
        let Some((key, _)) = line.split_once(" = ") else { continue };
        for value in
            ["-1", "\"\"", "\"é\"", "[]", "[[]]", "{}", "1.5", "true", "1979-05-27", "9e99"]
        {
            let mut changed = lines.clone();
            let line = format!("{key} = {value}");
            changed[number] = &line;
            let _ = read(&changed.join("\n"));
        }
    }
}

#[test]
#[ignore = "gate"]
fn extremes_are_answers() {
    let deep = format!("a = {}1{}", "[".repeat(100_000), "]".repeat(100_000));
    let many: String = (0..5_000).map(|i| format!("k{i} = 1\n")).collect();
    let keys: String = (0..5_000).map(|i| format!("k{i} = \"1s\"\n")).collect();
    let cases: String = (0..5_000).map(|i| format!("[[case]]\nname = \"{i}\"\n")).collect();
    let dots = format!("a{}", ".a".repeat(1_000_000));
    let protect = format!("protect = [{}]\n[input]", "\"é\", ".repeat(200_000));
    for text in [
        deep.as_str(),
        &format!("{dots} = 1"),
        &format!("[{dots}]"),
        &format!("\"{dots}\" = 1\n{MINIMAL}"),
        &format!("{MINIMAL}[expect]\n\"{dots}\" = 1"),
        &format!("{MINIMAL}[[case]]\nset = {{ \"{dots}\" = 1 }}"),
        &format!("{MINIMAL}[[case]]\nmatrix = {{ \"{dots}\" = [1] }}"),
        &MINIMAL.replace("[input]", &protect),
        "\u{feff}",
        "\0",
        "a\r",
        &"é".repeat(100_000),
        &many,
        &format!("{MINIMAL}[pipeline.service]\n{keys}"),
        &format!("{MINIMAL}[[case]]\n[case.set]\n{keys}"),
        &format!("{MINIMAL}{cases}"),
        &format!("{}{MINIMAL}", "\n".repeat(100_000)),
        &format!("name = \"{}\"\n{MINIMAL}", "n".repeat(1_000_000)),
    ] {
        let _ = read(text).map_err(|text| assert!(text.len() < 100_000));
    }
    good(read(&format!("\u{feff}{MINIMAL}")));
    good(read(&MINIMAL.replace('\n', "\r\n")));
}
