//! Each mistake gets one error, in its own line and with a hint.

use super::*;
use crate::support::reader::{count, minimal, wrong};

/// Asserts that a text has exactly one error, which says `expected` and shows `line`.
#[track_caller]
fn rejects(text: &str, line: &str, expected: &str) {
    let errors = wrong(read(text), &[expected, &format!(" | {line}"), "= help: "]);
    assert_eq!(count(&errors), 1, "{errors}");
}

/// The same for a mistake in the last of some keys.
#[track_caller]
fn rejects_last(scenario: fn(&str) -> String, keys: &str, expected: &str) {
    rejects(&scenario(keys), keys.lines().last().unwrap(), expected);
}

#[test]
fn mistakes_in_an_input() {
    rejects(&with_input("count = 3"), "[inputs.orders]", "needs one of `http`, `topic`");
    for (keys, expected) in [
        ("list = \"a\"\nstream = \"b\"", "`list` and `stream` are mutually exclusive"),
        ("list = \"\"", "`list` is empty"),
        ("topic = \"a\"", "no server fits `topic`"),
        ("list = \"a\"\non = \"queu\"", "did you mean `queue`?"),
        ("list = \"a\"\non = \"db\"", "`db` is no server that fits `list`"),
        ("http = \"http://localhost:8000/a\"", "`localhost` is not the application"),
        ("http = \"POST http://127.0.0.1/a\"", "name a role, as in \"http://api:8000/orders\""),
        ("http = \"http://web:8000/a\"", "no node or role `web`"),
        ("http = \"https://api/a\"", "`https` is not supported"),
        ("http = \"POST /orders\"", "must start with `http://`"),
        ("http = \"http://api:$PORT/a\"", "`$PORT` is not a port"),
        ("http = \"http://me:pw@api/a\"", "cannot have a user or a password"),
        ("http = \"http://api/{order}\"", "unknown placeholder `{order}`"),
        ("http = \"http://api\"\non = \"db\"", "`on` does not apply to `http`"),
        ("http = \"http://api\"\nheaders = { \"A:\" = \"b\" }", "not the name of a header"),
        ("http = \"http://api\"\nheaders = { A = \"b\\nC: d\" }", "control character in row 1"),
        ("list = \"a\"\nbody = { a = [\"{nn}\"] }", "write `{{nn}}`"),
        ("list = \"a\"\nbody = { day = 2024-03-05 }", "write it as a string"),
        ("list = \"a\"\nkey = \"{n}\"", "`key` does not apply to `list`"),
        ("list = \"a\"\nheaders = { a = \"b\" }", "`headers` does not apply to `list`"),
        ("sql = \"a\"\nbody = \"b\"", "`body` does not apply to `sql`"),
        ("list = \"a\"\nvalues = { a = [] }", "needs a list of values"),
        ("list = \"a\"\nfile = \"missing.csv\"", "there is no such file"),
        ("list = \"a\"\ncuont = 1", "did you mean `count`?"),
    ] {
        rejects_last(with_input, keys, expected);
    }
    rejects(&and_server(&shop(), "bus = \"nats\""), "stream =", "several servers fit `stream`");
    let many = with_input("list = \"a\"\ncount = 10000") + "[inputs.more]\nlist = \"b\"";
    rejects(&many, "[inputs.orders]", "the inputs have 10010 messages");
}

#[test]
fn mistakes_in_an_output() {
    for (keys, expected) in [
        ("sql = \"a\"\ncompare = \"key\"", "comparing by key needs a `key`"),
        ("sql = \"a\"\ncompare = \"multiset\"\nkey = [\"a\"]", "so it has no `key`"),
        ("sql = \"a\"\nignore = [\"a\"]\nkey = [\"a.id\"]", "part of the key, and also ignored"),
        ("list = \"a\"\nsqlite = \"a.db\"", "`sqlite` does not apply to `list`"),
        ("files = \"/tmp/out\"", "not a path within the run"),
        ("files = \"out\"\non = \"api3\"", "no node or role `api3`"),
        ("http = \"POST http://api/a\"", "read with GET"),
        ("http = \"http://api/{n}\"", "an output has no placeholders"),
        ("calls = \"POST /a\"", "NAME = \"http\""),
        ("sql = \"a\"\nguarantee = \"exactly_once\"", "did you mean `exactly-once`?"),
    ] {
        rejects_last(with_output, keys, expected);
    }
    for name in ["\"../a\"", "\"a.b\"", "history", "Payments"] {
        let header = format!("[outputs.{name}]");
        rejects(&format!("{}{header}\nsql = \"a\"", shop()), &header, "an output cannot be called");
    }
    let outputs = (0..63).map(|number| format!("[outputs.o{number}]\nsql = \"a\"\n"));
    wrong(read(&(shop() + &outputs.collect::<String>())), &["at most 63 outputs"]);
}

#[test]
fn mistakes_in_a_server() {
    for (line, expected) in [
        ("a = \"postgresql\"", "did you mean `postgres`?"),
        ("a = \"missing.toml\"", "cannot read `missing.toml`"),
        ("a = { topics = [\"t\"] }", "`servers.a.use` is missing"),
        ("a = { use = \"kafka\", schema = \"x\" }", "it is for SQL servers and Redis"),
        ("a = { use = \"rabbitmq\", topics = [\"t\"] }", "does not apply to the recipe `rabbitmq`"),
        ("a = { use = \"kafka\", partitions = 2 }", "`partitions` needs `topics`"),
        ("a = { use = \"kafka\", settings = { a = \"b\\nc\" } }", "has a line break"),
        ("a = { use = \"kafka\", settings = { a = [1] } }", "cannot be a list"),
        ("a = { use = \"http\", settings = { a = 1 } }", "`settings` does not apply"),
        ("a = { use = \"mysql\", schema = \"a\", schema_file = \"b\" }", "mutually exclusive"),
        ("my_db = \"kafka\"", "a server cannot be called `my_db`"),
        ("api = \"kafka\"", "`api` is already the name of a role"),
        ("api2 = \"kafka\"", "already the name of a node of `api`"),
    ] {
        rejects(&and_server(&shop(), line), line, expected);
    }
}

#[test]
fn mistakes_in_the_order_of_roles() {
    let with_roles = |first: &str, second: &str| {
        let role = |name, after| {
            format!("[[nodes]]\nrole = \"{name}\"\nstart = \"s\"\nafter = [{after}]\n")
        };
        shop() + &role("a", first) + &role("b", second)
    };
    assert_eq!(spec(&with_roles("\"db\", \"b\"", "")).roles[1].after, ["b", "db", "queue"]);
    rejects(&with_roles("\"b\"", "\"a\""), "after = [\"b\"]", "a cycle: a after b after a");
    rejects(&with_roles("", "\"b\""), "after = [\"b\"]", "a cycle: b after b");
    rejects(&with_roles("\"b1\"", ""), "after = [\"b1\"]", "`after` takes roles: write \"b\"");
}

#[test]
fn missing_and_misplaced_tables() {
    assert_eq!(spec(&format!("{NODES}{INPUT}")).application.unwrap().outputs, []);
    rejects(&format!("{NODES}[inputs]\n{OUTPUT}"), "[inputs]", "needs at least one input");
    rejects(&shop().replace("[inputs.", "[input."), "[input.orders]", "write [inputs.NAME]");
    rejects(&shop().replace("[outputs.", "[output."), "[output.", "did you mean `outputs`?");
    rejects(&shop().replace("[inputs.orders]", "[inputs]"), "stream =", "needs a name");
    let without_nodes = format!("[servers]\ndb = \"mysql\"\nq = \"redis\"\n{INPUT}{OUTPUT}");
    rejects(&without_nodes, "[inputs.orders]", "needs a table [[nodes]]");
    rejects(&(shop() + "[client]\nrun = \"a\""), "[client]", "does not apply to an application");
    rejects(&(shop() + "[workload]\nkind = \"set\""), "kind =", "only `length` and `after`");
    let errors = wrong(minimal("[inputs]\nrate_per_s = 1"), &["did you mean `input`?"]);
    assert_eq!(count(&errors), 1, "{errors}");
}

#[test]
fn only_the_inputs_of_an_application_can_be_redelivered() {
    let fault = "[[fault]]\nredelivery = { between = [\"api\", \"db\"] }\nat = \"1s\"";
    rejects(&(shop() + fault), "redelivery =", "repeats the inputs");
    let cluster = format!("{NODES}[client]\nrun = \"a\"\n[workload]\nkind = \"set\"\n{fault}");
    rejects(&cluster, "redelivery =", "not supported for clusters");
}
