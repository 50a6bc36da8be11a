//! One end of a TCP connection.
//!
//! The wire repeats lost segments and puts them in order, so an end keeps no copy of the bytes that
//! it has sent. While they are not acknowledged it sends probes, which a restarted machine answers
//! with a reset.

use super::packet::{EndId, Flag, Header, Packet};
use super::waiting::Waiting;
use bytes::{Buf, Bytes, BytesMut};
use std::io::{ErrorKind, Result};
use std::net::SocketAddrV4;
use std::task::{Context, Poll, ready};
use tokio::io::ReadBuf;

/// The payload of an Ethernet frame.
const SEGMENT_BYTES: usize = 1460;
const SEND_BUFFER: usize = 1 << 20;
const RECEIVE_BUFFER: u64 = 128 << 10;

/// An end that waits for its peer asks again after so many ms.
pub(crate) const PROBE_AFTER: u64 = 1_000;
/// It gives up after so many probes without an answer.
const PROBES_MAX: u32 = 120;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    SynSent,
    SynReceived,
    Established,
    /// Refused, reset or timed out.
    Broken,
}

pub(crate) struct Connection {
    pub id: EndId,
    pub local: SocketAddrV4,
    pub peer: SocketAddrV4,
    pub(super) state: State,
    /// Why it is broken. Linux tells that to one call; later ones see the end of the stream.
    error: Option<ErrorKind>,
    /// Whether no process has it, and no listener.
    orphan: bool,
    /// A segment that must leave even if there is no payload.
    owed: Option<Flag>,
    outgoing: Outgoing,
    incoming: Incoming,
    /// When it asks its peer again, if it waits for an answer.
    pub(super) probe_at: Option<u64>,
    probes: u32,
}

#[derive(Default)]
struct Outgoing {
    unsent: BytesMut,
    sent: u64,
    acknowledged: u64,
    window_end: u64,
    shut_down: bool,
    fin_sent: bool,
    writers: Waiting,
}

#[derive(Default)]
struct Incoming {
    unread: BytesMut,
    received: u64,
    /// The end of the window as the peer was told it.
    advertised: u64,
    fin_received: bool,
    readers: Waiting,
}

impl Incoming {
    fn window_end(&self) -> u64 {
        self.received - self.unread.len() as u64 + RECEIVE_BUFFER
    }
}

/// The calls of the process.
impl Connection {
    pub fn poll_connected(&mut self, cx: &Context) -> Poll<Result<()>> {
        ready!(self.poll_writable(cx));
        Poll::Ready(self.take_error())
    }

    pub fn poll_readable(&mut self, cx: &Context) -> Poll<()> {
        let Incoming { unread, fin_received, readers, .. } = &mut self.incoming;
        let ready = !unread.is_empty() || *fin_received || self.state == State::Broken;
        if ready { Poll::Ready(()) } else { readers.wait(cx) }
    }

    pub fn poll_writable(&mut self, cx: &Context) -> Poll<()> {
        let Outgoing { unsent, shut_down, writers, .. } = &mut self.outgoing;
        match self.state {
            State::Established if unsent.len() < SEND_BUFFER || *shut_down => Poll::Ready(()),
            State::Broken => Poll::Ready(()),
            _ => writers.wait(cx),
        }
    }

    pub fn poll_peek(&mut self, cx: &Context, to: &mut ReadBuf) -> Poll<Result<usize>> {
        ready!(self.poll_readable(cx));
        if self.incoming.unread.is_empty() && !self.incoming.fin_received {
            self.take_error()?;
        }
        let count = self.incoming.unread.len().min(to.remaining());
        to.put_slice(&self.incoming.unread[..count]);
        Poll::Ready(Ok(count))
    }

    pub fn poll_read(&mut self, cx: &Context, to: &mut ReadBuf) -> Poll<Result<usize>> {
        let count = ready!(self.poll_peek(cx, to))?;
        self.incoming.unread.advance(count);
        let has_opened =
            self.incoming.window_end() >= self.incoming.advertised + RECEIVE_BUFFER / 2;
        if has_opened && self.state == State::Established && !self.incoming.fin_received {
            self.owed.get_or_insert(Flag::Ack);
        }
        Poll::Ready(Ok(count))
    }

    pub fn poll_write(&mut self, cx: &Context, bytes: &[u8]) -> Poll<Result<usize>> {
        ready!(self.poll_writable(cx));
        self.take_error()?;
        if self.state == State::Broken || self.outgoing.shut_down {
            return Poll::Ready(Err(ErrorKind::BrokenPipe.into()));
        }
        let count = bytes.len().min(SEND_BUFFER - self.outgoing.unsent.len());
        self.outgoing.unsent.extend_from_slice(&bytes[..count]);
        Poll::Ready(Ok(count))
    }

    pub fn shut_down(&mut self) {
        self.outgoing.shut_down = true;
    }

    /// The process gives the socket up. If bytes are unread, the peer gets a reset and no FIN.
    pub fn close(&mut self) {
        self.orphan = true;
        match self.state {
            _ if self.owed == Some(Flag::Reset) => {}
            State::Established if self.incoming.unread.is_empty() => self.shut_down(),
            State::Established | State::SynReceived => self.abort(),
            State::SynSent | State::Broken => self.fail(ErrorKind::ConnectionAborted),
        }
    }

    fn take_error(&mut self) -> Result<()> {
        self.error.take().map_or(Ok(()), |kind| Err(kind.into()))
    }
}

/// The calls of the kernel.
impl Connection {
    pub(super) fn new(id: EndId, local: SocketAddrV4, peer: SocketAddrV4) -> Connection {
        let (state, first) = match id.is_client() {
            true => (State::SynSent, Flag::Syn),
            false => (State::SynReceived, Flag::SynAck),
        };
        Connection {
            id,
            local,
            peer,
            state,
            error: None,
            orphan: !id.is_client(),
            owed: Some(first),
            outgoing: Outgoing::default(),
            incoming: Incoming::default(),
            probe_at: None,
            probes: 0,
        }
    }

    /// Closes the socket with a reset.
    pub(super) fn abort(&mut self) {
        self.orphan = true;
        if self.state != State::Broken {
            self.owed = Some(Flag::Reset);
        }
    }

    pub(super) fn receive(&mut self, header: Header, payload: &[u8]) {
        match (self.state, header.flag) {
            (State::Broken, _) | (_, Flag::Syn) => return,
            (State::SynSent, Flag::Reset) => return self.fail(ErrorKind::ConnectionRefused),
            (_, Flag::Reset) if self.incoming.fin_received => {
                return self.fail(ErrorKind::BrokenPipe);
            }
            (_, Flag::Reset) => return self.fail(ErrorKind::ConnectionReset),
            _ if self.owed == Some(Flag::Reset) => return,
            // An old acknowledgement, or a segment behind one that its sender has given up.
            _ if header.sequence != self.incoming.received => return,
            (State::SynSent | State::SynReceived, _) => {
                (self.state, self.orphan, self.owed) = (State::Established, false, None);
                self.outgoing.writers.wake();
            }
            (State::Established, _) if self.orphan && !payload.is_empty() => return self.abort(),
            (State::Established, _) => {}
        }
        (self.probe_at, self.probes) = (None, 0);
        self.outgoing.acknowledged = self.outgoing.acknowledged.max(header.acknowledged);
        self.outgoing.window_end = self.outgoing.window_end.max(header.window_end);
        let fin = header.flag == Flag::Fin;
        if fin || !payload.is_empty() {
            self.incoming.unread.extend_from_slice(payload);
            self.incoming.received += payload.len() as u64 + u64::from(fin);
            self.incoming.fin_received = fin;
            self.incoming.readers.wake();
        }
        if header.flag != Flag::Ack || !payload.is_empty() {
            self.owed = Some(Flag::Ack);
        }
    }

    /// Sends all that the window of the peer has room for. An acknowledgement travels with a
    /// payload, if there is one.
    pub(super) fn send(&mut self, now: u64, out: &mut Vec<Packet>) {
        if self.probe_at.take_if(|at| *at <= now).is_some() {
            self.probe();
        }
        while let Some((flag, payload)) = self.next_payload() {
            self.owed.take_if(|owed| *owed == Flag::Ack);
            out.push(self.segment(flag, payload));
            self.outgoing.writers.wake();
        }
        if let Some(flag) = self.owed.take() {
            out.push(self.segment(flag, Bytes::new()));
            if flag == Flag::Reset {
                self.fail(ErrorKind::ConnectionAborted);
            }
        }
        if self.waits_for_peer() {
            self.probe_at.get_or_insert(now + PROBE_AFTER);
        }
    }

    /// Whether the network can still change anything at this end.
    pub(super) fn is_open(&self) -> bool {
        let has_ended = self.outgoing.fin_sent && self.incoming.fin_received;
        self.state != State::Broken && (!has_ended || self.waits_for_peer())
    }

    /// Whether the kernel can forget it.
    pub(super) fn is_over(&self) -> bool {
        self.orphan && !self.is_open()
    }

    fn waits_for_peer(&self) -> bool {
        let Outgoing { unsent, sent, acknowledged, .. } = &self.outgoing;
        match self.state {
            State::SynSent | State::SynReceived => true,
            State::Established => acknowledged < sent || !unsent.is_empty(),
            State::Broken => false,
        }
    }

    fn probe(&mut self) {
        self.probes += 1;
        if self.probes >= PROBES_MAX {
            return self.fail(ErrorKind::TimedOut);
        }
        self.owed.get_or_insert(match self.state {
            State::SynSent => Flag::Syn,
            State::SynReceived => Flag::SynAck,
            State::Established | State::Broken => Flag::Probe,
        });
    }

    fn next_payload(&mut self) -> Option<(Flag, Bytes)> {
        let Outgoing { unsent, sent, window_end, shut_down, fin_sent, .. } = &mut self.outgoing;
        if self.state != State::Established || *fin_sent {
            return None;
        }
        let room = window_end.saturating_sub(*sent) as usize;
        let count = unsent.len().min(room).min(SEGMENT_BYTES);
        *fin_sent = *shut_down && count == unsent.len();
        let flag = if *fin_sent { Flag::Fin } else { Flag::Ack };
        (*fin_sent || count > 0).then(|| (flag, unsent.split_to(count).freeze()))
    }

    fn segment(&mut self, flag: Flag, payload: Bytes) -> Packet {
        self.incoming.advertised = self.incoming.window_end();
        let header = Header {
            receiver: self.id.peer(),
            flag,
            sequence: self.outgoing.sent,
            acknowledged: self.incoming.received,
            window_end: self.incoming.advertised,
        };
        self.outgoing.sent += payload.len() as u64 + u64::from(flag == Flag::Fin);
        Packet { from: self.local, to: self.peer, tcp: Some(header), payload }
    }

    fn fail(&mut self, why: ErrorKind) {
        (self.state, self.error) = (State::Broken, Some(why));
        (self.owed, self.probe_at) = (None, None);
        self.incoming.readers.wake();
        self.outgoing.writers.wake();
    }
}
