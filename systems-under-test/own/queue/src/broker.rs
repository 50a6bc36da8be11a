//! A broker, which is either the leader or the follower.

use crate::{BEAT, PATIENCE, PORT};
use aftermath_net::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use aftermath_net::net::{TcpListener, TcpStream};
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

type Reader = Lines<BufReader<OwnedReadHalf>>;
type Writer = OwnedWriteHalf;

/// The interval at which batches are replicated to the follower.
const BATCH: Duration = Duration::from_millis(10);

/// The two design decisions that the queue's guarantee depends on.
#[derive(Clone, Copy, Debug)]
pub struct Settings {
    /// A publisher gets its `ok` after the follower has the message, not before.
    pub waits_for_follower: bool,
    /// A leader steps down when the follower has taken over.
    pub steps_down: bool,
}

#[derive(Default)]
struct State {
    leads: bool,
    log: Vec<String>,
    /// How many messages the follower has; `None` without a follower.
    copied: Option<usize>,
}

struct Broker {
    settings: Settings,
    state: watch::Sender<State>,
}

/// Runs a broker forever. `first` makes it the initial leader.
pub async fn serve(peer: &str, first: bool, settings: Settings) -> io::Result<()> {
    let broker = Arc::new(Broker { settings, state: watch::Sender::default() });
    let listener = TcpListener::bind(("0.0.0.0", PORT)).await?;
    let this = Arc::clone(&broker);
    let peer = peer.to_string();
    tokio::spawn(async move { this.follow_or_lead(&peer, first).await });
    loop {
        let (stream, _) = listener.accept().await?;
        let broker = Arc::clone(&broker);
        tokio::spawn(async move { broker.answer(stream).await });
    }
}

impl Broker {
    async fn follow_or_lead(&self, peer: &str, first: bool) {
        loop {
            let followed = self.follow(peer).await;
            let nobody_leads = matches!(&followed, Err(error) if error.kind() == ErrorKind::NotFound
                || error.kind() == ErrorKind::ConnectionRefused);
            if followed.is_ok() || first && nobody_leads {
                self.state.send_modify(|state| state.leads = true);
                if let Ok(mut old_leader) = followed {
                    // The old leader may only have been slow; it reads this when it resumes.
                    let _ = old_leader.write_all(b"step down\n").await;
                }
                let _ = self.state.subscribe().wait_for(|state| !state.leads).await;
            }
            sleep(BEAT).await;
        }
    }

    /// Replicates the peer's log until the peer times out. Fails if the peer is not the leader.
    async fn follow(&self, peer: &str) -> io::Result<Writer> {
        let stream = timeout(PATIENCE, TcpStream::connect((peer, PORT))).await??;
        let (read, mut write) = stream.into_split();
        let mut lines = BufReader::new(read).lines();
        let have = self.state.borrow().log.len();
        write.write_all(format!("follow {have}\n").as_bytes()).await?;
        let mut follows = false;
        while let Ok(Ok(Some(line))) = timeout(PATIENCE, lines.next_line()).await {
            if line == "not leader" {
                return Err(ErrorKind::NotFound.into());
            }
            follows = true;
            if let Some(message) = line.strip_prefix("message ") {
                self.state.send_modify(|state| state.log.push(message.to_string()));
                let have = self.state.borrow().log.len();
                if write.write_all(format!("{have}\n").as_bytes()).await.is_err() {
                    break;
                }
            }
        }
        if follows { Ok(write) } else { Err(ErrorKind::TimedOut.into()) }
    }

    async fn answer(&self, stream: TcpStream) -> io::Result<()> {
        let (read, mut write) = stream.into_split();
        let mut lines = BufReader::new(read).lines();
        while let Some(line) = lines.next_line().await? {
            let leads = self.state.borrow().leads;
            let (verb, rest) = line.split_once(' ').unwrap_or((&line, ""));
            match verb {
                _ if !leads => write.write_all(b"not leader\n").await?,
                "publish" if self.publish(rest).await => write.write_all(b"ok\n").await?,
                "publish" => write.write_all(b"not leader\n").await?,
                "consume" => {
                    let safe = |state: &State| self.safe(state);
                    return self.send_log(&mut write, rest, Duration::ZERO, safe).await;
                }
                "follow" => return self.lead(lines, write, rest).await,
                _ => write.write_all(b"unknown\n").await?,
            }
        }
        Ok(())
    }

    /// How many messages survive the loss of one broker.
    fn safe(&self, state: &State) -> usize {
        let copied = state.copied.filter(|_| self.settings.waits_for_follower);
        copied.unwrap_or(state.log.len())
    }

    /// Appends a message. Returns false if this broker stepped down before the message was safe.
    async fn publish(&self, message: &str) -> bool {
        self.state.send_modify(|state| state.log.push(message.to_string()));
        let number = self.state.borrow().log.len();
        let mut changes = self.state.subscribe();
        let safe = changes.wait_for(|state| !state.leads || self.safe(state) >= number).await;
        safe.is_ok_and(|state| state.leads)
    }

    /// Serves a follower until it is gone, or has taken over.
    async fn lead(&self, mut lines: Reader, mut write: Writer, have: &str) -> io::Result<()> {
        let copied = |copied: &str| {
            let copied = copied.parse().unwrap_or(0);
            self.state.send_modify(|state| state.copied = Some(copied));
        };
        copied(have);
        let confirmed = async {
            while let Ok(Some(line)) = lines.next_line().await {
                if line == "step down" {
                    return self.settings.steps_down;
                }
                copied(&line);
            }
            false
        };
        let sent = self.send_log(&mut write, have, BATCH, |state| state.log.len());
        let steps_down = tokio::select! {
            biased;
            steps_down = confirmed => steps_down,
            _ = sent => false,
        };
        self.state.send_modify(|state| {
            let copied = state.copied.take().unwrap_or(0);
            if steps_down {
                state.leads = false;
                // The new leader does not have the rest, and no publisher got an `ok` for it.
                state.log.truncate(copied);
            }
        });
        Ok(())
    }

    /// Sends messages from an offset, as far as `until` allows, and heartbeats while idle.
    async fn send_log(
        &self,
        write: &mut Writer,
        from: &str,
        pause: Duration,
        until: impl Fn(&State) -> usize,
    ) -> io::Result<()> {
        let mut from = from.parse().unwrap_or(0);
        let mut changes = self.state.subscribe();
        loop {
            let text: String = {
                let state = changes.borrow_and_update();
                if !state.leads {
                    return Ok(());
                }
                let new = state.log.get(from..until(&state)).unwrap_or_default();
                from += new.len();
                new.iter().map(|message| format!("message {message}\n")).collect()
            };
            write.write_all(text.as_bytes()).await?;
            sleep(pause).await;
            if timeout(BEAT, changes.changed()).await.is_err() {
                write.write_all(b"beat\n").await?;
            }
        }
    }
}
