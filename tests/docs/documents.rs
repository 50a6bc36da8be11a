//! The documents are correct: their Rust code is a whole file that is compiled, their links lead to
//! existing headings, and the README's main example prints its table. `commands.py` runs the other
//! commands.
//!
//! `AFTERMATH_BLESS=1 cargo test documents::` copies the examples into the documents again.

use crate::support;
use crate::support::{command, finish, root, text_of};
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

/// The Markdown files at the top, beside the bundled data, and anywhere below `docs/`.
fn documents() -> Vec<String> {
    let mut found = Vec::new();
    let mut folders = ["", "docs/", "scenarios/data/"].map(String::from).to_vec();
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(root().join(&folder)).expect("the folder can be read") {
            let name = entry.expect("an entry").file_name().into_string().expect("a UTF-8 name");
            let path = format!("{folder}{name}");
            if path.ends_with(".md") {
                found.push(path);
            } else if path.starts_with("docs/") && root().join(&path).is_dir() {
                folders.push(path + "/");
            }
        }
    }
    found.sort();
    found
}

#[test]
fn the_contents_list_every_page_of_the_manual() {
    const CONTENTS: &str = "docs/SUMMARY.md";
    assert!(text_of("README.md").contains(&format!("]({CONTENTS})")));
    let contents = text_of(CONTENTS);
    let pages: Vec<_> = documents().into_iter().filter(|page| page.starts_with("docs/")).collect();
    assert!(pages.iter().any(|page| page.starts_with("docs/models/")), "{pages:?}");
    for page in pages.iter().filter(|page| *page != CONTENTS) {
        let link = format!("]({})", page.trim_start_matches("docs/"));
        assert!(contents.contains(&link), "{CONTENTS} does not link to {page}");
    }
}

/// A fenced block: its language, the number of its first line, and its text.
struct Block {
    language: String,
    line: usize,
    text: String,
}

impl Block {
    /// The indices of the lines between the fences.
    fn lines(&self) -> Range<usize> {
        self.line..self.line + self.text.lines().count()
    }

    /// What `<!-- example: SOURCE -->` names in the line above the block.
    fn source<'t>(&self, document: &'t str) -> Option<&'t str> {
        let above = document.lines().nth(self.line.checked_sub(2)?)?;
        above.strip_prefix("<!-- example: ")?.strip_suffix(" -->")
    }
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

/// The pages that may show a marked region of a file. All others show whole files.
const REFERENCE_PAGES: [&str; 2] = ["docs/histories.md", "docs/service-reference.md"];

/// Whether a Rust file is the root of a Cargo target, or a module that such a root declares.
fn is_compiled(file: &Path) -> bool {
    let text = |path: &Path| std::fs::read_to_string(root().join(path)).unwrap_or_default();
    let folder = file.parent().expect("the file is in a folder");
    let manifest = text(&folder.with_file_name("Cargo.toml"));
    let is_root = if folder.ends_with("src") {
        file.ends_with("lib.rs") || file.ends_with("main.rs")
    } else if folder.ends_with("tests") && manifest.contains("autotests = false") {
        manifest.contains(&format!("path = \"tests/{}\"", stem(file) + ".rs"))
    } else {
        folder.ends_with("tests") || folder.ends_with("examples")
    };
    if is_root && !manifest.is_empty() {
        return root().join(file).is_file();
    }
    let module = if file.ends_with("mod.rs") { folder } else { file };
    let declaration = format!("mod {};", stem(module));
    let parents = ["mod.rs", "lib.rs", "main.rs", "all.rs"].map(|name| module.with_file_name(name));
    parents.iter().any(|parent| text(parent).contains(&declaration) && is_compiled(parent))
}

fn stem(path: &Path) -> String {
    path.file_stem().expect("the path has a name").to_string_lossy().into_owned()
}

/// The text of a file without its `//!` header, or its lines between `// ANCHOR: NAME` and
/// `// ANCHOR_END: NAME`. The marks are not indented, so a region consists of whole items.
fn example(file: &str, region: Option<&str>) -> Option<String> {
    let Some(name) = region else {
        let code = file.lines().skip_while(|line| line.starts_with("//!") || line.is_empty());
        return Some(code.flat_map(|line| [line, "\n"]).collect());
    };
    let (_, rest) = file.split_once(&format!("\n// ANCHOR: {name}\n"))?;
    let (items, _) = rest.split_once(&format!("\n// ANCHOR_END: {name}\n"))?;
    Some(format!("{items}\n"))
}

#[test]
fn an_example_is_a_whole_file_or_a_region_of_whole_items() {
    let items =
        "// ANCHOR: f\nfn f() {\n    // ANCHOR: call\n    g();\n    // ANCHOR_END: call\n}\n";
    let code = format!("use a::g;\n{items}// ANCHOR_END: f\n");
    let file = format!("//! Header.\n\n{code}");
    assert_eq!(example(&file, None), Some(code));
    assert_eq!(example(&file, Some("f")).as_deref(), items.strip_prefix("// ANCHOR: f\n"));
    assert_eq!((example(&file, Some("call")), example(&file, Some("g"))), (None, None));

    assert!(is_compiled(Path::new("tests/docs/documents.rs")));
    assert!(!is_compiled(Path::new("tests/docs/undeclared.rs")));
    assert!(!is_compiled(Path::new("scenarios/templates/service/src/tests.rs")));
}

/// A document with the current text of each example that it names.
fn with_current_examples(document: &str) -> String {
    let text = text_of(document);
    let mut lines: Vec<String> = text.lines().map(String::from).collect();
    for block in blocks(&text).iter().rev() {
        let place = format!("{document}:{}", block.line);
        let is_rust = block.language.starts_with("rust") || block.language == "rs";
        let Some(source) = block.source(&text) else {
            assert!(!is_rust, "{place}: write `<!-- example: FILE -->` above the block");
            continue;
        };
        let (file, region) = source.split_once('#').map_or((source, None), |(a, b)| (a, Some(b)));
        assert!(!is_rust || is_compiled(Path::new(file)), "{place}: {file} is not compiled");
        let is_allowed = region.is_none() || REFERENCE_PAGES.contains(&document);
        assert!(is_allowed, "{place}: only a reference page may show a part of a file");
        let code = example(&text_of(file), region);
        let code = code.unwrap_or_else(|| panic!("{place}: {source} is not marked"));
        lines.splice(block.lines(), code.lines().map(String::from));
    }
    lines.join("\n") + "\n"
}

#[test]
fn rust_in_documents_is_a_compiled_file() {
    let mut examples = 0;
    for document in &documents() {
        let text = text_of(document);
        let current = with_current_examples(document);
        examples += blocks(&current).iter().filter(|block| block.language == "rust").count();
        if !text.lines().eq(current.lines()) {
            assert!(
                std::env::var_os("AFTERMATH_BLESS").is_some(),
                "an example of {document} is out of date; run `AFTERMATH_BLESS=1 cargo test documents::`"
            );
            std::fs::write(root().join(document), current).expect("the page can be written");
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

#[test]
fn the_table_of_faults_of_services_has_every_fault() {
    let text = text_of("systems-under-test/own/every-fault/tests/examples/outcomes.md");
    let table = text.lines().skip_while(|line| !line.starts_with("| fault |"));
    let table: Vec<&str> = table.take_while(|line| line.starts_with('|')).collect();
    for fault in aftermath_core::hosts::Capabilities::STRATEGIES.faults() {
        let row = format!("| `{}` |", fault.name);
        assert!(table.iter().any(|line| line.starts_with(&row)), "{} is missing", fault.name);
    }
}

/// Shell functions that run the programs of this build. `cargo test` is what runs this test, and
/// `.ci/installed` really installs.
#[cfg(unix)]
const COMMANDS: &str = r#"
cargo() {
    case "$*" in
    "run --release -- "*) shift 3; "$PROGRAM" "$@" ;;
    "install --path .") aftermath() { "$PROGRAM" "$@"; } ;;
    "test") ;;
    *) echo "not foreseen: cargo $*" >&2; return 99 ;;
    esac
}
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
    shell.env("COLUMNS", "80");
    shell
}

#[cfg(unix)]
#[test]
#[ignore = "gate"]
fn the_commands_of_the_readme_print_its_table() {
    let checkout = checkout("readme");
    let readme = text_of("README.md");
    let tutorial = blocks(&text_of("docs/tutorial.md"));
    let blocks = blocks(&readme);
    let scripts: Vec<_> = blocks.iter().filter(|block| block.language == "sh").collect();
    assert_eq!(scripts.len(), 2, "in a checkout, and installed");
    let run = |script: &str| {
        let ran = finish(shell(&checkout, &format!("set -e\n{script}"))).exits(0);
        support::assert_fits(&ran, 80);
        ran.stdout
    };
    let printed = run(&scripts[0].text);
    let summary = text_of(&checkout.at("aftermath-out/summary.md"));
    let table = summary.split("\n\n").find(|part| part.starts_with("| guarantee |"));
    let table = table.expect("the example compares the guarantees");
    assert!(readme.contains(table), "README.md needs\n{table}");
    // The tutorial shows the whole output. It is checked here, so that the 220 runs are made once.
    let shown = format!("$ aftermath run flights.toml\n{printed}");
    assert!(tutorial.iter().any(|block| block.text == shown), "the tutorial needs\n{shown}");
    for name in ["guarantees", "outcome", "tradeoff", "phases"] {
        let drawn = text_of(&checkout.at(&format!("aftermath-out/{name}.svg")));
        support::bless::committed(&format!("reports/pictures/flights-{name}.svg"), &drawn);
    }
    let figures = ["guarantees", "outcome", "tradeoff", "phases", "run-diagram"];
    let figures = figures.iter().flat_map(|name| [format!("{name}.svg"), format!("{name}.png")]);
    let others =
        "records.jsonl cases.jsonl stories.jsonl summary.csv summary.md junit.xml report.html";
    for file in figures.chain(others.split(' ').map(String::from)) {
        let length = std::fs::metadata(checkout.at(&format!("aftermath-out/{file}")));
        assert!(length.is_ok_and(|metadata| metadata.len() > 0), "{file}");
    }
    // `init` writes the same scenario, and `.ci/installed` runs all of its seeds.
    let printed = run(&format!("{} --seeds 1..2", scripts[1].text.trim_end()));
    assert!(
        printed.contains("flights: 11 runs"),
        "README.md:{} prints\n{printed}",
        scripts[1].line
    );
}
