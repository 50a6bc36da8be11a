// A store that appends ids to a file. The variant `no-fsync` acknowledges them without an fsync.

use super::ms;
use aftermath::{Guarantee, Host, OptionDoc, OptionKind, Scenario, ServiceEntry, ServiceScenario};
use aftermath::{Options, Sink, System, service_with_options};
use aftermath_net::fs::{self, File, OpenOptions};
use aftermath_net::net::{TcpListener, TcpStream};
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{sleep, timeout};

/// In place of an id, it asks for the whole file.
const READ: u64 = u64::MAX;

const OPTIONS: &[OptionDoc] = &[
    OptionDoc { name: "attempts", kind: OptionKind::Number(1, 99), default: "50", doc: "Per id." },
    OptionDoc { name: "poll", kind: OptionKind::Duration, default: "1s", doc: "Of the reader." },
    OptionDoc { name: "file", kind: OptionKind::Choice(&["log", "wal"]), default: "log", doc: "" },
];

async fn serve(host: Host, path: String, syncs: bool) -> io::Result<()> {
    let mut file = OpenOptions::new().create(true).append(true).open(&path).await?;
    // A power loss may have left a part of an id.
    file.set_len(file.metadata().await?.len() / 8 * 8).await?;
    File::open(".").await?.sync_all().await?;
    let listener = TcpListener::bind("0.0.0.0:7000").await?;
    loop {
        let (mut peer, _) = tokio::select! {
            biased;
            () = host.terminated() => return Ok(()),
            accepted = listener.accept() => accepted?,
        };
        let Ok(Ok(id)) = timeout(ms(50), peer.read_u64()).await else { continue };
        if id == READ {
            let _ = peer.write_all(&fs::read(&path).await?).await;
            continue;
        }
        // The zeros of an unwritten block are no id.
        file.write_u64(id + 1).await?;
        file.flush().await?;
        host.mark("written");
        host.spend(Duration::from_micros(100));
        if syncs {
            file.sync_data().await?;
        }
        let _ = peer.write_u8(1).await;
    }
}

async fn ask(request: u64) -> io::Result<Vec<u8>> {
    let attempt = async {
        let mut stream = TcpStream::connect("store:7000").await?;
        stream.write_u64(request).await?;
        let mut answer = Vec::new();
        stream.read_to_end(&mut answer).await?;
        Ok(answer)
    };
    timeout(ms(500), attempt).await?
}

async fn write(id: u64, attempts: u64) -> io::Result<()> {
    for _ in 0..attempts {
        if ask(id).await.is_ok_and(|answer| answer == [1]) {
            return Ok(());
        }
        sleep(ms(100)).await;
    }
    Err(io::ErrorKind::TimedOut.into())
}

async fn read(sink: Sink, poll: Duration) -> io::Result<()> {
    let mut known = BTreeSet::from([0]);
    loop {
        sleep(poll).await;
        for bytes in ask(READ).await.unwrap_or_default().chunks_exact(8) {
            let stored = u64::from_be_bytes(bytes.try_into().unwrap());
            if known.insert(stored) {
                sink.output(stored - 1, "stored");
            }
        }
    }
}

pub fn store() -> ServiceEntry {
    let system = |system: &mut System| {
        let syncs = system.variant() == "fsync";
        let options: &Options = system.options();
        let (attempts, path) = (options.number("attempts"), options.choice("file").to_string());
        let poll = Duration::from_nanos(options.duration("poll").unwrap());
        system
            .host("store", move |host| serve(host, path.clone(), syncs))
            .source("client", move |input| write(input.id, attempts))
            .sink("reader", move |sink| read(sink, poll));
    };
    let variants = &["fsync", "no-fsync"];
    ServiceEntry { variants, ..service_with_options("store", OPTIONS, system) }
}

/// Twenty inputs, from 500 ms to 2.5 s.
pub fn scenario() -> ServiceScenario {
    Scenario::of(store()).claims(Guarantee::AtLeastOnce).inputs(20, 10).seeds(0..1)
}
