//! A folder has the rows that the readers of its writer see, with or without a log. The package deltalake wrote the
//! Delta tables of this folder (`make.py`).

use crate::support::{Ran, Scratch, aftermath};
use aftermath_record::record::Record;
use serde_json::{Value, json};

const EXPECTED: &str = "id,value,state\n1,10,New York: 50%\n2,20,New York: 50%\n3,30,\n";

/// Files with their texts.
type Files<'a> = &'a [(&'a str, &'a str)];

const PARTS: Files = &[
    ("a.json", "{\"id\":1,\"value\":10}\n"),
    ("b.json", "{\"id\":2,\"value\":20}\n{\"id\":3,\"value\":30}\n"),
    ("c.json", "{\"id\":2,\"value\":20}\n{\"id\":3,\"value\":30}\n"),
];

/// Writes the folder `table`, and compares a folder with [`EXPECTED`].
fn compare(files: &[Files], observed: &str, more: &[&str]) -> Ran {
    let scratch = Scratch::new("compare-logs");
    for (name, text) in files.concat() {
        let path = scratch.path().join("table").join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    let expected = scratch.write("expected", EXPECTED);
    let out = scratch.at("out");
    let observed = if files.is_empty() { observed.to_string() } else { scratch.at(observed) };
    // Only some tables have a state, and their tests compare it.
    let options = ["--ignore=state", "--format=json", "--out", &out];
    aftermath(&[&["compare", &expected, &observed], &options[..], more].concat())
}

/// The lost, duplicated, wrong and unexpected outputs, and the warnings.
#[track_caller]
fn found(ran: Ran) -> ([u64; 4], String) {
    let Record { counts, warnings, .. } = super::record_of(ran);
    ([counts.lost, counts.duplicates, counts.wrong, counts.unexpected], json!(warnings).to_string())
}

fn batch(parts: &[&str]) -> String {
    let line = |part| json!({ "path": format!("s3a://bucket/out/{part}"), "action": "add" });
    parts.iter().fold("v1".to_string(), |text, part| format!("{text}\n{}", line(part)))
}

#[test]
fn spark_sees_only_the_parts_of_its_batches() {
    let [a, c, both] = [&["a.json"][..], &["c.json"], &["a.json", "c.json"]].map(batch);
    let spark = |log: Files| compare(&[PARTS, log], "table", &[]);
    let (counts, warnings) = found(spark(&[("_spark_metadata/0", &a)]));
    assert_eq!(counts, [2, 0, 0, 0]);
    assert!(
        warnings.contains("Left out 2 files that `_spark_metadata` does not list"),
        "{warnings}"
    );
    assert_eq!(found(spark(&[("_spark_metadata/0", &a), ("_spark_metadata/1", &c)])).0, [0; 4]);
    let compacted: Files = &[("_spark_metadata/8", &a), ("_spark_metadata/9.compact", &both)];
    assert_eq!(found(spark(compacted)).0, [0; 4]);
    assert_eq!(found(spark(&[("_spark_metadata/.0.tmp", &a)])).0, [3, 0, 0, 0]);
    assert_eq!(found(spark(&[("_spark_metadata/0", &batch(&["run=1/a.json"]))])).0, [2, 0, 0, 0]);
    spark(&[("_spark_metadata/1", &c)]).exits(2).complains("the batch 0 is missing");
    spark(&[("_spark_metadata/0", &batch(&["d.json"]))]).exits(2).complains("it is not there");
    spark(&[("_spark_metadata/0", "v1\n{\"pa")]).exits(2).complains("line 2 is no entry");
}

#[test]
fn a_batch_of_spark_must_start_with_a_known_version() {
    let first = batch(&["a.json"]);
    let spark = |second: &str| {
        compare(
            &[PARTS, &[("_spark_metadata/0", &first), ("_spark_metadata/1", second)]],
            "table",
            &[],
        )
    };
    assert_eq!(found(spark("v1")).0, [2, 0, 0, 0]);
    spark("").exits(2).complains("_spark_metadata/1").complains("is empty");
    spark(&batch(&["b.json"]).replace("v1\n", "")).exits(2).complains("does not start with");
    spark(&batch(&["b.json"]).replace("v1", "v2")).exits(2).complains("the version v2");
}

#[test]
fn unfinished_files_are_left_out_with_a_warning() {
    for unfinished in [
        "+tmp/orders/partition=0/5c1e_tmp.json",
        ".part-3f2a-1.inprogress.77aa",
        "_temporary/0/_temporary/attempt_1/part-1.json",
        ".spark-staging-7/day=1/part-1.json",
        "day=1/part-1.json._COPYING_",
        "FlumeData.17.tmp",
    ] {
        let (counts, warnings) =
            found(compare(&[&[PARTS[0], (unfinished, PARTS[1].1)]], "table", &[]));
        assert_eq!(counts, [2, 0, 0, 0], "{unfinished}");
        let expected = format!("Left out 1 unfinished or hidden file, such as {unfinished}.");
        assert!(warnings.contains(&expected), "{warnings}");
    }
}

#[test]
fn markers_need_no_warning_and_a_partition_is_never_hidden() {
    let markers: Files =
        &[("_SUCCESS", ""), (".a.json.crc", "crc"), ("_temporary/._SUCCESS.crc", "")];
    let (counts, warnings) =
        found(compare(&[markers, &[PARTS[0], ("_day=1/b.json", PARTS[1].1)]], "table", &[]));
    assert_eq!(counts, [0; 4]);
    assert!(!warnings.contains("Left out"), "{warnings}");
}

#[test]
fn databricks_sees_only_the_files_that_its_markers_have_committed() {
    let first = "part-0-tid-111-aa-1.json";
    let second = "part-0-tid-222-bb-1.json";
    let other_attempt = "part-0-tid-222-bb-2.json";
    let started: Files = &[(first, PARTS[0].1), (second, PARTS[1].1), ("_started_222", "")];
    let appended = json!({ "added": [second], "removed": [] }).to_string();
    let replaced = json!({ "added": [second], "removed": [first] }).to_string();
    let cases: [(Files, u64, bool); 5] = [
        (&[], 2, true),
        (&[("_committed_222", "")], 2, true),
        (&[("_committed_222", &appended)], 0, false),
        (&[("_committed_222", &appended), (other_attempt, PARTS[2].1)], 0, true),
        (&[("_committed_222", &replaced)], 1, true),
    ];
    for (more, lost, warns) in cases {
        let (counts, warnings) = found(compare(&[started, more], "table", &[]));
        assert_eq!(counts, [lost, 0, 0, 0], "{more:?}");
        assert_eq!(warnings.contains("Left out 1 file that Databricks"), warns, "{warnings}");
    }
    let torn: Files = &[("_committed_222", "{\"added\":[")];
    compare(&[started, torn], "table", &[]).exits(2).complains("no commit marker");
}

#[test]
fn a_widened_column_is_refused_if_it_is_compared_and_its_text_changes() {
    let field = |name: &str, from: &str, to: &str| {
        let changes = json!([{ "fromType": from, "toType": to }]);
        json!({ "name": name, "type": to, "metadata": { "delta.typeChanges": changes } })
    };
    let table = |field: Value| {
        let schema = json!({ "fields": [field] }).to_string();
        let actions = [
            json!({ "protocol": { "minReaderVersion": 3, "readerFeatures": ["typeWidening"] } }),
            json!({ "metaData": { "schemaString": schema } }),
            json!({ "add": { "path": "a.json" } }),
        ];
        let commit = actions.map(|action| action.to_string()).join("\n");
        compare(&[PARTS, &[("_delta_log/00000000000000000000.json", &commit)]], "table", &[])
    };
    for harmless in [
        field("value", "integer", "long"),
        field("value", "integer", "double"),
        field("value", "decimal(6,2)", "decimal(10,4)"),
        field("other", "float", "double"),
    ] {
        assert_eq!(found(table(harmless)).0, [2, 0, 0, 0]);
    }
    let item = json!({ "type": "struct", "fields": [field("price", "float", "double")] });
    let nested = json!({ "name": "value", "type": { "type": "array", "elementType": item } });
    for changed in
        [field("value", "date", "timestamp_ntz"), field("value", "long", "string"), nested]
    {
        table(changed).exits(2).complains("widened the column `value`").complains("delta_scan");
    }
}

#[test]
fn a_removal_in_a_checkpoint_does_not_undo_an_addition_in_another_of_its_parts() {
    let add = json!({ "add": { "path": "a.json", "deletionVector": {} } }).to_string();
    let remove = json!({ "remove": { "path": "a.json" } }).to_string();
    let log: Files = &[
        ("_delta_log/00000000000000000001.checkpoint.1.2.parquet", &add),
        ("_delta_log/00000000000000000001.checkpoint.2.2.parquet", &remove),
    ];
    let cause = if cfg!(feature = "parquet") { "deletion vector" } else { "has Parquet files" };
    compare(&[PARTS, log], "table", &[]).exits(2).complains(cause);
}

#[cfg(not(feature = "parquet"))]
#[test]
fn a_build_without_parquet_advises_to_export_the_table_and_not_its_files() {
    for table in ["plain", "checkpointed"] {
        let ran = compare(&[], &format!("tests/compare/logs/{table}"), &[]).exits(2);
        ran.complains("this Delta table").complains("--features parquet").complains("delta_scan");
    }
    let log = batch(&["a.parquet"]);
    let spark: Files = &[("a.parquet", "PAR1"), ("_spark_metadata/0", &log)];
    compare(&[spark], "table", &[]).exits(2).complains("export it in Spark");
}

#[test]
fn a_partition_of_a_table_is_read_by_the_log_above_it() {
    let log = batch(&["day=1%20May/a.json", "day=2/b.json"]);
    let files: Files = &[
        ("day=1 May/a.json", PARTS[0].1),
        ("day=1 May/c.json", PARTS[2].1),
        ("day=2/b.json", PARTS[1].1),
        ("_spark_metadata/0", &log),
    ];
    assert_eq!(found(compare(&[files], "table", &[])).0, [0; 4]);
    assert_eq!(found(compare(&[files], "table/day=1 May", &[])).0, [2, 0, 0, 0]);
}

#[test]
fn what_changes_the_rows_of_a_table_in_other_ways_is_refused_with_a_way_to_export() {
    let commit = "_delta_log/00000000000000000000.json";
    let mapping =
        json!({ "metaData": { "configuration": { "delta.columnMapping.mode": "name" } } });
    let feature = json!({ "protocol": { "minReaderVersion": 3, "readerFeatures": ["new"] } });
    for (file, text, cause, way) in [
        ("metadata/v1.metadata.json", json!({}), "an Iceberg table", "iceberg_scan"),
        (".hoodie/hoodie.properties", json!({}), "a Hudi table", "format(\"hudi\")"),
        (
            commit,
            json!({ "add": { "path": "a.json", "deletionVector": {} } }),
            "deletion vector",
            "delta_scan",
        ),
        (commit, json!({ "add": { "path": "../a.json" } }), "outside its folder", "delta_scan"),
        (commit, mapping, "column mapping", "delta_scan"),
        (commit, feature, "the feature `new`", "delta_scan"),
        ("_delta_log/00000000000000000001.json", json!({}), "commit 0 is missing", "delta_scan"),
    ] {
        let ran = compare(&[PARTS, &[(file, &text.to_string())]], "table", &[]).exits(2);
        ran.complains(cause).complains(way);
    }
    let iceberg: Files = &[("metadata/v1.metadata.json", "{}"), ("data/a.json", PARTS[0].1)];
    compare(&[iceberg], "table/data", &[]).exits(2).complains("an Iceberg table");
}

#[test]
fn the_schema_of_a_delta_table_gives_times_and_added_columns() {
    let schema = json!({ "fields": [{ "name": "at", "type": "timestamp" }, { "name": "new", "type": "long" }] });
    let add = json!({ "add": { "path": "a.json", "partitionValues": { "at": "2024-01-10 03:00:00.000000" } } });
    let commit =
        format!("{}\n{add}", json!({ "metaData": { "schemaString": schema.to_string() } }));
    let scratch = Scratch::new("compare-delta-schema");
    std::fs::create_dir_all(scratch.path().join("table/_delta_log")).unwrap();
    scratch.write("table/_delta_log/00000000000000000000.json", commit);
    scratch.write("table/a.json", PARTS[0].1);
    let expected = scratch.write("expected", "id,at,new\n1,2024-01-10 03:00:00,\n");
    let table = scratch.at("table");
    let out = scratch.at("out");
    let arguments =
        ["compare", &expected, &table, "--value=at,new", "--format=json", "--out", &out];
    assert_eq!(found(aftermath(&arguments)).0, [0; 4]);
}

#[cfg(feature = "parquet")]
#[test]
fn delta_tables_have_the_rows_of_their_newest_version() {
    for (table, left_out) in [("plain", "2 files"), ("checkpointed", "1 file")] {
        let folder = format!("tests/compare/logs/{table}");
        let (counts, warnings) = found(compare(&[], &folder, &["--value=value,state"]));
        assert_eq!(counts, [0; 4], "{table}");
        assert!(warnings.contains(&format!("Left out {left_out} that `_delta_log`")), "{warnings}");
    }
}
