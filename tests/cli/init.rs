//! `aftermath init`: its templates run, and it overwrites nothing. `.ci/installed` also builds the
//! templates that are crates, and finds their bugs.

use crate::support::{PROGRAM, Ran, Scratch, aftermath, command, finish, records_in, text_of};
use std::fs;
use std::path::Path;

// Compiles the service template and runs its test.
#[cfg(unix)]
#[path = "../../scenarios/templates/service/src/lib.rs"]
mod service_template;

fn run_in(folder: &Path, args: &[&str]) -> Ran {
    let mut command = command(PROGRAM);
    command.current_dir(folder).args(args);
    finish(command)
}

/// The names in a folder, sorted.
fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    let mut names: Vec<_> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

/// Writes a template, and runs the command that `init` prints, for one seed.
fn init_and_run(scratch: &Scratch, init: &[&str]) -> Ran {
    let printed = run_in(scratch.path(), init).exits(0).stdout;
    let next = printed.lines().find_map(|line| line.strip_prefix("  aftermath "));
    let mut args: Vec<&str> = next.expect("the next command").split(' ').collect();
    args.extend(["--seeds", "1..2"]);
    run_in(scratch.path(), &args)
}

#[test]
fn the_data_template_runs() {
    let ran = init_and_run(&Scratch::new("init-data"), &["init", "data"]).exits(0);
    assert!(ran.stdout.contains("1,264 outputs"), "{}", ran.stdout);
}

#[test]
fn the_dataflow_template_runs() {
    let ran = init_and_run(&Scratch::new("init-dataflow"), &["init", "dataflow"]).exits(0);
    assert!(ran.stdout.contains("138 runs with a lost machine anywhere"), "{}", ran.stdout);
}

#[test]
fn the_redelivery_template_is_exactly_once_only_with_deduplication() {
    let scratch = Scratch::new("init-redelivery");
    init_and_run(&scratch, &["init", "redelivery"]).exits(0);
    let records = records_in(&scratch.at("aftermath-out"));
    // Whether outputs were lost, duplicated and wrong.
    let harms = |case: &str| {
        let record = records.iter().find(|record| record.run.case == case).expect("it ran");
        assert!(record.faults.iter().all(|fault| !fault.met.is_empty()), "{case}");
        let counts = &record.counts;
        [counts.lost, counts.duplicates, counts.wrong].map(|count| count > 0)
    };
    assert_eq!(harms("amnesia"), [true, true, true]);
    assert_eq!(harms("replay"), [false, true, true]);
    assert_eq!(harms("transactions"), [false, true, true]);
    assert_eq!(harms("deduplication"), [false, false, false]);
    assert_eq!(harms("no-dedup")[..2], [false, true]);
    assert_eq!(harms("by-position")[..2], [true, false]);
    assert_eq!(harms("by-id-500ms")[..2], [false, false]);
    assert_eq!(harms("by-id-250ms")[..2], [false, true]);
}

#[test]
#[cfg(unix)]
fn the_strategy_template_is_the_tested_crate_and_depends_on_this_checkout() {
    let scratch = Scratch::new("init-strategy");
    run_in(scratch.path(), &["init", "strategy"]).exits(0);
    for file in ["src/lib.rs", "src/forgetful.rs", "src/main.rs", "tests/loss.rs", "loss.toml"] {
        let tested = text_of(&format!("systems-under-test/own/resend-all/{file}"));
        let written = text_of(&scratch.at(file));
        assert!(!written.is_empty() && tested.ends_with(&written), "{file}");
    }
    let manifest: toml::Table = text_of(&scratch.at("Cargo.toml")).parse().unwrap();
    let checkout = crate::support::root().canonicalize().unwrap();
    assert_eq!(manifest["dependencies"]["aftermath"]["path"].as_str(), checkout.to_str());
    assert_eq!(manifest["package"]["name"].as_str(), Some("resend-all"));
}

#[test]
#[ignore = "gate"]
#[cfg(all(feature = "real", target_os = "linux"))]
fn the_consumer_template_runs() {
    let scratch = Scratch::new("init-consumer");
    let ran = init_and_run(&scratch, &["init", "consumer"]);
    // In real time a fault can miss every message, which is inconclusive.
    assert!(matches!(ran.code, Some(0 | 3)), "{ran:?}");
    let records = fs::read_to_string(scratch.at("aftermath-out/records.jsonl")).unwrap();
    let record: aftermath::Record = serde_json::from_str(records.trim()).unwrap();
    assert_eq!((record.counts.expected, record.counts.lost), (700, 0), "{ran:?}");
}

#[test]
fn every_template_fits_into_one_folder_and_lists_its_files() {
    let help = aftermath(&["init", "--help"]).exits(0).stdout;
    let rows = help.lines().skip_while(|line| *line != "Templates:").skip(1);
    let templates: Vec<&str> = rows.map_while(|line| line.split_whitespace().next()).collect();
    assert_eq!(templates[..2], ["flights", "data"]);
    let scratch = Scratch::new("init-all");
    for template in templates {
        // A folder has room for one crate, which is that of the service.
        let folder = if template == "strategy" { "new/c d" } else { "new/a b" };
        let ran = run_in(scratch.path(), &["init", template, "--out", folder]).exits(0);
        assert!(ran.stdout.contains(&format!("  cd '{folder}'\n")), "{}", ran.stdout);
        let files: Vec<_> = ran.stdout.lines().filter_map(|l| l.strip_prefix("created ")).collect();
        let single = ["dataflow", "redelivery", "tradeoff", "flink", "kafka-streams"];
        let least = if single.contains(&template) { 1 } else { 2 };
        assert!(files.len() >= least, "{}", ran.stdout);
        for file in files {
            let text = fs::read_to_string(scratch.at(file)).unwrap();
            assert!(!text.contains("{{aftermath") && !text.contains("#:schema"), "{file}");
        }
    }
    assert_eq!(names(scratch.path()), ["new"]);
}

#[test]
fn an_existing_file_stops_everything() {
    let scratch = Scratch::new("init-exists");
    fs::create_dir(scratch.at("data")).unwrap();
    let mine = scratch.write("data/flights.csv", "mine");
    let ran = run_in(scratch.path(), &["init"]).exits(2);
    ran.complains("flights.csv already exists").complains("aftermath init flights --out DIR");
    assert_eq!(ran.stdout, "");
    assert_eq!(fs::read_to_string(mine).unwrap(), "mine");
    assert_eq!(names(scratch.path()), ["data"]);
    assert_eq!(names(&scratch.path().join("data")), ["flights.csv"]);
}

#[test]
fn a_file_in_the_place_of_a_folder_stops_everything() {
    let scratch = Scratch::new("init-no-folder");
    scratch.write("data", "mine");
    for args in [&["init"][..], &["init", "--out", "data/below"]] {
        run_in(scratch.path(), args).exits(2).complains("data exists and is not a folder");
        assert_eq!(names(scratch.path()), ["data"]);
    }
}

#[test]
#[cfg(unix)]
fn a_dangling_link_is_not_followed() {
    for link in ["flights.toml", "data"] {
        let scratch = Scratch::new("init-link");
        std::os::unix::fs::symlink("missing", scratch.at(link)).unwrap();
        run_in(scratch.path(), &["init"]).exits(2).complains(link).complains("nothing was written");
        assert_eq!(names(scratch.path()), [link]);
    }
}

#[test]
fn wrong_arguments_are_explained() {
    let scratch = Scratch::new("init-wrong");
    let init = |args: &[&str]| run_in(scratch.path(), &[&["init"], args].concat()).exits(2);
    init(&["flihgts"]).complains("did you mean `flights`?").complains("\n  data ");
    init(&["kafka"]).complains("unknown template `kafka`\n").complains("\n  flights ");
    init(&["data", "--source", "."]).complains("omit --source");
    #[cfg(unix)]
    for source in [".", "missing", "git@localhost:aftermath.git"] {
        init(&["service", "--source", source]).complains("not a checkout").complains("ssh://");
    }
    assert!(names(scratch.path()).is_empty());
}

/// The manifest that `init service` writes into `folder`.
#[cfg(unix)]
fn manifest(from: &Path, folder: &str, more: &[&str]) -> toml::Table {
    run_in(from, &[&["init", "service", "--out", folder], more].concat()).exits(0);
    fs::read_to_string(from.join(folder).join("Cargo.toml")).unwrap().parse().unwrap()
}

#[test]
#[cfg(unix)]
fn the_service_depends_on_this_checkout_or_on_the_given_source() {
    let scratch = Scratch::new("init-source");
    let elsewhere = r#"cfg(not(all(target_os = "linux", target_env = "gnu")))"#;
    let odd = "a \"quoted\" \\ checkout";
    for package in ["net", "sim"] {
        fs::create_dir_all(scratch.at(&format!("{odd}/harness/{package}"))).unwrap();
        scratch.write(&format!("{odd}/harness/{package}/Cargo.toml"), "");
    }
    let ours = crate::support::root().to_path_buf();
    let theirs = scratch.path().join(odd);
    for (folder, more, checkout) in [("a", &[][..], ours), ("b", &["--source", odd], theirs)] {
        let manifest = manifest(scratch.path(), folder, more);
        let harness = checkout.canonicalize().unwrap().join("harness");
        let net = manifest["target"][elsewhere]["dependencies"]["aftermath-net"]["path"].as_str();
        let sim = manifest["dev-dependencies"]["aftermath"]["path"].as_str();
        assert_eq!((net, sim), (harness.join("net").to_str(), harness.join("sim").to_str()));
    }
    let url = "file:///srv/aftermath.git";
    let manifest = manifest(scratch.path(), "c", &["--source", url]);
    assert_eq!(
        manifest["target"][elsewhere]["dependencies"]["aftermath-net"]["git"].as_str(),
        Some(url)
    );
    let sim = &manifest["dev-dependencies"]["aftermath"];
    assert_eq!((sim["git"].as_str(), sim["package"].as_str()), (Some(url), Some("aftermath-sim")));
}

#[test]
#[cfg(unix)]
fn the_service_is_its_own_workspace_only_inside_another() {
    // Scratch folders are inside the workspace of this repository.
    let top = std::env::temp_dir().join(format!("aftermath-init-{}", std::process::id()));
    fs::create_dir(&top).unwrap();
    let alone = manifest(&top, "alone", &[]);
    fs::write(top.join("Cargo.toml"), "[workspace]\n").unwrap();
    let inside = manifest(&top, "crates/inside", &[]);
    fs::remove_dir_all(top).unwrap();
    assert!(!alone.contains_key("workspace") && inside.contains_key("workspace"));
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn the_tradeoff_template_runs() {
        let ran = init_and_run(&Scratch::new("init-tradeoff"), &["init", "tradeoff"]).exits(0);
        assert!(ran.stdout.contains("timing.interval=250ms"), "{}", ran.stdout);
    }

    #[test]
    #[ignore = "wide"]
    fn the_default_is_the_main_example() {
        let scratch = Scratch::new("init-flights");
        let ran = init_and_run(&scratch, &["init"]).exits(0);
        assert!(scratch.path().join("aftermath-out/report.html").is_file());
        let out = scratch.at("original");
        let original =
            aftermath(&["run", "scenarios/flights.toml", "--seeds", "1..2", "--out", &out]);
        let table = |ran: &Ran| -> Vec<String> {
            let rows = ran.stdout.lines().skip_while(|line| !line.contains("duplicates"));
            rows.take(8).map(String::from).collect()
        };
        assert_eq!(table(&ran).len(), 8, "{}", ran.stdout);
        assert_eq!(table(&ran), table(&original.exits(0)));

        let scenario = fs::read_to_string(scratch.at("flights.toml")).unwrap();
        assert_eq!(format!("#:schema schema.json\n{scenario}"), text_of("scenarios/flights.toml"));
        let credit = fs::read_to_string(scratch.at("data/flights-credit.md")).unwrap();
        let source = credit.lines().find_map(|line| line.strip_prefix("Source: ")).unwrap();
        assert!(text_of("scenarios/data/README.md").contains(source.trim_end_matches('.')));
    }
}
