//! Process supervision and other services of the operating system, for engines and clusters.
//!
//! | file | contents |
//! |---|---|
//! | `spawn.rs` | starts this program as a subprocess |
//! | `process.rs`, `identity.rs`, `orphans.rs`, `guard.rs` | cleanup of the run's own processes |
//! | `text.rs` | splits the output of other programs into lines, and quotes it |
//! | `installed.rs` | finds installed programs |
//! | `user.rs` | enters a user namespace |
//! | `mounts.rs` | mounts, overlays, and a /dev and a /proc for a sandbox |
//! | `netlink.rs` | sets up network interfaces |
//! | `cache.rs` | adds entries to the cache |
//! | `delays.rs` | measures how busy the machine is |

pub mod cache;
pub mod delays;
pub mod guard;
pub mod identity;
pub mod installed;
pub mod mounts;
pub mod netlink;
mod orphans;
pub mod process;
pub mod spawn;
pub mod text;
pub mod user;
