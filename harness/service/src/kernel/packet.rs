//! The packets that kernels exchange.

use aftermath_core::hosts::PacketKind;
use aftermath_units::mix;
use bytes::Bytes;
use std::net::SocketAddrV4;

#[derive(Clone)]
pub(crate) struct Packet {
    pub from: SocketAddrV4,
    pub to: SocketAddrV4,
    /// `None` in a datagram of UDP.
    pub tcp: Option<Header>,
    /// The type of service of a datagram, with its ECN bits. It changes nothing on the way.
    pub tos: u8,
    pub payload: Bytes,
}

/// One end of a TCP connection. A run uses no id twice, so a late packet never reaches a newer
/// connection between the same ports. Real TCP has initial sequence numbers and TIME-WAIT for that.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct EndId(u64);

impl EndId {
    /// The client's end of the nth connection that a host opens.
    pub fn client(host: usize, nth: u64) -> EndId {
        EndId(nth << 17 | (host as u64) << 1)
    }

    pub fn is_client(self) -> bool {
        self.0 & 1 == 0
    }

    pub fn peer(self) -> EndId {
        EndId(self.0 ^ 1)
    }
}

/// Positions count the bytes of a stream from 0. A FIN counts as one byte.
#[derive(Clone, Copy)]
pub(crate) struct Header {
    pub receiver: EndId,
    pub flag: Flag,
    /// The position of the payload.
    pub sequence: u64,
    /// The sender has received everything before this position.
    pub acknowledged: u64,
    /// The sender has room for everything before this position.
    pub window_end: u64,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Flag {
    Syn,
    SynAck,
    Ack,
    /// Asks for an acknowledgement.
    Probe,
    Fin,
    Reset,
}

impl Packet {
    /// The same segment without its data, and without a FIN.
    pub fn into_acknowledgement(self) -> Packet {
        let tcp = self.tcp.map(|header| Header { flag: Flag::Ack, ..header });
        Packet { tcp, payload: Bytes::new(), ..self }
    }

    /// Tells one end of a connection that it is broken.
    pub fn reset(from: SocketAddrV4, to: SocketAddrV4, receiver: EndId) -> Packet {
        let header =
            Header { receiver, flag: Flag::Reset, sequence: 0, acknowledged: 0, window_end: 0 };
        Packet { from, to, tcp: Some(header), tos: 0, payload: Bytes::new() }
    }

    pub fn kind(&self) -> PacketKind {
        let Some(header) = self.tcp else { return PacketKind::Datagram };
        match header.flag {
            Flag::Syn => PacketKind::Syn,
            Flag::SynAck => PacketKind::SynAck,
            Flag::Ack | Flag::Probe if self.payload.is_empty() => PacketKind::Ack,
            Flag::Ack | Flag::Probe => PacketKind::Data,
            Flag::Fin if self.payload.is_empty() => PacketKind::Fin,
            Flag::Fin => PacketKind::DataAndFin,
            Flag::Reset => PacketKind::Reset,
        }
    }

    /// Its bytes, with the headers of IPv4 and of TCP or UDP.
    pub fn size(&self) -> u32 {
        self.payload.len() as u32 + if self.tcp.is_some() { 40 } else { 28 }
    }

    /// A hash of its content.
    pub fn hash(&self) -> u64 {
        let header = |tcp: Header| mix(mix(tcp.flag as u64, tcp.sequence), tcp.acknowledged);
        let start = self.tcp.map_or(0, header);
        let (words, rest) = self.payload.as_chunks();
        let hash = words.iter().fold(start, |hash, word| mix(hash, u64::from_le_bytes(*word)));
        rest.iter().fold(hash, |hash, byte| mix(hash, (*byte).into()))
    }
}
