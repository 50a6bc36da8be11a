//! Missing fsyncs, a full disk, and SQLite.

use crate::store::*;

#[test]
fn control() {
    right(set(|s, buggy| store(s, move || plain(buggy))), runs(60));
}

/// Records have 5,008 bytes. After a failed write, the buggy one goes on without cutting off the
/// part that was written, so that later records cannot be read.
#[test]
fn full_disk_tears_a_record() {
    const SIZE: usize = 5008;
    fn big(number: i64) -> Vec<u8> {
        record(number).repeat(SIZE / 16)
    }
    fn read() -> io::Result<Vec<i64>> {
        let number = |r: &[u8; SIZE]| i64::from_be_bytes(r[..8].try_into().unwrap());
        let bytes = fs::read("/numbers")?;
        let (records, _) = bytes.as_chunks();
        Ok(records.iter().take_while(|r| big(number(r)) == **r).map(number).collect())
    }
    async fn main(buggy: bool) -> R {
        let mut file = File::options().create(true).append(true).open("/numbers")?;
        file.set_len((SIZE * read()?.len()) as u64)?;
        file.sync_all()?;
        sync("/")?;
        let listener = TcpListener::bind("0.0.0.0:7000").await?;
        loop {
            let mut peer = listener.accept().await?.0;
            let Ok(Ok(request)) = tokio::time::timeout(ms(200), peer.read_i64()).await else {
                continue;
            };
            if request != LIST {
                match file.write_all(&big(request)) {
                    Err(_) if buggy => continue,
                    written => written?,
                }
                file.sync_data()?;
            }
            let _ = peer.write_all(&response(if request == LIST { read()? } else { vec![] })).await;
        }
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(100).only(&["storage-refuse"]));
}

/// The buggy one has `synchronous=normal`, which does not fsync a commit.
fn sqlite(locking: &str, buggy: bool) -> R {
    let db = rusqlite::Connection::open("/app.db")?;
    db.pragma_update(None, "locking_mode", locking)?;
    db.pragma_update(None, "journal_mode", "wal")?;
    db.pragma_update(None, "synchronous", if buggy { "normal" } else { "full" })?;
    db.execute_batch("create table if not exists t(n integer)")?;
    sync("/")?;
    serve_blocking(|request| {
        if request != LIST {
            db.execute("insert into t values (?1)", [request])?;
            return Ok(vec![]);
        }
        let mut query = db.prepare("select n from t")?;
        Ok(query.query_map([], |row| row.get(0))?.collect::<Result<_, _>>()?)
    })
}

#[test]
fn sqlite_wal() {
    right(set(|s, buggy| store(s, move || blocking(move || sqlite("normal", buggy)))), runs(60));
}

#[test]
fn sqlite_wal_exclusive() {
    right(set(|s, buggy| store(s, move || blocking(move || sqlite("exclusive", buggy)))), runs(60));
}

/// A second connection writes every 10 ms. A writer waits up to a second for the other one.
#[test]
fn sqlite_waits_for_a_lock() {
    fn open(buggy: bool) -> R<rusqlite::Connection> {
        let db = rusqlite::Connection::open("/app.db")?;
        db.busy_timeout(ms(1000))?;
        db.pragma_update(None, "synchronous", if buggy { "off" } else { "extra" })?;
        db.execute_batch("create table if not exists t(n integer)")?;
        Ok(db)
    }
    fn main(buggy: bool) -> R {
        let db = open(buggy)?;
        let other = open(buggy)?;
        std::thread::spawn(move || {
            for _ in 0..50 {
                std::thread::sleep(ms(10));
                let _ = other.execute("insert into t values (-1)", []);
            }
        });
        serve_blocking(|request| {
            if request != LIST {
                db.execute("insert into t values (?1)", [request])?;
                return Ok(vec![]);
            }
            let mut query = db.prepare("select n from t where n >= 0")?;
            Ok(query.query_map([], |row| row.get(0))?.collect::<Result<_, _>>()?)
        })
    }
    let scenario = set(|s, buggy| store(s, move || blocking(move || main(buggy))));
    right(scenario, runs(60).only(&["power-loss"]));
}

#[test]
fn missing_fsync_within_5_runs() {
    right(set(|s, buggy| store(s, move || plain(buggy))), runs(5));
}
