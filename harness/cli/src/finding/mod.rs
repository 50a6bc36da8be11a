//! The archive of a finding: a broken run of a deterministic cluster, with all that another user
//! needs to read it and to repeat it.
//!
//! ```text
//!  sender    run that lists its files ─▶ folder with only what is shared  ──▶ run of that folder
//!                                                   finding.tar.gz ◀─ its logs and disks ─┘
//!  receiver  finding.tar.gz ─▶ folder ─▶ run of that folder, with the sender's paths and variables
//! ```
//!
//! The sender's second run is made exactly as the receiver's. It shows that the archive is complete,
//! and its logs and disks have never seen the secrets that were replaced, or the files that are left
//! out. If the violation needs those files, a third run gets them, and the archive has no logs or disks.
//!
//! | module | contents |
//! |---|---|
//! | `pack` | the sender's steps |
//! | `readme`, `timeline` | the two files that are written for people |
//! | `inventory` | sorts the files that a run has used, and copies those of the scenario |
//! | `consent` | which files and variables the sender has agreed to share |
//! | `redaction` | what is left out, and which secrets get stand-ins |
//! | `bare_record` | the record of a run that has read what is left out |
//! | `supplies` | the files and variables of this machine for those that are left out |
//! | `setup` | maps the sender's paths to this machine, and compares the programs |
//! | `tarball` | writes the archive, and unpacks one that nobody has checked |
//! | `manifest` | the format |
//! | `machine` | kernel, CPU, checksums and packages |
//! | `work_folder` | a private temporary folder |

mod bare_record;
mod consent;
mod inventory;
mod machine;
mod manifest;
mod pack;
mod readme;
mod redaction;
mod setup;
mod supplies;
mod tarball;
mod timeline;
mod work_folder;

pub use consent::Share;
pub use machine::Machine;
pub use manifest::{Manifest, SCENARIO_FILE};
pub use pack::{PackError, Packed, Packing, pack};
pub use redaction::{Omission, Sharing};
pub use setup::{Differences, Replacement, Setup, with_archiving};
pub use supplies::Supplies;
pub use tarball::{is_archive, is_packed_finding, unpack};
