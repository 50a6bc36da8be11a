//! A search finds the values of a setting at which a result changes, as computed by hand. It
//! reports if there is no such value, or more than one.

use crate::support;
use crate::support::{PROGRAM, Ran, SMALL, Scratch, aftermath, command, files_of};
use aftermath_core::Registry;
use aftermath_systems::options::parse_duration;
use serde_json::Value;
use std::path::Path;

/// Files that a search writes.
const FILES: [&str; 5] =
    ["aftermath-files.txt", "search.csv", "search.jsonl", "search.png", "search.svg"];

/// The leader of `count` is paused from 125 ms on.
const PAUSE: &str = "[[fault]]\npause = { node = \"count\" }\nat = \"125ms\"\nfor = \"26ms\"\n";

/// The small scenario with all phases at 0: heartbeats at 10, 20, 30 ms and so on, three misses,
/// links of one tick, a tuple every millisecond.
fn pinned(scratch: &Scratch, more: &str) -> String {
    let at_0 = ["heartbeat", "ack", "checkpoint", "tuple"].map(|grid| format!("{grid} = \"0ms\""));
    let phases = format!("misses = 3\nphases = {{ {} }}\n", at_0.join(", "));
    scratch.write("pinned.toml", SMALL.replace("misses = 3\n", &phases) + more)
}

fn search(path: &str, out: &str, more: &str) -> Ran {
    let more: Vec<&str> = more.split('|').collect();
    aftermath(&[&["search", path, "--out", out, "--format", "json"], &more[..]].concat())
}

/// The lines that a search printed.
fn lines(ran: &Ran) -> Vec<Value> {
    let line = |line: &str| serde_json::from_str(line).unwrap_or_else(|e| panic!("{e}: {line}"));
    ran.stdout.lines().map(line).collect()
}

#[test]
fn a_pause_is_suspected_if_it_outlasts_the_heartbeat_that_would_be_in_time() {
    let scratch = Scratch::new("search-pause");
    let path = pinned(&scratch, PAUSE);
    let out = scratch.at("out");
    let range = "--parameter|fault.0.for|--from|5ms|--to|85ms|--until|recovery.detect > 0ms";
    let ran = search(&path, &out, range).exits(0);
    // The last heartbeat is sent at 120 ms. That of 150 ms comes just in time: 125 + 25 = 150.
    assert_eq!(lines(&ran).len(), Registry::built_in().defaults().count());
    for line in lines(&ran) {
        assert_eq!(line["last_before"], "25ms", "{line}");
        assert_eq!(line["first_after"], "26ms", "{line}");
        assert_eq!((&line["found_at_first"], &line["crossings"]), (&false.into(), &1.into()));
    }
    let names: Vec<String> = files_of(&out).into_iter().map(|(name, _)| name).collect();
    assert_eq!(names, FILES);
    let written = std::fs::read_to_string(format!("{out}/search.jsonl")).expect("lines");
    assert_eq!(written, ran.stdout);
    // The same search gives the same bytes, also on one thread.
    let again = scratch.at("again");
    search(&path, &again, &format!("{range}|--jobs|1")).exits(0);
    assert!(files_of(&out) == files_of(&again));
}

#[test]
fn a_strategy_that_does_not_run_by_default_can_be_searched() {
    let scratch = Scratch::new("search-selected");
    let range = "--parameter|fault.0.for|--from|20ms|--to|30ms|--until|recovery.detect > 0ms";
    let selected = "--steps|2|--strategy|uncoordinated|--strategy|communication-induced";
    let ran = search(&pinned(&scratch, PAUSE), &scratch.at("out"), &format!("{range}|{selected}"));
    let borders =
        Vec::from_iter(lines(&ran.exits(0)).iter().map(|line| line["first_after"].clone()));
    assert_eq!(borders, ["26ms"; 2]);
}

#[test]
fn losses_without_protection_grow_with_each_millisecond_of_the_outage() {
    let scratch = Scratch::new("search-lost");
    let fault = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"99ms\"\nfor = \"9ms\"\n";
    let path = pinned(&scratch, &format!("[protection]\nspares = 0\n{fault}"));
    let text = std::fs::read_to_string(&path).expect("the file was written");
    scratch.write("pinned.toml", format!("strategies = [\"amnesia\"]\n{text}"));
    let border = |lost: u64| {
        let until = format!("--until|lost > {lost}");
        let range = "--parameter|fault.0.for|--from|1ms|--to|150ms|--steps|3";
        let ran = search(&path, &scratch.at("out"), &format!("{range}|{until}")).exits(0);
        let line = lines(&ran).remove(0);
        let ms = |value: &Value| {
            let text = value.as_str().unwrap_or_else(|| panic!("{line}"));
            text.trim_end_matches("ms").parse::<u64>().unwrap_or_else(|e| panic!("{e}: {line}"))
        };
        let before = ms(&line["last_before"]);
        let after = ms(&line["first_after"]);
        assert_eq!(after, before + 1);
        after
    };
    // One tuple is lost for each millisecond.
    assert_eq!(border(80) - border(60), 20);
    assert_eq!(border(110) - border(80), 30);
}

#[test]
fn a_result_that_changes_several_times_is_reported_as_such() {
    let scratch = Scratch::new("search-waves");
    let path = pinned(&scratch, PAUSE);
    let out = scratch.at("out");
    // A pause of 26 ms is suspected if it begins 5 ms or more after a heartbeat, and there is one
    // every 10 ms.
    let range = "--parameter|fault.0.at|--from|121ms|--to|149ms|--steps|28";
    let what = "--until|recovery.detect|--strategy|passive-standby";
    let ran = search(&path, &out, &format!("{range}|{what}")).exits(0);
    let line = &lines(&ran)[0];
    assert_eq!((&line["last_before"], &line["first_after"]), (&"124ms".into(), &"125ms".into()));
    assert!(line["crossings"].as_u64() > Some(3), "{line}");
    let words = format!("search|{path}|{range}|{what}|--out|{out}");
    let table = aftermath(&words.split('|').collect::<Vec<_>>()).exits(0);
    assert!(table.stdout.contains("the first crossing is at 125ms"), "{}", table.stdout);
}

#[test]
fn an_incomplete_recovery_is_below_no_limit() {
    let scratch = Scratch::new("search-open");
    // The stream ends at 300 ms, so the recovery from a late crash is not complete by then.
    let fault = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"100ms\"\n";
    let path = pinned(&scratch, fault);
    let out = scratch.at("out");
    let range = "--parameter|fault.0.at|--from|100ms|--to|250ms|--strategy|upstream-backup";
    let ran = search(&path, &out, &format!("{range}|--until|recovery.r3 < 10s")).exits(0);
    let line = &lines(&ran)[0];
    assert_eq!((&line["found_at_first"], &line["crossings"]), (&true.into(), &1.into()), "{line}");
    let last = line["points"].as_array().and_then(|points| points.last()).expect("points");
    // The recovery time is only known to be longer than the rest of the run, so it is not below the
    // limit.
    assert_eq!((&last["measured"], &last["found"]), (&1.into(), &0.into()), "{line}");
}

#[test]
fn runs_whose_fault_comes_after_the_input_give_no_threshold() {
    let scratch = Scratch::new("search-untested");
    let fault = "[[fault]]\nmachine-loss = { node = \"count\" }\nat = \"100ms\"\n";
    let path = pinned(&scratch, fault);
    // The stream ends at 300 ms. Without a fault nothing is lost, whichever way one asks.
    let range = "--parameter|fault.0.at|--from|150ms|--to|750ms|--steps|3|--strategy|amnesia";
    for (until, at_first) in [("lost > 0", true), ("lost < 1", false), ("broken", false)] {
        let ran = search(&path, &scratch.at("out"), &format!("{range}|--until|{until}")).exits(3);
        ran.complains("fault.0.at = 350ms tested nothing");
        let line = &lines(&ran)[0];
        assert_eq!(line["first_after"], Value::Null, "{line}");
        assert_eq!(line["found_at_first"], at_first, "{line}");
        let points = line["points"].as_array().expect("points");
        let undecided: Vec<_> = points.iter().map(|point| point["is_undecided"] == true).collect();
        assert_eq!(undecided, [false, true, true, true]);
    }
}

#[test]
fn no_border_inside_is_an_answer() {
    let scratch = Scratch::new("search-none");
    let path = pinned(&scratch, PAUSE);
    let out = scratch.at("out");
    let args = ["search", &path, "--parameter", "timing.misses", "--from", "2", "--to", "5"];
    let ran = aftermath(&[&args[..], &["--seeds", "0..2", "--out", &out]].concat()).exits(0);
    assert!(ran.stdout.contains("in no run at any value tried"), "{}", ran.stdout);
    assert!(Path::new(&out).join("search.png").is_file());
}

#[test]
fn a_setting_that_cannot_be_searched_is_refused_with_those_that_can() {
    let scratch = Scratch::new("search-wrong");
    let path = pinned(&scratch, PAUSE);
    let out = scratch.at("out");
    let wrong = |more: &str| search(&path, &out, more).exits(2);
    let ran = wrong("--parameter|fault.0.fro|--from|5ms|--to|85ms");
    ran.complains("did you mean `fault.0.for`?").complains("timing.interval, timing.misses");
    wrong("--parameter|fault.1.for|--from|5ms|--to|85ms").complains("fault.1.for");
    wrong("--parameter|timing.misses|--from|5ms|--to|85ms")
        .complains("cannot set `timing.misses` to");
    wrong("--parameter|fault.0.for|--from|5ms|--to|5ms").complains("--to must be larger");
    wrong("--parameter|fault.0.for|--from|5ms|--to|7").complains("of the same kind");
    wrong("--parameter|fault.0.for|--from|-1ms|--to|7ms")
        .complains("`-1ms` is not a number, duration");
    wrong("--parameter|fault.0.for|--from|x|--to|7").complains("2.5%");
    let until = "--parameter|fault.0.for|--from|5ms|--to|85ms|--until";
    wrong(&format!("{until}|recovery.r9")).complains("recovery > 500ms");
    wrong(&format!("{until}|recovery.r2 > 5")).complains("not a duration");
    let cases = "[[case]]\nname = \"a\"\n[[case]]\nname = \"b\"\n";
    let twice = pinned(&scratch, &format!("{PAUSE}{cases}"));
    let many = "--parameter|fault.0.for|--from|5ms|--to|85ms|--seeds|0..1000000";
    search(&twice, &out, many).exits(2).complains("select fewer seeds");
    pinned(&scratch, PAUSE);
    wrong("--parameter|fault.0.for|--from|5ms|--to|85ms|--case|none").complains("--case base");
    search(&path, &out, "--parameter|fault.0.for|--from|5ms|--to|85ms|--seeds|5..5").exits(4);
    assert!(!Path::new(&out).exists());
}

#[test]
fn a_setting_that_only_one_case_has_is_searched_in_that_one() {
    let scratch = Scratch::new("search-case");
    let fault = PAUSE.replace("[[fault]]", "[[case.fault]]");
    let cases = format!(
        "[[case]]\nname = \"pause\"\nmatrix = {{ \"timing.redirect\" = [\"5ms\", \"6ms\"] }}\n{fault}\
         [[case]]\nname = \"swarm\"\nfaults = {{ swarm = {{ most = 2 }} }}\n"
    );
    let path = pinned(&scratch, &cases);
    let out = scratch.at("out");
    let range = "--parameter|fault.0.for|--from|5ms|--to|85ms|--until|recovery.detect";
    let ran = search(&path, &out, range).exits(2);
    ran.complains("fault.0.for").complains("in case \"swarm\"").complains("faults.swarm.most");
    let case = "--strategy|amnesia|--case|pause, timing.redirect=6ms";
    let found = lines(&search(&path, &out, &format!("{range}|{case}")).exits(0));
    assert_eq!((found.len(), &found[0]["first_after"]), (1, &"26ms".into()), "{found:?}");
    let most = "--parameter|faults.swarm.most|--from|1|--to|3|--case|swarm|--strategy|amnesia";
    search(&path, &out, most).exits(0);
}

#[cfg(unix)]
#[test]
fn an_interrupted_search_writes_its_finished_runs() {
    let scratch = Scratch::new("search-ended");
    let path = pinned(&scratch, PAUSE);
    let out = scratch.at("out");
    let mut command = command(PROGRAM);
    command.args(["search", &path, "--out", &out, "--seeds", "0..300", "--steps", "40"]);
    command.args(["--parameter", "fault.0.for", "--from", "5ms", "--to", "85ms"]);
    let child = command.args(["--strategy", "amnesia", "--jobs", "1"]).spawn().unwrap();
    let ran = support::signals::send_after("300/12300 runs\n", "TERM", child).exits(130);
    ran.complains("partial results were written");
    assert_eq!(Vec::from_iter(files_of(&out).into_iter().map(|(name, _)| name)), FILES);
}

mod wide {
    use super::*;

    #[test]
    #[ignore = "wide"]
    fn a_stepped_fault_is_searched_by_its_worst_instant_and_shows_its_weighted_mean() {
        // The job restarts in 6.5 s, and replays for a tenth of the interval. If a commit falls into
        // that time, the output stops for a whole interval, and otherwise not at all. So the mean is
        // 11.5 s at an interval of 50 s.
        let scratch = Scratch::new("search-stepped");
        let text =
            include_str!("rare-commits.toml").replace("0..10", "0..1").replace("3_000", "900");
        let text = text.replace(r#"between = ["5m", "10m"]"#, r#"stepped_from = "2m""#);
        let path =
            scratch.write("job.toml", &text[..text.find("[[case]]").expect("it has a case")]);
        let range = "--parameter|timing.interval|--from|49999ms|--to|50001ms|--steps|1";
        for (until, at_first) in [("downtime > 50s", false), ("downtime < 50s", true)] {
            let ran =
                search(&path, &scratch.at("out"), &format!("{range}|--until|{until}")).exits(0);
            let line = &lines(&ran)[0];
            assert_eq!(line["found_at_first"], at_first, "{line}");
            let threshold = line["first_after"].as_str().and_then(|text| parse_duration(text).ok());
            assert_eq!(threshold.map(|ns| (ns as f64 / 1e9).round()), Some(50.0), "{line}");
            let mean_s = line["points"][0]["mean"].as_f64().expect("a mean") / 1e9;
            assert!((11.0..12.0).contains(&mean_s), "{line}");
        }
    }
}
