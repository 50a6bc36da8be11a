//! Chooses what a loss of power leaves of a real server's unsynced changes.
//!
//! A service draws its [`Survival`] at random, because it runs thousands of seeds. A scenario of real
//! servers has a handful, and the commonest bug, a reply before the sync, must not escape them by
//! luck. So consecutive seeds take the outcomes in turn, and the one that loses nothing comes last.

use super::durable::Model;
use aftermath_core::faults::Keeps;
use aftermath_core::survival::Survival::{self, All, Nothing, Part};

/// What survives on the disk of a real server.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Remains {
    /// For directory entries and truncations.
    pub names: Survival,
    /// For file contents.
    pub data: Survival,
    /// Whether a file with several unsynced pages keeps some and loses some for certain, if a part
    /// of the data survives. Otherwise chance may keep none.
    pub must_tear: bool,
    /// Whether such a tear keeps both ends of what was overwritten, and loses a page between them.
    pub leaves_hole: bool,
}

const SYNCED: Remains = Remains::SYNCED;
const SOME_DATA: Remains = Remains { data: Part(50), ..SYNCED };
const SOME_NAMES: Remains = Remains { names: Part(80), ..SYNCED };
const SOME_OF_BOTH: Remains = Remains { names: Part(80), ..SOME_DATA };
const NAMES: Remains = Remains { names: All, ..SYNCED };
const TORN: Remains = Remains { names: All, ..SOME_DATA };
const EVERYTHING: Remains = Remains { data: All, ..NAMES };

/// On a device that tears, each name has a fate of its own, and the data never survives whole.
#[rustfmt::skip]
const HARSH: [Remains; 10] = [
    SYNCED, SOME_OF_BOTH, SOME_NAMES, SOME_DATA, SOME_NAMES,
    TORN, SOME_OF_BOTH, SYNCED, NAMES, SOME_NAMES,
];

impl Remains {
    /// Only what was synced survives.
    pub const SYNCED: Remains =
        Remains { names: Nothing, data: Nothing, must_tear: false, leaves_hole: false };

    /// The outcome for a seed. The losses of one run should differ, so each has a small `offset`.
    pub fn of_seed(seed: u64, offset: usize, model: Model) -> Remains {
        let turn = seed.wrapping_add(offset as u64);
        match model {
            Model::Ext4 => Remains { must_tear: false, ..Remains::chosen(Keeps::in_turn(turn)) },
            Model::Harsh => HARSH[(turn % HARSH.len() as u64) as usize],
        }
    }

    /// The same for a run with this seed. With one seed in four, `torn` leaves a hole.
    pub fn with_seed(self, seed: u64) -> Remains {
        Remains { leaves_hole: self.must_tear && self.names == All && seed % 4 == 3, ..self }
    }

    /// The outcome that a fault names. ext4 commits all names together.
    pub fn chosen(keeps: Keeps) -> Remains {
        match keeps {
            Keeps::Synced => SYNCED,
            Keeps::Names => NAMES,
            Keeps::Torn => Remains { must_tear: true, ..TORN },
            Keeps::Pages => Remains { must_tear: true, ..SOME_DATA },
            Keeps::Everything => EVERYTHING,
        }
    }
}
