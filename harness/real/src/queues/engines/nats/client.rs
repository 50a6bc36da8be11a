//! A client of NATS.

use crate::queues::engine::{Client, ConsumerData, Count, Delivery, LEASE, Message, PATIENCE};
use aftermath_core::Options;
use async_nats::ConnectOptions;
use async_nats::jetstream::consumer::{PullConsumer, pull};
use async_nats::jetstream::{self, Context, stream};
use futures_util::StreamExt;
use futures_util::future::try_join_all;
use std::collections::BTreeSet;
use std::io;

const STREAM: &str = "messages";
const CONSUMER: &str = "consumer";

pub struct Connection {
    context: Context,
    consumer: PullConsumer,
    /// Of the messages that were taken last, those that a consumer had before.
    again: BTreeSet<String>,
}

impl Client for Connection {
    async fn connect(port: u16, _: &Options) -> io::Result<Connection> {
        let nats = ConnectOptions::new().connect(format!("127.0.0.1:{port}")).await;
        let context = jetstream::new(nats.map_err(io::Error::other)?);
        let stream = stream::Config {
            name: STREAM.to_string(),
            subjects: vec![STREAM.to_string()],
            ..Default::default()
        };
        let stream = context.get_or_create_stream(stream).await.map_err(io::Error::other)?;
        let consumer = pull::Config {
            durable_name: Some(CONSUMER.to_string()),
            ack_wait: LEASE,
            ..Default::default()
        };
        let consumer = stream.get_or_create_consumer(CONSUMER, consumer).await;
        let consumer = consumer.map_err(io::Error::other)?;
        Ok(Connection { context, consumer, again: BTreeSet::new() })
    }

    async fn publish(&mut self, messages: &[Message]) -> io::Result<()> {
        let mut confirmed = Vec::new();
        for message in messages {
            let payload = serde_json::to_vec(message)?.into();
            let sent = self.context.publish(STREAM, payload).await;
            confirmed.push(sent.map_err(io::Error::other)?.into_future());
        }
        try_join_all(confirmed).await.map(drop).map_err(io::Error::other)
    }

    async fn take(&mut self, most: usize) -> io::Result<Vec<Delivery>> {
        let batch = self.consumer.fetch().max_messages(most).expires(PATIENCE).messages().await;
        let mut batch = batch.map_err(io::Error::other)?;
        let mut taken = Vec::new();
        self.again.clear();
        while let Some(next) = batch.next().await {
            let next = next.map_err(io::Error::other)?;
            let handle = next.reply.as_ref().map(ToString::to_string).unwrap_or_default();
            if next.info().map_err(io::Error::other)?.delivered > 1 {
                self.again.insert(handle.clone());
            }
            taken.push(Delivery { message: serde_json::from_slice(&next.payload)?, handle });
        }
        Ok(taken)
    }

    /// Waits until the server has confirmed it. It does not tell whether another consumer has got
    /// the message meanwhile, so only the first one to get it can be sure.
    async fn acknowledge(&mut self, messages: &[Delivery]) -> io::Result<Vec<bool>> {
        let nats = self.context.client();
        let confirmed =
            messages.iter().map(|message| nats.request(message.handle.clone(), "+ACK".into()));
        try_join_all(confirmed).await.map_err(io::Error::other)?;
        Ok(messages.iter().map(|message| !self.again.contains(&message.handle)).collect())
    }

    async fn consumer_data(&mut self) -> io::Result<ConsumerData> {
        let streams = self.context.stream_names().take(2).collect::<Vec<_>>().await;
        let streams: Result<Vec<_>, _> = streams.into_iter().collect();
        let exists = streams.map_err(io::Error::other)?.len() > 1;
        Ok(ConsumerData { exists, ..ConsumerData::default() })
    }

    async fn count(&mut self) -> io::Result<Count> {
        let info = self.consumer.get_info().await.map_err(io::Error::other)?;
        let waiting = info.num_pending;
        let taken = info.num_ack_pending as u64;
        // Numbers of the stream begin with 1, and nothing is removed from it.
        let delivered = info.delivered.stream_sequence;
        Ok(Count { waiting, taken, acknowledged: delivered.saturating_sub(taken) })
    }
}
