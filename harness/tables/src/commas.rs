//! Decimal commas. Where semicolons separate the columns, the sign in `12.500` or `12,500` may
//! separate thousands, and only the file's other numbers can tell.

use crate::diagnostic::{Diagnostic, Problem};
use crate::{meaning, number};
use std::cell::{Cell, OnceCell};

#[derive(Default)]
pub struct Commas {
    /// Whether semicolons separate the columns, so that a comma is the decimal sign.
    may_occur: bool,
    are_seen: bool,
    /// Whether a checked number has a point that can only be its decimal sign; the same for a comma.
    is_decimal: [Cell<bool>; 2],
    /// The errors for the first number such as `12.500`, and for the first such as `12,500`.
    doubts: [OnceCell<Diagnostic>; 2],
}

impl Commas {
    /// Looks for decimal commas in the next block of a file with semicolons.
    pub fn look(&mut self, text: &str) {
        let is_decimal = |cell: &str| {
            let cell = cell.trim().trim_matches('"');
            cell.contains(',')
                && meaning::number(&cell.replace('.', "").replace(',', ".")).is_some()
        };
        self.may_occur = true;
        self.are_seen =
            self.are_seen || (text.contains(',') && text.split([';', '\n']).any(is_decimal));
    }

    /// Rejects an ambiguous number, now or in [`Commas::finish`].
    #[inline]
    pub fn check(&self, text: &str, at: impl Fn(Problem) -> Diagnostic) -> Result<(), Problem> {
        if !self.may_occur {
            return Ok(());
        }
        let wrong = |sign, other| {
            let message = format!("`{text}` is ambiguous: `{sign}` may separate thousands");
            let [whole, decimal] = ["", other].map(|with| text.replace(sign, with));
            Problem::new(message).help(format!("write {whole} or {decimal}"))
        };
        if is_grouped(text, '.') && self.are_seen {
            return Err(wrong('.', ","));
        } else if is_grouped(text, '.') {
            self.doubts[0].get_or_init(|| at(wrong('.', ",")));
        } else if is_grouped(text, ',') {
            self.doubts[1].get_or_init(|| at(wrong(',', ".")));
        } else if text.rfind('.') > text.rfind(',') {
            self.is_decimal[0].update(|is| is || meaning::number(&text.replace(',', "")).is_some());
        } else {
            self.is_decimal[1].update(|is| is || number::with_point(text).is_some());
        }
        Ok(())
    }

    /// Rejects a number that the rest of the file has not shown to be a decimal one.
    pub fn finish(self) -> Result<(), Diagnostic> {
        let [has_points, has_commas] = self.is_decimal.map(Cell::into_inner);
        match self.doubts.map(OnceCell::into_inner) {
            [Some(point), _] if self.are_seen || !has_points => Err(point),
            [_, Some(comma)] if has_points && !has_commas => Err(comma),
            _ => Ok(()),
        }
    }
}

/// Whether this sign stands in a number where it could separate thousands.
pub fn is_grouped(text: &str, sign: char) -> bool {
    let Some((whole, fraction)) = text.trim_start_matches('-').split_once(sign) else {
        return false;
    };
    let is_group = (1..=3).contains(&whole.len()) && !whole.starts_with('0') && fraction.len() == 3;
    is_group && whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit())
}
