use super::*;

/// Encodes a request with this key, version and correlation id.
fn request([key, version, id]: [u8; 3], body: &[&[u8]]) -> Vec<u8> {
    frame(&[0, key, 0, version, 0, 0, 0, id, 0, 1, b'c'], body)
}

fn response(id: u8, body: &[&[u8]]) -> Vec<u8> {
    frame(&[0, 0, 0, id], body)
}

fn frame(header: &[u8], body: &[&[u8]]) -> Vec<u8> {
    let body = body.concat();
    let size = (header.len() + body.len()) as u32;
    [&size.to_be_bytes(), header, &body].concat()
}

const ONE: &[u8] = b"\0\0\0\x01";

#[test]
fn produce_is_named_by_its_topic_if_it_has_the_name() {
    let name = "Produce totals";
    let timeout = &[0; 4];
    let not_leader = b"\0\x06";
    check(&[
        // With `acks = 0` there is no response.
        client(
            request([0, 7, 1], &[b"\xff\xff\0\0", timeout, ONE, b"\0\x01a"]),
            message("Produce a"),
        ),
        client(
            request([0, 9, 2], &[b"\0\x02t\xff\xff", timeout, b"\x02\x07totals"]),
            message(name),
        ),
        server(response(2, &[b"\0\x02\x07totals\x02", ONE, not_leader]), reply(name, Error)),
        client(
            request([0, 13, 3], &[b"\0\0\0\x01", timeout, b"\x02", &[7; 16]]),
            message("Produce"),
        ),
        server(
            response(3, &[b"\0\x02", &[7; 16], b"\x02", &[0; 30], b"\x01\0\0\0"]),
            reply("Produce", Data),
        ),
    ]);
}

#[test]
fn a_fetch_without_records_is_empty() {
    // A partition has its index, an error code and three offsets before its aborted transactions.
    let old = [&[0; 10], ONE, b"\0\x01a", ONE, &[0; 30], &[0xff; 8]].concat();
    let new = [&[0; 11][..], b"\x02", &[7; 16], b"\x02", &[0; 30], b"\0", &[0xff; 4]].concat();
    let records = large_text();
    for (version, body, content) in [
        (11, [old.as_slice(), &[0; 4]].concat(), Empty),
        (11, [&old, ONE, b"x"].concat(), Data),
        (16, [new.as_slice(), b"\x01\0\0\0"].concat(), Empty),
        (16, [&new, &b"\x81\x80\x0c"[..], records.as_bytes()].concat(), Data),
        (16, b"\0\0\0\0\0\0\x46\0\0\0\0\x01\0".to_vec(), Error),
    ] {
        check(&[
            client(request([1, version, 1], &[]), message("Fetch")),
            server(response(1, &[&body]), reply("Fetch", content)),
        ]);
    }
}

#[test]
fn a_commit_differs_from_an_abort_and_outweighs_a_heartbeat() {
    let end = |id, commit| request([26, 3, id], &[b"\0\x02t", &[0; 10], &[commit, 0]]);
    let success = |id| response(id, &[&[0; 8]]);
    check(&[
        client(request([12, 4, 1], &[]), message("Heartbeat")),
        client(end(2, 1), message("EndTxn")),
        server([success(1), success(2)].concat(), reply("EndTxn", Data)).indivisible(),
        client(end(3, 0), message("EndTxn abort")),
        server(success(4), Unknown),
    ]);
}
