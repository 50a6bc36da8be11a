//! A relay that forwards numbers at least once, and its client.
//!
//! This is ordinary tokio code. Only outside Linux do its sockets come from `aftermath_net::net`.

#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
use aftermath_net::net::{TcpListener, TcpStream};
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
#[cfg(all(target_os = "linux", target_env = "gnu"))]
use tokio::net::{TcpListener, TcpStream};
use tokio::time::{sleep, timeout};

const ACK: u8 = 1;

/// Receives one number per connection, forwards it, and then acknowledges it.
pub async fn relay(address: &str, downstream: &str) -> io::Result<()> {
    let listener = TcpListener::bind(address).await?;
    loop {
        let (client, _) = listener.accept().await?;
        tokio::spawn(forward(client, downstream.to_string()));
    }
}

async fn forward(mut client: TcpStream, downstream: String) -> io::Result<()> {
    let number = client.read_u64().await?;

    // To plant a bug, uncomment the next line. A crash after this early ACK loses the number.
    // client.write_u8(ACK).await?;

    sleep(Duration::from_millis(10)).await; // Your work goes here.
    publish(&downstream, number).await?;
    // A client that misses the acknowledgement sends the number again.
    client.write_u8(ACK).await
}

/// Sends a number, and retries until it is acknowledged. A peer that has lost power never answers,
/// so each attempt has a timeout.
pub async fn publish(address: &str, number: u64) -> io::Result<()> {
    while !matches!(timeout(Duration::from_millis(500), send(address, number)).await, Ok(Ok(()))) {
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
