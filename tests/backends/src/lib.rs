//! Eight backends in the styles of popular public examples, each with one bug and without it.
//!
//! Each file has the service, the test's client, and the verdicts of an aimed exploration with no
//! written fault. The tests use only what the manual describes.
#![cfg(all(test, target_os = "linux", target_env = "gnu"))]

mod background_writer;
mod check_then_act;
mod graceful_shutdown;
mod load_shedding;
mod pool;
mod rate_limiter;
mod shared_state;
mod support;
mod tls;
