//! `aftermath compare` and recorded input read the exports that people have, and compare values by
//! their meaning.

use crate::compare::{compare, counts};
use crate::support::{Ran, Scratch, aftermath, command, finish};
use aftermath_tables::meaning;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed};
use std::io::Write;

const EXPECTED: &str = "id,value\n1,5\n2,6\n3,7\n";
const ONE_LOST: [u64; 5] = [1, 0, 0, 0, 0];

fn gzip(text: &str) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

/// Compares a file or folder of the scratch folder with [`EXPECTED`], and claims exactly once.
fn against_expected(scratch: &Scratch, observed: &str) -> Ran {
    let expected = scratch.write("expected.csv", EXPECTED);
    let out = scratch.at("out");
    aftermath(&["compare", &expected, observed, "--claims", "exactly-once", "--out", &out])
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    parts.iter().for_each(|part| assert!(text.contains(part), "`{part}` is missing in\n{text}"));
}

#[test]
fn values_are_compared_by_meaning_and_exactly() {
    let wrong = |expected: &str, observed: &str| {
        let line = |value| format!("{{\"id\":1,\"value\":{value}}}\n");
        counts(&line(expected), &line(observed), &[])[2]
    };
    for (expected, observed) in [
        (r#"{"a":1,"b":[{"c":2,"d":3}]}"#, r#"{ "b": [{"d":3.0, "c":2}], "a":1 }"#),
        ("12500000", "1.25E7"),
        (r#"{"a":"é"}"#, r#"{"a":"\u00e9"}"#),
        (r#"{"a":1}"#, r#""{\"a\": 1.0}""#),
        (r#""3,4""#, r#""3,4""#),
        ("0", "-0.0"),
    ] {
        assert_eq!(wrong(expected, observed), 0, "{expected} is {observed}");
    }
    for (expected, observed) in [
        (r#"{"n":100000000000000000001}"#, r#"{"n":100000000000000000999}"#),
        ("0.1", "0.10000000000000001"),
        ("1e400", "1e401"),
        ("[1,2]", "[2,1]"),
        (r#""0e1234""#, r#""0e9999""#),
        (r#""+4915""#, r#""4915""#),
        (r#"{"a":1}"#, r#"{"a":"1"}"#),
        (r#"{"a":null}"#, "{}"),
        (r#""01234""#, r#""1234""#),
        (r#""3,4""#, "3.4"),
    ] {
        assert_eq!(wrong(expected, observed), 1, "{expected} is not {observed}");
    }
}

#[test]
fn a_value_in_another_notation_is_wrong_and_the_cause_is_named() {
    for (expected, observed, cause) in [
        ("2024-03-05T14:30:00", "03/05/2024 14:30", Some("different formats")),
        ("12500.5", "12 500,5", Some("thousands separators")),
        ("a b", "a\u{a0}b", Some("spaces")),
        ("12500.5", "$12,500.50", Some("thousands separators")),
        ("caf\u{e9}", "cafe\u{301}", Some("Unicode forms")),
        ("12", "１２", Some("Unicode forms")),
        ("", "\\N", Some("missing value")),
        ("true", "TRUE", Some("their case")),
        ("7", "007", Some("leading zeros")),
        ("2024-03-05", "2024-03-06", None),
        ("O'Neil", "O’Neil", Some("punctuation")),
        ("-1200.75", "(1200.75)", Some("another minus")),
        ("2024-03-05", "45356", Some("different formats")),
        ("4.7", "4.7000000000000001776", Some("rounded")),
        ("2012-01-01", "2012-01-10 00:00:00", None),
        ("4.7", "4.7001", None),
        ("70", "7", None),
        ("15", "1.5", None),
    ] {
        let file = |value| format!("id;value\n1;{value}\n");
        let ran = compare(&file(expected), &file(observed), &["--claims=exactly-once"]).exits(1);
        assert_eq!(ran.stdout.contains("count as different"), cause.is_some(), "{}", ran.stdout);
        assert_has(&ran.stdout, cause.as_slice());
    }
}

#[test]
fn an_id_in_another_notation_and_a_total_are_pointed_out() {
    for (observed, cause) in [
        ("id,value\n001,5\n2,6\n3,7\n", "`1` and `001` count as different"),
        ("id,value\n1,5\n２,6\n3,7\n", "Unicode forms"),
        ("id,value\n1,5\n2,6\n3,7\nTotal,18\n", "seems to be a total"),
    ] {
        assert_has(
            &compare(EXPECTED, observed, &["--claims=exactly-once"]).exits(1).stdout,
            &[cause],
        );
    }
}

#[test]
fn no_character_joins_two_columns() {
    let expected = "id,a,b\n1,x\u{1f}y,z\n";
    let observed = "id,a,b\n1,x,y\u{1f}z\n";
    assert_eq!(counts(expected, observed, &["--value=a,b"]), [0, 0, 1, 0, 0]);
}

#[test]
fn every_report_says_that_only_ids_were_compared() {
    let scratch = Scratch::new("compare-only-ids");
    let expected = scratch.write("expected", "id,amount,shop,note\n1,5,\"3,4\",x\n2,1.0,b,x\n");
    let observed = scratch.write("observed", "id,amount,shop\n1,9,\"3,4\"\n2,1,b\n");
    let out = scratch.at("out");
    let arguments = ["compare", &expected, &observed, "--claims=exactly-once", "--out", &out];
    let ignoring = aftermath(&[&arguments[..], &["--ignore=amount,note"]].concat());
    assert_has(&ignoring.exits(0).stdout, &["held for the ids only"]);
    assert_has(&aftermath(&arguments).exits(3).stdout, &["the columns `amount`, `note` differ"]);
    for file in ["compare.md", "compare.html", "compare.jsonl"] {
        let text = std::fs::read_to_string(scratch.at(&format!("out/{file}"))).unwrap();
        assert_has(&text, &["Only ids were compared", "amount"]);
    }
}

#[test]
fn exports_of_other_tools_are_read() {
    let paths = |id, value| vec!["--id", id, "--value", value];
    let headerless = vec!["--observed-columns", "id,payload", "--value", "value=payload.m"];
    for (observed, arguments) in [
        ("id,value\n2,6\n\u{feff}id,value\n3,7\n", vec![]),
        (" id | value\n----+-------\n  2 |     6\n  3 |     7\n(2 rows)\n\n", vec![]),
        ("sep=;\nOrders in March\n\nid;value\n2;6\n3;7\n", vec![]),
        ("id,value,a|b|c|d\n2,6,\n3,7,\n", vec![]),
        ("2;6,0\n3;7\n", vec!["--observed-columns", "id,value"]),
        ("id;value;Name, first, last\n2;6;a\n3;7;b\n", vec![]),
        ("Name, first, last\tid\tvalue\na\t2\t6\nb\t3\t7\n", vec![]),
        ("id|value\n2|6\n3|7\n", vec![]),
        ("| id | value |\n|---:|-------|\n| 2 | 6 |\n| 3 | 7 |\n", vec![]),
        ("ID,VALUE,Time\n2,6,noon\n3,7,night\n", vec![]),
        ("ID,id,value\n8,2,6\n9,3,7\n", vec![]),
        ("2\t{\"l\":0,\"m\":6,\"n\":0}\n3\t{\"m\":7}\n", headerless),
        (
            "{\"after\":{\"n\":2,\"m\":6}}\n{\"after\":{\"n\":3,\"m\":7}}\n",
            paths("id=after.n", "value=after.m"),
        ),
        (
            "{\"key\":\"2\",\"a.b\":\"{\\\"m\\\":6}\"}\n{\"key\":\"3\",\"a.b\":\"{\\\"m\\\":7}\"}\n",
            paths("id=key", "value=a.b.m"),
        ),
    ] {
        assert_eq!(counts(EXPECTED, observed, &arguments), ONE_LOST, "{observed}");
    }
}

#[test]
fn other_encodings_and_gzip_are_read() {
    let scratch = Scratch::new("compare-encodings");
    let text = "id,value\n2,6\n3,7\n";
    let units = || format!("\u{feff}{text}").encode_utf16().collect::<Vec<_>>().into_iter();
    for bytes in [
        [gzip("id,value\n2,6\n"), gzip("3,7\n")].concat(),
        units().flat_map(u16::to_le_bytes).collect(),
        units().flat_map(u16::to_be_bytes).collect(),
        text.replace('\n', "\r").into_bytes(),
    ] {
        let ran = against_expected(&scratch, &scratch.write("observed", bytes));
        assert_has(&ran.exits(1).stdout, &["1 output is missing"]);
    }
}

#[test]
fn a_folder_is_its_finished_files_in_natural_order() {
    let scratch = Scratch::new("compare-folder");
    std::fs::create_dir_all(scratch.path().join("parts/bucket")).unwrap();
    scratch.write("parts/bucket/part-10", gzip("id,value\n3,7\n2,6\n"));
    scratch.write("parts/bucket/part-9", "value,id\n5,1\n6,2\n");
    for unfinished in [".part-11.inprogress.1", "_SUCCESS", "part-12.tmp"] {
        scratch.write(&format!("parts/{unfinished}"), "id,value\n9,9\n");
    }
    against_expected(&scratch, &scratch.at("parts")).exits(1);
    assert_eq!(
        std::fs::read_to_string(scratch.at("out/compare.csv")).unwrap().lines().collect::<Vec<_>>()
            [1..],
        ["duplicate,2,once,2 times,part-9,3 part-10:3"]
    );
}

#[test]
fn a_dash_is_standard_input() {
    let scratch = Scratch::new("compare-stdin");
    let expected = scratch.write("expected", EXPECTED);
    let mut program = command(env!("CARGO_BIN_EXE_aftermath"));
    program.args(["compare", &expected, "-", "--claims=exactly-once", "--out", &scratch.at("out")]);
    program.stdin(std::fs::File::open(&expected).unwrap());
    assert_has(&finish(program).exits(0).stdout, &["exactly once: held"]);
}

#[test]
fn a_file_that_is_not_read_is_rejected_with_the_cause() {
    let scratch = Scratch::new("compare-rejected");
    let deep = format!("{{\"id\":1,\"value\":{}{}}}", "[".repeat(5_000), "]".repeat(5_000));
    let whole = gzip(EXPECTED);
    for (bytes, said) in [
        (
            &b"id,value\n2.0,6\n3.0,7\n"[..],
            &["line 2 has the id `2.0`", "expected.csv:3 has `2`"][..],
        ),
        (b"2\t{\"m\":6}\n", &["has no header", "--observed-columns"]),
        (b"id;value\n1;0,5\n2;6.000\n", &["`6.000` is ambiguous", "write 6000 or 6,000"]),
        (b"id;value\n1;5.000\n2;6\n", &["observed:2", "`5.000` is ambiguous"]),
        (b"id;value\n1;+5.000\n2;6\n", &["`+5.000` is ambiguous"]),
        (b"id;value\n1;5.000\n;6\n3;7.5\n", &["observed:3", "the cell is empty"]),
        (b"id;value\n1;5,000\n2;6.25\n", &["`5,000` is ambiguous", "write 5000 or 5.000"]),
        (b"id;value\n1;5,000\n2;1,006.25\n", &["`5,000` is ambiguous"]),
        (b"id,value\n1,5\n2,6\n3,7\xe9", &["observed:4", "save the file as UTF-8"]),
        (b"id,value\n1,\"5,000\"\n", &["thousands separator", "write 5.000 or 5000"]),
        (b"2,6,\nid,value,note\n1,5,\n", &["has no header"]),
        (
            b" id | value\n----+---\n  1 | 5\n    | \n(2 rows)\n",
            &["observed:4", "the cell is empty"],
        ),
        (b"{:type :ok, :f :add}\n", &["EDN", "aftermath history"]),
        (b"{\n  \"id\": 1\n}\n", &["several lines", "jq -c . FILE"]),
        (b"Orders, March\nid,value\n1,5\n", &["if the table begins in line 2"]),
        (b"// orders\n{\"id\":1}\n", &["if the table begins in line 2"]),
        (b"+----+\n| id |\n+----+\n", &["drawn for a terminal", "-csv"]),
        (b"id  value\n--  -----\n1   5\n", &["drawn for a terminal"]),
        (b"{\"id\":1,\"value\": NaNa}\n", &["not a JSON object"]),
        (b"id,value\n1,5\n2,\xfc\n", &["observed:3", "`value`", "save the file as UTF-8"]),
        (b"PAR1\x15\x04", &["Parquet", "duckdb"]),
        (b"i\0d\0\n\0", &["UTF-16"]),
        (&whole[..whole.len() - 5], &["cannot unpack", "gzip -t"]),
        (deep.as_bytes(), &["more than 128 levels"]),
    ] {
        let ran = against_expected(&scratch, &scratch.write("observed", bytes));
        assert_has(&ran.exits(2).stderr, said);
    }
}

#[test]
fn only_its_own_column_shows_the_decimal_sign_of_a_number() {
    let values = ["--value", "a,b"];
    let expected = "id,a,b\n1,1,2.5\n2,3.25,3.5\n";
    for observed in ["id;a;b\n1;1.000;2.5\n", "id;a;b\n1;1,000;2.5\n2;3;3,5\n"] {
        assert_has(&compare(expected, observed, &values).exits(2).stderr, &["000` is ambiguous"]);
    }
    for observed in ["id;a;b\n1;1.000;2.5\n2;3.25;3.5\n", "id;a;b\n1;1,000;2.5\n2;3,25;3.5\n"] {
        assert_eq!(counts(expected, observed, &values), [0; 5], "{observed}");
    }
}

#[test]
fn a_tombstone_is_named_and_is_compared_once_it_has_its_key() {
    let row = "{\"id\":1,\"value\":5}\n";
    for (observed, place) in [
        (format!("{row}null\n"), "observed:2"),
        (format!("null\r\n{row}"), "observed:1"),
        ("NULL\n".to_string(), "observed:1"),
    ] {
        let ran = compare(EXPECTED, &observed, &[]).exits(2);
        assert_has(&ran.stderr, &["a tombstone", place, "print.key=true"]);
    }
    let keyed = "1\t{\"value\":5}\n2\t{\"value\":6}\n3\tnull\n";
    let advised = ["--observed-columns", "id,payload", "--value", "value=payload.value"];
    assert_eq!(counts(EXPECTED, keyed, &advised), [0, 0, 1, 0, 0]);
    assert_eq!(counts("id,value\n1,5\n2,6\n3,\n", keyed, &advised), [0; 5]);
}

#[test]
fn the_hint_for_avros_wrapped_unions_makes_the_files_equal() {
    let plain = r#"{"id":1,"value":5,"note":"a"}"#;
    for (expected, observed, columns, hint) in [
        (plain, r#"{"id":1,"value":{"long":5}}"#, "value", "--value value=value.long"),
        (r#"{"id":1,"value":{"long":5}}"#, plain, "value", "--value value.long=value"),
        (
            plain,
            r#"{"id":1,"value":5,"note":{"shop.Grade":"a"}}"#,
            "value,note",
            "--value value,note=note.shop.Grade",
        ),
        (r#"{"id":1}"#, r#"{"id":{"int":1}}"#, "id", "--id id=id.int"),
    ] {
        let (option, advised) = hint.split_once(' ').expect("an option and its value");
        assert_has(&compare(expected, observed, &[option, columns]).exits(1).stdout, &[hint]);
        assert_eq!(
            counts(expected, observed, &[option, advised, "--ignore=note"]),
            [0; 5],
            "{hint}"
        );
    }
    let record = |total: &str| format!("{{\"id\":1,\"value\":{{\"n\":1,\"total\":{total}}}}}");
    let nested = compare(&record("5"), &record(r#"{"long":5}"#), &[]).exits(1);
    assert_has(&nested.stdout, &["Avro"]);
    assert!(!compare(&record("5"), &record("6"), &[]).exits(1).stdout.contains("Avro"));
    let timed = r#"{"id":1,"value":5,"at":{"long":17}}"#;
    compare(timed, timed, &["--time=at"]).exits(2).complains("name the column `at.long`");
}

#[test]
fn a_mistyped_path_is_no_empty_value_on_both_sides() {
    for text in ["{\"id\":1,\"after\":{\"amount\":5}}\n", "id\tafter\n1\t{\"amount\":5}\n"] {
        let ran = compare(text, &text.replace('5', "6"), &["--value", "after.amout"]);
        assert_has(&ran.exits(2).stderr, &["no column `after.amout`"]);
    }
}

#[test]
fn invalid_json_on_a_path_is_no_empty_value() {
    let text = "id\tjson\n1\t{\"v\":5}\n2\t{\"v\":6,w:1}\n";
    let ran = compare(text, &text.replace('6', "7"), &["--value", "json.v"]);
    assert_has(&ran.exits(2).stderr, &["expected:3", "no JSON object"]);
}

#[test]
fn another_encoding_in_other_columns_stops_nothing() {
    let scratch = Scratch::new("formats-encoding");
    for bytes in [
        &b"id,gr\xf6\xdfe,value\n1,\xfc,5\n2,\xe9,6\n"[..],
        b"{\"id\":1,\"value\":5}\n{\"id\":2,\"note\":\"\xfc\",\"value\":6}\n",
    ] {
        let ran = against_expected(&scratch, &scratch.write("observed", bytes));
        assert_has(&ran.exits(1).stdout, &["1 output is missing;"]);
    }
}

#[test]
fn other_numbers_of_a_file_with_semicolons_show_its_decimal_sign() {
    let expected = "id,value\n1,1.25\n2,2.5\n";
    for observed in ["1;1.250\n2;2.5\n", "1;1,250\n2;2,5\n", "1;1,250\n2;2,500\n"] {
        assert_eq!(counts(expected, &format!("id;value\n{observed}"), &[]), [0; 5], "{observed}");
    }
}

#[test]
fn rows_that_are_appended_to_utf16_in_utf8_are_no_torn_line() {
    let scratch = Scratch::new("compare-mixed-encodings");
    let utf16 = |text: &str| Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
    let whole = format!("\u{feff}{EXPECTED}");
    against_expected(&scratch, &scratch.write("observed", utf16(whole.trim_end()))).exits(0);
    for appended in ["1,5\n2,6\n", "1,50"] {
        let observed = scratch.write("observed", [utf16(&whole), appended.into()].concat());
        against_expected(&scratch, &observed).exits(2).complains("observed:5");
    }
}

#[test]
fn numbers_that_only_python_writes_are_read_as_their_words() {
    let expected = "id,value\n1,5\n2,NaN\n3,-Infinity\n4,NaN \\ Infinity\n";
    let observed = r#"{"id":1,"mean":NaN,"value":5}{"id":2,"all":[Infinity],"value":NaN}
{"id":3,"value":-Infinity}
{"id":4,"note":"\"","value":"NaN \\ Infinity","mean":NaN}
"#;
    assert_eq!(counts(expected, observed, &[]), [0; 5]);
    assert_ne!(counts(expected, &observed.replace(":5", ":NaN"), &[]), [0; 5]);
}

#[test]
fn nested_ids_are_spelled_alike() {
    let tight = r#"{"id":{"a":"x","b":1}}"#;
    let loose = r#"{"id": {"b": 1, "a": "x"}}"#;
    assert_eq!(counts(tight, loose, &[]), [0; 5]);
}

#[test]
fn skipped_titles_are_reported() {
    let ran = compare(EXPECTED, &format!("Orders,\n{EXPECTED}"), &["--claims=exactly-once"]);
    assert_has(&ran.exits(0).stdout, &["held\n", "Skipped 1 line above the header of observed"]);
}

#[test]
fn a_json_key_need_be_in_one_part_only() {
    let scratch = Scratch::new("compare-deletes");
    std::fs::create_dir(scratch.path().join("parts")).unwrap();
    scratch.write("parts/0", r#"{"id":1,"after":{"v":5}}"#);
    scratch.write("parts/1", r#"{"id":2,"after":null}"#);
    let parts = scratch.at("parts");
    let out = scratch.at("out");
    aftermath(&[
        "compare",
        &parts,
        &parts,
        "--value=after.v",
        "--claims=exactly-once",
        "--out",
        &out,
    ])
    .exits(0);
}

#[test]
fn the_parts_of_a_folder_may_be_empty_but_not_add_values() {
    let scratch = Scratch::new("compare-parts");
    std::fs::create_dir(scratch.path().join("parts")).unwrap();
    let parts = scratch.at("parts");
    let out = scratch.at("out");
    let run = |first: &str, second: &str, id: &str| {
        scratch.write("parts/0", first);
        scratch.write("parts/1", second);
        aftermath(&["compare", &parts, &parts, "--id", id, "--claims=exactly-once", "--out", &out])
    };
    run("p\n", "p\n\"{\"\"a\"\":1}\"\n", "p.a").exits(0);
    run("id\n1\n", "id,value\n2,5\n", "id").exits(2).complains("the first one has none");
    assert_eq!(counts(EXPECTED, "id,p\n", &["--value=value=p.a"]), [3, 0, 0, 0, 0]);
}

#[test]
fn the_names_of_partitions_are_columns() {
    let scratch = Scratch::new("compare-partitions");
    for (id, state) in [(1, "New%20York"), (2, "TX"), (3, "__HIVE_DEFAULT_PARTITION__")] {
        std::fs::create_dir_all(scratch.path().join(format!("parts/state={state}"))).unwrap();
        scratch.write(&format!("parts/state={state}/0"), format!("id\n{id}\n"));
    }
    let expected = scratch.write("expected", "id,state\n1,New York\n2,CA\n3,\n");
    let parts = scratch.at("parts");
    let out = scratch.at("out");
    let run = |more| {
        aftermath(&["compare", &expected, &parts, "--claims=exactly-once", "--out", &out, more])
    };
    assert_has(&run("--value=state").exits(1).stdout, &["1 output is wrong", "TX"]);
    assert_has(&run("--id=id").exits(3).stdout, &["the column `state` differs"]);
}

#[test]
fn an_id_that_is_a_time_in_another_format_is_pointed_out() {
    let ran = compare("id\n2012-01-01T00:00:00.000\n", "id\n2012-01-01 00:00:00\n", &[]).exits(1);
    assert_has(&ran.stdout, &["different formats"]);
}

#[test]
fn a_missing_key_with_a_dot_is_no_path() {
    let text = "{\"id\":1,\"host\":\"x\",\"host.name\":\"y\"}\n{\"id\":2,\"host\":\"x\"}\n";
    assert_eq!(counts(text, text, &[]), [0; 5]);
}

#[test]
fn forbidden_characters_reach_no_report() {
    let scratch = Scratch::new("compare-controls");
    let observed = scratch.write("observed", "id,value\n1,a\u{1b}[2J\u{1}\u{ffff}b\n2,6\n3,7\n");
    let stdout = against_expected(&scratch, &observed).exits(1).stdout;
    let read = |name| std::fs::read_to_string(scratch.at(name)).unwrap();
    for text in [stdout, read("out/compare.html"), read("out/compare.md")] {
        assert!(text.contains("2J") && !text.contains(['\u{1b}', '\u{1}', '\u{ffff}']), "{text}");
    }
}

#[test]
fn recorded_input_has_the_same_reader() {
    let scratch = Scratch::new("recorded-formats");
    let run = |data: Vec<u8>, keys: &str| {
        scratch.write("data", data);
        let text = format!(
            "seeds = '0..1'\nstrategies = ['amnesia']\npipeline.name = 'keyed-count'\n\
             input = {{ recorded = 'data', key = 'k', {keys} }}\n"
        );
        let scenario = scratch.write("scenario.toml", text);
        aftermath(&["replay", &scenario, "--seed", "0"])
    };
    let keys = "columns = ['k', 'json'], value = 'json.v', rate_per_s = 10";
    run(gzip(&"a\t{\"v\":1e-05}\n".repeat(10)), keys).exits(0);
    let dates = run("k,t\na,20240612080000\na,20240612080100\n".into(), "time = 't', speed = 60");
    assert_has(&dates.exits(2).stderr, &["look like dates"]);
}

#[test]
fn recorded_input_warns_of_the_files_that_it_leaves_out() {
    let scratch = Scratch::new("recorded-unfinished");
    std::fs::create_dir(scratch.path().join("data")).unwrap();
    scratch.write("data/part-0", "k\na\nb\n");
    scratch.write("data/.part-1.inprogress.7", "k\nc\n");
    let text = "seeds = '0..1'\nstrategies = ['amnesia']\npipeline.name = 'keyed-count'\n\
                input = { recorded = 'data', key = 'k', rate_per_s = 10 }\n";
    let ran =
        aftermath(&["run", &scratch.write("scenario.toml", text), "--out", &scratch.at("out")]);
    ran.exits(0).complains("Left out 1 unfinished or hidden file");
}

proptest! {
    #![proptest_config(Config { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::with_cases(2_000) })]

    #[test]
    fn numbers_are_spelled_alike_only_if_they_are_equal(
        a in -99i64..99, b in -99i64..99, power in -60i32..60, shift in 0u32..4, zeros in 1usize..50,
    ) {
        let one = format!("{a}.{}e{power}", "0".repeat(zeros));
        let other = format!("{}E{:+}", b * 10i64.pow(shift), power - shift as i32);
        prop_assert_eq!(meaning::number(&one).unwrap() == meaning::number(&other).unwrap(), a == b);
        let same = format!("{}e{:+}", a * 10i64.pow(shift), power - shift as i32);
        prop_assert_eq!(meaning::number(&one), meaning::number(&same));
    }
}
