use super::*;

const GREETING: &[u8] = b"\x0a8.4.0\0\x01\0\0\0salt1234\0\xff\xff\x21\x02\0\xff\xff";
const OK: &[u8] = b"\0\x01\0\x02\0\0\0";
const EOF: &[u8] = b"\xfe\0\0\x02\0";
const COLUMN: &[u8] = b"\x03def";

// Capabilities.
const PLAIN: u32 = 1 << 9;
const SSL: u32 = 1 << 11;
const DEPRECATE_EOF: u32 = 1 << 24;
const QUERY_ATTRIBUTES: u32 = 1 << 27;

/// Encodes packets whose sequence numbers start at 0.
fn packets(bodies: &[&[u8]]) -> Vec<u8> {
    let mut encoded = Vec::new();
    for (sequence, body) in bodies.iter().enumerate() {
        encoded.extend(&body.len().to_le_bytes()[..3]);
        encoded.push(sequence as u8);
        encoded.extend_from_slice(body);
    }
    encoded
}

fn login(capabilities: u32) -> Vec<Call> {
    vec![
        server(packets(&[GREETING]), message("greeting")),
        client(packets(&[&capabilities.to_le_bytes()]), message("connect")),
        server(packets(&[b"\xfeplugin\0"]), reply("connect", Data)),
        client(packets(&[b"secret"]), message("connect")),
        server(packets(&[b"\x01\x03", OK]), reply("connect", Data)),
    ]
}

#[track_caller]
fn check_after_login(capabilities: u32, calls: impl IntoIterator<Item = Call>) {
    let mut all = login(capabilities);
    all.extend(calls);
    check(&all);
}

fn select() -> Call {
    client(packets(&[b"\x03SELECT * FROM `jobs`"]), message("SELECT jobs"))
}

#[test]
fn a_login_with_the_servers_public_key_is_all_one_name() {
    // The encrypted password is random, and so may look like a command.
    check(&[
        server(packets(&[GREETING]), message("greeting")),
        client(packets(&[&PLAIN.to_le_bytes()]), message("connect")),
        server(packets(&[b"\x01\x04"]), reply("connect", Data)),
        client(packets(&[b"\x02"]), message("connect")),
        server(packets(&[b"\x01-----BEGIN PUBLIC KEY-----\n"]), reply("connect", Data)),
        client(packets(&[b"\x03DELETE FROM noise"]), message("connect")),
        server(packets(&[OK]), reply("connect", Data)),
        select(),
        server(packets(&[b"\x01", COLUMN, EOF, EOF]), reply("SELECT jobs", Empty)),
    ]);
}

#[test]
fn a_result_set_ends_with_its_second_eof() {
    check_after_login(
        PLAIN,
        [
            select(),
            server(packets(&[b"\x01", COLUMN, EOF, EOF]), reply("SELECT jobs", Empty)),
            select(),
            server(packets(&[b"\x01", COLUMN, EOF, b"\0", EOF]), reply("SELECT jobs", Data)),
            select(),
            server(packets(&[b"\x01", COLUMN, EOF, b"\xff\x25\x05"]), reply("SELECT jobs", Error)),
        ],
    );
}

#[test]
fn a_result_set_without_eof_ends_with_ok() {
    let end = b"\xfe\0\0\x02\0\0\0";
    let more = b"\xfe\0\0\x0a\0\0\0";
    check_after_login(
        DEPRECATE_EOF,
        [
            select(),
            server(packets(&[b"\x02", COLUMN, COLUMN, end]), reply("SELECT jobs", Empty)),
            client(packets(&[b"\x03CALL pay(1)"]), message("CALL pay")),
            server(packets(&[b"\x01", COLUMN, b"\x011", more, OK]), reply("CALL pay", Data)),
        ],
    );
}

#[test]
fn prepared_statements_are_remembered() {
    let prepared = b"\0\x07\0\0\0\x01\0\x01\0\0\0\0";
    let name = "prepare SELECT jobs";
    check_after_login(
        PLAIN,
        [
            client(packets(&[b"\x16SELECT a FROM jobs WHERE b = ?"]), message(name)),
            server(packets(&[prepared, COLUMN, EOF, COLUMN, EOF]), reply(name, Data)),
            client(packets(&[b"\x03COMMIT"]), message("COMMIT")),
            server(packets(&[OK]), reply("COMMIT", Data)),
            client(packets(&[b"\x17\x07\0\0\0"]), message("SELECT jobs")),
            // MariaDB leaves out the columns that it has sent before.
            server(packets(&[b"\x01\0", EOF, b"\0\0\x01", EOF]), reply("SELECT jobs", Data)),
            client(packets(&[b"\x19\x07\0\0\0"]), Partial),
        ],
    );
}

#[test]
fn attributes_before_a_query_are_skipped() {
    check_after_login(
        QUERY_ATTRIBUTES,
        [
            client(packets(&[b"\x03\0\x01BEGIN"]), message("BEGIN")),
            client(
                packets(&[b"\x03\x01\x01\0\x01\xfe\0\x02id\x06secretCOMMIT"]),
                message("COMMIT"),
            ),
        ],
    );
}

#[test]
fn a_query_may_span_packets() {
    let mut first = vec![b'x'; 0xff_ffff];
    first[..19].copy_from_slice(b"\x03INSERT INTO jobs '");
    let mut calls = login(PLAIN);
    calls.push(client(packets(&[&first, b"x'"]), message("INSERT jobs")));
    calls.push(server(packets(&[OK]), reply("INSERT jobs", Data)));
    check_in_pieces(&calls, 20);
}

#[test]
fn nothing_is_named_after_a_request_for_encryption() {
    check(&[
        server(packets(&[GREETING]), message("greeting")),
        client(packets(&[&SSL.to_le_bytes()]), message("connect")),
        server(packets(&[OK]), Unknown),
    ]);
}
