//! The process of the queue.

use crate::protocol::{PORT, Placed, Request};
use crate::settings::Settings;
use crate::store::Store;
use aftermath_service::net::{TcpListener, TcpStream};
use std::io;
use std::rc::Rc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::{Mutex, Notify};
use tokio::task::spawn_local;
use tokio::time::{Instant, sleep, timeout_at};

/// A client that finds no message waits so long for one.
const PATIENCE: Duration = Duration::from_millis(100);

struct Broker {
    store: Mutex<Store>,
    /// Messages have come.
    filled: Notify,
}

/// Serves for ever.
pub async fn serve(settings: Settings) -> io::Result<()> {
    let store = Mutex::new(Store::open(settings).await?);
    let broker = Rc::new(Broker { store, filled: Notify::new() });
    let this = Rc::clone(&broker);
    let syncs = spawn_local(async move {
        loop {
            sleep(settings.sync_every).await;
            this.store.lock().await.sync().await?;
        }
    });
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    let accepts = async {
        for client in 0.. {
            let (stream, _) = listener.accept().await?;
            let broker = Rc::clone(&broker);
            spawn_local(async move {
                // A client that has gone is no mistake of the broker.
                let _ = broker.answer(client, stream).await;
                broker.store.lock().await.leave(client);
                broker.filled.notify_waiters();
            });
        }
        Ok(())
    };
    // A queue that cannot write ends, as real ones do.
    tokio::select! {
        biased;
        ended = syncs => ended?,
        ended = accepts => ended,
    }
}

impl Broker {
    async fn answer(&self, client: u64, mut stream: TcpStream) -> io::Result<()> {
        let (read, mut write) = stream.split();
        let mut requests = BufReader::new(read).lines();
        while let Some(line) = requests.next_line().await? {
            let answer = match serde_json::from_str(&line)? {
                Request::Publish(messages) => {
                    self.store.lock().await.publish(messages).await?;
                    self.filled.notify_waiters();
                    serde_json::to_string(&true)
                }
                Request::Take(most) => serde_json::to_string(&self.take(client, most).await),
                Request::Acknowledge(places) => {
                    let were_theirs = self.store.lock().await.acknowledge(client, &places).await?;
                    serde_json::to_string(&were_theirs)
                }
            };
            write.write_all(format!("{}\n", answer?).as_bytes()).await?;
        }
        Ok(())
    }

    async fn take(&self, client: u64, most: usize) -> Vec<Placed> {
        let until = Instant::now() + PATIENCE;
        loop {
            let taken = self.store.lock().await.take(client, most);
            if !taken.is_empty() || Instant::now() >= until {
                return taken;
            }
            let _ = timeout_at(until, self.filled.notified()).await;
        }
    }
}
