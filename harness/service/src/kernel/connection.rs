//! One end of a TCP connection.
//!
//! The wire repeats lost segments and puts them in order, so an end keeps no copy of the bytes that
//! it has sent. While they are not acknowledged it sends probes, which a restarted machine answers
//! with a reset.

use super::halves::{Incoming, Outgoing, RECEIVE_BUFFER, SEND_BUFFER};
use super::options::TcpOptions;
use super::packet::{EndId, Flag, Header, Packet};
use bytes::{Buf, Bytes};
use std::io::{ErrorKind, Result};
use std::net::SocketAddrV4;
use std::task::{Context, Poll, Waker, ready};
use tokio::io::ReadBuf;

/// An end that waits for its peer asks again after so many ms.
pub(crate) const PROBE_AFTER: u64 = 1_000;
/// It gives up after so many ms without progress, unless it has a user timeout.
const TIMEOUT: u64 = 120_000;
/// The same on Linux, once the connection is established.
const LINUX_TIMEOUT: u64 = 924_600;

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
    /// Whether a fault has ended it for its process, which can neither read nor write any more.
    given_up: bool,
    /// A segment that must leave even if there is no payload.
    owed: Option<Flag>,
    outgoing: Outgoing,
    incoming: Incoming,
    /// When it asks its peer again, if it waits for an answer.
    probe_at: Option<u64>,
    /// Since when it has waited for its peer to acknowledge new bytes or to open the window.
    waits_since: Option<u64>,
    /// When it sends a keep-alive probe, if it waits for nothing.
    keep_alive_at: Option<u64>,
    /// The keep-alive probes that have no answer.
    probes: u32,
    /// The time of its earliest entry among the timers of the host.
    timer: Option<u64>,
    options: TcpOptions,
    /// Whether it waits for acknowledgements for as long as Linux does.
    pub(super) is_patient: bool,
}

/// The state of a connection as `poll` reports it.
pub(crate) struct Readiness {
    pub readable: bool,
    pub writable: bool,
    pub read_closed: bool,
    pub write_closed: bool,
    pub has_error: bool,
}

/// The calls of the process.
impl Connection {
    pub fn poll_connected(&mut self, cx: &Context) -> Poll<Result<()>> {
        ready!(self.poll_writable(cx));
        Poll::Ready(self.take_error())
    }

    pub fn poll_readable(&mut self, cx: &Context) -> Poll<()> {
        if self.readiness().readable { Poll::Ready(()) } else { self.incoming.readers.wait(cx) }
    }

    pub fn poll_writable(&mut self, cx: &Context) -> Poll<()> {
        if self.readiness().writable { Poll::Ready(()) } else { self.outgoing.writers.wait(cx) }
    }

    pub fn readiness(&self) -> Readiness {
        let read_closed = self.is_broken() || self.incoming.fin_received || self.incoming.shut_down;
        let write_closed = self.is_broken() || self.outgoing.shut_down;
        let has_room = self.state == State::Established && self.outgoing.unsent.len() < SEND_BUFFER;
        Readiness {
            readable: read_closed || !self.incoming.unread.is_empty(),
            writable: write_closed || has_room,
            read_closed,
            write_closed,
            has_error: self.error.is_some(),
        }
    }

    /// Wakes the waker when bytes arrive, a full send buffer has room, or the state changes.
    pub fn watch(&mut self, waker: &Waker) {
        self.incoming.readers.add(waker);
        self.outgoing.writers.add(waker);
    }

    pub fn is_connecting(&self) -> bool {
        self.state == State::SynSent
    }

    pub fn is_broken(&self) -> bool {
        self.state == State::Broken
    }

    /// Whether it broke before the peer had answered its SYN.
    pub fn has_failed_to_connect(&self) -> bool {
        self.is_broken() && self.id.is_client() && self.outgoing.window_end == 0
    }

    /// The bytes that have arrived and are not read yet.
    pub fn unread(&self) -> &[u8] {
        &self.incoming.unread
    }

    pub fn set_options(&mut self, options: TcpOptions) {
        self.options = options;
        self.keep_alive_at = None;
    }

    pub fn poll_peek(&mut self, cx: &Context, to: &mut ReadBuf) -> Poll<Result<usize>> {
        ready!(self.poll_readable(cx));
        let bytes = self.read()?;
        let count = bytes.len().min(to.remaining());
        to.put_slice(&bytes[..count]);
        Poll::Ready(Ok(count))
    }

    pub fn poll_read(&mut self, cx: &Context, to: &mut ReadBuf) -> Poll<Result<usize>> {
        let count = ready!(self.poll_peek(cx, to))?;
        self.consume(count);
        Poll::Ready(Ok(count))
    }

    /// The unread bytes of a readable connection, or after them its error.
    pub fn read(&mut self) -> Result<&[u8]> {
        if self.incoming.unread.is_empty() && (self.given_up || !self.incoming.fin_received) {
            self.take_error()?;
        }
        Ok(self.unread())
    }

    pub fn consume(&mut self, count: usize) {
        self.incoming.unread.advance(count);
        let has_opened =
            self.incoming.window_end() >= self.incoming.advertised + RECEIVE_BUFFER / 2;
        if has_opened && self.state == State::Established && !self.incoming.fin_received {
            self.owed.get_or_insert(Flag::Ack);
        }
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

    /// Reads no longer wait for bytes. The peer is not notified.
    pub fn shut_down_reads(&mut self) {
        self.incoming.shut_down = true;
        self.incoming.readers.wake();
    }

    /// The process gives the socket up. If bytes are unread, the peer gets a reset and no FIN.
    pub fn close(&mut self) {
        self.orphan = true;
        match self.state {
            _ if self.owed == Some(Flag::Reset) => {}
            State::Established if self.options.reset_on_close && self.is_open() => self.abort(),
            State::Established if self.incoming.unread.is_empty() => self.shut_down(),
            State::Established | State::SynReceived => self.abort(),
            State::SynSent | State::Broken => self.fail(ErrorKind::ConnectionAborted),
        }
    }

    /// Breaks the connection as a reset from the network does, and drops what is unread. The peer
    /// gets a reset too. The caller reports the error, so none is left for a later call.
    pub fn reset(&mut self) {
        let tells_peer = self.state != State::Broken;
        self.fail(ErrorKind::ConnectionReset);
        self.incoming.unread.clear();
        self.error = None;
        self.owed = tells_peer.then_some(Flag::Reset);
    }

    /// As [`Connection::reset`], but the next call reports the error. What is unsent never leaves.
    pub fn reset_unnoticed(&mut self) {
        self.reset();
        self.error = Some(ErrorKind::ConnectionReset);
    }

    pub fn take_error(&mut self) -> Result<()> {
        self.error.take().map_or(Ok(()), |kind| Err(kind.into()))
    }
}

/// The calls of the kernel.
impl Connection {
    pub(super) fn new(id: EndId, local: SocketAddrV4, peer: SocketAddrV4) -> Connection {
        let (state, first) = if id.is_client() {
            (State::SynSent, Flag::Syn)
        } else {
            (State::SynReceived, Flag::SynAck)
        };
        Connection {
            id,
            local,
            peer,
            state,
            error: None,
            orphan: !id.is_client(),
            given_up: false,
            owed: Some(first),
            outgoing: Outgoing::default(),
            incoming: Incoming::default(),
            probe_at: None,
            waits_since: None,
            keep_alive_at: None,
            probes: 0,
            timer: None,
            options: TcpOptions::default(),
            is_patient: false,
        }
    }

    /// Closes the socket with a reset.
    pub(super) fn abort(&mut self) {
        self.orphan = true;
        if self.state != State::Broken {
            self.owed = Some(Flag::Reset);
        }
    }

    /// Ends the connection under its process, whose next call fails. The peer gets a FIN if `closes`
    /// is set, and otherwise a reset. Returns false if an end has finished with it already.
    pub fn give_up(&mut self, closes: bool) -> bool {
        if self.orphan || self.given_up || self.is_broken() || self.incoming.fin_received {
            return false;
        }
        self.given_up = true;
        if closes {
            self.incoming.unread.clear();
            self.shut_down();
            self.shut_down_reads();
            self.outgoing.writers.wake();
        } else {
            self.reset();
        }
        self.error = Some(ErrorKind::ConnectionReset);
        true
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
                self.state = State::Established;
                self.orphan = false;
                self.owed = None;
                self.outgoing.writers.wake();
            }
            (State::Established, _) if self.orphan && !payload.is_empty() => return self.abort(),
            (State::Established, _) if self.given_up && !payload.is_empty() => {
                self.owed = Some(Flag::Reset);
                return;
            }
            (State::Established, _) => {}
        }
        self.probe_at = None;
        self.keep_alive_at = None;
        self.probes = 0;
        // A peer may keep its window closed for ever, unless there is a user timeout.
        let may_wait = self.options.user_timeout.is_none();
        if self.outgoing.acknowledge(&header) || may_wait && !self.outgoing.is_in_flight() {
            self.waits_since = None;
        }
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
        if self.timeout_at().is_some_and(|at| at <= now) {
            self.fail(ErrorKind::TimedOut);
        }
        if self.probe_at.take_if(|at| *at <= now).is_some() {
            self.probe();
        }
        if self.keep_alive_at.take_if(|at| *at <= now).is_some() {
            self.keep_alive();
        }
        let was_full = self.outgoing.unsent.len() == SEND_BUFFER;
        while self.state == State::Established
            && let Some((flag, payload)) = self.outgoing.next_payload()
        {
            self.owed.take_if(|owed| *owed == Flag::Ack);
            out.push(self.segment(flag, payload));
            if was_full {
                self.outgoing.writers.wake();
            }
        }
        if let Some(flag) = self.owed.take() {
            out.push(self.segment(flag, Bytes::new()));
            if flag == Flag::Reset && self.state != State::Broken {
                self.fail(ErrorKind::ConnectionAborted);
            }
        }
        self.waits_since = self.waits_for_peer().then(|| self.waits_since.unwrap_or(now));
        if self.waits_for_peer() {
            self.probe_at.get_or_insert(now + PROBE_AFTER);
            self.keep_alive_at = None;
        } else if let Some(keep_alive) = self.options.keep_alive.filter(|_| self.is_open()) {
            let wait = if self.probes == 0 { keep_alive.idle } else { keep_alive.interval };
            self.keep_alive_at.get_or_insert(now + wait);
        }
    }

    /// The ms at which the host must call `send` again, unless it has an earlier timer for that.
    pub(super) fn new_timer(&mut self, now: u64) -> Option<u64> {
        let at =
            [self.probe_at, self.keep_alive_at, self.timeout_at()].into_iter().flatten().min()?;
        if self.timer.is_some_and(|timer| now < timer && timer <= at) {
            return None;
        }
        self.timer = Some(at);
        self.timer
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
        match self.state {
            State::SynSent | State::SynReceived => true,
            State::Established => self.outgoing.is_in_flight() || !self.outgoing.unsent.is_empty(),
            State::Broken => false,
        }
    }

    fn timeout_at(&self) -> Option<u64> {
        let is_long = self.is_patient && self.state == State::Established;
        let usual = if is_long { LINUX_TIMEOUT } else { TIMEOUT };
        Some(self.waits_since? + self.options.user_timeout.unwrap_or(usual))
    }

    fn probe(&mut self) {
        self.owed.get_or_insert(match self.state {
            State::SynSent => Flag::Syn,
            State::SynReceived => Flag::SynAck,
            State::Established | State::Broken => Flag::Probe,
        });
    }

    fn keep_alive(&mut self) {
        if self.options.keep_alive_expires(self.probes) {
            return self.fail(ErrorKind::TimedOut);
        }
        self.probes += 1;
        self.owed.get_or_insert(Flag::Probe);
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
        Packet { from: self.local, to: self.peer, tcp: Some(header), tos: 0, payload }
    }

    fn fail(&mut self, why: ErrorKind) {
        self.state = State::Broken;
        self.error = Some(why);
        self.owed = None;
        self.probe_at = None;
        self.keep_alive_at = None;
        self.waits_since = None;
        self.incoming.readers.wake();
        self.outgoing.writers.wake();
    }
}
