//! Rules for the source text: every module is on its list, no call makes runs differ, and every
//! file has a header. `circles`: no import cycles.

mod circles;

use crate::support::{command, finish, root, text_of};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

const FOLDERS: &[&str] = &["harness", "reports", "scenarios", "systems-under-test", "tests"];

/// A source file; its path begins at the top of the repository.
struct Source {
    path: String,
    text: String,
}

/// Whether a path is the folder of a release's fixtures, which are never edited.
fn is_frozen(path: &Path) -> bool {
    path.is_dir() && path.parent().is_some_and(|parent| parent.ends_with("tests/released"))
}

/// All Rust files below these folders.
fn sources(folders: &[&str]) -> Vec<Source> {
    let mut files = Vec::new();
    let mut open: Vec<PathBuf> = folders.iter().map(|folder| root().join(folder)).collect();
    while let Some(path) = open.pop() {
        if path.is_dir() {
            let entries = std::fs::read_dir(&path).expect("the folder can be read");
            let kept = entries.map(|entry| entry.expect("an entry").path());
            let is_ours = |path: &PathBuf| !path.ends_with("target") && !path.ends_with(".tools");
            open.extend(kept.filter(|path| is_ours(path) && !is_frozen(path)));
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            let text = std::fs::read_to_string(&path).expect("the file can be read");
            let path = path.strip_prefix(root()).expect("the file is in the repository");
            files
                .push(Source { path: path.to_str().expect("the name is UTF-8").to_string(), text });
        }
    }
    files.sort_by(|a, b| a.path.cmp(&b.path));
    assert!(!files.is_empty(), "{folders:?}");
    files
}

impl Source {
    /// Numbered lines without tests: folders called `tests` and everything after `mod tests {` are
    /// left out.
    fn code(&self) -> impl Iterator<Item = (usize, &str)> {
        let all_tests = self.path.split('/').any(|part| part == "tests");
        let lines = self.text.lines().enumerate().map(|(index, line)| (index + 1, line));
        lines.take_while(move |(_, line)| !all_tests && !line.ends_with("mod tests {"))
    }

    /// The comment at its top.
    fn header(&self) -> String {
        let lines = self.text.lines().take_while(|line| line.starts_with("//!"));
        lines.map(|line| format!("{line}\n")).collect()
    }
}

/// Asserts that a list of findings is empty, and shows it otherwise.
#[track_caller]
fn none(found: Vec<String>, what: &str) {
    assert!(found.is_empty(), "{what}:\n{}", found.join("\n"));
}

/// Names of the modules of a folder, files and folders alike, except `mod` and `tests`.
fn modules(folder: &str) -> BTreeSet<String> {
    let entries = std::fs::read_dir(root().join(folder)).expect("the folder is there");
    let names = entries.map(|entry| entry.expect("an entry").path());
    let names = names.map(|path| path.file_stem().expect("a name").to_string_lossy().into_owned());
    let names: BTreeSet<String> = names.filter(|name| name != "mod" && name != "tests").collect();
    assert!(!names.is_empty(), "{folder}");
    names
}

/// The text of `from` up to and including the next line `until`.
fn item<'t>(text: &'t str, from: &str, until: &str) -> &'t str {
    let start = text.find(from).unwrap_or_else(|| panic!("`{from}` is missing"));
    let end = text[start..].find(until).unwrap_or_else(|| panic!("`{until}` is missing"));
    &text[start..start + end]
}

/// Asserts that each module is declared in the folder's mod.rs, and is used in its list unless it
/// is a helper.
#[track_caller]
fn listed(folder: &str, helpers: &[&str], list: (&str, &str), used: impl Fn(&str) -> String) {
    let text = text_of(&format!("{folder}/mod.rs"));
    let list = item(&text, list.0, list.1);
    for helper in helpers {
        assert!(modules(folder).contains(*helper), "{folder} has no {helper}");
    }
    for module in modules(folder) {
        let declared = text.lines().any(|line| line.ends_with(&format!("mod {module};")));
        assert!(declared, "{folder}/{module} is not declared");
        let named = helpers.contains(&module.as_str()) || list.contains(&used(&module));
        assert!(named, "{folder}/{module} is not on the list");
    }
}

#[test]
fn every_strategy_pipeline_and_fault_is_on_its_list() {
    let all = (" ALL: &[", "];");
    listed("systems-under-test/src/strategies", &[], all, |name| format!("{name}::ENTRY"));
    listed("systems-under-test/src/pipelines", &["fork", "line"], all, |name| {
        format!("{name}::PIPELINE")
    });
    let faults = text_of("harness/core/src/faults/mod.rs");
    let list = item(&faults, "\nfaults! {", "\n}\n");
    for module in modules("harness/core/src/faults") {
        assert!(list.contains(&format!(" {module}::")), "faults/{module} is not on the list");
    }
}

#[test]
fn every_data_type_is_on_its_list() {
    let of = ("pub fn of(", "\n    }\n");
    listed("harness/check/src/data_types", &["declaration"], of, |name| {
        format!("&{name}::DATA_TYPE")
    });
}

#[test]
fn every_checker_is_asked_by_the_judge() {
    let folder = "harness/streams/src/judge/checkers";
    // `judge` receives a `Comparison`, and the findings of the checker `reference`. No verdict needs
    // `times`.
    listed(
        folder,
        &["comparison", "reference", "times"],
        ("pub fn judge_without(", "\n}\n"),
        |name| format!("{name}::"),
    );
    // The ledger is built once for all checkers.
    assert!(text_of("harness/streams/src/judge/checkers/comparison.rs").contains("Ledger::new("));
}

#[test]
fn every_operator_is_among_the_samples_that_are_probed() {
    let folder = "systems-under-test/src/operators";
    let text = text_of(&format!("{folder}/mod.rs"));
    let samples = item(&text, "pub fn samples()", "\n}\n");
    let mut operators = 0;
    for module in modules(folder) {
        let declared = text.lines().any(|line| line.ends_with(&format!("mod {module};")));
        assert!(declared, "{folder}/{module} is not declared");
        let source = text_of(&format!("{folder}/{module}.rs"));
        // A generic operator is sampled through the aliases that give it a parameter.
        let implemented = source.split("Operator for ").skip(1);
        for rest in implemented.chain(source.split("pub type ").skip(1)) {
            let name: String = rest.chars().take_while(|c| c.is_alphanumeric()).collect();
            if rest[name.len()..].starts_with('<') {
                continue;
            }
            let sampled = [format!(", {name})"), format!(", {name}::")];
            assert!(sampled.iter().any(|word| samples.contains(word)), "{name} is not sampled");
            operators += 1;
        }
    }
    assert!(operators >= 6, "{operators} operators");
}

#[test]
fn nothing_that_makes_runs_differ_is_used() {
    // Written in two halves, so that this file does not contain the words.
    let words = [
        ["Hash", "Map"],
        ["Hash", "Set"],
        ["Instant::", "now"],
        ["System", "Time"],
        ["thread", "_rng"],
        ["rand::", "rng("],
        ["from_os", "_rng"],
        ["Random", "State"],
    ];
    let mut found = Vec::new();
    // Real processes live in real time. Benchmarks measure it, and write no records. A service has
    // the clock of its simulated world. Two files speak of these things: one replaces them for
    // services, the other names them as the cause of a difference.
    let judged = |source: &Source| {
        let speak = ["harness/interpose/src/lib.rs", "harness/service/src/difference.rs"];
        let others = [
            "harness/connectors/",
            "harness/real/",
            "harness/interpose/src/trace/",
            "harness/benches/",
            "harness/service/benches/",
            "systems-under-test/simulated-queue/",
        ];
        let is_other = others.iter().any(|folder| source.path.starts_with(folder));
        !is_other && !speak.contains(&source.path.as_str())
    };
    // These name tokio's paused clock or the interposed wall clock.
    let simulated = [
        ("harness/service/src/clock.rs", "System"),
        ("harness/service/src/process/time.rs", "Instant::"),
        ("harness/service/src/run/executor.rs", "Instant::"),
        ("harness/interpose/src/linux/files/path.rs", "System"),
        ("systems-under-test/models/", "Instant::"),
    ];
    for source in sources(FOLDERS).into_iter().filter(judged) {
        let words = words.iter().filter(|halves| {
            !simulated
                .iter()
                .any(|(path, word)| source.path.starts_with(path) && *word == halves[0])
        });
        for (number, line) in source.code() {
            let used = words.clone().map(|halves| halves.concat()).find(|word| line.contains(word));
            found.extend(used.map(|word| format!("{}:{number}: {word}", source.path)));
        }
    }
    none(found, "runs must not depend on hash seeds, clocks or the system's randomness");
}

/// All files and folders at the top of the repository.
const TOP: &[&str] = &[
    ".ci",
    ".gitattributes",
    ".github",
    ".gitignore",
    "ARCHITECTURE.md",
    "Cargo.lock",
    "Cargo.toml",
    "LICENSE-APACHE",
    "LICENSE-MIT",
    "README.md",
    "clippy.toml",
    "deny.toml",
    "docs",
    "harness",
    "reports",
    "rustfmt.toml",
    "scenarios",
    "systems-under-test",
    "tests",
];

#[test]
#[ignore = "gate: needs a Git checkout"]
fn nothing_strays_into_the_repository() {
    let mut git = command("git");
    git.args(["ls-files", "-z"]);
    let files = finish(git).exits(0).stdout;
    let tops = files.split_terminator('\0').map(|file| file.split('/').next().unwrap_or(file));
    let tops: BTreeSet<&str> = tops.collect();
    assert_eq!(tops, TOP.iter().copied().collect());
}

#[test]
fn only_campaigns_and_sweeps_start_threads() {
    let words =
        ["thread::spawn", "thread::scope", "thread::Builder", "scope.spawn", "rayon", "at_once("];
    let mut found = Vec::new();
    for source in sources(&["harness", "reports"]) {
        let allowed = [
            "harness/runner/src/explore/campaign.rs",
            "harness/streams/src/sweep/mod.rs",
            "harness/runner/src/explore/timelines.rs",
            "harness/judge/src/threads.rs",
            // The first writes to a process while it reads from it, the second watches a run.
            "harness/service/src/subprocess.rs",
            "harness/service/src/service.rs",
            // It reads what the process of a run prints.
            "harness/service/src/output.rs",
            // It makes no run: it provokes the panics of tokio in a process of its own.
            "harness/service/src/tokio_panics.rs",
            // The main thread of a host, which executes only while that of the run waits.
            "harness/interpose/src/linux/threads/main_thread.rs",
            // It makes no run: it gives up on the check of a file after `--timeout`.
            "harness/cli/src/cli/history.rs",
            // It makes no run: it waits for the Enter key while a cluster stands still.
            "harness/cli/src/cli/stop_at.rs",
            // It makes no run: it prints how many an exploration has made.
            "harness/sim/src/scenario/service/progress.rs",
            // These watch real processes.
            "harness/cli/src/cli/sweep/watch.rs",
            "harness/interpose/src/trace/mod.rs",
            "harness/lockstep/src/watchdog.rs",
        ];
        // A real broker has a thread for each client, and so has the stand-in of an application.
        let real = ["harness/real/", "harness/connectors/"];
        let is_real = real.iter().any(|folder| source.path.starts_with(folder));
        let allowed = is_real || allowed.contains(&source.path.as_str());
        for (number, line) in source.code().filter(|_| !allowed) {
            let used = words.iter().find(|word| line.contains(**word));
            found.extend(used.map(|word| format!("{}:{number}: {word}", source.path)));
        }
    }
    none(found, "a run is single-threaded; only campaigns and sweeps run several at once");
}

#[test]
fn strategies_operators_and_pipelines_can_do_nothing_but_compute() {
    let words =
        ["std::thread", "std::fs", "std::net", "std::time", "std::env", "std::process", "std::io"];
    let mut found = Vec::new();
    for source in sources(&["systems-under-test/units/src", "systems-under-test/src"]) {
        for (number, line) in source.code() {
            let used = words.iter().find(|word| line.contains(**word));
            found.extend(used.map(|word| format!("{}:{number}: {word}", source.path)));
        }
    }
    none(
        found,
        "strategies, operators and pipelines must not use threads, files, sockets or clocks",
    );
}

#[test]
fn the_pure_crates_depend_on_serde_and_postcard_only() {
    assert_eq!(dependencies("systems-under-test"), ["aftermath-units", "postcard", "serde"]);
    assert_eq!(dependencies("systems-under-test/units"), [""; 0]);
}

/// The names of the dependencies of the package in a folder, in alphabetical order.
fn dependencies(folder: &str) -> Vec<String> {
    let manifest = text_of(&format!("{folder}/Cargo.toml"));
    let mut section = "";
    let mut dependencies = Vec::new();
    for line in manifest.lines().map(str::trim) {
        if line.starts_with('[') {
            section = line;
            let known = ["[dependencies]", "[dev-dependencies]"];
            let other = line.contains("dependencies") && !known.contains(&line);
            assert!(!other, "{line} is not checked by this test");
        } else if section == "[dependencies]" && !line.is_empty() && !line.starts_with('#') {
            let name = line.split(['.', '=', ' ']).next().expect("the line has a name");
            dependencies.push(name.to_string());
        }
    }
    dependencies.sort();
    dependencies
}

#[test]
fn every_strategy_opens_with_its_textbook_page() {
    let folder = "systems-under-test/src/strategies";
    for module in modules(folder) {
        let file = format!("{folder}/{module}.rs");
        let path =
            if root().join(&file).is_file() { file } else { format!("{folder}/{module}/mod.rs") };
        let source = Source { text: text_of(&path), path };
        for word in ["Source", "Idea", "Claims", "Costs", "Cannot survive"] {
            let opens = format!("//! {word}:");
            assert!(source.header().contains(&opens), "{} has no `{opens}`", source.path);
        }
    }
}

#[test]
fn every_file_has_a_header() {
    // Parts of a unit test are explained by the header of their folder.
    let part = |path: &str| path.contains("/tests/") && !path.ends_with("/mod.rs");
    let silent = sources(FOLDERS)
        .into_iter()
        .filter(|source| source.header().is_empty() && !part(&source.path));
    none(silent.map(|source| source.path).collect(), "no `//!` at the top");
}

#[test]
fn every_file_of_tests_is_run() {
    let crates = [
        "tests/backends/",
        "tests/clusters/tokio/",
        "tests/durable-crates/",
        "tests/embedded-stores/",
        "tests/verdicts/ordinary/",
        "tests/fuzz/",
        "tests/porcupine/",
        "tests/published-bugs/",
        "tests/schema/",
    ];
    let is_module = |source: &Source| {
        source.path != "tests/all.rs" && !crates.iter().any(|root| source.path.starts_with(root))
    };
    let mut found = Vec::new();
    for source in sources(&["tests"]).into_iter().filter(is_module) {
        let module = source.path.trim_end_matches(".rs").trim_end_matches("/mod");
        let (folder, name) = module.rsplit_once('/').expect("the file is below tests/");
        let parents = ["/mod.rs", "/all.rs", ".rs"].map(|ending| format!("{folder}{ending}"));
        let mut parents = parents.iter().filter(|parent| root().join(parent).is_file());
        if !parents.any(|parent| text_of(parent).contains(&format!("mod {name};"))) {
            found.push(source.path);
        }
    }
    none(found, "no `mod` names these files");
}
