use super::*;

#[track_caller]
fn check_after_login(calls: impl IntoIterator<Item = Call>) {
    let mut all = vec![
        server("INFO {}\r\n", message("INFO")),
        client("CONNECT {\"pass\":\"secret\"}\r\nPING\r\n", message("connect")).indivisible(),
        server("+OK\r\nPONG\r\n", reply("connect", Data)),
    ];
    all.extend(calls);
    check(&all);
}

/// Encodes a delivery that has only a status.
fn status(inbox: &str, status: u16) -> String {
    format!("HMSG {inbox} 1 16 16\r\nNATS/1.0 {status}\r\n\r\n\r\n")
}

#[test]
fn messages_are_named_by_their_subjects() {
    let body = large_text();
    check_after_login([
        client("SUB orders.* 1\r\n", message("SUB orders.*")),
        client(format!("PUB orders.7 {}\r\n{body}\r\n", body.len()), message("PUB orders.N")),
        server("MSG orders.7 1 _INBOX.a_b 6\r\nPING\r\n\r\n", message("MSG orders.N")),
        client("HPUB _INBOX.a_b 12 12\r\nNATS/1.0\r\n\r\n\r\n", message("PUB _INBOX")),
        server("PING\r\n", message("PING")),
    ]);
}

#[test]
fn replies_find_their_requests_through_inboxes() {
    check_after_login([
        client("PUB pay _INBOX.a 0\r\n\r\n", message("PUB pay")),
        client("PUB ship _INBOX.b 0\r\n\r\n", message("PUB ship")),
        client("PUB orders _INBOX.c 0\r\n\r\n", message("PUB orders")),
        server(status("_INBOX.b", 503), reply("PUB ship", Error)),
        server("MSG _INBOX.c 1 12\r\n{\"error\":{}}\r\n", reply("PUB orders", Error)),
        server("MSG _INBOX.a 1 2\r\nok\r\n", reply("PUB pay", Data)),
    ]);
}

#[test]
fn jetstream_is_named_by_its_streams() {
    let pull = "CONSUMER.MSG.NEXT ORDERS";
    let ack = "$JS.ACK.ORDERS.worker.1.2.2.1700.0";
    let newer_ack = "$JS.ACK.domain.account.ORDERS.worker.1.2.2.1700.0.token";
    check_after_login([
        client("PUB $JS.API.CONSUMER.MSG.NEXT.ORDERS.worker _INBOX.a 1\r\n2\r\n", message(pull)),
        server(format!("MSG orders.7 1 {ack} 0\r\n\r\n"), message("MSG orders.N")),
        client(format!("PUB {ack} 0\r\n\r\n"), message("ACK ORDERS")),
        client(format!("PUB {newer_ack} 4\r\n-NAK\r\n"), message("NAK ORDERS")),
        server(status("_INBOX.a", 100), message("heartbeat")),
        server(status("_INBOX.a", 408), reply(pull, Empty)),
    ]);
}
