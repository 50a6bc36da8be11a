//! Servers and clients from crates.io, used as in production. Nothing here depends on aftermath:
//! on Linux the tests simulate the system calls that these libraries make.

pub mod grpc;
pub mod http;
pub mod postgres;
pub mod pubsub;

use std::time::Duration;
use tokio::time::{sleep, timeout};

pub type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

/// How long a backend takes to answer after it has recorded an order.
const WORK: Duration = Duration::from_millis(100);

/// Repeats a request until it succeeds within 500 ms.
pub async fn retry<F: Future<Output = Result<()>>>(request: impl Fn() -> F) -> Result<()> {
    while !matches!(timeout(Duration::from_millis(500), request()).await, Ok(Ok(()))) {
        sleep(Duration::from_millis(100)).await;
    }
    Ok(())
}
