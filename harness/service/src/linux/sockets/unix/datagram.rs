//! Unix datagrams. They arrive in order, and a full queue blocks the sender.

use super::{Inbox, Peer, UnixSocket};
use crate::linux::sockets::pipe::SOCKET_BYTES;
use crate::linux::sockets::{error, lock, scatter};
use aftermath_interpose::sockets::{Address, Received};
use std::collections::VecDeque;
use std::io::{IoSlice, IoSliceMut, Result};
use std::sync::Arc;

/// The bytes of a buffer that a datagram takes besides its own.
const OVERHEAD: usize = 768;

const LEN_MAX: usize = SOCKET_BYTES - 32;

#[derive(Default)]
pub(super) struct Queue {
    datagrams: VecDeque<(Address, Vec<u8>)>,
    bytes: usize,
}

impl Queue {
    pub fn is_empty(&self) -> bool {
        self.datagrams.is_empty()
    }

    pub fn is_full(&self) -> bool {
        self.bytes + OVERHEAD * self.datagrams.len() >= SOCKET_BYTES
    }

    pub fn next_len(&self) -> usize {
        self.datagrams.front().map_or(0, |(_, bytes)| bytes.len())
    }
}

impl UnixSocket {
    /// A connected socket hears only from its peer.
    fn check_heard_by(&self, receiver: &Inbox) -> Result<()> {
        match &lock(&receiver.state).peer {
            Some(peer) if peer.inbox.as_ptr() != Arc::as_ptr(&self.inbox) => error(libc::EPERM),
            _ => Ok(()),
        }
    }

    pub(super) fn set_peer(&self, address: &Address) -> Result<()> {
        let peer = if *address == Address::None {
            None
        } else {
            let inbox = self.find(address)?;
            self.check_heard_by(&inbox)?;
            Some(Peer::of(&inbox))
        };
        self.state().peer = peer;
        Ok(())
    }

    /// The first send to a peer that has closed ends the association.
    fn peer(&self) -> Result<Arc<Inbox>> {
        let mut state = self.state();
        let Some(peer) = &state.peer else { return error(libc::ENOTCONN) };
        let Some(inbox) = peer.inbox.upgrade() else {
            (state.peer, state.datagrams) = Default::default();
            return error(libc::ECONNREFUSED);
        };
        Ok(inbox)
    }

    pub(super) fn send_datagram(&self, parts: &[IoSlice], to: Option<&Address>) -> Result<usize> {
        let bytes: Vec<u8> = parts.iter().flat_map(|part| part.iter().copied()).collect();
        let count = bytes.len();
        if count > LEN_MAX {
            return error(libc::EMSGSIZE);
        }
        let inbox = to.map_or_else(|| self.peer(), |to| self.find(to))?;
        self.check_heard_by(&inbox)?;
        let mut state = self.state();
        let name = state.name.clone();
        let is_closed = state.is_write_closed;
        state.awaited = Arc::downgrade(&inbox);
        // The socket may send to itself.
        drop(state);
        let mut receiver = lock(&inbox.state);
        if is_closed || receiver.is_read_closed {
            return error(libc::EPIPE);
        }
        if receiver.datagrams.is_full() {
            drop(receiver);
            // Its watchers must now wait for this receiver.
            self.state().watchers.wake();
            return error(libc::EAGAIN);
        }
        let from = if name.is_empty() { Address::None } else { Address::Unix(name) };
        receiver.datagrams.datagrams.push_back((from, bytes));
        receiver.datagrams.bytes += count;
        receiver.watchers.wake();
        Ok(count)
    }

    pub(super) fn receive_datagram(
        &self,
        parts: &mut [IoSliceMut],
        peek: bool,
        blocks: bool,
    ) -> Result<Received> {
        let state = &mut *self.state();
        let queue = &mut state.datagrams;
        let Some((from, bytes)) = queue.datagrams.front() else {
            let has_ended = state.is_read_closed && blocks;
            return if has_ended { Ok(Received::default()) } else { error(libc::EAGAIN) };
        };
        let count = scatter(bytes, parts);
        let from = Some(from.clone());
        let received =
            Received { count, truncated: bytes.len() - count, from, controls: Vec::new() };
        if !peek {
            queue.bytes -= bytes.len();
            queue.datagrams.pop_front();
            state.senders.wake();
        }
        Ok(received)
    }
}
