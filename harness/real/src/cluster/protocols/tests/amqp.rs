use super::*;

fn frame(kind: u8, channel: u8, payload: &[u8]) -> Vec<u8> {
    [&[kind, 0, channel][..], &(payload.len() as u32).to_be_bytes(), payload, b"\xce"].concat()
}

/// Encodes a method on channel 1.
fn method(class: u8, method: u8, arguments: &[u8]) -> Vec<u8> {
    frame(1, 1, &[&[0, class, 0, method], arguments].concat())
}

/// Encodes a method of the class `basic` with its content.
fn with_content(number: u8, arguments: &[u8], body: &str) -> Vec<u8> {
    let header = [&[0, 60, 0, 0][..], &(body.len() as u64).to_be_bytes(), &[0, 0]].concat();
    let mut frames = [method(60, number, arguments), frame(2, 1, &header)].concat();
    for part in body.as_bytes().chunks(2 * KEPT) {
        frames.extend(frame(3, 1, part));
    }
    frames
}

fn publish(body: &str) -> Call {
    client(with_content(40, b"\0\0\0\x06orders\0", body), message("basic.publish orders"))
}

#[track_caller]
fn check_after_header(calls: impl IntoIterator<Item = Call>) {
    let mut all = vec![
        client(b"AMQP\0\0\x09\x01", message("connect")),
        server(frame(1, 0, &[0, 10, 0, 10]), reply("connect", Data)),
    ];
    all.extend(calls);
    check(&all);
}

#[test]
fn a_message_is_complete_with_its_content() {
    let event = b"\0\0\x06events\x06paid.7\0";
    check_after_header([
        publish(&large_text()),
        client(with_content(40, event, ""), message("basic.publish events/paid.N")),
        server(with_content(60, b"", "order"), message("basic.deliver")),
        client(method(60, 80, &[0; 9]), message("basic.ack")),
        server(frame(8, 0, b""), message("heartbeat")),
    ]);
}

#[test]
fn a_method_gets_a_reply_unless_it_has_no_wait() {
    let get = || client(method(60, 70, b"\0\0\x06orders\0"), message("basic.get orders"));
    check_after_header([
        client(method(50, 10, b"\0\0\x0camq.gen-aB_c\x10"), message("queue.declare amq.gen")),
        get(),
        server(method(60, 72, b"\0"), reply("basic.get orders", Empty)),
        get(),
        server(with_content(71, b"", "order"), reply("basic.get orders", Data)),
        get(),
        server(method(20, 40, b"\x01\x94"), reply("basic.get orders", Error)),
    ]);
}

#[test]
fn a_confirmation_is_the_reply_to_a_publication() {
    let name = "basic.publish orders";
    let tag = |number, multiple| [0, 0, 0, 0, 0, 0, 0, number, multiple];
    check_after_header([
        publish("before"),
        client(method(85, 10, b"\0"), message("confirm.select")),
        server(method(85, 11, b""), reply("confirm.select", Data)),
        publish("1"),
        publish("2"),
        publish("3"),
        server(method(60, 80, &tag(2, 1)), reply(name, Data)),
        server(method(60, 80, &tag(1, 0)), Partial),
        server(method(60, 120, &tag(3, 0)), reply(name, Error)),
    ]);
}
