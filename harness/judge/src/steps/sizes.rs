//! Classes of message sizes. Two messages of one kind differ by a few bytes, as their numbers gain
//! digits, and messages of different kinds usually differ by more.

/// Sizes that are at most this far apart are in one class, bytes.
const GAP_MAX: u64 = 4;

/// The classes of a set of sizes.
pub struct SizeClasses {
    /// The smallest size of each class, in ascending order.
    starts: Vec<u64>,
}

impl SizeClasses {
    /// Splits sizes wherever two neighbours are more than a few bytes apart.
    pub fn of(mut sizes: Vec<u64>) -> SizeClasses {
        sizes.sort_unstable();
        let classes = sizes.chunk_by(|smaller, larger| larger - smaller <= GAP_MAX);
        SizeClasses { starts: classes.map(|class| class[0]).collect() }
    }

    /// The smallest size in the class of one of the sizes.
    pub fn smallest(&self, size: u64) -> u64 {
        self.starts.iter().copied().rfind(|start| *start <= size).unwrap_or(size)
    }

    /// The number of classes.
    pub fn count(&self) -> usize {
        self.starts.len()
    }
}
