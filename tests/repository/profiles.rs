//! The profiles in the top manifest.

use crate::support::text_of;
use toml::{Table, Value};

#[test]
fn the_profile_of_downloads_optimises_every_package() {
    let manifest: Table = text_of("Cargo.toml").parse().unwrap();
    let packages = |profile: &str| manifest["profile"][profile]["package"].as_table().unwrap();
    let mut inherited = packages("release").clone();
    inherited.extend(packages("dist").clone());
    for (package, settings) in inherited {
        let level = &settings["opt-level"];
        assert!(matches!(level, Value::Integer(2 | 3)), "add {package} to [profile.dist.package]");
    }
}
