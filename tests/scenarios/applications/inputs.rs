//! The messages that the rows of an input become.

use super::*;
use crate::support::reader::wrong;
use aftermath_core::application::{Destination, Message};
use aftermath_systems::protocol::MILLISECOND;

/// The first message of an input whose rows have some awkward values.
#[track_caller]
fn message(keys: &str) -> Message {
    let values = r#"values = { who = ["O'Neil \\ \"é\""], amount = [-5], tags = [["a"]] }"#;
    let text = and_server(&with_input(&format!("{values}\n{keys}")), "my = \"mysql\"");
    application(&text.replace("from payments\"", "from payments\"\non = \"db\"")).messages.remove(0)
}

#[test]
fn generated_rows_take_their_values_in_turn_and_all_inputs_share_one_schedule() {
    let text = with_input("list = \"a\"\ncount = 3\nvalues = { who = [\"ann\", \"bob\"] }")
        + "[inputs.refunds]\nlist = \"b\"\ncount = 1\nstart = \"150ms\"\nresend = false";
    let application = application(&text);
    let ids: Vec<_> = application.messages.iter().map(|message| message.id.as_str()).collect();
    assert_eq!(ids, ["orders-1", "orders-2", "refunds-1", "orders-3"]);
    let last = &application.messages[3];
    assert_eq!(last.body, r#"{"n":3,"id":"orders-3","who":"ann"}"#);
    assert_eq!((last.input, last.due_ns), (0, 200 * MILLISECOND));
    assert_eq!(application.messages[2].input, 1);
    assert!(application.inputs[0].resends && !application.inputs[1].resends);
}

#[test]
fn a_request_has_an_encoded_path_and_default_headers() {
    let http = "http = \"put http://api:8000/o/{n}?who={who}\"";
    let input = application(&with_input("http = \"http://api\"")).inputs.remove(0);
    assert_eq!(input.nodes, ["api1", "api2"]);
    assert_eq!(
        input.destination,
        Destination::Http { method: "POST".into(), authority: "api".into(), port: 80 }
    );
    let request = message(http);
    assert_eq!(request.path, "/o/1?who=O%27Neil%20%5C%20%22%C3%A9%22");
    assert_eq!(request.headers["Idempotency-Key"], "orders-1");
    assert_eq!(request.headers["Content-Type"], "application/json");
    let own = "body = \"n={n}\"\nheaders = { idempotency-key = \"\", X-N = \"#{n}\" }";
    let headers: Vec<_> = message(&format!("{http}\n{own}")).headers.into_iter().collect();
    assert_eq!(headers, [("X-N".into(), "#1".into())]);
    assert_eq!(message("http = \"DELETE http://api/o/{n}\"").body, "");
}

#[test]
fn an_empty_header_reaches_nats_and_replaces_its_message_id() {
    let text = with_input("stream = \"a\"\non = \"bus\"\nheaders = { Nats-Msg-Id = \"\" }");
    let application = application(&and_server(&text, "bus = \"nats\""));
    assert_eq!(application.messages[0].headers["Nats-Msg-Id"], "");
}

#[test]
fn a_value_stays_a_value_in_a_body() {
    for (body, expected) in [
        (
            r#"{ a = "{amount}", b = { c = ["{tags}", "n{n}", 1.5] } }"#,
            r#"{"a":-5,"b":{"c":[["a"],"n1",1.5]}}"#,
        ),
        (
            r#"'{"a": "to {who}", "b": {"c": {amount}}}'"#,
            r#"{"a": "to O'Neil \\ \"é\"", "b": {"c": -5}}"#,
        ),
        (r#"'{who} {{n}} {1} {}'"#, r#"O'Neil \ "é" {n} {1} {}"#),
    ] {
        assert_eq!(message(&format!("list = \"a\"\nbody = {body}")).body, expected);
    }
}

#[test]
fn a_value_becomes_a_literal_in_the_dialect_of_the_server() {
    for (server, sql, expected) in [
        ("db", "f({who}, '{who}', {n}, '{n}')", r#"f('O''Neil \ "é"', 'O''Neil \ "é"', 1, '1')"#),
        ("my", "f({who}, \"{who}\")", r#"f('O''Neil \\ "é"', "O'Neil \\ ""é""")"#),
        ("db", "f(E'{who}', 'it''s {n}', 1-{amount})", r#"f(E'O''Neil \\ "é"', 'it''s 1', 1- -5)"#),
        ("db", "f($$it's$$, {who}) ", r#"f($$it's$$, 'O''Neil \ "é"') "#),
        ("db", "/* don't {x} */ f({id}, {tags}) ", r#"/* don't {x} */ f('orders-1', '["a"]') "#),
    ] {
        assert_eq!(message(&format!("on = \"{server}\"\nsql = '''{sql}'''")).body, expected);
    }
}

#[test]
fn a_command_gets_the_columns_as_variables_and_keeps_its_braces() {
    let text = with_input("command = \"send ${HOME}\"\nvalues = { \"unit price\" = [2.5] }");
    let application = application(&text);
    assert_eq!(application.inputs[0].destination, Destination::Command("send ${HOME}".into()));
    let headers = &application.messages[1].headers;
    assert_eq!((&*headers["INPUT_UNIT_PRICE"], &*headers["INPUT_N"]), ("2.5", "2"));
}

fn of_file(scratch: &Scratch, content: &str, keys: &str) -> Result<Scenario, String> {
    scratch.write("rows.txt", content);
    load(scratch, "shop.toml", &with_input(&format!("file = \"rows.txt\"\n{keys}")))
}

#[test]
fn the_rows_of_a_file_keep_their_fields_and_their_spelling() {
    let scratch = Scratch::new("input-rows");
    let csv = [r#"{"id":7,"zip":"01067","sum":1.50}"#, r#"{"id":7,"zip":"10115","sum":null}"#];
    let json = [r#"{"id": " a ", "sum": 1.50}"#, r#"{"more": {"x": 12345678901234567890123}}"#];
    let sql = "sql = \"f({n}, {id}, '{sum}')\"";
    for (content, keys, expected) in [
        ("id,zip,sum\n7,01067,1.50\n7,10115,\n", "list = \"a\"", &csv[..]),
        ("\u{feff}id;zip;sum\r\n7;01067;1,50\r\n\r\n7;10115;\r\n", "list = \"a\"", &csv),
        ("id,zip,sum\n7,01067,1.50\n7,10115,\n", "list = \"a\"\ncount = 1", &csv[..1]),
        ("id,zip,sum,\n7,01067,1.50,\n7,10115,,\n", "list = \"a\"", &csv),
        ("id,sum\nx,1.50\ny,\n", sql, &["f(1, 'x', '1.50')", "f(2, 'y', NULL)"]),
        (&json.join("\r\n"), "list = \"a\"", &json),
    ] {
        let spec = config(of_file(&scratch, content, keys)).cluster().cloned().unwrap();
        let messages = spec.application.unwrap().messages;
        let bodies: Vec<_> = messages.iter().map(|message| message.body.as_str()).collect();
        assert_eq!(bodies, expected);
        assert_eq!(messages[0].id, "orders-1");
    }
}

#[test]
fn a_bad_file_is_rejected_with_its_line() {
    let scratch = Scratch::new("bad-input-rows");
    for (content, keys, expected) in [
        ("", "", "`rows.txt` is empty"),
        ("a,b\n", "", "`rows.txt` has no rows"),
        ("1,2\n3,4\n", "", "looks like a row"),
        ("Orders,\na,b\n1,2\n", "", "column 2 has no name"),
        ("# exported\na,b\n1,2\n", "", "without a title or a comment"),
        ("a,a\n1,2\n", "", "several columns `a`"),
        ("a,b\n1,2\n3,4,5\n", "", "rows.txt:3:"),
        ("{\"a\": 1}\n\n{\"a\": \n", "", "rows.txt:3:1"),
        ("{\"a\": 1}\n[1]\n", "", "rows.txt:2:1"),
        ("[{\"a\": 1}]", "", "a JSON array"),
        ("{\"a\": 1}\n{\"b\": 1}\n", "body = \"{a}\"", "row 2 has no such column"),
        ("a\n1\n", "count = 2", "has only 1 row"),
        (&format!("a\n{}", "1\n".repeat(10_001)), "", "more than 10000 rows"),
    ] {
        wrong(of_file(&scratch, content, &format!("list = \"a\"\n{keys}")), &[expected]);
    }
}
