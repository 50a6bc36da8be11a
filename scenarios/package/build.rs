//! Passes the commit of this source to the program, which names it in `--version`, and chooses how
//! the program is linked.
//!
//! The variable `AFTERMATH_COMMIT` overrides what is found, for example in a source archive without
//! a repository. If it is empty, the program names no commit.

mod commit;

use std::path::Path;

fn main() {
    // This line also turns off Cargo's default, which is to run the script after every edit.
    println!("cargo::rerun-if-env-changed=AFTERMATH_COMMIT");
    let commit = std::env::var("AFTERMATH_COMMIT").ok().or_else(find_and_watch);
    println!("cargo::rustc-env=AFTERMATH_BUILD_COMMIT={}", commit.unwrap_or_default());
    link_at_fixed_address();
}

/// Makes the program start faster where it can run others in virtual time.
///
/// Such a run starts the program more than a dozen times. If it were position-independent, the loader
/// would relocate about 200,000 addresses each time, which takes longer than the rest of the start.
/// The price is that only its libraries, stack and heap get random addresses.
fn link_at_fixed_address() {
    let target = std::env::var("TARGET").unwrap_or_default();
    let features = std::env::var("CARGO_CFG_TARGET_FEATURE").unwrap_or_default();
    // A static program is linked with `-static-pie`, which this option would contradict.
    if target == "x86_64-unknown-linux-gnu" && !features.contains("crt-static") {
        println!("cargo::rustc-link-arg-bin=aftermath=-no-pie");
    }
}

/// Finds the commit, and asks Cargo to run this script again when it changes.
fn find_and_watch() -> Option<String> {
    // Cargo rebuilds the library whenever this script runs. A crate that depends on the library has
    // no use for the commit, so nothing is watched unless the user has selected this package.
    option_env!("CARGO_PRIMARY_PACKAGE")?;

    // A build script runs at the top of its package.
    let commit = commit::find(Path::new("."))?;
    for path in &commit.sources {
        println!("cargo::rerun-if-changed={}", path.display());
    }
    Some(commit.short_hash)
}
