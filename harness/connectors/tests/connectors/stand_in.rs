//! The stand-in for a third party's HTTP API, and the calls that are read from it.

use crate::support::{Folder, assert_has, await_that, shown};
use aftermath_connectors::{
    Connector, OrderedError, Skips, refused_keys, serve_stand_in, to_server,
};
use aftermath_core::application::Source;
use aftermath_core::servers::{Protocol, Route, Server, StandIn};
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::thread;

const HOST: &str = "127.0.0.1";

struct Bank {
    port: u16,
    connector: Box<dyn Connector>,
}

impl Bank {
    fn start(folder: &Folder, delay_ns: u64) -> Bank {
        Bank::start_as(folder, delay_ns, false)
    }

    fn start_as(folder: &Folder, delay_ns: u64, is_lenient: bool) -> Bank {
        let stand_in = StandIn {
            idempotency_header: Some("Idempotency-Key".to_string()),
            is_lenient,
            status: 201,
            reply: r#"{"id": {call}}"#.to_string(),
            delay_ns,
            routes: vec![route("* /refunds*", 404), route("POST /refunds/*/undo", 402)],
            ..StandIn::default()
        };
        let listener = TcpListener::bind((HOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let server =
            Server { protocol: Some(Protocol::StandIn), port, stand_in, ..Server::default() };
        let connector = to_server(HOST, &server, &folder.context());
        let own_folder = folder.path.join(HOST);
        fs::create_dir_all(&own_folder).unwrap();
        thread::spawn(move || serve_stand_in(vec![listener.into()], &own_folder, &server.stand_in));
        Bank { port, connector }
    }

    /// Sends requests on one connection, and returns all that is answered.
    fn ask(&self, requests: &str) -> String {
        let mut stream = TcpStream::connect((HOST, self.port)).unwrap();
        stream.write_all(requests.as_bytes()).unwrap();
        stream.shutdown(Shutdown::Write).unwrap();
        let mut responses = String::new();
        stream.read_to_string(&mut responses).unwrap();
        responses
    }

    fn calls(&mut self, pattern: &str) -> String {
        shown(&mut *self.connector, &Source::Calls(pattern.to_string()))
    }
}

fn route(pattern: &str, status: u16) -> Route {
    Route { pattern: pattern.to_string(), status, reply: "no {call}".to_string() }
}

fn charge(key: &str, n: u32) -> String {
    format!(
        "POST /charges HTTP/1.1\r\nidempotency-key: {key}\r\nContent-Length: 7\r\n\r\n{{\"n\":{n}}}"
    )
}

fn receipt(number: u32) -> String {
    let head = "HTTP/1.1 201 OK\r\nContent-Type: application/json\r\nContent-Length: 9";
    format!("{head}\r\n\r\n{{\"id\": {number}}}")
}

#[test]
fn a_repeated_key_has_no_effect_even_after_a_restart_with_a_torn_file() {
    let folder = Folder::new();
    let first = Bank::start(&folder, 0);
    let requests = [charge("a", 1), charge("a", 1), charge("", 2), charge("", 2)];
    assert_eq!(first.ask(&requests.concat()), [1, 1, 2, 3].map(receipt).concat());

    let file = File::options().append(true).open(folder.path.join(HOST).join("calls.jsonl"));
    file.unwrap().write_all(b"{\"method\":\"PO").unwrap();
    let mut second = Bank::start(&folder, 0);
    assert_eq!(second.ask(&(charge("a", 1) + &charge("b", 4))), [1, 4].map(receipt).concat());
    let calls = [(1, 1), (2, 2), (3, 2), (4, 4)];
    let rows = calls.map(|(call, n)| format!("#call={call} method=POST n={n} path=/charges"));
    assert_eq!(second.calls("POST /charges"), rows.join(" | "));
}

#[test]
fn pings_and_incomplete_requests_are_no_calls() {
    let folder = Folder::new();
    let mut bank = Bank::start(&folder, 0);
    bank.connector.ping().unwrap();
    assert_eq!(bank.ask(charge("a", 1).trim_end_matches('}')), "");
    assert_eq!(bank.ask("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n"), "");
    assert_eq!(bank.calls("*"), "");
}

#[test]
fn a_call_has_the_fields_of_its_query_and_form() {
    let folder = Folder::new();
    let mut bank = Bank::start(&folder, 0);
    let response = bank.ask(
        "PUT /mails/7?to=a%40b HTTP/1.1\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\
         Content-Type: application/x-www-form-urlencoded\r\n\r\na\r\nmethod=a+b\r\n0\r\n\r\n",
    );
    assert_eq!(response, format!("HTTP/1.1 100 Continue\r\n\r\n{}", receipt(1)));
    assert_has(bank.ask("GET /health HTTP/1.0\r\n\r\n"), "Connection: close");
    for pattern in ["PUT /mails/*", "/mails/7", "* /mails/*?to=*"] {
        assert_eq!(bank.calls(pattern), "#call=1 method=PUT method_2=a b path=/mails/7 to=a@b");
    }
    assert_eq!(bank.calls("POST *"), "");
}

#[test]
fn a_call_takes_effect_before_its_reply() {
    let folder = Folder::new();
    let mut bank = Bank::start(&folder, 3_600_000_000_000);
    let mut stream = TcpStream::connect((HOST, bank.port)).unwrap();
    stream.write_all(charge("a", 1).as_bytes()).unwrap();
    await_that(|| bank.calls("*") == "#call=1 method=POST n=1 path=/charges");
    stream.set_nonblocking(true).unwrap();
    assert_eq!(stream.read(&mut [0]).unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
    assert_has(bank.ask(&charge("a", 1)), "HTTP/1.1 409 ");
    assert!(refused_keys(&folder.path.join(HOST), "bank").unwrap()[0].was_in_flight);
}

#[test]
fn a_key_is_refused_with_another_request_unless_the_stand_in_is_lenient() {
    let folder = Folder::new();
    let mut bank = Bank::start(&folder, 0);
    bank.ask(&charge("a", 1));
    assert_has(bank.ask(&charge("a", 2)), "HTTP/1.1 422 ");
    assert_has(bank.ask(&charge("a", 1).replace("/charges", "/refunds")), "HTTP/1.1 422 ");
    assert_eq!(bank.ask("GET /charges/1 HTTP/1.1\r\nIdempotency-Key: a\r\n\r\n"), receipt(1));
    assert_eq!(bank.calls("*"), "#call=1 method=POST n=1 path=/charges");
    let refused = refused_keys(&folder.path.join(HOST), "bank").unwrap();
    let refused = refused.iter().map(|key| (key.call.as_str(), key.was_in_flight));
    assert_eq!(Vec::from_iter(refused), [("POST /charges", false), ("POST /refunds", false)]);

    assert_eq!(Bank::start_as(&folder, 0, true).ask(&charge("a", 2)), receipt(1));

    bank.ask("GET /customers HTTP/1.1\r\nIdempotency-Key: b\r\n\r\n");
    assert_eq!(bank.ask(&charge("b", 2)), receipt(3));
}

#[test]
fn a_retry_may_have_its_fields_in_another_order_and_another_boundary() {
    let folder = Folder::new();
    let bank = Bank::start(&folder, 0);
    let bodies = [
        ("json", [r#"{"a": 1, "b": 2}"#, r#"{"b":2,"a":1}"#]),
        ("x-www-form-urlencoded", ["a=1&b=2", "b=2&a=1"]),
        ("form-data", ["--x1\r\n\r\nfile\r\n--x1--", "--y2\r\n\r\nfile\r\n--y2--"]),
    ];
    for ((kind, attempts), number) in bodies.into_iter().zip(1..) {
        for body in attempts {
            let head =
                format!("POST / HTTP/1.1\r\nIdempotency-Key: {kind}\r\nContent-Type: {kind}");
            let request = format!("{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
            assert_eq!(bank.ask(&request), receipt(number), "{body}");
        }
    }
}

#[test]
fn an_ordered_error_hits_one_call_before_or_after_its_effect() {
    for (is_after_effect, status, calls) in [(false, 503, 0), (true, 504, 1)] {
        let folder = Folder::new();
        let mut bank = Bank::start(&folder, 0);
        let mut stream = TcpStream::connect((HOST, bank.port)).unwrap();
        let error = OrderedError::at(&folder.path.join(HOST), stream.local_addr().unwrap().port());
        error.give(is_after_effect).unwrap();
        stream.write_all(charge("a", 1).as_bytes()).unwrap();
        stream.shutdown(Shutdown::Write).unwrap();
        assert_has(std::io::read_to_string(stream).unwrap(), &format!("HTTP/1.1 {status} "));
        assert!(!error.is_open());
        assert_eq!(bank.calls("*").matches("#call").count(), calls);
        assert_eq!(bank.ask(&charge("a", 1)), receipt(1));
    }
}

#[test]
fn skipped_numbers_show_in_the_reply_and_in_the_row() {
    let folder = Folder::new();
    let mut bank = Bank::start(&folder, 0);
    bank.ask(&charge("a", 1));
    bank.connector.skip_sequences(&mut Skips::default()).unwrap();
    assert_has(bank.ask(&charge("b", 2)), r#"{"id": 1002}"#);
    let rows = "#call=1 method=POST n=1 path=/charges | #call=1002 method=POST n=2 path=/charges";
    assert_eq!(bank.calls("*"), rows);
}

#[test]
fn the_longest_route_that_matches_gives_the_reply() {
    let folder = Folder::new();
    let bank = Bank::start(&folder, 0);
    for (number, (path, status)) in (1..).zip([("/refunds/7/undo?a=1", 402), ("/refunds/7", 404)]) {
        let response = bank.ask(&format!("POST {path} HTTP/1.0\r\n\r\n"));
        assert!(response.starts_with(&format!("HTTP/1.1 {status} ")), "{response}");
        assert!(response.ends_with(&format!("no {number}")), "{response}");
    }
}
