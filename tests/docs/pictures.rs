//! The pictures of every scenario are whole and legible, whatever users' text is in them, and so are
//! the colours of the page.

use crate::support::bless::committed;
use crate::support::pictures::assert_pictures_are_whole;
use crate::support::{Scratch, aftermath, load, scenarios, text_of};
use aftermath_runner::explore::campaign::Campaign;
use aftermath_scenario::config::Worlds;
use std::collections::{BTreeMap, BTreeSet};

/// What a terminal obeys, what XML forbids, and markup. Names in scenarios may have only the end.
const HOSTILE: &str = "\u{1b}[2J\u{7}\u{9b}\u{ffff}<b>&]]>";

#[test]
fn users_text_is_escaped_in_the_terminal_and_in_every_report() {
    let scratch = Scratch::new("pictures-text");
    let rows = (0..200).map(|row| format!("{HOSTILE}{},{row}\n", row % 3));
    scratch.write("input.csv", "key,value\n".to_owned() + &rows.collect::<String>());
    let scenario = r#"
        about = "\uffff<b>&"
        seeds = "0..1"
        strategies = ["amnesia"]
        pipeline = { name = "keyed-count", protect = ["count"] }
        input = { recorded = "input.csv", key = "key", value = "value", rate_per_s = 1000 }
        timing = { heartbeat = "10ms", redirect = "5ms", interval = "50ms" }
        fault = [{ machine-loss = { node = "count" }, at = "100ms" }]
        case = [{ name = "case \uffff<b>&]]>", expect = { lost = 0 } }]
    "#;
    let file = scratch.write(&format!("{HOSTILE}.toml"), scenario);
    let out = scratch.at(HOSTILE);
    let ran = aftermath(&["run", &file, "--out", &out]).exits(1);
    let is_raw =
        |text: &str| text.contains(|c: char| c == '\u{ffff}' || c.is_control() && c != '\n');
    assert!(!is_raw(&ran.stdout) && !is_raw(&ran.stderr), "{ran:?}");

    let mut kinds_with_the_name = BTreeSet::new();
    for entry in std::fs::read_dir(&out).unwrap() {
        let path = entry.unwrap().path();
        let kind = path.extension().unwrap_or_default().to_string_lossy().into_owned();
        if ["html", "md", "svg", "xml"].contains(&kind.as_str()) {
            let text = std::fs::read_to_string(&path).unwrap();
            assert!(!is_raw(&text), "{path:?}");
            // A code block of Markdown shows markup as it is.
            assert!(kind == "md" || !(text.contains("<b>&") || text.contains("&]]")), "{path:?}");
            if text.contains("&amp;]]") {
                kinds_with_the_name.insert(kind);
            }
        }
    }
    assert_eq!(Vec::from_iter(kinds_with_the_name), ["html", "svg", "xml"]);
}

/// The colours of a theme, by their names in the style sheet.
fn theme(sheet: &str) -> BTreeMap<&str, [f64; 3]> {
    let colours = sheet.split("--").skip(1).filter_map(|rest| {
        let (name, rest) = rest.split_once(": #")?;
        let channel = |at| u8::from_str_radix(rest.get(at..at + 2)?, 16).ok();
        Some((name, [channel(0)?, channel(2)?, channel(4)?].map(f64::from)))
    });
    colours.collect()
}

/// The contrast ratio of two colours, after WCAG 2.2.
fn contrast(a: [f64; 3], b: [f64; 3]) -> f64 {
    let light = |colour: [f64; 3]| {
        let linear = colour.map(|channel| match channel / 255.0 {
            c if c <= 0.04045 => c / 12.92,
            c => ((c + 0.055) / 1.055).powf(2.4),
        });
        0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2] + 0.05
    };
    let a = light(a);
    let b = light(b);
    a.max(b) / a.min(b)
}

#[test]
fn the_colours_of_the_page_have_enough_contrast() {
    let sheet = text_of("reports/templates/report.html");
    let (light, rest) = sheet.split_once("@media (prefers-color-scheme: dark)").expect("a theme");
    let dark = rest.split("} }").next().expect("its end");
    for colours in [theme(light), theme(dark)] {
        let grounds = ["paper", "teal-ground", "ochre-ground", "red-ground", "violet-ground"];
        for (text, ground) in [
            ("ink", "paper"),
            ("soft", "paper"),
            ("soft", "faint"),
            ("ink", "red-ground"),
            ("ink", "missing"),
            ("ochre", "paper"),
        ] {
            let ratio = contrast(colours[text], colours[ground]);
            assert!(ratio >= 4.5, "{text} on {ground}: {ratio:.2}");
        }
        for (text, ground) in ["ink", "teal", "ochre", "red", "violet"].iter().zip(grounds) {
            let ratio = contrast(colours[text], colours[ground]);
            assert!(ratio >= 4.5, "{text} on {ground}: {ratio:.2}");
        }
        for line in ["normal", "late", "again", "gone", "wrong"] {
            let ratio = contrast(colours[line], colours["paper"]);
            assert!(ratio >= 3.0, "lines of colour {line}: {ratio:.2}");
        }
    }
}

/// The commands are those that stand beside the pictures in the manual.
#[test]
#[ignore = "gate"]
fn the_pictures_of_the_manual_are_those_that_the_program_draws() {
    let models =
        ["artemis", "opc-ua", "seamless", "tikv"].map(|it| format!("scenarios/ha/{it}.toml"));
    let systems = format!("run {} scenarios/flink-cluster.toml --seeds 0..1", models.join(" "));
    let sweep =
        "sweep scenarios/sweep.toml --case window --strategy amnesia --strategy passive-standby";
    let search = "search scenarios/tradeoff.toml --case timing.interval=1s --seeds 0..1 \
                  --strategy passive-standby --strategy checkpoint-rollback \
                  --parameter timing.interval --from 250ms --to 4000ms --until recovery>1s";
    for (name, command) in [("systems", &*systems), ("sweep", sweep), ("search", search)] {
        let scratch = Scratch::new(&format!("pictures-{name}"));
        let out = scratch.at("out");
        let ran = aftermath(&Vec::from_iter(command.split(' ').chain(["--out", &out])));
        // One seed is too few for the expectations that the models have about means.
        ran.exits(i32::from(name == "systems"));
        committed(&format!("reports/pictures/{name}.svg"), &text_of(&format!("{out}/{name}.svg")));
    }
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn no_text_of_a_picture_is_cut_off_or_covered_in_any_scenario() {
        let mut seen = 0;
        // `regressions` looks at the pictures of its scenarios.
        for path in scenarios().iter().filter(|path| !path.starts_with("scenarios/regressions")) {
            let scenario = load(path);
            let first = scenario.seeds.start;
            let campaign = Campaign {
                seeds: Some(first..first + 1),
                worlds: Some(Worlds::Events),
                ..Campaign::of(std::slice::from_ref(&scenario))
            };
            seen += assert_pictures_are_whole(path, &campaign, &campaign.run(&|_| ()));
        }
        assert!(seen > 20, "{seen}");
    }
}
