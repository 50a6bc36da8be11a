//! Orders as SQL statements from tokio-postgres, through a TCP proxy to a mock of the database.

use crate::{Result, WORK};
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::time::sleep;

const AUTHENTICATED: &[u8] = b"R\0\0\0\x08\0\0\0\0";
const INSERTED: &[u8] = b"C\0\0\0\x0fINSERT 0 1\0";
const READY: &[u8] = b"Z\0\0\0\x05I";

pub async fn order(id: u64) -> Result<()> {
    let settings = "host=gateway user=shop connect_timeout=1";
    let (client, connection) = tokio_postgres::connect(settings, tokio_postgres::NoTls).await?;
    tokio::spawn(connection);
    Ok(client.batch_execute(&format!("INSERT INTO orders VALUES ({id})")).await?)
}

pub async fn gateway() -> Result<()> {
    let listener = TcpListener::bind("0.0.0.0:5432").await?;
    loop {
        let (mut client, _) = listener.accept().await?;
        tokio::spawn(async move {
            copy_bidirectional(&mut client, &mut TcpStream::connect("backend:5432").await?).await
        });
    }
}

pub async fn backend(record: impl Fn(u64) + Clone + Send + 'static) -> Result<()> {
    let listener = TcpListener::bind("0.0.0.0:5432").await?;
    loop {
        tokio::spawn(session(listener.accept().await?.0, record.clone()));
    }
}

/// Speaks enough of the wire protocol for the statement of [`order`].
async fn session(mut client: TcpStream, record: impl Fn(u64)) -> Result<()> {
    read_body(&mut client).await?;
    client.write_all(&[AUTHENTICATED, READY].concat()).await?;
    while client.read_u8().await? == b'Q' {
        let statement = String::from_utf8(read_body(&mut client).await?)?;
        record(statement.trim_matches(|letter: char| !letter.is_ascii_digit()).parse()?);
        sleep(WORK).await;
        client.write_all(&[INSERTED, READY].concat()).await?;
    }
    Ok(())
}

async fn read_body(client: &mut TcpStream) -> Result<Vec<u8>> {
    let mut body = vec![0; client.read_u32().await?.saturating_sub(4) as usize];
    client.read_exact(&mut body).await?;
    Ok(body)
}
