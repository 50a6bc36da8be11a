//! `aftermath compare` and recorded input with files of many blocks, and at their limits.
//! `tests/limits/tables.sh` tries the large limits.

use crate::compare::{compare, counts};
use crate::support::{Scratch, aftermath};
use aftermath_tables::{COLUMNS_MAX, LINE_MAX};

/// Enough for several blocks.
const ROWS: usize = 30_000;

fn rows(row: impl Fn(usize) -> String) -> String {
    (0..ROWS).map(row).collect()
}

#[test]
fn cells_with_line_breaks_span_blocks() {
    let csv = rows(|id| format!("{id},\"a\r\n\"\"{id}\"\"\n\nb\"\r\n"));
    let json = rows(|id| format!("{{\"id\":{id},\"value\":\"a\\r\\n\\\"{id}\\\"\\n\\nb\"}}\n"));
    assert_eq!(counts(&json, &format!("id,value\r\n{csv}"), &[]), [0; 5]);
    let ran = compare(&json, &format!("id,value\r\n{csv}x,\"open\n1,2\n"), &[]).exits(2);
    ran.complains("unclosed quote").complains(&format!("observed:{}:3", 4 * ROWS + 2));
}

#[test]
fn utf16_is_decoded_across_blocks() {
    let scratch = Scratch::new("compare-utf16");
    let text = format!("\u{feff}id,value\n{}", rows(|id| format!("{id},😀😀😀😀😀😀😀\n")));
    let units = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
    let files = [scratch.write("utf8", &text), scratch.write("utf16", units)];
    let out = scratch.at("out");
    aftermath(&["compare", &files[0], &files[1], "--claims=exactly-once", "--out", &out]).exits(0);
}

#[test]
fn what_stands_far_down_still_counts() {
    let plain = rows(|id| format!("{{\"id\":{id},\"note\":1}}\n"));
    let with = |value| format!("{plain}{{\"id\":\"last\",\"value\":{value}}}\n");
    assert_eq!(counts(&with(1), &with(2), &[]), [0, 0, 1, 0, 0]);
    compare(&with(1), &plain, &[]).exits(2).complains("no column `value`");

    let commas = format!("id;value\nfirst;6.000\n{}last;0,5\n", rows(|id| format!("{id};1\n")));
    compare(&commas, &commas, &[]).exits(2).complains("ambiguous").complains("expected:2:7");

    let blank = "\n".repeat(10 * ROWS);
    let ran = compare("id\n1\n", &format!("{blank}id\n2\n"), &[]).exits(1);
    assert!(ran.stdout.contains(&format!("observed:{}", 10 * ROWS + 2)), "{}", ran.stdout);
}

#[cfg(unix)]
#[test]
fn two_pipes_may_be_filled_one_after_the_other() {
    let scratch = Scratch::new("compare-pipes");
    scratch.write("due", format!("id,a,b\n{}", rows(|id| format!("{id},1,{id:040}\n"))));
    scratch.write("came", format!("id,a\n{}", rows(|id| format!("{id},2\n"))));
    let mut shell = crate::support::command("sh");
    let script = "mkfifo 1 2; (cat due >1; cat came >2) & \"$0\" compare 1 2";
    shell.current_dir(scratch.path()).args(["-c", script, crate::support::PROGRAM]);
    let told = crate::support::finish(shell).exits(3).unwrapped();
    assert!(told.contains("30,000 30,000 0 0 0 0 0"), "{told}");
    assert!(told.contains("showed no guarantee") && told.contains("`a`, `b` differ"), "{told}");
}

#[test]
fn a_line_may_have_32_mib() {
    let file = |bytes: usize| format!("id,value,note\n1,2,3\n2,3,{}\n", "x".repeat(bytes - 4));
    assert_eq!(counts("id,value\n1,2\n2,3\n", &file(LINE_MAX), &[]), [0; 5]);
    let ran = compare("id,value\n1,2\n", &file(LINE_MAX + 1), &[]).exits(2);
    ran.complains("longer than 32 MiB").complains("observed:3:1");
}

#[test]
#[ignore = "gate"]
fn a_line_may_have_250_000_keys() {
    let line = |keys: usize, last: u8| {
        let more = String::from_iter((2..keys).map(|key| format!(",\"k{key}\":1")));
        format!("{{\"id\":1,\"a\":{last}{more}}}\n")
    };
    let told = compare(&line(COLUMNS_MAX, 1), &line(COLUMNS_MAX, 2), &[]).exits(3).stdout;
    assert!(told.contains("`a` differs") && told.contains("were not checked"), "{told}");
    compare("id\n1\n", &line(COLUMNS_MAX + 1, 1), &[]).exits(2).complains("250000 columns or keys");
}

#[test]
fn a_value_may_have_128_levels() {
    let line = |depth| format!("{{\"id\":1,\"value\":{}{}}}", "[".repeat(depth), "]".repeat(depth));
    assert_eq!(counts(&line(128), &line(127), &[]), [0, 0, 1, 0, 0]);
    compare(&line(129), &line(129), &[]).exits(2).complains("more than 128 levels");
}

#[test]
fn memory_is_limited_and_other_columns_that_do_not_fit_are_no_pass() {
    let file = format!("id,a,b,c,d\n{}", rows(|id| format!("{id},1,2,3,4\n")));
    let ran = compare(&file, &file, &["--memory=2", "--value=a"]).exits(2);
    ran.complains("more than 2 MiB").complains("--memory");
    let told = compare(&file, &file, &["--memory=3"]).exits(3).stdout;
    assert!(told.contains("`d` were not checked beyond row 16,384"), "{told}");
    compare(&file, &file, &["--memory=3", "--ignore=*"]).exits(0);
}

#[test]
fn other_columns_of_a_repeated_id_may_come_in_any_order() {
    let expected = "id,a,b\n1,x,p\n1,y,q\n2,z,r\n";
    let told = |observed, code| compare(expected, observed, &[]).exits(code).stdout;
    assert!(told("id,a,b\n1,y,q\n1,x,p\n2,z,r\n", 0).contains("since there is no column `value`"));
    assert!(told("id,a,b\n1,y,q\n1,x,r\n2,z,r\n", 3).contains("column `b` differs"));
}

#[test]
fn every_malformed_row_of_a_long_file_is_skipped_and_counted() {
    let scratch = Scratch::new("recorded-gaps");
    scratch.write("gaps.csv", format!("k,v\n{}b,2\n", "a,\n".repeat(300_000)));
    let text = "strategies = ['amnesia']\npipeline.name = 'keyed-count'\n[input]\n\
                recorded = 'gaps.csv'\nkey = 'k'\nvalue = 'v'\nmalformed = 'skip'\nrate_per_s = 10";
    let scenario = scratch.write("gaps.toml", text);
    let ran = aftermath(&["replay", &scenario, "--seed=0", "--format=json"]).exits(0);
    assert!(ran.stdout.contains("\"rows_left_out\":300000"), "{}", ran.stdout);
}
