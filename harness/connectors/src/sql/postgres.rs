//! The connector of PostgreSQL.

use super::holdings::{Dialect, holdings};
use super::stores::stores;
use super::{Database, Table, postgres_dump, postgres_login, postgres_wire};
use crate::connector::{Connector, Context, SendError, Skips, cannot_show, cannot_take};
use crate::session::Session;
use aftermath_core::application::{Destination, Message, Row, Source, Store};
use aftermath_core::servers::{Holdings, Server};
use std::io;

/// Each row is counted once: a partition through its parent, and a table that inherits by itself.
const DIALECT: Dialect = Dialect {
    catalog: "
        select case nspname when 'public' then relname::text else nspname || '.' || relname end,
            format('%s %I.%I', case relkind when 'r' then 'only' end, nspname, relname),
            attname, format_type(atttypid, null)
        from pg_class
            join pg_namespace on pg_namespace.oid = relnamespace
            join pg_attribute on attrelid = pg_class.oid and attnum > 0 and not attisdropped
        where relkind in ('r', 'p') and not relispartition
            and nspname <> 'information_schema' and not starts_with(nspname, 'pg_')",
    quote: "\"",
};

/// The sequences that have room for two more steps.
const SEQUENCES: &str = "
    select quote_literal(format('%I.%I', schemaname, sequencename)), increment_by,
        case when increment_by > 0 then max_value else min_value end
    from pg_sequences
    where coalesce(last_value, start_value) + 2.0 * increment_by between min_value and max_value
    order by schemaname, sequencename";

pub struct Postgres {
    session: Session,
}

impl Postgres {
    pub fn new(host: &str, server: &Server, context: &Context) -> Postgres {
        Postgres { session: Session::new(host, server, context.timeout, postgres_login::log_in) }
    }
}

impl Database for Postgres {
    fn execute(&mut self, statements: &str) -> Result<Vec<Table>, SendError> {
        self.session.request(|connection| postgres_wire::execute(connection, statements))
    }
}

impl Connector for Postgres {
    fn ping(&mut self) -> io::Result<()> {
        self.execute("")?;
        Ok(())
    }

    fn set_up(&mut self) -> io::Result<()> {
        if let Some(schema) = self.session.server.schema.clone() {
            self.apply(&postgres_dump::as_sql(&schema))?;
            // A dump changes settings of its session, such as the search path.
            self.session.detach();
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
        match source {
            Source::Sql(query) => self.rows(query),
            _ => Err(cannot_show(source)),
        }
    }

    fn holdings(&mut self, _outputs: &[&Source]) -> io::Result<Holdings> {
        let server = self.session.server.clone();
        holdings(self, &DIALECT, server.pending.as_deref(), &server.not_pending)
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        stores(self, &DIALECT, Source::Sql)
    }

    /// A sequence skips at most half of the room that it has left.
    fn skip_sequences(&mut self, skips: &mut Skips) -> io::Result<()> {
        let mut statements = String::new();
        for [name, step, bound] in self.records(SEQUENCES)? {
            let steps = skips.next_steps();
            statements += &format!(
                "select setval({name},
                    (value + {step} * least({steps}, floor(({bound} - value) / {step} / 2)))::bigint)
                from (select nextval({name})::numeric as value) as present;"
            );
        }
        self.execute(&statements)?;
        Ok(())
    }
}
