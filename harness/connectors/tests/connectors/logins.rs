//! Logins against scripted servers. The expected hashes were computed with Python's hashlib, and the
//! tests in `wide` log in to real servers.

use crate::support::{LOGIN_ADVICE, assert_has, scripted};
use aftermath_core::servers::{Protocol, Server};
use std::io::{Read, Write};
use std::net::Shutdown;
use std::sync::mpsc::channel;

fn account(protocol: Protocol) -> Server {
    Server {
        protocol: Some(protocol),
        user: "ann".to_string(),
        password: "secret".to_string(),
        ..Server::default()
    }
}

/// Logs in to a server that sends these bytes. Returns the outcome, and all that the client has sent.
fn log_in(protocol: Protocol, replies: Vec<u8>) -> (Result<(), String>, Vec<u8>) {
    let (sender, receiver) = channel();
    let mut connector = scripted(account(protocol), move |mut stream| {
        stream.write_all(&replies).unwrap();
        stream.shutdown(Shutdown::Write).unwrap();
        let mut sent = Vec::new();
        // A client that closes with unread replies resets the connection.
        let _ = stream.read_to_end(&mut sent);
        sender.send(sent).unwrap();
    });
    let outcome = connector.ping().map_err(|error| error.to_string());
    drop(connector);
    (outcome, receiver.recv().unwrap())
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Messages of PostgreSQL. The first letter of each is its tag.
fn messages(texts: &[&str]) -> Vec<u8> {
    let mut bytes = Vec::new();
    for text in texts {
        let (tag, body) = text.split_at(1);
        bytes.extend(tag.bytes());
        bytes.extend((4 + body.len() as u32).to_be_bytes());
        bytes.extend(body.bytes());
    }
    bytes
}

/// Packets of MySQL. The client does not check their sequence numbers.
fn packets(bodies: &[&[u8]]) -> Vec<u8> {
    let framed = |body: &&[u8]| [&(body.len() as u32).to_le_bytes(), *body].concat();
    bodies.iter().flat_map(framed).collect()
}

fn greeting(plugin: &str) -> Vec<u8> {
    let flags = "\0".repeat(19);
    format!("\n8.4.2\0\x01\0\0\0abcdefgh{flags}ijklmnopqrst\0{plugin}\0").into_bytes()
}

const OK: &[u8] = b"\0\0\0\x02\0\0\0";

#[test]
fn postgres_gets_the_md5_of_password_user_and_salt() {
    let replies = messages(&["R\0\0\0\x05salt", "R\0\0\0\0", "ZI", "ZI"]);
    let (outcome, sent) = log_in(Protocol::Postgres, replies);
    assert_eq!(outcome, Ok(()));
    assert_has(String::from_utf8_lossy(&sent), "md5b8f5ba9f485dba302ec0963f7ee9ba8f\0");
}

#[test]
fn a_server_that_cannot_sign_the_proof_of_scram_is_not_used() {
    let mut connector = scripted(account(Protocol::Postgres), |mut stream| {
        stream.write_all(&messages(&["R\0\0\0\x0aSCRAM-SHA-256\0\0"])).unwrap();
        let mut sent = Vec::new();
        while !sent.ends_with(b",r=") {
            sent.push(0);
            stream.read_exact(sent.last_chunk_mut::<1>().unwrap()).unwrap();
        }
        let mut nonce = [0; 24];
        stream.read_exact(&mut nonce).unwrap();
        let challenge = format!(
            "R\0\0\0\x0br={}x,s=c2FsdA==,i=2",
            nonce.map(char::from).iter().collect::<String>()
        );
        let replies = messages(&[&challenge, "R\0\0\0\x0cv=AAAA", "R\0\0\0\0", "ZI", "ZI"]);
        stream.write_all(&replies).unwrap();
        let _ = stream.read_to_end(&mut sent);
    });
    assert_has(connector.ping().unwrap_err().to_string(), "does not speak PostgreSQL's protocol");
}

#[test]
fn a_challenge_of_scram_must_continue_the_nonce() {
    let offer = "R\0\0\0\x0aSCRAM-SHA-256\0\0";
    let replies = messages(&[offer, "R\0\0\0\x0br=other,s=c2FsdA==,i=2"]);
    assert_has(log_in(Protocol::Postgres, replies).0.unwrap_err(), "challenge: invalid nonce");
}

#[test]
fn mysql_gets_the_hash_of_its_plugin_also_after_a_switch() {
    let switch = b"\xfemysql_native_password\0ABCDEFGHIJKLMNOPQRST\0";
    let replies = packets(&[&greeting("caching_sha2_password"), switch, OK, OK, OK]);
    let (outcome, sent) = log_in(Protocol::Mysql, replies);
    assert_eq!(outcome, Ok(()));
    assert_has(hex(&sent), "c76e2898612a4cf042c77fa8c4702c4c64c0c2c557c53c4d75595aaa6abae809");
    assert_has(hex(&sent), "28441590674285e7d03cae7af237504797f70e91");
}

#[test]
fn a_refused_password_names_the_settings_and_other_errors_do_not() {
    let of_postgres = |code: &str| messages(&[&format!("EC{code}\0Mno\0\0")]);
    let of_mysql = |error: &[u8]| packets(&[&greeting("mysql_native_password"), error]);
    for (protocol, replies, is_about_login) in [
        (Protocol::Postgres, of_postgres("28P01"), true),
        (Protocol::Postgres, of_postgres("57P03"), false),
        (Protocol::Mysql, of_mysql(b"\xff\x15\x04#28000Access denied"), true),
        (Protocol::Mysql, of_mysql(b"\xff\x10\x04#08004Too many connections"), false),
        (Protocol::Redis, b"-WRONGPASS invalid username-password pair\r\n".to_vec(), true),
        (Protocol::Redis, b"-ERR max number of clients reached\r\n".to_vec(), false),
    ] {
        let error = log_in(protocol, replies).0.unwrap_err();
        assert_eq!(error.contains(LOGIN_ADVICE), is_about_login, "{error}");
    }
}
