//! NATS, with a few lines of its text protocol as the application.

use super::{Broker, Python, eventually, expect_backlog, rows};
use crate::brokers::{connect, message};
use crate::support::{LOGIN_ADVICE, assert_has};
use aftermath_connectors::{Connector, SendError};
use aftermath_core::application::{Channel, Destination, Source};
use aftermath_core::servers::{Protocol, Server};

const PRELUDE: &str = r#"
import socket
link = socket.create_connection(('127.0.0.1', port)).makefile('rw', newline='\r\n')
link.write('CONNECT {"verbose": false}\nSUB inbox 1\n')
def ask(subject, request):
    body = json.dumps(request)
    link.write(f'PUB {subject} inbox {len(body)}\n{body}\n')
    link.flush()
    while not (line := link.readline()).startswith('MSG'): pass
    assert '"error"' not in link.readline()
    return line.split()
"#;

fn stream(name: &str) -> Source {
    Source::Channel(Channel::Stream(name.to_string()))
}

fn send(nats: &mut dyn Connector, subject: &str, id: &str, body: &str) -> Result<(), SendError> {
    nats.send(&Destination::Channel(Channel::Stream(subject.to_string())), &message(id, body))
}

/// All brokers of one recipe have the same folder, so this is no test of its own.
fn check_logins() {
    for (user, login) in [("ann", "{user: ann, password: secret}"), ("", "{token: secret}")] {
        let mut broker = Broker::new("nats", Protocol::Nats, &[]);
        let settings = toml::Table::from_iter([("authorization".to_string(), login.into())]);
        broker.recipe.insert("settings".to_string(), settings.into());
        broker.server.user = user.to_string();
        broker.server.password = "secret".to_string();
        broker.restart();
        for password in ["wrong", ""] {
            let server = Server { password: password.to_string(), ..broker.server.clone() };
            assert_has(connect(&server).ping().unwrap_err(), LOGIN_ADVICE);
        }
    }
}

#[test]
#[ignore = "needs NATS"]
fn nats_takes_inputs_and_shows_streams_and_their_backlog() {
    check_logins();
    let mut broker = Broker::new("nats", Protocol::Nats, &[("orders", 1)]);
    broker.restart();
    let nats = &mut *connect(&broker.server);
    nats.set_up().unwrap();
    let mut python = Python::new(&broker);
    python.run(PRELUDE);

    let orders = stream("orders");
    assert_eq!(rows(nats, &orders), "");
    send(nats, "orders", "a", r#"{"n": 1}"#).unwrap();
    send(nats, "orders", "a", r#"{"n": 1}"#).unwrap();
    assert_eq!(rows(nats, &orders), "n=1 subject=orders");
    send(nats, "orders.eu", "b", r#"{"subject": "hi"}"#).unwrap();
    send(nats, "orders", "c", "").unwrap();
    let all = "n=1 subject=orders, record_subject=orders.eu subject=hi, subject=orders value=";
    assert_eq!(rows(nats, &orders), all);

    let outcome = send(nats, "typo", "a", "1");
    assert!(matches!(outcome, Err(SendError::NotDelivered(_))), "{outcome:?}");
    let missing = "NATS has no stream `typo`; add it to `streams` of the server";
    assert_eq!(rows(nats, &stream("typo")), missing);

    counts_pending_and_unacknowledged_messages(&broker.server, &mut python);

    python.run("ask('$JS.API.STREAM.MSG.DELETE.orders', {'seq': 2})");
    let left = "n=1 subject=orders, subject=orders value=";
    assert_eq!(rows(nats, &orders), left);
    broker.restart();
    eventually(left.to_string(), || rows(nats, &orders));
}

fn counts_pending_and_unacknowledged_messages(server: &Server, python: &mut Python) {
    let nats = &mut *connect(server);
    expect_backlog(nats, &[], &[]);
    python.run(
        "
config = {'durable_name': 'workers', 'ack_policy': 'explicit'}
ask('$JS.API.CONSUMER.DURABLE.CREATE.orders.workers', {'stream_name': 'orders', 'config': config})
_, _, _, acknowledgement, _ = ask('$JS.API.CONSUMER.MSG.NEXT.orders.workers', 1)",
    );
    let workers = "messages of `orders` that the consumer `workers` has not acknowledged";
    expect_backlog(nats, &[], &[(workers, 3)]);
    python.run(
        r"
link.write(f'PUB {acknowledgement} 0\n\n')
ask('$JS.API.STREAM.CREATE.jobs', {'name': 'jobs', 'retention': 'workqueue'})
ask('jobs', 1)",
    );
    let jobs = "messages of the work queue `jobs`, which has no consumer";
    expect_backlog(nats, &[], &[(workers, 2), (jobs, 1)]);
    let not_pending = vec!["work*".to_string()];
    expect_backlog(
        &mut *connect(&Server { not_pending, ..server.clone() }),
        &[&stream("jobs")],
        &[],
    );
}
