//! Reads scenario texts that may be wrong.

use super::SMALL;
use aftermath_core::Registry;
use aftermath_scenario::config::Scenario;
use std::path::Path;

pub fn read(text: &str) -> Result<Scenario, String> {
    aftermath_scenario::parse(text, "test.toml", Path::new("."), &Registry::built_in())
        .map_err(|errors| errors.to_string())
}

/// A small scenario of strategies with more after it.
pub fn minimal(more: &str) -> Result<Scenario, String> {
    read(&format!("{SMALL}{more}"))
}

#[track_caller]
pub fn good(result: Result<Scenario, String>) -> Scenario {
    result.unwrap_or_else(|errors| panic!("{errors}"))
}

/// Asserts that the errors contain each of these texts, and returns them.
#[track_caller]
pub fn wrong(result: Result<Scenario, String>, expected: &[&str]) -> String {
    let text = result.map(|_| ()).expect_err("an error is expected");
    for part in expected {
        assert!(text.contains(part), "{part:?} is not in\n{text}");
    }
    text
}

/// The number of errors in rendered text.
pub fn count(text: &str) -> usize {
    text.lines().filter(|line| line.starts_with("error: ")).count()
}
