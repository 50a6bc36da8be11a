//! A subscription with one monitored item (sections 5.13.1 and 5.14.1): the item's queue, the
//! publishing cycle, keep-alives and the retransmission queue.

use super::config::Config;
use super::messages::{DataValue, MonitoringMode, NotificationMessage};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;
use tokio::time::Instant;

/// What a subscription has sent. Mirrored servers share this, and each samples by itself.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Sent {
    /// Of the last message; 0 before the first.
    pub sequence_number: u64,
    /// Of the last value.
    source_timestamp: Option<u64>,
    /// The messages that the client has not acknowledged, by sequence number.
    pub retransmission_queue: BTreeMap<u64, NotificationMessage>,
}

pub struct Subscription {
    config: Config,
    pub mode: MonitoringMode,
    pub sent: Sent,
    queue: VecDeque<DataValue>,
    /// The start of the first publishing cycle.
    created: Instant,
    /// The end of the first cycle that had a value to report.
    values_due: Option<Instant>,
    keep_alive_due: Instant,
}

impl Subscription {
    /// The first cycle ends with a message in any case, to show that the subscription works.
    pub fn new(config: Config) -> Subscription {
        let created = Instant::now();
        Subscription {
            config,
            mode: MonitoringMode::Disabled,
            sent: Sent::default(),
            queue: VecDeque::new(),
            created,
            values_due: None,
            keep_alive_due: created + config.publishing_interval,
        }
    }

    pub fn set_mode(&mut self, mode: MonitoringMode) {
        self.mode = mode;
        if mode == MonitoringMode::Disabled {
            self.queue.clear();
        }
        self.schedule();
    }

    /// Queues a value, with `discardOldest` set.
    pub fn sample(&mut self, value: DataValue) {
        if Some(value.source_timestamp) > self.sent.source_timestamp {
            if self.queue.len() == self.config.queue_size {
                self.queue.pop_front();
            }
            self.queue.push_back(value);
            self.schedule();
        }
    }

    /// When a `Publish` request is answered. One that comes later is answered at once.
    pub fn due(&self) -> Instant {
        self.values_due.map_or(self.keep_alive_due, |due| due.min(self.keep_alive_due))
    }

    /// Takes the queued values, or makes a keep-alive.
    pub fn publish(&mut self) -> NotificationMessage {
        let Config { publishing_interval, max_keep_alive_count, .. } = self.config;
        self.keep_alive_due = self.cycle_start() + publishing_interval * max_keep_alive_count;
        let sequence_number = self.sent.sequence_number + 1;
        let mut message = NotificationMessage { sequence_number, values: Vec::new() };
        if self.values_due.take().is_some() {
            message.values = self.queue.drain(..).collect();
            self.sent.sequence_number = sequence_number;
            self.sent.source_timestamp = message.values.last().map(|last| last.source_timestamp);
            self.sent.retransmission_queue.insert(sequence_number, message.clone());
        }
        message
    }

    /// Continues after what the other server has sent.
    pub fn mirror(&mut self, sent: Sent) {
        self.queue.retain(|value| Some(value.source_timestamp) > sent.source_timestamp);
        self.sent = sent;
        self.schedule();
    }

    fn schedule(&mut self) {
        let has_values = self.mode == MonitoringMode::Reporting && !self.queue.is_empty();
        let cycle_end = self.cycle_start() + self.config.publishing_interval;
        self.values_due = has_values.then(|| self.values_due.unwrap_or(cycle_end));
    }

    fn cycle_start(&self) -> Instant {
        let phase = self.created.elapsed().as_nanos() % self.config.publishing_interval.as_nanos();
        Instant::now() - Duration::from_nanos(phase as u64)
    }
}
