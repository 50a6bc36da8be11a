//! Exports whose rows do not end where they seem to: quotes, joined and torn lines, trailers. Each is
//! read rightly, or its flaw is named.

use crate::compare::{compare, counts};
use crate::support::{Scratch, aftermath};

const EXPECTED: &str = "id,value\n1,10\n2,20\n3,30\n";
const ONE_LOST: [u64; 5] = [1, 0, 0, 0, 0];

#[track_caller]
fn warns(observed: &str, warning: &str) {
    assert_eq!(counts(EXPECTED, observed, &[]), ONE_LOST, "{observed}");
    let printed = compare(EXPECTED, observed, &[]).exits(1).stdout;
    let printed = Vec::from_iter(printed.split_whitespace()).join(" ");
    assert!(printed.contains(warning), "{printed}");
}

#[test]
fn a_quote_that_takes_in_rows_is_named() {
    let expected = "id\tvalue\tnote\n1\t10\t\"open\n2\t20\tplain\n3\t30\t12\"\n";
    let observed = expected.replace("2\t20\tplain\n", "");
    compare(expected, &observed, &[]).exits(2).complains("expected:2").complains("--quotes none");
    assert_eq!(counts(expected, &observed, &["--quotes=none"]), ONE_LOST);
    assert_eq!(counts(expected, &observed, &["--quotes=standard", "--ignore=note"]), [0; 5]);
    let address = "id,value\n1,\"12 Main St\nSpringfield, IL\"\n2,x\n";
    assert_eq!(counts(address, "id,value\n2,x\n", &[]), ONE_LOST);
    let both = counts("id,value\n1,\"\"\"a\"\n", "id,value\n1,\"a\n", &["--quotes=standard=none"]);
    assert_eq!(both, [0; 5]);
}

#[test]
fn a_backslash_may_escape_quotes() {
    let standard = "id,value\n1,\"24\"\"\"\n2,plain\n3,\"a \"\"b\"\", c\"\n";
    let spark = "id,value\n1,\"24\\\"\"\n3,\"a \\\"b\\\", c\"\n";
    assert_eq!(counts(standard, spark, &[]), ONE_LOST);
    let folder = "id,value\n1,\"C:\\t \"\"q\"\"\"\n";
    let escaped = "id,value\n1,\"C:\\t \\\"q\\\"\"\n";
    assert_eq!(counts(folder, escaped, &[]), [0; 5]);
    let path = "id,value\n1,\"C:\\\"\n2,\"x\"\n";
    assert_eq!(counts(path, "id,value\n1,C:\\\n", &[]), ONE_LOST);
    let late = spark.replacen('\n', &format!("\n{}", "9,x\n".repeat(200)), 1);
    compare(standard, &late, &[])
        .exits(2)
        .complains("observed:202")
        .complains("--quotes backslash");
    assert_eq!(counts(standard, &late, &["--quotes=standard=backslash"]), [1, 0, 0, 200, 0]);
}

#[test]
fn objects_need_no_line_break_between_them() {
    let firehose = r#"{"id":1,"value":10}{"id":2,"value":20} {"id":1,"value":10}"#;
    assert_eq!(counts(EXPECTED, firehose, &[]), [1, 1, 0, 0, 0]);
    compare(EXPECTED, &format!("{firehose}x\n"), &[]).exits(2).complains("trailing characters");
}

#[test]
fn a_later_line_that_is_cut_off_is_named() {
    let json = "{\"id\":1,\"note\":\"ééééééé\"}\n{\"id\":2,\"no\":\n{\"id\":3,\"value\":30}\n";
    for json in [json, &json.replace("no\"", "not\"")] {
        compare(EXPECTED, json, &[]).exits(2).complains("observed:2");
    }
}

#[test]
fn half_a_last_line_is_left_out_of_the_observed_file_only() {
    let json = "{\"id\":1,\"value\":10}\n{\"id\":2,\"value\":20}\n{\"id\":3,\"value";
    warns(json, "Left out line 3 of observed, which is cut off");
    warns(&json.replace('\n', ""), "Left out line 1 of observed");
    warns("id,value\n1,10\n2,20\n3", "Left out line 4 of observed");
    warns("id,value\n1,10\n2,20\n3,\"x, y", "Left out line 4 of observed");
    let scratch = Scratch::new("compare-half-a-character");
    let observed = scratch.write("observed", [json.as_bytes(), b"\xc3"].concat());
    let expected = scratch.write("expected", EXPECTED);
    let out = scratch.at("out");
    aftermath(&["compare", &expected, &observed, "--claims=at-most-once", "--out", &out]).exits(0);
    assert_eq!(counts(EXPECTED, "{\"id\":1,\"va", &[])[0], 3);
    compare(json, EXPECTED, &[]).exits(2).complains("expected:3").complains("cut off");
    compare(EXPECTED, &format!("{json}\n{json}"), &[]).exits(2).complains("observed:3");
}

#[test]
fn the_last_line_of_kafkas_console_consumer_is_no_row() {
    let trailer = "Processed a total of 2 messages\n";
    let json = "{\"id\":2,\"value\":20}\n{\"id\":3,\"value\":30}\n";
    assert_eq!(counts(EXPECTED, &format!("{json}{trailer}"), &[]), ONE_LOST);
    assert_eq!(
        counts("id\n1\n2\n", &format!("2\n{trailer}"), &["--observed-columns=id"]),
        ONE_LOST
    );
    assert_eq!(counts(EXPECTED, "Processed a total of 0 messages\n", &[])[0], 3);
}

#[test]
fn a_column_of_times_stops_a_comparison_only_if_it_was_asked_for() {
    let dates = "id,value,time\n2,20,13/03/2024 14:00:00\n3,30,13/03/2024 14:01:00\n";
    warns(dates, "not the column `time`: in line 2, `13/03/2024 14:00:00` has slashes");
    warns("id,value,time\n2,20,9\n3,30,\n", "in line 3, a time is missing");
    warns("id,value,time,time\n2,20,9,9\n3,30,8,8\n", "it is there twice");
    compare(EXPECTED, dates, &["--time=time"]).exits(2).complains("write the year first");
}
