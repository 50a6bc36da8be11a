//! `pick` confirms no limit that holds only while the stream is young.

use crate::support::{Scratch, aftermath};
use serde_json::Value;

fn pick(text: &str, limit: &str, code: i32) -> Value {
    let scratch = Scratch::new("late-fault");
    let path = scratch.write("job.toml", text);
    let out = scratch.at("out");
    let ran = aftermath(&["pick", &path, "--require", limit, "--format", "json", "--out", &out]);
    serde_json::from_str(&ran.exits(code).stdout).expect("one JSON object")
}

const YOUNG: &str = r#"
strategies = ["upstream-backup", "passive-standby"]
pipeline = { name = "keyed-count", protect = ["count"], capacity_per_s = { count = 400 } }
input = { generated = { tuples = 2000, keys = 50 }, rate_per_s = 100 }
fault = [{ machine-loss = { node = "count" }, at = { between = ["3s", "5s"] } }]
"#;

#[test]
fn no_limit_is_confirmed_for_a_replay_that_grows_with_uptime() {
    let result = pick(YOUNG, "recovery < 3s", 0);
    assert_eq!(result["pick"]["strategy"], "passive-standby", "{result:#}");
    assert_eq!(result["candidates"][0]["first"]["reasons"][0], "recovery time grows with uptime");
    // The fault is stepped from 3 s to 4 s, and then comes at 15 s of 20 s at the latest.
    assert_eq!(result["pick"]["late"]["delay_ns"], 11_000_000_000_u64);
}

#[test]
fn other_limits_are_confirmed_for_it_without_a_late_fault() {
    let result = pick(YOUNG, "network < 50%", 0);
    assert_eq!(result["pick"]["strategy"], "upstream-backup", "{result:#}");
    assert_eq!(result["pick"]["late"], Value::Null);
}

#[test]
fn a_candidate_that_misses_with_a_late_fault_gives_way() {
    // The window fills for 15 s. Its replay at four times the rate takes 1 s at 3 s, and 5 s at 15 s.
    let text = r#"
strategies = ["upstream-backup", "active-standby"]
input = { generated = { tuples = 1000, keys = 50 }, rate_per_s = 50 }
fault = [{ machine-loss = { node = "window" }, at = "3s" }]
[pipeline]
name = "window"
options = { span = "15s" }
protect = ["window"]
capacity_per_s = { window = 200 }
"#;
    let result = pick(text, "recovery < 3s", 0);
    let cheapest = &result["candidates"][0];
    assert_eq!(cheapest["confirmation"]["result"], "meets", "{result:#}");
    assert_eq!(cheapest["late"]["trial"]["result"], "misses", "{result:#}");
    assert_eq!(result["pick"]["strategy"], "active-standby");
    assert_eq!(result["pick"]["confirmation"]["seeds"], "2..3");
}

#[test]
fn no_time_is_confirmed_for_an_overloaded_job() {
    let text = YOUNG.replace("count = 400", "count = 50").replace("\"upstream-backup\", ", "");
    let result = pick(&text, "downtime < 100s", 3);
    assert_eq!(result["candidates"][0]["conditions"]["overload"]["operator"], "count");
}
