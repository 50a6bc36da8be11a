//! Carries numbers to a host that uses a client library, one number a connection.

use crate::ms;
use set_server::Result;
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::time::timeout;

/// Acknowledges each number after `accept` has returned.
pub async fn serve(mut accept: impl AsyncFnMut(u64) -> Result<()>) -> Result<()> {
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        if let Ok(Ok(number)) = timeout(ms(200), client.read_u64()).await {
            accept(number).await?;
            // The client may have given up.
            let _ = client.write_u8(1).await;
        }
    }
}

/// Sends a number to the host `gateway`, once.
pub async fn send(number: u64) -> io::Result<()> {
    let attempt = async {
        let mut gateway = aftermath::net::TcpStream::connect("gateway:7000").await?;
        gateway.write_u64(number).await?;
        gateway.read_u8().await.map(drop)
    };
    timeout(ms(1000), attempt).await?
}
