//! The import from a server: what it sends, how it waits for metrics, and what it does if the server
//! is not a JobManager.

use super::cluster::{Cluster, SECRET, Server, response};
use super::{Import, orders};
use crate::support::aftermath;

#[test]
fn a_server_gets_only_get_requests_and_gives_the_scenario_of_its_folder() {
    let cluster = Cluster::recorded("clicks");
    let of_folder = Import::of(&cluster, &[]);
    let server =
        Server::start(move |target| cluster.answer(target.strip_prefix("/proxy").unwrap()));
    let url = format!("http://ops:{SECRET}@{}/proxy/#/overview", server.address);
    assert_eq!(Import::from(&url, &[]).has(&[]).scenario, of_folder.scenario);
    for request in server.requests() {
        assert!(request.contains("Basic b3BzOmh1bnRlcjI="), "{request}");
    }
}

/// The first read finds no metrics, and the next two find those of the job's first seconds.
#[test]
fn metrics_are_read_until_the_jobmanager_has_fetched_recent_ones() {
    let recent = orders();
    let expected = Import::of(&recent, &[]).scenario;
    let mut missing = recent.clone();
    let mut old = recent.clone();
    for vertex in 0..3 {
        missing.metrics(vertex).clear();
        old.set_metric(vertex, "TimeMs", 1_000.0);
        old.set_metric(vertex, "PerSecond", 10.0);
    }
    Import::of(&old, &[]).says("metrics were more than 30 s old");
    let mut lists = 0;
    let server = Server::start(move |target| {
        lists += usize::from(target.ends_with("/metrics"));
        match lists {
            0..=3 => missing.answer(target),
            4..=9 => old.answer(target),
            _ => recent.answer(target),
        }
    });
    assert_eq!(Import::from(&server.url(), &[]).scenario, expected);
}

#[test]
fn a_job_without_checkpoints_is_named_as_such() {
    let mut cluster = orders();
    cluster.0.retain(|request, _| !request.contains("checkpoints"));
    let server = Server::start(move |target| cluster.answer(target));
    Import::from(&server.url(), &[]).fails("the job takes no checkpoints");
}

#[test]
fn a_redirect_is_not_followed() {
    let other = Server::start(|target| orders().answer(target));
    let status = format!("307 Temporary Redirect\r\nLocation: {}/config", other.url());
    let server = Server::start(move |_| response(&status, ""));
    Import::from(&server.url(), &[]).fails("follows no redirect");
    assert_eq!(server.requests().len(), 1);
    assert_eq!(other.requests().len(), 0);
}

#[test]
fn a_server_that_is_no_jobmanager_is_named_without_the_password() {
    for (answer, message) in [
        (response("200 OK", "<html>"), "is not Flink's: not JSON"),
        (response("200 OK", &format!("\"{SECRET}\"")), "is not Flink's: unexpected value"),
        (response("200 OK", "{}"), "missing field `flink-version`"),
        (response("200 OK", &" ".repeat(33 << 20)), "larger than 32 MiB"),
        (response("404 Not Found", ""), "the JobManager's web interface"),
        (response("401 Unauthorized", ""), "USER:PASSWORD"),
        ("SSH-2.0-OpenSSH\r\n\r\n".to_string(), "does not answer in HTTP"),
        (String::new(), "cannot reach the JobManager"),
    ] {
        let server = Server::start(move |_| answer.clone());
        let url = format!("http://ops:{SECRET}@{}/{SECRET}", server.address);
        Import::from(&url, &[]).fails(message).complains(&server.url());
    }
}

#[test]
fn a_mistyped_url_is_neither_used_nor_printed() {
    let server = Server::start(|target| orders().answer(target));
    let address = &server.address;
    for url in [format!("ops:{SECRET}@{address}"), format!("http://{address}?token={SECRET}")] {
        Import::from(&url, &[]).fails("write http://HOST:PORT");
    }
    let ran = aftermath(&["init", "kafka-streams", "--from", &server.url()]).exits(2);
    ran.complains("reads a file, and no URL");
    #[cfg(not(feature = "https"))]
    Import::from(&format!("https://ops:{SECRET}@{address}"), &[]).fails("--features https");
    assert_eq!(server.requests().len(), 0);
}
