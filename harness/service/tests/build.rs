//! Tells the tests what this build can simulate.
//!
//! A test that cannot run must be reported as ignored, not as passed. `#[ignore]` can depend on a
//! `cfg` but not on a constant, so this script sets `interposed` where
//! `aftermath_interpose::REPLACES` is true. `runs/main.rs` asserts that the two agree.

use std::env;

fn main() {
    println!("cargo::rerun-if-env-changed=AFTERMATH_NO_STILL");
    println!("cargo::rustc-check-cfg=cfg(interposed)");
    if is_interposed() {
        println!("cargo::rustc-cfg=interposed");
    }
}

fn is_interposed() -> bool {
    target("OS") == "linux"
        && target("ENV") == "gnu"
        && target("POINTER_WIDTH") == "64"
        && matches!(target("ARCH").as_str(), "x86_64" | "aarch64")
        && env::var_os("AFTERMATH_NO_STILL").is_none()
}

/// A property of the platform for which the tests are built.
fn target(property: &str) -> String {
    env::var(format!("CARGO_CFG_TARGET_{property}")).unwrap_or_default()
}
