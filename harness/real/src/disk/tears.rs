//! Chooses which overwritten pages survive a power loss with the outcome `torn` or `pages`.
//!
//! A sweep has one run for each of the two. Between them they must leave a header without its data,
//! and the data without its header, also if those lie in two files:
//!
//! | overwritten pages of a file | `torn` | `pages` |
//! |---|---|---|
//! | several | keeps the first, and loses the last | loses the first, and keeps the last |
//! | one, and the power fails at a write to this file | keeps it | keeps it |
//! | one, and the power fails at a write to another file | loses it | loses it |
//! | one, at any other time, in the first such file | loses it | keeps it |
//! | one, at any other time, in the second such file | keeps it | loses it |
//!
//! The seed chooses for all other pages.

use super::remains::Remains;
use aftermath_core::survival::Survival;

/// The offsets of the pages of a file that survive for certain, and of one that is lost for certain.
#[derive(Default)]
pub struct Tear {
    pub kept: Vec<u64>,
    pub lost: Option<u64>,
}

/// The tears of one power loss.
#[derive(Default)]
pub struct Tears {
    /// The number of files so far that had one overwritten page.
    single_pages: usize,
}

impl Tears {
    /// The tear of the next file, given the offsets of its overwritten pages. If the power fails at
    /// a write, `is_last_written` says whether that went to this file.
    pub fn next(
        &mut self,
        overwritten: &[u64],
        remains: Remains,
        is_last_written: Option<bool>,
    ) -> Tear {
        let is_torn = remains.names == Survival::All;
        match *overwritten {
            [] => Tear::default(),
            [only] => match is_last_written {
                Some(true) => Tear { kept: vec![only], lost: None },
                Some(false) => Tear { kept: Vec::new(), lost: Some(only) },
                None => self.of_single_page(only, is_torn),
            },
            [first, .., middle, last] if remains.leaves_hole => {
                Tear { kept: vec![first, last], lost: Some(middle) }
            }
            [first, .., last] if is_torn => Tear { kept: vec![first], lost: Some(last) },
            [first, .., last] => Tear { kept: vec![last], lost: Some(first) },
        }
    }

    fn of_single_page(&mut self, page: u64, is_torn: bool) -> Tear {
        self.single_pages += 1;
        match (self.single_pages, is_torn) {
            (1, false) | (2, true) => Tear { kept: vec![page], lost: None },
            (1, true) | (2, false) => Tear { kept: Vec::new(), lost: Some(page) },
            _ => Tear::default(),
        }
    }
}
