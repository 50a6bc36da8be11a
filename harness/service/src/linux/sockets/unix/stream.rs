//! How Unix stream sockets connect. There is no handshake: `connect` queues the server's end.

use super::{State, UnixSocket};
use crate::linux::sockets::{BACKLOG_MAX, error, lock};
use aftermath_interpose::sockets::Address;
use std::io::Result;
use std::sync::Arc;

impl State {
    pub(super) fn is_backlog_full(&self) -> bool {
        self.backlog.is_some_and(|backlog| self.unaccepted.len() > backlog)
    }
}

impl UnixSocket {
    pub fn listen(&self, backlog: i32) -> Result<()> {
        let mut state = self.state();
        if !self.is_stream() {
            return error(libc::EOPNOTSUPP);
        }
        if state.name.is_empty() || state.peer.is_some() {
            return error(libc::EINVAL);
        }
        state.backlog = Some(BACKLOG_MAX.min(backlog as u32) as usize);
        Ok(())
    }

    pub fn accept(&self, blocks: bool) -> Result<UnixSocket> {
        let mut state = self.state();
        match state.unaccepted.pop_front() {
            Some(socket) => Ok(socket),
            None if !self.is_stream() => error(libc::EOPNOTSUPP),
            None if state.backlog.is_none() || state.is_read_closed && blocks => {
                error(libc::EINVAL)
            }
            None => error(libc::EAGAIN),
        }
    }

    pub(super) fn connect_stream(&self, address: &Address) -> Result<()> {
        let inbox = self.find(address)?;
        if self.state().backlog.is_some() {
            return error(libc::EINVAL);
        }
        let mut listener = lock(&inbox.state);
        if listener.backlog.is_none() || listener.is_read_closed {
            return error(libc::ECONNREFUSED);
        }
        if listener.is_backlog_full() {
            self.state().awaited = Arc::downgrade(&inbox);
            return error(libc::EAGAIN);
        }
        if self.stream.get().is_some() {
            return error(libc::EISCONN);
        }
        let server = UnixSocket::new(self.owner.clone(), libc::SOCK_STREAM);
        server.state().name = listener.name.clone();
        self.join(&server);
        listener.unaccepted.push_back(server);
        listener.watchers.wake();
        Ok(())
    }
}
