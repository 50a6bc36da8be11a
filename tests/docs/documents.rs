//! The documents are correct: their Rust code is in a source file that is compiled, their links
//! lead to existing headings, and the commands of README and tutorial print the shown output.

use crate::support;
use crate::support::{command, finish, root, text_of};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The Markdown files at the top, in `docs/` and beside the bundled data.
fn documents() -> Vec<String> {
    let mut found = Vec::new();
    for folder in ["", "docs/", "scenarios/data/"] {
        for entry in std::fs::read_dir(root().join(folder)).expect("the folder can be read") {
            let name = entry.expect("an entry").file_name().into_string().expect("a UTF-8 name");
            found.extend(name.ends_with(".md").then(|| format!("{folder}{name}")));
        }
    }
    found.sort();
    found
}

#[test]
fn the_readme_links_to_every_page_of_the_manual() {
    let readme = text_of("README.md");
    let pages: Vec<_> = documents().into_iter().filter(|page| page.starts_with("docs/")).collect();
    assert!(pages.len() > 10, "{pages:?}");
    for page in pages {
        assert!(readme.contains(&format!("]({page})")), "README.md does not link to {page}");
    }
}

/// A fenced block: its language, the number of its first line, and its text.
struct Block {
    language: String,
    line: usize,
    text: String,
}

fn blocks(text: &str) -> Vec<Block> {
    let mut blocks = Vec::new();
    let mut open: Option<Block> = None;
    for (index, line) in text.lines().enumerate() {
        match (line.strip_prefix("```"), open.take()) {
            (Some(language), None) => {
                let language = language.trim().to_string();
                open = Some(Block { language, line: index + 1, text: String::new() });
            }
            (Some(_), Some(block)) => blocks.push(block),
            (None, Some(mut block)) => {
                block.text.push_str(line);
                block.text.push('\n');
                open = Some(block);
            }
            (None, None) => {}
        }
    }
    assert!(open.is_none(), "a block is not closed");
    blocks
}

/// Rust code without comments and white space, so that texts with equal code are equal.
fn code_of(text: &str) -> String {
    let without = text.lines().map(|line| line.split("//").next().unwrap_or(line));
    without
        .flat_map(str::chars)
        .filter(|c| !c.is_whitespace())
        .collect::<String>()
        .replace(",}", "}")
}

/// All Rust files of the repository, as [`code_of`] gives them.
fn sources() -> Vec<String> {
    let mut found = Vec::new();
    let mut open: Vec<PathBuf> = ["harness", "reports", "scenarios", "systems-under-test", "tests"]
        .map(|f| root().join(f))
        .into();
    while let Some(path) = open.pop() {
        if path.is_dir() {
            let entries = std::fs::read_dir(&path).expect("the folder can be read");
            let paths = entries.map(|entry| entry.expect("an entry").path());
            open.extend(
                paths.filter(|path| !path.ends_with("target") && !path.ends_with(".tools")),
            );
        } else if path.extension().is_some_and(|ending| ending == "rs") {
            found.push(code_of(&std::fs::read_to_string(&path).expect("an entry")));
        }
    }
    found
}

#[test]
fn rust_in_documents_is_part_of_a_source_file() {
    let sources = sources();
    let mut examples = 0;
    for document in &documents() {
        let blocks = blocks(&text_of(document));
        for block in blocks.iter().filter(|block| block.language == "rust") {
            // A line `// …` stands for code that the document leaves out.
            for part in block.text.split("// …\n").map(code_of).filter(|part| !part.is_empty()) {
                let known = sources.iter().any(|source| source.contains(&part));
                assert!(known, "{document}:{}: in no source file:\n{}", block.line, block.text);
                examples += 1;
            }
        }
    }
    assert!(examples > 10, "{examples}");
}

/// The anchor of a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.trim().to_lowercase();
    let kept = kept.chars().filter(|c| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_'));
    kept.map(|c| if c == ' ' { '-' } else { c }).collect()
}

fn anchors(text: &str) -> BTreeSet<String> {
    let mut code = false;
    let mut found = BTreeSet::new();
    for line in text.lines() {
        code ^= line.starts_with("```");
        if !code && line.starts_with('#') {
            found.insert(anchor(line.trim_start_matches('#')));
        }
    }
    found
}

#[test]
fn links_in_documents_lead_to_existing_headings() {
    let mut links = 0;
    for document in &documents() {
        let text = text_of(document);
        let folder = Path::new(document).parent().expect("the file is in a folder");
        for rest in text.split("](").skip(1) {
            let target = rest.split(')').next().unwrap_or(rest);
            if target.contains("://") {
                continue;
            }
            let (file, heading) = target.split_once('#').unwrap_or((target, ""));
            let path = if file.is_empty() {
                root().join(document)
            } else {
                root().join(folder).join(file)
            };
            assert!(path.exists(), "{document}: `{target}` is not there");
            if !heading.is_empty() {
                let there = std::fs::read_to_string(&path).expect("a document is text");
                assert!(anchors(&there).contains(heading), "{document}: no heading `{target}`");
            }
            links += 1;
        }
    }
    assert!(links > 30, "{links}");
}

/// Whether a text is the expected one. A line `…` stands for any number of lines.
fn is_like(found: &str, expected: &str) -> bool {
    let found: Vec<&str> = found.lines().map(str::trim_end).collect();
    let mut from = 0;
    let parts: Vec<Vec<&str>> = expected
        .lines()
        .collect::<Vec<_>>()
        .split(|line| line.trim() == "…")
        .map(<[&str]>::to_vec)
        .collect();
    for (index, part) in parts.iter().enumerate() {
        let at = match (part.is_empty(), index == 0, index + 1 == parts.len()) {
            (true, ..) => Some(from),
            // The first part must be at the beginning, and the last part at the end.
            (false, true, _) => found.starts_with(part).then_some(0),
            (false, _, true) => (found.len() - from).checked_sub(part.len()).map(|at| from + at),
            _ => (from..found.len()).find(|at| found[*at..].starts_with(part)),
        };
        match at {
            Some(at) if found[at..].starts_with(part) => from = at + part.len(),
            _ => return false,
        }
    }
    parts.last().is_some_and(Vec::is_empty) || from == found.len()
}

#[test]
fn a_line_of_dots_stands_for_any_lines() {
    assert!(is_like("a\nb\nc\n", "a\nb\nc\n"));
    assert!(is_like("a\nb\nc\n", "a\n…\n") && is_like("a\nb\nc\n", "…\nc\n"));
    assert!(is_like("a\nb\nc\nd\n", "…\nb\n…\nd\n"));
    assert!(!is_like("a\nb\nc\n", "a\nc\n") && !is_like("a\nb\nc\n", "a\nb\n"));
    assert!(!is_like("a\nb\nc\n", "…\nb\n") && !is_like("a\nb\nc\n", "b\n…\n"));
    assert!(!is_like("a\nb\nc\n", "…\nc\n…\nb\n…\n"));
}

#[test]
fn the_table_of_faults_of_services_has_every_fault() {
    let text = text_of("docs/results.md");
    let table = text.lines().skip_while(|line| !line.starts_with("| fault |"));
    let table: Vec<&str> = table.take_while(|line| line.starts_with('|')).collect();
    for fault in aftermath_core::hosts::Capabilities::STRATEGIES.faults() {
        let row = format!("| `{}` |", fault.name);
        assert!(table.iter().any(|line| line.starts_with(&row)), "{} is missing", fault.name);
    }
}

/// The program of the tutorial's crate: the one that `RESEND_ALL` names, or a fresh build.
#[cfg(unix)]
fn tutorial_program() -> PathBuf {
    if let Some(built) = std::env::var_os("RESEND_ALL") {
        return built.into();
    }
    let target = Path::new(env!("CARGO_TARGET_TMPDIR")).join("tutorial");
    let mut cargo = command(env!("CARGO"));
    cargo.args(["build", "--quiet", "--locked", "--release", "--package", "resend-all"]);
    cargo.arg("--target-dir").arg(&target);
    finish(cargo).exits(0);
    target.join("release/resend-all")
}

/// Shell functions that run the programs of this build. `cargo test` is what runs this test, and
/// `.ci/installed` really installs.
#[cfg(unix)]
const COMMANDS: &str = r#"
cargo() {
    case "$*" in
    "run --release -- "*) shift 3; "$PROGRAM" "$@" ;;
    "run --release -p resend-all -- "*) shift 5; "$RESEND_ALL" "$@" ;;
    "install --path .") aftermath() { "$PROGRAM" "$@"; } ;;
    "test") ;;
    *) echo "not foreseen: cargo $*" >&2; return 99 ;;
    esac
}
mine() { "$RESEND_ALL" "$@"; }
"#;

/// A folder that looks like a checkout to the commands of the documents.
#[cfg(unix)]
fn checkout(name: &str) -> support::Scratch {
    let scratch = support::Scratch::new(name);
    let linked = std::os::unix::fs::symlink(root().join("scenarios"), scratch.at("scenarios"));
    linked.expect("a link can be made");
    scratch
}

#[cfg(unix)]
fn shell(checkout: &support::Scratch, script: &str) -> std::process::Command {
    let mut shell = command("sh");
    shell.current_dir(checkout.path()).args(["-c", &format!("{COMMANDS}{script}")]);
    shell.env("PROGRAM", support::PROGRAM).env("TMPDIR", checkout.path());
    shell
}

#[cfg(unix)]
#[test]
#[cfg_attr(debug_assertions, ignore = "takes long unless built with --release")]
fn the_commands_of_the_readme_print_its_table() {
    let checkout = checkout("readme");
    let blocks = blocks(&text_of("README.md"));
    let table = blocks.iter().find(|block| block.language == "text").expect("the table");
    let scripts: Vec<_> = blocks.iter().filter(|block| block.language == "sh").collect();
    assert_eq!(scripts.len(), 2, "in a checkout, and installed");
    for script in scripts {
        let ran = finish(shell(&checkout, &format!("set -e\n{}", script.text))).exits(0);
        let shown = is_like(&ran.stdout, &format!("…\n{}…\n", table.text));
        assert!(shown, "README.md:{} prints\n{}", script.line, ran.stdout);
    }
}

#[cfg(unix)]
#[test]
#[cfg_attr(debug_assertions, ignore = "takes long unless built with --release")]
fn the_commands_of_the_tutorial_print_the_shown_output() {
    const TUTORIAL: &str = "docs/tutorial.md";
    let checkout = checkout("tutorial");
    let blocks = blocks(&text_of(TUTORIAL));
    let program = tutorial_program();
    let (mut compared, mut different) = (0, String::new());
    for (index, block) in blocks.iter().enumerate().filter(|(_, b)| b.language == "sh") {
        let mut shell = shell(&checkout, &block.text);
        shell.env("RESEND_ALL", &program);
        let ran = finish(shell);
        let place = format!("{TUTORIAL}:{}", block.line);
        assert_eq!(ran.code, Some(0), "{place}\n{}\n{}", ran.stdout, ran.stderr);
        if let Some(expected) = blocks.get(index + 1).filter(|next| next.language == "text") {
            if !is_like(&ran.stdout, &expected.text) {
                different += &format!("{place} prints\n{}\n", ran.stdout);
            }
            compared += 1;
        }
    }
    assert!(different.is_empty(), "{different}");
    assert!(compared > 4, "{compared}");
}
