//! `aftermath init app --from`, with a Compose file that is already resolved.

use crate::support::{PROGRAM, Ran, Scratch, assert_fits, command, finish, text_of};
use aftermath_core::cluster::{ClusterSpec, Role};
use aftermath_core::image::plain_words;
use aftermath_scenario::load_file;
use serde_json::{Value, json};

const RESOLVED: &str = include_str!("compose.json");

/// Runs in a folder, and without any Docker.
fn init(scratch: &Scratch, files: &str) -> Ran {
    let mut program = command(PROGRAM);
    program.current_dir(scratch.path()).env("PATH", scratch.path());
    program.args(["init", "app", "--from"]).args(files.split(' '));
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
    init(&scratch, "compose.yaml").exits(2).complains("--no-path-resolution >compose.json");
}

/// The scenario for a project with these services, and what `init` has printed.
fn scenario_of(scratch: &Scratch, services: Value) -> (String, Ran) {
    scratch.write("compose.json", json!({ "name": "app", "services": services }).to_string());
    let ran = init(scratch, "compose.json").exits(0);
    load_file(scratch.at("app.toml").as_ref(), &super::registry()).unwrap();
    (text_of(&scratch.at("app.toml")), ran)
}

#[test]
fn the_keys_of_a_container_are_kept_and_no_name_decides() {
    let services = json!({
        "admin": { "image": "ftp", "ports": [{ "target": 21 }] },
        "migrate": { "image": "app", "command": ["sh", "-c", "app migrate && app work"] },
        "payment-initiator": { "image": "app" },
        "web": {
            "image": "app",
            "ports": [{ "target": 5678 }, { "target": 8080 }],
            "depends_on": { "admin": { "condition": "service_healthy" } },
            "tmpfs": ["/run/app:size=1m"],
            "volumes": [{ "type": "tmpfs", "target": "/cache" }],
            "init": true,
            "stop_signal": "SIGQUIT",
            "stop_grace_period": "1m30s",
            "read_only": true,
            "labels": { "a": "b" },
        },
    });
    let (text, _) = scenario_of(&Scratch::new("compose-keys"), services);
    for line in [
        "http://web:8080/",
        "ready = \"HEALTHCHECK\"",
        "init = true\nstop_signal = \"SIGQUIT\"\ngrace = \"90s\"",
        "tmpfs = [\"/run/app\", \"/cache\"]\nignored = [\"read_only\"]",
    ] {
        assert!(text.contains(line), "{line} in {text}");
    }
    assert!(!text.contains("once"), "{text}");
}

#[test]
fn a_token_is_replaced_under_any_name_and_no_other_variable_changes() {
    let environment = json!({
        "SECRET_KEY": "development",
        "NODE_ENV": "development",
        "HEADERS": "Authorization=Bearer MADEUP11",
        "GITHUB_PAT": "MADEUP20",
        "RPC_URL": "https://rpc.example/v3/MADEUP18abcdef0123456789",
        "DSN": "app:MADEUP@tcp(db)/app",
        "API_TOKEN": "Basic MADEUPletters",
        "PING": "mysqladmin -p'MADEUP' ping",
        "PLANS": "Basic 10,Pro 20",
        "HASHER": "hashers.PBKDF2PasswordHasher",
        "DB_PASSWORD": "k9x2q",
        "LOGIN": "db:5432:postgres:k9x2q",
    });
    let services = json!({ "api": { "image": "app", "environment": environment } });
    let (text, _) = scenario_of(&Scratch::new("compose-tokens"), services);
    assert!(!text.contains("MADEUP"), "{text}");
    for kept in
        ["NODE_ENV = \"development\"", "=Bearer ", "Basic 10,", "PBKDF2Password", "= \"k9x2q\""]
    {
        assert!(text.contains(kept), "{kept} in {text}");
    }
}

#[test]
fn only_the_password_that_a_mounted_file_has_too_is_kept() {
    let scratch = Scratch::new("compose-mounted");
    scratch.write("redis.conf", "# requirepass none\nrequirepass \"ripe-pears\"\n");
    scratch.write("app.env", "API_TOKEN=MADEUP12345678\n");
    let mount = |name| json!([{ "type": "bind", "source": name, "target": format!("/{name}") }]);
    let services = json!({
        "api": {
            "image": "app",
            "environment": { "REDIS_URL": "redis://:ripe-pears@store", "API_TOKEN": "MADEUP12345678" },
        },
        "store": { "image": "redis", "command": ["/redis.conf"], "volumes": mount("redis.conf") },
        "worker": { "image": "app", "volumes": mount("app.env") },
    });
    let (text, _) = scenario_of(&scratch, services);
    assert!(text.contains(":ripe-pears@") && !text.contains("MADEUP"), "{text}");
    let scenario = load_file(scratch.at("app.toml").as_ref(), &super::registry()).unwrap();
    let store = role(scenario.services[0].config.cluster().unwrap(), "store");
    assert_eq!(store.server.as_ref().unwrap().password, "ripe-pears");
}

#[test]
fn a_file_that_was_saved_elsewhere_is_rejected() {
    let scratch = Scratch::new("compose-moved");
    scratch.write("compose.json", RESOLVED.replace("./app.conf", "/Users/somebody/shop"));
    init(&scratch, "compose.json").exits(2).complains("--no-path-resolution");
}

#[cfg(unix)]
#[test]
fn compose_gets_the_override_file_or_the_files_that_are_named() {
    use std::os::unix::fs::PermissionsExt;
    let scratch = Scratch::new("compose-override");
    let docker =
        scratch.write("docker", "#!/bin/sh\n[ $2 = version ] || { echo \"$*\" >&2; exit 1; }\n");
    std::fs::set_permissions(docker, std::fs::Permissions::from_mode(0o755)).unwrap();
    for file in ["compose.yaml", "compose.override.yml", "test.yaml"] {
        scratch.write(file, "");
    }
    init(&scratch, "compose.yaml")
        .complains("--file compose.yaml --file compose.override.yml config");
    init(&scratch, "test.yaml").complains("compose --file test.yaml config");
    init(&scratch, "compose.yaml --from test.yaml")
        .complains("compose.yaml --file test.yaml config");
}

#[test]
fn each_of_many_passwords_gets_the_same_stand_in_wherever_it_is() {
    let scratch = Scratch::new("compose-many");
    let mut environment = serde_json::Map::new();
    for number in 0..200 {
        let password = format!("made-up-word-{number}");
        environment.insert(format!("DB{number}_PASSWORD"), password.clone().into());
        environment.insert(format!("NOTE{number}"), format!("uses {password}.").into());
    }
    let web = json!({ "image": "web", "environment": environment });
    scratch
        .write("compose.json", json!({ "name": "shop", "services": { "web": web } }).to_string());
    init(&scratch, "compose.json").exits(0);
    let text = text_of(&scratch.at("shop.toml"));
    assert!(!text.contains("made-up-word"), "{text}");
    let scenario: toml::Table = text.parse().unwrap();
    let value = |name: String| scenario["nodes"][0]["vars"][&name].as_str().unwrap().to_string();
    for number in 0..200 {
        let password = value(format!("DB{number}_PASSWORD"));
        assert_eq!(value(format!("NOTE{number}")), format!("uses {password}."));
    }
}

#[test]
fn services_that_all_wait_for_each_other_are_ordered() {
    let scratch = Scratch::new("compose-dense");
    let mut services = json!({ "task": { "image": "app", "command": ["migrate"] } });
    let mut earlier = json!({});
    for name in (0..40).map(|number| format!("s{number}x")) {
        services[&name] = json!({ "image": "app", "depends_on": earlier });
        earlier[&name] = json!({ "condition": "service_started" });
    }
    services["task"]["depends_on"] = earlier;
    services["last"] = json!({ "image": "app" });
    scratch.write("compose.json", json!({ "name": "shop", "services": services }).to_string());
    init(&scratch, "compose.json").exits(0);
    assert_eq!(text_of(&scratch.at("shop.toml")).matches("after = [\"task\"]").count(), 1);
}

#[test]
fn a_project_above_a_limit_is_refused() {
    let scratch = Scratch::new("compose-large");
    let many = (0..129).map(|number| (format!("s{number}x"), json!({ "image": "app" })));
    for (services, error) in [
        (Value::from_iter(many), "more than 128 services"),
        (json!({ "web": { "image": "app", "scale": u32::MAX } }), "more than 128 replicas"),
    ] {
        scratch.write("compose.json", json!({ "name": "shop", "services": services }).to_string());
        init(&scratch, "compose.json").exits(2).complains(error);
    }
    for name in ["compose.json", "compose.yaml"] {
        scratch.write(name, vec![b' '; 5 << 20]);
        init(&scratch, name).exits(2).complains("larger than 4 MiB");
    }
}
