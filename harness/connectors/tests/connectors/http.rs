//! HTTP inputs and outputs, against scripted servers.

use crate::support::{Folder, assert_has, cells, message};
use aftermath_connectors::SendError::{self, Conflict, NotDelivered, Rejected, Unknown};
use aftermath_core::application::{Destination, Source};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener};
use std::thread::{self, JoinHandle};
use std::time::Duration;

pub const HOST: &str = "127.0.0.1";

/// Answers one connection, and returns the port and a handle for the request.
pub fn answer(response: &str) -> (u16, JoinHandle<String>) {
    let listener = TcpListener::bind((HOST, 0)).unwrap();
    let port = listener.local_addr().unwrap().port();
    let response = response.to_string();
    let server = thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        stream.write_all(response.as_bytes()).unwrap();
        stream.shutdown(Shutdown::Write).unwrap();
        let mut request = String::new();
        stream.read_to_string(&mut request).unwrap();
        request
    });
    (port, server)
}

pub fn post(port: u16) -> Destination {
    Destination::Http { method: "POST".to_string(), authority: "api".to_string(), port }
}

fn outcome_of(response: &str) -> Result<(), SendError> {
    let destination = post(answer(response).0);
    // The server answers only once, so the client must not ask it which host it takes.
    let mut request = message("{}");
    request.headers.insert("Host".to_string(), "api".to_string());
    Folder::new().input(&[HOST], &destination).send(&destination, &request)
}

#[test]
fn the_status_decides_the_outcome() {
    for status in [200, 202, 204, 303] {
        assert_eq!(outcome_of(&format!("HTTP/1.0 {status} X\r\n\r\n")), Ok(()));
    }
    let moved = outcome_of("HTTP/1.0 307 X\r\n\r\n");
    assert_eq!(moved, Err(NotDelivered("HTTP status 307".to_string())));
    for status in [400, 404, 409, 408, 425, 429, 500, 503] {
        let text = format!("HTTP status {status}: no such shop");
        let expected = match status {
            400 | 404 => Rejected(text),
            409 => Conflict(text),
            _ => Unknown(text),
        };
        let response = format!("HTTP/1.1 100 X\r\n\r\nHTTP/1.1 {status} X\r\n\r\nno such\nshop\n");
        assert_eq!(outcome_of(&response), Err(expected));
    }
}

#[test]
fn a_response_that_is_cut_off_acknowledges_nothing() {
    for response in [
        "",
        "HTTP/1.1 200 OK\r\n",
        "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nok",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n",
    ] {
        let expected = Unknown("the connection was closed before the reply".to_string());
        assert_eq!(outcome_of(response), Err(expected), "{response}");
    }
}

#[test]
fn a_server_that_never_answers_leaves_the_outcome_unknown() {
    let listener = TcpListener::bind((HOST, 0)).unwrap();
    let destination = post(listener.local_addr().unwrap().port());
    let mut folder = Folder::new();
    folder.timeout = Duration::from_millis(50);
    let outcome = folder.input(&[HOST], &destination).send(&destination, &message(""));
    assert!(matches!(outcome, Err(Unknown(_))), "{outcome:?}");
}

#[test]
fn a_refused_request_is_not_delivered_and_the_next_node_gets_the_next_one() {
    let (port, server) = answer("HTTP/1.1 204 X\r\n\r\n");
    let mut connector = Folder::new().input(&["127.0.0.2", HOST], &post(port));
    let mut order = message("é");
    order.path = "/a b/%2F?n=1".to_string();
    order.headers.insert("Idempotency-Key".to_string(), "k".to_string());
    let Err(NotDelivered(text)) = connector.send(&post(port), &order) else { panic!("delivered") };
    assert_has(text, &format!("cannot connect to 127.0.0.2:{port}"));
    assert_eq!(connector.send(&post(port), &order), Ok(()));
    let expected = "POST /a%20b/%2F?n=1 HTTP/1.1\r\nHost: api\r\nIdempotency-Key: k\r\n\
         Content-Length: 2\r\nConnection: close\r\n\r\né";
    assert_eq!(server.join().unwrap(), expected);

    order.headers.insert("Note".to_string(), "two\r\nlines".to_string());
    assert!(matches!(connector.send(&post(port), &order), Err(Rejected(_))));
}

#[test]
fn a_ping_sends_nothing() {
    let (port, server) = answer("");
    Folder::new().input(&["127.0.0.2", HOST], &post(port)).ping().unwrap();
    assert_eq!(server.join().unwrap(), "");
}

#[test]
fn an_output_is_the_body_of_a_successful_response() {
    for (response, rows) in [
        (
            "HTTP/1.1 200 OK\r\ntransfer-encoding: Chunked\r\n\r\n3\r\n[{\"\r\n6\r\nn\":1}]\r\n0\r\n\r\n",
            "n=1",
        ),
        ("HTTP/1.0 200 OK\r\n\r\n{\"n\":1}\n{\"n\":2}\n", "n=1 | n=2"),
        ("HTTP/1.0 200 OK\r\n\r\n{\"count\":2,\"results\":[{\"n\":1},{\"n\":2}]}", "n=1 | n=2"),
        ("HTTP/1.1 302 Found\r\nContent-Length: 0\r\n\r\n", "error: HTTP status 302"),
    ] {
        let source = Source::Http {
            authority: "api".to_string(),
            port: answer(response).0,
            path: "/".to_string(),
        };
        assert_eq!(Folder::new().read(&[HOST], &source), rows);
    }
}

/// Reads an output whose server gives these responses in turn. Returns its rows, with the reason
/// why some are missing, and the requested paths.
fn read_pages(responses: &[&str]) -> (String, Vec<String>) {
    let listener = TcpListener::bind((HOST, 0)).unwrap();
    let source = Source::Http {
        authority: "api".to_string(),
        port: listener.local_addr().unwrap().port(),
        path: "/o".into(),
    };
    let responses: Vec<String> = responses.iter().map(ToString::to_string).collect();
    let server = thread::spawn(move || {
        let serve = |response: String| {
            let (mut stream, _) = listener.accept().unwrap();
            let end_of_head = if response.starts_with("Link") { "" } else { "\r\n" };
            write!(stream, "HTTP/1.0 200 OK\r\n{end_of_head}{response}").unwrap();
            stream.shutdown(Shutdown::Write).unwrap();
            let mut request = String::new();
            stream.read_to_string(&mut request).unwrap();
            request.split(' ').nth(1).unwrap().to_string()
        };
        responses.into_iter().map(serve).collect()
    });
    let reading = Folder::new().output(&[HOST], &source).read_whole(&source).unwrap();
    let parts: Vec<String> = reading.rows.iter().map(cells).chain(reading.omission).collect();
    (parts.join(" | "), server.join().unwrap())
}

#[test]
fn the_fields_beside_a_list_are_one_more_row() {
    for (response, rows) in [
        (r#"{"balance": 7, "entries": [{"n": 1}]}"#, "n=1 | $.balance=7"),
        (r#"{"data": [{"n": 1}], "errors": []}"#, "n=1"),
        (r#"{"data": [], "errors": []}"#, ""),
        (r#"{"count": 1, "next": null, "results": [{"n": 1}]}"#, "n=1"),
        (r#"{"meta": {"total": 2, "pages": 1}, "results": [{"n": 1}]}"#, "n=1 | $.meta.total=2"),
        (r#"{"next": 5}"#, "next=5"),
    ] {
        assert_eq!(read_pages(&[response]).0, rows, "{response}");
    }
}

#[test]
fn links_to_further_pages_are_followed() {
    let (rows, paths) = read_pages(&[
        r#"{"count": 3, "next": "https://shop.example/o?page=2", "results": [{"n": 1}]}"#,
        r#"{"_links": {"next": {"href": "?page=3"}}, "results": [{"n": 2}]}"#,
        r#"{"count": 3, "next": null, "results": [{"n": 3}]}"#,
    ]);
    assert_eq!(rows, "n=1 | n=2 | n=3");
    assert_eq!(paths, ["/o", "/o?page=2", "/o?page=3"]);
    let first = "Link: </o?p=1>; rel=\"prev\", </o?p=2>; rel=\"next\"\r\n\r\n[{\"n\": 1}]";
    let (rows, paths) = read_pages(&[first, r#"[{"n": 2}]"#]);
    assert_eq!((&*rows, &*paths[1]), ("n=1 | n=2", "/o?p=2"));
}

#[test]
fn a_page_that_cannot_be_followed_says_so() {
    for field in [r#""next_cursor": "a1""#, r#""has_more": true"#] {
        let (rows, _) = read_pages(&[&format!(r#"{{{field}, "data": [{{"n": 1}}]}}"#)]);
        assert_eq!(rows, "n=1 | is one page of several, and has no link to the next");
    }
    let last = r#"{"next_cursor": "a1", "has_more": false, "data": [{"n": 1}]}"#;
    assert_eq!(read_pages(&[last]).0, "n=1");
    let stuck = r#"{"next": "/o?page=2", "data": [{"n": 1}]}"#;
    assert_eq!(read_pages(&[stuck, stuck]).0, "n=1 | has pages that never end, as at /o?page=2");
}
