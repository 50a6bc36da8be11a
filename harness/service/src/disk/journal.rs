//! Changes of directory entries that are not durable yet, and the order that they must keep.
//!
//! A transaction is atomic. It reaches the device only with the earlier ones that it depends on,
//! so that a power loss never leaves a file system that is inconsistent or loses a renamed file.

use aftermath_core::seed::Draw;
use aftermath_core::survival::Survival;
use std::collections::BTreeSet;
use std::ffi::OsString;

/// Sets or removes one name in a directory.
#[derive(Clone)]
pub(super) struct Edit {
    pub dir: u64,
    pub name: OsString,
    pub inode: Option<u64>,
}

/// Something that a transaction changes or relies on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key {
    /// One name in a directory.
    Name(u64, OsString),
    /// The names of an inode.
    Links(u64),
    /// The creation of a directory.
    Created(u64),
    /// All entries of a directory.
    Entries(u64),
    /// Which directory is inside which.
    Nesting,
}

#[derive(Clone, Default)]
pub(super) struct Transaction {
    pub sequence: u64,
    pub edits: Vec<Edit>,
    pub changes: Vec<Key>,
    /// Every earlier transaction that changes one of these must be durable first.
    pub needs: Vec<Key>,
}

#[derive(Clone, Default)]
pub(super) struct Journal(Vec<Transaction>);

impl Journal {
    pub fn push(&mut self, transaction: Transaction) {
        self.0.push(transaction);
    }

    pub fn edits(&self) -> impl Iterator<Item = &Edit> {
        self.0.iter().flat_map(|transaction| &transaction.edits)
    }

    /// Removes and returns what an fsync makes durable: the transactions up to a sequence number
    /// that create this directory or change its entries; without a directory, all of them.
    pub fn sync(&mut self, dir: Option<u64>, through: u64) -> Vec<Edit> {
        self.take(|_, transaction| {
            let has = |key| transaction.changes.contains(&key);
            transaction.sequence <= through
                && dir.is_none_or(|dir| has(Key::Entries(dir)) || has(Key::Created(dir)))
        })
    }

    /// Empties the journal, and returns what had reached the device.
    pub fn lose_power(&mut self, survival: Survival, draw: &mut Draw) -> Vec<Edit> {
        let reach = survival.reach(self.0.len(), draw);
        let edits = self.take(|index, _| index < reach && survival.keeps(draw));
        self.0.clear();
        edits
    }

    /// Removes the chosen transactions and those that they need. Returns their edits in order.
    fn take(&mut self, mut is_chosen: impl FnMut(usize, &Transaction) -> bool) -> Vec<Edit> {
        let mut needed = BTreeSet::new();
        let mut taken = vec![false; self.0.len()];
        for (index, transaction) in self.0.iter().enumerate().rev() {
            if is_chosen(index, transaction)
                || transaction.changes.iter().any(|key| needed.contains(key))
            {
                taken[index] = true;
                needed.extend(&transaction.needs);
            }
        }
        let mut taken = taken.into_iter();
        let taken = self.0.extract_if(.., |_| taken.next() == Some(true));
        taken.flat_map(|transaction| transaction.edits).collect()
    }
}
