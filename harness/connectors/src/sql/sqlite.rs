//! SQLite files as outputs.
//!
//! Opening the application's own file would take locks that it could trip over, and would recover the
//! file after a crash in its place. So the file is copied with its log, and the copy is queried.

use super::holdings::{Dialect, holdings};
use super::stores::stores;
use super::{Database, Table};
use crate::connector::{Connector, Context, SendError, cannot_show};
use crate::files::{self, Files};
use crate::limits::{DATABASE, RecordTally};
use crate::rows;
use aftermath_core::application::{Output, Row, Source, Store};
use aftermath_core::servers::Holdings;
use rusqlite::config::DbConfig;
use rusqlite::fallible_iterator::FallibleIterator;
use rusqlite::types::ValueRef;
use rusqlite::{Batch, Connection};
use std::collections::BTreeMap;
use std::error::Error;
use std::fs::{self, DirBuilder};
use std::io::{self, ErrorKind};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// A full-text index is read through the shadow tables that have a row for each document. The virtual
/// table itself may show the rows of another table, whatever the index has.
const DIALECT: Dialect = Dialect {
    catalog: r#"
        select t.name, printf('"%w"', t.name), c.name, c.type
        from pragma_table_list t join pragma_table_info(t.name) c
        where t.schema = 'main' and t.name not glob 'sqlite_*' and (t.type = 'table'
            or t.type = 'shadow' and (t.name glob '*_content' or t.name glob '*_docsize'))"#,
    quote: "\"",
};

/// The endings of the files that hold the data of a database. SQLite rebuilds `-shm` from `-wal`.
const PARTS: [&str; 3] = ["", "-wal", "-journal"];

/// The bytes of each of the [`PARTS`] that exists.
type Snapshot = Vec<(&'static str, Vec<u8>)>;

pub struct Sqlite {
    files: Files,
    pattern: String,
    not_pending: Vec<String>,
    timeout: Duration,
    copies: BTreeMap<PathBuf, PrivateCopy>,
    /// How many copies have been made.
    copies_made: u64,
}

impl Sqlite {
    pub fn new(output: &Output, pattern: &str, context: &Context) -> Sqlite {
        Sqlite {
            not_pending: output.not_pending.clone(),
            files: Files::new(output, context),
            pattern: pattern.to_string(),
            timeout: context.timeout,
            copies: BTreeMap::new(),
            copies_made: 0,
        }
    }

    /// Brings the copies of all matching databases up to date.
    fn refresh(&mut self) -> io::Result<()> {
        let mut paths = self.files.matching(&self.pattern)?;
        paths.retain(|path| {
            let name = path.to_string_lossy();
            !["-wal", "-journal", "-shm"].iter().any(|ending| name.ends_with(ending))
        });
        if paths.is_empty() {
            let problem =
                format!("there is no file `{}` {}", self.pattern, self.files.place(&self.pattern));
            return Err(io::Error::new(ErrorKind::NotFound, problem));
        }
        self.copies.retain(|path, _| paths.binary_search(path).is_ok());
        for path in paths {
            let snapshot = read_parts(&path)?;
            if self.copies.get(&path).is_none_or(|copy| copy.snapshot != snapshot) {
                let copy = PrivateCopy::new(settle(&path, snapshot, self.timeout)?)?;
                self.copies.insert(path, copy);
                self.copies_made += 1;
            }
        }
        Ok(())
    }

    fn query_copies(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let Source::Sqlite { query, .. } = source else {
            return Err(cannot_show(source));
        };
        let mut rows = Vec::new();
        for copy in self.copies.values_mut() {
            rows.append(&mut copy.rows(query)?);
        }
        Ok(rows)
    }
}

impl Connector for Sqlite {
    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        self.refresh()?;
        self.query_copies(source)
    }

    fn read_table(&mut self, source: &Source) -> io::Result<Table> {
        let Source::Sqlite { query, .. } = source else { return Err(cannot_show(source)) };
        self.refresh()?;
        let mut all = Table::default();
        for copy in self.copies.values_mut() {
            let Table { columns, mut records } = copy.query(query)?;
            if !all.columns.is_empty() && all.columns != columns {
                return Err(io::Error::other("its files have different columns"));
            }
            all.columns = columns;
            all.records.append(&mut records);
        }
        Ok(all)
    }

    fn version(&mut self, _source: &Source) -> io::Result<Option<String>> {
        self.refresh()?;
        Ok(Some(format!("{} of {} files", self.copies_made, self.copies.len())))
    }

    fn read_each(&mut self, sources: &[&Source]) -> Vec<io::Result<Vec<Row>>> {
        let refreshed = self.refresh();
        let read = |source: &&Source| match &refreshed {
            Ok(()) => self.query_copies(source),
            Err(error) => Err(io::Error::other(error.to_string())),
        };
        sources.iter().map(read).collect()
    }

    fn holdings(&mut self, _outputs: &[&Source]) -> io::Result<Holdings> {
        self.refresh()?;
        let mut sum = Holdings::default();
        for copy in self.copies.values_mut() {
            let own = holdings(copy, &DIALECT, None, &self.not_pending)?;
            add_up(&mut sum.contents, own.contents);
            add_up(&mut sum.data, own.data);
        }
        Ok(sum)
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        self.refresh()?;
        let mut all = Vec::new();
        for copy in self.copies.values_mut() {
            let source_of = |query| Source::Sqlite { file: self.pattern.clone(), query };
            all.extend(stores(copy, &DIALECT, source_of)?);
        }
        Ok(all)
    }
}

fn add_up(sums: &mut BTreeMap<String, u64>, counts: BTreeMap<String, u64>) {
    for (what, count) in counts {
        *sums.entry(what).or_default() += count;
    }
}

fn read_parts(database: &Path) -> io::Result<Snapshot> {
    let mut snapshot = Snapshot::new();
    for ending in PARTS {
        let mut path = database.as_os_str().to_owned();
        path.push(ending);
        match DATABASE.read_file(path.as_ref()) {
            Ok(bytes) => snapshot.push((ending, bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound && !ending.is_empty() => {}
            Err(error) => return Err(files::unreadable(Path::new(&path), error)),
        }
    }
    Ok(snapshot)
}

/// Reads a database until two reads agree. Its files then had those bytes at one moment, and SQLite
/// treats them as what a crash at that moment would have left.
fn settle(database: &Path, mut snapshot: Snapshot, timeout: Duration) -> io::Result<Snapshot> {
    let deadline = Instant::now() + timeout;
    loop {
        let again = read_parts(database)?;
        if again == snapshot {
            return Ok(snapshot);
        }
        if Instant::now() >= deadline {
            let problem = format!("{} changes too often to be copied", database.display());
            return Err(io::Error::new(ErrorKind::TimedOut, problem));
        }
        snapshot = again;
    }
}

/// A copy of a database. The fields are dropped in their order, so the folder outlives the connection.
struct PrivateCopy {
    snapshot: Snapshot,
    connection: Connection,
    _folder: TemporaryFolder,
}

impl PrivateCopy {
    fn new(snapshot: Snapshot) -> io::Result<PrivateCopy> {
        let folder = TemporaryFolder::new()?;
        for (ending, bytes) in &snapshot {
            fs::write(folder.0.join(format!("copy{ending}")), bytes)?;
        }
        let connection = Connection::open(folder.0.join("copy")).map_err(io::Error::other)?;
        // Nobody else uses the copy, so it needs no shared memory and no syncs.
        let settings =
            "pragma locking_mode = exclusive; pragma synchronous = off; pragma query_only = on";
        connection.execute_batch(settings).map_err(io::Error::other)?;
        // The copy is removed when it is closed, so moving its log into it would be wasted work.
        let no_checkpoint = DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE;
        connection.set_db_config(no_checkpoint, true).map_err(io::Error::other)?;
        Ok(PrivateCopy { snapshot, connection, _folder: folder })
    }
}

impl Database for PrivateCopy {
    fn execute(&mut self, statements: &str) -> Result<Vec<Table>, SendError> {
        run(&self.connection, statements).map_err(|error| SendError::Rejected(error.to_string()))
    }
}

fn run(connection: &Connection, statements: &str) -> Result<Vec<Table>, Box<dyn Error>> {
    let mut tables = Vec::new();
    let mut tally = RecordTally::default();
    let mut batch = Batch::new(connection, statements);
    while let Some(mut statement) = batch.next()? {
        let columns = (0..statement.column_count())
            .map(|index| statement.column_name(index).map(String::from))
            .collect::<rusqlite::Result<Vec<String>>>()?;
        let mut records = Vec::new();
        let mut results = statement.query([])?;
        while let Some(result) = results.next()? {
            let cells = (0..columns.len()).map(|index| result.get_ref(index).map(cell_text));
            let record: Vec<_> = cells.collect::<Result<_, _>>()?;
            tally.add(&record)?;
            records.push(record);
        }
        if !columns.is_empty() {
            tables.push(Table { columns, records });
        }
    }
    Ok(tables)
}

fn cell_text(value: ValueRef) -> Option<String> {
    match value {
        ValueRef::Null => None,
        ValueRef::Integer(number) => Some(number.to_string()),
        ValueRef::Real(number) => Some(format!("{number:?}")),
        ValueRef::Text(bytes) | ValueRef::Blob(bytes) => Some(rows::text_of(bytes)),
    }
}

/// A new folder that only this user can read, and that is removed when it is dropped.
struct TemporaryFolder(PathBuf);

impl TemporaryFolder {
    fn new() -> io::Result<TemporaryFolder> {
        let mut number = 0;
        loop {
            let name = format!("aftermath-sqlite-{}-{number}", std::process::id());
            let path = std::env::temp_dir().join(name);
            match DirBuilder::new().mode(0o700).create(&path) {
                Ok(()) => return Ok(TemporaryFolder(path)),
                Err(error) if error.kind() == ErrorKind::AlreadyExists => number += 1,
                Err(error) => {
                    let problem = format!("cannot create {}: {error}", path.display());
                    return Err(io::Error::new(error.kind(), problem));
                }
            }
        }
    }
}

impl Drop for TemporaryFolder {
    fn drop(&mut self) {
        // A folder that cannot be removed only takes space.
        let _ = fs::remove_dir_all(&self.0);
    }
}
