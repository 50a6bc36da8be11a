//! No input may make the reader panic.

use super::valid::FULL;
use super::*;

const RECORDED: &str =
    "[pipeline]\nname = \"flights\"\n[input]\nrate_per_s = 1\nrecorded = \"y.csv\"\n";

#[test]
fn a_scenario_cut_anywhere_is_an_answer() {
    for end in (0..FULL.len()).filter(|end| FULL.is_char_boundary(*end)) {
        let _ = read(&FULL[..end]);
    }
}

#[test]
fn a_recording_changed_anywhere_is_an_answer() {
    let here = directory("robust");
    let data = "time,origin,destination,distance_miles,delay_minutes\n\
                2001-01-01T00:47,DTW,\"L,S\",1750,66\r\n2001-01-01T01:10,HNL,SFO,2399,95";
    for at in 0..data.len() {
        for new in [&b""[..], b"\"", b",", b"\n", b"\r", b"\0", b"\xc3", "é".as_bytes()] {
            let changed = [&data.as_bytes()[..at], new, &data.as_bytes()[at + 1..]].concat();
            std::fs::write(here.join("y.csv"), changed).unwrap();
            let _ = read_in(&here, RECORDED);
        }
        std::fs::write(here.join("y.csv"), &data[..at]).unwrap();
        let _ = read_in(&here, RECORDED);
    }
    // What is no number may be long, and is not shown whole.
    std::fs::write(here.join("y.csv"), data.replace("1750", &"9".repeat(1_000_000))).unwrap();
    let text = read_in(&here, RECORDED).expect_err("no number");
    assert!(text.len() < 10_000, "{} bytes", text.len());
}

#[test]
fn what_a_file_holds_cannot_steer_a_terminal() {
    let text = wrong(minimal("\"\\u001b[31m\" = 1\n[timing]\ninterval = \"\\u001b[2J\"\n"), &[]);
    assert!(!text.contains('\u{1b}'), "{text}");
}
