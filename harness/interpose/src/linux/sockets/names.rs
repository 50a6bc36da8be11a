//! Host names: `getaddrinfo`, and `uname`, on which `gethostname` is built.

use crate::sockets::encode;
use crate::sockets::{Address, INSTALLED, Sockets};
use crate::system::gate::{real, refuse};
use libc::{addrinfo, c_char, c_int, c_long};
use std::ffi::CStr;
use std::io::Result;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ptr::null_mut;

/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn uname(
    sockets: &dyn Sockets,
    number: c_long,
    args: [usize; 6],
) -> Option<Result<usize>> {
    let host = (number == libc::SYS_uname).then(|| sockets.host_name())??;
    // SAFETY: the caller gives a place for the result, which the kernel fills.
    let name = unsafe {
        if real(number, args) != 0 {
            return None;
        }
        &mut (*(args[0] as *mut libc::utsname)).nodename
    };
    name.fill(0);
    let room = name.len() - 1;
    name[..room].iter_mut().zip(host.bytes()).for_each(|(to, byte)| *to = byte as c_char);
    Some(Ok(0))
}

/// Resolves the names of simulated hosts, and never asks a name server.
pub(super) unsafe extern "C" fn getaddrinfo(
    name: *const c_char,
    service: *const c_char,
    hints: *const addrinfo,
    list: *mut *mut addrinfo,
) -> c_int {
    let Some(sockets) = INSTALLED.get().filter(|sockets| sockets.host_name().is_some()) else {
        refuse("a DNS lookup outside the `main` of a host", "Look the name up in `main`");
        return libc::EAI_FAIL;
    };
    // SAFETY: the caller gives null or a string that ends with a zero.
    let text = |at: *const c_char| (!at.is_null()).then(|| unsafe { CStr::from_ptr(at) });
    // SAFETY: the caller gives null or hints; all zeros stand for none.
    let hints = unsafe { hints.as_ref().copied().unwrap_or(std::mem::zeroed()) };
    let Ok(port) = text(service).map_or(Ok(0), |port| port.to_string_lossy().parse::<u16>()) else {
        refuse("`getaddrinfo` with the name of a service", "Give the number of the port");
        return libc::EAI_SERVICE;
    };
    let found = addresses(*sockets, text(name), &hints);
    if found.is_empty() {
        return libc::EAI_NONAME;
    }
    // SAFETY: the caller gives a place for the list, and `prepend` returns valid entries.
    unsafe {
        let entries = found.into_iter().rev().map(|ip| SocketAddr::new(ip, port));
        let first = entries.fold(null_mut(), |next, address| prepend(address, &hints, next));
        if hints.ai_flags & libc::AI_CANONNAME != 0 && !name.is_null() {
            (*first).ai_canonname = libc::strdup(name);
        }
        list.write(first);
    }
    0
}

fn addresses(sockets: &dyn Sockets, name: Option<&CStr>, hints: &addrinfo) -> Vec<IpAddr> {
    let mut found = match name.map(CStr::to_string_lossy) {
        None if hints.ai_flags & libc::AI_PASSIVE != 0 => {
            vec![Ipv4Addr::UNSPECIFIED.into(), Ipv6Addr::UNSPECIFIED.into()]
        }
        None => sockets.resolve("localhost"),
        Some(name) => match name.parse() {
            Ok(ip) => vec![ip],
            Err(_) if hints.ai_flags & libc::AI_NUMERICHOST != 0 => Vec::new(),
            Err(_) => sockets.resolve(&name),
        },
    };
    found.retain(|ip| [libc::AF_UNSPEC, family(*ip)].contains(&hints.ai_family));
    found
}

fn family(ip: IpAddr) -> c_int {
    if ip.is_ipv4() { libc::AF_INET } else { libc::AF_INET6 }
}

/// Allocates an entry together with its address, as glibc does, so that its `freeaddrinfo` works.
fn prepend(address: SocketAddr, hints: &addrinfo, next: *mut addrinfo) -> *mut addrinfo {
    let bytes = encode(&Address::Ip(address));
    // SAFETY: the allocation has room for the entry and, behind it, the address.
    unsafe {
        let entry = libc::malloc(size_of::<addrinfo>() + bytes.len()).cast::<addrinfo>();
        assert!(!entry.is_null(), "out of memory");
        entry.add(1).cast::<u8>().copy_from(bytes.as_ptr(), bytes.len());
        entry.write(addrinfo {
            ai_family: family(address.ip()),
            ai_socktype: if hints.ai_socktype == 0 { libc::SOCK_STREAM } else { hints.ai_socktype },
            ai_addrlen: bytes.len() as libc::socklen_t,
            ai_addr: entry.add(1).cast(),
            ai_canonname: null_mut(),
            ai_next: next,
            ..*hints
        });
        entry
    }
}
