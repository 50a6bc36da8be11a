//! The calls on Unix and netlink sockets. The thread makes them itself, without blocking, because
//! paths, credentials and passed descriptors depend on the caller.

use super::descriptors::copy_fd;
use super::message::{Control, Message};
use crate::call::{Call, OnSignal, Outcome, Result, refuse};
use crate::file::{File, Kind, PassedSocket, WRITABLE};
use crate::stream::Stream;
use crate::world::World;
use libc::*;
use rustix::net::sockopt::{Timeout, socket_domain, socket_protocol, socket_type};
use rustix::net::{AddressFamily, SocketType};

impl World {
    pub(super) fn answer_local_socket(
        &mut self,
        call: &Call,
        file: &File,
        stream: &Stream,
    ) -> Result {
        let (direction, message) = match call.number {
            SYS_sendto | SYS_sendmsg | SYS_sendmmsg => (Timeout::Send, Message::of(call)?),
            SYS_recvfrom | SYS_recvmsg | SYS_recvmmsg => (Timeout::Recv, Message::of(call)?),
            SYS_accept | SYS_accept4 | SYS_connect => (Timeout::Recv, Message::default()),
            _ => return Ok(Outcome::Pass),
        };
        let sends = direction == Timeout::Send;
        if self.wait_state(call).moved == 0 {
            if sends && call.host.is_some() && changes_network(call, stream, &message)? {
                return refuse("a change to its addresses, routes or links");
            }
            let result = stream.without_blocking(|| self.run_in_kernel(call))??;
            if call.number == SYS_connect && file.blocks(0) {
                return Ok(self.retry_if_busy(call, result, OnSignal::Restarts));
            } else if result == i64::from(-EAGAIN) {
                // It is writable if the full receiver is not its peer, and then nothing wakes it.
                if sends
                    && stream.events(None) & WRITABLE != 0
                    && file.blocks(message.flags)
                    && !self.has_timed_out(call, file.timeout(direction))
                {
                    return Ok(self.retry_if_busy(call, result, OnSignal::Restarts));
                }
                return self.block_on(call, file, direction, message.flags);
            } else if result >= 0 && message.header_at != 0 {
                self.follow_descriptors(call, sends)?;
            }
            let is_partial =
                (1..message.length()).contains(&self.count_moved(call, result.max(0) as usize));
            let wants_all = sends || message.flags & (MSG_WAITALL | MSG_PEEK) == MSG_WAITALL;
            let counts_bytes = !matches!(call.number, SYS_sendmmsg | SYS_recvmmsg);
            if !(is_partial
                && wants_all
                && counts_bytes
                && socket_type(&stream.fd)? == SocketType::STREAM)
            {
                return Ok(Outcome::Done(result));
            }
        }
        if sends {
            self.send(call, file, &message, None)
        } else {
            self.receive(call, file, &message)
        }
    }

    /// Keeps a simulated socket open while its real one travels to another process.
    fn follow_descriptors(&mut self, call: &Call, sends: bool) -> Result<()> {
        for Control { level, kind, data } in Message::of(call)?.controls(call)? {
            let numbers = data.as_chunks().0.iter().copied().map(c_int::from_ne_bytes);
            for fd in numbers.filter(|_| (level, kind) == (SOL_SOCKET, SCM_RIGHTS)) {
                let file = self.file(call, fd)?;
                match file.kind {
                    Kind::Socket(_) if sends => {
                        let about = rustix::fs::fstat(copy_fd(call, fd)?)?;
                        let inode = (about.st_dev, about.st_ino);
                        self.passed.push(PassedSocket { inode, file, host: call.host });
                    }
                    Kind::Epoll(..) | Kind::Timer(..) | Kind::Signals(..) => {
                        return refuse(
                            "`SCM_RIGHTS` for an epoll instance, a timerfd or a signalfd",
                        );
                    }
                    _ => {}
                }
            }
        }
        Ok(())
    }

    /// Closes the sockets that were on their way when their host went down.
    pub fn drop_passed_sockets(&mut self) {
        self.passed.retain(|passed| self.processes.values().any(|it| it.host == passed.host));
    }
}

/// Whether this is a routing request other than a query. Those come in fours: new, delete, get, set.
fn changes_network(call: &Call, stream: &Stream, message: &Message) -> Result<bool> {
    let is_routing = socket_domain(&stream.fd)? == AddressFamily::NETLINK
        && socket_protocol(&stream.fd)?.is_none();
    Ok(is_routing && message.gather(call, 4, 1)?.first().is_some_and(|kind| kind % 4 != 2))
}
