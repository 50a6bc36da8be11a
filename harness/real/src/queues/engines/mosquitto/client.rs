//! A client of Mosquitto. The queue is the session of one client, which the broker keeps.

use super::session::Session;
use crate::queues::engine::{Client, Count, Delivery, Message, PATIENCE};
use aftermath_core::Options;
use rumqttc::{Packet, PubAck, PubRec, Publish, QoS, Subscribe};
use std::io;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;
use tokio::time::{sleep, timeout};

const TOPIC: &str = "messages";

/// The name of the client for which the broker keeps messages. A second one of this name throws the
/// first one out.
const CONSUMER: &str = "consumer";

/// Unconfirmed messages of a publisher: the broker's default `max_inflight_messages`.
const IN_FLIGHT: usize = 20;

/// A run does not wait for longer than so many seconds until the broker has written the session.
const PATIENT: u64 = 10;
const WRITES: Duration = Duration::from_millis(1_500);

/// Clients with a name of their own, which nothing is kept for.
static OTHERS: AtomicU32 = AtomicU32::new(0);

/// Opens the session that is the queue.
async fn subscribe(port: u16, quality: QoS) -> io::Result<Session> {
    let mut session = Session::open(port, CONSUMER, true).await?;
    session.queue(&Packet::Subscribe(Subscribe { pkid: 1, ..Subscribe::new(TOPIC, quality) }))?;
    session.until(|packet| matches!(packet, Packet::SubAck(_))).await?;
    Ok(session)
}

pub struct Connection {
    port: u16,
    quality: QoS,
    session: Session,
    /// Whether the session is that of the consumer.
    consumes: bool,
    /// The messages of the last batch.
    taken: Vec<Publish>,
}

impl Client for Connection {
    const COUNTS: bool = false;

    async fn make_queue(port: u16, options: &Options) -> io::Result<()> {
        let mut session = subscribe(port, quality(options)).await?;
        session.queue(&Packet::Disconnect)?;
        session.flush().await?;
        // A broker that is killed before it has written the session down forgets it, and drops all
        // messages from then on until the consumer is back.
        let every = options.number("autosave_interval");
        if every <= PATIENT {
            sleep(Duration::from_secs(every) + WRITES).await;
        }
        Ok(())
    }

    async fn connect(port: u16, options: &Options) -> io::Result<Connection> {
        let number = OTHERS.fetch_add(1, Ordering::Relaxed);
        let session =
            Session::open(port, &format!("{}-{number}", std::process::id()), false).await?;
        let quality = quality(options);
        Ok(Connection { port, quality, session, consumes: false, taken: Vec::new() })
    }

    async fn publish(&mut self, messages: &[Message]) -> io::Result<()> {
        for window in messages.chunks(IN_FLIGHT) {
            for (pkid, message) in (1..).zip(window) {
                let publish = Publish::new(TOPIC, self.quality, serde_json::to_vec(message)?);
                // QoS 0 has neither packet ids nor confirmations.
                let pkid = if self.quality == QoS::AtMostOnce { 0 } else { pkid };
                self.session.queue(&Packet::Publish(Publish { pkid, ..publish }))?;
            }
            if self.quality != QoS::AtMostOnce {
                for _ in window {
                    self.session.until(is_confirmation).await?;
                }
            }
        }
        self.session.flush().await
    }

    async fn take(&mut self, most: usize) -> io::Result<Vec<Delivery>> {
        if !self.consumes {
            self.session = subscribe(self.port, self.quality).await?;
            self.consumes = true;
        }
        let mut patience = PATIENCE;
        while self.session.inbox.len() < most {
            let Ok(event) = timeout(patience, self.session.next()).await else { break };
            event?;
            if !self.session.inbox.is_empty() {
                // Only what is there already.
                patience = Duration::ZERO;
            }
        }
        let number = most.min(self.session.inbox.len());
        self.taken = self.session.inbox.drain(..number).collect();
        let delivery = |(number, taken): (usize, &Publish)| {
            let message = serde_json::from_slice(&taken.payload)?;
            Ok(Delivery { message, handle: number.to_string() })
        };
        self.taken.iter().enumerate().map(delivery).collect()
    }

    /// Waits until the acknowledgements are sent. One may be lost, so a message with the DUP flag
    /// may have been processed before.
    async fn acknowledge(&mut self, messages: &[Delivery]) -> io::Result<Vec<bool>> {
        let numbers = messages.iter().filter_map(|message| message.handle.parse::<usize>().ok());
        let mut is_first = Vec::new();
        for message in numbers.filter_map(|number| self.taken.get(number)) {
            let pkid = message.pkid;
            match message.qos {
                QoS::AtMostOnce => {}
                QoS::AtLeastOnce => self.session.queue(&Packet::PubAck(PubAck::new(pkid)))?,
                QoS::ExactlyOnce => self.session.queue(&Packet::PubRec(PubRec::new(pkid)))?,
            }
            is_first.push(!message.dup);
        }
        self.session.flush().await?;
        Ok(is_first)
    }

    async fn count(&mut self) -> io::Result<Count> {
        self.session.queue(&Packet::PingReq)?;
        self.session.until(|packet| matches!(packet, Packet::PingResp)).await?;
        Ok(Count::default())
    }
}

fn is_confirmation(packet: &Packet) -> bool {
    matches!(packet, Packet::PubAck(_) | Packet::PubComp(_))
}

fn quality(options: &Options) -> QoS {
    match options.choice("qos") {
        "0" => QoS::AtMostOnce,
        "2" => QoS::ExactlyOnce,
        _ => QoS::AtLeastOnce,
    }
}
