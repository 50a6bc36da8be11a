//! A newcomer's mistakes in the template. Each gets an error with its cause and the end of the log.

use super::project::Project;

/// The last line that the shop logs before it gets a request.
const OPEN: &str = "the shop is open";

/// The last line that the shop logs if it has taken orders.
const ANSWERED: &str = "\"POST /orders HTTP/1.1\" 204";

/// Sweeps the shop with one text of a file replaced, and asserts the phrases of the error.
#[track_caller]
fn assert_error(file: &str, old: &str, new: &str, phrases: &[&str]) {
    let project = Project::impatient_shop();
    project.edit(file, old, new);
    let ran = project.aftermath(&["sweep", "shop.toml", "--case", "correct"]).exits(2);
    for phrase in phrases {
        ran.complains(phrase);
    }
}

#[test]
#[ignore = "gate"]
fn a_bad_query() {
    assert_error("shop.toml", "select id", "selct id", &["`orders`", "syntax error", ANSWERED]);
}

#[test]
#[ignore = "gate"]
fn a_missing_table() {
    let phrases = ["`orders`", "no such table: purchases", ANSWERED];
    assert_error("shop.toml", "from orders", "from purchases", &phrases);
}

#[test]
#[ignore = "gate"]
fn an_application_that_never_starts() {
    let phrases = ["shop1", "No module named 'not_installed'"];
    assert_error("shop.py", "import json", "import not_installed", &phrases);
}

#[test]
#[ignore = "gate"]
fn an_input_to_a_closed_port() {
    let phrases = ["the input `orders`", "8080", "refused", OPEN];
    assert_error("shop.toml", "shop:8000", "shop:8080", &phrases);
}

#[test]
#[ignore = "gate"]
fn an_input_to_a_port_that_is_bound_to_localhost() {
    let phrases = ["the input `orders`", "must listen on 0.0.0.0:8000", OPEN];
    assert_error("shop.py", "0.0.0.0", "127.0.0.1", &phrases);
}

#[test]
#[ignore = "gate"]
fn a_call_to_a_host_outside_the_scenario() {
    let phrases = ["shop1", "gaierror"];
    assert_error("shop.py", "\"bank\"", "\"bank.invalid\"", &phrases);
}

/// Lets the shop repeat a Python statement for ever, before it opens.
fn assert_flood_is_stopped(statement: &str) {
    let flood = format!("import os, time\nwhile True: {statement}\nimport json");
    let phrases = ["shop1 logs without a pause", "cannot connect"];
    assert_error("shop.py", "import json", &flood, &phrases);
}

#[test]
#[ignore = "gate"]
fn an_application_that_logs_fifty_lines_every_millisecond() {
    assert_flood_is_stopped("os.write(2, b'cannot connect\\n' * 50); time.sleep(0.001)");
}

mod wide {
    /// A flood at the start may last ten virtual seconds, which take minutes without any sleep.
    #[test]
    #[ignore = "wide"]
    fn an_application_that_logs_without_a_pause() {
        super::assert_flood_is_stopped("os.write(2, b'cannot connect\\n' * 50)");
    }
}
