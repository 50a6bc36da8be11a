use super::*;

fn get() -> Call {
    client("GET /jobs?token=secret HTTP/1.1\r\nHost: a\r\n\r\n", message("GET /jobs"))
}

#[test]
fn a_message_ends_with_its_body() {
    let name = "POST /orders/N/pay";
    let body = large_text();
    let head = "POST /orders/17/pay HTTP/1.1\r\nExpect: 100-continue\r\ncontent-LENGTH";
    let chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";
    check(&[
        client(format!("{head}: {}\r\n\r\n", body.len()), Partial),
        server("HTTP/1.1 100 Continue\r\n\r\n", Partial),
        client(body, message(name)),
        server(format!("{chunked}2;a=b\r\nok\r\n0\r\nSum: 1\r\n\r\n"), reply(name, Data)),
        client("HEAD http://user:secret@a/b HTTP/1.1\r\n\r\n", message("HEAD /b")),
        server("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", reply("HEAD /b", Data)),
        get(),
        server("HTTP/1.0 200 OK\r\n\r\n", reply("GET /jobs", Data)),
        server("a body that ends with the connection\r\n", Partial),
    ]);
}

#[test]
fn status_and_body_tell_the_content() {
    for (response, content) in [
        ("204 No Content\r\n\r\n", Empty),
        ("200 OK\r\nContent-Length: 3\r\n\r\n[]\n", Empty),
        ("200 OK\r\nContent-Length: 3\r\n\r\n[1]", Data),
        ("503 Busy\r\nContent-Length: 0\r\n\r\n", Error),
    ] {
        check(&[get(), server(format!("HTTP/1.1 {response}"), reply("GET /jobs", content))]);
    }
}

#[test]
fn a_server_may_answer_before_the_body() {
    check(&[
        client("PUT /a HTTP/1.1\r\nContent-Length: 2\r\n\r\n", Partial),
        server("HTTP/1.1 401 No\r\nContent-Length: 0\r\n\r\n", reply("PUT /a", Error)),
        client("{}", message("PUT /a")),
        get(),
        server("HTTP/1.1 204 No Content\r\n\r\n", reply("GET /jobs", Empty)),
    ]);
}

#[test]
fn an_operation_of_aws_replaces_the_path() {
    let request = "POST / HTTP/1.1\r\nX-Amz-Target: AmazonSQS.SendMessage\r\n\r\n";
    check(&[client(request, message("POST SendMessage"))]);
}

#[test]
fn nothing_is_named_after_an_upgrade() {
    check(&[
        get(),
        server("HTTP/1.1 101 Switching Protocols\r\n\r\n", reply("GET /jobs", Data)),
        client("GET / HTTP/1.1\r\n\r\n", Unknown),
    ]);
}

#[test]
fn calls_to_one_path_are_named_by_the_operation_in_their_body() {
    let long_path = format!("/{}", "services/".repeat(6));
    for (path, body, operation) in [
        ("/rpc", r#"{"id": 7, "method": "order.charge"}"#, "#order.charge"),
        ("/graphql", r#"{"query": "mutation …", "operationName": "Refund"}"#, "#Refund"),
        ("/rpc", r#"{"params": {"method": "card"}}"#, ""),
        ("/rpc", r#"{"action": "a whole sentence"}"#, ""),
        (&long_path, r#"{"method": "charge"}"#, ""),
    ] {
        let request =
            format!("POST {path} HTTP/1.1\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        check(&[client(request, message(&format!("POST {path}{operation}")))]);
    }
}
