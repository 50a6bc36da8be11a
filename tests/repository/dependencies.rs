//! What users of the library have to compile.

use crate::support::{command, finish};
use std::collections::BTreeSet;

/// The crates that a package brings into a build, itself included, as "name version".
fn crates(package: &str) -> BTreeSet<String> {
    crates_with(package, &[])
}

fn crates_with(package: &str, flags: &[&str]) -> BTreeSet<String> {
    let mut cargo = command(env!("CARGO"));
    cargo.args(["tree", "--locked", "--edges", "normal,build", "--prefix", "none"]);
    cargo.args(["--package", package]).args(flags);
    let tree = finish(cargo).exits(0).stdout;
    tree.lines().map(|line| line.split(' ').take(2).collect::<Vec<_>>().join(" ")).collect()
}

fn ours(crates: &BTreeSet<String>) -> Vec<&str> {
    let names = crates.iter().filter_map(|line| line.strip_prefix("aftermath-")?.split(' ').next());
    names.collect()
}

#[test]
fn a_production_build_has_tokio_and_the_facade() {
    let crates = crates("queue");
    assert_eq!(ours(&crates), ["net"]);
    assert!(crates.len() <= 15, "{crates:?}");
}

#[test]
fn the_slim_test_package_has_no_command_line_and_no_rendering() {
    let crates = crates("aftermath-sim");
    assert!(
        !ours(&crates).iter().any(|name| ["application", "harness", "reports"].contains(name)),
        "{crates:?}"
    );
    // The user's crate and tokio's macros come on top, and 80 is the budget.
    assert!(crates.len() <= 78, "{crates:?}");
}

#[test]
fn the_slim_test_package_compiles_no_recovery_strategy() {
    let has_strategies = |package| {
        let crates_and_features = crates_with(package, &["--format", "{lib} {f}"]);
        crates_and_features.contains("aftermath_systems strategies")
    };
    assert!(has_strategies("aftermath-harness"));
    assert!(!has_strategies("aftermath-sim"));
}

#[test]
fn the_library_has_neither_models_nor_real_processes() {
    let crates = crates_with("aftermath-test", &["--no-default-features"]);
    assert!(!ours(&crates).iter().any(|name| ["models", "real"].contains(name)), "{crates:?}");
    assert!(!crates.iter().any(|name| name.starts_with("raft")), "{crates:?}");
}

#[test]
fn only_the_command_has_an_http_client_and_it_has_no_tls_by_default() {
    let has = |crates: BTreeSet<String>, name| crates.iter().any(|line| line.starts_with(name));
    assert!(has(crates("aftermath-test"), "ureq "));
    assert!(!has(crates("aftermath-test"), "rustls "));
    assert!(!has(crates_with("aftermath-test", &["--no-default-features"]), "ureq "));
    assert!(!has(crates("aftermath-sim"), "ureq "));
}

#[test]
fn the_models_use_only_the_public_api() {
    let crates = crates_with("aftermath-models", &["--depth", "1"]);
    assert!(ours(&crates).iter().all(|name| ["models", "sim"].contains(name)), "{crates:?}");
}

#[test]
fn backends_do_not_depend_on_the_runner() {
    for backend in ["aftermath-queue", "aftermath-real", "aftermath-service"] {
        let crates = crates(backend);
        for name in ["judge", "runner"] {
            assert!(!ours(&crates).contains(&name), "{backend}: {crates:?}");
        }
    }
}

#[test]
fn only_dataflows_are_planned_and_judged_with_the_code_for_dataflows() {
    for package in ["aftermath-judge", "aftermath-runner", "aftermath-sim"] {
        let crates = crates(package);
        assert!(!ours(&crates).contains(&"streams"), "{package}: {crates:?}");
    }
}

#[test]
fn the_judge_of_applications_knows_no_backend_and_no_command_line() {
    let crates = crates("aftermath-application");
    let backends = ["connectors", "interpose", "lockstep", "net", "queue", "real", "service"];
    for name in backends.into_iter().chain(["harness", "runner"]) {
        assert!(!ours(&crates).contains(&name), "{name}: {crates:?}");
    }
    assert!(!crates.iter().any(|name| name.starts_with("clap")), "{crates:?}");
}
