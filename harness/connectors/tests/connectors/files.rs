//! Files as outputs, and how their records become rows.

use crate::support::{Folder, assert_has};
use aftermath_core::application::Source;

fn rows_of(name: &str, contents: impl AsRef<[u8]>) -> String {
    let folder = Folder::new();
    folder.write(&format!("w1/{name}"), contents);
    folder.read(&["w1"], &Source::Files(name.to_string()))
}

#[test]
fn json_is_flattened_and_keeps_the_spelling_of_numbers() {
    let line = r#"{"n": 1.50, "big": 12345678901234567890123, "no": null, "s": "a\u00e9",
        "o": {"id": 7, "e": {}}, "l": [1, 2]}"#;
    assert_eq!(
        rows_of("a.json", line),
        "big=12345678901234567890123 l=[1, 2] n=1.50 o.e={} o.id=7 s=aé"
    );
    assert_eq!(rows_of("a.json", r#"[{"n": 1}, "x", 3]"#), "n=1 | value=x | value=3");
    assert_eq!(rows_of("a.json", "[]"), "");
    assert_eq!(rows_of("a.jsonl", r#"{"a": {"b": 1}, "a.b": 2}"#), "a.b=1 a.b_2=2");
}

#[test]
fn a_torn_last_line_is_a_row() {
    assert_eq!(rows_of("a.jsonl", "{\"n\":1}\n\n{\"n\":"), r#"n=1 | value={"n":"#);
    assert_eq!(rows_of("a.json", "{\"n\":1}\n{\"n\":"), r#"n=1 | value={"n":"#);
    assert_eq!(rows_of("a.csv", "n,who\r\n1,\"a,b\"\r\n2"), "n=1 who=a,b | n=2");
    assert_eq!(rows_of("a.csv", "n,who\n1,\"a"), "n=1 who=a");
    assert_eq!(rows_of("a.log", b"one\r\ntw\xc3"), r"value=one | value=tw\xc3");
}

#[test]
fn no_cell_of_a_csv_file_is_lost() {
    assert_eq!(rows_of("a.csv", "n,n\n1,2,3\n"), "column_3=3 n=1 n_2=2");
    assert_eq!(rows_of("a.tsv", "n\twho\n1\ta,b\n"), "n=1 who=a,b");
    assert_has(rows_of("a.avro", "Obj"), "use a `command`");
}

#[test]
fn a_byte_order_mark_does_not_change_a_row() {
    assert_eq!(rows_of("a.jsonl", "\u{feff}{\"n\":1}\n\u{feff}{\"n\":1}\n"), "n=1 | n=1");
    assert_eq!(rows_of("a.json", "\u{feff}[{\"n\":1},\n{\"n\":2}]"), "n=1 | n=2");
    assert_eq!(rows_of("a.csv", "\u{feff}n\n1\n\u{feff}1\n"), "n=1 | n=1");
    assert_eq!(rows_of("a.log", "\u{feff}paid\npaid"), "value=paid | value=paid");
}

#[test]
fn utf16_is_read_even_if_it_is_torn() {
    let text = "\u{feff}n,who\r\n1,Zoë\r\n2,Al";
    let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(rows_of("a.csv", &bytes), "n=1 who=Zoë | n=2 who=Al");
    assert_eq!(rows_of("a.csv", &bytes[..bytes.len() - 1]), "n=1 who=Zoë | n=2 who=A\u{fffd}");
}

#[test]
fn the_header_of_a_csv_file_shows_its_separator() {
    for text in ["n;sum\r\n1;2,5\r\n", "n\tsum\n1\t2,5", "sep=;\nn;sum\n1;2,5", "n, sum\n1,\"2,5\""]
    {
        assert_eq!(rows_of("a.csv", text), "n=1 sum=2,5", "{text}");
    }
    assert_eq!(rows_of("a.csv", "n;\"a,b\"\n1;2"), "a,b=2 n=1");
    assert_eq!(rows_of("a.csv", "n|sum\n1|2,5"), "n=1 sum=2,5");
}

#[test]
fn a_list_in_the_first_row_of_data_does_not_choose_the_separator() {
    let rows = rows_of("a.csv", "1,red;green;blue\n2,x");
    assert_eq!(rows, "column_1=1 column_2=red;green;blue | column_1=2 column_2=x");
}

#[test]
fn patterns_match_in_the_order_of_paths_and_skip_hidden_files() {
    let folder = Folder::new();
    for name in ["w2/out/a.txt", "w1/out/b.txt", "w1/out/.c.txt", "w1/out/d/e.txt", "shared/f.txt"]
    {
        folder.write(name, name);
    }
    for (pattern, rows) in [
        ("out/*", "value=w1/out/b.txt | value=w2/out/a.txt"),
        ("out/.*", "value=w1/out/.c.txt"),
        ("*/*/*.t*t", "value=w1/out/d/e.txt"),
        ("**/*.txt", "value=w1/out/b.txt | value=w1/out/d/e.txt | value=w2/out/a.txt"),
        ("$RUN/*.txt", "value=shared/f.txt"),
        ("out/b.t*.txt", ""),
        ("missing/*", ""),
    ] {
        assert_eq!(
            folder.read(&["w2", "w1"], &Source::Files(pattern.to_string())),
            rows,
            "{pattern}"
        );
    }
}

#[test]
fn lines_in_an_unknown_encoding_stay_apart() {
    let of = |text: &str| {
        rows_of("a.log", Vec::from_iter(text.encode_utf16().flat_map(u16::to_be_bytes)))
    };
    assert_eq!(of("Zoë\nZoé\n").split(" | ").count(), 2);
    assert_ne!(of("Zoë\n"), of("Zoé\n"));
}

#[test]
fn lines_may_end_with_a_carriage_return_alone() {
    assert_eq!(rows_of("a.jsonl", "{\"n\":1}\r{\"n\":2}\r"), "n=1 | n=2");
    assert_eq!(rows_of("a.log", "10%\r100%\n"), "value=10%\r100%");
}

#[test]
fn json_may_have_what_python_and_latin_1_put_into_it() {
    let line = r#"{"n": 1, "rate": NaN, "low": -Infinity, "s": "a \" NaN"}"#;
    assert_eq!(rows_of("a.jsonl", line), r#"low=-Infinity n=1 rate=NaN s=a " NaN"#);
    assert_eq!(rows_of("a.jsonl", b"{\"n\": 1, \"who\": \"Zo\xeb\"}"), r"n=1 who=Zo\xeb");
    assert_eq!(rows_of("a.json", "[\n{\"n\": NaN},\n{\"n\": 2}\n]"), "n=NaN | n=2");
}

#[test]
fn a_first_line_with_values_is_a_row() {
    assert_eq!(
        rows_of("a.csv", "ann,5\nbob,7\n"),
        "column_1=ann column_2=5 | column_1=bob column_2=7"
    );
    assert_eq!(rows_of("a.csv", "orders-1;tea\n"), "column_1=orders-1 column_2=tea");
    assert_eq!(rows_of("a.csv", "fa8fad5b-d9cb,ann\n"), "column_1=fa8fad5b-d9cb column_2=ann");
    assert_eq!(rows_of("a.csv", "address1,p99\nx,y\n"), "address1=x p99=y");
}

#[test]
fn a_title_is_neither_a_row_nor_the_header() {
    for title in
        ["# orders\n", "# orders, by day\r\n# v2\r\n", "Orders of today\n\n", "Orders;\n;\n"]
    {
        assert_eq!(rows_of("a.csv", format!("{title}id;sum\n1;5\n")), "id=1 sum=5", "{title}");
    }
    assert_eq!(rows_of("a.csv", "# orders\nid\n1\n"), "id=1");
    assert_eq!(rows_of("a.csv", "# id,sum\n1,5\n"), "column_1=1 column_2=5");
    assert_eq!(rows_of("a.csv", "who\nann\nbob\n"), "who=ann | who=bob");
}

#[test]
fn a_row_knows_its_file_apart_from_numbers() {
    let folder = Folder::new();
    folder.write("w1/out/acme/order-17.txt", "a\n");
    folder.write("shared/out/7f3a/zoë.txt", "b\n");
    for (pattern, file) in [("out/*/*", "out/acme/order-*.txt"), ("$RUN/**", "out/*/zoë.txt")] {
        let source = Source::Files(pattern.to_string());
        assert_eq!(folder.output(&["w1"], &source).read(&source).unwrap()[0]["#file"], file);
    }
}
