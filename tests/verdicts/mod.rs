//! The verdict suite: no buggy system is held, and no corrected one is broken.

mod compare;
mod excuses;
mod patched;
#[cfg(unix)]
mod services;
mod sinks;
mod strategies;
mod tamper;
mod wording;
