//! The forms in which tokio takes an address, and their meaning within a run.

use crate::kernel::Kernel;
use crate::unavailable;
use std::io::{Error, ErrorKind, Result};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};

/// An address such as `"queue:7000"` or `("0.0.0.0", 80)`.
pub trait ToSocketAddrs: tokio::net::ToSocketAddrs + Written {}

impl<T: tokio::net::ToSocketAddrs + Written + ?Sized> ToSocketAddrs for T {}

pub trait Written {
    fn parts(&self) -> Result<Parts<'_>>;
}

pub enum Parts<'a> {
    Numbers(SocketAddr),
    Text(&'a str, u16),
}

macro_rules! numbers {
    ($($type:ty),*) => {$(
        impl Written for $type {
            fn parts(&self) -> Result<Parts<'_>> {
                Ok(Parts::Numbers(SocketAddr::from(*self)))
            }
        }
    )*};
}

numbers!(SocketAddr, SocketAddrV4, SocketAddrV6, (IpAddr, u16), (Ipv4Addr, u16), (Ipv6Addr, u16));

impl Written for str {
    fn parts(&self) -> Result<Parts<'_>> {
        let parts = self.rsplit_once(':').and_then(|(host, port)| {
            Some(Parts::Text(host.trim_matches(['[', ']']), port.parse().ok()?))
        });
        let why = || format!("invalid address `{self}`: expected HOST:PORT");
        parts.ok_or_else(|| Error::new(ErrorKind::InvalidInput, why()))
    }
}

impl Written for String {
    fn parts(&self) -> Result<Parts<'_>> {
        self.as_str().parts()
    }
}

impl Written for (&str, u16) {
    fn parts(&self) -> Result<Parts<'_>> {
        Ok(Parts::Text(self.0, self.1))
    }
}

impl Written for (String, u16) {
    fn parts(&self) -> Result<Parts<'_>> {
        Ok(Parts::Text(&self.0, self.1))
    }
}

impl<T: Written + ?Sized> Written for &T {
    fn parts(&self) -> Result<Parts<'_>> {
        T::parts(self)
    }
}

/// Hosts have IPv4 only, so `[::]` and `[::1]` stand for `0.0.0.0` and `127.0.0.1`.
pub(super) fn resolve(kernel: &Kernel, address: &impl ToSocketAddrs) -> Result<SocketAddrV4> {
    let (ip, port) = match address.parts()? {
        Parts::Numbers(address) => (address.ip(), address.port()),
        Parts::Text(host, port) => {
            let names = &kernel.stack().names;
            let ip = names.resolve(host).map(IpAddr::V4).or_else(|| host.parse().ok());
            if ip.is_none() {
                unavailable::note_unknown_name(host);
            }
            let why = || format!("no host is called `{host}`; the hosts are {}", names.list());
            (ip.ok_or_else(|| Error::new(ErrorKind::NotFound, why()))?, port)
        }
    };
    let ip = match ip.to_canonical() {
        IpAddr::V4(ip) => ip,
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Ipv4Addr::UNSPECIFIED,
        IpAddr::V6(Ipv6Addr::LOCALHOST) => Ipv4Addr::LOCALHOST,
        IpAddr::V6(ip) => {
            let why = format!("simulated hosts support IPv4 only: use a host name instead of {ip}");
            return Err(Error::new(ErrorKind::AddrNotAvailable, why));
        }
    };
    Ok(SocketAddrV4::new(ip, port))
}
