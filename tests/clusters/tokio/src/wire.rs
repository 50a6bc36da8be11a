//! Calls over TCP: a line of words, which is answered by `ok RESULT` or `error REASON`.

use std::collections::HashMap;
use std::io::{Error, Result};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub const PORT: u16 = 7000;
const TIMEOUT: Duration = Duration::from_millis(500);

/// A connection to each host. One that fails is dropped, so a late answer is never misread.
#[derive(Default)]
pub struct Pool(HashMap<String, BufReader<TcpStream>>);

impl Pool {
    pub async fn call(&mut self, host: &str, request: &str) -> Result<String> {
        let line = tokio::time::timeout(TIMEOUT, self.exchange(host, request)).await??;
        match line.strip_prefix("ok ") {
            Some(result) => Ok(result.to_owned()),
            None => Err(Error::other(format!("{host}: {line}"))),
        }
    }

    async fn exchange(&mut self, host: &str, request: &str) -> Result<String> {
        let mut stream = match self.0.remove(host) {
            Some(stream) => stream,
            None => BufReader::new(TcpStream::connect((host, PORT)).await?),
        };
        stream.write_all(format!("{request}\n").as_bytes()).await?;
        let mut line = String::new();
        stream.read_line(&mut line).await?;
        if line.pop() != Some('\n') {
            return Err(Error::other(format!("{host} closed the connection")));
        }
        self.0.insert(host.to_owned(), stream);
        Ok(line)
    }
}
