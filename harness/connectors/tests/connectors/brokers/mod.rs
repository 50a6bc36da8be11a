//! The connectors to brokers. The tests here use scripted servers, and those in `wide` real ones.

mod wide;

use aftermath_connectors::{Connector, Context, SendError, to_server};
use aftermath_core::application::{Channel, Destination, Message, Source};
use aftermath_core::servers::{Protocol, Server};
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::thread;
use std::time::Duration;

fn connect(server: &Server) -> Box<dyn Connector> {
    let context = Context {
        nodes_folder: PathBuf::new(),
        mounts: Vec::new(),
        shared_folder: PathBuf::new(),
        timeout: Duration::from_secs(30),
    };
    to_server("127.0.0.1", server, &context)
}

fn message(id: &str, body: &str) -> Message {
    Message { id: id.to_string(), body: body.to_string(), ..Message::default() }
}

/// Each protocol with a channel that it has.
fn channels() -> [(Protocol, Channel); 3] {
    [
        (Protocol::Kafka, Channel::Topic("orders".to_string())),
        (Protocol::Amqp, Channel::Queue("orders".to_string())),
        (Protocol::Nats, Channel::Stream("orders".to_string())),
    ]
}

/// A connector to a server that runs each script for one connection, in their order.
fn scripted(protocol: Protocol, scripts: Vec<fn(TcpStream)>) -> Box<dyn Connector> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for script in scripts {
            script(listener.accept().unwrap().0);
        }
    });
    connect(&Server { protocol: Some(protocol), port, ..Server::default() })
}

/// Acts as a NATS server that answers requests with these bodies, reads one more line or the end of
/// the connection, and closes it.
fn answer_as_nats(mut stream: TcpStream, answers: &[&str]) {
    stream.write_all(b"INFO {\"client_id\":1,\"max_payload\":100}\r\n").unwrap();
    let lines = BufReader::new(stream.try_clone().unwrap()).lines().map_while(Result::ok);
    let mut requests = lines.filter(|line| line.starts_with("PUB ") || line.starts_with("HPUB "));
    for answer in answers {
        let request = requests.next().unwrap();
        let reply_to = request.split(' ').nth(2).unwrap();
        write!(stream, "PING\r\nMSG {reply_to} 1 {}\r\n{answer}\r\n", answer.len()).unwrap();
    }
    requests.next();
}

fn send_to_nats(connector: &mut dyn Connector, message: &Message) -> Result<(), SendError> {
    connector.send(&Destination::Channel(Channel::Stream("orders".to_string())), message)
}

#[test]
fn a_server_of_another_protocol_gets_no_message_and_shows_no_rows() {
    fn answer_as_http(mut stream: TcpStream) {
        stream.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n").unwrap();
    }
    for (protocol, channel) in channels() {
        let mut connector = scripted(protocol, vec![answer_as_http; 3]);
        let outcome = connector.send(&Destination::Channel(channel.clone()), &message("a", "1"));
        assert!(matches!(outcome, Err(SendError::NotDelivered(_))), "{protocol:?}: {outcome:?}");
        assert!(connector.read(&Source::Channel(channel)).is_err(), "{protocol:?}");
        assert!(connector.holdings(&[]).is_err(), "{protocol:?}");
    }
}

#[test]
fn a_message_without_an_answer_is_unknown_and_is_not_sent_again() {
    let mut connector = scripted(
        Protocol::Nats,
        vec![|stream| answer_as_nats(stream, &["{}"]), |stream| {
            answer_as_nats(stream, &["{}", r#"{"stream":"orders"}"#]);
        }],
    );
    let outcome = send_to_nats(&mut *connector, &message("a", "1"));
    assert!(matches!(outcome, Err(SendError::Unknown(_))), "{outcome:?}");
}

#[test]
fn a_connection_that_was_closed_while_idle_is_replaced_before_a_message_is_sent() {
    fn take_one_message(stream: TcpStream) {
        answer_as_nats(stream, &["{}", r#"{"stream":"orders"}"#]);
    }
    let mut connector = scripted(Protocol::Nats, vec![take_one_message; 2]);
    assert_eq!(send_to_nats(&mut *connector, &message("a", "1")), Ok(()));
    assert_eq!(send_to_nats(&mut *connector, &message("b", "2")), Ok(()));
}

#[test]
fn nats_rejects_what_it_cannot_frame_or_store() {
    let mut connector = scripted(Protocol::Nats, vec![|stream| answer_as_nats(stream, &["{}"])]);
    for message in [message("two\r\nlines", "1"), message("large", &"x".repeat(100))] {
        let outcome = send_to_nats(&mut *connector, &message);
        assert!(matches!(outcome, Err(SendError::Rejected(_))), "{outcome:?}");
    }
}
