//! Redis 6.0, as a scripted server that refuses what came with 6.2.

use crate::support::{phrases, scripted};
use aftermath_core::servers::{Protocol, Server};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;

/// Serves a stream with the entries 2 and 4, and a group that has been given all up to `last`.
fn serve(mut stream: TcpStream, last: &str) {
    let mut lines = BufReader::new(stream.try_clone().unwrap()).lines().map_while(Result::ok);
    while let Some(count) = lines.next() {
        let count: usize = count[1..].parse().unwrap();
        let words: Vec<String> = (0..count).map(|_| lines.nth(1).unwrap()).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let reply = match words[..] {
            ["INFO", "keyspace"] => "+db0:keys=1\n".to_string(),
            ["KEYS", "*"] => "*1\n+orders\n".to_string(),
            ["TYPE", "orders"] => "+stream\n".to_string(),
            ["XINFO", "GROUPS", "orders"] => {
                format!("*1\n*4\n+name\n+workers\n+last-delivered-id\n+{last}\n")
            }
            ["XRANGE", "orders", start, "+"] if !start.starts_with('(') => {
                let ids = ["2-0", "4-0"].into_iter().filter(|id| *id >= start);
                let entries: Vec<String> = ids.map(|id| format!("*2\n+{id}\n*0\n")).collect();
                format!("*{}\n{}", entries.len(), entries.concat())
            }
            _ => "-ERR Invalid stream ID specified as stream command argument\n".to_string(),
        };
        stream.write_all(reply.replace('\n', "\r\n").as_bytes()).unwrap();
    }
}

#[test]
fn undelivered_entries_are_counted_whether_or_not_the_last_delivered_one_is_left() {
    for (last, count) in [("0-0", Some(2)), ("2-0", Some(1)), ("3-0", Some(1)), ("4-0", None)] {
        let server = Server { protocol: Some(Protocol::Redis), ..Server::default() };
        let holdings = scripted(server, |stream| serve(stream, last)).holdings(&[]).unwrap();
        let expected = count
            .map(|count| format!("{count} undelivered entries of the group `workers` of `orders`"));
        assert_eq!(phrases(&holdings.backlog), Vec::from_iter(expected), "{last}");
    }
}
