//! Kafka's framing, its encodings of strings and arrays, and its error codes.

use crate::brokers::binary::{Decoder, Encoder, malformed};
use crate::net;
use std::io::{self, BufReader, Read, Write};
use std::net::TcpStream;

/// A kind of request. Each has an old version that Kafka 4 still accepts, since those are simplest.
#[derive(Clone, Copy)]
pub struct Api {
    pub key: i16,
    pub version: i16,
}

pub const OFFSET_OUT_OF_RANGE: i16 = 1;
pub const UNKNOWN_TOPIC_OR_PARTITION: i16 = 3;
pub const NOT_ENOUGH_REPLICAS: i16 = 19;
pub const TOPIC_ALREADY_EXISTS: i16 = 36;
pub const GROUP_ID_NOT_FOUND: i16 = 69;

/// The name of an error code, as Kafka's documentation spells it.
pub fn error_name(code: i16) -> String {
    let name = match code {
        OFFSET_OUT_OF_RANGE => "OFFSET_OUT_OF_RANGE",
        2 => "CORRUPT_MESSAGE",
        UNKNOWN_TOPIC_OR_PARTITION => "UNKNOWN_TOPIC_OR_PARTITION",
        5 => "LEADER_NOT_AVAILABLE",
        6 => "NOT_LEADER_OR_FOLLOWER",
        7 => "REQUEST_TIMED_OUT",
        10 => "MESSAGE_TOO_LARGE",
        14 => "COORDINATOR_LOAD_IN_PROGRESS",
        15 => "COORDINATOR_NOT_AVAILABLE",
        16 => "NOT_COORDINATOR",
        17 => "INVALID_TOPIC_EXCEPTION",
        18 => "RECORD_LIST_TOO_LARGE",
        NOT_ENOUGH_REPLICAS => "NOT_ENOUGH_REPLICAS",
        32 => "INVALID_TIMESTAMP",
        56 => "KAFKA_STORAGE_ERROR",
        76 => "UNSUPPORTED_COMPRESSION_TYPE",
        87 => "INVALID_RECORD",
        _ => return format!("the error code {code}"),
    };
    name.to_string()
}

/// Whether a broker that answers a record with this code would do so again.
pub fn refuses_record(code: i16) -> bool {
    matches!(code, 2 | 10 | 17 | 18 | 32 | 87)
}

/// Turns an error code into an error. `action` completes "Kafka could not …".
pub fn check(code: i16, action: impl FnOnce() -> String) -> io::Result<()> {
    if code == 0 {
        return Ok(());
    }
    Err(io::Error::other(format!("Kafka could not {}: {}", action(), error_name(code))))
}

/// A connection with at most one request in flight.
pub struct Connection {
    stream: BufReader<TcpStream>,
}

impl Connection {
    pub fn new(stream: TcpStream) -> Self {
        Connection { stream: BufReader::new(stream) }
    }

    /// Sends a request, and returns what follows the correlation id in its response.
    pub fn call(&mut self, api: Api, body: &Encoder) -> io::Result<Vec<u8>> {
        const CORRELATION_ID: i32 = 1;
        let mut request = Encoder::default();
        request.i16(api.key).i16(api.version).i32(CORRELATION_ID).string("aftermath");
        request.raw(body.written());
        self.stream.get_mut().write_all(Encoder::default().bytes(request.written()).written())?;

        let mut header = [0; 8];
        self.stream.read_exact(&mut header)?;
        let mut header = Decoder::new(&header);
        let size = header.i32()?;
        if size < 4 || header.i32()? != CORRELATION_ID {
            return Err(malformed());
        }
        net::read_bytes(&mut self.stream, size as u64 - 4)
    }
}

impl Encoder {
    pub(super) fn string(&mut self, text: &str) -> &mut Self {
        self.i16(text.len() as i16).raw(text.as_bytes())
    }

    pub(super) fn unsigned_varint(&mut self, mut value: u64) -> &mut Self {
        while value >= 0x80 {
            self.u8(value as u8 | 0x80);
            value >>= 7;
        }
        self.u8(value as u8)
    }

    /// Writes a signed integer in the zigzag encoding.
    pub(super) fn varint(&mut self, value: i64) -> &mut Self {
        self.unsigned_varint(((value << 1) ^ (value >> 63)) as u64)
    }

    pub(super) fn varint_bytes(&mut self, bytes: Option<&[u8]>) -> &mut Self {
        match bytes {
            Some(bytes) => self.varint(bytes.len() as i64).raw(bytes),
            None => self.varint(-1),
        }
    }
}

impl<'a> Decoder<'a> {
    /// Reads a string. Null becomes empty.
    pub(super) fn string(&mut self) -> io::Result<String> {
        let length = self.i16()?;
        let bytes = self.nullable(length.into())?.unwrap_or_default();
        Ok(String::from_utf8_lossy(bytes).into_owned())
    }

    fn unsigned_varint(&mut self) -> io::Result<u64> {
        let mut value = 0;
        for shift in (0..64).step_by(7) {
            let byte = self.u8()?;
            value |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(value);
            }
        }
        Err(malformed())
    }

    /// Reads a signed integer in the zigzag encoding.
    pub(super) fn varint(&mut self) -> io::Result<i64> {
        let value = self.unsigned_varint()?;
        Ok((value >> 1) as i64 ^ -((value & 1) as i64))
    }

    pub(super) fn varint_bytes(&mut self) -> io::Result<Option<&'a [u8]>> {
        let length = self.varint()?;
        self.nullable(length)
    }

    /// Reads the length of an array or a string in a flexible version. Null becomes 0.
    pub(super) fn compact_length(&mut self) -> io::Result<usize> {
        Ok(self.unsigned_varint()?.saturating_sub(1) as usize)
    }

    pub(super) fn compact_string(&mut self) -> io::Result<String> {
        let length = self.compact_length()?;
        Ok(String::from_utf8_lossy(self.take(length)?).into_owned())
    }

    /// Skips the optional fields that end each structure of a flexible version.
    pub(super) fn skip_tagged_fields(&mut self) -> io::Result<()> {
        for _ in 0..self.unsigned_varint()? {
            let _tag = self.unsigned_varint()?;
            let size = self.unsigned_varint()?;
            self.take(size as usize)?;
        }
        Ok(())
    }
}
