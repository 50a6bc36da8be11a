//! Record batches, the format in which Kafka takes, stores and returns records.

use crate::brokers::binary::{Decoder, Encoder, malformed};
use crate::{compression, rows};
use aftermath_core::application::{Message, Row};
use std::borrow::Cow;
use std::io;

const MAGIC: u8 = 2;

// The bits of a batch's attributes.
const COMPRESSION: i16 = 0x07;
const TRANSACTIONAL: i16 = 0x10;
const CONTROL: i16 = 0x20;

/// The size of the base offset and the length, with which each batch starts.
const PREFIX_SIZE: usize = 12;

pub struct Batch {
    pub next_offset: i64,
    /// The producer of the transaction to which the batch belongs.
    pub transaction: Option<i64>,
    pub content: Content,
}

pub enum Content {
    Records(Vec<Record>),
    Commit,
    Abort,
}

pub struct Record {
    pub offset: i64,
    pub row: Row,
}

/// A batch with one record, from a producer that is neither idempotent nor transactional.
pub fn encode(message: &Message, timestamp_ms: i64) -> Encoder {
    let mut record = Encoder::default();
    record.u8(0).varint(0).varint(0); // The attributes, and the deltas of timestamp and offset.
    record.varint_bytes(message.key.as_deref().map(str::as_bytes));
    record.varint_bytes(Some(message.body.as_bytes()));
    record.varint(message.headers.len() as i64);
    for (name, value) in &message.headers {
        record.varint_bytes(Some(name.as_bytes())).varint_bytes(Some(value.as_bytes()));
    }

    let mut checked = Encoder::default();
    checked.i16(0).i32(0); // The attributes, and the last record's offset delta.
    checked.i64(timestamp_ms).i64(timestamp_ms);
    checked.i64(-1).i16(-1).i32(-1); // The producer's id, epoch and sequence number.
    checked.i32(1).varint_bytes(Some(record.written()));

    let mut sized = Encoder::default();
    sized.i32(-1).u8(MAGIC); // The broker fills in the leader's epoch.
    sized.i32(crc32c(checked.written()) as i32).raw(checked.written());

    let mut batch = Encoder::default();
    batch.i64(0).bytes(sized.written());
    batch
}

fn crc32c(bytes: &[u8]) -> u32 {
    const POLYNOMIAL: u32 = 0x82f6_3b78;
    let mut crc = u32::MAX;
    for byte in bytes {
        crc ^= u32::from(*byte);
        for _ in 0..8 {
            crc = (crc >> 1) ^ ((crc & 1) * POLYNOMIAL);
        }
    }
    !crc
}

/// The whole batches of a response. The broker cuts the last one off at the limit of its size.
pub fn decode_all(bytes: &[u8]) -> io::Result<Vec<Batch>> {
    let mut decoder = Decoder::new(bytes);
    let mut batches = Vec::new();
    while decoder.remaining() >= PREFIX_SIZE {
        let base_offset = decoder.i64()?;
        let Ok(body) = decoder.bytes() else { break };
        batches.push(decode(base_offset, Decoder::new(body))?);
    }
    Ok(batches)
}

fn decode(base_offset: i64, mut body: Decoder) -> io::Result<Batch> {
    let _leader_epoch = body.i32()?;
    if body.u8()? != MAGIC {
        return Err(malformed());
    }
    let _crc = body.i32()?;
    let attributes = body.i16()?;
    let next_offset = base_offset + i64::from(body.i32()?) + 1;
    let _timestamps = body.take(16)?;
    let producer = body.i64()?;
    let _epoch_and_sequence = body.take(6)?;
    let count = i64::from(body.i32()?);

    let mut records = Vec::new();
    let mut marker = None;
    let stored = body.take(body.remaining())?;
    let expanded = match attributes & COMPRESSION {
        0 => Cow::Borrowed(stored),
        codec => Cow::Owned(compression::kafka_records(codec, stored)?),
    };
    let mut body = Decoder::new(&expanded);
    for _ in 0..count {
        let mut record = Decoder::new(body.varint_bytes()?.ok_or_else(malformed)?);
        let _attributes = record.u8()?;
        let _timestamp_delta = record.varint()?;
        let offset = base_offset + record.varint()?;
        let key = record.varint_bytes()?;
        if attributes & CONTROL == 0 {
            records.push(Record { offset, row: row_of(key, record.varint_bytes()?) });
        } else {
            marker = marker_of(key);
        }
    }
    let transaction = (attributes & TRANSACTIONAL != 0).then_some(producer);
    Ok(Batch { next_offset, transaction, content: marker.unwrap_or(Content::Records(records)) })
}

/// The key of a control record has its version and its type, in 16 bits each.
fn marker_of(key: Option<&[u8]>) -> Option<Content> {
    match key? {
        [_, _, 0, 0, ..] => Some(Content::Abort),
        [_, _, 0, 1, ..] => Some(Content::Commit),
        _ => None,
    }
}

/// The row of a record. A tombstone has only its key.
fn row_of(key: Option<&[u8]>, value: Option<&[u8]>) -> Row {
    let mut row = value.map(rows::from_text).unwrap_or_default();
    if let Some(key) = key {
        let has_field = row.keys().any(|column| column == "key" || column.starts_with("key."));
        let column = if has_field { "record_key" } else { "key" };
        rows::add_column(&mut row, column, rows::text_of(key));
    }
    row
}
