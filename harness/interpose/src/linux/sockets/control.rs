//! The control messages of `sendmsg` and `recvmsg`, in the memory of a caller.

use super::error;
use super::memory::{bytes, items};
use crate::sockets::Control;
use libc::{c_int, cmsghdr, msghdr};
use std::io::Result;

const HEADER_BYTES: usize = size_of::<cmsghdr>();

/// Each control message starts at a multiple of this.
const ALIGNMENT: usize = size_of::<usize>();

/// # Safety
/// The control buffer of the message must have its stated length.
pub(super) unsafe fn read(message: &msghdr) -> Result<Vec<Control>> {
    // SAFETY: the buffer has this length.
    let mut rest = unsafe { bytes(message.msg_control as usize, message.msg_controllen) };
    let mut controls = Vec::new();
    while rest.len() >= HEADER_BYTES {
        // SAFETY: `rest` holds a whole header, whose fields are integers.
        let header = unsafe { rest.as_ptr().cast::<cmsghdr>().read_unaligned() };
        let Some(data) = rest.get(HEADER_BYTES..header.cmsg_len) else {
            return error(libc::EINVAL);
        };
        controls.push(Control {
            level: header.cmsg_level,
            kind: header.cmsg_type,
            data: data.into(),
        });
        rest = rest.get(header.cmsg_len.next_multiple_of(ALIGNMENT)..).unwrap_or_default();
    }
    Ok(controls)
}

/// Stores as much of the control messages as fits, and sets `MSG_CTRUNC` if that is not all.
///
/// # Safety
/// The control buffer of the message must be null, or writable with its stated length.
pub(super) unsafe fn write(controls: &[Control], message: &mut msghdr) {
    let room = if message.msg_control.is_null() { 0 } else { message.msg_controllen };
    let mut encoded = Vec::new();
    for control in controls {
        let whole = HEADER_BYTES + control.data.len();
        let length = whole.min(room - encoded.len());
        if length < whole {
            message.msg_flags |= libc::MSG_CTRUNC;
        }
        if length < HEADER_BYTES {
            break;
        }
        encoded.extend(length.to_ne_bytes());
        encoded.extend([control.level, control.kind].into_iter().flat_map(c_int::to_ne_bytes));
        encoded.extend(&control.data[..length - HEADER_BYTES]);
        encoded.resize(encoded.len().next_multiple_of(ALIGNMENT).min(room), 0);
    }
    // SAFETY: the buffer has `room` bytes, and `encoded` has no more.
    unsafe { items(message.msg_control as usize, encoded.len()) }.copy_from_slice(&encoded);
    message.msg_controllen = encoded.len();
}
