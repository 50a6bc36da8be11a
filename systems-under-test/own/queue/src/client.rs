//! Publishers and consumers.

use crate::{BEAT, PATIENCE, PORT};
use aftermath_net::net::TcpStream;
use std::fmt::Display;
use std::io::{self, ErrorKind};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::time::{sleep, timeout};

/// Publishes a message, trying each broker in turn until one acknowledges it.
pub async fn publish(brokers: &[&str], message: impl Display) -> io::Result<()> {
    for broker in brokers.iter().cycle().take(40) {
        let asked = async {
            let stream = TcpStream::connect((*broker, PORT)).await?;
            let (read, mut write) = stream.into_split();
            write.write_all(format!("publish {message}\n").as_bytes()).await?;
            BufReader::new(read).lines().next_line().await
        };
        if let Ok(Ok(Some(answer))) = timeout(PATIENCE, asked).await
            && answer == "ok"
        {
            return Ok(());
        }
        sleep(BEAT).await;
    }
    Err(ErrorKind::TimedOut.into())
}

/// Consumes messages from the leader forever. After a failover it resumes at the next offset.
pub async fn consume(brokers: &[&str], mut each: impl FnMut(&str)) -> io::Result<()> {
    let mut next = 0;
    for broker in brokers.iter().cycle() {
        if let Ok(Ok(stream)) = timeout(PATIENCE, TcpStream::connect((*broker, PORT))).await {
            let (read, mut write) = stream.into_split();
            let _ = write.write_all(format!("consume {next}\n").as_bytes()).await;
            let mut lines = BufReader::new(read).lines();
            while let Ok(Ok(Some(line))) = timeout(PATIENCE, lines.next_line()).await {
                match line.strip_prefix("message ") {
                    Some(message) => {
                        each(message);
                        next += 1;
                    }
                    None if line == "not leader" => break,
                    None => {}
                }
            }
        }
        sleep(BEAT).await;
    }
    Ok(())
}
