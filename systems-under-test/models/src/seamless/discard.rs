//! Three ways to decide whether a frame is the second copy of one that has passed.
//!
//! Sequence numbers have 16 bits and wrap, so they are compared by their signed distance.

use std::collections::VecDeque;
use std::time::Duration;
use tokio::time::Instant;

/// The receiver's state for one sender.
pub trait Discard {
    /// Whether a frame that arrives at `now` goes to the application.
    fn passes(&mut self, sequence: u16, now: Instant) -> bool;
}

/// How far `sequence` is ahead of `of`; negative if it is behind.
fn distance(sequence: u16, of: u16) -> i16 {
    sequence.wrapping_sub(of).cast_signed()
}

/// Linux's `hsr_register_frame_out` before the bitmap: only a frame that is newer than the last one
/// passes, unless none has passed for EntryForgetTime.
pub struct Watermark {
    entry_forget_time: Duration,
    /// `seq_out` and `time_out`.
    last: Option<(u16, Instant)>,
}

impl Watermark {
    pub fn new(entry_forget_time: Duration) -> Watermark {
        Watermark { entry_forget_time, last: None }
    }
}

impl Discard for Watermark {
    fn passes(&mut self, sequence: u16, now: Instant) -> bool {
        let is_old = self.last.is_some_and(|(last, at)| {
            distance(sequence, last) <= 0 && now - at < self.entry_forget_time
        });
        if !is_old {
            self.last = Some((sequence, now));
        }
        !is_old
    }
}

/// `HSR_SEQ_BLOCK_SIZE`.
const BLOCK_SIZE: u16 = 128;
/// `HSR_MAX_SEQ_BLOCKS`.
const MAX_BLOCKS: usize = 64;

/// Linux's sparse bitmap: one bit for each sequence number, in blocks.
///
/// A block expires as a whole, EntryForgetTime after its *first* frame. So the second copy of a
/// frame passes if the block expires between the two, however close they are.
pub struct Bitmap {
    entry_forget_time: Duration,
    /// The oldest first.
    blocks: VecDeque<Block>,
}

struct Block {
    index: u16,
    created: Instant,
    seen: u128,
}

impl Bitmap {
    pub fn new(entry_forget_time: Duration) -> Bitmap {
        Bitmap { entry_forget_time, blocks: VecDeque::new() }
    }
}

impl Discard for Bitmap {
    fn passes(&mut self, sequence: u16, now: Instant) -> bool {
        let index = sequence / BLOCK_SIZE;
        let bit = 1 << (sequence % BLOCK_SIZE);
        self.blocks.retain(|block| now - block.created <= self.entry_forget_time);
        if let Some(block) = self.blocks.iter_mut().find(|block| block.index == index) {
            let is_new = block.seen & bit == 0;
            block.seen |= bit;
            return is_new;
        }
        if self.blocks.len() == MAX_BLOCKS {
            self.blocks.pop_front();
        }
        self.blocks.push_back(Block { index, created: now, seen: bit });
        true
    }
}

/// The longest history that [`Vector`] can keep.
pub const MAX_HISTORY_LENGTH: u64 = u64::BITS as u64;

/// The VectorRecoveryAlgorithm of IEEE 802.1CB, 7.4.3.4.
///
/// A frame outside the window, ahead or behind, is *rogue*: it is discarded and does not move the
/// window. Once the stream has left the window, nothing passes until the reset timer expires.
pub struct Vector {
    history_length: u64,
    reset_timeout: Duration,
    /// `None` while `TakeAny` is set.
    window: Option<Window>,
}

struct Window {
    /// `RecovSeqNum`.
    newest: u16,
    /// `SequenceHistory`: bit n is set if the frame `newest - n` has passed.
    history: u64,
    last_passed: Instant,
}

impl Vector {
    /// `history_length` is at most [`MAX_HISTORY_LENGTH`].
    pub fn new(history_length: u64, reset_timeout: Duration) -> Vector {
        Vector { history_length, reset_timeout, window: None }
    }
}

impl Discard for Vector {
    fn passes(&mut self, sequence: u16, now: Instant) -> bool {
        self.window.take_if(|window| now - window.last_passed >= self.reset_timeout);
        let Some(window) = &mut self.window else {
            self.window = Some(Window { newest: sequence, history: 1, last_passed: now });
            return true;
        };
        let delta = distance(sequence, window.newest);
        let steps = u64::from(delta.unsigned_abs());
        if steps >= self.history_length {
            return false;
        }
        if delta > 0 {
            window.newest = sequence;
            window.history = window.history << steps | 1;
        } else if window.history & 1 << steps == 0 {
            window.history |= 1 << steps;
        } else {
            return false;
        }
        window.last_passed = now;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_millis(400);

    /// The numbers that pass, of frames given as (arrival in ms, number).
    fn passed(mut discard: impl Discard, frames: &[(u64, u16)]) -> Vec<u16> {
        let start = Instant::now();
        let at = |ms: u64| start + Duration::from_millis(ms);
        let passed = frames.iter().filter(|(ms, sequence)| discard.passes(*sequence, at(*ms)));
        passed.map(|(_, sequence)| *sequence).collect()
    }

    // No scenario is long enough to reach the wrap.
    #[test]
    fn a_late_frame_across_the_wrap_passes_all_but_the_watermark() {
        let frames = [65534, 0, 65534, 65535, 0, 65535, 1, 1].map(|sequence| (0, sequence));
        assert_eq!(passed(Watermark::new(TIMEOUT), &frames), [65534, 0, 1]);
        assert_eq!(passed(Bitmap::new(TIMEOUT), &frames), [65534, 0, 65535, 1]);
        assert_eq!(passed(Vector::new(3, TIMEOUT), &frames), [65534, 0, 65535, 1]);
    }

    #[test]
    fn a_full_bitmap_forgets_its_oldest_block() {
        let firsts: Vec<u16> = (0..=MAX_BLOCKS as u16).map(|index| index * BLOCK_SIZE).collect();
        let frames: Vec<_> =
            firsts.iter().chain(&[BLOCK_SIZE, 0]).map(|number| (0, *number)).collect();
        assert_eq!(passed(Bitmap::new(TIMEOUT), &frames)[firsts.len()..], [0]);
    }

    #[test]
    fn rogue_frames_move_neither_the_window_nor_the_timer() {
        let frames = [(0, 100), (1, 164), (2, 36), (3, 163), (4, 100), (402, 0), (403, 1)];
        assert_eq!(passed(Vector::new(MAX_HISTORY_LENGTH, TIMEOUT), &frames), [100, 163, 1]);
    }
}
