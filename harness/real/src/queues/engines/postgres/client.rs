//! A client of PostgreSQL.

use crate::queues::engine::{Client, ConsumerData, Count, Delivery, Message};
use crate::queues::sink::Row;
use aftermath_core::Options;
use futures_util::future::try_join;
use std::io;
use std::time::Duration;
use tokio::time::sleep;
use tokio_postgres::{Config, NoTls, Statement};

/// A consumer that has found no message looks again after so long.
const LOOKS_AGAIN: Duration = Duration::from_millis(5);

/// Whether the tables are there. To make them again would lock them, although it changes nothing.
const IS_MADE: &str = "select to_regclass('unread') is not null";

const TABLES: &str = "
create table if not exists messages (
    place bigserial primary key, id bigint, key text, value text, is_done bool default false);
create index if not exists open on messages (place) where not is_done;
create table if not exists outputs (
    place bigserial primary key, name bigint default (random() * 9e15)::bigint, id bigint,
    value text, is_once bool default false, is_read bool default false);
create unique index if not exists once on outputs (id) where is_once;
create index if not exists unread on outputs (place) where not is_read";

const PUBLISH: &str = "
insert into messages (id, key, value) select * from unnest($1::bigint[], $2::text[], $3::text[])";

/// The rows are locked until the transaction ends, and with it the connection at the latest.
const TAKE: &str = "
select place, id, key, value from messages where not is_done
order by place limit $1 for update skip locked";

const ACKNOWLEDGE: &str = "update messages set is_done = true where place = any($1)";

/// A row that a consumer has taken names the transaction that locks it. To try a lock would make
/// the consumer skip the row.
const COUNT: &str = "
select count(*) filter (where not is_done), count(*) filter (where is_done),
    count(*) filter (where not is_done and xmax = any(
        array(select backend_xid from pg_stat_activity where backend_xid is not null)))
from messages";

const HAS_OTHER_TABLES: &str = "
select exists (select from pg_stat_user_tables where relname not in ('messages', 'outputs'))
    or exists (select from pg_database where not datistemplate and datname <> 'postgres')";

const WRITE: &str =
    "insert into outputs (id, value, is_once) values ($1, $2, $3) on conflict do nothing";

/// After a crash, places may be given again. The random name tells such rows apart.
const READ: &str = "
select name, coalesce(id, -1), coalesce(value, ''), place from outputs
where not is_read order by place";

const FORGET: &str = "update outputs set is_read = true where place = any($1)";

pub struct Connection {
    client: tokio_postgres::Client,
    take: Statement,
    /// Writes an output, if they go into this server.
    write: Option<Statement>,
    /// The places of the outputs in the last answer. It has arrived once the next one is asked for.
    told: Vec<i64>,
}

impl Client for Connection {
    async fn connect(port: u16, options: &Options) -> io::Result<Connection> {
        let mut config = Config::new();
        config.host("127.0.0.1").port(port).user("aftermath").dbname("postgres");
        let (client, connection) = config.connect(NoTls).await.map_err(io::Error::other)?;
        tokio::spawn(connection);
        let is_made = client.query_one(IS_MADE, &[]).await.map_err(io::Error::other)?;
        if !is_made.get::<_, bool>(0) {
            client.batch_execute(TABLES).await.map_err(io::Error::other)?;
        }
        let write = match options.choice("outputs") {
            "same-transaction" => Some(client.prepare(WRITE).await.map_err(io::Error::other)?),
            _ => None,
        };
        let take = client.prepare(TAKE).await.map_err(io::Error::other)?;
        Ok(Connection { client, take, write, told: Vec::new() })
    }

    async fn publish(&mut self, messages: &[Message]) -> io::Result<()> {
        let ids: Vec<i64> = messages.iter().map(|message| message.id as i64).collect();
        let keys: Vec<&str> = messages.iter().map(|message| &*message.key).collect();
        let values: Vec<&str> = messages.iter().map(|message| &*message.value).collect();
        let done = self.client.execute(PUBLISH, &[&ids, &keys, &values]).await;
        done.map(drop).map_err(io::Error::other)
    }

    async fn take(&mut self, most: usize) -> io::Result<Vec<Delivery>> {
        // Pipelined, so that a batch takes one round trip as with the other engines.
        let query = async { self.client.query(&self.take, &[&(most as i64)]).await };
        let taken = try_join(self.client.batch_execute("begin"), query).await;
        let ((), rows) = taken.map_err(io::Error::other)?;
        if rows.is_empty() {
            self.client.batch_execute("commit").await.map_err(io::Error::other)?;
            sleep(LOOKS_AGAIN).await;
        }
        let delivery = |row: &tokio_postgres::Row| {
            let place: i64 = row.get(0);
            let id: i64 = row.get(1);
            let message = Message { id: id as u64, key: row.get(2), value: row.get(3) };
            Delivery { message, handle: place.to_string() }
        };
        Ok(rows.iter().map(delivery).collect())
    }

    async fn acknowledge(&mut self, messages: &[Delivery]) -> io::Result<Vec<bool>> {
        let places = messages.iter().filter_map(|message| message.handle.parse().ok());
        let places: Vec<i64> = places.collect();
        self.client.execute(ACKNOWLEDGE, &[&places]).await.map_err(io::Error::other)?;
        self.client.batch_execute("commit").await.map_err(io::Error::other)?;
        Ok(vec![true; messages.len()])
    }

    async fn count(&mut self) -> io::Result<Count> {
        let row = self.client.query_one(COUNT, &[]).await.map_err(io::Error::other)?;
        let number = |column: usize| row.get::<_, i64>(column) as u64;
        let open = number(0);
        let acknowledged = number(1);
        let taken = number(2);
        Ok(Count { waiting: open - taken, taken, acknowledged })
    }

    async fn consumer_data(&mut self) -> io::Result<ConsumerData> {
        let row = self.client.query_one(HAS_OTHER_TABLES, &[]).await.map_err(io::Error::other)?;
        Ok(ConsumerData { exists: row.get(0), ..ConsumerData::default() })
    }

    fn keeps_outputs(&self) -> bool {
        self.write.is_some()
    }

    async fn write(&mut self, message: &Message, once: bool) -> io::Result<()> {
        let write = self.write.as_ref().ok_or(io::ErrorKind::Unsupported)?;
        let id = message.id as i64;
        let written = self.client.execute(write, &[&id, &message.value, &once]).await;
        written.map(drop).map_err(io::Error::other)
    }

    async fn outputs(&mut self) -> io::Result<Vec<Row>> {
        if !self.keeps_outputs() {
            return Ok(Vec::new());
        }
        if !self.told.is_empty() {
            self.client.execute(FORGET, &[&self.told]).await.map_err(io::Error::other)?;
        }
        let rows = self.client.query(READ, &[]).await.map_err(io::Error::other)?;
        self.told = rows.iter().map(|row| row.get(3)).collect();
        let output = |row: &tokio_postgres::Row| Row {
            number: row.get(0),
            id: row.get(1),
            value: row.get(2),
        };
        Ok(rows.iter().map(output).collect())
    }
}
