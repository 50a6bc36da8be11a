//! Parquet files that pyarrow wrote (`make.py`) equal the same rows as JSON Lines, to the last digit.

use crate::support::{Ran, Scratch, aftermath};

const ROWS: &str = r#"
{"id":1,"float":0.1,"decimal":12345678901234567890.5,"text":"a \"b\"\n c","bytes":"text","uuid":"00000000-0000-0000-0000-000000000001","day":"2024-03-05","clock":"01:02:03.000004","at":"2024-03-05 14:30:00.123456789","after":{"at":null,"list":[1,null]},"map":{"1":"a","2":"b"}}
{"id":2,"float":"NaN","decimal":-0.05,"text":"é","bytes":"\\xff00","map":{}}
{"id":18446744073709551615,"at":"1969-12-31 23:59:59.999999999","after":{"at":true,"list":[]}}
"#;

fn compare(scratch: &Scratch, rows: &str, file: &str) -> Ran {
    let expected = scratch.write("expected", rows);
    let out = scratch.at("out");
    let values = "--value=float,decimal,text,bytes,uuid,day,clock,at,after,after.list,map";
    aftermath(&["compare", &expected, file, values, "--claims=exactly-once", "--out", &out])
}

#[cfg(feature = "parquet")]
#[test]
fn every_type_and_codec_is_read_exactly() {
    let scratch = Scratch::new("parquet");
    for name in ["snappy", "gzip", "zstd", "lz4", "int96"] {
        let file = format!("tests/compare/parquet/{name}.parquet");
        compare(&scratch, ROWS, &file).exits(0);
        let ran = compare(&scratch, &ROWS.replace("00.123456789", "00.123456788"), &file).exits(1);
        assert!(ran.stdout.contains("1 output is wrong"), "{}", ran.stdout);
    }
}

#[cfg(feature = "parquet")]
#[test]
fn a_file_that_is_cut_off_or_names_a_compared_column_twice_is_rejected() {
    let scratch = Scratch::new("parquet-cut");
    let whole =
        std::fs::read(crate::support::root().join("tests/compare/parquet/zstd.parquet")).unwrap();
    let cut = scratch.write("cut", &whole[..whole.len() - 9]);
    compare(&scratch, ROWS, &cut).exits(2).complains("cannot read the Parquet file");
    let twice = "tests/compare/parquet/twice.parquet";
    let out = scratch.at("out");
    aftermath(&["compare", twice, twice, "--value=a", "--out", &out])
        .exits(2)
        .complains("called `a`");
    let expected = scratch.write("expected", "id\n1\n");
    aftermath(&["compare", &expected, twice, "--claims=exactly-once", "--out", &out]).exits(0);
}

#[cfg(not(feature = "parquet"))]
#[test]
fn the_default_build_names_the_feature() {
    let ran =
        compare(&Scratch::new("parquet"), ROWS, "tests/compare/parquet/zstd.parquet").exits(2);
    ran.complains("--features parquet").complains("duckdb");
}
