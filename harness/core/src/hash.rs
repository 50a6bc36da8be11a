//! A hash that is the same on every platform and in every build. Two runs are equal if the hashes
//! of their events and effects are.

use aftermath_units::mix;
use std::hash::Hasher;

/// A 64-bit hasher for `derive(Hash)`; not for hash tables.
///
/// It is fast, because every event of every run is hashed: words go to four lanes in turn, and the
/// processor mixes four words at a time.
#[derive(Clone, Copy, Debug)]
pub struct TraceHash([u64; 4]);

impl Default for TraceHash {
    fn default() -> TraceHash {
        // Not zero, or leading zeros would not change the hash.
        TraceHash([1, 2, 3, 4])
    }
}

impl Hasher for TraceHash {
    fn finish(&self) -> u64 {
        self.0.into_iter().fold(0, mix)
    }

    fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks();
        words.iter().for_each(|word| self.write_u64(u64::from_le_bytes(*word)));
        if !rest.is_empty() {
            let mut word = [0; 8];
            word[..rest.len()].copy_from_slice(rest);
            self.write_u64(u64::from_le_bytes(word));
        }
    }

    #[inline]
    fn write_u8(&mut self, word: u8) {
        self.write_u64(u64::from(word));
    }

    #[inline]
    fn write_u16(&mut self, word: u16) {
        self.write_u64(u64::from(word));
    }

    #[inline]
    fn write_u32(&mut self, word: u32) {
        self.write_u64(u64::from(word));
    }

    #[inline]
    fn write_u64(&mut self, word: u64) {
        // The rotation of the lanes costs nothing: the compiler renames registers.
        let [next, second, third, last] = self.0;
        self.0 = [second, third, last, mix(next, word)];
    }

    #[inline]
    fn write_usize(&mut self, word: usize) {
        self.write_u64(word as u64);
    }

    #[inline]
    fn write_isize(&mut self, word: isize) {
        self.write_u64(word as u64);
    }

    #[inline]
    fn write_i64(&mut self, word: i64) {
        self.write_u64(word as u64);
    }
}
