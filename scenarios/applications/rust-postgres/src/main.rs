//! A warehouse's API, which reserves stock for orders in PostgreSQL.
//!
//! A client that gets no answer sends its request again, with the same `Idempotency-Key`.

mod reservations;

use anyhow::Context;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use axum::{Json, Router};
use deadpool_postgres::tokio_postgres::NoTls;
use deadpool_postgres::{Config, Pool, Runtime};
use reservations::Order;
use std::env;
use tokio::net::TcpListener;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let url = env::var("DATABASE_URL").context("set DATABASE_URL to the address of PostgreSQL")?;
    let config = Config { url: Some(url), ..Config::default() };
    let pool = config.create_pool(Some(Runtime::Tokio1), NoTls)?;
    let app = Router::new().route("/reservations", post(post_reservation)).with_state(pool);
    let listener = TcpListener::bind("0.0.0.0:3000").await?;
    axum::serve(listener, app).await?;
    Ok(())
}

async fn post_reservation(
    State(pool): State<Pool>,
    headers: HeaderMap,
    Json(order): Json<Order>,
) -> (StatusCode, &'static str) {
    let Some(key) = headers.get("Idempotency-Key").and_then(|value| value.to_str().ok()) else {
        return (StatusCode::BAD_REQUEST, "the header Idempotency-Key is missing");
    };
    match reserve_once(&pool, key, &order).await {
        Ok(()) => (StatusCode::OK, "reserved"),
        Err(error) => {
            eprintln!("request {key} failed: {error:#}");
            (StatusCode::SERVICE_UNAVAILABLE, "send the request again")
        }
    }
}

async fn reserve_once(pool: &Pool, key: &str, order: &Order) -> anyhow::Result<()> {
    let mut db = pool.get().await?;
    if env::var("DESIGN").is_ok_and(|design| design == "key after commit") {
        reservations::key_after_commit(&mut db, key, order).await
    } else {
        reservations::key_in_transaction(&mut db, key, order).await
    }
}
