//! Which secrets get a stand-in.

use aftermath_scenario::Secrets;
use std::path::Path;

fn replaced(name: &str, text: &str) -> String {
    let mut secrets = Secrets::default();
    secrets.add_file(Path::new(name), text.as_bytes());
    let mut bytes = text.as_bytes().to_vec();
    secrets.replace_in_file(&mut bytes);
    String::from_utf8(bytes).expect("it stays text")
}

#[test]
fn a_secret_in_a_file_gets_a_stand_in_of_its_length() {
    let files = [
        ("client.py", "connect(host='n1', password='hunter22')"),
        ("client.py", "os.environ[\"API_TOKEN\"] = \"hunter22\""),
        ("client.go", "password := \"hunter22\""),
        ("app.json", "{\"user\": \"alice\", \"secret\": \"hunter22\"}"),
        ("app.json", "{\"Authorization\": \"Bearer hunter22\"}"),
        ("redis.conf", "port 6379\r\nrequirepass hunter22\r\n"),
        ("app.yaml", "db:\n  password: hunter22 # of the test"),
        (".env", "export DB_PASSWORD=hunter22"),
        ("client.sh", "mysql --password=hunter22 -e \"$1\""),
        ("start", "exec redis-server --requirepass hunter22 --port 1"),
        ("start.sh", "psql -c \"CREATE USER app PASSWORD 'hunter22'\""),
        ("start.sh", "curl -H 'Authorization: Bearer hunter22' n1"),
        ("start.sh", "printf 'port 1\\nrequirepass hunter22\\n' >redis.conf"),
        ("start.sh", "login \"${PASSWORD:-hunter22}\""),
        ("client.py", "connect(\"host=n1 password=hunter22\")"),
        ("client.py", "run([\"mysql\", \"--password\", \"hunter22\"])"),
        ("client.rs", "const PASSWORD: &str = \"hunter22\";"),
        ("Client.java", "post(\"{\\\"password\\\": \\\"hunter22\\\"}\");"),
        ("app.yaml", "users:\n  - password: hunter22"),
        ("app.yaml", "user: {password: hunter22, name: alice}"),
        ("app.yaml", "run: |\n  PGPASSWORD=hunter22 psql -h n1"),
        ("notes", "postgres://app:hunter22@db1/app, or just hunter22"),
    ];
    for (name, text) in files {
        assert_eq!(replaced(name, text), text.replace("hunter22", "xxxxxxxx"));
    }
}

#[test]
fn a_known_secret_is_replaced_in_a_binary_file() {
    let mut secrets = Secrets::default();
    secrets.add_variable("API_TOKEN", "hunter22");
    let mut bytes = *b"\xff\x00hunter22\xe2\x82hunter22";
    assert!(secrets.replace_in_file(&mut bytes));
    assert_eq!(&bytes, b"\xff\x00xxxxxxxx\xe2\x82xxxxxxxx");
}

#[test]
fn code_that_only_handles_a_secret_stays() {
    let files = [
        ("client.py", "connect(password=settings.password)\ntoken = next_token"),
        ("client.py", "url = f'redis://app:{password}@n1'"),
        ("start.sh", "PASSWORD=\"$FROM_VAULT\""),
        ("client.py", "dsn = \"password=\" + password + \" host=n1\""),
        ("client.py", "login({\"password\": settings_password})"),
        ("client.py", "raise Refused(\"password required\")"),
        ("client", "#!/usr/bin/python3\ntoken = next_token"),
        ("start.sh", "curl -u \"$USER:$PASSWORD\" \"http://n1/orders\""),
        ("start.sh", "psql --no-password accounts || echo wrong password: refused"),
        ("start.sh", "PGPASSWORD= pg_dump accounts"),
        ("app.conf", "token_timeout 300000"),
    ];
    for (name, text) in files {
        assert_eq!(replaced(name, text), text);
    }
}

#[test]
fn a_variable_with_a_secret_name_is_replaced_however_short_it_is() {
    let secrets = Secrets::default();
    assert_eq!(secrets.replace_in_variable("DB_PASSWORD", "pä"), "xxx");
    assert_eq!(secrets.replace_in_variable("URL", "amqp://app:pw@n1"), "amqp://app:xx@n1");
    assert_eq!(secrets.replace_in_variable("USER", "alice"), "alice");
}

#[test]
fn a_command_stays_after_the_password_that_it_is_given() {
    let script = "PGPASSWORD=hunter2secret psql -h n1 -c \"$1\"\necho hunter2secret";
    assert_eq!(replaced("client.sh", script), script.replace("hunter2secret", "xxxxxxxxxxxxx"));
}

#[test]
fn a_secret_in_a_script_of_the_scenario_gets_a_stand_in() {
    let scripts = [
        "redis-server --requirepass hunter22",
        "cat >app.toml <<EOF\npassword = \"hunter22\"\nEOF",
        "cat >app.yaml <<EOF\ndb:\n  password: hunter22\nEOF",
    ];
    for script in scripts {
        let mut secrets = Secrets::default();
        assert!(secrets.add_script(script).is_empty());
        assert_eq!(secrets.replace_in_variable("", script), script.replace("hunter22", "xxxxxxxx"));
    }
}

#[test]
fn a_setting_is_secret_to_the_end_of_its_line() {
    assert_eq!(replaced("app.properties", "password=a b;c&d"), "password=xxxxxxx");
}

#[test]
fn a_file_in_latin_1_is_searched() {
    let mut bytes = *b"# caf\xe9\npassword = h\xe4nter22\n";
    let mut secrets = Secrets::default();
    secrets.add_file(Path::new("app.conf"), &bytes);
    secrets.replace_in_file(&mut bytes);
    assert_eq!(&bytes, b"# caf\xe9\npassword = xxxxxxxx\n");
}

#[test]
fn a_secret_that_is_too_short_or_common_to_replace_is_named() {
    let script = "PGPASSWORD=postgres psql; mysql --password=x; export USE_AUTH=false";
    let names: Vec<String> = Secrets::default().add_script(script).into_iter().collect();
    assert_eq!(names, ["--password", "PGPASSWORD"]);
}

#[test]
fn a_token_a_webhook_and_a_salt_are_recognised_without_a_secret_name() {
    let token = ["ghp", "Made0Up1Made2Up3Made4Up5"].join("_");
    let hook = "https://hooks.slack.com/services/T0/B0/";
    let files = [
        (format!("clone({token:?})"), token.as_str()),
        (format!("NOTIFY={hook}MadeUp1234"), "MadeUp1234"),
        ("ENCRYPTION_SALT=made-up".to_string(), "made-up"),
    ];
    for (text, secret) in files {
        assert_eq!(replaced("a.env", &text), text.replace(secret, &"x".repeat(secret.len())));
    }
    for code in ["sk_buff_queue_length_2", "url = 'https://hooks.slack.com/services/' + path"] {
        assert_eq!(replaced("a.py", code), code);
    }
}

#[test]
fn a_private_key_is_recognised_and_a_mention_of_one_is_not() {
    let body = "MadeUp0123".repeat(5);
    let pem = |kind: &str, end: &str| {
        format!("-----BEGIN {kind}-----{end}{body}{end}-----END {kind}-----{end}")
    };
    let keys = [
        pem("RSA PRIVATE KEY", "\r\n"),
        pem("PGP PRIVATE KEY BLOCK", "\n"),
        format!("{{\"account\": \"{}\"}}", pem("PRIVATE KEY", "\\n")),
        format!("{{\"kty\": \"EC\", \"d\": \"{body}\"}}"),
    ];
    for key in keys {
        assert!(Secrets::has_private_key(Path::new("a"), key.as_bytes()), "{key}");
        assert_eq!(replaced("a", &key), key.replace(&body, &"x".repeat(body.len())));
    }
    assert!(Secrets::has_private_key(Path::new("a.der"), b"\x30\x82\x04\xbe\x02\x01\x00\x30"));
    assert!(Secrets::has_private_key(Path::new("a.p12"), b""));
    let code = "pem.strip('-----BEGIN PRIVATE KEY-----').strip('-----END PRIVATE KEY-----')";
    for other in [&pem("CERTIFICATE", "\n"), code] {
        assert!(!Secrets::has_private_key(Path::new("a"), other.as_bytes()), "{other}");
    }
}
