//! Which `Host` a request has, after a program has refused one.

use crate::http::{HOST, post};
use crate::support::{Folder, message};
use aftermath_connectors::SendError::{self, Rejected, Unknown};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener};
use std::thread;

/// In place of a status, the program closes the connection.
const NO_ANSWER: u16 = 0;

/// Sends messages to a program that gives these statuses in turn, and then stops listening. Returns
/// their outcomes, and the method and host of each request.
fn send(messages: usize, statuses: &'static [u16]) -> (Vec<Result<(), SendError>>, String) {
    send_with("Location: http://api/\r\n\r\n", messages, statuses)
}

/// The end of a response whose body blames the host.
const BAD_HOST: &str = "\r\nbad Host";

/// As [`send`], with these headers and this body in each response.
fn send_with(
    rest: &'static str,
    messages: usize,
    statuses: &'static [u16],
) -> (Vec<Result<(), SendError>>, String) {
    let listener = TcpListener::bind((HOST, 0)).unwrap();
    let destination = post(listener.local_addr().unwrap().port());
    let server = thread::spawn(move || {
        let mut listener = Some(listener);
        let mut requests = Vec::new();
        for (index, &status) in statuses.iter().enumerate() {
            let (mut stream, _) = listener.as_ref().unwrap().accept().unwrap();
            listener.take_if(|_| index + 1 == statuses.len());
            if status != NO_ANSWER {
                write!(stream, "HTTP/1.1 {status} X\r\n{rest}").unwrap();
            }
            stream.shutdown(Shutdown::Write).unwrap();
            let mut request = String::new();
            stream.read_to_string(&mut request).unwrap();
            let host = if request.contains("Host: api\r\n") { "url" } else { "node" };
            requests.push(format!("{} {host}", request.split(' ').next().unwrap()));
        }
        requests.join(", ")
    });
    let mut connector = Folder::new().input(&[HOST], &destination);
    let outcomes = (0..messages).map(|_| connector.send(&destination, &message(""))).collect();
    (outcomes, server.join().unwrap())
}

fn rejected(status: u16) -> Result<(), SendError> {
    Err(Rejected(format!("HTTP status {status}")))
}

#[test]
fn a_request_that_is_refused_for_both_hosts_decides_nothing() {
    // This program takes only the host of the URL, and knows no such first order.
    let (outcomes, requests) = send(2, &[404, 404, 400, 400, 200]);
    assert_eq!(outcomes, [rejected(404), Ok(())]);
    assert_eq!(requests, "POST url, HEAD url, HEAD node, POST node, POST url");

    // This one takes only the name of its node, and knows no `HEAD`.
    let (outcomes, requests) = send_with(BAD_HOST, 3, &[400, 501, 404, 400, 501, 200, 200]);
    assert_eq!(outcomes, [Err(Rejected("HTTP status 404: bad Host".into())), Ok(()), Ok(())]);
    assert_eq!(requests, "POST url, HEAD url, POST node, POST url, HEAD url, POST node, POST node");
}

#[test]
fn equal_refusals_leave_the_choice_of_the_host_to_the_probes() {
    let (outcomes, requests) = send(2, &[400, 400, 405, 400, 200]);
    assert_eq!(outcomes, [rejected(400), Ok(())]);
    assert_eq!(requests, "POST url, HEAD url, HEAD node, POST node, POST node");
}

#[test]
fn a_redirect_to_the_host_of_the_url_acknowledges_nothing() {
    for header in [
        "Location: http://api/\r\n\r\n",
        "Location: https://API:8443/orders\r\n\r\n",
        "Location: //api?from=node\r\n\r\n",
    ] {
        let (outcomes, requests) = send_with(header, 2, &[404, 404, 301, 301, 200]);
        assert_eq!(outcomes, [rejected(404), Ok(())]);
        assert_eq!(requests, "POST url, HEAD url, HEAD node, POST node, POST url");
    }
}

#[test]
fn a_failure_of_the_server_does_not_choose_the_host() {
    let (outcomes, requests) = send(2, &[404, 404, 503, 503, 200]);
    assert!(matches!(outcomes[..], [Err(Unknown(_)), Ok(())]), "{outcomes:?}");
    assert_eq!(requests, "POST url, HEAD url, HEAD node, POST node, POST url");
}

#[test]
fn a_program_without_head_gets_a_refused_request_again_only_if_it_blames_the_host() {
    let (outcomes, requests) = send(2, &[403, 501, 200]);
    assert_eq!(outcomes, [rejected(403), Ok(())]);
    assert_eq!(requests, "POST url, HEAD url, POST url");

    let (outcomes, requests) = send_with(BAD_HOST, 2, &[403, NO_ANSWER, 405, 200]);
    assert_eq!(outcomes, [Err(Rejected("HTTP status 403: bad Host".into())), Ok(())]);
    assert_eq!(requests, "POST url, HEAD url, HEAD url, POST url");

    let (outcomes, requests) = send_with(BAD_HOST, 1, &[400, NO_ANSWER, NO_ANSWER, 200]);
    assert_eq!(outcomes, [Ok(())]);
    assert_eq!(requests, "POST url, HEAD url, HEAD url, POST node");
}

#[test]
fn a_crash_during_a_probe_leaves_the_outcome_of_the_request_unknown() {
    let (outcomes, requests) = send(1, &[403, NO_ANSWER]);
    assert!(matches!(outcomes[..], [Err(Unknown(_))]), "{outcomes:?}");
    assert_eq!(requests, "POST url, HEAD url");
}
