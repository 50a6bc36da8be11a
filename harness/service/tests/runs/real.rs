//! Outside a run, sockets and files are those of tokio.

use aftermath_service::fs::{self, File};
use aftermath_service::net::{TcpListener, TcpStream, UdpSocket};
use std::io;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

#[tokio::test]
async fn tcp_goes_over_the_loopback() -> io::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let mut client = TcpStream::connect(listener.local_addr()?).await?;
    let (server, from) = listener.accept().await?;
    assert_eq!(from, client.local_addr()?);
    let (mut read, mut write) = server.into_split();
    client.write_u64(7).await?;
    write.write_u64(read.read_u64().await? + 1).await?;
    let (mut read, _) = client.split();
    assert_eq!(read.read_u64().await?, 8);
    Ok(())
}

#[tokio::test]
async fn udp_goes_over_the_loopback() -> io::Result<()> {
    let a = UdpSocket::bind("127.0.0.1:0").await?;
    let b = UdpSocket::bind("127.0.0.1:0").await?;
    a.send_to(b"ping", b.local_addr()?).await?;
    let mut bytes = [0; 8];
    assert_eq!(b.recv_from(&mut bytes).await?, (4, a.local_addr()?));
    Ok(())
}

#[tokio::test]
async fn files_are_on_the_disk() -> io::Result<()> {
    let folder = std::env::temp_dir().join(format!("aftermath-files-{}", std::process::id()));
    fs::create_dir_all(&folder).await?;
    let path = folder.join("numbers");
    let mut file = File::create(&path).await?;
    file.write_all(b"1 2 3").await?;
    file.sync_all().await?;
    assert_eq!(std::fs::read(&path)?, b"1 2 3");
    assert_eq!(fs::metadata(&path).await?.len(), 5);
    assert_eq!(fs::read_dir(&folder).await?, [path]);
    fs::remove_dir_all(&folder).await
}
