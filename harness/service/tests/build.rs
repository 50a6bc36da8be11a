//! Tells the tests what this build can simulate.
//!
//! A test that cannot run must be reported as ignored, not as passed. `#[ignore]` can depend on a
//! `cfg` but not on a constant, so this script sets `interposed` where
//! `aftermath_interpose::REPLACES` is true. `runs/main.rs` asserts that the two agree. It also
//! sets `kernel_before_6_4`, for which it assumes that the tests run where they are built.

use std::{env, fs};

fn main() {
    println!("cargo::rerun-if-env-changed=AFTERMATH_NO_STILL");
    println!("cargo::rustc-check-cfg=cfg(interposed, kernel_before_6_4)");
    if is_interposed() {
        println!("cargo::rustc-cfg=interposed");
    }
    if kernel_version().is_some_and(|version| version < (6, 4)) {
        println!("cargo::rustc-cfg=kernel_before_6_4");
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

/// The major and minor version of this machine's kernel; `None` outside Linux.
fn kernel_version() -> Option<(u32, u32)> {
    let release = fs::read_to_string("/proc/sys/kernel/osrelease").ok()?;
    let mut numbers = release.split(|character: char| !character.is_ascii_digit());
    let major = numbers.next()?.parse().ok()?;
    let minor = numbers.next()?.parse().ok()?;
    Some((major, minor))
}
