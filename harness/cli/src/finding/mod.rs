//! The archive of a finding: a broken run of a deterministic cluster, with all that another user
//! needs to read it and to repeat it.
//!
//! ```text
//!  sender    run that lists its files ─▶ folder with stand-ins for secrets ─▶ run of that folder
//!                                                   finding.tar.gz ◀─ its logs and disks ─┘
//!  receiver  finding.tar.gz ─▶ folder ─▶ run of that folder, with the sender's paths and variables
//! ```
//!
//! The sender's second run is made exactly as the receiver's. It shows that the archive is complete,
//! and its logs and disks have never seen the secrets that were replaced.
//!
//! | module | contents |
//! |---|---|
//! | `pack` | the sender's steps |
//! | `readme`, `timeline` | the two files that are written for people |
//! | `inventory` | sorts the files that a run has used, and copies those of the scenario |
//! | `setup` | maps the sender's paths to this machine, and compares the programs |
//! | `tarball` | writes the archive, and unpacks one that nobody has checked |
//! | `manifest` | the format |
//! | `machine` | kernel, CPU, checksums and packages |

mod inventory;
mod machine;
mod manifest;
mod pack;
mod readme;
mod setup;
mod tarball;
mod timeline;

pub use machine::Machine;
pub use manifest::{Manifest, SCENARIO_FILE};
pub use pack::{PackError, Packed, Packing, pack};
pub use setup::{Differences, Replacement, Setup, with_archiving};
pub use tarball::{is_archive, unpack};
