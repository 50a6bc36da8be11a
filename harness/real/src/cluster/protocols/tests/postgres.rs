use super::*;

const SSL_REQUEST: &[u8] = b"\0\0\0\x08\x04\xd2\x16\x2f";
const STARTUP: &[u8] = b"\0\0\0\x10\0\x03\0\0user\0u\0\0";

/// Encodes messages that are separated by `|`. The first letter of each is its type.
fn messages(text: &str) -> Vec<u8> {
    let mut encoded = Vec::new();
    for message in text.split('|') {
        let (kind, body) = message.split_at(1);
        encoded.extend(kind.bytes());
        encoded.extend((4 + body.len() as u32).to_be_bytes());
        encoded.extend(body.bytes());
    }
    encoded
}

#[track_caller]
fn check_after_login(calls: impl IntoIterator<Item = Call>) {
    let mut all = vec![
        client(STARTUP, message("connect")),
        server(messages("R\0\0\0\0|Sa\0b\0|ZI"), reply("connect", Data)),
    ];
    all.extend(calls);
    check(&all);
}

#[test]
fn a_login_follows_refused_encryption() {
    check(&[
        client(SSL_REQUEST, message("connect")),
        server("N", reply("connect", Data)),
        client(STARTUP, message("connect")),
        server(messages("R\0\0\0\x03"), reply("connect", Data)),
        client(messages("psecret\0"), message("connect")),
        server(messages("ESFATAL\0VFATAL\0\0"), reply("connect", Error)),
    ]);
}

#[test]
fn no_nonce_salt_or_hash_of_a_login_gets_into_a_name() {
    let connected = || reply("connect", Data);
    check(&[
        client(STARTUP, message("connect")),
        server(messages("R\0\0\0\x0aSCRAM-SHA-256\0\0"), connected()),
        client(messages("pSCRAM-SHA-256\0\0\0\0\x0bn,,n=,r=abc"), message("connect")),
        server(messages("R\0\0\0\x0br=abcdef,s=c2FsdA==,i=4096"), connected()),
        client(messages("pc=biws,r=abcdef,p=cHJvb2Y="), message("connect")),
        server(messages("R\0\0\0\x0cv=c2ln|R\0\0\0\0|ZI"), connected()),
        client(messages("QBEGIN\0"), message("BEGIN")),
        server(messages("CBEGIN\0|ZT"), reply("BEGIN", Data)),
    ]);
    check(&[
        client(STARTUP, message("connect")),
        server(messages("R\0\0\0\x05salt"), connected()),
        client(messages("pmd50123456789abcdef\0"), message("connect")),
        server(messages("R\0\0\0\0|ZI"), connected()),
    ]);
}

#[test]
fn nothing_is_named_after_accepted_encryption() {
    check(&[
        client(SSL_REQUEST, message("connect")),
        server("S", reply("connect", Data)),
        client(STARTUP, Unknown),
    ]);
}

#[test]
fn simple_queries_end_when_the_server_is_ready() {
    let insert = format!("QINSERT INTO payments VALUES ('{}')\0", large_text());
    check_after_login([
        client(messages(&insert), message("INSERT payments")),
        server(messages("ESERROR\0\0|ZI"), reply("INSERT payments", Error)),
        client(messages("QBEGIN; SELECT * FROM jobs\0"), message("BEGIN, SELECT jobs")),
        server(messages("CBEGIN\0|T|CSELECT 0\0|ZT"), reply("BEGIN, SELECT jobs", Empty)),
        client(messages("QCOMMIT\0"), message("COMMIT")),
        server(messages("CCOMMIT\0|ZI"), reply("COMMIT", Data)),
        server(messages("A\0\0\0\x01jobs\0secret\0"), message("notification jobs")),
    ]);
}

#[test]
fn prepared_statements_are_remembered() {
    check_after_login([
        client(messages("Pa\0SELECT * FROM jobs\0|DSa\0|H"), message("prepare SELECT jobs")),
        server(messages("1|t|T"), reply("prepare SELECT jobs", Data)),
        client(messages("P\0UPDATE accounts\0|B\0\0|DP\0|E\0|S"), message("UPDATE accounts")),
        server(messages("1|2|n|CUPDATE 1\0|ZI"), reply("UPDATE accounts", Data)),
        client(messages("B\0a\0|E\0|S"), message("SELECT jobs")),
        server(messages("2|D|s|ZI"), reply("SELECT jobs", Data)),
    ]);
}

#[test]
fn an_error_fails_everything_up_to_the_next_sync() {
    check_after_login([
        client(messages("P\0DELETE FROM a\0|B\0\0|E\0|H"), message("DELETE a")),
        server(messages("1|ESERROR\0\0"), reply("DELETE a", Error)),
        client(messages("P\0DELETE FROM b\0|B\0\0|E\0|S"), message("DELETE b")),
        server(messages("ZI"), reply("DELETE b", Error)),
        client(messages("QBEGIN\0"), message("BEGIN")),
        server(messages("CBEGIN\0|ZT"), reply("BEGIN", Data)),
    ]);
}

#[test]
fn a_copy_has_one_reply() {
    check_after_login([
        client(messages("QCOPY missing FROM STDIN\0"), message("COPY missing")),
        client(messages("d1\n|c"), message("end COPY")),
        server(messages("ESERROR\0\0|ZI"), reply("COPY missing", Error)),
        client(messages("P\0COPY jobs FROM STDIN\0|B\0\0|E\0|S"), message("COPY jobs")),
        server(messages("1|2|G"), Partial),
        client(messages("d1\n|c"), message("end COPY")),
        client(messages("S"), Partial),
        server(messages("CCOPY 1\0|ZI"), reply("COPY jobs", Data)),
        client(messages("QBEGIN\0"), message("BEGIN")),
        server(messages("CBEGIN\0|ZT"), reply("BEGIN", Data)),
    ]);
}
