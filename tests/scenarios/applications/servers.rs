//! Servers, their recipes, and the defaults of an application.

use super::*;
use crate::support::aftermath;
use crate::support::reader::wrong;
use aftermath_core::application::{CLIENT_SCRIPT, Channel, Compare, Source};
use aftermath_core::servers::Protocol;
use aftermath_scenario::recipes::BUILT_IN;
use aftermath_systems::protocol::{MILLISECOND, SECOND};

#[test]
fn an_application_has_its_own_defaults() {
    let config = config(read(&shop()));
    let spec = config.cluster().unwrap();
    let names: Vec<_> = spec.nodes().map(|(node, _)| node).collect();
    assert_eq!(names, ["api1", "api2", "db1", "queue1"]);
    assert_eq!(spec.roles[0].after, ["db", "queue"]);
    assert!(spec.roles.iter().all(|role| role.restart_ns == Some(SECOND)));
    assert!(spec.deterministic);
    assert_eq!((spec.client.run.as_str(), spec.client.count), (CLIENT_SCRIPT, 2));
    // The tenth message is due after 900 ms.
    let load = config.load_times().unwrap();
    assert_eq!((load.length_ns, load.after_ns), (1_400 * MILLISECOND, SECOND));
    assert_eq!((config.service.name, config.patience_ns), ("application", 10 * SECOND));
}

#[test]
fn a_cluster_with_a_client_can_consist_of_servers_and_keeps_its_defaults() {
    let spec = spec("[servers]\ndb = \"redis\"\n[client]\nrun = \"c\"\n[workload]\nkind = \"set\"");
    assert_eq!(spec.server_at("db1").unwrap().protocol, Some(Protocol::Redis));
    assert_eq!((spec.deterministic, spec.roles[0].restart_ns), (false, None));
    assert_eq!((spec.application, spec.client.count), (None, 1));
}

#[test]
fn the_first_server_sets_a_shared_variable_and_vars_win_over_all() {
    let text = and_server(&shop(), "old-db = \"mysql\"") + "on = \"db\"\n[vars]\nPGUSER = \"me\"";
    let vars = spec(&text).vars;
    assert_eq!(vars["DATABASE_URL"], "postgresql://postgres@db1:5432/app");
    assert_eq!(vars["OLD_DB_URL"], "mysql://root@old-db1:3306/app");
    assert_eq!(vars["PGUSER"], "me");
    let vars = spec(&and_server(&shop(), "database = \"kafka\"")).vars;
    assert_eq!(vars["DATABASE_URL"], "database1:9092");
}

#[test]
fn every_built_in_recipe_can_be_used_and_is_listed() {
    let listed = aftermath(&["list", "servers"]).exits(0).stdout;
    for (name, _) in BUILT_IN {
        let spec = spec(
            &and_server(&with_input("command = \"x\""), &format!("extra = \"{name}\""))
                .replace("from payments\"", "from payments\"\non = \"db\""),
        );
        assert!(spec.vars["EXTRA_URL"].contains("extra1"), "{name}");
        assert!(listed.contains(&format!("\n  {name} ")), "{listed}");
    }
    let files = std::fs::read_dir(crate::support::root().join("harness/scenario/recipes"));
    assert_eq!(files.unwrap().count(), BUILT_IN.len());
    let printed = crate::support::aftermath_at(80, &["list", "servers", "postgres"]);
    assert_eq!(printed.exits(0).stdout, BUILT_IN[0].1);
}

const RECIPE: &str = r#"
protocol = "redis"
port = 7000
start = "run"
setup = "exec tune"
[settings]
"a.b" = 1
c = true
"#;

fn with_recipe(keys: &str) -> String {
    let text = with_input("command = \"x\"");
    and_server(&text, &format!("own = {{ use = \"own.toml\"{keys} }}"))
}

#[test]
fn settings_are_laid_over_those_of_a_users_recipe() {
    let scratch = Scratch::new("own-recipe");
    scratch.write("own.toml", format!("\u{feff}{}", RECIPE.replace('\n', "\r\n")));
    let text = with_recipe(", settings = { a.b = 0.25, \"d.e\" = \"x y\" }");
    let spec = config(load(&scratch, "shop.toml", &text)).cluster().cloned().unwrap();
    let role = spec.roles.last().unwrap();
    assert_eq!(role.variables["SETTINGS"], "c=true\na.b=0.25\nd.e=x y");
    assert_eq!(role.variables["PORT"], "7000");
    assert_eq!(role.ready.as_deref(), Some("exec \"$AFTERMATH\" server-ready"));
    assert_eq!(role.setup.as_deref(), Some("(\nexec tune\n)\n\"$AFTERMATH\" server-setup"));
}

#[test]
fn a_mistake_in_a_recipe_is_shown_in_its_own_line() {
    let scratch = Scratch::new("bad-recipe");
    for (from, to, expected) in [
        ("setup =", "set_up =", ["unknown key `set_up`", "own.toml:5:1"]),
        ("7000", "70000", ["70000", "own.toml:3:8"]),
        ("\"redis\"", "\"mongo\"", ["`mongo`", "own.toml:2:12"]),
        ("setup =", "data =", ["`data` needs `depends_on`", "own.toml:5:8"]),
        ("\"run\"", "\" \"", ["script is empty", "own.toml:4:9"]),
        ("c = true", "[variables]\nDIR = \"a\"", ["sets the variable `DIR`", "own.toml:9:1"]),
        ("start = \"run\"", "", ["missing key `start`", "own.toml\n"]),
    ] {
        scratch.write("own.toml", RECIPE.replace(from, to));
        let errors = wrong(load(&scratch, "shop.toml", &with_recipe("")), &expected);
        assert!(errors.contains("the recipe `own.toml` has an error"), "{errors}");
    }
}

#[test]
fn the_files_that_a_scenario_names_are_part_of_its_content() {
    let scratch = Scratch::new("named-files");
    let text = with_recipe(", schema_file = \"schema.txt\"")
        .replace("command = \"x\"", "command = \"x\"\nfile = \"rows.csv\"");
    let files = [("own.toml", RECIPE), ("schema.txt", "SET a 1\n"), ("rows.csv", "a\n1\n")];
    for (name, content) in files {
        scratch.write(name, content);
    }
    let mut hashes = vec![good(load(&scratch, "shop.toml", &text)).content];
    for (name, content) in files {
        scratch.write(name, content.replace('1', "2"));
        let hash = good(load(&scratch, "shop.toml", &text)).content;
        assert!(!hashes.contains(&hash), "{name}");
        hashes.push(hash);
    }
}

#[test]
fn each_kind_of_output_is_read_at_its_nodes() {
    let http =
        Source::Http { authority: "api2:8000".into(), port: 8000, path: "/all?a=b%20c".into() };
    let sqlite = Source::Sqlite { file: "a.db".into(), query: "q".into() };
    for (keys, nodes, source) in [
        ("list = \"done\"", &["queue1"][..], Source::Channel(Channel::List("done".into()))),
        ("http = \"http://api2:8000/all?a=b c\"", &["api2"], http),
        ("files = \"out/*\"", &["api1", "api2"], Source::Files("out/*".into())),
        ("sql = \"q\"\nsqlite = \"a.db\"\non = \"api1\"", &["api1"], sqlite),
        ("calls = \"post /charges\"", &["bank1"], Source::Calls("POST /charges".into())),
        ("calls = \"/charges\"", &["bank1"], Source::Calls("* /charges".into())),
        ("command = \"show\"", &[], Source::Command("show".into())),
    ] {
        let text = and_server(&with_output(keys), "bank = \"http\"");
        let output = application(&text).outputs.remove(0);
        assert_eq!(output.nodes, nodes);
        assert_eq!((output.source, output.compare), (source, Compare::Multiset));
    }
}

#[test]
fn cases_change_servers_inputs_and_outputs() {
    let text = shop()
        + r#"
[[case]]
set = { "servers.queue.settings.appendfsync" = "no", "inputs.orders.list" = "jobs", "outputs.payments.key" = ["n"] }
matrix = { "inputs.orders.body.rate" = [0.5, 1.25] }
"#;
    let cases = good(read(&text)).services;
    assert_eq!(cases.len(), 2);
    let spec = cases[1].config.cluster().unwrap();
    assert!(spec.roles[2].variables["SETTINGS"].ends_with("\nappendfsync=no"));
    let application = spec.application.as_ref().unwrap();
    let list = aftermath_core::application::Destination::Channel(Channel::List("jobs".into()));
    assert_eq!(application.inputs[0].destination, list);
    assert_eq!(application.messages[0].body, r#"{"rate":1.25}"#);
    assert_eq!(application.outputs[0].compare, Compare::Key);
}

#[test]
fn the_short_name_network_means_bytes_per_input() {
    let case = good(read(&(shop() + "[expect]\nnetwork = { max = 2000 }"))).services.remove(0);
    let names: Vec<_> = case.expect.bounds().map(|(quantity, _)| quantity.name()).collect();
    assert_eq!(names, ["overhead.bytes_per_input"]);
}

#[test]
fn a_redelivery_needs_no_place_and_a_fault_can_hit_a_server() {
    let faults = r#"
[[fault]]
redelivery = { probability = "100%" }
at = "1ms"
[[fault]]
process-crash = { node = "db" }
at = "1s"
"#;
    let faults = config(read(&(shop() + faults))).faults;
    let ends = faults[0].place.ends().map(|end| end[0].operator.clone());
    assert_eq!(ends, ["clients", "others"]);
    assert_eq!(faults[1].place.targets()[0].operator, "db");
}
