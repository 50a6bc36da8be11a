//! What the switch needs to know about Ethernet frames.

use std::net::Ipv4Addr;

pub const HEADER_LEN: usize = 14;

const IPV4: [u8; 2] = [0x08, 0x00];
const ARP: [u8; 2] = [0x08, 0x06];
const TCP: u8 = 6;
const UDP: u8 = 17;

/// The Ethernet address of a host.
pub fn mac(host: usize) -> [u8; 6] {
    [0x02, 0x77, 0, 0, 0, host as u8]
}

/// The host to which a frame is addressed; `None` for multicast and for addresses that nodes add.
pub fn destination(frame: &[u8]) -> Option<usize> {
    let host = usize::from(*frame.get(5)?);
    frame.starts_with(&mac(host)).then_some(host)
}

pub fn is_ip(frame: &[u8]) -> bool {
    frame.get(12..HEADER_LEN) == Some(&IPV4)
}

/// The target of a frame that asks for an address or answers such a request. Gratuitous ARP does
/// neither.
pub fn lookup_target(frame: &[u8]) -> Option<Ipv4Addr> {
    let target: [u8; 4] = *frame.get(38..)?.first_chunk()?;
    (frame[12..14] == ARP && frame[28..32] != target).then(|| target.into())
}

/// Computes the TCP or UDP checksum, which the sender leaves to the network card.
pub fn complete_checksum(frame: &mut [u8]) -> Option<()> {
    let (ethernet, packet) = frame.split_at_mut_checked(HEADER_LEN)?;
    let header: [u8; 20] = *packet.first_chunk()?;
    // The kernel computes the checksum of a datagram before it fragments it.
    let is_fragment = u16::from_be_bytes([header[6], header[7]]) & 0x3fff != 0;
    if ethernet[12..] != IPV4 || is_fragment {
        return None;
    }
    let offset = match header[9] {
        TCP => 16,
        UDP => 6,
        _ => return None,
    };
    let total_len = usize::from(u16::from_be_bytes([header[2], header[3]]));
    let segment = packet.get_mut(usize::from(header[0] & 0xf) * 4..total_len)?;
    segment.get_mut(offset..offset + 2)?.fill(0);
    let pseudo_header = sum(&header[12..]) + u32::from(header[9]) + segment.len() as u32;
    let mut total = pseudo_header + sum(segment);
    while total > 0xffff {
        total = (total & 0xffff) + (total >> 16);
    }
    // In UDP, 0 means that there is no checksum.
    let checksum = if total == 0xffff && header[9] == UDP { 0xffff } else { !(total as u16) };
    segment[offset..offset + 2].copy_from_slice(&checksum.to_be_bytes());
    Some(())
}

/// The sum of big-endian 16-bit words.
fn sum(mut bytes: &[u8]) -> u32 {
    let mut total = 0;
    while let [high, low, rest @ ..] = bytes {
        total += (*high as u32) << 8 | *low as u32;
        bytes = rest;
    }
    total + bytes.first().map_or(0, |high| u32::from(*high) << 8)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn datagram(fragment: u8) -> Vec<u8> {
        let ip = [0x45, 0, 0, 31, 0, 0, fragment, 0, 64, UDP, 0, 0, 10, 77, 0, 1, 10, 77, 0, 2];
        [&mac(1)[..], &mac(0), &IPV4, &ip, &[0, 1, 0, 2, 0, 11, 0xaa, 0xbb], b"abc"].concat()
    }

    #[test]
    fn checksums_are_completed_except_in_fragments() {
        let mut whole = datagram(0);
        complete_checksum(&mut whole);
        // 0x149d + 17 + 11 for the pseudo-header, 14 for the header, 0xc462 for the data.
        assert_eq!(whole[40..42], (!0xd929u16).to_be_bytes());
        let mut fragment = datagram(0x20);
        complete_checksum(&mut fragment);
        assert_eq!(fragment, datagram(0x20));
    }

    #[test]
    fn truncated_frames_are_left_alone() {
        for length in 0..datagram(0).len() {
            assert_eq!(complete_checksum(&mut datagram(0)[..length]), None);
        }
    }
}
