//! The profiles in the top manifest.

use crate::support::text_of;
use toml::Table;

#[test]
fn the_profile_of_downloads_optimises_every_package() {
    let manifest: Table = text_of("Cargo.toml").parse().unwrap();
    let profiles = &manifest["profile"];
    assert_eq!(profiles["dist"]["opt-level"].as_integer(), Some(2));
    for (package, settings) in profiles["release"]["package"].as_table().unwrap() {
        let level = settings["opt-level"].to_string();
        assert!(["2", "3", "\"s\""].contains(&&*level), "`dist` inherits the level of {package}");
    }
}

#[test]
fn the_manifest_has_few_optimisation_levels() {
    assert!(text_of("Cargo.toml").matches("opt-level").count() <= 70);
}
