use super::super::PIECE;
use super::*;

#[test]
fn other_protocols_are_unknown() {
    let zookeeper = [&[0, 0, 0, 45][..], &[0; 45]].concat();
    for first in [
        client(b"\x16\x03\x01\x02\0\x01", Unknown),
        client("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", Unknown),
        client(b"AMQP\0\x01\0\0", Unknown),
        client("{\"pay\": 7}\n", Unknown),
        client("pay 7\n", Unknown),
        client(zookeeper, Unknown),
        server("220 mail ready\r\n", Unknown),
    ] {
        check(&[first, client("PING\r\n", Unknown)]);
    }
    check(&[client("hello", Partial), server("world", Unknown)]);
}

#[test]
fn a_stream_that_stops_making_sense_stays_unknown() {
    check(&[
        client("PING\r\n", message("PING")),
        server("what?\r\n", Unknown),
        server("+PONG\r\n", Unknown),
    ]);
}

#[test]
fn random_bytes_have_no_name() {
    let mut random = Random(1);
    for _ in 0..2000 {
        let bytes: Vec<u8> = (0..200).map(|_| random.below(256) as u8).collect();
        for direction in [ToServer, ToClient] {
            let meaning = Conversation::default().observe(direction, &bytes);
            assert!(matches!(meaning, Unknown | Partial), "{bytes:?}");
        }
    }
}

#[test]
fn endless_bodies_and_lines_are_not_kept() {
    let piece = vec![b'x'; PIECE];
    for (start, meaning) in [("*2\r\n$3\r\nSET\r\n$500000000\r\n", Partial), ("GET /", Unknown)] {
        let mut conversation = Conversation::default();
        conversation.observe(ToServer, start.as_bytes());
        for _ in 0..10 {
            assert_eq!(conversation.observe(ToServer, &piece), meaning);
            assert!(conversation.to_server.unread().len() <= KEPT);
        }
    }
}
