//! The memory of a comparison. Each row is charged with the most that it can need in any later step,
//! so a comparison that was not rejected while reading also ends.

/// The default limit, which fits into 4 GiB of address space with the longest line.
pub const MEMORY_MIB: u64 = 3_072;

/// Bytes for an expected row beside its text: end 8, index 8, order 8, chains and flags 16.
pub const EXPECTED_ROW: usize = 40;
/// For an observed row: its expected row 4, and either time and order 20 or order and copies 24.
pub const OBSERVED_ROW: usize = 28;
/// More for one that equals no expected row, beside its text: end 8, index 8, chains 16.
pub const STRAY_ROW: usize = 32;

/// Rows are numbered with 31 bits.
pub const ROWS_MAX: usize = 2_000_000_000;

pub struct Budget {
    pub limit: u64,
    used: u64,
}

impl Budget {
    pub fn new(mib: u64) -> Budget {
        Budget { limit: mib.saturating_mul(1 << 20), used: 0 }
    }

    /// Returns whether the bytes fit.
    #[inline]
    pub fn take(&mut self, bytes: usize) -> bool {
        self.used += bytes as u64;
        self.used <= self.limit
    }
}

/// Makes room for more items. Doubling would take twice the budget in address space.
#[inline]
pub fn reserve<T>(list: &mut Vec<T>, more: usize) {
    if list.capacity() - list.len() < more {
        list.reserve_exact(more + list.len() / 16 + 1_024);
    }
}

#[inline]
pub fn push<T>(list: &mut Vec<T>, item: T) {
    reserve(list, 1);
    list.push(item);
}
