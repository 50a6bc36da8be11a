//! The verdict suite: no buggy system is held, and no corrected one is broken.

mod compare;
#[cfg(unix)]
mod services;
mod tamper;
