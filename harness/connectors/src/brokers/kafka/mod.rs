//! The connector to a single Kafka broker.
//!
//! | module | contents |
//! |---|---|
//! | `wire` | framing, encodings and error codes |
//! | `batch` | the format of records |
//! | `log` | the local copy of a partition |
//! | `topics`, `groups` | the requests |
//! | `partitioner` | the partition of each input |

mod batch;
mod groups;
mod log;
mod partitioner;
mod topics;
mod wire;

use super::link::{Address, Link, Session};
use crate::{Connector, Context, SendError, pattern};
use aftermath_core::application::{Channel, Destination, Message, Row, Source, Store};
use aftermath_core::servers::{Holdings, Server};
use groups::Coordinator;
use log::PartitionLog;
use partitioner::Partitioner;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind};
use std::time::{Duration, Instant, UNIX_EPOCH};
use wire::Connection;

/// The topics to which each group has been seen to subscribe.
type Subscriptions = BTreeMap<String, BTreeSet<String>>;

pub struct Kafka {
    link: Link<Broker>,
    partitioner: Partitioner,
    /// The broker forgets the subscription of a consumer that dies before its first commit, although
    /// the group still owes those records.
    subscriptions: Subscriptions,
}

impl Kafka {
    pub fn new(host: &str, server: &Server, context: &Context) -> Self {
        Kafka {
            link: Link::new(host, server, context),
            partitioner: Partitioner::default(),
            subscriptions: Subscriptions::new(),
        }
    }
}

impl Connector for Kafka {
    fn ping(&mut self) -> io::Result<()> {
        if self.link.query(|broker, _| topics::has_joined(&mut broker.connection))? {
            return Ok(());
        }
        Err(io::Error::other("the Kafka broker has not yet joined its cluster"))
    }

    fn set_up(&mut self) -> io::Result<()> {
        self.link.query(Broker::set_up)
    }

    fn send(&mut self, destination: &Destination, message: &Message) -> Result<(), SendError> {
        let Destination::Channel(Channel::Topic(topic)) = destination else {
            return Err(SendError::Rejected("Kafka takes inputs only with `topic`".to_string()));
        };
        let number = self.partitioner.number_of(topic, message);
        // This request also finds a dead connection, before the record's outcome can become unknown.
        let partitions = self
            .link
            .query(|broker, _| topics::count_partitions(&mut broker.connection, topic))
            .map_err(|error| SendError::NotDelivered(error.to_string()))?;
        let timestamp = UNIX_EPOCH.elapsed().unwrap_or_default();
        let batch = batch::encode(message, timestamp.as_millis() as i64);
        let produced = self
            .link
            .once(|broker, address| {
                let partition = number % partitions;
                topics::produce(&mut broker.connection, topic, partition, &batch, address.timeout)
            })
            .map_err(|error| SendError::Unknown(error.to_string()))?;
        outcome(topic, &produced)
    }

    fn read(&mut self, source: &Source) -> io::Result<Vec<Row>> {
        let topic = topic_of(source)
            .ok_or_else(|| io::Error::other("Kafka has outputs only with `topic`"))?;
        self.link.query(|broker, _| broker.rows(topic))
    }

    fn stores(&mut self) -> io::Result<Vec<Store>> {
        self.link.query(|broker, _| broker.stores())
    }

    fn holdings(&mut self, outputs: &[&Source]) -> io::Result<Holdings> {
        self.link.query(|broker, address| {
            let not_pending = &address.server.not_pending;
            let mut backlog = broker.lags(not_pending, &mut self.subscriptions)?;
            for topic in outputs.iter().filter_map(|source| topic_of(source)) {
                if !pattern::matches_any(not_pending, topic) {
                    let logs = broker.logs_if_present(topic)?;
                    let what = format!("records of `{topic}` that wait for an open transaction");
                    backlog.insert(what, logs.iter().map(PartitionLog::count_unstable).sum());
                }
            }
            backlog.retain(|_, count| *count > 0);
            Ok(Holdings { backlog, ..Holdings::default() })
        })
    }
}

fn topic_of(source: &Source) -> Option<&str> {
    match source {
        Source::Channel(Channel::Topic(topic)) => Some(topic),
        _ => None,
    }
}

fn outcome(topic: &str, produced: &topics::Produced) -> Result<(), SendError> {
    if produced.error_code == 0 {
        return Ok(());
    }
    let name = wire::error_name(produced.error_code);
    let mut text = format!("Kafka answered a record for `{topic}` with {name}");
    if !produced.error_message.is_empty() {
        text = format!("{text}: {}", produced.error_message);
    }
    Err(match produced.error_code {
        wire::UNKNOWN_TOPIC_OR_PARTITION | wire::NOT_ENOUGH_REPLICAS => {
            SendError::NotDelivered(text)
        }
        code if wire::refuses_record(code) => SendError::Rejected(text),
        _ => SendError::Unknown(text),
    })
}

/// A connection, and the partitions that have been read through it.
struct Broker {
    connection: Connection,
    topics: BTreeMap<String, Vec<PartitionLog>>,
}

impl Session for Broker {
    fn open(address: &Address) -> io::Result<Self> {
        let connection = Connection::new(address.connect(address.server.port)?);
        Ok(Broker { connection, topics: BTreeMap::new() })
    }
}

impl Broker {
    /// Creates the topics and the coordinators, so that the application does not wait for them.
    fn set_up(&mut self, address: &Address) -> io::Result<()> {
        let connection = &mut self.connection;
        for (topic, partitions) in &address.server.topics {
            topics::create(connection, topic, *partitions, address.timeout)?;
            for partition in 0..*partitions as usize {
                wait_for(address.timeout, || topics::start_offset(connection, topic, partition))?;
            }
        }
        // By default a coordinator needs three brokers, which users change only for those that they use.
        if address.server.is_from_image {
            return Ok(());
        }
        for coordinator in [Coordinator::Group, Coordinator::Transaction] {
            wait_for(address.timeout, || groups::find_coordinator(connection, coordinator))?;
        }
        Ok(())
    }

    /// Brings the copy of a topic up to date.
    fn logs(&mut self, topic: &str) -> io::Result<&[PartitionLog]> {
        // An application that writes faster than this reads would otherwise never let it return.
        const FETCHES_MAX: usize = 1000;
        let partitions = topics::count_partitions(&mut self.connection, topic)?;
        let logs = self.topics.entry(topic.to_string()).or_default();
        logs.resize_with(partitions, PartitionLog::default);
        for _ in 0..FETCHES_MAX {
            if topics::fetch(&mut self.connection, topic, logs)? {
                return Ok(logs);
            }
        }
        Err(io::Error::other(format!("{FETCHES_MAX} fetches did not reach the end of `{topic}`")))
    }

    /// Like `logs`, except that a topic which does not exist has no partitions.
    fn logs_if_present(&mut self, topic: &str) -> io::Result<&[PartitionLog]> {
        match self.logs(topic) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(&[]),
            result => result,
        }
    }

    /// The rows of one partition after the other, since their interleaving depends on timing.
    fn rows(&mut self, topic: &str) -> io::Result<Vec<Row>> {
        let records = self.logs(topic)?.iter().flat_map(PartitionLog::stable_records);
        Ok(records.map(|record| record.row.clone()).collect())
    }

    /// A topic is in transit if a group consumes it, or if Kafka Streams keeps its state there.
    fn stores(&mut self) -> io::Result<Vec<Store>> {
        let mut consumed = BTreeSet::new();
        let groups = groups::list(&mut self.connection)?;
        for group in &groups {
            consumed
                .extend(groups::committed_offsets(&mut self.connection, &group.name)?.into_keys());
        }
        let mut stores = Vec::new();
        for topic in topics::list(&mut self.connection)? {
            let size = self.logs(&topic)?.iter().flat_map(PartitionLog::stable_records).count();
            // Kafka Streams names the changelog of a store after its application, which is a group.
            let is_changelog = topic.ends_with("-changelog")
                && groups.iter().any(|group| topic.starts_with(&format!("{}-", group.name)));
            let is_transit = consumed.contains(&topic) || is_changelog;
            let source = Source::Channel(Channel::Topic(topic.clone()));
            stores.push(Store { is_transit, ..Store::of_size(&topic, source, size as u64) });
        }
        Ok(stores)
    }

    /// Counts the records after the committed offsets, for each group and each topic that it consumes.
    fn lags(
        &mut self,
        not_pending: &[String],
        subscriptions: &mut Subscriptions,
    ) -> io::Result<BTreeMap<String, u64>> {
        let mut lags = BTreeMap::new();
        for group in groups::list(&mut self.connection)? {
            let name = &group.name;
            if pattern::matches_any(not_pending, name) {
                continue;
            }
            let mut offsets = groups::committed_offsets(&mut self.connection, name)?;
            if group.has_subscribers {
                let subscribed = subscriptions.entry(name.clone()).or_default();
                subscribed.extend(groups::subscriptions(&mut self.connection, name)?);
                for topic in subscribed.iter() {
                    offsets.entry(topic.clone()).or_default();
                }
            }
            offsets.retain(|topic, _| !pattern::matches_any(not_pending, topic));
            for (topic, committed) in offsets {
                let mut lag = 0;
                for (index, log) in self.logs_if_present(&topic)?.iter().enumerate() {
                    lag += log.count_from(committed.get(&index).copied().unwrap_or(0));
                }
                let what =
                    format!("records of `{topic}` that the group `{name}` has not committed");
                lags.insert(what, lag);
            }
        }
        Ok(lags)
    }
}

/// Repeats a request while the broker answers it with an error code.
fn wait_for<T>(timeout: Duration, mut request: impl FnMut() -> io::Result<T>) -> io::Result<T> {
    let start = Instant::now();
    loop {
        match request() {
            Err(error) if error.kind() == ErrorKind::Other && start.elapsed() < timeout => {
                std::thread::sleep(Duration::from_millis(20));
            }
            result => return result,
        }
    }
}
