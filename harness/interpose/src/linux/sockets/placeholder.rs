//! A socket that the run opens before its hosts start, as for a real server.
//!
//! It fails the run. The error should name the address, which only a later call gives, so the
//! caller gets a descriptor on which nothing works but setting it up.

use super::memory::read_address;
use crate::sockets::{Address, DESCRIPTORS, Fd, REAL_SERVERS};
use crate::system::gate::{fail, is_simulated, refusal, refuse};
use libc::c_long;

const PLACEHOLDER: Fd = DESCRIPTORS.end - 1;

/// Answers `socket` outside a host.
pub(super) fn open() -> isize {
    refuse("a socket outside the `main` of a host", REAL_SERVERS);
    if is_simulated() { PLACEHOLDER as isize } else { fail(libc::EACCES) }
}

/// Answers a call on the placeholder.
///
/// # Safety
/// The arguments must be valid for this system call.
pub(super) unsafe fn syscall(number: c_long, args: [usize; 6]) -> Option<isize> {
    if args[0] as Fd != PLACEHOLDER {
        return None;
    }
    match number {
        libc::SYS_setsockopt | libc::SYS_fcntl | libc::SYS_close => Some(0),
        libc::SYS_bind | libc::SYS_connect => {
            // SAFETY: both calls take an address and its length.
            if let Ok(address) = unsafe { read_address(args[1], args[2]) } {
                name_address(&address);
            }
            Some(fail(libc::EACCES))
        }
        libc::SYS_write | libc::SYS_sendto | libc::SYS_sendmsg => Some(fail(libc::EACCES)),
        _ => None,
    }
}

/// Replaces the refusal of [`open`].
fn name_address(address: &Address) {
    let address = match address {
        Address::Ip(address) => address.to_string(),
        Address::Unix(path) => format!("`{}`", String::from_utf8_lossy(path)),
        Address::None => return,
    };
    refusal();
    // The run ends before its hosts start, so little is leaked.
    refuse(format!("a socket for {address} outside the `main` of a host").leak(), REAL_SERVERS);
}
