//! The aftermath command line, and the exploration that only it offers.
//!
//! [`cli`] has one file for each command. The other modules do the work of the commands `check`
//! ([`baseline`]), [`pick`], [`search`], [`shrink`] and [`sweep`], keep the folders of campaigns
//! ([`records`]) and the baselines of sweeps (`known_findings`), and pack a finding into an archive
//! (`finding`). [`aftermath_import`] does the work of `init --from`.

pub mod baseline;
pub mod cli;
mod finding;
mod known_findings;
pub mod pick;
pub mod records;
pub mod search;
pub mod shrink;
pub mod sweep;
