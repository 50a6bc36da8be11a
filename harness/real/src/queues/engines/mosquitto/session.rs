//! An MQTT 3.1.1 connection, on the packet codec of rumqttc. The event loop of that crate rejects
//! a PUBREL for a message that an earlier process received, so it cannot resume a QoS 2 session.

use bytes::BytesMut;
use rumqttc::{Connect, ConnectReturnCode, Packet, PubComp, PubRel, Publish};
use std::collections::VecDeque;
use std::io;
use std::net::Ipv4Addr;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// The largest packet that MQTT allows, in bytes.
const MAX_PACKET: usize = 256 << 20;

pub struct Session {
    stream: TcpStream,
    incoming: BytesMut,
    outgoing: BytesMut,
    /// Messages that have arrived.
    pub inbox: VecDeque<Publish>,
}

impl Session {
    pub async fn open(port: u16, name: &str, is_persistent: bool) -> io::Result<Session> {
        let stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
        stream.set_nodelay(true)?;
        let (incoming, outgoing, inbox) = Default::default();
        let mut session = Session { stream, incoming, outgoing, inbox };
        let connect =
            Connect { clean_session: !is_persistent, keep_alive: u16::MAX, ..Connect::new(name) };
        session.queue(&Packet::Connect(connect))?;
        match session.next().await? {
            Packet::ConnAck(ack) if ack.code == ConnectReturnCode::Success => Ok(session),
            other => Err(io::Error::other(format!("the broker answered CONNECT with {other:?}"))),
        }
    }

    /// Queues a packet for the next flush or read.
    pub fn queue(&mut self, packet: &Packet) -> io::Result<()> {
        packet.write(&mut self.outgoing, MAX_PACKET).map(drop).map_err(io::Error::other)
    }

    pub async fn flush(&mut self) -> io::Result<()> {
        self.stream.write_all_buf(&mut self.outgoing).await
    }

    /// Reads a packet and continues its QoS 2 handshake. Cancel safe.
    pub async fn next(&mut self) -> io::Result<Packet> {
        self.flush().await?;
        let packet = loop {
            match Packet::read(&mut self.incoming, MAX_PACKET) {
                Err(rumqttc::Error::InsufficientBytes(_)) => self.incoming.reserve(4096),
                read => break read.map_err(io::Error::other)?,
            }
            if self.stream.read_buf(&mut self.incoming).await? == 0 {
                return Err(io::Error::other("the broker closed the connection"));
            }
        };
        match &packet {
            Packet::Publish(message) => self.inbox.push_back(message.clone()),
            Packet::PubRec(ack) => self.queue(&Packet::PubRel(PubRel::new(ack.pkid)))?,
            Packet::PubRel(ack) => self.queue(&Packet::PubComp(PubComp::new(ack.pkid)))?,
            _ => {}
        }
        Ok(packet)
    }

    pub async fn until(&mut self, is_awaited: impl Fn(&Packet) -> bool) -> io::Result<()> {
        while !is_awaited(&self.next().await?) {}
        Ok(())
    }
}
