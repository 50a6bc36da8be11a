//! The mappings of simulated files, as the kernel lists them.

use super::memfd;
use crate::system::gate;
use libc::{PROT_EXEC, PROT_READ, PROT_WRITE, SYS_mprotect, c_int};
use std::io;
use std::ops::Range;

/// A line of `/proc/self/maps`.
pub(super) struct Region {
    addresses: Range<usize>,
    protection: c_int,
    is_shared: bool,
    /// The position of its first byte in the file.
    offset: u64,
    /// The inode of its memfd.
    pub memory: u64,
}

pub(super) fn list() -> io::Result<Vec<Region>> {
    let name = format!("/memfd:{} (deleted)", memfd::NAME.to_string_lossy());
    let maps = std::fs::read("/proc/self/maps")?;
    let maps = String::from_utf8_lossy(&maps);
    let lines = maps.lines().filter(|line| line.ends_with(&name));
    let unknown = |line| io::Error::other(format!("/proc/self/maps has the line `{line}`"));
    lines.map(|line| Region::parse(line).ok_or_else(|| unknown(line))).collect()
}

impl Region {
    fn parse(line: &str) -> Option<Region> {
        let hex = |digits| usize::from_str_radix(digits, 16).ok();
        let mut fields = line.split(' ');
        let (start, end) = fields.next()?.split_once('-')?;
        let access = fields.next()?;
        let bit = |letter, bit| if access.contains(letter) { bit } else { 0 };
        Some(Region {
            addresses: hex(start)?..hex(end)?,
            protection: bit('r', PROT_READ) | bit('w', PROT_WRITE) | bit('x', PROT_EXEC),
            is_shared: access.contains('s'),
            offset: hex(fields.next()?)? as u64,
            memory: fields.nth(1)?.parse().ok()?,
        })
    }

    /// The bytes of the file that it maps at these addresses, if any.
    pub fn part_of_file(&self, addresses: Range<usize>) -> Option<Range<u64>> {
        let Range { start, end } = self.addresses;
        let position = |address: usize| self.offset + (address.clamp(start, end) - start) as u64;
        Some(position(addresses.start)..position(addresses.end)).filter(|part| !part.is_empty())
    }

    /// Whether it is a shared mapping of a file that was open for writing. `msync` skips the others.
    pub fn can_change_file(&self) -> bool {
        let protect = |protection: c_int| {
            let args = [self.addresses.start, self.addresses.len(), protection as usize, 0, 0, 0];
            // SAFETY: the region loses no right that it had.
            unsafe { gate::real(SYS_mprotect, args) == 0 }
        };
        self.is_shared && protect(self.protection | PROT_WRITE) && protect(self.protection)
    }
}
