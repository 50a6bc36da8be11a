//! The options of TCP and UDP sockets. The network model of services has the common ones, and
//! [`Treatment`] says what becomes of the others.

use crate::call::{Call, Outcome, Result, refuse};
use crate::socket::Socket;
use crate::world::World;
use libc::*;
use std::io::ErrorKind;

/// The state of an open connection in `struct tcp_info`.
const TCP_ESTABLISHED: u8 = 1;

/// What the tracer does with an option that the model lacks.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Treatment {
    /// It changes nothing on the simulated network. The unused real socket checks and keeps it.
    Harmless,
    /// The real socket keeps it too, and other handlers ask [`Socket::has_option`] for it.
    Followed,
    /// Programs try whether the kernel has it, and are told that it has not.
    Absent,
    /// It decides which data arrives, or when. A program that ignored an error would run on
    /// another network than it expects, so turning it on ends the run.
    Essential,
}

/// Looks up the treatment and the name of an option.
fn treatment(level: c_int, optname: c_int) -> Option<(Treatment, &'static str)> {
    macro_rules! table {
        ($($treatment:ident { $($level:ident: $($name:ident)*;)* })*) => {
            match (level, optname) {
                $($($(($level, $name) => Some((Treatment::$treatment, stringify!($name))),)*)*)*
                _ => None,
            }
        };
    }
    table! {
        Harmless {
            SOL_SOCKET: SO_OOBINLINE SO_RCVBUFFORCE SO_SNDBUFFORCE SO_BUSY_POLL SO_PREFER_BUSY_POLL
                SO_BUSY_POLL_BUDGET SO_INCOMING_CPU SO_DEBUG SO_DONTROUTE SO_NO_CHECK SO_BSDCOMPAT
                SO_SNDLOWAT SO_PASSCRED SO_RXQ_OVFL SO_SELECT_ERR_QUEUE;
            IPPROTO_TCP: TCP_CONGESTION TCP_SYNCNT TCP_LINGER2 TCP_FASTOPEN_CONNECT TCP_WINDOW_CLAMP
                TCP_FASTOPEN_KEY TCP_FASTOPEN_NO_COOKIE TCP_THIN_LINEAR_TIMEOUTS TCP_THIN_DUPACK;
            IPPROTO_IP: IP_RECVERR IP_MULTICAST_ALL IP_MULTICAST_TTL IP_MULTICAST_LOOP
                IP_MULTICAST_IF IP_RECVOPTS IP_RETOPTS IP_RECVFRAGSIZE;
            IPPROTO_IPV6: IPV6_RECVERR IPV6_MULTICAST_ALL IPV6_MULTICAST_HOPS IPV6_MULTICAST_LOOP
                IPV6_MULTICAST_IF IPV6_DONTFRAG IPV6_RECVPATHMTU IPV6_AUTOFLOWLABEL
                IPV6_FLOWINFO_SEND IPV6_ADDR_PREFERENCES;
        }
        Followed {
            IPPROTO_IP: IP_FREEBIND IP_PKTINFO IP_RECVTTL IP_RECVTOS;
            IPPROTO_IPV6: IPV6_FREEBIND IPV6_RECVPKTINFO IPV6_RECVHOPLIMIT IPV6_RECVTCLASS;
        }
        Absent {
            SOL_SOCKET: SO_ZEROCOPY SO_TXTIME SO_TIMESTAMP SO_TIMESTAMPNS SO_TIMESTAMPING
                SO_MAX_PACING_RATE;
            IPPROTO_TCP: TCP_ULP TCP_INQ TCP_SAVE_SYN;
            IPPROTO_UDP: UDP_SEGMENT UDP_GRO;
        }
        Essential {
            SOL_SOCKET: SO_BINDTODEVICE SO_BINDTOIFINDEX SO_RCVLOWAT SO_PEEK_OFF SO_ATTACH_FILTER
                SO_ATTACH_BPF;
            IPPROTO_TCP: TCP_MD5SIG TCP_MD5SIG_EXT TCP_REPAIR;
            IPPROTO_UDP: UDP_CORK UDP_ENCAP;
            IPPROTO_IP: IP_TRANSPARENT IP_MINTTL IP_OPTIONS IP_UNICAST_IF IP_ADD_MEMBERSHIP
                IP_ADD_SOURCE_MEMBERSHIP MCAST_JOIN_GROUP MCAST_JOIN_SOURCE_GROUP;
            IPPROTO_IPV6: IPV6_TRANSPARENT IPV6_MINHOPCOUNT IPV6_UNICAST_IF IPV6_ADDRFORM
                IPV6_ADD_MEMBERSHIP MCAST_JOIN_GROUP MCAST_JOIN_SOURCE_GROUP;
        }
    }
}

/// Whether a value leaves an [`Treatment::Essential`] option as it is on a new socket.
fn is_default(level: c_int, optname: c_int, value: &[u8]) -> bool {
    match (level, optname) {
        (SOL_SOCKET, SO_RCVLOWAT) => value == 0i32.to_ne_bytes() || value == 1i32.to_ne_bytes(),
        (SOL_SOCKET, SO_PEEK_OFF) => value == (-1i32).to_ne_bytes(),
        _ => value.iter().all(|byte| *byte == 0),
    }
}

impl World {
    /// Sets an option of a socket. One that nobody here knows fails as on an older kernel.
    ///
    /// ```c
    /// int setsockopt(int sockfd, int level, int optname, const void *optval, socklen_t optlen);
    /// ```
    pub(super) fn sys_setsockopt(&mut self, call: &Call, socket: &Socket) -> Result {
        let level = call.int(1);
        let optname = call.int(2);
        let optval = call.pointer(3);
        let optlen = call.uint(4) as usize;

        let value = call.read_bytes(optval, optlen)?;
        match treatment(level, optname) {
            Some((Treatment::Harmless, _)) => Ok(Outcome::Pass),
            Some((Treatment::Followed, _)) => {
                let result = self.run_in_kernel(call)?;
                if result == 0 {
                    let is_on = value.iter().take(size_of::<c_int>()).any(|byte| *byte != 0);
                    socket.follow_option(level, optname, is_on);
                }
                Ok(Outcome::Done(result))
            }
            Some((Treatment::Absent, name)) => self.lack_option(call, &format!("`{name}`")),
            Some((Treatment::Essential, _)) if is_default(level, optname, &value) => {
                Ok(Outcome::Pass)
            }
            Some((Treatment::Essential, name)) => refuse(&format!("the socket option `{name}`")),
            None => match socket.ip.set_option(level, optname, &value) {
                Ok(()) => Ok(Outcome::Done(0)),
                Err(error) if error.kind() == ErrorKind::Unsupported => {
                    self.lack_option(call, &format!("{optname} of level {level}"))
                }
                Err(error) => Err(error.into()),
            },
        }
    }

    /// Stores an option of a socket in `optval`. `*optlen` is the room there, and becomes the
    /// length that was stored. The unused real socket answers for the options that the model lacks.
    ///
    /// ```c
    /// int getsockopt(int sockfd, int level, int optname, void *optval, socklen_t *optlen);
    /// ```
    pub(super) fn sys_getsockopt(&mut self, call: &Call, socket: &Socket) -> Result {
        let level = call.int(1);
        let optname = call.int(2);
        let optval = call.pointer(3);
        let optlen = call.pointer(4);

        // Some programs try an option by reading it.
        if let Some((Treatment::Absent, name)) = treatment(level, optname) {
            return self.lack_option(call, &format!("`{name}`"));
        }
        let room = call.read_int(optlen)? as usize;
        let mut value = match (level, optname) {
            // A datagram was sent to a closed port. Reading the error clears it.
            (SOL_SOCKET, SO_ERROR) if socket.take_refusal().is_err() => {
                ECONNREFUSED.to_ne_bytes().to_vec()
            }
            // The state is the first byte, and all statistics are 0.
            (IPPROTO_TCP, TCP_INFO) if socket.ip.peer_address().is_ok() => {
                let mut info = vec![0; size_of::<tcp_info>()];
                info[0] = TCP_ESTABLISHED;
                info
            }
            _ => match socket.ip.option(level, optname) {
                Ok(value) => value,
                Err(_) => return Ok(Outcome::Pass),
            },
        };
        if (level, optname) == (SOL_SOCKET, SO_ERROR) && value == ECONNREFUSED.to_ne_bytes() {
            self.note_refusal(call);
        }
        value.truncate(room);
        call.write_sized(optval, optlen, &value)?;
        Ok(Outcome::Done(0))
    }

    fn lack_option(&mut self, call: &Call, name: &str) -> Result {
        self.lack(call, &format!("the socket option {name}"), ENOPROTOOPT)
    }
}
