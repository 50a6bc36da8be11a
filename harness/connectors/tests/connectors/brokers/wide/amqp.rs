//! RabbitMQ, with pika as the application. The steps share one broker, which is slow to start.

use super::{Broker, ProcessGroup, Python, eventually, expect_backlog, rows};
use crate::brokers::{connect, message};
use crate::support::{LOGIN_ADVICE, assert_has};
use aftermath_connectors::{Connector, SendError};
use aftermath_core::application::{Channel, Destination, Message, Source};
use aftermath_core::servers::{Protocol, Server};
use std::process::Command;

fn queue(name: &str) -> Source {
    Source::Channel(Channel::Queue(name.to_string()))
}

fn send(amqp: &mut dyn Connector, queue: &str, message: &Message) -> Result<(), SendError> {
    amqp.send(&Destination::Channel(Channel::Queue(queue.to_string())), message)
}

#[test]
#[ignore = "needs RabbitMQ"]
fn rabbitmq_takes_inputs_and_shows_each_message_once_and_its_backlog() {
    let queues = [("orders", 1), ("paid", 1), ("large", 1)];
    let mut broker = Broker::new("rabbitmq", Protocol::Amqp, &queues);
    let _port_mapper = ProcessGroup::spawn(Command::new("epmd").args([
        "-address",
        "127.0.0.1",
        "-port",
        &broker.port_mapper(),
    ]));
    broker.restart();
    let amqp = &mut *connect(&broker.server);
    amqp.set_up().unwrap();
    let mut python = Python::new(&broker);
    python.run(
        "
import pika
channel = pika.BlockingConnection(pika.ConnectionParameters('127.0.0.1', port, heartbeat=0)).channel()
channel.confirm_delivery()",
    );

    counts_ready_and_unacknowledged_messages(&broker.server, &mut python);
    explains_what_it_cannot_do(&broker.server, &mut python);

    let large = "x".repeat(300_000);
    send(amqp, "large", &message("large", &large)).unwrap();
    assert_eq!(rows(amqp, &queue("large")), format!("value={large}"));

    let paid = queue("paid");
    send(amqp, "paid", &message("a", r#"{"n": 1}"#)).unwrap();
    assert_eq!(rows(amqp, &paid), "n=1");
    send(amqp, "paid", &message("b", "")).unwrap();
    assert_eq!(rows(amqp, &paid), "n=1, value=");
    let second_reader = rows(&mut *connect(&broker.server), &paid);
    assert_eq!(second_reader, "another connection holds messages of the queue `paid`");
    broker.restart();
    eventually("n=1, value=".to_string(), || rows(amqp, &paid));
}

fn counts_ready_and_unacknowledged_messages(server: &Server, python: &mut Python) {
    let amqp = &mut *connect(server);
    let headers = [("trace".to_string(), "7".to_string())].into();
    send(amqp, "orders", &Message { headers, ..message("orders-1", r#"{"n": 1}"#) }).unwrap();
    send(amqp, "orders", &message("orders-2", "2")).unwrap();
    python.run(
        "
taken, properties, body = channel.basic_get('orders')
assert (properties.message_id, properties.delivery_mode) == ('orders-1', 2)
assert (properties.content_type, properties.headers) == ('application/json', {'trace': '7'})
channel.queue_declare('its own', durable=True, arguments={'x-queue-type': 'quorum'})
channel.basic_publish('', 'its own', 'retry')",
    );
    let orders = "messages in `orders` that no consumer has acknowledged";
    let own = "messages in `its own` that no consumer has acknowledged";
    expect_backlog(amqp, &[], &[(orders, 2), (own, 1)]);
    python.run("channel.basic_ack(taken.delivery_tag)");
    expect_backlog(amqp, &[&queue("its own")], &[(orders, 1)]);
    let not_pending = vec!["ord*".to_string()];
    expect_backlog(&mut *connect(&Server { not_pending, ..server.clone() }), &[], &[(own, 1)]);
}

fn explains_what_it_cannot_do(server: &Server, python: &mut Python) {
    let amqp = &mut *connect(server);
    let missing = "the broker has no queue `typo`; add it to `queues` of the server";
    assert_eq!(
        send(amqp, "typo", &message("a", "1")),
        Err(SendError::NotDelivered(missing.into()))
    );
    assert!(rows(amqp, &queue("typo")).contains("no queue 'typo'"));
    python.run("channel.basic_consume('orders', print)");
    assert!(rows(amqp, &queue("orders")).contains("has a consumer"));
    let error = connect(&Server { password: "wrong".into(), ..server.clone() }).ping().unwrap_err();
    assert_has(&error, "ACCESS_REFUSED");
    assert_has(&error, LOGIN_ADVICE);
}
