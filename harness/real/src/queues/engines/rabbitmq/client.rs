//! A client of RabbitMQ.

use crate::queues::engine::{Client, ConsumerData, Count, Delivery, Message, PATIENCE};
use aftermath_core::Options;
use futures_util::StreamExt;
use lapin::options::{
    BasicAckOptions, BasicConsumeOptions, BasicPublishOptions, BasicQosOptions,
    ConfirmSelectOptions, QueueDeclareOptions,
};
use lapin::types::FieldTable;
use lapin::{BasicProperties, Channel, ConnectionProperties, Consumer};
use std::collections::BTreeSet;
use std::io;
use std::time::Duration;
use tokio::time::{sleep, timeout};

const QUEUE: &str = "messages";

/// The delivery mode of a message that is written to the disk, and of one that is not.
const PERSISTENT: u8 = 2;
const TRANSIENT: u8 = 1;

/// The server writes down within 2 s which queues there are.
const WRITTEN_DOWN: Duration = Duration::from_millis(2_500);

pub struct Connection {
    /// The channel ends with it.
    _connection: lapin::Connection,
    channel: Channel,
    mode: u8,
    /// The messages that the server sends, once it was asked for them.
    messages: Option<Consumer>,
    /// The handles of the last batch that have the `redelivered` flag.
    redelivered: BTreeSet<String>,
}

impl Client for Connection {
    const COUNTS: bool = false;

    /// A server that is killed before it has written the queue down forgets the queue, and all
    /// messages in it that it has confirmed.
    async fn make_queue(port: u16, options: &Options) -> io::Result<()> {
        Connection::connect(port, options).await?;
        sleep(WRITTEN_DOWN).await;
        Ok(())
    }

    async fn connect(port: u16, options: &Options) -> io::Result<Connection> {
        let address = format!("amqp://guest:guest@127.0.0.1:{port}/%2f");
        let connection = lapin::Connection::connect(&address, ConnectionProperties::default());
        let connection = connection.await.map_err(io::Error::other)?;
        let channel = connection.create_channel().await.map_err(io::Error::other)?;
        let durable = QueueDeclareOptions { durable: true, ..Default::default() };
        let made = channel.queue_declare(QUEUE.into(), durable, FieldTable::default()).await;
        made.map_err(io::Error::other)?;
        if options.choice("publisher_confirms") == "yes" {
            let confirms = channel.confirm_select(ConfirmSelectOptions::default()).await;
            confirms.map_err(io::Error::other)?;
        }
        let is_persistent = options.choice("messages") == "persistent";
        let mode = if is_persistent { PERSISTENT } else { TRANSIENT };
        let redelivered = BTreeSet::new();
        Ok(Connection { _connection: connection, channel, mode, messages: None, redelivered })
    }

    async fn publish(&mut self, messages: &[Message]) -> io::Result<()> {
        let mut answers = Vec::new();
        for message in messages {
            let payload = serde_json::to_vec(message)?;
            let properties = BasicProperties::default().with_delivery_mode(self.mode);
            let options = BasicPublishOptions::default();
            let sent =
                self.channel.basic_publish("".into(), QUEUE.into(), options, &payload, properties);
            answers.push(sent.await.map_err(io::Error::other)?);
        }
        for answer in answers {
            if answer.await.map_err(io::Error::other)?.is_nack() {
                return Err(io::Error::other("the server rejected a message"));
            }
        }
        Ok(())
    }

    async fn take(&mut self, most: usize) -> io::Result<Vec<Delivery>> {
        if self.messages.is_none() {
            // The consumer may work on one acknowledged batch while the next is prefetched.
            let prefetch = most.div_ceil(2) as u16;
            let limit = self.channel.basic_qos(prefetch, BasicQosOptions::default()).await;
            limit.map_err(io::Error::other)?;
            let options = BasicConsumeOptions::default();
            let messages =
                self.channel.basic_consume(QUEUE.into(), "".into(), options, FieldTable::default());
            self.messages = Some(messages.await.map_err(io::Error::other)?);
        }
        let messages = self.messages.as_mut().expect("it was made above");
        self.redelivered.clear();
        let mut taken = Vec::new();
        let mut patience = PATIENCE;
        while taken.len() < most {
            let Ok(next) = timeout(patience, messages.next()).await else { break };
            let next = next.ok_or_else(|| io::Error::other("the server cancelled the consumer"))?;
            let next = next.map_err(io::Error::other)?;
            let message = serde_json::from_slice(&next.data)?;
            if next.redelivered {
                self.redelivered.insert(next.delivery_tag.to_string());
            }
            taken.push(Delivery { message, handle: next.delivery_tag.to_string() });
            // Only what is there already.
            patience = Duration::ZERO;
        }
        Ok(taken)
    }

    /// The server does not answer, so a redelivered message may have been processed before.
    async fn acknowledge(&mut self, messages: &[Delivery]) -> io::Result<Vec<bool>> {
        let tags = messages.iter().filter_map(|message| message.handle.parse::<u64>().ok());
        if let Some(last) = tags.max() {
            let all_until = BasicAckOptions { multiple: true };
            self.channel.basic_ack(last, all_until).await.map_err(io::Error::other)?;
        }
        Ok(messages.iter().map(|message| !self.redelivered.contains(&message.handle)).collect())
    }

    /// AMQP cannot list queues, so the consumer may have some of its own.
    async fn consumer_data(&mut self) -> io::Result<ConsumerData> {
        Ok(ConsumerData { exists: true, ..ConsumerData::default() })
    }

    async fn count(&mut self) -> io::Result<Count> {
        let look = QueueDeclareOptions { passive: true, ..Default::default() };
        let queue = self.channel.queue_declare(QUEUE.into(), look, FieldTable::default()).await;
        let waiting = queue.map_err(io::Error::other)?.message_count().into();
        Ok(Count { waiting, ..Count::default() })
    }
}
