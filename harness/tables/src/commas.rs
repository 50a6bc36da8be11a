//! Decimal commas. In a file that has them, the point in `12.500` may separate thousands.

use crate::diagnostic::{Diagnostic, Problem};
use crate::meaning;
use std::cell::OnceCell;

#[derive(Default)]
pub struct Commas {
    /// Whether semicolons separate the columns, so that a comma is the decimal sign.
    may_occur: bool,
    are_seen: bool,
    /// The error for a number that was read before the first decimal comma.
    doubt: OnceCell<Diagnostic>,
}

impl Commas {
    /// Looks for decimal commas in the next block of a file with semicolons.
    pub fn look(&mut self, text: &str) -> Result<(), Diagnostic> {
        let is_decimal = |cell: &str| {
            let cell = cell.trim().trim_matches('"');
            cell.contains(',')
                && meaning::number(&cell.replace('.', "").replace(',', ".")).is_some()
        };
        self.may_occur = true;
        self.are_seen =
            self.are_seen || (text.contains(',') && text.split([';', '\n']).any(is_decimal));
        self.doubt.get().filter(|_| self.are_seen).cloned().map_or(Ok(()), Err)
    }

    /// Rejects an ambiguous number, now or when the first decimal comma follows.
    #[inline]
    pub fn check(&self, text: &str, at: impl Fn(Problem) -> Diagnostic) -> Result<(), Problem> {
        if !self.may_occur || !is_ambiguous(text) {
            return Ok(());
        }
        let wrong = || {
            let message = format!("`{text}` is ambiguous, since the file has decimal commas");
            let help = format!("write {} or {}", text.replace('.', ""), text.replace('.', ","));
            Problem::new(message).help(help)
        };
        if self.are_seen {
            return Err(wrong());
        }
        self.doubt.get_or_init(|| at(wrong()));
        Ok(())
    }
}

fn is_ambiguous(text: &str) -> bool {
    let Some((whole, fraction)) = text.trim_start_matches('-').split_once('.') else {
        return false;
    };
    let is_group = (1..=3).contains(&whole.len()) && !whole.starts_with('0') && fraction.len() == 3;
    is_group && whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit())
}
