//! Chooses what a loss of power leaves of a real server's unsynced changes.
//!
//! A service draws its [`Survival`] at random, because it runs thousands of seeds. A scenario of real
//! servers has a handful, and the commonest bug, a reply before the sync, must not escape them by
//! luck. So consecutive seeds take the outcomes in turn, and the one that loses nothing comes last.

use super::durable::Model;
use aftermath_core::survival::Survival::{self, All, Nothing, Part};

/// What survives on the disk of a real server.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Remains {
    /// For directory entries and truncations.
    pub names: Survival,
    /// For file contents.
    pub data: Survival,
}

const SYNCED: Remains = Remains::SYNCED;
const SOME_DATA: Remains = Remains { names: Nothing, data: Part(50) };
const SOME_NAMES: Remains = Remains { names: Part(80), data: Nothing };
const SOME_OF_BOTH: Remains = Remains { names: Part(80), data: Part(50) };
const NAMES: Remains = Remains { names: All, data: Nothing };
const TORN: Remains = Remains { names: All, data: Part(50) };
const EVERYTHING: Remains = Remains { names: All, data: All };

/// ext4 commits all names together.
#[rustfmt::skip]
const ON_EXT4: [Remains; 20] = [
    SYNCED, TORN, SYNCED, NAMES, SYNCED, SOME_DATA, SYNCED, TORN, SYNCED, NAMES,
    SYNCED, TORN, SYNCED, SOME_DATA, SYNCED, NAMES, SYNCED, TORN, SYNCED, EVERYTHING,
];

/// On a device that tears, each name has a fate of its own, and the data never survives whole.
#[rustfmt::skip]
const HARSH: [Remains; 10] = [
    SYNCED, SOME_OF_BOTH, SOME_NAMES, SOME_DATA, SOME_NAMES,
    TORN, SOME_OF_BOTH, SYNCED, NAMES, SOME_NAMES,
];

impl Remains {
    /// Only what was synced survives.
    pub const SYNCED: Remains = Remains { names: Nothing, data: Nothing };

    /// The outcome for a seed. The losses of one run should differ, so each has a small `offset`.
    pub fn of_seed(seed: u64, offset: usize, model: Model) -> Remains {
        let outcomes: &[Remains] = match model {
            Model::Ext4 => &ON_EXT4,
            Model::Harsh => &HARSH,
        };
        let turn = (seed % outcomes.len() as u64) as usize + offset;
        outcomes[turn % outcomes.len()]
    }
}
