//! The connector of MySQL and MariaDB.

use super::holdings::{Dialect, holdings};
use super::stores::stores;
use super::{Database, Table, mysql_login, mysql_wire, quoted};
use crate::connector::{Connector, Context, SendError, Skips, cannot_show, cannot_take};
use crate::session::Session;
use aftermath_core::application::{Destination, Message, Row, Source, Store};
use aftermath_core::servers::{Holdings, Server};
use std::io;

const DIALECT: Dialect = Dialect {
    catalog: "
        select if(c.table_schema = database(), c.table_name, concat(c.table_schema, '.', c.table_name)),
            concat('`', replace(c.table_schema, '`', '``'), '`.`', replace(c.table_name, '`', '``'), '`'),
            c.column_name, c.column_type
        from information_schema.columns c join information_schema.tables t
            on t.table_schema = c.table_schema and t.table_name = c.table_name
        where t.table_type in ('BASE TABLE', 'SYSTEM VERSIONED')
            and c.table_schema not in ('information_schema', 'mysql', 'performance_schema', 'sys')
            and t.table_schema not in ('information_schema', 'mysql', 'performance_schema', 'sys')",
    quote: "`",
};

/// MySQL would answer from statistics that are up to a day old. MariaDB skips that comment.
const COUNTERS: &str = "
    set lock_wait_timeout = 1 /*!80003 , information_schema_stats_expiry = 0 */;
    select c.table_schema, c.table_name, c.column_name, c.column_type, coalesce(t.auto_increment, 1)
    from information_schema.columns c join information_schema.tables t
        on t.table_schema = c.table_schema and t.table_name = c.table_name
    where c.extra like '%auto_increment%'
        and c.table_schema not in ('information_schema', 'mysql', 'performance_schema', 'sys')
        and t.table_schema not in ('information_schema', 'mysql', 'performance_schema', 'sys')";

/// Only MariaDB has sequences that belong to no table.
const SEQUENCES: &str = "
    select table_schema, table_name from information_schema.tables where table_type = 'SEQUENCE'";

pub struct Mysql {
    session: Session,
}

impl Mysql {
    pub fn new(host: &str, server: &Server, context: &Context) -> Mysql {
        Mysql { session: Session::new(host, server, context.timeout, mysql_login::log_in) }
    }

    fn log_out(&mut self) {
        if let Some(connection) = self.session.detach() {
            mysql_wire::log_out(connection);
        }
    }

    fn skip_auto_increments(&mut self, skips: &mut Skips) -> io::Result<()> {
        for [schema, table, column, column_type, next] in self.records(COUNTERS)? {
            let table = full_name(&schema, &table);
            let next = skipped(number(&next)?, 1, largest(&column_type), skips);
            let alter =
                format!("set lock_wait_timeout = 1; alter table {table} auto_increment = {next}");
            if self.execute(&alter).is_err() {
                // ALTER waits for each open transaction of the application that has used the table.
                // A row that is rolled back moves the counter too.
                let column = quoted(&column, "`");
                self.execute(&format!(
                    "set foreign_key_checks = 0; begin;
                    insert ignore into {table} ({column}) values ({next}); rollback"
                ))?;
            }
        }
        Ok(())
    }

    fn skip_sequence_objects(&mut self, skips: &mut Skips) -> io::Result<()> {
        for [schema, name] in self.records(SEQUENCES)? {
            let sequence = full_name(&schema, &name);
            let query = format!(
                "select next_not_cached_value, increment,
                    if(increment < 0, minimum_value, maximum_value) from {sequence}"
            );
            for [next, step, bound] in self.records(&query)? {
                // An increment of 0 stands for the server's auto_increment_increment.
                let step = Some(number(&step)?).filter(|step| *step != 0).unwrap_or(1);
                let next = skipped(number(&next)?, step, number(&bound)?, skips);
                self.execute(&format!("do setval({sequence}, {next})"))?;
            }
        }
        Ok(())
    }
}

fn full_name(schema: &str, table: &str) -> String {
    format!("{}.{}", quoted(schema, "`"), quoted(table, "`"))
}

fn number(text: &str) -> io::Result<i128> {
    text.parse()
        .map_err(|_| io::Error::other(format!("a sequence is at `{text}`, not at a number")))
}

/// The value of a counter after the skip, which takes at most half of the room that it has left.
fn skipped(next: i128, step: i128, bound: i128, skips: &mut Skips) -> i128 {
    next + step * ((bound - next) / step / 2).clamp(0, skips.next_steps().into())
}

/// The largest value of an integer type, such as `smallint unsigned`.
fn largest(column_type: &str) -> i128 {
    let widths = [("tinyint", 8), ("smallint", 16), ("mediumint", 24), ("int", 32)];
    let width = widths.iter().find(|(name, _)| column_type.starts_with(name));
    let bits = width.map_or(64, |(_, bits)| *bits);
    if column_type.contains("unsigned") { (1 << bits) - 1 } else { (1 << (bits - 1)) - 1 }
}

impl Drop for Mysql {
    fn drop(&mut self) {
        self.log_out();
    }
}

impl Database for Mysql {
    fn execute(&mut self, statements: &str) -> Result<Vec<Table>, SendError> {
        self.session.request(|connection| mysql_wire::execute(connection, statements))
    }
}

impl Connector for Mysql {
    fn ping(&mut self) -> io::Result<()> {
        self.execute("do 1")?;
        Ok(())
    }

    fn set_up(&mut self) -> io::Result<()> {
        let schema = self.session.server.schema.clone().unwrap_or_default();
        if !schema.trim().is_empty() {
            self.apply(&schema)?;
            // A dump changes settings of its session, such as the current database.
            self.log_out();
        }
        Ok(())
    }

    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        match destination {
            Destination::Sql => self.execute(&message.body).map(drop),
            _ => Err(cannot_take(destination)),
        }
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        Ok(self.read_table(source)?.into_rows().collect())
    }

    fn read_table(&mut self, source: &Source) -> io::Result<Table> {
        let Source::Sql(query) = source else { return Err(cannot_show(source)) };
        self.query(query)
    }

    fn holdings(&mut self, _outputs: &[&Source]) -> io::Result<Holdings> {
        let server = self.session.server.clone();
        holdings(self, &DIALECT, server.pending.as_deref(), &server.not_pending)
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        stores(self, &DIALECT, Source::Sql)
    }

    fn skip_sequences(&mut self, skips: &mut Skips) -> io::Result<()> {
        self.skip_auto_increments(skips)?;
        self.skip_sequence_objects(skips)?;
        // Later requests must not have the settings that were changed for this one.
        self.log_out();
        Ok(())
    }
}
