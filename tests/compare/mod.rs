//! `aftermath compare`: outputs of another system are counted, judged and reported.

mod cut_off;
mod formats;
mod history;
mod logs;
mod model;
mod other_columns;
mod parquet;
mod sizes;
mod transactions;

use crate::support::{Ran, Scratch, aftermath};
use aftermath_record::load;
use aftermath_record::record::{Counts, Record};
use std::sync::atomic::{AtomicU32, Ordering};

const EXPECTED: &str = "id,value\n1,17.50\n2,8\n3,42\n4,5\n";

/// Compares two texts with further arguments.
pub fn compare(expected: &str, observed: &str, more: &[&str]) -> Ran {
    // Tests run at the same time, and each needs files of its own.
    static COUNT: AtomicU32 = AtomicU32::new(0);
    let scratch = Scratch::new(&format!("compare-{}", COUNT.fetch_add(1, Ordering::Relaxed)));
    let files = [scratch.write("expected", expected), scratch.write("observed", observed)];
    let out = scratch.at("out");
    aftermath(&[&["compare", &files[0], &files[1], "--out", &out], more].concat())
}

fn record(expected: &str, observed: &str, more: &[&str]) -> Record {
    let ran = compare(expected, observed, &[&["--format", "json"], more].concat());
    record_of(ran)
}

/// The record that a comparison without a guarantee has printed. Any difference fails it.
#[track_caller]
fn record_of(ran: Ran) -> Record {
    let record = load::record(ran.stdout.trim()).unwrap_or_else(|_| panic!("{ran:?}"));
    let Counts { lost, duplicates, wrong, unexpected, .. } = record.counts;
    ran.exits(i32::from(lost + duplicates + wrong + unexpected > 0));
    record
}

/// Lost, duplicates, wrong, unexpected, reordered.
pub fn counts(expected: &str, observed: &str, more: &[&str]) -> [u64; 5] {
    let Counts { lost, duplicates, wrong, unexpected, reordered, .. } =
        record(expected, observed, more).counts;
    [lost, duplicates, wrong, unexpected, reordered]
}

#[test]
fn a_lost_output_and_a_duplicate_are_told_with_their_lines_and_judged_by_the_claim() {
    let files = ["scenarios/data/orders-expected.csv", "scenarios/data/orders-observed.csv"];
    let scratch = Scratch::new("compare-orders");
    let out = scratch.at("out");
    let compare = |more: &[&str]| {
        aftermath(&[&["compare", files[0], files[1], "--out", &out], more].concat())
    };
    let told = compare(&[]).exits(1).stdout;
    assert!(told.contains("lost outputs and duplicated others"), "{told}");
    for place in ["orders-expected.csv:7)", "orders-observed.csv:5, 7)"] {
        assert!(told.contains(place), "{place} is missing in\n{told}");
    }
    let broken = compare(&["--claims", "at-least-once"]).exits(1).stdout;
    assert!(broken.contains("GUARANTEE BROKEN: 1 output"), "{broken}");
    let evidence = broken.lines().skip_while(|line| !line.contains("evidence")).nth(1);
    assert!(evidence.is_some_and(|line| line.trim().starts_with("lost")), "{broken}");
    let page = std::fs::read_to_string(scratch.at("out/compare.html")).expect("a page");
    assert!(page.contains("GUARANTEE BROKEN") && page.contains("orders-expected.csv:7"), "{page}");
}

#[test]
fn every_kind_of_difference_is_counted() {
    assert_eq!(counts(EXPECTED, EXPECTED, &[]), [0; 5]);
    // 1 comes last, 2 twice, 3 with another value, 4 never, and 9 is new.
    let observed = "id,value\n2,8\n2,8\n3,41\n9,1\n1,17.5\n";
    assert_eq!(counts(EXPECTED, observed, &[]), [1, 1, 1, 1, 1]);
    assert_eq!(counts(EXPECTED, "", &[]), [4, 0, 0, 0, 0], "an empty file lost everything");
}

#[test]
fn an_id_that_stands_twice_is_expected_twice_in_any_order() {
    let expected = "id,value\na,1\na,2\n";
    assert_eq!(counts(expected, "id,value\na,2\na,1\n", &[])[..4], [0; 4]);
    assert_eq!(counts(expected, "id,value\na,1\na,1\na,2\n", &[])[..4], [0, 1, 0, 0]);
    assert_eq!(counts(expected, "id,value\na,2\na,3\n", &[])[..4], [0, 0, 1, 0]);
    assert_eq!(counts(expected, "id,value\na,2\n", &[])[..4], [1, 0, 0, 0]);
}

#[test]
fn files_of_spreadsheets_and_json_lines_are_read_alike() {
    let sheet = "\u{feff}value;id\r\n\"17.50\";1\r\n8;2\r\n\r\n42.0;3\r\n5;4\r\n";
    assert_eq!(counts(EXPECTED, sheet, &[]), [0; 5]);
    let json = "{\"id\":2,\"value\":8,\"time\":\"2026-01-31T12:00:00.250Z\"}\n\
                {\"id\":\"1\",\"value\":17.5,\"time\":\"2026-01-31T12:00:00Z\"}\n\
                {\"id\":3,\"value\":42,\"time\":\"2026-01-31T13:00:01Z\"}\n\
                {\"id\":4,\"value\":5,\"time\":\"2026-01-31T13:00:02Z\"}\n";
    assert_eq!(counts(EXPECTED, json, &[]), [0; 5], "times give the order");
    let names = "order,line,sum\n1,1,x\n1,2,y\n";
    assert_eq!(counts(names, names, &["--id", "order,line", "--value", "sum"]), [0; 5]);
}

#[test]
fn a_problem_is_told_with_its_line_and_remedy() {
    let refused = |observed: &str, words: &[&str]| {
        let ran = compare(EXPECTED, observed, &[]).exits(2);
        for word in words {
            assert!(ran.stderr.contains(word), "`{word}` is missing in\n{}", ran.stderr);
        }
    };
    refused("ident,value\n1,2\n", &["no column `id`", "`ident`, `value`", "--id"]);
    refused("id,value\n1,2\n2,3,4\n", &["observed:3:", "found 3", "quote any field"]);
    refused("id,value\r\n1,2\r\n,3\r\n", &["observed:3:", "column `id`: the cell is empty"]);
    refused("id,value\n1,\"2\n2,3\n3,\"4\"\n", &["observed:2:", "quote"]);
    refused("{\"id\":1,\"value\":2}\n{\"id\":\n", &["observed:2:", "one object per line"]);
    compare(EXPECTED, "id,value,time\n1,2,soon\n", &["--time=time"])
        .exits(2)
        .complains("observed:2:")
        .complains("`soon` is not a timestamp");
    let times = "{\"id\":1,\"value\":2,\"time\":5}\n{\"id\":2,\"value\":8}\n";
    let ran = compare(EXPECTED, times, &["--time=time"]).exits(2);
    ran.complains("observed:2:").complains("column `time`: a time is missing");
    refused("id,value\n1,\"17,5\"\n", &["observed:2:", "`17,5` has a decimal comma", "write 17.5"]);
}

#[test]
fn decimal_commas_are_read_where_semicolons_separate_the_columns() {
    assert_eq!(counts(EXPECTED, "id;value\n1;17,50\n2;8,0\n3;42\n4;5\n", &[]), [0; 5]);
}

#[test]
fn ids_of_several_columns_do_not_run_together() {
    let expected = "a,b\n\"x, y\",z\n";
    let observed = "a,b\nx,\"y, z\"\n";
    assert_eq!(counts(expected, observed, &["--id", "a,b"]), [1, 0, 0, 1, 0]);
}

#[test]
fn a_column_may_have_another_name_in_each_file() {
    let expected = "order_id,sum\n1,2\n";
    let observed = "orderId,total\n1,2\n";
    let told = compare(expected, observed, &["--id", "order_id"]).exits(2).stderr;
    assert!(told.contains("--id order_id=orderId"), "{told}");
    let names = ["--id", "order_id=orderId", "--value", "sum=total"];
    assert_eq!(counts(expected, observed, &names), [0; 5]);
}

#[test]
fn every_difference_is_in_a_file_and_the_evidence_says_what_it_leaves_out() {
    let scratch = Scratch::new("compare-all");
    let many: String = (10..166).map(|id| format!("{id},-1\n")).collect();
    let expected = scratch.write("expected", format!("id,value\n1,1\n2,2\n3,3\n{many}"));
    let observed = scratch.write("observed", "id,value\n2,2\n1,1\n1,1\n3,4\nx,5\n");
    let out = scratch.at("out");
    let claims = ["--claims", "exactly-once"];
    let arguments = [&["compare", &expected, &observed, "--out", &out], &claims[..]].concat();
    let told = aftermath(&arguments).exits(1).stdout;
    let said = "1 output is wrong, 1 is unexpected; exactly once was claimed";
    let unwrapped = told.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(unwrapped.contains(said), "{told}");
    assert_eq!(unwrapped.matches("was claimed").count(), 1, "{told}");
    let read = |name: &str| std::fs::read_to_string(scratch.at(name)).expect(name);
    for text in [told, read("out/compare.md"), read("out/compare.html")] {
        assert!(text.contains("… and 153 more lost: see compare.csv"), "{text}");
    }
    let all = read("out/compare.csv");
    let lines: Vec<&str> = all.lines().collect();
    assert_eq!(lines.iter().filter(|line| line.starts_with("lost,")).count(), 156);
    for line in [
        "what,id,expected,observed,file,line",
        "lost,10,-1,,expected,5",
        "duplicate,1,once,2 times,observed,3 4",
        "wrong-value,3,3,4,observed,5",
        "unexpected,x,,5,observed,6",
        "reordered,1,before 2,after 2,observed,3",
    ] {
        assert!(lines.contains(&line), "`{line}` is missing in\n{all}");
    }
}

#[test]
fn an_output_that_nobody_expected_is_no_wrong_value() {
    let told = |observed: &str| compare("id\n1\n2\n", observed, &[]).exits(1).stdout;
    let said = "delivered every output exactly once, and added 1 unexpected output.";
    assert!(told("id\n1\n2\n3\n").contains(said), "{}", told("id\n1\n2\n3\n"));
    let lost = told("id\n1\n3\n");
    assert!(lost.contains("lost outputs, and added 1 unexpected output"), "{lost}");
}

#[test]
fn numbers_of_json_keep_all_their_digits() {
    let line = |id: &str, value: &str| format!("{{\"id\": {id}, \"value\": {value}}}\n");
    let small = "id,value\n1,0.000001\n";
    assert_eq!(counts(small, &line("1", "0.000001"), &[]), [0; 5]);
    let [one, other] = ["123456789012345678901234", "123456789012345678901235"];
    assert_eq!(counts(&line(one, "1"), &line(other, "1"), &[]), [1, 0, 0, 1, 0]);
}

#[test]
fn a_column_that_stands_twice_is_refused() {
    let ran = compare("id,value\n1,1\n", "id,value,value\n1,1,2\n", &[]).exits(2);
    assert!(ran.stderr.contains("several columns are called `value`"), "{}", ran.stderr);
}

#[test]
fn the_report_does_not_replace_the_compared_files() {
    let scratch = Scratch::new("compare-input");
    let expected = scratch.write("expected.csv", EXPECTED);
    let observed = scratch.write("compare.csv", EXPECTED);
    let out = scratch.path().display().to_string();
    let ran = aftermath(&["compare", &expected, &observed, "--out", &out]).exits(2);
    assert!(ran.stderr.contains("choose another --out"), "{}", ran.stderr);
    assert_eq!(std::fs::read_to_string(observed).expect("the file"), EXPECTED);
}
