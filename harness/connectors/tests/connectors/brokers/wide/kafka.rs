//! Kafka, with librdkafka as the application. The steps share one broker, which is slow to start.

use super::{Broker, Python, eventually, expect_backlog, rows};
use crate::brokers::{connect, message};
use aftermath_connectors::{Connector, SendError};
use aftermath_core::application::{Channel, Destination, Message, Source};
use aftermath_core::servers::{Protocol, Server};

const PRELUDE: &str = "
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
base = {'bootstrap.servers': f'127.0.0.1:{port}', 'broker.address.family': 'v4', 'log_level': 0}
admin = AdminClient(base)
def write(producer, topic, value, key=None):
    producer.produce(topic, value, key)
    assert producer.flush(60) == 0
def member(group, topic, protocol='classic'):
    consumer = Consumer({**base, 'group.id': group, 'group.protocol': protocol,
                         'enable.auto.commit': False, 'auto.offset.reset': 'earliest'})
    consumer.subscribe([topic])
    return consumer, consumer.poll(60)
";

fn topic(name: &str) -> Source {
    Source::Channel(Channel::Topic(name.to_string()))
}

fn send(kafka: &mut dyn Connector, topic: &str, message: &Message) -> Result<(), SendError> {
    kafka.send(&Destination::Channel(Channel::Topic(topic.to_string())), message)
}

#[test]
#[ignore = "needs Kafka"]
fn kafka_takes_inputs_and_shows_committed_records_and_lag() {
    let topics = [("turns", 2), ("ours", 7), ("theirs", 7), ("totals", 1), ("large", 1)];
    let mut broker = Broker::new("kafka", Protocol::Kafka, &topics);
    broker.restart();
    let kafka = &mut *connect(&broker.server);
    kafka.set_up().unwrap();
    let mut python = Python::new(&broker);
    python.run(PRELUDE);

    partitions_as_other_clients_do(kafka, &mut python);
    explains_what_it_cannot_do(kafka, &mut python);
    reads_more_than_one_fetch_returns(kafka, &mut python);
    follows_transactions(kafka, &mut python);
    counts_lag(&broker.server, &mut python);

    drop(python);
    let before = rows(kafka, &topic("totals"));
    broker.restart();
    eventually(before, || rows(kafka, &topic("totals")));
}

fn partitions_as_other_clients_do(kafka: &mut dyn Connector, python: &mut Python) {
    for id in ["a", "b", "b", "c"] {
        send(kafka, "turns", &message(id, id)).unwrap();
    }
    assert_eq!(rows(kafka, &topic("turns")), "value=a, value=c, value=b, value=b");

    // This partitioner of librdkafka is that of the Java client. The keys have all lengths modulo 4.
    python.run("java = Producer({**base, 'partitioner': 'murmur2_random'})");
    for length in 0..14 {
        let key: String = "customer-é-0123".chars().take(length).collect();
        let headers = [("trace".to_string(), "7".to_string())].into();
        send(kafka, "ours", &Message { key: Some(key.clone()), headers, ..message(&key, "1") })
            .unwrap();
        python.run(&format!("write(java, 'theirs', '1', '{key}')"));
    }
    assert_eq!(rows(kafka, &topic("ours")), rows(kafka, &topic("theirs")));
    python.run(
        "
reader = Consumer({**base, 'group.id': 'unused', 'enable.auto.commit': False, 'check.crcs': True})
reader.assign([TopicPartition('ours', partition, 0) for partition in range(7)])
assert reader.poll(60).headers() == [('trace', b'7')]
reader.close()",
    );
}

fn explains_what_it_cannot_do(kafka: &mut dyn Connector, python: &mut Python) {
    let missing = "Kafka has no topic `typo`; add it to `topics` of the server";
    assert_eq!(
        send(kafka, "typo", &message("a", "1")),
        Err(SendError::NotDelivered(missing.into()))
    );
    assert_eq!(rows(kafka, &topic("typo")), missing);
    let outcome = send(kafka, "large", &message("a", &"x".repeat(1_100_000)));
    assert!(matches!(outcome, Err(SendError::Rejected(_))), "{outcome:?}");

    // The broker compresses with Java's libraries, and keeps the batches of librdkafka as they are.
    python.run(
        "
for codec in 'gzip', 'snappy', 'lz4', 'zstd':
    for name, by_broker, by_client in (codec, codec, 'none'), (codec + '-sent', 'producer', codec):
        admin.create_topics([NewTopic(name, 1, config={'compression.type': by_broker})])[name].result()
        write(Producer({**base, 'compression.type': by_client}), name, 'x' * 500)",
    );
    for codec in ["gzip", "snappy", "lz4", "zstd"] {
        for name in [codec, &format!("{codec}-sent")] {
            assert_eq!(rows(kafka, &topic(name)), format!("value={}", "x".repeat(500)));
        }
    }
}

fn reads_more_than_one_fetch_returns(kafka: &mut dyn Connector, python: &mut Python) {
    python.run("for _ in range(3): write(java, 'large', 'x' * 600_000)");
    assert_eq!(kafka.read(&topic("large")).unwrap().len(), 3);
    python.run(
        "for done in admin.delete_records([TopicPartition('large', 0, 2)]).values(): done.result()",
    );
    assert_eq!(kafka.read(&topic("large")).unwrap().len(), 1);
}

/// Leaves these offsets in `totals`: 0 committed, 1 marker, 2 aborted, 3 committed, 4 and 5 markers,
/// 6 a committed tombstone, 7 marker.
fn follows_transactions(kafka: &mut dyn Connector, python: &mut Python) {
    let totals = topic("totals");
    python.run(
        r#"
first, second = (Producer({**base, 'transactional.id': name}) for name in ('first', 'second'))
first.init_transactions(60)
second.init_transactions(60)
first.begin_transaction()
write(first, 'totals', '{"n": 1}', 'ann')
first.commit_transaction()
first.begin_transaction()
write(first, 'totals', '{"n": 2}', 'ann')
second.begin_transaction()
write(second, 'totals', '{"key": 3}', 'bob')
second.commit_transaction()"#,
    );
    let waiting = "records of `totals` that wait for an open transaction";
    expect_backlog(kafka, &[&totals], &[(waiting, 2)]);
    assert_eq!(rows(kafka, &totals), "key=ann n=1");

    python.run(
        "
first.abort_transaction()
first.begin_transaction()
write(first, 'totals', None, 'ann')
first.commit_transaction()",
    );
    expect_backlog(kafka, &[&totals], &[]);
    assert_eq!(rows(kafka, &totals), "key=ann n=1, key=3 record_key=bob, key=ann");
}

fn counts_lag(server: &Server, python: &mut Python) {
    let kafka = &mut *connect(server);
    let classic = "records of `totals` that the group `classic` has not committed";
    let modern = "records of `turns` that the group `modern` has not committed";
    python.run("classic, record = member('classic', 'totals')");
    python.run("modern, _ = member('modern', 'turns', 'consumer')");
    expect_backlog(kafka, &[], &[(classic, 3), (modern, 4)]);

    python.run("classic.commit(record, asynchronous=False)\nmodern.close()");
    expect_backlog(kafka, &[], &[(classic, 2), (modern, 4)]);
    let not_pending = vec!["cl*".to_string()];
    expect_backlog(&mut *connect(&Server { not_pending, ..server.clone() }), &[], &[]);

    // Only a marker follows this offset.
    python.run("classic.commit(offsets=[TopicPartition('totals', 0, 7)], asynchronous=False)");
    expect_backlog(kafka, &[], &[(modern, 4)]);
}
