//! Tells whether the program that links the harness is a test.

/// Cargo runs tests under a name that ends with a hash, and programs under their own. The folder of
/// the tests depends on the version of Cargo.
pub fn is_test_program() -> bool {
    let program = std::env::current_exe().unwrap_or_default();
    let name = program.file_stem().unwrap_or_default().to_string_lossy();
    let is_hash = |text: &str| text.len() == 16 && text.chars().all(|c| c.is_ascii_hexdigit());
    name.rsplit_once('-').is_some_and(|(_, end)| is_hash(end))
}

/// Whether the name of a thread can be that of a test. The names of tokio's threads cannot.
pub fn is_path(name: &str) -> bool {
    name.chars().all(|c| c.is_alphanumeric() || "_:#".contains(c))
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_tests_that_this_cargo_builds_are_recognised() {
        assert!(super::is_test_program());
    }
}
