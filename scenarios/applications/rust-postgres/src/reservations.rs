//! Two designs that reserve stock once for each idempotency key. The first has a bug.

use anyhow::Result;
use deadpool_postgres::{Client, Transaction};

#[derive(serde::Deserialize)]
pub struct Order {
    id: String,
    item: String,
    quantity: i32,
}

const FIND_KEY: &str = "SELECT 1 FROM requests WHERE key = $1";
const RECORD_KEY: &str = "INSERT INTO requests VALUES ($1) ON CONFLICT DO NOTHING";

/// The bug: a failure after the commit leaves a reservation whose key is not recorded.
pub async fn key_after_commit(db: &mut Client, key: &str, order: &Order) -> Result<()> {
    if db.query_opt(FIND_KEY, &[&key]).await?.is_none() {
        let transaction = db.transaction().await?;
        reserve(&transaction, order).await?;
        transaction.commit().await?;
        db.execute(RECORD_KEY, &[&key]).await?;
    }
    Ok(())
}

/// The fix: the key and the reservation are committed together.
pub async fn key_in_transaction(db: &mut Client, key: &str, order: &Order) -> Result<()> {
    let transaction = db.transaction().await?;
    let is_new = transaction.execute(RECORD_KEY, &[&key]).await? == 1;
    if is_new {
        reserve(&transaction, order).await?;
    }
    transaction.commit().await?;
    Ok(())
}

async fn reserve(transaction: &Transaction<'_>, order: &Order) -> Result<()> {
    let insert = "INSERT INTO reservations (order_id, item, quantity) VALUES ($1, $2, $3)";
    transaction.execute(insert, &[&order.id, &order.item, &order.quantity]).await?;
    Ok(())
}
