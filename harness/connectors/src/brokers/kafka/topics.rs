//! The requests that create, describe, write and read topics.

use super::batch;
use super::log::PartitionLog;
use super::wire::{self, Api, Connection};
use crate::brokers::binary::{Decoder, Encoder, malformed};
use std::io::{self, ErrorKind};
use std::time::Duration;

const PRODUCE: Api = Api { key: 0, version: 8 };
const FETCH: Api = Api { key: 1, version: 5 };
const LIST_OFFSETS: Api = Api { key: 2, version: 1 };
const METADATA: Api = Api { key: 3, version: 4 };
const CREATE_TOPICS: Api = Api { key: 19, version: 4 };

/// The replica id with which an ordinary client reads.
const CONSUMER: i32 = -1;
const FETCH_BYTES_MAX: i32 = 1 << 20;

/// The broker's answer to a record.
pub struct Produced {
    pub error_code: i16,
    pub error_message: String,
}

/// Whether the broker has joined its cluster, after which it lists itself.
pub fn has_joined(connection: &mut Connection) -> io::Result<bool> {
    let response = connection.call(METADATA, Encoder::default().i32(0).u8(0))?;
    Ok(count_brokers(&mut Decoder::new(&response))? > 0)
}

/// Reads a response of `Metadata` up to its topics.
fn count_brokers(response: &mut Decoder) -> io::Result<i32> {
    let _throttle_time = response.i32()?;
    let count = response.i32()?;
    for _ in 0..count {
        let _id = response.i32()?;
        let _host = response.string()?;
        let _port = response.i32()?;
        let _rack = response.string()?;
    }
    let _cluster = response.string()?;
    let _controller = response.i32()?;
    Ok(count)
}

/// The number of a topic's partitions, if each has a leader. The request never creates the topic, and
/// the error for a missing one has the kind `NotFound`.
pub fn count_partitions(connection: &mut Connection, topic: &str) -> io::Result<usize> {
    let response = connection.call(METADATA, Encoder::default().i32(1).string(topic).u8(0))?;
    let mut response = Decoder::new(&response);
    count_brokers(&mut response)?;
    let _topics = response.i32()?;
    let code = response.i16()?;
    if code == wire::UNKNOWN_TOPIC_OR_PARTITION {
        let text = format!("Kafka has no topic `{topic}`; add it to `topics` of the server");
        return Err(io::Error::new(ErrorKind::NotFound, text));
    }
    wire::check(code, || format!("describe the topic `{topic}`"))?;
    let _name = response.string()?;
    let _is_internal = response.u8()?;
    let count = response.i32()?;
    for _ in 0..count {
        wire::check(response.i16()?, || format!("find the leaders of `{topic}`"))?;
        skip_partition(&mut response)?;
    }
    usize::try_from(count).ok().filter(|count| *count > 0).ok_or_else(malformed)
}

/// The names of all topics but the broker's own.
pub fn list(connection: &mut Connection) -> io::Result<Vec<String>> {
    const ALL_TOPICS: i32 = -1;
    let response = connection.call(METADATA, Encoder::default().i32(ALL_TOPICS).u8(0))?;
    let mut response = Decoder::new(&response);
    count_brokers(&mut response)?;
    let mut names = Vec::new();
    for _ in 0..response.i32()? {
        let _code = response.i16()?;
        let name = response.string()?;
        if response.u8()? == 0 {
            names.push(name);
        }
        for _ in 0..response.i32()? {
            let _code = response.i16()?;
            skip_partition(&mut response)?;
        }
    }
    names.sort();
    Ok(names)
}

/// Skips what follows the error code of a partition in a response of `Metadata`.
fn skip_partition(response: &mut Decoder) -> io::Result<()> {
    let _index_and_leader = response.take(8)?;
    for _replicas_and_those_in_sync in 0..2 {
        let brokers = response.i32()?;
        response.nullable(i64::from(brokers) * 4)?;
    }
    Ok(())
}

/// Creates a topic with the broker's default settings, unless it exists.
pub fn create(
    connection: &mut Connection,
    topic: &str,
    partitions: u32,
    timeout: Duration,
) -> io::Result<()> {
    let mut request = Encoder::default();
    request.i32(1).string(topic).i32(partitions as i32);
    request.i16(-1).i32(0).i32(0); // The default replication, no assignments and no settings.
    request.i32(timeout.as_millis() as i32).u8(0);
    let response = connection.call(CREATE_TOPICS, &request)?;
    let mut response = Decoder::new(&response);
    let _throttle_time = response.i32()?;
    skip_to_topic(&mut response)?;
    let code = response.i16()?;
    let message = response.string()?;
    if code == wire::TOPIC_ALREADY_EXISTS {
        return Ok(());
    }
    wire::check(code, || format!("create the topic `{topic}` ({message})"))
}

/// Skips the length of an array with one topic, and that topic's name.
fn skip_to_topic(response: &mut Decoder) -> io::Result<()> {
    if response.i32()? != 1 {
        return Err(malformed());
    }
    response.string().map(drop)
}

/// Writes a batch, and waits until all replicas have it.
pub fn produce(
    connection: &mut Connection,
    topic: &str,
    partition: usize,
    batch: &Encoder,
    timeout: Duration,
) -> io::Result<Produced> {
    let mut request = Encoder::default();
    request.i16(-1).i16(-1); // No transactional id, and `acks=all`.
    request.i32(timeout.as_millis() as i32);
    request.i32(1).string(topic).i32(1).i32(partition as i32).bytes(batch.written());
    let response = connection.call(PRODUCE, &request)?;
    let mut response = Decoder::new(&response);
    skip_to_topic(&mut response)?;
    let _count_and_index = response.take(8)?;
    let error_code = response.i16()?;
    let _offsets_and_time = response.take(24)?;
    let mut record_message = None;
    for _ in 0..response.i32()? {
        let _index = response.i32()?;
        record_message = Some(response.string()?);
    }
    let batch_message = response.string()?;
    Ok(Produced { error_code, error_message: record_message.unwrap_or(batch_message) })
}

/// The first offset that a partition still has. Only a broker that leads the partition answers.
pub fn start_offset(connection: &mut Connection, topic: &str, partition: usize) -> io::Result<i64> {
    const EARLIEST: i64 = -2;
    let mut request = Encoder::default();
    request.i32(CONSUMER).i32(1).string(topic).i32(1).i32(partition as i32).i64(EARLIEST);
    let response = connection.call(LIST_OFFSETS, &request)?;
    let mut response = Decoder::new(&response);
    skip_to_topic(&mut response)?;
    let _count_and_index = response.take(8)?;
    wire::check(response.i16()?, || format!("find the start of `{topic}`"))?;
    let _timestamp = response.i64()?;
    response.i64()
}

/// Fetches what is new in each partition of a topic. Returns whether all copies are now complete.
pub fn fetch(
    connection: &mut Connection,
    topic: &str,
    logs: &mut [PartitionLog],
) -> io::Result<bool> {
    let mut request = Encoder::default();
    request.i32(CONSUMER).i32(0).i32(0); // The broker waits neither for time nor for bytes.
    request.i32(FETCH_BYTES_MAX).u8(0); // The isolation level is `read_uncommitted`.
    request.i32(1).string(topic).i32(logs.len() as i32);
    for (index, log) in logs.iter().enumerate() {
        request.i32(index as i32).i64(log.next_offset).i64(-1).i32(FETCH_BYTES_MAX);
    }
    let response = connection.call(FETCH, &request)?;
    let mut response = Decoder::new(&response);
    let _throttle_time = response.i32()?;
    skip_to_topic(&mut response)?;
    let mut is_complete = true;
    for _ in 0..response.i32()? {
        let index = response.i32()? as usize;
        let log = logs.get_mut(index).ok_or_else(malformed)?;
        let code = response.i16()?;
        let high_watermark = response.i64()?;
        let _last_stable_offset = response.i64()?;
        let log_start_offset = response.i64()?;
        let aborted_transactions = response.i32()?;
        response.nullable(i64::from(aborted_transactions) * 16)?;
        let batches = response.bytes()?;
        if code == wire::OFFSET_OUT_OF_RANGE {
            *log = PartitionLog::starting_at(start_offset(connection, topic, index)?);
            is_complete = false;
            continue;
        }
        wire::check(code, || format!("read the topic `{topic}`"))?;
        for batch in batch::decode_all(batches)? {
            log.append(batch);
        }
        log.delete_before(log_start_offset);
        is_complete &= log.next_offset >= high_watermark;
    }
    Ok(is_complete)
}
