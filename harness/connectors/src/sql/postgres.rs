//! The connector of PostgreSQL.
//!
//! A connection sees one database. So each further database of the server has a session of its own,
//! and statements for it begin with psql's line `\connect NAME`.

use super::holdings::{Dialect, holdings};
use super::stores::stores;
use super::{Database, Table, postgres_dump, postgres_login, postgres_wire};
use crate::connector::{Connector, Context, SendError, Skips, cannot_show, cannot_take};
use crate::pattern;
use crate::session::Session;
use aftermath_core::application::{Destination, Message, Row, Source, Store};
use aftermath_core::servers::{Holdings, Server};
use std::collections::BTreeMap;
use std::io;
use std::time::Instant;

/// Each row is counted once: a partition through its parent, and a table that inherits by itself.
const DIALECT: Dialect = Dialect {
    catalog: "
        select case nspname when 'public' then relname::text else nspname || '.' || relname end,
            format('%s %I.%I', case relkind when 'r' then 'only' end, nspname, relname),
            attname, format_type(atttypid, null)
        from pg_class
            join pg_namespace on pg_namespace.oid = relnamespace
            join pg_attribute on attrelid = pg_class.oid and attnum > 0 and not attisdropped
        where relkind in ('r', 'p', 'm') and relispopulated and not relispartition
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

const OTHER_DATABASES: &str = "
    select datname from pg_database
    where datallowconn and not datistemplate and datname <> current_database()
        and has_database_privilege(oid, 'connect')
    order by datname";

/// Objects from the id 16384 on are the user's, and a function of the user's may write although it is
/// declared stable. `*` stands for code that can run without being named.
const NAMES_WITH_EFFECTS: &str = "
    with functions as (
        select p.oid, proname from pg_proc p join pg_language l on l.oid = prolang
        where provolatile = 'v' or proname like '%to_xml%'
            or p.oid >= 16384 and (prokind <> 'f' or lanname not in ('c', 'internal')))
    select proname::text from functions
    union select relname from pg_class where oid >= 16384 and (relhasrules or relrowsecurity)
    union select typname from pg_type where oid >= 16384 and typtype = 'd'
    union select '*' from pg_operator o join functions f on f.oid = oprcode where o.oid >= 16384
    union select '*' from pg_cast c join functions f on f.oid = castfunc where c.oid >= 16384
    union select '*' from pg_foreign_table
    union select '*' from pg_event_trigger where evtevent = 'login'";

/// A client that has lost power keeps its locks until TCP notices, by default after two hours.
const LOCK_WAITS: &str = "select count(*) from pg_locks where not granted";

/// A locked table must not delay the rows of the others.
const WITHOUT_WAITING: &str = "set local lock_timeout = 1;";

const CONNECT: &str = "\\connect ";

/// The database that the first line of some statements names, and the statements after that line.
pub fn split_database(statements: &str) -> (Option<&str>, &str) {
    let lines = statements.trim_start().strip_prefix(CONNECT).and_then(|it| it.split_once('\n'));
    match lines {
        Some((name, rest)) => (Some(name.trim()), rest),
        None => (None, statements),
    }
}

pub struct Postgres {
    session: Session,
    others: BTreeMap<String, Postgres>,
}

impl Postgres {
    pub fn new(host: &str, server: &Server, context: &Context) -> Postgres {
        Postgres::of(Session::new(host, server, context.timeout, postgres_login::log_in))
    }

    fn of(session: Session) -> Postgres {
        Postgres { session, others: BTreeMap::new() }
    }

    /// The client of a database of this server. `None` is the server's own.
    fn in_database(&mut self, name: Option<&str>) -> &mut Postgres {
        let Some(name) = name else { return self };
        let other = self.others.entry(name.to_string());
        other.or_insert_with(|| Postgres::of(self.session.in_database(name)))
    }

    fn other_databases(&mut self) -> io::Result<Vec<String>> {
        Ok(self.records(OTHER_DATABASES)?.into_iter().map(|[name]| name).collect())
    }

    /// A sequence skips at most half of the room that it has left.
    fn skip_own_sequences(&mut self, skips: &mut Skips) -> io::Result<()> {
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
            Destination::Sql => {
                let (database, statements) = split_database(&message.body);
                self.in_database(database).execute(statements).map(drop)
            }
            _ => Err(cannot_take(destination)),
        }
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        Ok(self.read_table(source)?.into_rows().collect())
    }

    fn read_table(&mut self, source: &Source) -> io::Result<Table> {
        let Source::Sql(query) = source else { return Err(cannot_show(source)) };
        let (database, query) = split_database(query);
        self.in_database(database).query(query)
    }

    /// The snapshot changes whenever a transaction that has written ends, in any database.
    fn version(&mut self, _source: &Source) -> io::Result<Option<String>> {
        Ok(self.records::<1>("select txid_current_snapshot()")?.into_flattened().pop())
    }

    /// All queries go in one request. If the server rejects that, each is tried by itself.
    fn read_each(&mut self, sources: &[&Source]) -> Vec<io::Result<Vec<Row>>> {
        let queries = Vec::from_iter(sources.iter().map_while(|source| match source {
            Source::Sql(query) => Some(query.as_str()),
            _ => None,
        }));
        if queries.len() < sources.len().max(2) {
            return sources.iter().map(|source| self.read(source)).collect();
        }
        let begun = Instant::now();
        // A query may end with a comment.
        let all = self.execute(&format!("{WITHOUT_WAITING}{}", queries.join("\n;")));
        if let Ok(tables) = all
            && tables.len() == queries.len()
        {
            let rows_of = |table: Table| Ok(table.into_rows().collect());
            return tables.into_iter().map(rows_of).collect();
        }
        let read = |query| {
            if begun.elapsed() >= self.session.timeout {
                return Err(io::ErrorKind::TimedOut.into());
            }
            self.rows(&format!("{WITHOUT_WAITING}{query}"))
        };
        queries.into_iter().map(read).collect()
    }

    fn holdings(&mut self, _outputs: &[&Source]) -> io::Result<Holdings> {
        let Server { pending, not_pending, .. } = self.session.server.clone();
        if let Some((database, query)) = pending.as_deref().map(split_database) {
            return holdings(self.in_database(database), &DIALECT, Some(query), &not_pending);
        }
        let mut all = holdings(self, &DIALECT, None, &not_pending)?;
        if !pattern::matches_any(&not_pending, "pg_locks") {
            let counts = self.records(LOCK_WAITS)?;
            let waiting = counts.first().and_then(|[count]| count.parse().ok()).unwrap_or(0);
            if waiting > 0 {
                all.backlog.insert("queries waiting in `pg_locks`".to_string(), waiting);
            }
        }
        for name in self.other_databases()? {
            let other = holdings(self.in_database(Some(&name)), &DIALECT, None, &not_pending)?;
            let with_place = |(what, count)| (format!("{what} in the database `{name}`"), count);
            all.contents.extend(other.contents.into_iter().map(with_place));
            all.data.extend(other.data.into_iter().map(with_place));
        }
        Ok(all)
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        let mut all = stores(self, &DIALECT, Source::Sql)?;
        for name in self.other_databases()? {
            let source_of = |query| Source::Sql(format!("{CONNECT}{name}\n{query}"));
            for store in stores(self.in_database(Some(&name)), &DIALECT, source_of)? {
                all.push(Store { name: format!("{name}.{}", store.name), ..store });
            }
        }
        Ok(all)
    }

    fn names_with_effects(&mut self) -> io::Result<Vec<String>> {
        let mut all = self.records::<1>(NAMES_WITH_EFFECTS)?;
        for name in self.other_databases()? {
            all.extend(self.in_database(Some(&name)).records(NAMES_WITH_EFFECTS)?);
        }
        Ok(all.into_flattened())
    }

    fn skip_sequences(&mut self, skips: &mut Skips) -> io::Result<()> {
        self.skip_own_sequences(skips)?;
        for name in self.other_databases()? {
            self.in_database(Some(&name)).skip_own_sequences(skips)?;
        }
        Ok(())
    }
}
