//! Redis and Valkey.

use super::Running;
use crate::support::{assert_has, message, phrases, shown};
use aftermath_connectors::SendError;
use aftermath_core::application::{Channel, Destination, Source, Store};
use aftermath_core::servers::Protocol;

fn check(name: &str) {
    let mut running = Running::start(name, Protocol::Redis, "bind");
    check_inputs_and_outputs(&mut running);
    check_keys(&mut running);
    check_quoting(&running);
    check_holdings(&running);
    check_stores(&running);
    check_passwords(&running);
}

#[test]
#[ignore = "needs Redis"]
fn redis() {
    check("redis");
}

#[test]
#[ignore = "needs Valkey"]
fn valkey() {
    check("valkey");
}

fn stream(key: &str) -> Channel {
    Channel::Stream(key.to_string())
}

fn list(key: &str) -> Channel {
    Channel::List(key.to_string())
}

fn check_inputs_and_outputs(running: &mut Running) {
    let connector = &mut *running.connect(|_| {});
    for channel in [stream("s"), list("l")] {
        for body in [r#"{"n": 1.0, "id": "a", "to": {"x": 2}, "no": null}"#, "plain"] {
            assert_eq!(
                connector.send(&Destination::Channel(channel.clone()), &message(body)),
                Ok(())
            );
        }
        // The connection that the restart closes must be replaced before the next request.
        running.restart();
        assert_eq!(shown(connector, &Source::Channel(channel)), "id=a n=1.0 to.x=2 | value=plain");
    }
    assert_eq!(shown(connector, &Source::Channel(stream("none"))), "");
    let outcome = connector.send(&Destination::Channel(list("s")), &message("x"));
    assert!(matches!(outcome, Err(SendError::Rejected(_))), "{outcome:?}");

    running.set_up("CONFIG SET maxmemory 1").unwrap();
    let outcome = connector.send(&Destination::Channel(list("l")), &message("x"));
    assert!(matches!(outcome, Err(SendError::NotDelivered(_))), "{outcome:?}");
    running.set_up("CONFIG SET maxmemory 0\nFLUSHALL").unwrap();
}

fn check_keys(running: &mut Running) {
    running.set_up("SET pass:1 ann EX 86400\nHSET pass:2 holder bob\nSET other 1").unwrap();
    assert_eq!(
        shown(&mut *running.connect(|_| {}), &Source::Keys("pass:*".to_string())),
        "expires=true key=pass:1 value=ann | field=holder key=pass:2 value=bob"
    );
    running.set_up("FLUSHALL").unwrap();
}

fn check_quoting(running: &Running) {
    running.set_up("# A comment.\n\n RPUSH q \"a \\\"b\\x41\\t\" 'c\\'\\n' \"\"").unwrap();
    let rows = shown(&mut *running.connect(|_| {}), &Source::Channel(list("q")));
    assert_eq!(rows, "value=a \"bA\t | value=c'\\n | value=");
    assert_has(running.set_up("SET a 'b").unwrap_err(), "a quote must be closed");
    assert_has(running.set_up("DEL q\nSTE a b").unwrap_err(), "`STE a b`: ERR unknown command");
}

fn check_holdings(running: &Running) {
    let schema = "XGROUP CREATE orders workers 0 MKSTREAM
        XGROUP CREATE orders audit 0
        XADD orders 1 n 1
        XADD orders 2 n 2
        XADD orders 3 n 3
        XADD orders 4 n 4
        XDEL orders 3
        XREADGROUP GROUP workers w COUNT 1 STREAMS orders >
        XADD log * n 1
        RPUSH results a
        RPUSH jobs a b
        SET counter 5
        HSET job:1 a 1
        HSET job:22 a 1 b 2
        SELECT 1
        ZADD results 1 a";
    running.set_up(schema).unwrap();
    let results = Source::Channel(list("results"));
    let connector = &mut *running.connect(|server| server.not_pending = vec!["aud*".to_string()]);
    let holdings = connector.holdings(&[&results]).unwrap();
    let backlog = [
        "1 unacknowledged entries of the group `workers` of `orders`",
        "2 undelivered entries of the group `workers` of `orders`",
    ];
    assert_eq!(phrases(&holdings.backlog), backlog);
    let contents = [
        "1 entries in the stream `log`",
        "3 fields in the hash `job:*`",
        "2 items in the list `jobs`",
        "1 members of the sorted set `results` in database 1",
    ];
    assert_eq!(phrases(&holdings.contents), contents);
    assert_eq!(shown(connector, &results), "value=a");

    let pending = "LLEN jobs\nGET counter";
    let mut counting = running.connect(|server| server.pending = Some(pending.to_string()));
    let counted = counting.holdings(&[]).unwrap();
    assert_eq!(phrases(&counted.backlog), ["7 items counted by `LLEN jobs GET counter`"]);
    assert!(counted.contents.is_empty());
}

/// Lists the keys that `check_holdings` has left, and one of each other type.
fn check_stores(running: &Running) {
    running.set_up("SADD tags a\nZADD scores 1 a").unwrap();
    let mut connector = running.connect(|_| {});
    let mut stores = connector.stores().unwrap();
    let is_elsewhere =
        |store: &mut Store| matches!(&store.source, Source::Keys(it) if it.starts_with("SELECT "));
    let elsewhere = Vec::from_iter(stores.extract_if(.., is_elsewhere));
    let [other] = &elsewhere[..] else { panic!("one key is in another database: {elsewhere:?}") };
    assert_eq!(connector.read(&other.source).unwrap()[0]["key"], "results");
    let mut names: Vec<&str> = stores.iter().map(|store| store.name.as_str()).collect();
    names.sort_unstable();
    assert_eq!(names, ["counter", "job:*", "jobs", "log", "orders", "results", "scores", "tags"]);
}

fn check_passwords(running: &Running) {
    running.assert_refuses("", "needless");
    running.set_up("ACL SETUSER ann on >hers ~* +@all\nCONFIG SET requirepass secret").unwrap();
    for (user, password) in [("", "secret"), ("default", "secret"), ("ann", "hers")] {
        assert_eq!(running.log_in(user, password), Ok(()), "{user}");
    }
    for (user, password) in [("", ""), ("", "hers"), ("ann", "secret")] {
        running.assert_refuses(user, password);
    }
}
