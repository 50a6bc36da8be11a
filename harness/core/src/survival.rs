//! How much of what was not synced survives one power loss, for services and for real servers.
//!
//! A kernel may write any change back at any time, so a power loss can leave none, some or all of
//! the unsynced changes. Names and data take different ways to the device, so each has its own
//! [`Survival`]. The disks apply it: `harness/service/src/disk` and `harness/real/src/disk`.

use crate::seed::Draw;

/// How much of one kind of unsynced change has reached the device.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Survival {
    Nothing,
    /// Changes up to a random one, each with this probability in percent.
    Part(u64),
    All,
}

use Survival::{All, Nothing, Part};

impl Survival {
    /// For the directory entries of a service. `All` is likely, since it exposes a rename before its data.
    pub fn of_names(draw: &mut Draw) -> Survival {
        pick(draw, &[Nothing, Nothing, Nothing, Part(50), Part(100), All, All])
    }

    /// For the file contents of a service. On a device that `tears`, `All` is not drawn.
    pub fn of_data(draw: &mut Draw, tears: bool) -> Survival {
        let choices = [Nothing, Nothing, Part(50), Part(90), Part(100), All];
        pick(draw, &choices[usize::from(tears)..choices.len() - usize::from(tears)])
    }

    /// For the size and the data of a file, if one of them is ahead of the other.
    pub fn of_size_and_data(draw: &mut Draw) -> (Survival, Survival) {
        let old_size = (Nothing, All);
        pick(draw, &[old_size, old_size, (Nothing, Part(50)), (Part(100), All), (All, Nothing)])
    }

    /// How many of `changes` changes, in order, the kernel had begun to write back.
    pub fn reach(self, changes: usize, draw: &mut Draw) -> usize {
        match self {
            Nothing => 0,
            Part(percent) if percent < 100 && draw.below(3) == 0 => changes,
            Part(_) => draw.below(changes as u64 + 1) as usize,
            All => changes,
        }
    }

    /// Whether one of those changes reached the device.
    pub fn keeps(self, draw: &mut Draw) -> bool {
        match self {
            Nothing => false,
            Part(percent) => draw.below(100) < percent,
            All => true,
        }
    }

    /// Whether changes may reach the device out of order.
    pub fn reorders(self) -> bool {
        matches!(self, Part(percent) if percent < 100)
    }
}

fn pick<T: Copy>(draw: &mut Draw, choices: &[T]) -> T {
    choices[draw.below(choices.len() as u64) as usize]
}
