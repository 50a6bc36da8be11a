//! `aftermath history` on transactions.

use super::history::{check, example_in};
use crate::support::{Scratch, aftermath};
use aftermath_terminal::screen::Screen;
use serde_json::Value;

const PAGE: &str = "docs/transactions.md";

#[test]
fn the_example_of_the_manual_is_write_skew() {
    let history = example_in(PAGE, "clojure");
    let ran = check(&history, "list-append --isolation serializable").exits(1);
    let shown = example_in(PAGE, "console");
    assert_eq!(Screen::PIPE.fit(&ran.stdout), shown.split_once('\n').expect("a command").1);
    let ran = check(&history, "list-append --isolation snapshot-isolation --format json").exits(0);
    let json: Value = serde_json::from_str(&ran.stdout).expect("one JSON value");
    let skew = &json["anomalies"][0];
    assert_eq!(json["isolation"], "snapshot-isolation");
    assert_eq!((&skew["kind"], &skew["allowed"]), (&"G2-item".into(), &true.into()));
    assert_eq!(skew["cycle"][1]["kind"], "rw");
}

#[test]
fn a_level_may_have_elles_name_and_an_unknown_one_gets_no_weaker_tip() {
    let history = example_in(PAGE, "clojure");
    let ran = check(&history, "list-append --isolation strong-serializable").exits(1);
    assert!(ran.stdout.contains("list-append at strict-serializable"), "{}", ran.stdout);
    let ran = check(&history, "list-append --isolation strong-read-uncommitted").exits(2);
    assert!(!ran.complains("the levels are").stderr.contains("similar"), "{}", ran.stderr);
}

#[test]
fn a_scenario_has_the_same_names_of_levels() {
    let scratch = Scratch::new("level-names");
    let errors = |level: &str| {
        let text = format!(
            "nodes = [{{ run = 'true' }}]\nclient.run = 'true'\n\
             workload = {{ kind = 'set', isolation = '{level}' }}\n"
        );
        aftermath(&["run", &scratch.write("scenario.toml", text), "--out", &scratch.at("out")])
    };
    // The name is known, and so the next mistake shows: a set has no transactions.
    errors("PL-SI").exits(2).complains("list-append");
    errors("strong-read-uncommitted").exits(2).complains("the levels are");
}

mod wide {
    use super::*;

    /// `AFTERMATH_TRANSACTIONS` names a folder whose `verdicts.tsv` starts with the columns file,
    /// model, level and verdict.
    #[test]
    #[ignore = "wide"]
    fn public_histories_get_their_known_verdicts() {
        let folder =
            std::env::var("AFTERMATH_TRANSACTIONS").expect("AFTERMATH_TRANSACTIONS is set");
        let verdicts = std::fs::read_to_string(format!("{folder}/verdicts.tsv")).unwrap();
        let mut checked = 0;
        for row in verdicts.lines().skip(1).map(|row| Vec::from_iter(row.split('\t'))) {
            let [file, model, level, verdict, ..] = row[..] else { panic!("{row:?}") };
            let is_known = aftermath::history::Isolation::ALL.iter().any(|it| it.name() == level);
            if is_known || model == "bank" {
                let file = format!("{folder}/{file}");
                let all = ["history", &file, "--model", model, "--isolation", level];
                aftermath(&all[..if is_known { 6 } else { 4 }])
                    .exits((verdict == "invalid").into());
                checked += 1;
            }
        }
        assert!(checked > 0);
    }
}
