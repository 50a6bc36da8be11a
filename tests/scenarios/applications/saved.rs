//! Scenarios and the files that they name, as editors and shells save them.

use super::*;
use crate::support::reader::wrong;

const LINES: &str = "{\"n\":1}\r\n{\"n\":2}\r\n";

fn utf16(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// The ways in which one text is saved with byte order marks.
fn with_marks(first_part: &str, second_part: &str) -> [Vec<u8>; 3] {
    let marked = format!("\u{feff}{first_part}{second_part}");
    let joined = format!("\u{feff}{first_part}\u{feff}{second_part}");
    [utf16(&marked), marked.into_bytes(), joined.into_bytes()]
}

fn with_rows(scratch: &Scratch, rows: impl AsRef<[u8]>) -> Result<Scenario, String> {
    scratch.write("rows.jsonl", rows);
    load(scratch, "shop.toml", &with_input("list = \"a\"\nfile = \"rows.jsonl\""))
}

#[test]
fn a_scenario_may_be_in_utf16() {
    let scratch = Scratch::new("utf16-scenario");
    let path = scratch.write("shop.toml", utf16(&format!("\u{feff}{}", shop())));
    let loaded = load_file(Path::new(&path), &registry()).map_err(|errors| errors.to_string());
    assert_eq!(config(loaded).cluster().cloned().unwrap().application, Some(application(&shop())));
}

#[test]
fn no_byte_order_mark_reaches_a_message() {
    let scratch = Scratch::new("marked-rows");
    for rows in with_marks("{\"n\":1}\r\n", "{\"n\":2}") {
        let application =
            config(with_rows(&scratch, rows)).cluster().cloned().unwrap().application.unwrap();
        let bodies: Vec<_> = application.messages.iter().map(|message| &message.body).collect();
        assert_eq!(bodies, [r#"{"n":1}"#, r#"{"n":2}"#]);
    }
}

#[test]
fn no_byte_order_mark_reaches_a_server() {
    let scratch = Scratch::new("marked-schema");
    let text =
        shop().replace("schema = \"create table payments (n bigint)", "schema_file = \"a.sql");
    for schema in with_marks("select 1;\r\n", "select 2;") {
        scratch.write("a.sql", schema);
        let spec = config(load(&scratch, "shop.toml", &text)).cluster().cloned().unwrap();
        let schema = spec.roles.iter().find_map(|role| role.server.as_ref()?.schema.as_deref());
        assert_eq!(schema, Some("select 1;\nselect 2;"));
    }
}

#[test]
fn damage_in_a_file_of_inputs_is_named() {
    let scratch = Scratch::new("damaged-rows");
    for (rows, expected) in [
        (format!("\u{200b}{LINES}").into_bytes(), ["rows.jsonl:1:1", "an invisible character"]),
        (format!("{LINES}\u{1a}").into_bytes(), ["rows.jsonl:3:1", "Ctrl-Z"]),
        ([LINES.as_bytes(), &utf16(LINES)].concat(), ["rows.jsonl:3:", "UTF-16"]),
        ("{\"n\":1}\n{“n”:2}".into(), ["rows.jsonl:2:1", "typographic quotes"]),
    ] {
        wrong(with_rows(&scratch, rows), &expected);
    }
}

#[test]
fn a_lookalike_in_a_scenario_or_a_recipe_is_named() {
    for (keys, expected) in [
        ("list = “a”", "typographic quotes"),
        ("\u{feff}list = \"a\"", "a byte order mark"),
        ("list = \"a\"\nevery = \"1s\u{200b}\"", "an invisible character"),
        ("list = \"a\"\nbody = '{“n”: {n}}'", "looks like JSON, but has typographic quotes"),
    ] {
        wrong(read(&with_input(keys)), &[expected]);
    }
    let scratch = Scratch::new("pasted-recipe");
    scratch.write("own.toml", "port =\u{a0}1\nstart = \"run\"\n");
    let text = and_server(&shop(), "own = \"own.toml\"");
    wrong(load(&scratch, "shop.toml", &text), &["own.toml:1", "no-break space"]);
}
