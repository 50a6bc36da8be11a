//! Orders over the channels of a mini-redis server, from the `redis` crate to mini-redis's client.

use crate::Result;
use std::future::pending;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::time::sleep;

pub async fn server() -> Result<()> {
    mini_redis::server::run(TcpListener::bind("0.0.0.0:6379").await?, pending::<()>()).await
}

/// Publishes an order once.
pub async fn order(id: u64) -> Result<()> {
    let client = redis::Client::open("redis://gateway")?;
    let mut connection = client.get_multiplexed_async_connection().await?;
    Ok(redis::cmd("PUBLISH").arg("orders").arg(id).exec_async(&mut connection).await?)
}

/// Subscribes again a second after each failure.
pub async fn subscriber(record: impl Fn(u64)) -> Result<()> {
    loop {
        let _ = listen(&record).await;
        sleep(Duration::from_secs(1)).await;
    }
}

async fn listen(record: impl Fn(u64)) -> Result<()> {
    let client = mini_redis::client::connect("gateway:6379").await?;
    let mut orders = client.subscribe(vec!["orders".to_string()]).await?;
    while let Some(message) = orders.next_message().await? {
        record(str::from_utf8(&message.content)?.parse()?);
    }
    Ok(())
}
