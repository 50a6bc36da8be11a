//! Scripts as inputs and outputs.

use crate::support::{Folder, message};
use aftermath_connectors::SendError;
use aftermath_core::application::{Destination, Message, Source};
use std::time::Duration;

fn send(script: &str, message: &Message) -> Result<(), SendError> {
    let destination = Destination::Command(script.to_string());
    Folder::new().input(&[], &destination).send(&destination, message)
}

fn read(script: &str) -> String {
    Folder::new().read(&[], &Source::Command(script.to_string()))
}

#[test]
fn an_input_gets_its_body_and_variables() {
    let mut order = message("tea");
    order.headers.insert("INPUT_N".to_string(), "7".to_string());
    assert_eq!(send(r#"[ "$(cat) $INPUT_N" = "tea 7" ]"#, &order), Ok(()));
}

#[test]
fn a_large_body_blocks_neither_a_script_that_echoes_it_nor_one_that_ignores_it() {
    let large = message(&"x".repeat(300_000));
    assert_eq!(send("cat", &large), Ok(()));
    assert_eq!(send("true", &large), Ok(()));
}

#[test]
fn a_failed_input_is_unknown_and_shows_the_end_of_stderr() {
    let outcome = send("seq 9 >&2; (exit 3); true", &message(""));
    let expected = "the command exited with 3: 5\n6\n7\n8\n9";
    assert_eq!(outcome, Err(SendError::Unknown(expected.to_string())));
}

#[test]
fn an_output_is_json_or_lines() {
    assert_eq!(read(r#"printf '[\n{"n": 1},\n{"n": 2}\n]'"#), "n=1 | n=2");
    assert_eq!(read(r#"printf '{"n": 1}\n{\n"n": 2\n}\n'"#), "n=1 | n=2");
    assert_eq!(read("seq 2"), "value=1 | value=2");
    assert_eq!(read("true"), "");
    assert_eq!(read("seq 2; false"), "error: the command exited with 1");
}

#[test]
fn a_command_that_hangs_is_ended() {
    let mut folder = Folder::new();
    folder.timeout = Duration::from_millis(50);
    for script in ["sleep 600 | cat", "exec sleep 600 >&- 2>&-"] {
        let rows = folder.read(&[], &Source::Command(script.to_string()));
        assert_eq!(rows, "error: the command did not end within 50ms");
    }
}

#[test]
fn a_byte_order_mark_in_the_text_of_a_command_is_dropped() {
    assert_eq!(read(r#"printf '\357\273\277[{"n": 1},\r\n{"n": 2}]'"#), "n=1 | n=2");
}
