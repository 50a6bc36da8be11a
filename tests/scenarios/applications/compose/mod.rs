//! `aftermath init app --from`, with a Compose file that is already resolved.

use crate::support::{PROGRAM, Ran, Scratch, assert_fits, command, finish, text_of};
use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::image::plain_words;
use aftermath_scenario::load_file;

const RESOLVED: &str = include_str!("compose.json");

/// Runs in a folder, and without any Docker.
fn init(scratch: &Scratch, file: &str) -> Ran {
    let mut program = command(PROGRAM);
    program.current_dir(scratch.path()).env("PATH", scratch.path());
    program.args(["init", "app", "--from", file]);
    finish(program)
}

fn imported(name: &str) -> (Ran, String, ClusterSpec) {
    let scratch = Scratch::new(name);
    scratch.write("compose.json", RESOLVED);
    let ran = init(&scratch, "compose.json").exits(0);
    let scenario = load_file(scratch.at("blog.toml").as_ref(), &super::registry()).unwrap();
    let spec = scenario.services[0].config.cluster().unwrap().clone();
    (ran, text_of(&scratch.at("blog.toml")), spec)
}

fn role<'a>(spec: &'a ClusterSpec, name: &str) -> &'a Role {
    spec.roles.iter().find(|role| role.name == name).unwrap()
}

fn volumes(role: &Role) -> Vec<String> {
    role.image.as_ref().unwrap().volumes.iter().map(ToString::to_string).collect()
}

#[test]
fn each_service_becomes_a_role_with_its_names_its_order_and_its_volumes() {
    let (_, text, spec) = imported("compose-roles");
    let app = role(&spec, "app-server");
    assert_eq!(app.hosts, ["app_server", "blog.local"]);
    assert_eq!(app.image.as_ref().unwrap().reference, "blog-app_server");
    assert!(plain_words(&app.start).unwrap()[2].starts_with("echo \"it's $HOME\" && exec serve"));
    assert_eq!(app.ready.as_deref(), Some("curl --fail 'http://localhost/?a&b'"));
    assert_eq!(app.variables["search.mode"], "line one\nline \"two\"");
    assert!(!app.variables.contains_key("UNSET"));
    assert_eq!(app.after, ["migrations", "cache", "db", "mail"]);
    assert_eq!(volumes(app), ["uploads:/uploads", "/index", "./app.conf:/etc/app.conf"]);
    assert!(text.contains("http://app-server:3000/"), "{text}");

    assert!(role(&spec, "migrations").is_once);
    assert_eq!(role(&spec, "worker").count, 2);
    assert!(role(&spec, "db-backup").server.is_none());
    assert!(role(&spec, "mail").image.is_none());
    assert_eq!(role(&spec, "mail").server.as_ref().unwrap().stand_in.hosts, ["shop_mail"]);
    // A shared volume would take no disk fault.
    assert_eq!(volumes(role(&spec, "db")), ["/var/lib/postgresql/data"]);
}

#[test]
fn no_secret_is_copied_and_clients_still_know_the_passwords() {
    let (ran, text, spec) = imported("compose-secrets");
    for secret in [
        "ss-w0rd",
        "adm1n",
        "tul1ps",
        "77anyname",
        "hunter2",
        "-a abc",
        "t0ken",
        "c2VjcmV0",
        "51Habc",
        ":abc@",
        " abc\"",
    ] {
        assert!(!text.contains(secret) && !ran.stdout.contains(secret), "{secret} in {text}");
    }
    let app = &role(&spec, "app-server").variables;
    let db = role(&spec, "db").server.as_ref().unwrap();
    assert_eq!((&*db.user, &*db.database), ("blog", "blog"));
    assert_eq!(app["DATABASE_URL"], format!("postgres://blog:{}@db/blog", db.password));
    let cache = role(&spec, "cache").server.as_ref().unwrap();
    assert_eq!(app["REDIS_URL"], format!("redis://:{}@cache", cache.password));
    assert_ne!(db.password, cache.password);
    assert!(app["STRIPE_KEY"].starts_with("sk_test_"));
    assert!(app["FERNET_SECRET"].len() == 44 && app["FERNET_SECRET"].ends_with('='));
    assert_eq!((&*app["PASSWORD_MIN"], &*app["SESSION_COOKIE_DOMAIN"]), ("8", "localhost"));
    let flower = &app["FLOWER_ARGUMENTS"];
    assert!(flower.starts_with("--basic_auth=ann:") && flower.ends_with(" --auth=md5"), "{flower}");
}

#[test]
fn each_ignored_key_is_listed() {
    let (ran, ..) = imported("compose-ignored");
    let ignored = "cap_add, healthcheck.interval, ports, the mount /var/run/docker.sock, user";
    assert!(ran.unwrapped().contains(ignored), "{}", ran.stdout);
    assert!(ran.unwrapped().contains("left out, because it works on Docker"), "{}", ran.stdout);
    assert_fits(&ran, 80);
}

#[test]
fn a_file_that_cannot_be_translated_gets_an_error_with_the_service_and_the_cause() {
    let scratch = Scratch::new("compose-errors");
    for (old, new, error) in [
        (", \"image\": \"axllent/mailpit\"", "", "`mail` has neither `image` nor `build`"),
        (
            "\"cap_add\"",
            "\"network_mode\": \"host\", \"cap_add\"",
            "`app_server` has the `network_mode`",
        ),
        ("[\"migrate\"]", "\"migrate\"", "`migrations` is not in the form"),
        ("\"db-backup\"", "\"worker2\"", "both have a host called `worker2`"),
        ("\"name\"", "name", "it is not JSON"),
    ] {
        scratch.write("compose.json", RESOLVED.replace(old, new));
        init(&scratch, "compose.json").exits(2).complains(error);
    }
    scratch.write("compose.yaml", "services: {}");
    init(&scratch, "compose.yaml").exits(2).complains("config --format json >compose.json");
}
