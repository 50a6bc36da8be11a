//! A pool of sqlx on SQLite in WAL mode. The durable setting is `synchronous = FULL`.

use super::{Result, Store};
use sqlx::sqlite::{SqliteConnectOptions, SqliteJournalMode, SqlitePool, SqliteSynchronous};
use std::path::Path;

pub struct Sqlite(SqlitePool);

impl Store for Sqlite {
    const NAME: &str = "sqlite";

    async fn open(directory: &Path, is_durable: bool) -> Result<Self> {
        let synchronous =
            if is_durable { SqliteSynchronous::Full } else { SqliteSynchronous::Normal };
        let options = SqliteConnectOptions::new()
            .filename(directory.join("numbers.db"))
            .create_if_missing(true)
            .journal_mode(SqliteJournalMode::Wal)
            .synchronous(synchronous)
            // So that a short run has checkpoints, and reuses its log.
            .pragma("wal_autocheckpoint", "8");
        let pool = SqlitePool::connect_with(options).await?;
        sqlx::query("create table if not exists numbers(n integer)").execute(&pool).await?;
        Ok(Sqlite(pool))
    }

    async fn add(&self, number: i64) -> Result<()> {
        sqlx::query("insert into numbers values (?)").bind(number).execute(&self.0).await?;
        Ok(())
    }

    async fn numbers(&self) -> Result<Vec<i64>> {
        Ok(sqlx::query_scalar("select n from numbers").fetch_all(&self.0).await?)
    }
}
