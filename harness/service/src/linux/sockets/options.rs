//! Socket options. Most are only remembered; an option that is not listed fails the run.

use super::{error, unsupported};
use crate::kernel::{KeepAlive, TcpOptions};
use crate::process::Process;
use crate::unavailable;
use aftermath_interpose::sockets::LEAVE_OUT;
use libc::{
    IPPROTO_IP as IP, IPPROTO_IPV6 as IPV6, IPPROTO_TCP as TCP, IPPROTO_UDP as UDP,
    SOL_SOCKET as SOCKET,
};
use std::collections::BTreeMap;
use std::io::Result;
use std::time::Duration;

/// The values that were set, by level and name.
#[derive(Clone, Default)]
pub(super) struct Options(BTreeMap<(i32, i32), Vec<u8>>);

/// The value of a new socket.
fn default(level: i32, name: i32) -> Result<Vec<u8>> {
    let number: i32 = match (level, name) {
        (SOCKET, libc::SO_LINGER) => return Ok(vec![0; size_of::<libc::linger>()]),
        (SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => {
            return Ok(vec![0; size_of::<libc::timeval>()]);
        }
        (SOCKET, libc::SO_RCVBUF) => 128 << 10,
        (SOCKET, libc::SO_SNDBUF) => 1 << 20,
        (TCP, libc::TCP_KEEPIDLE) => 7_200,
        (TCP, libc::TCP_KEEPINTVL) => 75,
        (TCP, libc::TCP_KEEPCNT) => 9,
        (TCP, libc::TCP_MAXSEG) => 1_460,
        (TCP, libc::TCP_QUICKACK) => 1,
        (IP, libc::IP_TTL) | (IPV6, libc::IPV6_UNICAST_HOPS) => 64,
        (SOCKET, libc::SO_REUSEADDR | libc::SO_REUSEPORT | libc::SO_KEEPALIVE)
        | (SOCKET, libc::SO_BROADCAST | libc::SO_PRIORITY | libc::SO_MARK)
        | (TCP, libc::TCP_NODELAY | libc::TCP_CORK | libc::TCP_USER_TIMEOUT)
        | (TCP, libc::TCP_FASTOPEN | libc::TCP_NOTSENT_LOWAT | libc::TCP_DEFER_ACCEPT)
        | (IP, libc::IP_TOS | libc::IP_MTU_DISCOVER | libc::IP_BIND_ADDRESS_NO_PORT)
        | (IPV6, libc::IPV6_V6ONLY | libc::IPV6_TCLASS | libc::IPV6_MTU_DISCOVER) => 0,
        (IP, libc::IP_ADD_MEMBERSHIP) | (IPV6, libc::IPV6_ADD_MEMBERSHIP) => {
            return unsupported("a multicast group", "It is not simulated. Send to each host");
        }
        // The tracer of a deterministic cluster has its own rules for all further options.
        _ if Process::here().is_none() => return unsupported(&describe(level, name), LEAVE_OUT),
        _ => return default_in_service(level, name),
    };
    Ok(number.to_ne_bytes().into())
}

/// The value of a new socket, for an option that only services have.
fn default_in_service(level: i32, name: i32) -> Result<Vec<u8>> {
    let number: i32 = match (level, name) {
        // These choose control messages, or split what is sent. `UDP_GRO` allows the kernel to join
        // datagrams, which it need not do.
        (IP, libc::IP_PKTINFO | libc::IP_RECVTOS)
        | (IPV6, libc::IPV6_RECVPKTINFO | libc::IPV6_RECVTCLASS)
        | (UDP, libc::UDP_SEGMENT | libc::UDP_GRO) => 0,
        // These tune what the simulated network lacks, such as congestion, ICMP and fragments.
        (TCP, libc::TCP_CONGESTION) => return Ok(congestion_control(b"cubic")),
        (SOCKET, libc::SO_BUSY_POLL | libc::SO_RCVBUFFORCE | libc::SO_SNDBUFFORCE)
        | (TCP, libc::TCP_WINDOW_CLAMP | libc::TCP_THIN_LINEAR_TIMEOUTS)
        | (TCP, libc::TCP_FASTOPEN_CONNECT)
        | (IP, libc::IP_RECVERR)
        | (IPV6, libc::IPV6_RECVERR | libc::IPV6_DONTFRAG) => 0,
        (SOCKET, libc::SO_INCOMING_CPU) => -1,
        (IP, libc::IP_MULTICAST_TTL | libc::IP_MULTICAST_LOOP | libc::IP_MULTICAST_ALL)
        | (
            IPV6,
            libc::IPV6_MULTICAST_HOPS | libc::IPV6_MULTICAST_LOOP | libc::IPV6_MULTICAST_ALL,
        ) => 1,
        // Libraries try whether the kernel has these, and do without them.
        (SOCKET, libc::SO_TIMESTAMP | libc::SO_TIMESTAMPNS | libc::SO_TIMESTAMPING)
        | (SOCKET, libc::SO_TXTIME | libc::SO_ZEROCOPY | libc::SO_MAX_PACING_RATE)
        | (TCP, libc::TCP_ULP) => {
            unavailable::note_declined_option(describe(level, name));
            return error(libc::ENOPROTOOPT);
        }
        _ => return unsupported(&describe(level, name), LEAVE_OUT),
    };
    Ok(number.to_ne_bytes().into())
}

/// The value of `TCP_CONGESTION`, which is a name of any length in a buffer of 16 bytes.
fn congestion_control(name: &[u8]) -> Vec<u8> {
    let mut value = name.to_vec();
    value.resize(16, 0);
    value
}

/// "the socket option SO_OOBINLINE of level SOL_SOCKET".
fn describe(level: i32, name: i32) -> String {
    let name = unsupported_name(level, name).map_or(name.to_string(), str::to_string);
    let level = match level {
        SOCKET => "SOL_SOCKET".to_string(),
        TCP => "IPPROTO_TCP".to_string(),
        UDP => "IPPROTO_UDP".to_string(),
        IP => "IPPROTO_IP".to_string(),
        IPV6 => "IPPROTO_IPV6".to_string(),
        other => other.to_string(),
    };
    format!("the socket option {name} of level {level}")
}

/// The name of a common option that is not simulated.
fn unsupported_name(level: i32, name: i32) -> Option<&'static str> {
    macro_rules! names {
        ($($level:ident: $($name:ident)*;)*) => {
            match (level, name) {
                $($((libc::$level, libc::$name) => Some(stringify!($name)),)*)*
                _ => None,
            }
        };
    }
    names! {
        SOL_SOCKET: SO_OOBINLINE SO_PASSCRED SO_PEERCRED SO_PEERSEC SO_BINDTODEVICE SO_DONTROUTE
            SO_RCVLOWAT SO_SNDLOWAT SO_TIMESTAMP SO_TIMESTAMPNS SO_TIMESTAMPING SO_TXTIME
            SO_ZEROCOPY SO_MAX_PACING_RATE SO_ATTACH_FILTER SO_PEEK_OFF;
        IPPROTO_TCP: TCP_INFO TCP_SYNCNT TCP_LINGER2 TCP_ULP TCP_MD5SIG;
        IPPROTO_UDP: UDP_CORK;
        IPPROTO_IP: IP_RECVTTL IP_FREEBIND IP_TRANSPARENT IP_MTU IP_MULTICAST_IF;
        IPPROTO_IPV6: IPV6_RECVHOPLIMIT IPV6_MTU IPV6_MULTICAST_IF;
    }
}

impl Options {
    pub fn get(&self, level: i32, name: i32) -> Result<Vec<u8>> {
        self.0.get(&(level, name)).cloned().map_or_else(|| default(level, name), Ok)
    }

    pub fn set(&mut self, level: i32, name: i32, value: &[u8]) -> Result<()> {
        let length = default(level, name)?.len();
        if (level, name) == (TCP, libc::TCP_CONGESTION) {
            self.0.insert((level, name), congestion_control(value));
            return Ok(());
        }
        let Some(value) = value.get(..length) else {
            return error(libc::EINVAL);
        };
        let allowed = match (level, name) {
            (TCP, libc::TCP_KEEPIDLE | libc::TCP_KEEPINTVL) => 1..=32_767,
            (TCP, libc::TCP_KEEPCNT) => 1..=127,
            (TCP, libc::TCP_USER_TIMEOUT) => 0..=i32::MAX,
            (UDP, libc::UDP_SEGMENT) => 0..=u16::MAX.into(),
            _ => i32::MIN..=i32::MAX,
        };
        if !allowed.contains(&first_number(value)) {
            return error(libc::EINVAL);
        }
        self.0.insert((level, name), value.to_vec());
        Ok(())
    }

    /// Whether an option that is off by default is on.
    pub fn is_on(&self, level: i32, name: i32) -> bool {
        self.number(level, name) != 0
    }

    /// The value of an option that is 0 by default.
    pub fn number(&self, level: i32, name: i32) -> i32 {
        self.0.get(&(level, name)).map_or(0, |value| first_number(value))
    }

    /// `SO_RCVTIMEO` or `SO_SNDTIMEO`.
    pub fn timeout(&self, name: i32) -> Option<Duration> {
        let (&[seconds, micros], _) = self.0.get(&(SOCKET, name))?.as_chunks() else { return None };
        let [seconds, micros] = [seconds, micros].map(u64::from_ne_bytes);
        let timeout = Duration::from_secs(seconds).saturating_add(Duration::from_micros(micros));
        Some(timeout).filter(|timeout| !timeout.is_zero())
    }

    pub fn for_connection(&self) -> TcpOptions {
        let number = |name| self.get(TCP, name).map_or(0, |value| first_number(&value) as u32);
        let linger = self.0.get(&(SOCKET, libc::SO_LINGER));
        TcpOptions {
            reset_on_close: linger.is_some_and(|on| first_number(on) != 0 && on[4..] == [0; 4]),
            keep_alive: self.is_on(SOCKET, libc::SO_KEEPALIVE).then(|| KeepAlive {
                idle: 1_000 * u64::from(number(libc::TCP_KEEPIDLE)),
                interval: 1_000 * u64::from(number(libc::TCP_KEEPINTVL)),
                probes: number(libc::TCP_KEEPCNT),
            }),
            user_timeout: self
                .is_on(TCP, libc::TCP_USER_TIMEOUT)
                .then(|| number(libc::TCP_USER_TIMEOUT).into()),
        }
    }
}

fn first_number(value: &[u8]) -> i32 {
    value.first_chunk().map_or(0, |bytes| i32::from_ne_bytes(*bytes))
}
