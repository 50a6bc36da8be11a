//! Buffers and socket addresses in the memory of a caller.

use crate::sockets::Address;
use libc::{c_int, socklen_t};
use std::io::{Error, Result};
use std::net::{SocketAddr, SocketAddrV6};
use std::slice;

/// # Safety
/// Unless `count` is 0, `at` must point to that many values, which outlive the result.
pub(super) unsafe fn items<'a, T>(at: usize, count: usize) -> &'a mut [T] {
    // SAFETY: the caller's promise.
    if count == 0 { &mut [] } else { unsafe { slice::from_raw_parts_mut(at as *mut T, count) } }
}

/// # Safety
/// As for [`items`]; the memory may be read-only.
pub(super) unsafe fn bytes<'a>(at: usize, count: usize) -> &'a [u8] {
    // SAFETY: the caller's promise.
    if count == 0 { &[] } else { unsafe { slice::from_raw_parts(at as *const u8, count) } }
}

/// Copies as much of the value as fits, and stores its whole length.
///
/// # Safety
/// Unless `to` is null, `length` must point to a `socklen_t` with the size of the buffer at `to`.
pub(super) unsafe fn write_sized(value: &[u8], to: usize, length: usize) {
    if to == 0 {
        return;
    }
    // SAFETY: the caller's promise.
    unsafe {
        let room = (length as *mut socklen_t).replace(value.len() as socklen_t) as usize;
        let count = value.len().min(room);
        items(to, count).copy_from_slice(&value[..count]);
    }
}

/// # Safety
/// As for [`write_sized`].
pub(super) unsafe fn write_address(address: &Address, to: usize, length: usize) {
    // SAFETY: the caller's promise.
    unsafe { write_sized(&encode(address), to, length) };
}

/// # Safety
/// `at` must point to as many bytes as the `socklen_t` in `length` says.
pub(super) unsafe fn read_address(at: usize, length: usize) -> Result<Address> {
    // SAFETY: the caller's promise.
    let address = decode(unsafe { bytes(at, length as socklen_t as usize) });
    address.ok_or(Error::from_raw_os_error(libc::EINVAL))
}

/// The bytes of a `sockaddr_in`, `sockaddr_in6` or `sockaddr_un`.
pub(super) fn encode(address: &Address) -> Vec<u8> {
    let family = |family: c_int| (family as u16).to_ne_bytes();
    match address {
        Address::None => Vec::new(),
        Address::Unix(name) => {
            let end: &[u8] = if matches!(name[..], [1..=255, ..]) { &[0] } else { &[] };
            [&family(libc::AF_UNIX), &name[..], end].concat()
        }
        Address::Ip(SocketAddr::V4(address)) => {
            let (port, ip) = (address.port().to_be_bytes(), address.ip().octets());
            [&family(libc::AF_INET)[..], &port, &ip, &[0; 8]].concat()
        }
        Address::Ip(SocketAddr::V6(address)) => {
            let (port, ip) = (address.port().to_be_bytes(), address.ip().octets());
            [&family(libc::AF_INET6)[..], &port, &[0; 4], &ip, &[0; 4]].concat()
        }
    }
}

/// `None` if the bytes are too few for their family.
fn decode(bytes: &[u8]) -> Option<Address> {
    let (family, rest) = bytes.split_first_chunk()?;
    let port = rest.first_chunk().copied().map(u16::from_be_bytes);
    Some(match c_int::from(u16::from_ne_bytes(*family)) {
        libc::AF_INET => Address::Ip((*rest.get(2..)?.first_chunk::<4>()?, port?).into()),
        libc::AF_INET6 => {
            let ip = *rest.get(6..)?.first_chunk::<16>()?;
            Address::Ip(SocketAddrV6::new(ip.into(), port?, 0, 0).into())
        }
        libc::AF_UNIX if rest.starts_with(&[0]) => Address::Unix(rest.into()),
        libc::AF_UNIX => Address::Unix(rest.split(|byte| *byte == 0).next()?.into()),
        _ => Address::None,
    })
}
