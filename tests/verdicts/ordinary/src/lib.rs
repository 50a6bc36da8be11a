//! Ordinary services, each explored in a buggy and a correct variant with fresh globals. Unless a
//! test says otherwise, the bug is a missing fsync.

#![cfg(all(test, target_os = "linux"))]
#![expect(clippy::disallowed_methods, reason = "sleeps are simulated")]

mod calls;
mod disk;
mod globals;
mod leaks;
mod libraries;
mod limits;
mod outliving;
mod outliving_inputs;
mod services_only;
mod store;
mod threads;
