//! A relay that forwards numbers at least once, and its client.
//!
//! This is ordinary tokio code, except that its sockets come from `aftermath_net::net`.

use aftermath_net::net::{TcpListener, TcpStream};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::sleep;

const ACK: u8 = 1;

/// Receives one number per connection, forwards it, and then acknowledges it.
pub async fn relay(address: &str, downstream: &str) -> io::Result<()> {
    let listener = TcpListener::bind(address).await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        let Ok(number) = client.read_u64().await else { continue };

        // To plant a bug, uncomment the next line. A crash after this early ACK loses the number.
        // client.write_u8(ACK).await?;

        sleep(Duration::from_millis(10)).await; // Your work goes here.
        send(downstream, number).await?;
        // A client that misses the acknowledgement sends the number again.
        let _ = client.write_u8(ACK).await;
    }
}

/// Sends a number, and retries until it is acknowledged.
pub async fn publish(address: &str, number: u64) -> io::Result<()> {
    while send(address, number).await.is_err() {
        sleep(Duration::from_millis(50)).await;
    }
    Ok(())
}

async fn send(address: &str, number: u64) -> io::Result<()> {
    let mut stream = TcpStream::connect(address).await?;
    stream.write_u64(number).await?;
    stream.read_u8().await?;
    Ok(())
}

#[cfg(test)]
mod tests;
