//! A client of Redis.

use crate::queues::engine::{Client, ConsumerData, Count, Delivery, Message, PATIENCE, slowly};
use aftermath_core::Options;
use redis::aio::MultiplexedConnection;
use redis::streams::{StreamId, StreamReadReply};
use redis::{AsyncConnectionConfig, FromRedisValue, cmd, pipe};
use std::io;

const STREAM: &str = "messages";
const GROUP: &str = "consumers";
/// A consumer that is started again has the name of the one before: its messages are its own.
const CONSUMER: &str = "consumer";

/// Lua that sets `group` and defines `each_waiting`. Scripts see one state of the stream and keep
/// the backlog in the server. Another group counts only if the named one was never read.
const PRELUDE: &str = "
local group, other
for _, fields in ipairs(redis.call('XINFO', 'GROUPS', KEYS[1])) do
    local info = {}
    for i = 1, #fields, 2 do info[fields[i]] = fields[i + 1] end
    if info.name == ARGV[1] then group = info
    elseif info['last-delivered-id'] ~= '0-0' and info.consumers > 0 then other = info end
end
if other and (not group or group['last-delivered-id'] == '0-0') then group = other end
local function each_waiting(visit)
    local last = group['last-delivered-id']
    repeat
        local page = redis.call('XRANGE', KEYS[1], last, '+', 'COUNT', 1000)
        for _, entry in ipairs(page) do
            if entry[1] ~= last then visit(entry) end
            last = entry[1]
        end
    until #page < 1000
end";

const COUNT: &str = "
local waiting = 0
each_waiting(function() waiting = waiting + 1 end)
return {waiting, group.pending, redis.call('XLEN', KEYS[1])}";

const UNACKNOWLEDGED: &str = "
local ids = {}
local function add(entry)
    for i = 1, #entry[2], 2 do
        if entry[2][i] == 'id' then ids[#ids + 1] = entry[2][i + 1] end
    end
end
each_waiting(add)
for _, taken in ipairs(redis.call('XPENDING', KEYS[1], group.name, '-', '+', group.pending)) do
    for _, entry in ipairs(redis.call('XRANGE', KEYS[1], taken[1], taken[1])) do add(entry) end
end
return ids";

/// The number of keys in all databases, and the names of lists and sorted sets, in which job
/// libraries keep waiting, running and delayed jobs. Redis removes both when they are empty.
const CONSUMER_DATA: &str = "
local keys, queues = 0, {}
for database in string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') do
    redis.call('SELECT', database)
    for _, key in ipairs(redis.call('KEYS', '*')) do
        keys = keys + 1
        local kind = redis.call('TYPE', key).ok
        if kind == 'list' or kind == 'zset' then queues[#queues + 1] = key end
    end
end
return {keys, queues}";

pub struct Connection {
    redis: MultiplexedConnection,
    /// Whether this consumer may have messages that it took over another connection. Redis gives
    /// them again only if it is asked for them.
    may_have_old: bool,
}

impl Connection {
    async fn eval<T: FromRedisValue>(&mut self, script: &str) -> io::Result<T> {
        self.ask(&["EVAL", &format!("{PRELUDE}{script}"), "1", STREAM, GROUP]).await
    }

    async fn ask<T: FromRedisValue>(&mut self, words: &[&str]) -> io::Result<T> {
        let command = cmd(words[0]).arg(&words[1..]).take();
        command.query_async(&mut self.redis).await.map_err(io::Error::other)
    }
}

fn delivery(entry: StreamId) -> io::Result<Delivery> {
    let field = |name: &str| entry.get::<String>(name).unwrap_or_default();
    let id = field("id").parse().map_err(io::Error::other)?;
    let message = Message { id, key: field("key"), value: field("value") };
    Ok(Delivery { message, handle: entry.id })
}

impl Client for Connection {
    async fn connect(port: u16, _: &Options) -> io::Result<Connection> {
        let client = redis::Client::open(("127.0.0.1", port)).map_err(io::Error::other)?;
        // Each caller has a limit of its own.
        let config = AsyncConnectionConfig::new().set_response_timeout(None);
        let redis = client.get_multiplexed_async_connection_with_config(&config).await;
        let redis = redis.map_err(io::Error::other)?;
        let mut connection = Connection { redis, may_have_old: true };
        let made = ["XGROUP", "CREATE", STREAM, GROUP, "0", "MKSTREAM"];
        match connection.ask::<()>(&made).await {
            Err(error) if !error.to_string().contains("BUSYGROUP") => Err(error),
            _ => Ok(connection),
        }
    }

    async fn publish(&mut self, messages: &[Message]) -> io::Result<()> {
        let mut all = pipe();
        for Message { id, key, value } in messages {
            let fields = &[("id", &id.to_string()), ("key", key), ("value", value)];
            all.xadd(STREAM, "*", fields).ignore();
        }
        all.query_async(&mut self.redis).await.map_err(io::Error::other)
    }

    async fn take(&mut self, most: usize) -> io::Result<Vec<Delivery>> {
        let most = most.to_string();
        let patience = PATIENCE.as_millis().to_string();
        loop {
            let after = if self.may_have_old { "0" } else { ">" };
            let group = ["XREADGROUP", "GROUP", GROUP, CONSUMER, "COUNT", &most];
            let stream = ["BLOCK", &patience, "STREAMS", STREAM, after];
            let words = [&group[..], &stream].concat();
            let reply: Option<StreamReadReply> = self.ask(&words).await?;
            let entries = reply.into_iter().flat_map(|reply| reply.keys).flat_map(|key| key.ids);
            let taken = entries.map(delivery).collect::<io::Result<Vec<_>>>()?;
            if !taken.is_empty() || !self.may_have_old {
                return Ok(taken);
            }
            self.may_have_old = false;
        }
    }

    async fn acknowledge(&mut self, messages: &[Delivery]) -> io::Result<Vec<bool>> {
        let mut all = pipe();
        for own in messages {
            all.xack(STREAM, GROUP, &[&own.handle]);
        }
        all.query_async(&mut self.redis).await.map_err(io::Error::other)
    }

    async fn unacknowledged(&mut self) -> io::Result<Vec<u64>> {
        slowly(self.eval(UNACKNOWLEDGED)).await
    }

    async fn consumer_data(&mut self) -> io::Result<ConsumerData> {
        let (keys, queues): (u64, Vec<Vec<u8>>) = self.ask(&["EVAL", CONSUMER_DATA, "0"]).await?;
        let queues = queues.iter().map(|name| name.escape_ascii().to_string()).collect();
        Ok(ConsumerData { exists: keys > 1, queues })
    }

    async fn count(&mut self) -> io::Result<Count> {
        let (waiting, taken, all): (u64, u64, u64) = self.eval(COUNT).await?;
        Ok(Count { waiting, taken, acknowledged: all.saturating_sub(waiting + taken) })
    }
}
