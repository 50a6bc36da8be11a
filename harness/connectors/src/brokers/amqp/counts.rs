//! The counts of all queues, which AMQP itself cannot tell.
//!
//! The recipe of RabbitMQ serves them on a second port. Each line has the number of ready messages, the
//! number of unacknowledged ones and the name of the queue, and the last line is `end`.

use crate::brokers::binary::malformed;
use crate::limits::MESSAGE;
use std::io;
use std::net::TcpStream;

pub struct QueueCounts {
    pub queue: String,
    pub ready: u64,
    pub unacknowledged: u64,
}

pub fn read(stream: TcpStream) -> io::Result<Vec<QueueCounts>> {
    let mut bytes = Vec::new();
    MESSAGE.read_to_end(stream, &mut bytes)?;
    let text = String::from_utf8_lossy(&bytes);
    let Some(lines) = text.strip_suffix("end\n") else {
        return Err(io::Error::other("RabbitMQ could not count the messages of all its queues"));
    };
    lines.lines().map(|line| parse(line).ok_or_else(malformed)).collect()
}

fn parse(line: &str) -> Option<QueueCounts> {
    let mut fields = line.splitn(3, ' ');
    let ready = fields.next()?.parse().ok()?;
    let unacknowledged = fields.next()?.parse().ok()?;
    Some(QueueCounts { queue: fields.next()?.to_string(), ready, unacknowledged })
}
