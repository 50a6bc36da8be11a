//! Stand-ins under the real names of third parties: mail, and Stripe's API over HTTPS.

use super::project::{Project, findings};

/// `outputs` may be empty, and the mails are then discovered.
fn mailer(design: &str, security: &str, outputs: &str) -> Project {
    let scenario = format!(
        r#"
drain_within = "3s"
vars = {{ DESIGN = "{design}", SECURITY = "{security}" }}
servers.mail = {{ use = "smtp", hosts = ["smtp.example.com"] }}
nodes = [{{ role = "api", start = 'exec /usr/bin/python3 -S "$HERE/mailer.py"' }}]
inputs.orders = {{ http = "POST http://api:8000/orders", count = 3 }}
{outputs}"#
    );
    Project::of_program("mailer.py", &scenario)
}

/// Sweeps the step at which a mail takes effect.
fn sweep_mail(project: &Project, faults: &str, exit_code: i32) -> Vec<String> {
    project
        .aftermath(&["sweep", "app.toml", "--step", "DATA", "--faults", faults])
        .exits(exit_code);
    Vec::from_iter(findings(&project.records()))
}

fn payer(design: &str, python: &str) -> Project {
    let scenario = format!(
        r#"
drain_within = "3s"
vars.DESIGN = "{design}"
nodes = [{{ role = "api", start = '{python} "$HERE/payer.py"' }}]
inputs.orders = {{ http = "POST http://api:8000/orders", count = 3 }}
outputs.charges = {{ calls = "POST /v1/charges", key = ["metadata[order]"] }}

[servers.stripe]
use = "http"
hosts = ["api.stripe.com"]
routes."POST /v1/charges".reply = {{ id = "ch_{{call}}", object = "charge", status = "succeeded" }}

[outputs.orders]
sqlite = "app.db"
sql = "select * from orders where charge like 'ch_%' and status = 'succeeded'""#
    );
    Project::of_program("payer.py", &scenario)
}

#[test]
#[ignore = "gate"]
fn a_mail_that_comes_twice_differs_only_in_what_is_generated() {
    let output = "outputs.mails = { mails = '*', key = ['to'], guarantee = 'at-least-once' }";
    let project = mailer("marks-last", "none", output);
    sweep_mail(&project, "lost-reply,error-reply", 0);
    project.edit("app.toml", "at-least-once", "exactly-once");
    assert_eq!(sweep_mail(&project, "lost-reply", 1), ["DATA to mail1: duplicated mails"]);
}

#[test]
#[ignore = "gate"]
fn discovery_finds_a_lost_mail() {
    let found = sweep_mail(&mailer("marks-first", "none", ""), "error-reply", 1);
    assert_eq!(found, ["DATA to mail1: lost mails"]);
}

#[test]
#[ignore = "gate"]
#[cfg(not(feature = "https"))]
fn without_tls_the_errors_name_the_feature_and_the_wheel() {
    let output = "outputs.mails.mails = '*'";
    for project in [payer("keyed", "python3"), mailer("marks-last", "starttls", output)] {
        let error = project.aftermath(&["run", "app.toml"]).exits(2).stderr;
        assert!(error.contains("the feature `https`; install the wheel"), "{error}");
    }
}

#[cfg(feature = "https")]
mod wide {
    use super::*;
    use crate::support::finish;

    const FROM_PYPI: &str = "python3 -m venv venv && venv/bin/pip install --quiet stripe";

    const FROM_DEBIAN: &str = "apt-get download python3-stripe python3-requests python3-certifi \
        python3-urllib3 python3-chardet python3-charset-normalizer python3-idna python3-six && \
        for package in *.deb; do dpkg -x $package debian; done";

    /// The SDK repeats a failed call with its key, so only a crash shows that it has drawn that key.
    fn sweep_charges(install: &str, python: &str) {
        let project = payer("keyed", python);
        let mut shell = project.command("sh");
        shell.args(["-ec", install]);
        finish(shell).exits(0);
        let faults = "process-crash,lost-reply,lost-request,error-reply,overlap";
        project.aftermath(&["sweep", "app.toml", "--step", "charges", "--faults", faults]).exits(0);

        project.edit("app.toml", "keyed", "unkeyed");
        let sweep = ["sweep", "app.toml", "--step", "charges", "--faults", "process-crash"];
        project.aftermath(&sweep).exits(1);
        let found = Vec::from_iter(findings(&project.records()));
        assert_eq!(found, ["POST /v1/charges to stripe1: duplicated charges"]);
    }

    #[test]
    #[ignore = "wide"]
    fn the_sdk_of_stripe_from_pypi_needs_no_setting() {
        sweep_charges(FROM_PYPI, "venv=$HERE/venv; exec $venv/bin/python");
    }

    #[test]
    #[ignore = "wide"]
    fn the_sdk_of_stripe_from_debian_needs_no_setting() {
        let python = "PYTHONPATH=$HERE/debian/usr/lib/python3/dist-packages exec /usr/bin/python3";
        sweep_charges(FROM_DEBIAN, python);
    }

    /// `mailer.py` uses TLS 1.3 after STARTTLS, and TLS 1.2 on port 465.
    #[test]
    #[ignore = "wide"]
    fn encrypted_mail_has_the_steps_of_plain_mail() {
        for security in ["starttls", "tls"] {
            let project = mailer("marks-last", security, "outputs.mails.mails = '*'");
            assert_eq!(sweep_mail(&project, "lost-reply", 1), ["DATA to mail1: duplicated mails"]);
        }
    }

    #[test]
    #[ignore = "wide"]
    fn a_program_that_refuses_the_certificate_is_told_what_to_do() {
        let project = mailer("marks-last", "starttls", "outputs.mails.mails = '*'");
        let trusts_nobody = "starttls(context=ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT))";
        project.edit("mailer.py", "starttls(context=ssl.create_default_context())", trusts_nobody);
        let error = project.aftermath(&["run", "app.toml"]).exits(2).stderr;
        assert!(error.contains("has refused the certificate of a stand-in"), "{error}");
    }

    #[test]
    #[ignore = "wide"]
    fn a_program_that_leaves_after_the_handshake_is_told_too() {
        let project = mailer("marks-first", "starttls", "");
        let leaves = "create_default_context())\n        connection.close()";
        project.edit(
            "mailer.py",
            "starttls(context=ssl.create_default_context())",
            &format!("starttls(context=ssl.{leaves}"),
        );
        let error = project.aftermath(&["run", "app.toml"]).exits(2).stderr;
        assert!(error.contains("has left a stand-in after the handshake"), "{error}");
    }
}
