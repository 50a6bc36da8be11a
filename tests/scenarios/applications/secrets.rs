//! Secrets are masked in settings, in texts and in written scenarios. All values here are made up.

use super::*;
use crate::support::reader::wrong;
use aftermath_scenario::{Secrets, service_setting};

/// Each secret contains `hush`.
const WITH_SECRETS: &str = r#"
[servers]
queue = { use = "redis", settings = { requirepass = "hush-redis", maxmemory = "1gb" } }

[vars]
DB_PASSWORD = "hush"
STRIPE_API_KEY = "sk/hush\"1"
UPSTREAM = "postgres://me:hush-url@db/app"
CREATE_SUPERUSER = "ann:hush-account"
PARTITION_KEY = "customer"

[[nodes]]
role = "api"
start = "PGPASSWORD=hush-script serve --token $DEPLOY_TOKEN"

[inputs.orders]
http = "http://api/orders?access_token=hush-query"
headers = { Authorization = "Bearer hush-bearer" }

[outputs.done]
list = "done"

[[fault]]
command = { node = "queue", run = "ctl --password=hush-fault" }
at = "1s"

[[case]]
set = { "vars.DB_PASSWORD" = "hush2" }
"#;

#[test]
fn a_name_decides_whether_its_value_is_secret() {
    let secret = "PASSWORD PGPASSWORD DB_PASS MYSQL_PWD SECRET_KEY_BASE GITHUB_TOKEN API_KEY apiKey \
                  AWS_SECRET_ACCESS_KEY X-Api-Key Authorization Cookie ssl.key.password";
    for name in secret.split_whitespace() {
        assert_eq!(
            Secrets::mask_setting(&format!("servers.db.settings.{name}"), "abc"),
            "***",
            "{name}"
        );
    }
    let innocent = "KEYS KEY PARTITION_KEY Idempotency-Key PWD TOKENS TOKEN_TTL PASSWORD_FILE \
                    password_encryption BYPASS AUTHOR";
    for name in innocent.split_whitespace() {
        assert_eq!(Secrets::mask_setting(&format!("vars.{name}"), "abc"), "abc", "{name}");
    }
    assert_eq!(Secrets::mask_setting("vars.FENCING_TOKEN", "off"), "off");
}

#[test]
fn a_secret_is_also_known_by_its_form() {
    for (name, value, masked) in [
        ("OPENAI_KEY", "sk-hush", "***"),
        ("MAPS_KEY", "hush0hush1hush2hush3", "***"),
        ("SENTRY_DSN", "https://hush@sentry.example/1", "https://***@sentry.example/1"),
        ("MYSQL_DSN", "app:hush@tcp(db:3306)/shop", "app:***@tcp(db:3306)/shop"),
        ("CONFIG", r#"{"n": "1", "password": "hush-json"}"#, r#"{"n": "1", "password": "***"}"#),
    ] {
        assert_eq!(Secrets::mask_setting(&format!("vars.{name}"), value), masked);
        assert_eq!(Secrets::mask_setting(&format!("vars.{name}"), masked), masked);
    }
    for (name, value) in [
        ("ORDERS_KEY", "shop:orders:2027:pending"),
        ("IDEMPOTENCY_KEY", "0f8fad5b-d9cb-469f-a165-70867728950e"),
        ("DATABASE_URL", "postgres://app@db/app"),
    ] {
        assert_eq!(Secrets::mask_setting(&format!("vars.{name}"), value), value);
    }
}

#[test]
fn the_setting_of_a_record_shows_no_secret() {
    let setting = service_setting(&good(read(WITH_SECRETS)).services[0], Path::new("."));
    assert!(!format!("{setting:?}").contains("hush"), "{setting:?}");
    let vars = [
        r#"CREATE_SUPERUSER = "ann:***""#,
        r#"DB_PASSWORD = "***""#,
        r#"PARTITION_KEY = "customer""#,
        r#"STRIPE_API_KEY = "***""#,
        r#"UPSTREAM = "postgres://me:***@db/app""#,
    ];
    assert_eq!(setting["vars"], vars);
    assert!(setting["servers"][0].contains(r#"maxmemory = "1gb""#), "{setting:?}");
}

/// `check` masks both sides before it compares them, so masking twice must change nothing.
#[test]
fn a_setting_that_a_release_has_stored_equals_its_masked_form() {
    for (path, stored, masked) in [
        ("vars.DB_PASSWORD", "hush", "***"),
        ("vars.UPSTREAM", "postgres://me:hush@db/app", "postgres://me:***@db/app"),
        ("fault.0.command.run", "ctl --password=hush-fault", "ctl --password=***"),
    ] {
        assert_eq!(Secrets::mask_setting(path, stored), masked);
        assert_eq!(Secrets::mask_setting(path, masked), masked);
    }
}

#[test]
fn a_text_loses_its_secrets_and_keeps_its_ordinary_words() {
    let text =
        WITH_SECRETS.replace("PARTITION_KEY = \"customer\"", "ADMIN_PASSWORD = \"postgres\"");
    let environment = [("DEPLOY_TOKEN", "hush-inherited"), ("OTHER_TOKEN", "not-inherited")];
    let environment = environment.map(|(name, value)| (name.to_string(), value.to_string()));
    let secrets = Secrets::with_environment(&spec(&text), environment);
    let log =
        r#"hush-redis hush-url hush-script hush-query hush-bearer hush-inherited "sk/hush\"1""#;
    assert_eq!(secrets.mask(log), r#"*** *** *** *** *** *** "***""#);
    assert_eq!(
        secrets.mask("amqp://a:b@q:1/x and redis://:p@ss@r"),
        "amqp://a:***@q:1/x and redis://:***@r"
    );
    let ordinary = "postgres: hush2, not-inherited, token=17, http://api:80?to=a@b.c";
    assert_eq!(secrets.mask(ordinary), ordinary);
}

#[test]
fn a_written_scenario_shows_no_secret_and_finds_them_in_the_original() {
    let scratch = Scratch::new("written-secrets");
    let case = config(load(&scratch, "shop.toml", WITH_SECRETS));
    let (text, again) = write_and_read(&scratch, "report/scenario.toml", &case);
    assert!(!text.contains("hush"), "{text}");
    assert!(text.contains(r#"DB_PASSWORD = "*** case.0.set.vars.DB_PASSWORD""#), "{text}");
    assert_eq!((again.cluster(), &again.faults), (case.cluster(), &case.faults), "{text}");

    let (second_text, second) = write_and_read(&scratch, "report/again/scenario.toml", &again);
    assert!(!second_text.contains("hush"), "{second_text}");
    assert_eq!(second.cluster(), case.cluster());

    scratch.write("shop.toml", shop());
    let missing = "`../shop.toml` has no value at `case.0.set.vars.DB_PASSWORD`";
    wrong(load(&scratch, "report/scenario.toml", &text), &[missing]);
    std::fs::remove_file(scratch.at("shop.toml")).unwrap();
    wrong(load(&scratch, "report/scenario.toml", &text), &["which has the secrets"]);
}
