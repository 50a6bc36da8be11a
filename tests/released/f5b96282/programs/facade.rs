// The sockets and files of `aftermath-net`, in a simulated run.

use super::ms;
use aftermath::{Guarantee, Input, Scenario, Sink, System};
use aftermath_net::fs::{self, DirEntry, File, Metadata, ReadDir};
use aftermath_net::net::tcp::{OwnedReadHalf, OwnedWriteHalf, ReadHalf, WriteHalf};
use aftermath_net::net::{TcpListener, TcpStream, ToSocketAddrs, UdpSocket, lookup_host};
use std::io::{self, SeekFrom};
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt};

async fn use_files() -> io::Result<()> {
    fs::create_dir_all("data/old").await?;
    fs::create_dir("data/empty").await?;
    fs::remove_dir("data/empty").await?;
    File::create("data/old/a").await?.sync_all().await?;
    let mut options = File::options();
    let mut file = options.read(true).write(true).truncate(false).create_new(true).open("new").await?;
    file.write_all(b"abc").await?;
    file.flush().await?;
    file.seek(SeekFrom::Start(1)).await?;
    assert_eq!(file.read_u8().await?, b'b');
    fs::rename("new", "data/old/b").await?;
    fs::remove_file("data/old/a").await?;
    let mut entries: ReadDir = fs::read_dir("data/old").await?;
    let entry: DirEntry = entries.next_entry().await?.unwrap();
    let metadata: Metadata = entry.metadata().await?;
    assert!(entry.file_name() == "b" && metadata.is_file() && metadata.len() == 3);
    fs::write(entry.path(), "text").await?;
    assert_eq!(fs::read_to_string("data/old/b").await?, "text");
    assert!(fs::metadata("data").await?.is_dir());
    fs::remove_dir_all("data").await?;
    assert!(!fs::try_exists("data").await?);
    Ok(())
}

/// Passes each byte from a connection on as a datagram.
async fn relay() -> io::Result<()> {
    use_files().await?;
    let datagrams = UdpSocket::bind("0.0.0.0:0").await?;
    datagrams.connect("printer:7001").await?;
    assert_eq!(Some(datagrams.peer_addr()?), lookup_host("printer:7001").await?.next());
    let listener = TcpListener::bind(("0.0.0.0", 7000)).await?;
    assert_eq!(listener.local_addr()?.port(), 7000);
    loop {
        let (mut client, address) = listener.accept().await?;
        assert_eq!(client.peer_addr()?, address);
        let mut byte = [0];
        client.readable().await?;
        client.peek(&mut byte).await?;
        let (mut read, mut write): (ReadHalf, WriteHalf) = client.split();
        assert_eq!(read.read_u8().await?, byte[0]);
        datagrams.send(&byte).await?;
        assert_eq!(datagrams.recv(&mut byte).await?, 1);
        write.write_u8(1).await?;
    }
}

async fn send(address: impl ToSocketAddrs, byte: u8) -> io::Result<u8> {
    let stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    stream.set_ttl(9)?;
    assert!(stream.nodelay()? && stream.ttl()? == 9);
    stream.writable().await?;
    assert_eq!(stream.try_write(&[byte])?, 1);
    let (mut read, _write): (OwnedReadHalf, OwnedWriteHalf) = stream.into_split();
    read.read_u8().await
}

async fn printer(sink: Sink) -> io::Result<()> {
    let socket = UdpSocket::bind("0.0.0.0:7001").await?;
    loop {
        let mut byte = [0];
        let (_, from) = socket.recv_from(&mut byte).await?;
        sink.output(byte[0].into(), "printed");
        socket.send_to(&byte, from).await?;
    }
}

#[test]
fn a_relay_on_the_facade_survives_a_pause() {
    let system = |system: &mut System| {
        system
            .host("relay", |_| relay())
            .source("client", |input: Input| send("relay:7000", input.id as u8))
            .sink("printer", printer);
    };
    let results = Scenario::service("facade", system)
        .claims(Guarantee::ExactlyOnce)
        .inputs(10, 10)
        .drain_within(ms(1000))
        .fault("pause", "relay", "750ms", "200ms")
        .seeds(0..1)
        .run();
    results.assert_held();
    assert_eq!((results.records()[0].counts.unique, results.records()[0].refused), (10, Some(0)));
}
