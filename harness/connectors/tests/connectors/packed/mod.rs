//! Outputs that are gzip and Parquet files, whole and torn. `make.py` writes the files.

use crate::support::{Folder, assert_has, cells};
use aftermath_core::application::Source;

const MEMBERS: &[u8] = include_bytes!("members.jsonl.gz");
const ORDERS: &[u8] = include_bytes!("orders.parquet");

/// The rows of the final read of a pattern, or its error.
fn final_rows(folder: &Folder, pattern: &str) -> String {
    let source = Source::Files(pattern.to_string());
    match folder.output(&["w1"], &source).read_whole(&source) {
        Ok(reading) => reading.rows.iter().map(cells).collect::<Vec<_>>().join(" | "),
        Err(error) => format!("error: {error}"),
    }
}

fn with_file(name: &str, contents: &[u8]) -> Folder {
    let folder = Folder::new();
    folder.write(&format!("w1/{name}"), contents);
    folder
}

fn rows_of(name: &str, contents: &[u8]) -> String {
    final_rows(&with_file(name, contents), name)
}

fn polled(name: &str, contents: &[u8]) -> String {
    with_file(name, contents).read(&["w1"], &Source::Files(name.to_string()))
}

/// The offsets at which the second and the third member start.
fn later_members() -> Vec<usize> {
    (1..MEMBERS.len()).filter(|at| MEMBERS[*at..].starts_with(b"\x1f\x8b\x08")).collect()
}

#[test]
fn all_members_of_a_gzip_file_are_read_in_the_format_of_its_name() {
    for name in ["a.jsonl.gz", "a.json.GZ", "a.gz", "part-7"] {
        assert_eq!(rows_of(name, MEMBERS), "n=1 | n=2 | n=3", "{name}");
    }
    assert_eq!(rows_of("a.csv.gz", include_bytes!("orders.csv.gz")), "n=1 who=Zoë");
    assert_eq!(rows_of("a.gz", include_bytes!("nothing.gz")), "");
    assert_has(rows_of("a.tar.gz", MEMBERS), "use a `command`");
}

#[test]
fn a_gzip_file_is_torn_wherever_it_is_cut_within_a_member() {
    assert_eq!(later_members().len(), 2);
    for length in 0..MEMBERS.len() {
        let rows = rows_of("a.gz", &MEMBERS[..length]);
        if later_members().contains(&length) {
            assert_eq!(rows, "n=1 | n=2");
        } else {
            assert!(rows.ends_with("#torn=a.gz (it is cut off)"), "{length}: {rows}");
        }
    }
}

#[test]
fn a_poll_sees_only_the_whole_lines_of_a_growing_gzip_file() {
    let mut seen: Vec<String> =
        (0..=MEMBERS.len()).map(|length| polled("a.gz", &MEMBERS[..length])).collect();
    seen.dedup();
    assert_eq!(seen, ["", "n=1", "n=1 | n=2", "n=1 | n=2 | n=3"]);
}

#[test]
fn damage_within_a_gzip_file_is_not_hidden_by_what_follows() {
    let end_of_first = later_members()[0];
    for length in 1..end_of_first {
        let appended = [&MEMBERS[..length], MEMBERS].concat();
        assert_has(rows_of("a.gz", &appended), "#torn=");
    }
    let mut wrong_checksum = MEMBERS.to_vec();
    wrong_checksum[end_of_first - 8] ^= 1;
    for file in [wrong_checksum, [MEMBERS, &[0; 64]].concat(), vec![0; 64]] {
        assert_has(rows_of("a.gz", &file), "#torn=");
    }
}

#[test]
fn a_torn_file_comes_after_the_rows_of_all_files() {
    let folder = with_file("out/1.gz", b"");
    folder.write("w1/out/2.gz", MEMBERS);
    assert_eq!(final_rows(&folder, "out/*"), "n=1 | n=2 | n=3 | #torn=out/1.gz (it is cut off)");
}

#[cfg(not(feature = "parquet"))]
#[test]
fn a_build_without_parquet_says_how_to_get_it() {
    assert_has(rows_of("a.parquet", ORDERS), "error: cannot read ");
    assert_has(rows_of("a.parquet", b""), "`--features parquet`");
}

#[cfg(feature = "parquet")]
#[test]
fn nulls_of_parquet_are_absent_and_nested_columns_have_dots() {
    for name in ["a.parquet", "a.parquet.gzip", "000000_0"] {
        assert_eq!(
            rows_of(name, ORDERS),
            "at=2027-01-01 10:00:00 items=[\"tea\",null] n=1 sum=1.5 to.city=Rome who=Zoë | n=2 | \
             items=[] n=3 to.city=Oslo to.zip=7 who="
        );
    }
    assert_eq!(rows_of("a.parquet", include_bytes!("nothing.parquet")), "");
}

#[cfg(feature = "parquet")]
#[test]
fn a_parquet_file_without_its_footer_is_torn_and_a_poll_sees_nothing() {
    assert_eq!(rows_of("a.parquet", b""), "#torn=a.parquet (it has no footer)");
    for length in 0..ORDERS.len() {
        let rows = rows_of("a.parquet", &ORDERS[..length]);
        assert!(rows.starts_with("#torn=a.parquet"), "{length}: {rows}");
        assert_eq!(polled("a.parquet", &ORDERS[..length]), "");
    }
}

#[cfg(feature = "parquet")]
#[test]
fn a_parquet_file_with_a_footer_and_a_hole_is_torn() {
    for hole in [0..200, 4..200, 0..4] {
        let mut file = ORDERS.to_vec();
        file[hole.clone()].fill(0);
        assert!(rows_of("a.parquet", &file).starts_with("#torn=a.parquet"), "{hole:?}");
    }
}
