use super::*;
use crate::config::{Events, InputConfig};
use std::sync::Arc;

/// The beginning of a scenario over `x.csv`.
const OWN: &str = "[pipeline]\nname = \"keyed-count\"\n[input]\nrecorded = \"x.csv\"\n";
const COLUMNS: &str = "key = \"place\"\nvalue = \"size\"\ntime = \"at\"\n";
const QUOTE: &str = "unclosed quote";

/// A scenario over a file of its own with this text.
fn over(name: &str, data: impl AsRef<[u8]>, more: &str) -> Result<Scenario, String> {
    let directory = directory(&format!("events-{name}"));
    std::fs::write(directory.join("x.csv"), data).unwrap();
    read_in(&directory, &format!("{OWN}{more}"))
}

fn events(scenario: Result<Scenario, String>) -> Arc<Events> {
    match &good(scenario).cases[0].config.input {
        InputConfig::Events(events) => events.clone(),
        other => panic!("events are expected: {other:?}"),
    }
}

/// Key, value and instant in seconds of each event.
fn told(events: &Events) -> Vec<(&str, i64, u64)> {
    let one = |event: &crate::config::Event| {
        (events.keys[event.key as usize].as_str(), event.value, event.at / 1_000_000_000)
    };
    events.list.iter().map(one).collect()
}

#[test]
fn every_usual_separator_and_json_lines_give_the_same_events() {
    let rows = "id,at,place,size\n1,2024-03-05T10:00:07Z,\"Hilo, Hawaii\",1.5\n\
                2,2024-03-05T10:00:00Z,Bern,1\n3,2024-03-05T10:00:07Z,Bern,-1.25\n";
    let expected = [("Bern", 100, 0), ("Hilo, Hawaii", 150, 7), ("Bern", -125, 7)];
    let tabs = rows.replace("\"Hilo, Hawaii\"", "Hilo; Hawaii").replace(',', "\t");
    let semicolons = rows.replace(',', ";").replace("Hilo; ", "Hilo, ");
    let json = "{\"at\": \"2024-03-05T10:00:07Z\", \"place\": \"Hilo, Hawaii\", \"size\": 1.5}\n\n\
                {\"size\": \"1\", \"place\": \"Bern\", \"at\": \"2024-03-05 10:00\"}\n\
                {\"at\": \"2024-03-05T10:00:07Z\", \"place\": \"Bern\", \"size\": -1.25, \"x\": [1]}";
    let windows = format!("\u{feff}{}\r\n;;;\r\n", semicolons.replace('\n', "\r\n"));
    let more = format!("{COLUMNS}speed = 1\n");
    for (name, data) in
        [("comma", rows), ("semicolon", &semicolons), ("windows", &windows), ("json", json)]
    {
        assert_eq!(told(&events(over(name, data, &more))), expected, "{name}");
    }
    let tabs = events(over("tab", tabs, &more));
    assert_eq!(told(&tabs)[1], ("Hilo; Hawaii", 150, 7));
}

#[test]
fn value_and_time_can_be_left_out() {
    let data = "place\nb\na\nb\n";
    let all = events(over("key", data, "key = \"place\"\nrate_per_s = 5\n"));
    assert_eq!(told(&all), [("b", 1, 0), ("a", 1, 0), ("b", 1, 0)]);
}

#[test]
fn numbers_are_seconds_or_count_from_1970() {
    let seconds = [1_709_649_000_u64, 1_709_649_090];
    for (name, unit) in [("s", 1), ("ms", 1_000), ("us", 1_000_000), ("ns", 1_000_000_000)] {
        let data = format!("place,at\na,{}\na,{}\n", seconds[1] * unit, seconds[0] * unit);
        let more = "key = \"place\"\ntime = \"at\"\nspeed = 10\n";
        assert_eq!(told(&events(over(name, data, more)))[1].2, 90, "{name}");
    }
}

#[test]
fn a_wrong_column_name_is_answered_with_those_that_there_are() {
    let data = "place;size\na;1\n";
    let at = |more: &str| over("column", data, &format!("rate_per_s = 5\n{more}"));
    let columns = "the file has `place`, `size`";
    wrong(at("key = \"plcae\"\n"), &["there is no column `plcae`", "test.toml:6:7", columns]);
    wrong(at("key = \"plcae\"\n"), &["did you mean `place`?"]);
    wrong(at("key = \"place\"\nvalue = \"x\"\n"), &["no column `x`", "test.toml:7:9", columns]);
    wrong(at(""), &["`input.key` is missing", "test.toml:4:12", columns]);
    let twice = over("twice", "a,a\n1,2\n", "rate_per_s = 5\nkey = \"a\"\n");
    wrong(twice, &["several columns `a`"]);
}

#[test]
fn malformed_rows_have_their_places_and_remedies() {
    let data = "at;place;size\n05.03.2024 10:00;Bern;4.5 m\n05.03.2024 10:01;;1\n\
                03/05/2024 10:01;Bern;1\n05.03.2024 10:02;Bern;\n05.03.2024 10:03;Bern;2\n05.03.2024;Bern\n";
    let more = format!("{COLUMNS}speed = 1\n");
    let text = wrong(
        over("malformed", data, &more),
        &[
            "column `size`: `4.5 m` is not a number\n --> ",
            "x.csv:2:23\n",
            "write it as 12 or 1.25, without a unit",
            "column `place`: a key is missing",
            "x.csv:3:18\n",
            "`03/05/2024 10:01` is ambiguous: either number could be the month",
            "write the year first",
            "column `size`: a number is missing",
            "x.csv:5:23\n",
            "3 columns expected, found 2",
            "the recorded stream `x.csv` has errors",
            "skip malformed rows: malformed = \"skip\"",
        ],
    );
    assert_eq!(count(&text), 6, "{text}");
    let skipped = events(over("skipped", data, &format!("{more}malformed = \"skip\"\n")));
    assert_eq!((told(&skipped), skipped.left_out), (vec![("Bern", 2, 0)], 5));
    let none = over("none", "place\n\"\"\n \n", "key = \"place\"\nrate_per_s = 1\n");
    wrong(none, &["has columns but no rows"]);
}

#[test]
fn a_comma_is_the_sign_before_decimals_where_semicolons_separate_columns() {
    let more = "key = \"place\"\nvalue = \"size\"\nrate_per_s = 5\n";
    let read = events(over("commas", "place;size\nBern;4,5\nBern;1.234,25\n", more));
    assert_eq!(read.list.iter().map(|event| event.value).collect::<Vec<_>>(), [450, 123_425]);
    let help = "write 4.5: export the spreadsheet with an English locale";
    wrong(over("comma", "place,size\nBern,\"4,5\"\n", more), &["has a decimal comma", help]);
}

#[test]
fn a_separator_between_quotes_separates_nothing() {
    let data = "place,\"size; width; height\"\nBern,4\n";
    let read = events(over("quoted", data, "key = \"place\"\nrate_per_s = 5\n"));
    assert_eq!(read.keys, ["Bern"]);
}

#[test]
fn one_odd_time_does_not_refuse_all_others() {
    let data = "at,place\n17,Bern\n2024-03-05 10:00,Bern\n2024-03-05 10:01,Bern\n";
    let more = "key = \"place\"\ntime = \"at\"\nspeed = 1\n";
    wrong(over("odd", data, more), &["other rows have dates", "x.csv:2:1", "malformed = \"skip\""]);
    let skipped = events(over("odd-skipped", data, &format!("{more}malformed = \"skip\"\n")));
    assert_eq!((skipped.list.len(), skipped.left_out), (2, 1));
}

#[test]
fn dates_without_signs_are_not_taken_for_seconds() {
    let more = "key = \"place\"\ntime = \"at\"\nspeed = 86400\n";
    let days = "at,place\n20240301,Bern\n20240302,Bern\n";
    wrong(over("days", days, more), &["column `at` look like dates", "write them as 2024-03-05"]);
    let seconds = "at,place\n20240301,Bern\n20240399,Bern\n";
    assert_eq!(events(over("seconds", seconds, more)).list.len(), 2);
}

#[test]
fn what_may_be_misread_gets_a_warning() {
    let more = "key = \"place\"\ntime = \"at\"\nspeed = 1\n";
    for (rows, expected) in [
        ("45455.3333912037,Bern\n45455.333587963,Bern\n", Some("the dates of a spreadsheet")),
        ("1,Z\u{fc}rich\n2,Zu\u{308}rich\n", Some("different Unicode forms")),
        ("1,Bern\n2,BERN\n", Some("`Bern` and `BERN` count as different keys")),
        ("1,Bern\n2,Total\n", Some("seems to be a total")),
        ("1,10\n45455,100\n2,1.0\n", None),
    ] {
        let scenario = good(over("warned", format!("at,place\n{rows}"), more));
        let warnings = &scenario.cases[0].warnings;
        assert_eq!(warnings.len(), usize::from(expected.is_some()), "{warnings:?}");
        assert!(expected.is_none_or(|text| warnings[0].contains(text)), "{warnings:?}");
    }
}

#[test]
fn files_that_are_no_table_are_told_with_a_remedy() {
    let more = "key = \"place\"\nrate_per_s = 5\n";
    for (name, data, expected) in [
        ("excel", &b"place\nZ\xfcrich\n"[..], ["not UTF-8", "CSV UTF-8", "x.csv:2:2"]),
        ("list", b"[{\"place\": 1}]", ["a JSON array", "jq -c '.[]' FILE", "x.csv:1:1"]),
        (
            "json",
            b"{\"place\": 1}\n{\"place\": }\n",
            ["not a JSON object", "one object per line", "x.csv:2:"],
        ),
        ("quote", b"place,b\n\"a,1\nb,2\n", [QUOTE, "close it", "x.csv:2:1"]),
        ("header", b"place,\"b\na,1\nb,2\n", [QUOTE, "close it", "x.csv:1:7"]),
        ("empty", b"", ["is empty", "x.csv", "test.toml:4:12"]),
    ] {
        wrong(over(name, data, more), &expected);
    }
}

#[test]
fn a_quote_that_takes_in_the_rows_below_is_refused_even_where_malformed_rows_are_left_out() {
    let skip = "key = \"place\"\nrate_per_s = 5\nmalformed = \"skip\"\n";
    for (data, place) in [
        ("place,b\na,\"1\nb,2\n", "x.csv:2:3"),
        ("place,b\na,1\nb,\"2\nc,\"3\"\nd,4\n", "x.csv:3:3"),
        ("place,b\n\"a,1\nb,2\n", "x.csv:2:1"),
        ("place,b\na,\"1\"\"", "x.csv:2:3"),
    ] {
        for malformed in ["skip", "refuse"] {
            let more = skip.replace("skip", malformed);
            let text = wrong(over("last-quote", data, &more), &[QUOTE, place]);
            assert!(!text.contains("skip malformed rows"), "{text}");
        }
    }
    let closed = "place,b\na,\"1\n\"\"2\"\"\"\n\"b\",\"\"\n";
    assert_eq!(told(&events(over("closed-quote", closed, skip))).len(), 2);
}

#[test]
fn times_that_lie_too_far_apart_are_refused() {
    let data = "place,at\na,1024-03-05\na,2024-03-05\n";
    let far = over("far", data, "key = \"place\"\ntime = \"at\"\nspeed = 1\n");
    wrong(far, &["the timestamps span more than 584 years", "a wrong year in column `at`"]);
}

#[test]
fn one_key_says_the_pace() {
    let data = "place,at\na,1\n";
    let at = |more: &str| over("pace", data, &format!("key = \"place\"\n{more}"));
    wrong(at(""), &["`input.rate_per_s` is missing"]);
    wrong(
        at("rate_per_s = 1\nevery = \"10s\"\n"),
        &["`rate_per_s` and `every` are mutually exclusive"],
    );
    wrong(at("speed = 1\n"), &["`speed` needs event timestamps", "write time ="]);
    good(at("every = \"10s\"\n"));
    good(at("time = \"at\"\nspeed = 3\n[[case]]\nset = { \"input.rate_per_s\" = 5 }\n"));
    let generated = MINIMAL.replace("rate_per_s = 1000", "speed = 3");
    wrong(read(&generated), &["`speed` applies only to your recorded events"]);
    wrong(
        minimal("key = \"a\"\n"),
        &["`key` applies to your recorded events, not to generated tuples"],
    );
    good(at(
        "rate_per_s = 1\n[[case]]\nset = { \"input.generated\" = { tuples = 9, keys = 2 } }\n",
    ));
}

#[test]
fn a_stream_that_is_too_long_is_refused_with_the_speed_that_fits() {
    let data = "place,at\na,2024-03-05\na,2024-03-12\n";
    let at = |speed: u64| {
        over("week", data, &format!("key = \"place\"\ntime = \"at\"\nspeed = {speed}\n"))
    };
    wrong(at(1), &["the stream takes 7 days: write speed = 2000"]);
    good(at(2000));
}

#[test]
fn a_formula_is_refused_where_it_would_be_wrong() {
    let expect = "[expect.mean]\nduplicates = { of = \"passive.duplicates\", within = \"1%\" }\n";
    let data = "place,at\na,1\na,5\n";
    let at = |more: &str| {
        over("formula", data, &format!("key = \"place\"\ntime = \"at\"\n{more}\n{expect}"))
    };
    wrong(
        at("speed = 1"),
        &["`passive.duplicates` holds only for a constant rate", "test.toml:8:2"],
    );
    good(at("rate_per_s = 5"));
}

#[test]
fn any_change_of_a_file_with_events_is_an_answer() {
    let here = directory("events-robust");
    let text = format!("{OWN}{COLUMNS}speed = 1\n");
    for data in [
        "at,place,size\n2024-03-05T10:00,\"B,n\",1.5\r\n05.03.2024,Z,2\n",
        "{\"at\": 1, \"place\": \"B\", \"size\": 1.5}\n{\"at\": 2, \"place\": 3, \"size\": 1}",
    ] {
        for at in 0..data.len() {
            for new in [&b""[..], b"\"", b",", b"\n", b";", b"\0", b"\xc3", "é".as_bytes(), b"9"] {
                let changed = [&data.as_bytes()[..at], new, &data.as_bytes()[at + 1..]].concat();
                std::fs::write(here.join("x.csv"), changed).unwrap();
                let _ = read_in(&here, &text);
            }
            std::fs::write(here.join("x.csv"), &data[..at]).unwrap();
            let _ = read_in(&here, &text);
        }
    }
}
