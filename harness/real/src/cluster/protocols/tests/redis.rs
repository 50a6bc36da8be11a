use super::*;

/// Encodes commands that are separated by commas.
fn commands(text: &str) -> String {
    let mut encoded = String::new();
    for command in text.split(", ") {
        encoded += &format!("*{}\r\n", command.split(' ').count());
        for word in command.split(' ') {
            encoded += &format!("${}\r\n{word}\r\n", word.len());
        }
    }
    encoded
}

#[test]
fn a_command_is_named_by_its_first_key_and_never_by_a_secret() {
    for (command, name) in [
        ("xack orders workers 17-0", "XACK orders"),
        ("XREADGROUP GROUP streams c COUNT 1 STREAMS orders >", "XREADGROUP orders"),
        ("XGROUP CREATE orders workers $", "XGROUP CREATE orders"),
        ("SETNX seen:17 1", "SETNX seen:N"),
        ("BLMPOP 5 1 jobs LEFT", "BLMPOP jobs"),
        ("EVALSHA c3f8721cbb97 1 lock secret", "EVALSHA c3f872 lock"),
        ("EVAL script 0 secret", "EVAL"),
        ("AUTH secret", "AUTH"),
        ("HELLO 3 AUTH user secret", "HELLO"),
        ("CONFIG SET requirepass secret", "CONFIG SET"),
        ("PING secret", "PING"),
    ] {
        check(&[client(commands(command), message(name)), server("-ERR\r\n", reply(name, Error))]);
    }
}

#[test]
fn a_reply_is_empty_if_it_brings_no_value() {
    let read = "XREAD STREAMS orders 0";
    let entry = "*1\r\n*2\r\n$3\r\n1-0\r\n*2\r\n+a\r\n+b\r\n";
    for (command, name, answer, content) in [
        ("GET a", "GET a", "$-1\r\n", Empty),
        ("GET a", "GET a", "_\r\n", Empty),
        ("GET a", "GET a", "$0\r\n\r\n", Data),
        ("GET a", "GET a", "|1\r\n+ttl\r\n:5\r\n_\r\n", Empty),
        ("GET a", "GET a", "-WRONGTYPE\r\n", Error),
        ("GET a", "GET a", "!2\r\nno\r\n", Error),
        ("BLPOP a 1", "BLPOP a", "*-1\r\n", Empty),
        ("HGETALL a", "HGETALL a", "%0\r\n", Empty),
        ("XAUTOCLAIM a", "XAUTOCLAIM a", "*3\r\n$3\r\n0-0\r\n*0\r\n*0\r\n", Empty),
        (read, "XREAD orders", "*1\r\n*2\r\n+orders\r\n*0\r\n", Empty),
        (read, "XREAD orders", "%1\r\n+orders\r\n*0\r\n", Empty),
        (read, "XREAD orders", &format!("*1\r\n*2\r\n+orders\r\n{entry}"), Data),
        (read, "XREAD orders", &format!("%1\r\n+orders\r\n{entry}"), Data),
    ] {
        check(&[client(commands(command), message(name)), server(answer, reply(name, content))]);
    }
}

#[test]
fn a_pipeline_has_one_name_and_one_reply_whatever_its_size() {
    let name = "MULTI, HSET, ZADD, EXEC";
    for size in [1, 2, 5] {
        let pipeline = format!("MULTI, {}EXEC", "HSET job a 1, ZADD due 1 job, ".repeat(size));
        let results = format!("*{}\r\n{}", 2 * size, ":1\r\n".repeat(2 * size));
        check(&[
            client(commands(&pipeline), message(name)).indivisible(),
            server(format!("+OK\r\n{}", "+QUEUED\r\n".repeat(2 * size)), Partial),
            server(results, reply(name, Data)),
        ]);
    }
}

#[test]
fn a_pipeline_keeps_its_only_key_and_ignores_heartbeats() {
    let poll = "MULTI, RPOP jobs, EXEC";
    check(&[
        client(commands("PING, DEL seen:1, DEL seen:2"), message("DEL seen:N")).indivisible(),
        server("+PONG\r\n-ERR\r\n:1\r\n", reply("DEL seen:N", Error)),
        client(commands(poll), message(poll)).indivisible(),
        server("+OK\r\n+QUEUED\r\n*1\r\n$-1\r\n", reply(poll, Empty)),
        client("PING\r\n", message("PING")),
        client("GET a\r\n", message("GET a")),
        server("+PONG\r\n$-1\r\n", reply("GET a", Empty)).indivisible(),
    ]);
}

#[test]
fn pushes_are_not_replies() {
    for kind in ['*', '>'] {
        let push = |what, channel, last| format!("{kind}3\r\n+{what}\r\n+{channel}\r\n:{last}\r\n");
        check(&[
            client(commands("SUBSCRIBE a b"), message("SUBSCRIBE a")),
            server(push("subscribe", "a", 1), Partial),
            server(push("subscribe", "b", 2), reply("SUBSCRIBE a", Data)),
            client(commands("UNSUBSCRIBE"), message("UNSUBSCRIBE")),
            server(push("message", "b", 7), message("message b")),
            server(push("unsubscribe", "a", 1), reply("UNSUBSCRIBE", Data)),
            server(push("unsubscribe", "b", 0), Partial),
            client(commands("LRANGE words 0 2"), message("LRANGE words")),
            server(commands("message b 7"), reply("LRANGE words", Data)),
        ]);
    }
}

#[test]
fn commands_without_replies_leave_the_others_in_step() {
    check(&[
        client(commands("CLIENT REPLY SKIP"), message("CLIENT REPLY")),
        client(commands("INCR a"), message("INCR a")),
        client(commands("GET b"), message("GET b")),
        server("$-1\r\n", reply("GET b", Empty)),
    ]);
}

#[test]
fn a_replication_link_carries_a_snapshot_and_then_commands() {
    let marker = "m".repeat(40);
    for snapshot in ["$5\r\nREDIS".to_owned(), format!("$EOF:{marker}\r\nREDIS{marker}")] {
        check(&[
            client(commands("PSYNC ? -1"), message("PSYNC")),
            server("\n+FULLRESYNC id 0\r\n", reply("PSYNC", Data)),
            server(format!("\n\n{snapshot}"), message("snapshot")),
            client(commands("REPLCONF ACK 0"), message("REPLCONF ACK")),
            server(commands("SET order:1 paid"), message("SET order:N")),
        ]);
    }
}

#[test]
fn large_values_are_skipped() {
    let value = large_text();
    check(&[
        client(commands(&format!("GETSET a {value}")), message("GETSET a")),
        server(format!("${}\r\n{value}\r\n", value.len()), reply("GETSET a", Data)),
        client(commands("GET a"), message("GET a")),
        server(format!("${}\r\n{value}", 2 * value.len()), Partial),
        client(commands("SYNC"), message("SYNC")),
        server("\r\n", Unknown),
    ]);
}

#[test]
fn only_the_commands_of_a_library_show_a_server_of_redis() {
    for (request, is_redis) in [(commands("GET key"), true), ("get key\r\n".to_string(), false)] {
        let mut conversation = Conversation::default();
        conversation.observe(ToServer, request.as_bytes());
        assert_eq!(conversation.server_protocol.is_some(), is_redis, "{request}");
    }
}
